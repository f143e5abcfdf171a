/* node/manage/api/server/api_browser.h: what browsers want of the API's door: the web page (node/manage/web), and leave
 * for the page of one node to ask another one, when its own is dead.
 *
 * Any thread. No token is needed for either: neither tells or changes anything. Who has no token is
 * refused by all other paths, whatever page he comes from, and no browser sends a token by itself.
 */
#ifndef NODE_MANAGE_API_API_BROWSER_H
#define NODE_MANAGE_API_API_BROWSER_H

#include <microhttpd.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define API_BROWSER_NODES_BYTES 640 /* model.h: 15 members, "https://10.20.0.11:7443 " each */

struct api_browser {
	pthread_mutex_t lock; /* of the next */
	char nodes[API_BROWSER_NODES_BYTES];
	uint16_t port; /* of every node's API */
};

void api_browser_init(struct api_browser *browser, uint16_t port);
void api_browser_fini(struct api_browser *browser);
/* Where the page may go; see page_policy(). */
void api_browser_set_nodes(struct api_browser *browser, const char nodes[API_BROWSER_NODES_BYTES]);

/* Returns true if the request is for one of the page's scripts. uri may be NULL. Pure. */
bool api_browser_is_script(const char *method, const char *uri);
/* The answer to a request that needs no token, to be queued with *ret_status. NULL: it needs one.
 * uri may be NULL. */
struct MHD_Response *api_browser_answer(
	struct api_browser *browser, const char *method, const char *uri, unsigned *ret_status);
/* Lets the page that asks read this answer, if it is a node's. */
void api_browser_allow(const struct api_browser *browser, struct MHD_Connection *connection,
	struct MHD_Response *response);

/* Is this the origin of a page that a node serves at `port`? Pure. */
bool api_browser_is_node(const char *origin, uint16_t port);

#endif
