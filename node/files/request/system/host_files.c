#include "node/files/request/system/host_files.h"

#include "node/boot/boot_service.h"
#include "node/boot/vars/boot_network.h"
#include "node/files/content/cache/content_kv.h"
#include "node/files/request/common/request_context_impl.h"
#include "node/keys/vault/host_key.h"
#include "node/keys/vault/vault.h"
#include "node/outbound/dns/dns_hosts_text.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text_copy.h"
#include "proto/codec/file_choice.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_host.h"
#include "proto/template/template_names.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_secret.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define HIDDEN        "(secret)"
#define HOST_KEY_PATH "/etc/ssh/ssh_host_ed25519_key"

/* ---- the values that only the files of diskless machines have */

/* Anyone can be an unknown machine, so only a host has secrets. */
static char *open_secret(struct host_files *files, const char *name, size_t *ret_bytes)
{
	const Pxe__Host *host = files->vars.choice->host;
	const Pxe__Secret *secret =
		host != NULL ? content_kv_var_secret(files->state, name, host->name) : NULL;

	if (secret == NULL)
		return NULL;
	char *data = mem_calloc(VAULT_SECRET_MAX + 1, 1);
	const int err =
		vault_open_record(files->context->config.vault, secret, (uint8_t *)data, ret_bytes);
	const char *owner = model_var_secret_host(secret->name);

	if (err == 0)
		return data;
	free(data);
	files->value_error = err == -ENOKEY ? -EINVAL : -EAGAIN;
	diag_set(&files->problem, CODE(secret_lost, name, owner[0] != '\0' ? " --for " : "", owner),
		"secret %s cannot be decrypted%s", name, err == -ENOKEY ? "" : " yet");
	return NULL;
}

static char *make_list(const struct model *model, const char *name)
{
	const char *group = template_name_group(name);
	struct strbuf names = {0};
	const Pxe__Host *host;

	if (group == NULL)
		return dns_hosts_text_of_reservations(model);
	for (size_t i = 0; (host = model_at(model, RECORD_HOST, i)) != NULL; i++)
		if (msg_host_names_group(host, group))
			strbuf_item(&names, ",", "%s",
				host->hostname[0] != '\0' ? host->hostname : host->name);
	return strbuf_take(&names);
}

/* A list of all hosts is made once for each revision, instead of once for each host. */
static char *copy_list(const struct host_files *files, const char *name)
{
	struct request_lists *lists = &files->context->lists;
	const struct model *model = files->state->model;
	size_t at = 0;

	pthread_mutex_lock(&lists->lock);
	if (lists->revision != model_revision(model))
		request_lists_clear(lists);
	lists->revision = model_revision(model);
	while (at < lists->count && strcmp(lists->items[at].name, name) != 0)
		at++;
	if (at == lists->count)
		*ARRAY_APPEND(lists->items, lists->count) =
			(struct request_list){mem_strdup(name), make_list(model, name)};
	char *text = mem_strdup(lists->items[at].text);

	pthread_mutex_unlock(&lists->lock);
	return text;
}

/* The members by a match depend on what machines have sent, so their list would be a guess. */
static bool is_listed(struct host_files *files, const char *name)
{
	const Pxe__Group *group = model_group(files->state->model, name);

	if (group != NULL && group->match != NULL) {
		files->value_error = -EINVAL;
		diag_set(&files->problem, CODE_ONLY(variable_undefined),
			"{{group.%s}} lists only the hosts that name a group, and this one has a match",
			name);
	}
	return group != NULL && group->match == NULL;
}

/* {{secret.NAME}}, {{hosts}} or {{group.NAME}}. NULL: it is not defined, or `value_error` is set. */
static const struct host_value *host_values_find(struct host_files *files, const char *name)
{
	const char *secret = template_name_secret(name), *group = template_name_group(name);
	struct host_value value = {0};

	for (size_t i = 0; i < files->value_count; i++)
		if (strcmp(files->values[i].name, name) == 0)
			return &files->values[i];
	if (secret != NULL) {
		value.data = open_secret(files, secret, &value.bytes);
	} else if (group != NULL ? is_listed(files, group)
				 : strcmp(name, TEMPLATE_NAME_HOSTS) == 0) {
		value.data = copy_list(files, name);
		value.bytes = strlen(value.data);
	}
	if (value.data == NULL)
		return NULL;
	value.name = mem_strdup(name);
	ARRAY_PUSH(files->values, files->value_count, value);
	return &files->values[files->value_count - 1];
}

/* ---- files */

static void discard(char *data, size_t bytes)
{
	if (data != NULL)
		explicit_bzero(data, bytes);
	free(data);
}

static struct host_file *add_file(struct host_files *files, const char *image)
{
	struct host_file *file = ARRAY_APPEND(files->items, files->count);

	*file = (struct host_file){.image = image, .precedence = files->count};
	return file;
}

/* ---- generated files */

/* Takes the text. */
static void add_text(struct host_files *files, const char *path, unsigned mode, char *text)
{
	struct host_file *file = add_file(files, "");

	file->entry = (struct file_mode){.mode = mode, .owner = "root:root"};
	text_copy(file->entry.path, sizeof file->entry.path, path + 1);
	file->data = text;
	file->bytes = strlen(text);
}

static int add_host_key(struct host_files *files)
{
	const struct host_value *seed = host_values_find(files, "secret." HOST_KEY_SEED);
	char public_key[HOST_KEY_PUBLIC_BYTES];
	struct host_key key;

	host_key_derive(files->key, files->vars.name, seed != NULL ? (uint8_t *)seed->data : NULL,
		seed != NULL ? seed->bytes : 0, &key);
	add_text(files, HOST_KEY_PATH, 0600,
		files->hides_secrets ? mem_strdup(HIDDEN) : host_key_private(&key));
	add_text(files, HOST_KEY_PATH ".pub", 0644,
		mem_printf("%s\n", host_key_public(&key, public_key)));
	explicit_bzero(&key, sizeof key);
	return files->value_error;
}

static int add_devices(struct host_files *files)
{
	struct system_files network = {0};
	const bool is_possible = boot_network_add_devices(&files->vars, &network, &files->problem);

	for (size_t i = 0; i < network.count; i++)
		add_text(files, network.items[i].path, network.items[i].mode,
			mem_strdup(network.items[i].text));
	system_files_fini(&network);
	return is_possible ? 0 : -EINVAL;
}

/* ---- images */

static int refuse_size(struct host_files *files)
{
	return diag_fail(-EINVAL, &files->problem, CODE_ONLY(limit_reached),
		"the machine's files have more than %u MiB: put large files into its root",
		TEMPLATE_SYSTEM_MAX >> 20);
}

static int read_source(struct host_files *files, struct host_file *file)
{
	if (file->source->bytes > TEMPLATE_SYSTEM_MAX)
		return refuse_size(files);
	file->bytes = file->source->bytes;
	file->data = content_read_file(files->context->config.content, file->source);
	return file->data != NULL
		       ? 0
		       : diag_fail(-EAGAIN, &files->problem, CODE_ONLY(files_undeliverable),
				 "this node has no sound copy of %s/%s", file->image,
				 file->source->path);
}

static int refuse_image(struct host_files *files, const char *name, const char *why)
{
	return diag_fail(
		-EINVAL, &files->problem, CODE(files_unusable, name), "image %s %s", name, why);
}

static int add_image(struct host_files *files, const char *name)
{
	uint8_t digest[32];
	const Pxe__ImageVersion *version = content_kv_digest(files->state, name, "", digest) == 0
						   ? content_kv_version(files->state, name, digest)
						   : NULL;
	struct host_file list = {.image = name};

	if (version == NULL)
		return refuse_image(files, name, "does not exist");
	list.source = file_choice_find(version, FILE_MODES);
	if (list.source == NULL)
		return refuse_image(files, name, "was not pushed with --files");
	int err = read_source(files, &list);

	for (const char *line = list.data; err == 0 && line != NULL && *line != '\0';) {
		struct host_file *file = add_file(files, name);
		struct file_mode *entry = &file->entry;
		const bool is_valid = file_modes_read(&line, entry) == NULL;

		if (entry->is_directory || entry->target[0] != '\0') {
			file->data = mem_strdup(entry->target);
			file->bytes = strlen(entry->target);
		} else {
			file->source = file_choice_find(version, entry->path);
		}
		if (!is_valid || (file->data == NULL && file->source == NULL))
			err = refuse_image(
				files, name, "has a " FILE_MODES " that does not fit its files");
		file->is_template = file_modes_is_template(entry);
		entry->path[file_modes_installed_bytes(entry)] = '\0';
	}
	free(list.data);
	return err;
}

static bool names_owners(const struct host_file *file)
{
	return strcmp(file->entry.path, "etc/passwd") == 0 ||
	       strcmp(file->entry.path, "etc/group") == 0;
}

static int compare_host_files(const void *a, const void *b)
{
	const struct host_file *one = a, *other = b;
	const int order = strcmp(one->entry.path, other->entry.path);

	if (names_owners(one) != names_owners(other))
		return names_owners(one) ? -1 : 1;
	return order != 0 ? order : one->precedence < other->precedence ? -1 : 1;
}

static void drop_replaced(struct host_files *files)
{
	size_t count = 0;

	ARRAY_SORT(files->items, files->count, compare_host_files);
	for (size_t i = 0; i < files->count; i++)
		if (i + 1 < files->count &&
			strcmp(files->items[i].entry.path, files->items[i + 1].entry.path) == 0)
			discard(files->items[i].data, files->items[i].bytes);
		else
			files->items[count++] = files->items[i];
	files->count = count;
}

/* ---- templates */

static const char *text_value(void *ctx, const char *name)
{
	struct host_files *files = ctx;
	const struct host_value *value = host_values_find(files, name);

	if (value == NULL || template_name_secret(name) == NULL)
		return value != NULL ? value->data : NULL;
	if (text_is_plain(value->data, value->bytes))
		return files->hides_secrets ? HIDDEN : value->data;
	files->value_error = diag_fail(-EINVAL, &files->problem, CODE_ONLY(files_undeliverable),
		"{{%s}} is binary, so it must be the only text of its template", name);
	return NULL;
}

/* Returns the secret if it is binary, and the template consists of its tag. Editors add the line end. */
static const struct host_value *whole_secret(struct host_files *files, const char *text)
{
	char name[TEMPLATE_NAME_MAX + 1];
	int end = 0;

	if (sscanf(text, "{{ %80[^} ] }} %n", name, &end) != 1 || end == 0 || text[end] != '\0' ||
		template_name_secret(name) == NULL)
		return NULL;
	const struct host_value *value = host_values_find(files, name);

	return value != NULL && !text_is_plain(value->data, value->bytes) ? value : NULL;
}

static int render_template(struct host_files *files, struct host_file *file)
{
	const struct host_value *whole = whole_secret(files, file->data);
	char *text = file->data, *what = mem_printf("%s/%s", file->image, file->source->path);
	struct diag error;
	int err = 0;

	file->data = NULL;
	if (whole == NULL)
		err = boot_vars_render_file(&files->vars, what, text, &file->data, &error);
	else if (files->hides_secrets)
		file->data = mem_strdup(HIDDEN);
	if (whole != NULL && file->data == NULL)
		file->data = mem_dup(whole->data, (file->bytes = whole->bytes) + 1);
	else
		file->bytes = err == 0 ? strlen(file->data) : 0;
	if (files->value_error != 0) {
		error = files->problem;
		diag_set(&files->problem, ADVICE_OF(&error), "%s: %.*s", what, DIAG_FACT(&error));
	} else if (err != 0) {
		files->problem = error;
	}
	free(what);
	free(text);
	return files->value_error != 0 || err == 0 ? files->value_error : -EINVAL;
}

static int fill_all(struct host_files *files)
{
	size_t bytes = 0;
	int err = 0;

	files->vars.fallback = &(struct template_values){files, text_value};
	for (size_t i = 0; err == 0 && i < files->count; i++) {
		struct host_file *file = &files->items[i];

		if (file->source != NULL)
			err = read_source(files, file);
		if (err == 0 && file->is_template)
			err = render_template(files, file);
		bytes += file->bytes;
		if (err == 0 && bytes > TEMPLATE_SYSTEM_MAX)
			err = refuse_size(files);
	}
	files->vars.fallback = NULL;
	return err;
}

int host_files_make(struct host_files *files, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice)
{
	const Pxe__Member *self = source->member(source->ctx, source->self);
	const ipaddr service_ip = boot_service_any(source, client);
	const struct model_levels *levels = &files->vars.levels;
	struct boot_source of_any_node = *source;
	char url[BOOT_URL_BASE_BYTES] = "";

	if (self == NULL || !request_context_get_ticket_key(files->context, files->key))
		return diag_fail(-EAGAIN, &files->problem, CODE_ONLY(files_undeliverable),
			"this node does not have the cluster's key yet");
	if (service_ip != 0)
		url_base("http", service_ip, self->http_port, url);
	of_any_node.self = 0;
	of_any_node.steer = NULL;
	boot_vars_init(
		&files->vars, &of_any_node, client, choice, (const char *[]){url}, service_ip != 0);
	int err = add_host_key(files);

	if (err == 0)
		err = add_devices(files);
	for (size_t i = 0; i < levels->count; i++)
		for (size_t k = 0; err == 0 && k < levels->level[i].file_count; k++)
			err = add_image(files, levels->level[i].files[k]);
	drop_replaced(files);
	if (err == 0)
		err = fill_all(files);
	files->vars.source = source;
	return err;
}

void host_files_fini(struct host_files *files)
{
	for (size_t i = 0; i < files->count; i++)
		discard(files->items[i].data, files->items[i].bytes);
	for (size_t i = 0; i < files->value_count; i++) {
		discard(files->values[i].data, files->values[i].bytes);
		free(files->values[i].name);
	}
	free(files->items);
	free(files->values);
	explicit_bzero(files->key, sizeof files->key);
}
