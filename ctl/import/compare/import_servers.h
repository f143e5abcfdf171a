/* ctl/import/compare/import_servers.h: the servers that machines would depend on after a migration, for
 * `import --compare`.
 *
 * They are found in the cluster's replies, in the text files of its boot trees, and in the text files
 * of other images that those name by a URL. Blocks on the disk and the network. */
#ifndef CTL_IMPORT_COMPARE_IMPORT_SERVERS_H
#define CTL_IMPORT_COMPARE_IMPORT_SERVERS_H

#include "ctl/import/compare/import_trees.h"

struct dhcp4_message;
struct import_servers;

/* Returns NULL after printing the error, and sets trees->result. The result belongs to the import. */
struct import_servers *import_servers_open(struct import_trees *trees);

/* Is it an address of the old server, as far as the configuration or --tftp-server names those? */
bool import_servers_is_old(const struct import_servers *servers, const char *host);
/* Does `new` differ from `old` only in that it names the cluster instead of the old server? A URL may
 * name any server before, and have its path below an image now. The cluster must have that file. */
bool import_servers_is_moved(struct import_servers *servers, const char *old, const char *new);

/* `script` is the cluster's iPXE script, or "". */
void import_servers_search_reply(
	struct import_servers *servers, const struct dhcp4_message *offer, const char *script);
/* Searches the files, and prints everything that was found. Returns true if a URL that the old host
 * answered now leads to the cluster, which does not serve it. */
bool import_servers_report(struct import_servers *servers);

#endif
