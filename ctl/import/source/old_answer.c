/* What the old server tells a machine: who belongs to which class, and whose word counts. */
#include "ctl/import/source/old.h"

#include "proto/base/array.h"

#include <string.h>

#define CLASS_DEPTH_MAX 16  /* classes that are made of others */
#define DHCPD_LEAST_S   300 /* the default of min-lease-time, unless max-lease-time is less */

/* ---- what the machine sent */

bool old_asker_send(struct old_asker *asker, uint8_t code, const void *data, size_t size)
{
	if (size > UINT8_MAX || asker->bytes + 2 + size > sizeof asker->options)
		return false;
	asker->options[asker->bytes++] = code;
	asker->options[asker->bytes++] = (uint8_t)size;
	if (size > 0)
		memcpy(asker->options + asker->bytes, data, size);
	asker->bytes += size;
	return true;
}

/* The last one of that code among code, length, bytes; NULL: none. */
static const uint8_t *find_code(
	const uint8_t *options, size_t bytes, uint8_t code, size_t *ret_size)
{
	const uint8_t *found = NULL;

	for (size_t at = 0; at + 2 <= bytes && at + 2 + options[at + 1] <= bytes;
		at += 2u + options[at + 1]) {
		if (options[at] == code) {
			found = options + at + 2;
			*ret_size = options[at + 1];
		}
	}
	return found;
}

static const uint8_t *find_field(
	const struct old_asker *asker, struct old_field field, size_t *ret_size)
{
	size_t size = 0;
	const uint8_t *data;

	if (field.code == 0) {
		*ret_size = asker->mac_bytes;
		return asker->mac;
	}
	data = find_code(asker->options, asker->bytes, field.code, &size);
	if (data != NULL && field.part != 0)
		data = find_code(data, size, field.part, &size);
	*ret_size = size;
	return data;
}

/* ---- conditions */

const struct old_scope *old_asker_host(const struct old *old, const struct old_asker *asker)
{
	static const struct old_field fields[] = {{0, 0}, {61, 0}, {97, 0}, {82, 1}};
	const struct old_scope *host = NULL;

	for (size_t i = 0; i < ARRAY_COUNT(fields) && host == NULL; i++) {
		size_t size;
		const uint8_t *data = find_field(asker, fields[i], &size);

		if (data != NULL && size > 0)
			host = old_host_of(old, fields[i], data, size);
	}
	return host;
}

static const struct old_scope *host_of(const struct old *old, const struct old_asker *asker)
{
	return asker->host != NULL || asker->is_no_host ? asker->host : old_asker_host(old, asker);
}

static bool has_bytes(const uint8_t *data, const struct old_cond *cond)
{
	return cond->ignores_case
		       ? strncasecmp((const char *)data, (const char *)cond->data, cond->size) == 0
		       : memcmp(data, cond->data, cond->size) == 0;
}

static bool holds_is(const struct old_asker *asker, const struct old_cond *cond)
{
	size_t size;
	const uint8_t *data = find_field(asker, cond->field, &size);

	if (data == NULL || size < cond->offset + cond->size)
		return false;
	return has_bytes(data + cond->offset, cond) &&
	       (cond->is_begin || size == cond->offset + cond->size);
}

static bool holds_contains(const struct old_asker *asker, const struct old_cond *cond)
{
	size_t size;
	const uint8_t *data = find_field(asker, cond->field, &size);

	for (size_t at = 0; data != NULL && at + cond->size <= size; at++)
		if (has_bytes(data + at, cond))
			return true;
	return false;
}

bool old_is_given(const struct old_scope *host, const char *name)
{
	for (; host != NULL; host = host->inside)
		for (const struct old_names *at = host->given; at != NULL; at = at->next)
			if (strcmp(at->name, name) == 0)
				return true;
	return false;
}

static bool holds(const struct old *old, const struct old_asker *asker, const struct old_cond *cond,
	unsigned depth);

static bool is_member(
	const struct old *old, const struct old_asker *asker, const char *name, unsigned depth)
{
	const struct old_scope *class = old_class(old, name);

	if (ARRAY_HAS_TEXT(asker->classes, asker->class_count, name))
		return true;
	if (class == NULL || depth == CLASS_DEPTH_MAX || *old->left == 0)
		return false;
	--*old->left;
	return (class->when != NULL && holds(old, asker, class->when, depth + 1)) ||
	       (class->is_given && old_is_given(host_of(old, asker), name));
}

static bool holds_below(const struct old *old, const struct old_asker *asker,
	const struct old_cond *cond, unsigned depth)
{
	bool all = cond->test == OLD_ALL;

	for (const struct old_cond *at = cond->first; at != NULL; at = at->next)
		if (holds(old, asker, at, depth) != all)
			return !all;
	return all;
}

static bool holds(const struct old *old, const struct old_asker *asker, const struct old_cond *cond,
	unsigned depth)
{
	size_t size;

	if (cond == NULL)
		return true;
	switch (cond->test) {
	case OLD_ALL:
	case OLD_ANY: return holds_below(old, asker, cond, depth);
	case OLD_NOT: return cond->first != NULL && !holds(old, asker, cond->first, depth);
	case OLD_SENT: return find_field(asker, cond->field, &size) != NULL;
	case OLD_IS: return holds_is(asker, cond);
	case OLD_CONTAINS: return holds_contains(asker, cond);
	case OLD_KNOWN: return asker->is_known || host_of(old, asker) != NULL;
	case OLD_IN_CLASS: return is_member(old, asker, cond->text, depth);
	case OLD_INSIDE:
		return cond->scope->level == OLD_POOL ? asker->pool == cond->scope
						      : old_is_within(asker->subnet, cond->scope);
	case OLD_STRANGE: break;
	}
	return false;
}

bool old_holds(const struct old *old, const struct old_asker *asker, const struct old_cond *cond)
{
	*old->left = OLD_CLASSES_MAX;
	return holds(old, asker, cond, 0);
}

/* ---- whose word counts */

static unsigned depth_of(const struct old_scope *scope)
{
	unsigned depth = 0;

	for (; scope != NULL; scope = scope->inside)
		depth++;
	return depth;
}

uint8_t old_strength(const struct old *old, enum old_level level, enum old_key key)
{
	bool is_boot = old_is_of_boot(key) || (old_is_of_lease(key) && old->rules.leases_as_boot);

	return is_boot ? old->rules.of_boot[level] : old->rules.of_options[level];
}

static enum old_level level_of(const struct old_scope *scope)
{
	return scope->has_subnets ? OLD_NETWORK : scope->level;
}

/* Does what one of them says count before the other, said before it? */
static bool beats(
	const struct old *old, const struct old_value *value, const struct old_value *other)
{
	const struct old_scope *one = value->scope, *two = other->scope;

	if (level_of(one) != level_of(two))
		return old_strength(old, level_of(one), value->key) >
		       old_strength(old, level_of(two), value->key);
	if (one != two && one->level == OLD_CLASS)
		return (one->order > two->order) != old->rules.first_class_wins;
	if (one != two)
		return depth_of(one) > depth_of(two);
	if (old->rules.conditions_win && (value->when == NULL) != (other->when == NULL))
		return value->when != NULL;
	return value->order > other->order;
}

const struct old_value **old_answer_place(struct old_answer *answer, const struct old_value *value)
{
	size_t at = 0;

	if (value->key != OLD_OPTION)
		return &answer->said[value->key];
	while (at < answer->option_count && !old_is_about_same(answer->option[at], value))
		at++;
	if (at == OLD_ANSWER_MAX)
		return NULL;
	if (at == answer->option_count)
		answer->option[answer->option_count++] = NULL;
	return &answer->option[at];
}

static void hear(const struct old *old, const struct old_value *value, struct old_answer *answer)
{
	const struct old_value **place = old_answer_place(answer, value);

	if (old->heard != NULL)
		old->heard[value->order] = true;
	if (place != NULL && (*place == NULL || beats(old, value, *place)))
		*place = value;
}

static void drop_unsent(struct old_answer *answer)
{
	size_t kept = 0;

	for (size_t i = 0; i < answer->option_count; i++)
		if (!answer->option[i]->is_unsent)
			answer->option[kept++] = answer->option[i];
	answer->option_count = kept;
}

static void hear_scope(const struct old *old, const struct old_asker *asker,
	const struct old_scope *scope, struct old_answer *answer)
{
	for (const struct old_value *value = scope->first; value != NULL; value = value->next)
		if (old_holds(old, asker, value->when))
			hear(old, value, answer);
}

void old_ask(const struct old *old, const struct old_asker *asker, struct old_answer *ret_answer)
{
	memset(ret_answer, 0, sizeof *ret_answer);
	ret_answer->host = host_of(old, asker);
	hear_scope(old, asker, old->global, ret_answer);
	for (const struct old_scope *at = asker->subnet; at != NULL; at = at->inside)
		hear_scope(old, asker, at, ret_answer);
	if (asker->pool != NULL)
		hear_scope(old, asker, asker->pool, ret_answer);
	for (const struct old_scope *at = old->first[OLD_CLASS]; at != NULL; at = at->next)
		if (at->first != NULL &&
			old_holds(old, asker,
				&(struct old_cond){.test = OLD_IN_CLASS, .text = at->name}))
			hear_scope(old, asker, at, ret_answer);
	for (const struct old_scope *at = ret_answer->host; at != NULL; at = at->inside)
		if (at->level == OLD_HOST || at->level == OLD_GROUP)
			hear_scope(old, asker, at, ret_answer);
	drop_unsent(ret_answer);
}

/* ---- what follows from an answer */

const struct old_value *old_option_of(const struct old_answer *answer, unsigned code)
{
	for (size_t i = 0; i < answer->option_count; i++)
		if (answer->option[i]->option.code == code &&
			answer->option[i]->option.space == IMPORT_DHCP)
			return answer->option[i];
	return NULL;
}

const struct old_value *old_option_like(
	const struct old_answer *answer, const struct old_value *like)
{
	for (size_t i = 0; i < answer->option_count; i++)
		if (old_is_about_same(answer->option[i], like))
			return answer->option[i];
	return NULL;
}

bool old_is_silent(const struct old_answer *answer)
{
	return answer->said[OLD_SILENT] != NULL && answer->said[OLD_SILENT]->number != 0;
}

uint32_t old_lease_s(const struct old *old, const struct old_answer *answer)
{
	const struct old_value *lease = answer->said[OLD_LEASE],
			       *least = answer->said[OLD_LEASE_MIN],
			       *most = answer->said[OLD_LEASE_MAX];

	if (lease == NULL || !old->rules.caps_lease)
		return lease != NULL ? lease->number : 0;
	uint32_t seconds =
		lease->number < DHCPD_LEAST_S && least == NULL ? DHCPD_LEAST_S : lease->number;
	if (most != NULL && most->number < seconds)
		seconds = most->number;
	return least != NULL && least->number > seconds ? least->number : seconds;
}

static uint32_t timer_s(const struct old_value *value, uint32_t lease_s)
{
	uint32_t seconds = 0;

	if (value->key != OLD_OPTION)
		return (uint32_t)(((uint64_t)lease_s * value->number + 500000) / 1000000);
	for (size_t i = 0; i < value->size; i++)
		seconds = seconds << 8 | value->data[i];
	return seconds;
}

struct old_timers old_timers_of(const struct old_answer *answer, uint32_t lease_s)
{
	struct old_timers timers = {
		.seconds = {lease_s / 2, (uint32_t)((uint64_t)lease_s * 7 / 8)}};
	uint32_t limit_s = lease_s;

	for (unsigned i = 2; i-- > 0;) {
		const struct old_value *value = old_option_of(answer, 58 + i);

		if (value == NULL)
			value = answer->said[i == 0 ? OLD_RENEW_SHARE : OLD_REBIND_SHARE];
		uint32_t seconds = value != NULL ? timer_s(value, lease_s) : 0;
		if (seconds == 0 || seconds >= limit_s)
			continue;
		timers.seconds[i] = limit_s = seconds;
		timers.value[i] = value;
	}
	return timers;
}
