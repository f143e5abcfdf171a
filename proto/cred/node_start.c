/* start.yaml: records as base64, so that whatever a newer version adds to them goes through
 * unharmed. */
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/cred/node_conf.h"
#include "proto/yaml/yaml_file.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_MEMBERS_MAX 64
#define START_RECORD_MAX  65536
#define START_TEXT_MAX    (1024 * 1024)

/* A packed message in base64. */
static void *read_record(struct yaml_file *file, const struct yaml_node *node,
	const ProtobufCMessageDescriptor *type)
{
	size_t length = node->kind == YAML_TEXT ? strlen(node->text) : SIZE_MAX, size = 0;
	uint8_t *data = length <= START_RECORD_MAX ? mem_alloc(length + 1) : NULL;
	ProtobufCMessage *message = NULL;

	if (data != NULL && sodium_base642bin(data, length + 1, node->text, length, " \n", &size,
				    NULL, sodium_base64_VARIANT_ORIGINAL) == 0)
		message = protobuf_c_message_unpack(type, NULL, size, data);
	free(data);
	if (message == NULL)
		yaml_file_error(file, node, "this is not a record written by pxectl");
	return message;
}

static void read_members(
	struct yaml_file *file, const struct yaml_node *list, struct node_start *start)
{
	if (list->kind != YAML_LIST || list->count > START_MEMBERS_MAX) {
		yaml_file_error(file, list->key, "'members' requires a list of at most %d records",
			START_MEMBERS_MAX);
		return;
	}
	for (const struct yaml_node *item = list->first; item != NULL; item = item->next) {
		Pxe__Member *member = read_record(file, item, &pxe__member__descriptor);
		if (member != NULL)
			ARRAY_PUSH(start->members, start->member_count, member);
	}
}

static void read_value(
	struct yaml_file *file, const struct yaml_node *value, struct node_start *start)
{
	const char *key = value->key->text, *word = value->kind == YAML_TEXT ? value->text : "";

	if (strcmp(key, "start") == 0) {
		start->kind = strcmp(word, "bootstrap") == 0 ? NODE_START_BOOTSTRAP
			      : strcmp(word, "join") == 0    ? NODE_START_JOIN
			      : strcmp(word, "restore") == 0 ? NODE_START_RESTORE
							     : NODE_START_NONE;
		if (start->kind == NODE_START_NONE)
			yaml_file_error(file, value, "use 'bootstrap', 'join' or 'restore'");
	} else if (strcmp(key, "silent") == 0) {
		start->silent = strcmp(word, "yes") == 0;
		if (!start->silent)
			yaml_file_error(file, value, "use 'yes', or omit the key");
	} else if (strcmp(key, "settings") == 0) {
		start->settings = read_record(file, value, &pxe__settings__descriptor);
	} else if (strcmp(key, "self") == 0) {
		start->self = read_record(file, value, &pxe__member__descriptor);
	} else if (strcmp(key, "vault") == 0) {
		start->vault_copy = read_record(file, value, &pxe__vault_copy__descriptor);
	} else if (strcmp(key, "members") == 0) {
		read_members(file, value, start);
	} else {
		yaml_file_error(file, value->key, "unknown key '%.80s'", key);
	}
}

static const char *missing_key(const struct node_start *start)
{
	if (start->kind == NODE_START_NONE)
		return "start";
	if (start->self == NULL)
		return "self";
	if (start->kind == NODE_START_JOIN)
		return start->member_count == 0 ? "members" : NULL;
	return start->settings == NULL ? "settings" : NULL;
}

int node_start_parse(const char *text, const char *filename, struct node_start *ret_start,
	char *ret_error, size_t error_bytes)
{
	struct node_start start = {.kind = NODE_START_NONE};
	struct yaml_file file;

	assert(text != NULL && filename != NULL && ret_start != NULL);
	if (yaml_file_open(&file, text, filename, ret_error, error_bytes) != 0)
		return -EINVAL;
	for (const struct yaml_node *value = file.root->first; value != NULL; value = value->next)
		read_value(&file, value, &start);
	if (file.errors == 0 && missing_key(&start) != NULL)
		yaml_file_error(&file, NULL, "'%s' is missing", missing_key(&start));
	if (yaml_file_close(&file) != 0) {
		node_start_fini(&start);
		return -EINVAL;
	}
	*ret_start = start;
	return 0;
}

static void add_record(struct strbuf *out, const char *before, const ProtobufCMessage *message)
{
	size_t size = protobuf_c_message_get_packed_size(message);
	size_t text_bytes = sodium_base64_ENCODED_LEN(size, sodium_base64_VARIANT_ORIGINAL);
	uint8_t *data = mem_alloc(size);
	char *text = mem_alloc(text_bytes);

	protobuf_c_message_pack(message, data);
	sodium_bin2base64(text, text_bytes, data, size, sodium_base64_VARIANT_ORIGINAL);
	strbuf_printf(out, "%s\"%s\"\n", before, text);
	free(data);
	free(text);
}

char *node_start_format(const struct node_start *start)
{
	struct strbuf out = {0};

	assert(start != NULL && start->kind != NODE_START_NONE && start->self != NULL);
	strbuf_printf(&out,
		"# Applied once, at the first start of pxed; then renamed to %s.done.\n"
		"start: %s\n",
		NODE_START_FILE,
		start->kind == NODE_START_BOOTSTRAP ? "bootstrap"
		: start->kind == NODE_START_RESTORE ? "restore"
						    : "join");
	if (start->silent)
		strbuf_add(&out, "silent: yes\n");
	strbuf_printf(
		&out, "# node %llu, %s\n", (unsigned long long)start->self->id, start->self->name);
	add_record(&out, "self: ", &start->self->base);
	if (start->settings != NULL) {
		strbuf_printf(&out, "# cluster %s\n", start->settings->cluster);
		add_record(&out, "settings: ", &start->settings->base);
	}
	if (start->vault_copy != NULL)
		add_record(&out, "vault: ", &start->vault_copy->base);
	if (start->member_count > 0)
		strbuf_add(&out, "members:\n");
	for (size_t i = 0; i < start->member_count; i++) {
		strbuf_printf(&out, "# %s, %s\n", start->members[i]->name,
			start->members[i]->peer_address);
		add_record(&out, "- ", &start->members[i]->base);
	}
	return strbuf_take(&out);
}

int node_start_load(
	const char *directory, struct node_start *ret_start, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES];
	char *text;
	int result = node_conf_path(directory, NODE_START_FILE, path, ret_error, error_bytes);

	if (result != 0)
		return result;
	result = file_read_text(path, START_TEXT_MAX, &text, ret_error, error_bytes);
	if (result == -ENOENT) {
		memset(ret_start, 0, sizeof *ret_start);
		return 0;
	}
	if (result == 0) {
		result = node_start_parse(text, path, ret_start, ret_error, error_bytes);
		free(text);
	}
	return result;
}

int node_start_save(
	const char *directory, const struct node_start *start, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES];
	char *text = node_start_format(start);
	int result = node_conf_path(directory, NODE_START_FILE, path, ret_error, error_bytes);

	if (result == 0)
		result = file_replace_text(path, 0640, text, ret_error, error_bytes);
	free(text);
	return result;
}

int node_start_done(const char *directory)
{
	char from[NODE_CONF_PATH_BYTES], to[NODE_CONF_PATH_BYTES + 8];
	int result = node_conf_path(directory, NODE_START_FILE, from, NULL, 0);

	if (result != 0)
		return result;
	snprintf(to, sizeof to, "%s.done", from);
	return rename(from, to) == 0 || errno == ENOENT ? 0 : -errno;
}

void node_start_fini(struct node_start *start)
{
	assert(start != NULL);
	pxe__settings__free_unpacked(start->settings, NULL);
	pxe__member__free_unpacked(start->self, NULL);
	for (size_t i = 0; i < start->member_count; i++)
		pxe__member__free_unpacked(start->members[i], NULL);
	free(start->members);
	pxe__vault_copy__free_unpacked(start->vault_copy, NULL);
	memset(start, 0, sizeof *start);
}
