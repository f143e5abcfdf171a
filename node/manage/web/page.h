/* node/manage/web/page.h: the cluster's web page, and what a browser may do with it. Pure.
 *
 * The page and its scripts are compiled into the daemon. They hold nothing of the cluster: the page
 * asks its user for a token, and the HTTP API (node/manage/api) for all else.
 *
 * Its policy permits only the node's own scripts, and connections only to the nodes, so a token can
 * go nowhere else. The policy names the nodes' addresses, as every boot script does.
 */
#ifndef NODE_MANAGE_WEB_PAGE_H
#define NODE_MANAGE_WEB_PAGE_H

#include <stddef.h>

#define PAGE_POLICY_BYTES 1536

/* HTML, for as long as the daemon runs. */
const char *page_text(size_t *ret_bytes);

struct page_script {
	const char *path; /* includes a digest of all scripts, so its content never changes */
	const unsigned char *text;
	size_t bytes;
};

/* Returns NULL if this version of the page has no script at this URL path. */
const struct page_script *page_script_find(const char *path);

/* The value of its header Content-Security-Policy. nodes: where it may go besides the node that it
 * came from, "https://10.20.0.11:7443 https://..."; at most PAGE_POLICY_BYTES / 2. */
void page_policy(const char *nodes, char ret_policy[PAGE_POLICY_BYTES]);

#endif
