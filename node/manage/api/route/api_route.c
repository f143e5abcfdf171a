#include "node/manage/api/route/api_route.h"

#include "node/files/request/common/content_path.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define LIST   .asks = PXE__ADMIN_REQUEST__BODY_LIST
#define CHANGE .asks = PXE__ADMIN_REQUEST__BODY_CHANGE
#define OP(x)  CHANGE, .op = PXE__COMMAND__OP_##x
#define POWER  .asks = PXE__ADMIN_REQUEST__BODY_POWER, .field = "host"
#define SECRET .asks = PXE__ADMIN_REQUEST__BODY_SECRET_SET
#define ROLLOUT(x, more)                                                                           \
	OP(ROLLOUT_CHANGE), .field = "number",                                                     \
			    .fixed = "{\"action\": \"ROLLOUT_ACTION_" x "\"" more "}"
#define RESOLVED(more)                                                                             \
	LIST, .kind = KIND(HOST),                                                                  \
	      .fixed = "{\"host_view\": \"HOST_VIEW_RESOLVED\", \"consistent\": true" more "}"
#define MODE(x) .fixed = "{\"mode\": \"MEMBER_MODE_" x "\"}", .field = "name"

/* clang-format off */
static const struct api_route single_routes[] = {
	{"GET", "/status", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_STATUS,
		.help = "the status of the cluster, as seen by the responding node"},
	{"GET", "/health", API_HEALTH, .asks = PXE__ADMIN_REQUEST__BODY_STATUS,
		.help = "whether the cluster is healthy, with the reasons if it is not"},
	{"GET", "/events", API_EVENTS, .asks = PXE__ADMIN_REQUEST__BODY_WATCH,
		.help = "a stream of server-sent events named machine, power, change, cluster and "
		        "reset"},
	{"GET", "/boots", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY,
		.help = "boots of machines, newest first, each with its steps"},
	{"GET", "/boots/{mac}", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY, .field = "filter",
		.help = "boots of one machine, by MAC address, IP address or host name"},
	{"GET", "/boots/{mac}/log", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_LOG, .field = "filter",
		.help = "events and log lines of one machine, oldest first"},
	{"GET", "/audit", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_AUDIT,
		.help = "the audit log"},

	{"GET", "/nodes", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_STATUS, .part = "nodes",
		.help = "the nodes and their state"},
	{"POST", "/nodes/{name}/drain", API_COMMAND, OP(MEMBER_SET), MODE("DRAIN"),
		.help = "move the node's work to other nodes before it is stopped"},
	{"POST", "/nodes/{name}/undrain", API_COMMAND, OP(MEMBER_SET), MODE("UNDRAIN"),
		.help = "let the node serve clients again"},

	{"GET", "/hosts/{name}/explain", API_EXPLAIN, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN, .kind = KIND(HOST),
		.help = "what the host gets and boots, and which settings determine that; with ip=:: over IPv6"},
	{"GET", "/hosts/{name}/power", API_READ, POWER, .help = "the machine's power state, as "
	                                                        "its BMC reports it"},
	{"POST", "/hosts/{name}/power/on", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_ON\"}",
		.help = "power the machine on"},
	{"POST", "/hosts/{name}/power/off", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_OFF\"}",
		.help = "power the machine off immediately"},
	{"POST", "/hosts/{name}/power/cycle", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_CYCLE\"}",
		.help = "power-cycle the machine, or power it on if it is off"},
	{"POST", "/bmc-logins", API_COMMAND, .asks = PXE__ADMIN_REQUEST__BODY_POWER_LOGIN,
		.help = "log in to a host's BMC, and store the login if that succeeds"},
	{"DELETE", "/bmc-logins/{host}", API_COMMAND, .asks = PXE__ADMIN_REQUEST__BODY_POWER_LOGIN, .field = "host",
		.help = "remove the login of a host's BMC"},

	{"GET", "/inventory", API_INVENTORY, .asks = PXE__ADMIN_REQUEST__BODY_INVENTORY,
		.help = "a sorted page of the hosts and unknown machines that a filter selects, with counts"},
	{"GET", "/resolved-hosts", API_RESOLVED, RESOLVED(""),
		.help = "hosts with all their groups, addresses, hardware and inherited variables"},
	{"GET", "/prometheus/targets", API_TARGETS, RESOLVED(", \"brief\": true"),
		.help = "hosts as targets for the HTTP service discovery of Prometheus"},
	{"POST", "/parse/host", API_PARSE, LIST, .kind = KIND(HOST),
		.help = "convert fields of a host from view=form to the form of responses; nothing is stored"},

	{"GET", "/images", API_LIST, LIST, .kind = KIND(IMAGE), .help = "all images, by name"},
	{"GET", "/images/{name}", API_SHOW, LIST, .kind = KIND(IMAGE), .help = "one image: the "
	                                                                       "versions that its name refers to"},
	{"DELETE", "/images/{name}", API_REMOVE, OP(REMOVE), .kind = KIND(IMAGE), .help = "remove an image"},
	{"GET", "/image-versions", API_LIST, LIST, .kind = KIND(IMAGE_VERSION), .help = "versions of images, with their files"},
	{"GET", "/image-versions/{digest}/files", API_LOCAL, .local = API_IMAGE_FILES,
		.help = "search the files of a version that has too many for its record (list_files)"},

	{"GET", "/leases", API_LIST, LIST, .kind = KIND(LEASE), .help = "all leases; name= "
	                                                                "filters by address, prefix, host or machine"},
	{"GET", "/leases/{ip}", API_SHOW, LIST, .kind = KIND(LEASE), .help = "the lease of an IPv4 or IPv6 address"},
	{"POST", "/leases/{ip}/release", API_RELEASE, OP(RELEASE), .kind = KIND(LEASE),
		.help = "release the address; its machine is not notified"},

	{"GET", "/machines", API_LIST, LIST, .kind = KIND(MACHINE), .help = "machines that were "
	                                                                    "seen, declared as hosts or not"},
	{"GET", "/machines/{mac}", API_SHOW, LIST, .kind = KIND(MACHINE), .help = "one machine"},
	{"DELETE", "/machines/{mac}", API_REMOVE, OP(REMOVE), .kind = KIND(MACHINE), .help = "forget a machine"},
	{"GET", "/machines/{mac}/explain", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN, .field = "mac",
		.help = "what the machine gets and boots, and which settings determine that"},

	{"GET", "/boot-once", API_LIST, LIST, .kind = KIND(ONCE), .help = "one-time boots of "
	                                                                  "hosts, and their outcome"},
	{"POST", "/boot-once", API_COMMAND, OP(BOOT_ONCE), .help = "arm a one-time boot of a host"},
	{"POST", "/boot-cancel", API_COMMAND, OP(BOOT_CANCEL), .help = "cancel a host's one-time boot; 409 if its installer may be erasing a disk nonetheless"},

	{"GET", "/rollouts", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_ROLLOUTS, .help = "all rollouts, without their hosts"},
	{"POST", "/rollouts", API_COMMAND, .asks = PXE__ADMIN_REQUEST__BODY_ROLLOUT_START,
		.help = "check the hosts and start a rollout; with dry_run, only list each host's problem or disk"},
	{"GET", "/rollouts/{number}", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_ROLLOUTS, .field = "number",
		.help = "one rollout and its hosts, at most 1000 in one reply"},
	{"POST", "/rollouts/{number}/pause", API_COMMAND, ROLLOUT("PAUSE", ""), .help = "start no further host"},
	{"POST", "/rollouts/{number}/resume", API_COMMAND, ROLLOUT("RESUME", ""), .help = "continue with the hosts that are waiting"},
	{"POST", "/rollouts/{number}/retry-failed", API_COMMAND, ROLLOUT("RESUME", ", \"retry_failed\": true"),
		.help = "resume, and also repeat the hosts that have failed"},
	{"POST", "/rollouts/{number}/cancel", API_COMMAND, ROLLOUT("CANCEL", ""),
		.help = "end the rollout, and disarm the hosts that have no permit to erase a disk; 409 if an installer may be erasing one"},

	{"GET", "/secrets", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_SECRETS,
		.help = "the secrets of templates, without their values"},
	{"POST", "/secrets", API_COMMAND, SECRET, .help = "set a secret, for all hosts or for one"},
	{"DELETE", "/secrets/{name}", API_COMMAND, SECRET, .field = "name", .fixed = "{\"remove\": true}",
		.help = "remove a secret; with host=, that host's own value"},

	{"GET", "/keys", API_LIST, LIST, .kind = KIND(OPERATOR), .help = "the operators' keys, without their tokens"},
	{"GET", "/keys/{name}", API_SHOW, LIST, .kind = KIND(OPERATOR), .help = "one key"},
	{"DELETE", "/keys/{name}", API_REMOVE, OP(REMOVE), .kind = KIND(OPERATOR), .help = "revoke a key"},

	{"GET", "/uploads", API_LOCAL, .local = API_UPLOAD_LIST, .help = "your uploads on this node"},
	{"POST", "/uploads", API_LOCAL, .local = API_UPLOAD_CREATE, .help = "begin an upload to this node"},
	{"GET", "/uploads/{id}", API_LOCAL, .local = API_UPLOAD_SHOW, .help = "how much of an upload was received"},
	{"PUT", "/uploads/{id}", API_LOCAL, .local = API_UPLOAD_WRITE, .help = "send the file's bytes from an offset"},
	{"DELETE", "/uploads/{id}", API_LOCAL, .local = API_UPLOAD_REMOVE, .help = "discard an upload; an admin may discard any"},
	{"GET", "/tasks", API_LOCAL, .local = API_TASK_LIST, .help = "your tasks on this node, without their output"},
	{"GET", "/tasks/{id}", API_LOCAL, .local = API_TASK_SHOW, .help = "a task's state and output"},
	{"DELETE", "/tasks/{id}", API_LOCAL, .local = API_TASK_REMOVE, .help = "stop a running task, or forget one that has ended; an admin may stop any"},

	{"GET", "/fields", API_LOCAL, .local = API_FIELDS, .help = "the fields of each kind of object, for view=form"},
	{"GET", "/activity", API_LOCAL, .local = API_ACTIVITY, .help = "counts of events for each minute of the last hour"},
	{"GET", "/settings", API_SHOW, LIST, .kind = KIND(SETTINGS), .help = "the settings of the cluster"},
	{"PATCH", "/settings", API_MODIFY, OP(PUT), .kind = KIND(SETTINGS), .help = "change some settings of the cluster"},
	{"GET", "/me", API_SELF, .help = "the name and role of the token's key"},
	{"GET", "/openapi.json", API_SPEC, .help = "this description"},
	};

/* For each kind with columns (kind.h). `path` follows its plural, and `help` precedes its noun. */
static const struct api_route kind_routes[] = {
	{"GET", "", API_LIST, LIST, .help = "list every"},
	{"POST", "", API_CREATE, OP(PUT), .help = "add one"},
	{"GET", "/{name}", API_SHOW, LIST, .help = "show one"},
	{"PUT", "/{name}", API_REPLACE, OP(PUT), .help = "create or replace one"},
	{"PATCH", "/{name}", API_MODIFY, OP(PUT), .help = "change some fields of one"},
	{"DELETE", "/{name}", API_REMOVE, OP(REMOVE), .help = "remove one"},
};
/* clang-format on */

#define KIND_ROUTES_MAX (KIND_MAX * ARRAY_COUNT(kind_routes))

/* Both tables and the tasks; written once. */
static struct api_route routes[ARRAY_COUNT(single_routes) + KIND_ROUTES_MAX + TASK_KINDS + 1];

static void join_routes(void)
{
	static char paths[KIND_ROUTES_MAX][48], helps[KIND_ROUTES_MAX][64],
		task_paths[TASK_KINDS][32];
	size_t count = 0;

	for (const struct kind *kind = NULL; (kind = kind_next(kind)) != NULL;) {
		for (size_t i = 0; kind->columns != NULL && i < ARRAY_COUNT(kind_routes); i++) {
			struct api_route route = kind_routes[i];
			snprintf(paths[count], sizeof paths[0], "/%s%s", kind_plural(kind),
				route.path);
			snprintf(helps[count], sizeof helps[0], "%s %s", route.help, kind->noun);
			route.kind = kind->id;
			route.path = paths[count];
			route.help = helps[count];
			routes[count++] = route;
		}
	}
	for (size_t i = 0; i < TASK_KINDS; i++) {
		const struct task_kind *task = task_kind_at(i);
		snprintf(task_paths[i], sizeof task_paths[0], "/run/%s", task->name);
		routes[count++] = (struct api_route){"POST", task_paths[i], API_LOCAL,
			.help = task->help, .local = API_TASK_START, .task = task};
	}
	memcpy(routes + count, single_routes, sizeof single_routes);
}

const struct api_route *api_routes(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, join_routes);
	return routes;
}

/* ---- what a route takes */

bool api_route_is_change(const struct api_route *route)
{
	return strcmp(route->method, "GET") != 0;
}

unsigned api_route_status(const struct api_route *route)
{
	if (route->local == API_TASK_START)
		return 202;
	return route->what == API_CREATE || route->local == API_UPLOAD_CREATE ? 201 : 200;
}

bool api_route_has_form(const struct api_route *route)
{
	const struct kind *kind = kind_of(route->kind);

	return kind != NULL && kind->columns != NULL &&
	       (route->what == API_LIST || route->what == API_SHOW ||
		       route->op == PXE__COMMAND__OP_PUT);
}

bool api_route_takes_body(const struct api_route *route)
{
	return route->local == API_UPLOAD_CREATE || route->local == API_TASK_START ||
	       route->what == API_CREATE || route->what == API_REPLACE ||
	       route->what == API_PARSE || route->what == API_MODIFY ||
	       (route->what == API_COMMAND && route->field == NULL);
}

bool api_route_takes_yes(const struct api_route *route)
{
	return api_route_is_change(route) && route->what != API_LOCAL && route->what != API_PARSE;
}

bool api_route_resumes(const struct api_route *route)
{
	return route->op == PXE__COMMAND__OP_ROLLOUT_CHANGE &&
	       strstr(route->fixed, "ROLLOUT_ACTION_RESUME") != NULL;
}

const struct task_member *api_route_members(const struct api_route *route)
{
	static const struct task_member upload[] = {
		{"file", TASK_TEXT, .is_required = true,
			.help = "the file's name, without a directory"},
		{"bytes", TASK_NUMBER, .is_required = true, .help = "its size"},
		{0},
	};

	if (route->task != NULL)
		return route->task->members;
	return route->local == API_UPLOAD_CREATE ? upload : NULL;
}

enum admin_right api_route_right(const struct api_route *route)
{
	if (!api_route_is_change(route))
		return ADMIN_RIGHT_VIEWER;
	if (route->what == API_LOCAL)
		return route->task != NULL && route->task->needs_admin ? ADMIN_RIGHT_ADMIN
								       : ADMIN_RIGHT_OPERATOR;
	if (route->op == PXE__COMMAND__OP_PUT || route->op == PXE__COMMAND__OP_REMOVE)
		return admin_right_of_kind(route->kind);
	return route->op != PXE__COMMAND__OP__NOT_SET ? admin_right_of_op(route->op)
						      : admin_right_of_body(route->asks);
}

/* ---- matching */

/* One part of a path. False: malformed, or too long. */
static bool decode(const char *text, size_t bytes, char ret_name[API_NAME_BYTES])
{
	return bytes > 0 && bytes < API_NAME_BYTES &&
	       content_decode(text, bytes, ret_name, API_NAME_BYTES) == 0;
}

static bool fits(const char *pattern, const char *path, char ret_name[API_NAME_BYTES])
{
	const char *end = path + strcspn(path, "?#");

	while (*pattern != '\0' && path < end) {
		if (*pattern == '{') {
			size_t bytes = strcspn(path, "/?#");
			if (!decode(path, bytes, ret_name))
				return false;
			pattern += strcspn(pattern, "}") + 1;
			path += bytes;
		} else if (*pattern++ != *path++) {
			return false;
		}
	}
	return *pattern == '\0' && path == end;
}

/* Behind API_ROOT; NULL: it is not below it. */
static const char *below_root(const char *path)
{
	return strncmp(path, API_ROOT "/", sizeof API_ROOT) == 0 ? path + sizeof API_ROOT - 1
								 : NULL;
}

enum api_match api_route_find(const char *method, const char *path,
	const struct api_route **ret_route, char ret_name[API_NAME_BYTES])
{
	enum api_match match = API_MATCH_NO_PATH;

	path = below_root(path);
	if (strcmp(method, "HEAD") == 0)
		method = "GET";
	ret_name[0] = '\0';
	for (const struct api_route *route = api_routes(); path != NULL && route->method != NULL;
		route++) {
		if (!fits(route->path, path, ret_name))
			continue;
		match = API_MATCH_NO_METHOD;
		if (strcmp(route->method, method) == 0) {
			*ret_route = route;
			return API_MATCH_OK;
		}
	}
	return match;
}

void api_route_methods(const char *path, char *ret_text, size_t text_bytes)
{
	char name[API_NAME_BYTES];
	struct strbuf methods = strbuf_over(ret_text, text_bytes);

	path = below_root(path);
	for (const struct api_route *route = api_routes(); path != NULL && route->method != NULL;
		route++)
		if (fits(route->path, path, name))
			strbuf_item(&methods, ", ", "%s", route->method);
}
