/* deploy/portable/name_service.c: a library that only the portable programs load.
 *
 * The host's nsswitch.conf names modules such as sss and resolve, which were built for the host's C
 * library. The bundled one must use only the two services that it contains. */
#include <nss.h>

__attribute__((constructor)) static void use_built_in_services(void)
{
	__nss_configure_lookup("hosts", "files dns");
	__nss_configure_lookup("passwd", "files");
	__nss_configure_lookup("group", "files");
	__nss_configure_lookup("initgroups", "files");
	__nss_configure_lookup("services", "files");
	__nss_configure_lookup("protocols", "files");
}
