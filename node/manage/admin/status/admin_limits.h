/* node/manage/admin/status/admin_limits.h: the limits of the cluster and of this node, and how much of each is used.
 *
 * One table feeds Status.limits, and through it the warnings, the health and the metrics. A limit is
 * a warning from 90 % on. It is a problem once machines suffer from it.
 *
 * The load of a node changes quickly, so it is sampled every second, and the peak of the last minute
 * is reported. Clients retransmit, so only load that stays at a limit makes them suffer.
 */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_LIMITS_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_LIMITS_H

#include "node/manage/admin/server/admin.h"
#include "proto/msg/admin.pb-c.h"
#include "store/model/model.h"

#define ADMIN_LIMITS_MAX        64
#define ADMIN_LIMIT_TEXT_BYTES  320
#define ADMIN_LIMITS_PEAK_MS    60000u
#define ADMIN_LIMITS_LASTING_MS 30000u

struct admin_limits;

struct admin_limit {
	Pxe__Limit message; /* points into this struct */
	bool is_problem;
	char text[ADMIN_LIMIT_TEXT_BYTES]; /* the warning or the problem; "" if it is neither */
};

struct admin_limits *admin_limits_new(void);
void admin_limits_free(struct admin_limits *limits);
/* Reads the node's load from the callbacks of `config`, unless it did so less than a second ago. */
void admin_limits_sample(struct admin_limits *limits, const struct admin_config *config,
	const struct model *model, uint64_t now_ms);
/* The limits that apply to this state. Returns their number. */
size_t admin_limits_get(const struct admin_limits *limits, const struct model *model,
	const char *node, struct admin_limit ret_list[ADMIN_LIMITS_MAX]);
/* For PeerStatus.overload: identifies a limit of this node from which machines suffer; 0: none. */
uint32_t admin_limits_overload(const struct admin_limits *limits);
/* Describes another node's overload. */
void admin_limits_describe_overload(
	uint32_t overload, const char *node, char ret_text[ADMIN_LIMIT_TEXT_BYTES]);

#endif
