#include "ctl/client/endpoints.h"

#include "ctl/client/context.h"
#include "proto/base/file.h"
#include "proto/base/ip_port.h"
#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/cred/keyfile.h"
#include "proto/cred/node_conf.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CACHE_FILE    "endpoints"
#define CACHE_BYTES   8192
#define ADDRESS_BYTES 128

static void add(struct endpoints *endpoints, const char *scheme, const char *address,
	const char *name, bool local)
{
	struct endpoint *endpoint = &endpoints->list[endpoints->count];

	if (endpoints->count == ENDPOINTS_MAX)
		return;
	if (snprintf(endpoint->url, sizeof endpoint->url, "%s://%s", scheme, address) >=
		(int)sizeof endpoint->url)
		return;
	snprintf(endpoint->name, sizeof endpoint->name, "%s", name);
	endpoint->local = local;
	for (size_t i = 0; i < endpoints->count; i++) {
		if (strcmp(endpoints->list[i].url, endpoint->url) == 0) {
			snprintf(endpoints->list[i].name, sizeof endpoints->list[i].name, "%s",
				name);
			return;
		}
	}
	endpoints->count++;
}

/* ---- keys that are said: --key, --server-key */

static bool is_endpoint(const char *text)
{
	const char *colon = strrchr(text, ':');
	uint64_t port;

	return colon != NULL && colon != text && strpbrk(text, "/ ") == NULL &&
	       text_u64_parse(colon + 1, UINT16_MAX, &port) == 0 && port > 0;
}

/* A key itself, in Z85 or, as JSON output has it, in hex; or a file that holds one. */
static int load_server_key(const struct ctl *ctl, struct endpoints *endpoints)
{
	struct keyfile key;
	char error[400];
	size_t bytes;

	if (keyfile_z85_decode(ctl->server_key, endpoints->keys.server_key) == 0 ||
		(text_hex_parse(ctl->server_key, endpoints->keys.server_key, 32, &bytes) == 0 &&
			bytes == 32))
		return CTL_OK;
	if (keyfile_load(ctl->server_key, &key, error, sizeof error) != 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"--server-key: write the cluster's API key (40 characters, see: pxectl "
			"cluster info) or a file that contains it\n"
			"  %s",
			error);
	}
	memcpy(endpoints->keys.server_key, key.public_key, 32);
	keyfile_wipe(&key);
	return CTL_OK;
}

static int load_own_key(const struct ctl *ctl, struct endpoints *endpoints)
{
	struct keyfile key;
	char error[400], ignored[400];

	if (keyfile_load(ctl->key, &key, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "--key: %s", error);
	if (!key.has_secret && keyfile_load_secret(ctl->key, &key, ignored, sizeof ignored) != 0) {
		return ctl_fail(ctl, CTL_USAGE, "--key: %s contains only the public key, and %s",
			ctl->key, ignored);
	}
	memcpy(endpoints->keys.public_key, key.public_key, 32);
	memcpy(endpoints->keys.secret_key, key.secret_key, 32);
	keyfile_wipe(&key);
	endpoints->have_keys = true;
	return CTL_OK;
}

/* ---- on a node */

/* "NAME ADDRESS" lines. */
static void load_cache(struct endpoints *endpoints)
{
	char *text, *save = NULL, error[400];

	if (file_read_text(endpoints->cache_path, CACHE_BYTES, &text, error, sizeof error) != 0)
		return;
	for (char *line = strtok_r(text, "\n", &save); line != NULL;
		line = strtok_r(NULL, "\n", &save)) {
		char name[64], address[64];
		if (line[0] != '#' && sscanf(line, "%63s %63s", name, address) == 2 &&
			is_endpoint(address) && strcmp(name, endpoints->self) != 0)
			add(endpoints, "tcp", address, name, false);
	}
	free(text);
}

/* The members as the join reply named them: known even before the first answer. */
static void load_start(const struct ctl *ctl, struct endpoints *endpoints)
{
	struct node_start start;
	char error[NODE_CONF_ERROR_BYTES];

	if (node_start_load(ctl->directory, &start, error, sizeof error) == 0) {
		for (size_t i = 0; i < start.member_count; i++) {
			if (strcmp(start.members[i]->name, endpoints->self) != 0) {
				add(endpoints, "tcp", start.members[i]->api_address,
					start.members[i]->name, false);
			}
		}
		node_start_fini(&start);
	}
}

static void load_keys(struct endpoints *endpoints, const char *directory, const char *own_name)
{
	struct keyfile own, api;
	char path[NODE_CONF_PATH_BYTES + 16];

	snprintf(path, sizeof path, "%s/%s", directory, own_name);
	if (keyfile_load_secret(
		    path, &own, endpoints->no_keys_why, sizeof endpoints->no_keys_why) != 0)
		return;
	snprintf(path, sizeof path, "%s/api.key", directory);
	snprintf(endpoints->api_path, sizeof endpoints->api_path, "%.319s", path);
	if (keyfile_load(path, &api, endpoints->no_keys_why, sizeof endpoints->no_keys_why) != 0 &&
		keyfile_load_secret(
			path, &api, endpoints->no_keys_why, sizeof endpoints->no_keys_why) != 0) {
		keyfile_wipe(&own);
		return;
	}
	memcpy(endpoints->keys.public_key, own.public_key, 32);
	memcpy(endpoints->keys.secret_key, own.secret_key, 32);
	memcpy(endpoints->keys.server_key, api.public_key, 32);
	memcpy(endpoints->known_key, api.public_key, 32);
	endpoints->have_keys = true;
	keyfile_wipe(&own);
	keyfile_wipe(&api);
}

static int no_node(const struct ctl *ctl, int error, const char *text)
{
	if (error == -ENOENT) {
		return ctl_fail(ctl, CTL_UNREACHABLE,
			"this host is not a node: %s/%s does not exist.\n"
			"  To make it a node: pxectl cluster create, or pxectl cluster join TOKEN\n"
			"  To use a cluster from here: pxectl context add NAME -, with a token "
			"that an admin creates with pxectl key add",
			ctl->directory, NODE_CONF_FILE);
	}
	return ctl_fail(ctl, error == -EACCES ? CTL_NOT_ALLOWED : CTL_USAGE, "%s", text);
}

static int find_local(const struct ctl *ctl, struct endpoints *endpoints)
{
	struct node_conf conf;
	char error[NODE_CONF_ERROR_BYTES];
	int result = node_conf_load(ctl->directory, &conf, error, sizeof error);

	if (result != 0 && ctl->socket == NULL)
		return no_node(ctl, result, error);
	if (result != 0) {
		add(endpoints, "ipc", ctl->socket, "", true);
		snprintf(endpoints->no_keys_why, sizeof endpoints->no_keys_why, "%.399s", error);
		return CTL_OK;
	}
	snprintf(endpoints->self, sizeof endpoints->self, "%s", conf.name);
	snprintf(endpoints->cache_path, sizeof endpoints->cache_path, "%.255s/" CACHE_FILE,
		ctl->directory);
	add(endpoints, "ipc", ctl->socket != NULL ? ctl->socket : conf.socket_path, conf.name,
		true);
	load_keys(endpoints, conf.keys_dir, "node.key");
	load_cache(endpoints);
	load_start(ctl, endpoints);
	return CTL_OK;
}

/* ---- in a context */

static int find_context(const struct ctl *ctl, const char *name, struct endpoints *endpoints)
{
	char path[CONTEXT_PATH_BYTES];

	if (context_find(ctl, name, path) != CTL_OK)
		return CTL_NOT_FOUND;
	load_keys(endpoints, path, CONTEXT_OWN);
	if (!endpoints->have_keys) {
		return ctl_fail(
			ctl, CTL_NOT_ALLOWED, "context %s: %s", name, endpoints->no_keys_why);
	}
	snprintf(endpoints->cache_path, sizeof endpoints->cache_path, "%.280s/" CONTEXT_ENDPOINTS,
		path);
	load_cache(endpoints);
	return ctl->server_key != NULL ? load_server_key(ctl, endpoints) : CTL_OK;
}

/* The one that is said; else, where there is no node, the one in use. "": none. */
static void choose_context(const struct ctl *ctl, char ret_name[CONTEXT_NAME_MAX + 1])
{
	char path[NODE_CONF_PATH_BYTES + 16];

	ret_name[0] = '\0';
	snprintf(path, sizeof path, "%s/" NODE_CONF_FILE, ctl->directory);
	if (ctl->context != NULL)
		snprintf(ret_name, CONTEXT_NAME_MAX + 1, "%s", ctl->context);
	else if (ctl->socket == NULL && access(path, F_OK) != 0 && errno == ENOENT)
		context_current(ret_name); /* a node that we may not ask is one, too */
}

/* ---- by --endpoint */

/* ZeroMQ would look for a name that does not exist again and again. It is given names for IPv4
 * only, so a name that has only an IPv6 address is replaced by that address. */
static int find_host(char address[ADDRESS_BYTES])
{
	struct addrinfo hints = {.ai_family = AF_INET}, *found;
	char host[ADDRESS_BYTES], *port;
	int error;

	snprintf(host, sizeof host, "%s", address);
	port = strrchr(host, ':');
	*port++ = '\0';
	error = getaddrinfo(host, NULL, &hints, &found);
	hints.ai_family = AF_INET6;
	if (error != 0 && getaddrinfo(host, port, &hints, &found) == 0) {
		ip_port_format(
			net_address_ip(found->ai_addr), net_address_port(found->ai_addr), address);
		error = 0;
	}
	if (error == 0)
		freeaddrinfo(found);
	return error;
}

static int add_remote(const struct ctl *ctl, struct endpoints *endpoints, const char *text)
{
	char address[ADDRESS_BYTES];
	uint16_t port = NODE_CONF_API_PORT;
	ipaddr ip;
	int error;

	if (ip_port_parse_loose(text, &ip, &port)) {
		add(endpoints, "tcp", IP_PORT(ip, port), "", false);
		return CTL_OK;
	}
	snprintf(address, sizeof address, "%s", text);
	if (strchr(text, ':') == NULL)
		snprintf(address, sizeof address, "%.100s:%d", text, NODE_CONF_API_PORT);
	if (!is_endpoint(address) || strchr(address, ':') != strrchr(address, ':')) {
		return ctl_fail(ctl, CTL_USAGE,
			"--endpoint '%s': write ADDRESS or ADDRESS:PORT, such as 10.20.0.11:%d or "
			"[2001:db8:20::11]:%d",
			text, NODE_CONF_API_PORT, NODE_CONF_API_PORT);
	}
	error = find_host(address);
	if (error != 0) {
		return ctl_fail(ctl, CTL_UNREACHABLE,
			"--endpoint '%s': cannot resolve the name: %s", text, gai_strerror(error));
	}
	add(endpoints, "tcp", address, "", false);
	return CTL_OK;
}

/* Those of the context, or of the node here, as far as the options do not name others. */
static int load_other_keys(const struct ctl *ctl, const char *context, struct endpoints *endpoints)
{
	struct endpoints from = {.count = 0};
	struct node_conf conf;
	char error[NODE_CONF_ERROR_BYTES];

	if (context[0] != '\0' && find_context(ctl, context, &from) != CTL_OK)
		return CTL_NOT_FOUND;
	if (context[0] == '\0' && node_conf_load(ctl->directory, &conf, error, sizeof error) == 0)
		load_keys(&from, conf.keys_dir, "node.key");
	if (!from.have_keys) {
		return ctl_fail(ctl, CTL_USAGE,
			"--endpoint needs keys: those of a context (pxectl context add), "
			"or --key FILE (yours)\n"
			"  and --server-key (the cluster's, see: pxectl cluster info)");
	}
	endpoints->keys = from.keys;
	endpoints->have_keys = true;
	return CTL_OK;
}

static int find_remote(const struct ctl *ctl, const char *context, struct endpoints *endpoints)
{
	int result = CTL_OK;

	for (size_t i = 0; i < ctl->endpoint_count && result == CTL_OK; i++)
		result = add_remote(ctl, endpoints, ctl->endpoints[i]);
	if (result == CTL_OK && (ctl->key == NULL || ctl->server_key == NULL))
		result = load_other_keys(ctl, context, endpoints);
	if (result == CTL_OK && ctl->server_key != NULL)
		result = load_server_key(ctl, endpoints);
	return result == CTL_OK && ctl->key != NULL ? load_own_key(ctl, endpoints) : result;
}

int endpoints_find(const struct ctl *ctl, struct endpoints *ret_endpoints)
{
	char context[CONTEXT_NAME_MAX + 1];

	memset(ret_endpoints, 0, sizeof *ret_endpoints);
	choose_context(ctl, context);
	if (ctl->endpoint_count > 0)
		return find_remote(ctl, context, ret_endpoints);
	return context[0] != '\0' ? find_context(ctl, context, ret_endpoints)
				  : find_local(ctl, ret_endpoints);
}

void endpoints_learn(struct endpoints *endpoints, Pxe__Member *const *members, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (is_endpoint(members[i]->api_address) &&
			strcmp(members[i]->name, endpoints->self) != 0)
			add(endpoints, "tcp", members[i]->api_address, members[i]->name, false);
}

void endpoints_trust(struct endpoints *endpoints, const uint8_t *key, size_t bytes)
{
	struct keyfile api = {.name = "api"};
	char text[KEYFILE_TEXT_MAX], error[400];

	if (bytes != 32 || endpoints->api_path[0] == '\0' ||
		memcmp(endpoints->known_key, key, 32) == 0)
		return;
	memcpy(endpoints->known_key, key, 32);
	memcpy(api.public_key, key, 32);
	/* Who may not write there learns it again next time. */
	if (keyfile_format(&api, false, text, sizeof text) > 0)
		(void)file_replace_text(endpoints->api_path, 0644, text, error, sizeof error);
}

void endpoints_keep(const struct endpoints *endpoints, Pxe__Member *const *members, size_t count)
{
	char text[CACHE_BYTES] = "# Addresses of the cluster's nodes; maintained by pxectl.\n",
	     *old = NULL;
	struct strbuf lines = strbuf_resume(text, sizeof text);

	if (endpoints->cache_path[0] == '\0' || count == 0)
		return;
	for (size_t i = 0; i < count && lines.bytes < sizeof text - 200; i++)
		if (is_endpoint(members[i]->api_address))
			strbuf_printf(
				&lines, "%.63s %.63s\n", members[i]->name, members[i]->api_address);
	/* A user who may not write the file learns the members again next time. */
	if (file_read_text(endpoints->cache_path, CACHE_BYTES, &old, NULL, 0) != 0 ||
		strcmp(old, text) != 0)
		(void)file_replace_text(endpoints->cache_path, 0644, text, NULL, 0);
	free(old);
}
