/* node/manage/api/stream/api_mark.h: how far a watcher has come: of each node the newest event that it was told.
 * Pure.
 *
 * Nodes hear each other's events in different orders, but those of one node in its own. So a mark
 * says at any node what is new. As text it is the id of a server-sent event:
 * "1-1795371900086-45.3-1795371899011-9": member, cluster time in ms, number.
 */
#ifndef NODE_MANAGE_API_API_MARK_H
#define NODE_MANAGE_API_API_MARK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define API_MARK_NODES 24 /* more than a cluster has; of more, who was silent for longest goes */
#define API_MARK_BYTES (API_MARK_NODES * 64)

struct api_point {
	uint64_t node; /* member id */
	uint64_t at_ms, number;
};

struct api_mark {
	size_t count;
	struct api_point point[API_MARK_NODES];
};

/* Was it told? */
bool api_mark_has(const struct api_mark *mark, const struct api_point *point);
void api_mark_add(struct api_mark *mark, const struct api_point *point);
/* Cluster time of the newest one; 0: there is none. */
uint64_t api_mark_newest_ms(const struct api_mark *mark);
char *api_mark_format(const struct api_mark *mark, char ret_text[API_MARK_BYTES]);
/* False: malformed. */
bool api_mark_parse(const char *text, struct api_mark *ret_mark);

#endif
