/* node/boot/boot_https.h: which machines are sent to HTTPS, and to which nodes. Pure.
 *
 * No request shows whether a client trusts the machine authority, so the two kinds differ:
 *
 *   firmware   cannot fall back. It gets an https:// URL only if its host or a group has https-boot.
 *   iPXE       finds out. DHCP names its script with BOOT_HTTPS_TRY in the query, and the reply to
 *              that is the first script: it holds nothing of the boot, and fetches the real script
 *              by HTTPS, or else by HTTP. A script that was fetched by HTTPS loads by HTTPS.
 *
 * URLs for the booted system stay http://, because an installer does not know the authority.
 */
#ifndef NODE_BOOT_BOOT_HTTPS_H
#define NODE_BOOT_BOOT_HTTPS_H

#include "node/boot/boot.h"
#include "node/boot/boot_url.h"

#define BOOT_HTTPS_TRY_NAME "tls"
#define BOOT_HTTPS_TRY      BOOT_HTTPS_TRY_NAME "=try"

/* Does a node serve HTTPS at this address, which is its own or a service address that it owns? */
bool boot_https_is_ready(const struct boot_source *source, ipaddr ip);
/* `ip` if it is ready, else a node of that address family that is; 0: none. */
ipaddr boot_https_server(const struct boot_source *source, ipaddr ip);
/* "https://10.0.0.1", with the port unless that is 443. Only for an address that is ready. */
void boot_https_base(
	const struct boot_source *source, ipaddr ip, char ret_url[BOOT_URL_BASE_BYTES]);

/* Has the machine's host, or else the last of its groups that sets it, enabled https-boot?
 * ret_from, which may be NULL, gets "host n07", "group rack1" or "". */
bool boot_https_is_enrolled(
	const struct boot_source *source, const struct boot_client *client, char ret_from[96]);

/* The first script; heap (free()). NULL if none of the nodes is ready. Arguments as for
 * boot_script(). */
char *boot_script_first(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count);

#endif
