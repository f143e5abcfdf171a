/* The values that only the files of diskless machines have. */
#include "node/files/request/system/host_files.h"

#include "node/files/content/cache/content_kv.h"
#include "node/files/request/common/request_context_impl.h"
#include "node/keys/vault/vault.h"
#include "node/outbound/dns/dns_hosts_text.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/security.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_host.h"
#include "proto/template/template_names.h"
#include "store/model/lookup/lookup_secret.h"

#include <errno.h>
#include <string.h>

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

struct members {
	const char *group;
	struct strbuf names;
};

static bool add_member(void *ctx, const void *object)
{
	struct members *members = ctx;
	const Pxe__Host *host = object;

	if (msg_host_names_group(host, members->group))
		strbuf_item(&members->names, ",", "%s",
			host->hostname[0] != '\0' ? host->hostname : host->name);
	return true;
}

static char *make_list(const struct model *model, const char *name)
{
	struct members members = {.group = template_name_group(name)};

	if (members.group == NULL)
		return dns_hosts_text_of_reservations(model);
	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, add_member, &members);
	return strbuf_take(&members.names);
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

const struct host_value *host_values_find(struct host_files *files, const char *name)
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
