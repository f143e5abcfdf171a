/* node/manage/web/page.h: the cluster's web page, and what a browser may do with it. Pure.
 *
 * The page is one file, made of those beside this one when the daemon is built. It holds nothing of
 * the cluster: it asks its user for a token, and the HTTP API (node/manage/api) for all else.
 *
 * Its policy lets run only what was built in, by its hash, and lets it talk only to the nodes, so a
 * token can go nowhere else. The policy names the nodes' addresses, as every boot script does.
 */
#ifndef NODE_MANAGE_WEB_PAGE_H
#define NODE_MANAGE_WEB_PAGE_H

#include <stddef.h>

#define PAGE_POLICY_BYTES 1536

/* HTML, for as long as the daemon runs. */
const char *page_text(size_t *ret_bytes);

/* The value of its header Content-Security-Policy. nodes: where it may go besides the node that it
 * came from, "https://10.20.0.11:7443 https://..."; at most PAGE_POLICY_BYTES / 2. */
void page_policy(const char *nodes, char ret_policy[PAGE_POLICY_BYTES]);

#endif
