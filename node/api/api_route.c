#include "node/api/api_route.h"

#include "proto/base/array.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define LIST    .asks = PXE__ADMIN_REQUEST__BODY_LIST
#define CHANGE  .asks = PXE__ADMIN_REQUEST__BODY_CHANGE
#define OF(x)   .kind = PXE__OBJECT_KIND__OBJECT_##x
#define OP(x)   CHANGE, .op = PXE__COMMAND__OP_##x
#define POWER   .asks = PXE__ADMIN_REQUEST__BODY_POWER, .field = "host"
#define MODE(x) .fixed = "{\"mode\": \"MEMBER_MODE_" x "\"}", .field = "name"

/* clang-format off */
static const struct api_route routes[] = {
	{"GET", "/status", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_STATUS,
		.help = "the cluster as the node that answers sees it"},
	{"GET", "/events", API_EVENTS, .asks = PXE__ADMIN_REQUEST__BODY_WATCH,
		.help = "what happens, as server-sent events named machine, power, change, cluster and reset"},
	{"GET", "/boots", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY,
		.help = "boots of machines, newest first, each with its steps"},
	{"GET", "/boots/{mac}", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY, .field = "filter",
		.help = "boots of one machine, by hardware address or host name"},
	{"GET", "/boots/{mac}/log", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_LOG, .field = "filter",
		.help = "events and log lines of one machine, oldest first"},
	{"GET", "/audit", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_AUDIT,
		.help = "who changed what"},

	{"GET", "/nodes", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_STATUS, .part = "nodes",
		.help = "the nodes, and how they are"},
	{"POST", "/nodes/{name}/drain", API_COMMAND, OP(MEMBER_SET), MODE("DRAIN"),
		.help = "others take over what the node does, before it is stopped"},
	{"POST", "/nodes/{name}/undrain", API_COMMAND, OP(MEMBER_SET), MODE("UNDRAIN"),
		.help = "the node takes clients again"},

	{"GET", "/hosts", API_LIST, LIST, OF(HOST), .help = "all hosts"},
	{"POST", "/hosts", API_CREATE, OP(PUT), OF(HOST), .help = "declare a machine as a host"},
	{"GET", "/hosts/{name}", API_SHOW, LIST, OF(HOST), .help = "one host"},
	{"PUT", "/hosts/{name}", API_REPLACE, OP(PUT), OF(HOST), .help = "make or replace a host"},
	{"PATCH", "/hosts/{name}", API_MODIFY, OP(PUT), OF(HOST), .help = "change some fields of a host"},
	{"DELETE", "/hosts/{name}", API_REMOVE, OP(REMOVE), OF(HOST), .help = "remove a host"},
	{"GET", "/hosts/{name}/explain", API_EXPLAIN, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN, OF(HOST),
		.help = "what the host gets and boots, and which setting says so"},
	{"GET", "/hosts/{name}/power", API_READ, POWER, .help = "whether the machine is on, as its controller says"},
	{"POST", "/hosts/{name}/power/on", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_ON\"}",
		.help = "switch the machine on"},
	{"POST", "/hosts/{name}/power/off", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_OFF\"}",
		.help = "switch the machine off at once"},
	{"POST", "/hosts/{name}/power/cycle", API_COMMAND, POWER, .fixed = "{\"action\": \"POWER_CYCLE\"}",
		.help = "switch the machine off and on, or on"},

	{"GET", "/subnets", API_LIST, LIST, OF(SUBNET), .help = "all subnets"},
	{"POST", "/subnets", API_CREATE, OP(PUT), OF(SUBNET), .help = "add a subnet"},
	{"GET", "/subnets/{name}", API_SHOW, LIST, OF(SUBNET), .help = "one subnet"},
	{"PUT", "/subnets/{name}", API_REPLACE, OP(PUT), OF(SUBNET), .help = "make or replace a subnet"},
	{"PATCH", "/subnets/{name}", API_MODIFY, OP(PUT), OF(SUBNET), .help = "change some fields of a subnet"},
	{"DELETE", "/subnets/{name}", API_REMOVE, OP(REMOVE), OF(SUBNET), .help = "remove a subnet"},

	{"GET", "/pools", API_LIST, LIST, OF(POOL), .help = "all pools of addresses"},
	{"POST", "/pools", API_CREATE, OP(PUT), OF(POOL), .help = "add a pool"},
	{"GET", "/pools/{name}", API_SHOW, LIST, OF(POOL), .help = "one pool"},
	{"PUT", "/pools/{name}", API_REPLACE, OP(PUT), OF(POOL), .help = "make or replace a pool"},
	{"PATCH", "/pools/{name}", API_MODIFY, OP(PUT), OF(POOL), .help = "change some fields of a pool"},
	{"DELETE", "/pools/{name}", API_REMOVE, OP(REMOVE), OF(POOL), .help = "remove a pool"},

	{"GET", "/groups", API_LIST, LIST, OF(GROUP), .help = "all groups of machines"},
	{"POST", "/groups", API_CREATE, OP(PUT), OF(GROUP), .help = "add a group"},
	{"GET", "/groups/{name}", API_SHOW, LIST, OF(GROUP), .help = "one group"},
	{"PUT", "/groups/{name}", API_REPLACE, OP(PUT), OF(GROUP), .help = "make or replace a group"},
	{"PATCH", "/groups/{name}", API_MODIFY, OP(PUT), OF(GROUP), .help = "change some fields of a group"},
	{"DELETE", "/groups/{name}", API_REMOVE, OP(REMOVE), OF(GROUP), .help = "remove a group"},

	{"GET", "/profiles", API_LIST, LIST, OF(PROFILE), .help = "all profiles: what machines boot"},
	{"POST", "/profiles", API_CREATE, OP(PUT), OF(PROFILE), .help = "add a profile"},
	{"GET", "/profiles/{name}", API_SHOW, LIST, OF(PROFILE), .help = "one profile"},
	{"PUT", "/profiles/{name}", API_REPLACE, OP(PUT), OF(PROFILE), .help = "make or replace a profile"},
	{"PATCH", "/profiles/{name}", API_MODIFY, OP(PUT), OF(PROFILE), .help = "change some fields of a profile"},
	{"DELETE", "/profiles/{name}", API_REMOVE, OP(REMOVE), OF(PROFILE), .help = "remove a profile"},

	{"GET", "/images", API_LIST, LIST, OF(IMAGE), .help = "all images, by name"},
	{"GET", "/images/{name}", API_SHOW, LIST, OF(IMAGE), .help = "one image: which versions its name means"},
	{"DELETE", "/images/{name}", API_REMOVE, OP(REMOVE), OF(IMAGE), .help = "remove an image"},
	{"GET", "/image-versions", API_LIST, LIST, OF(IMAGE_VERSION), .help = "versions of images, with their files"},

	{"GET", "/leases", API_LIST, LIST, OF(LEASE), .help = "all leases; name=: of an address, host or machine"},
	{"GET", "/leases/{ip}", API_SHOW, LIST, OF(LEASE), .help = "the lease of an address"},
	{"POST", "/leases/{ip}/release", API_RELEASE, OP(RELEASE), OF(LEASE),
		.help = "the address is free for others; its machine is not told"},

	{"GET", "/machines", API_LIST, LIST, OF(MACHINE), .help = "machines that were seen, declared as hosts or not"},
	{"GET", "/machines/{mac}", API_SHOW, LIST, OF(MACHINE), .help = "one machine"},
	{"DELETE", "/machines/{mac}", API_REMOVE, OP(REMOVE), OF(MACHINE), .help = "forget a machine"},
	{"GET", "/machines/{mac}/explain", API_READ, .asks = PXE__ADMIN_REQUEST__BODY_BOOT_EXPLAIN, .field = "mac",
		.help = "what the machine gets and boots, and which setting says so"},

	{"GET", "/boot-once", API_LIST, LIST, OF(ONCE), .help = "one-time boots of hosts, and what became of them"},
	{"POST", "/boot-once", API_COMMAND, OP(BOOT_ONCE), .help = "the host's next boot is another one, once"},
	{"POST", "/boot-cancel", API_COMMAND, OP(BOOT_CANCEL), .help = "... is not to be another one any more"},

	{"GET", "/settings", API_SHOW, LIST, OF(SETTINGS), .help = "the settings of the cluster"},
	{"PATCH", "/settings", API_MODIFY, OP(PUT), OF(SETTINGS), .help = "change some settings of the cluster"},
	{"GET", "/me", API_SELF, .help = "whose token this is, and its role"},
	{"GET", "/openapi.json", API_SPEC, .help = "this description"},
	{.path = NULL},
};
/* clang-format on */

const struct api_route *api_routes(void)
{
	return routes;
}

/* ---- kinds of objects */

static const struct api_kind kinds[] = {
	{PXE__OBJECT_KIND__OBJECT_SUBNET, "subnets", "subnet", PXE__PUT__OBJECT_SUBNET},
	{PXE__OBJECT_KIND__OBJECT_POOL, "pools", "pool", PXE__PUT__OBJECT_POOL},
	{PXE__OBJECT_KIND__OBJECT_GROUP, "groups", "group", PXE__PUT__OBJECT_GROUP},
	{PXE__OBJECT_KIND__OBJECT_HOST, "hosts", "host", PXE__PUT__OBJECT_HOST},
	{PXE__OBJECT_KIND__OBJECT_PROFILE, "profiles", "profile", PXE__PUT__OBJECT_PROFILE},
	{PXE__OBJECT_KIND__OBJECT_SETTINGS, "settings", "settings", PXE__PUT__OBJECT_SETTINGS},
	{PXE__OBJECT_KIND__OBJECT_IMAGE, "images", "image", PXE__PUT__OBJECT__NOT_SET},
	{PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "image_versions", "version of an image",
		PXE__PUT__OBJECT__NOT_SET},
	{PXE__OBJECT_KIND__OBJECT_LEASE, "leases", "lease", PXE__PUT__OBJECT__NOT_SET},
	{PXE__OBJECT_KIND__OBJECT_MACHINE, "machines", "machine", PXE__PUT__OBJECT__NOT_SET},
	{PXE__OBJECT_KIND__OBJECT_ONCE, "once", "one-time boot", PXE__PUT__OBJECT__NOT_SET},
};

const struct api_kind *api_kind_of(Pxe__ObjectKind kind)
{
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		if (kinds[i].kind == kind)
			return &kinds[i];
	return NULL;
}

const ProtobufCMessageDescriptor *api_kind_type(const struct api_kind *kind)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(
		&pxe__object_list__descriptor, kind->list);

	assert(field != NULL);
	return field->descriptor;
}

/* ---- what a route takes */

bool api_route_is_change(const struct api_route *route)
{
	return strcmp(route->method, "GET") != 0;
}

bool api_route_takes_body(const struct api_route *route)
{
	return route->what == API_CREATE || route->what == API_REPLACE ||
	       route->what == API_MODIFY || (route->what == API_COMMAND && route->field == NULL);
}

enum admin_right api_route_right(const struct api_route *route)
{
	if (!api_route_is_change(route))
		return ADMIN_RIGHT_VIEWER;
	if (route->op == PXE__COMMAND__OP_PUT)
		return admin_right_of_object(api_kind_of(route->kind)->put);
	if (route->op == PXE__COMMAND__OP_REMOVE)
		return admin_right_of_kind(route->kind);
	return route->op != PXE__COMMAND__OP__NOT_SET ? admin_right_of_op(route->op)
						      : admin_right_of_body(route->asks);
}

/* ---- matching */

static int digit(char c)
{
	return c >= '0' && c <= '9'   ? c - '0'
	       : c >= 'a' && c <= 'f' ? c - 'a' + 10
	       : c >= 'A' && c <= 'F' ? c - 'A' + 10
				      : -1;
}

bool api_unescape(char *text, char blank)
{
	char *out = text;

	for (const char *in = text; *in != '\0'; in++) {
		if (*in == '%') {
			int high = digit(in[1]), low = high < 0 ? -1 : digit(in[2]);
			if (low < 0 || high + low == 0)
				return false;
			*out++ = (char)(high << 4 | low);
			in += 2;
		} else {
			*out++ = (char)(*in == blank ? ' ' : *in);
		}
	}
	*out = '\0';
	return true;
}

/* One part of a path. False: malformed, or too long. */
static bool decode(const char *text, size_t bytes, char ret_name[API_NAME_BYTES])
{
	if (bytes == 0 || bytes >= API_NAME_BYTES)
		return false;
	memcpy(ret_name, text, bytes);
	ret_name[bytes] = '\0';
	return api_unescape(ret_name, '\0');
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
	for (const struct api_route *route = routes; path != NULL && route->method != NULL;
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
	size_t used = 0;

	ret_text[0] = '\0';
	path = below_root(path);
	for (const struct api_route *route = routes; path != NULL && route->method != NULL;
		route++) {
		if (fits(route->path, path, name) && used < text_bytes) {
			used += (size_t)snprintf(ret_text + used, text_bytes - used, "%s%s",
				used > 0 ? ", " : "", route->method);
		}
	}
}
