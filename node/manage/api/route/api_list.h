/* node/manage/api/route/api_list.h: the JSON of a list, written from one reply at a time. Pure.
 *
 * Unpacked or written all at once, a long list would take more memory than the rest of the node. */
#ifndef NODE_MANAGE_API_API_LIST_H
#define NODE_MANAGE_API_API_LIST_H

#include "node/manage/api/route/api_reply.h"
#include "node/manage/api/route/api_route.h"
#include "proto/base/strbuf.h"

#include <stdio.h>

/* Set the first three members, and clear the rest. */
struct api_list {
	const struct api_route *route;
	bool is_form;
	uint16_t target_port;
	bool has_begun;
	size_t count;
	struct strbuf derived; /* the items of a second array: locks, effects or counts */
	struct strbuf next_boots;
};

bool api_list_is_route(const struct api_route *route);
void api_list_fini(struct api_list *list);
/* The text of the replies from *at on, until it has at least `bytes`; the caller frees it.
 * NULL: a reply is a refusal or malformed, or there is no memory. */
char *api_list_write(
	struct api_list *list, const struct api_replies *replies, size_t *at, size_t bytes);

#endif
