/* The values that scopes have. */
#include "ctl/import/source/old.h"

#include <string.h>

bool old_is_of_boot(enum old_key key)
{
	return key == OLD_BOOT_FILE || key == OLD_BOOT_SERVER || key == OLD_BOOT_NAME ||
	       key == OLD_PROFILE;
}

unsigned old_code_of(const struct old_value *value)
{
	return value->key == OLD_OPTION && value->option.space == IMPORT_DHCP ? value->option.code
									      : 0;
}

bool old_decides_boot(const struct old_value *value)
{
	return old_is_of_boot(value->key) || old_code_of(value) == 66 || old_code_of(value) == 67;
}

bool old_is_derived(const struct old_value *value)
{
	unsigned code = old_code_of(value);

	return code == 1 || code == 28 || code == 58 || code == 59 ||
	       value->key == OLD_RENEW_SHARE || value->key == OLD_REBIND_SHARE;
}

bool old_is_of_lease(enum old_key key)
{
	return key == OLD_LEASE || key == OLD_LEASE_MIN || key == OLD_LEASE_MAX;
}

void old_append_value(struct old_scope *scope, struct old_value *value)
{
	value->scope = scope;
	value->next = NULL;
	*(scope->last != NULL ? &scope->last->next : &scope->first) = value;
	scope->last = value;
}

struct old_value *old_say(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key)
{
	struct old_value *value = import_alloc(old->im, sizeof *value);

	value->key = key;
	value->at = at;
	value->when = when;
	value->order = ++old->said;
	old_append_value(scope, value);
	return value;
}

const struct old_value *old_next_value(const struct old *old, const struct old_value *before)
{
	if (before != NULL && before->next != NULL)
		return before->next;
	size_t level = before != NULL ? before->scope->level : 0;
	const struct old_scope *scope = before != NULL ? before->scope->next : old->first[0];

	while (scope != NULL ? scope->first == NULL : ++level < OLD_LEVELS)
		scope = scope != NULL ? scope->next : old->first[level];
	return scope != NULL ? scope->first : NULL;
}

bool old_is_about_same(const struct old_value *one, const struct old_value *other)
{
	return one->key == other->key && one->option.code == other->option.code &&
	       one->option.space == other->option.space &&
	       one->option.enterprise == other->option.enterprise;
}

bool old_says_same(const struct old_value *one, const struct old_value *other)
{
	const char *text = one->text != NULL ? one->text : "";

	return old_is_about_same(one, other) && one->number == other->number &&
	       one->size == other->size &&
	       (one->size == 0 || memcmp(one->data, other->data, one->size) == 0) &&
	       strcmp(text, other->text != NULL ? other->text : "") == 0;
}

void old_say_number(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key, uint32_t number)
{
	old_say(old, scope, at, when, key)->number = number;
}

void old_say_text(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, enum old_key key, const char *text)
{
	old_say(old, scope, at, when, key)->text = import_text(old->im, "%s", text);
}

void old_say_own_ip(struct old *old, struct old_scope *scope, struct import_at at, unsigned code)
{
	struct old_value *value = old_say(old, scope, at, NULL, OLD_OPTION);

	value->option.code = code;
	value->text = "its own address";
}

void old_say_option(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, const struct import_option *option,
	const struct import_bytes *bytes)
{
	struct old_value *value = old_say(old, scope, at, when, OLD_OPTION);

	value->option = *option;
	value->data = (const uint8_t *)import_copy(old->im, (const char *)bytes->data, bytes->size);
	value->size = bytes->size;
}

void old_say_u32(struct old *old, struct old_scope *scope, struct import_at at,
	const struct old_cond *when, unsigned code, uint32_t value)
{
	const struct import_option option = {.code = code};
	struct import_bytes bytes = {.size = 4};

	for (unsigned i = 0; i < 4; i++)
		bytes.data[i] = (uint8_t)(value >> (24 - 8 * i));
	old_say_option(old, scope, at, when, &option, &bytes);
}
