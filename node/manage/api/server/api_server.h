/* node/manage/api/server/api_server.h: the door of the HTTP API: connections, tokens, bodies, answers.
 *
 * Edge file. Threads of its own, at a lower priority than those that serve machines: libmicrohttpd's
 * take requests, one more looks after them (tokens that were wrong, events, connections that take
 * too long). They ask the loop through api_desk.h and do all else by themselves.
 *
 * Who has no good token gets 401, whatever he asks for but the web page (api_browser.h); a wrong one
 * is told so a second later. The role is checked before the body is read.
 */
#ifndef NODE_MANAGE_API_API_SERVER_H
#define NODE_MANAGE_API_API_SERVER_H

#include "node/keys/cert/cert.h"
#include "node/manage/api/route/api_keys.h"
#include "node/manage/api/server/api_body.h"
#include "node/manage/api/server/api_desk.h"
#include "node/manage/api/server/api_local.h"
#include "node/manage/api/stream/api_feed.h"

#include <stdbool.h>
#include <stdint.h>

#define API_PLACES        1400 /* connections; API_WATCHERS_MAX of them may watch */
#define API_PER_ADDRESS   400
#define API_ANSWERS_MAX   ((size_t)128 << 20) /* bytes of answers that clients have not taken yet */
#define API_WRONG_TOKEN_S 1

struct api_server;

struct api_server_config {
	uint16_t port;
	struct api_desk *desk; /* borrowed, as the rest */
	struct api_feed *feed;
	struct api_keys *keys;
	struct api_local *local;
};

/* Once it has a certificate it opens its port, or tells the log why it cannot and tries again. */
struct api_server *api_server_new(const struct api_server_config *config);
/* Any thread: connections that begin a moment later get a new certificate, by this authority
 * (node/keys/cert/cert.h; heap, taken over and wiped), for these names of the node, made at now_s (since
 * 1970). Nobody else notices. */
void api_server_certify(
	struct api_server *server, char *authority, const struct cert_names *names, uint64_t now_s);
/* Any thread: the nodes that there are; see api_browser_set_nodes(). */
void api_server_set_nodes(struct api_server *server, const char *nodes);
/* Any thread: whether to accept connections over IPv6. No IPv6 socket is opened until then. */
void api_server_set_ip6(struct api_server *server, bool serves_ip6);
/* Any thread: there are events to tell. */
void api_server_wake(struct api_server *server);
/* Desk and feed must be closed; true once no thread uses them any more. Does not wait. */
bool api_server_end(struct api_server *server);
/* Waits for that. */
void api_server_free(struct api_server *server);

#endif
