/* node/manage/admin/status/admin_status_impl.h: a status in the making: admin_status.c fills it,
 * admin_status_warn.c and admin_status_problem.c judge it. */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_STATUS_IMPL_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_STATUS_IMPL_H

#include "node/manage/admin/cluster/admin_copies.h"
#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/admin/status/admin_limits.h"
#include "node/manage/admin/status/admin_node_state.h"
#include "proto/base/text.h"
#include "proto/diag/diag.h"
#include "proto/finding/health.h"

#define STATUS_WARNINGS_MAX 48
#define STATUS_PROBLEMS_MAX 12
#define STATUS_LINES_MAX    (STATUS_WARNINGS_MAX + STATUS_PROBLEMS_MAX + 1)

struct status_segment6 {
	Pxe__Segment6 message;
	Pxe__Router routers[2], *router_list[2];
	uint8_t router_ip[2][IP_BYTES_MAX];
};

struct status {
	Pxe__Status message; /* first: admin_status_new() gives it out */
	struct admin *admin;
	struct replica_view view;
	Pxe__NodeStatus nodes[MODEL_MEMBERS_MAX], *node_list[MODEL_MEMBERS_MAX];
	struct admin_node_texts node_texts[MODEL_MEMBERS_MAX];
	struct diag segment[MODEL_MEMBERS_MAX];
	char sole_copy[MODEL_MEMBERS_MAX][ADMIN_SOLE_COPY_BYTES];
	char addresses[MODEL_MEMBERS_MAX][TEXT_IP_BYTES];
	Pxe__PoolStatus pools[MODEL_POOLS_MAX], *pool_list[MODEL_POOLS_MAX];
	Pxe__Counter counters[ADMIN_COUNTERS_MAX], *counter_list[ADMIN_COUNTERS_MAX];
	char counter_names[ADMIN_COUNTERS_MAX][48];
	Pxe__Diagnostic *diagnostics[STATUS_LINES_MAX]; /* heap; the next lists borrow from them */
	char *warning_list[STATUS_LINES_MAX];
	char *warning_kinds[STATUS_LINES_MAX], *warning_remedies[STATUS_LINES_MAX];
	Pxe__Problem problems[STATUS_PROBLEMS_MAX], *problem_list[STATUS_PROBLEMS_MAX];
	struct status_outage {
		Pxe__Outage message;
		char subnet[MODEL_NAME_MAX + 1];
	} outages[STATUS_PROBLEMS_MAX]; /* parallel to `problems` */
	size_t omitted_warnings, omitted_problems;
	struct admin_limit limits[ADMIN_LIMITS_MAX];
	Pxe__Limit *limit_list[ADMIN_LIMITS_MAX];
	unsigned versions, held[MODEL_MEMBERS_MAX], missing[MODEL_MEMBERS_MAX];
	const char *missing_image[MODEL_MEMBERS_MAX]; /* one of them */
	unsigned lost; /* versions that no node has; not among the missing */
	const char *lost_image;
	char cluster_id[33];
	uint8_t server_ip[4];
	Pxe__ForeignServer foreign[DHCP4_WATCH_SERVERS], *foreign_list[DHCP4_WATCH_SERVERS];
	struct dhcp4_foreign heard[DHCP4_WATCH_SERVERS];
	uint8_t foreign_ip[DHCP4_WATCH_SERVERS][2][4];
	struct status_segment6 segments6[MODEL_MEMBERS_MAX + MSG_INTERFACES_MAX];
	Pxe__Segment6 *segment6_list[MODEL_MEMBERS_MAX + MSG_INTERFACES_MAX];
	struct admin_service service;
	struct admin_level level;
	char summary[SUMMARY_BYTES], node_summary[MODEL_MEMBERS_MAX][SUMMARY_PART_BYTES];
	char service_summary[MODEL_SERVICE_MAX][SUMMARY_PART_BYTES];
	ProtobufCBinaryData held_ip[MODEL_MEMBERS_MAX][MODEL_SERVICE_MAX];
};

/* One more line for the operator; beyond STATUS_WARNINGS_MAX they are only counted. */
#define admin_status_warn(status, ...) admin_status_advise((status), "", __VA_ARGS__)
/* The same with an entry in Status.warning_kinds. */
void admin_status_advise(struct status *status, const char *kind, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Adds a problem and its warning; beyond STATUS_PROBLEMS_MAX they are only counted. `kind` is a string
 * literal. Returns NULL if the list is full. */
Pxe__Problem *admin_status_problem(struct status *status, const char *kind,
	struct diag_advice advice, const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Call it last: it adds a line that counts the warnings and problems that found no room. */
void admin_status_note_omitted(struct status *status);
void admin_status_check_interfaces(struct status *status);
void admin_status_fill_segments6(struct status *status);
/* Can the machines on those segments reach the IPv6 addresses that they load files from? */
void admin_status_check_segments6(struct status *status);
/* Call it after the nodes and pools are filled in. */
void admin_status_find_problems(struct status *status);
/* Call it before anything that depends on finding_is_out(). */
void admin_status_find_clones(struct status *status);
/* Call it when the message is complete apart from its warnings and problems. */
void admin_status_add_findings(struct status *status);
void admin_status_warn_of_settings(struct status *status, const Pxe__Settings *settings);
void admin_status_warn_of_https(struct status *status, const Pxe__Settings *settings);
void admin_status_warn_of_nodes(struct status *status);
void admin_status_warn_of_waits(struct status *status);
/* Call it after the nodes, service addresses and problems are filled in. The caller frees the result. */
Pxe__Diagnostic *admin_status_failover(const struct status *status);

/* ---- admin_status_pool.c */
/* NULL if this node has no DHCP service. */
const struct dhcp_service *admin_status_dhcp(const struct status *status);
void admin_status_add_pools(struct status *status);

#endif
