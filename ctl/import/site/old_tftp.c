/* Values that lead clients to a TFTP server without being a profile's file. Options and URLs are
 * imported as they are, because the importer does not know the cluster's address. */
#include "ctl/import/site/old_site.h"

#include "ctl/import/common/import_boot.h"

#include <string.h>

static void check_server(struct old_site *site, const struct old_value *value)
{
	const struct old *old = site->old;
	const char *server = old_load_server_of(old, value), *text = old_load_text(value);

	if (server == NULL || text == NULL || !import_boot_is_tftp(text) ||
		strcmp(server, "0.0.0.0") == 0 || strcmp(server, OLD_NEXT_SERVER) == 0)
		return;
	/* With the cluster's iPXE, the cluster gets none of that server's files. */
	bool is_replaced = old_load_is_replaced(old, server) && !old->replaces_ipxe;
	bool may_be_replaced =
		!old->is_server_known && old->replaced == NULL && import_boot_has_image(site->im);

	if (is_replaced && !old->has_no_tftp)
		import_boot_need_image(site->im, value->at, old->tftp_root);
	/* One remark stands for all hosts that have the same option and server. */
	const struct import_at place = value->scope->level == OLD_HOST
					       ? (struct import_at){"hosts", value->option.code}
					       : value->at;
	if (value->key == OLD_BOOT_SERVER || !import_is_first(site->im, place, server))
		return;
	import_remark(site->im, is_replaced || may_be_replaced ? IMPORT_TODO : IMPORT_NOTE,
		value->at, old->global->node,
		"%s%s still leads clients to the TFTP server %.100s%s",
		value->key == OLD_OPTION ? old_put_name(site, value) : "this URL",
		value->scope->level == OLD_HOST ? ", here and in any other host that has it," : "",
		server,
		is_replaced       ? ", which the cluster replaces. Write a service address instead"
		: may_be_replaced ? ". If the cluster replaces it, write a service address instead"
				  : ", which must keep running");
}

/* dnsmasq accepts an absolute path that begins with its root. The cluster does not know that root. */
static void check_path(struct old_site *site, const struct old_value *value)
{
	const char *root = site->old->tftp_root, *path = old_load_text(value);

	if (path != NULL && import_boot_path(root, path) != import_boot_path(NULL, path))
		import_remark(site->im, IMPORT_TODO, value->at, site->old->global->node,
			"%s begins with %.150s. Remove that part, because the cluster's file names "
			"are relative to the TFTP root",
			old_put_name(site, value), root);
}

void old_tftp_check(struct old_site *site)
{
	for (const struct old_value *at = NULL; (at = old_next_value(site->old, at)) != NULL;) {
		const unsigned code = old_code_of(at);

		check_server(site, at);
		if (code == 67 || code == OLD_PXELINUX_CONFIG || code == OLD_PXELINUX_PREFIX)
			check_path(site, at);
	}
}
