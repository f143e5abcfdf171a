/* The changes of a review, laid over its source. */
#include "proto/rule/review/review_impl.h"

#include "proto/base/array.h"
#include "proto/msg/msg_address.h"

#include <assert.h>
#include <stdlib.h>

bool review_change_of(const Pxe__Command *command, size_t index, struct review_change *ret_change)
{
	const bool is_put = command->op_case == PXE__COMMAND__OP_PUT;
	const struct kind *kind = is_put ? kind_of_put(command->put) : NULL;

	if (command->op_case == PXE__COMMAND__OP_REMOVE)
		kind = kind_of(command->remove->kind);
	if (kind == NULL || (kind->columns == NULL && !(is_put && kind->id == KIND(SETTINGS))))
		return false;
	const ProtobufCMessage *after = is_put ? kind_put_object(command->put) : NULL;

	*ret_change = (struct review_change){
		.subject = {kind->id, is_put ? kind_object_name(after) : command->remove->name,
			index},
		.after = after,
		.chooses_ip = is_put && command->put->choose_ip};
	return true;
}

static void ignore_flaw(const struct rule *rule, const char *text)
{
	(void)rule;
	(void)text;
}

bool review_accepts(const ProtobufCMessage *object)
{
	return object == NULL || kind_check(&(struct rule){.on_flaw = ignore_flaw}, object);
}

void review_note_variables(struct text_set *names, const ProtobufCMessage *object)
{
	size_t count;
	Pxe__Variable *const *vars = warning_vars(object, &count);

	for (size_t i = 0; i < count; i++)
		text_set_add(names, vars[i]->name);
}

static uint32_t hash_of_ip(ipaddr ip)
{
	return (uint32_t)hash_mixed(&ip, sizeof ip, 0);
}

void review_add(struct review *review, const struct review_change *change)
{
	const Pxe__Host *host = (const void *)change->after;

	assert(!review->has_view);
	hash_table_put(
		&review->changes, hash_string(change->subject.name), (void *)(uintptr_t)change);
	if (change->subject.kind != KIND(HOST)) {
		ARRAY_PUSH(review->wide, review->wide_count, change);
		return;
	}
	review_note_variables(&review->variables, change->after);
	for (size_t i = 0; host != NULL && msg_host_ip(host, i) != 0; i++)
		hash_table_put(&review->hosts_by_ip, hash_of_ip(msg_host_ip(host, i)),
			(void *)(uintptr_t)host);
}

static const struct review_change *find_change(
	const struct review *review, Pxe__ObjectKind kind, const char *name)
{
	const uint32_t hash = hash_string(name);
	const struct review_change *change;
	size_t cursor = 0;

	while ((change = hash_table_next(&review->changes, hash, &cursor)) != NULL)
		if (change->subject.kind == kind && strcmp(change->subject.name, name) == 0)
			return change;
	return NULL;
}

bool review_is_changed(const struct review *review, Pxe__ObjectKind kind, const char *name)
{
	return find_change(review, kind, name) != NULL;
}

const Pxe__Host *review_changed_host_of_ip(const struct review *review, ipaddr ip)
{
	const Pxe__Host *host;
	size_t cursor = 0;

	while ((host = hash_table_next(&review->hosts_by_ip, hash_of_ip(ip), &cursor)) != NULL)
		if (msg_host_has_ip(host, ip))
			return host;
	return NULL;
}

/* The unchanged objects come first. The caller frees the array. */
static void *objects_of(
	const struct review *review, Pxe__ObjectKind kind, bool is_after, size_t *ret_count)
{
	size_t stored_count, count = 0;
	ProtobufCMessage *const *stored =
		kind_objects(&review->source->config, kind, &stored_count);
	const ProtobufCMessage **objects = NULL;

	for (size_t i = 0; i < stored_count; i++)
		if (review->wide_count == 0 ||
			!review_is_changed(review, kind, kind_object_name(stored[i])))
			ARRAY_PUSH(objects, count, stored[i]);
	for (size_t i = 0; i < review->wide_count; i++) {
		const struct review_change *change = review->wide[i];
		const ProtobufCMessage *object = is_after ? change->after : change->before;

		if (change->subject.kind == kind && object != NULL)
			ARRAY_PUSH(objects, count, object);
	}
	*ret_count = count;
	return objects;
}

static Pxe__ObjectList config_of(const struct review *review, bool is_after)
{
	const struct review_change *settings = find_change(review, KIND(SETTINGS), "");
	Pxe__ObjectList config = review->source->config;

	if (settings != NULL)
		config.settings =
			(void *)(uintptr_t)(is_after ? settings->after : settings->before);
	config.subnets = objects_of(review, KIND(SUBNET), is_after, &config.n_subnets);
	config.pools = objects_of(review, KIND(POOL), is_after, &config.n_pools);
	config.groups = objects_of(review, KIND(GROUP), is_after, &config.n_groups);
	config.profiles = objects_of(review, KIND(PROFILE), is_after, &config.n_profiles);
	config.n_hosts = 0;
	return config;
}

static void config_fini(Pxe__ObjectList *config)
{
	free(config->subnets);
	free(config->pools);
	free(config->groups);
	free(config->profiles);
}

void review_view_init(struct review *review)
{
	review->before = config_of(review, false);
	review->after = config_of(review, true);
	review->has_view = true;
	review_note_variables(&review->variables, (const void *)review->after.settings);
	for (size_t i = 0; i < review->after.n_subnets; i++)
		review_note_variables(&review->variables, &review->after.subnets[i]->base);
	for (size_t i = 0; i < review->after.n_groups; i++)
		review_note_variables(&review->variables, &review->after.groups[i]->base);
}

void review_view_fini(struct review *review)
{
	config_fini(&review->before);
	config_fini(&review->after);
	hash_table_fini(&review->changes);
	hash_table_fini(&review->hosts_by_ip);
	free(review->wide);
}
