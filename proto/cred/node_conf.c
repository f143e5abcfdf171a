#include "proto/cred/node_conf.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/ip_port.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/yaml/yaml_file.h"

#include <assert.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum conf_type {
	CONF_NAME,
	CONF_NUMBER,
	CONF_CLUSTER_ID,
	CONF_INTERFACE,
	CONF_IP,
	CONF_ADDRESS,
	CONF_PORT,
	CONF_PATH,
	CONF_SOCKET,
	CONF_LEVEL,
	CONF_BOOL,
};

/* One key of node.yaml: how its text is read and where it goes. */
struct conf_key {
	const char *name;
	enum conf_type type;
	size_t offset;
	bool needed;
};

#define CONF_KEY(name, type, field, needed)                                                        \
	{                                                                                          \
		name, type, offsetof(struct node_conf, field), needed                              \
	}

static const struct conf_key conf_keys[] = {
	CONF_KEY("name", CONF_NAME, name, true),
	CONF_KEY("id", CONF_NUMBER, id, true),
	CONF_KEY("cluster_id", CONF_CLUSTER_ID, cluster_id, true),
	CONF_KEY("interface", CONF_INTERFACE, interface, true),
	CONF_KEY("serve_ip", CONF_IP, serve_ip, true),
	CONF_KEY("peer", CONF_ADDRESS, peer_address, false),
	CONF_KEY("api", CONF_ADDRESS, api_address, false),
	CONF_KEY("join", CONF_ADDRESS, join_address, false),
	CONF_KEY("http_port", CONF_PORT, http_port, false),
	CONF_KEY("tftp_port", CONF_PORT, tftp_port, false),
	CONF_KEY("tftp_single_port", CONF_BOOL, tftp_single_port, false),
	CONF_KEY("data", CONF_PATH, data_dir, false),
	CONF_KEY("keys", CONF_PATH, keys_dir, false),
	CONF_KEY("socket", CONF_SOCKET, socket_path, false),
	CONF_KEY("log_level", CONF_LEVEL, log_level, false),
};

#define CONF_KEY_COUNT ARRAY_COUNT(conf_keys)

static const struct {
	const char *name;
	int level;
} conf_levels[] = {{"error", 3}, {"warn", 4}, {"info", 6}, {"debug", 7}};

void node_conf_init(const char *directory, struct node_conf *ret_conf)
{
	assert(directory != NULL && ret_conf != NULL);
	memset(ret_conf, 0, sizeof *ret_conf);
	ret_conf->http_port = 80;
	ret_conf->tftp_port = 69;
	ret_conf->log_level = 6;
	snprintf(ret_conf->data_dir, sizeof ret_conf->data_dir, "%s", NODE_CONF_DATA);
	snprintf(ret_conf->socket_path, sizeof ret_conf->socket_path, "%s", NODE_CONF_SOCKET);
	snprintf(ret_conf->keys_dir, sizeof ret_conf->keys_dir, "%s/keys", directory);
}

static bool is_name(const char *text)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

	return text[0] != '\0' && text[0] != '-' && strspn(text, allowed) == strlen(text);
}

/* An IPv6 link-local address would need a zone, which differs between hosts. */
static bool is_routable(ipaddr ip)
{
	return !ip_is6(ip) || !(ip_is_link_local(ip) || ip_is_multicast(ip));
}

static bool set_ip(ipaddr *field, const char *text)
{
	return text_ip_parse(text, field) == 0 && is_routable(*field) && *field != IP6_ANY;
}

/* In canonical form, because it is compared with the member's record as text. */
static bool set_address(char field[NODE_CONF_ADDRESS_BYTES], const char *text)
{
	uint16_t port;
	ipaddr ip;

	if (!ip_port_parse(text, &ip, &port) || port == 0 || !is_routable(ip))
		return false;
	ip_port_format(ip, port, field);
	return true;
}

static bool set_text(void *field, size_t field_bytes, const char *text, bool fits)
{
	if (!fits || strlen(text) >= field_bytes)
		return false;
	snprintf(field, field_bytes, "%s", text);
	return true;
}

static bool set_number(uint64_t *field, const char *text, uint64_t max)
{
	return text_u64_parse(text, max, field) == 0 && *field > 0;
}

static bool set_port(uint16_t *field, const char *text)
{
	uint64_t number;

	if (!set_number(&number, text, UINT16_MAX))
		return false;
	*field = (uint16_t)number;
	return true;
}

static bool set_level(int *field, const char *text)
{
	for (size_t i = 0; i < ARRAY_COUNT(conf_levels); i++) {
		if (strcmp(text, conf_levels[i].name) == 0) {
			*field = conf_levels[i].level;
			return true;
		}
	}
	return false;
}

static bool set_bool(bool *field, const char *text)
{
	*field = word_is_yes(text);
	return *field || word_is_no(text);
}

/* NULL when the value fits, else what to write. */
static const char *set_value(const struct conf_key *key, const char *text, struct node_conf *conf)
{
	void *field = (char *)conf + key->offset;
	size_t size;

	switch (key->type) {
	case CONF_NAME:
		return set_text(field, sizeof conf->name, text, is_name(text))
			       ? NULL
			       : "a name of letters, digits, '-', '_' and '.'";
	case CONF_NUMBER:
		return set_number(field, text, UINT64_MAX) ? NULL : "a number of 1 or more";
	case CONF_CLUSTER_ID:
		return text_hex_parse(text, field, sizeof conf->cluster_id, &size) == 0 &&
				       size == sizeof conf->cluster_id
			       ? NULL
			       : "32 hexadecimal digits";
	case CONF_INTERFACE:
		return set_text(field, sizeof conf->interface, text,
			       text[0] != '\0' && strchr(text, '/') == NULL)
			       ? NULL
			       : "the name of a network interface, such as eth1";
	case CONF_IP:
		return set_ip(field, text) ? NULL
					   : "an IPv4 address, such as 10.20.0.11, or an IPv6 "
					     "address that is not link-local";
	case CONF_ADDRESS:
		return set_address(field, text)
			       ? NULL
			       : "an address and a port, such as 10.20.0.11:7440 or "
				 "\"[2001:db8:20::11]:7440\"";
	case CONF_PORT: return set_port(field, text) ? NULL : "a port, 1 to 65535";
	case CONF_PATH:
		return set_text(field, NODE_CONF_PATH_BYTES, text, text[0] == '/')
			       ? NULL
			       : "an absolute path of at most 255 bytes";
	case CONF_SOCKET:
		return set_text(field, sizeof conf->socket_path, text, text[0] == '/')
			       ? NULL
			       : "an absolute path of at most 107 bytes";
	case CONF_LEVEL: return set_level(field, text) ? NULL : "error, warn, info or debug";
	case CONF_BOOL: return set_bool(field, text) ? NULL : "yes or no";
	}
	return "nothing";
}

static void report_unknown(struct yaml_file *file, const struct yaml_node *key)
{
	const char *names[CONF_KEY_COUNT], *nearest;

	for (size_t i = 0; i < CONF_KEY_COUNT; i++)
		names[i] = conf_keys[i].name;
	nearest = suggest_nearest(key->text, names, CONF_KEY_COUNT);
	if (nearest != NULL)
		yaml_file_error(
			file, key, "unknown key '%s'; did you mean '%s'?", key->text, nearest);
	else
		yaml_file_error(file, key, "unknown key '%.80s'", key->text);
}

static void read_value(
	struct yaml_file *file, const struct yaml_node *value, struct node_conf *conf)
{
	const struct conf_key *key = ARRAY_FIND(conf_keys, CONF_KEY_COUNT, name, value->key->text);
	const char *wanted;

	if (key == NULL) {
		report_unknown(file, value->key);
	} else if (value->kind != YAML_TEXT || strlen(value->text) >= NODE_CONF_PATH_BYTES) {
		yaml_file_error(file, value->key, "'%s' requires one short value", key->name);
	} else if ((wanted = set_value(key, value->text, conf)) != NULL) {
		yaml_file_error(file, value, "'%s' is not a valid value for '%s': use %s",
			value->text, key->name, wanted);
	}
}

static void default_address(char address[NODE_CONF_ADDRESS_BYTES], ipaddr ip, uint16_t port)
{
	if (address[0] == '\0')
		ip_port_format(ip, port, address);
}

void node_conf_default_addresses(struct node_conf *conf)
{
	default_address(conf->peer_address, conf->serve_ip, NODE_CONF_PEER_PORT);
	default_address(conf->api_address, conf->serve_ip, NODE_CONF_API_PORT);
	default_address(conf->join_address, conf->serve_ip, NODE_CONF_JOIN_PORT);
}

static void directory_of(const char *filename, char *ret_directory, size_t bytes)
{
	const char *slash = strrchr(filename, '/');

	snprintf(ret_directory, bytes, "%.*s", slash == NULL ? 1 : (int)(slash - filename),
		slash == NULL ? "." : filename);
}

int node_conf_parse(const char *text, const char *filename, struct node_conf *ret_conf,
	char *ret_error, size_t error_bytes)
{
	char directory[NODE_CONF_PATH_BYTES - 8];
	struct node_conf conf;
	struct yaml_file file;

	assert(text != NULL && filename != NULL && ret_conf != NULL);
	if (yaml_file_open(&file, text, filename, ret_error, error_bytes) != 0)
		return -EINVAL;
	directory_of(filename, directory, sizeof directory);
	node_conf_init(directory, &conf);
	for (const struct yaml_node *value = file.root->first; value != NULL; value = value->next)
		read_value(&file, value, &conf);
	for (size_t i = 0; i < CONF_KEY_COUNT; i++)
		if (conf_keys[i].needed && yaml_tree_get(file.root, conf_keys[i].name) == NULL)
			yaml_file_error(&file, NULL, "'%s' is missing", conf_keys[i].name);
	if (yaml_file_close(&file) != 0)
		return -EINVAL;
	node_conf_default_addresses(&conf);
	*ret_conf = conf;
	return 0;
}

static const char *level_name(int level)
{
	for (size_t i = 0; i < ARRAY_COUNT(conf_levels); i++)
		if (conf_levels[i].level == level)
			return conf_levels[i].name;
	return "info";
}

static void format_value(
	const struct conf_key *key, const struct node_conf *conf, char *ret_text, size_t text_bytes)
{
	const void *field = (const char *)conf + key->offset;

	switch (key->type) {
	case CONF_NUMBER:
		snprintf(
			ret_text, text_bytes, "%llu", (unsigned long long)*(const uint64_t *)field);
		return;
	case CONF_CLUSTER_ID:
		text_hex_format(conf->cluster_id, sizeof conf->cluster_id, ret_text, text_bytes);
		return;
	case CONF_IP: snprintf(ret_text, text_bytes, "%s", TEXT_IP(*(const ipaddr *)field)); return;
	case CONF_PORT:
		snprintf(ret_text, text_bytes, "%u", (unsigned)*(const uint16_t *)field);
		return;
	case CONF_LEVEL: snprintf(ret_text, text_bytes, "%s", level_name(conf->log_level)); return;
	case CONF_BOOL:
		snprintf(ret_text, text_bytes, "%s", *(const bool *)field ? "yes" : "no");
		return;
	case CONF_NAME:
	case CONF_INTERFACE:
	case CONF_ADDRESS:
	case CONF_PATH:
	case CONF_SOCKET: snprintf(ret_text, text_bytes, "%s", (const char *)field); return;
	}
}

int node_conf_format(const struct node_conf *conf, char *ret_text, size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);
	char value[NODE_CONF_PATH_BYTES];

	strbuf_add(&text,
		"# Settings of this node, read when pxed starts. The cluster stores all others.\n");
	for (size_t i = 0; i < CONF_KEY_COUNT; i++) {
		format_value(&conf_keys[i], conf, value, sizeof value);
		bool quote = strpbrk(value, " \t#:'\"{}[],&*?|<>=!%@`") != NULL;
		if (value[0] != '\0')
			strbuf_printf(&text, quote ? "%s: \"%s\"\n" : "%s: %s\n", conf_keys[i].name,
				value);
	}
	return text.overflowed ? -ENOSPC : (int)text.bytes;
}

int node_conf_path(const char *directory, const char *file, char ret_path[NODE_CONF_PATH_BYTES],
	char *ret_error, size_t error_bytes)
{
	if (snprintf(ret_path, NODE_CONF_PATH_BYTES, "%s/%s", directory, file) >=
		NODE_CONF_PATH_BYTES)
		return error_set(-ENAMETOOLONG, ret_error, error_bytes, "%s: the path is too long",
			directory);
	return 0;
}

int node_conf_load(
	const char *directory, struct node_conf *ret_conf, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES];
	char *text;
	int result = node_conf_path(directory, NODE_CONF_FILE, path, ret_error, error_bytes);

	if (result == 0)
		result = file_read_text(path, NODE_CONF_TEXT_MAX, &text, ret_error, error_bytes);
	if (result == 0) {
		result = node_conf_parse(text, path, ret_conf, ret_error, error_bytes);
		free(text);
	}
	return result;
}

int node_conf_save(
	const char *directory, const struct node_conf *conf, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES], text[NODE_CONF_TEXT_MAX];
	int result = node_conf_path(directory, NODE_CONF_FILE, path, ret_error, error_bytes);

	if (result == 0 && node_conf_format(conf, text, sizeof text) < 0)
		result = error_set(
			-ENOSPC, ret_error, error_bytes, "%s: the values are too long", path);
	return result != 0 ? result : file_replace_text(path, 0640, text, ret_error, error_bytes);
}
