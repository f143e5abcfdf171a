#include "ctl/import/source/old.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- who is meant */

static struct old_cond *new_cond(struct old *old, enum old_test test)
{
	struct old_cond *cond = import_alloc(old->im, sizeof *cond);

	cond->test = test;
	return cond;
}

const struct old_cond *old_next(const struct old_cond *any, const struct old_cond *before)
{
	if (any == NULL || any->test != OLD_ANY)
		return before == NULL ? any : NULL;
	return before == NULL ? any->first : before->next;
}

struct old_cond *old_copy(struct old *old, const struct old_cond *cond)
{
	struct old_cond *copy = import_alloc(old->im, sizeof *copy);

	*copy = *cond;
	copy->next = NULL;
	return copy;
}

/* As the last below `whole`; a copy, since `part` may stand elsewhere, too. */
static void add_below(struct old *old, struct old_cond *whole, const struct old_cond *part)
{
	struct old_cond *copy = old_copy(old, part);

	if (whole->last != NULL)
		whole->last->next = copy;
	else
		whole->first = copy;
	whole->last = copy;
}

static void add_all(struct old *old, struct old_cond *whole, const struct old_cond *part)
{
	if (part->test != OLD_ALL) {
		add_below(old, whole, part);
		return;
	}
	for (const struct old_cond *at = part->first; at != NULL; at = at->next)
		add_below(old, whole, at);
}

struct old_cond *old_all(struct old *old, struct old_cond *one, struct old_cond *other)
{
	if (one == NULL || other == NULL)
		return one == NULL ? other : one;
	struct old_cond *both = new_cond(old, OLD_ALL);
	add_all(old, both, one);
	add_all(old, both, other);
	return both;
}

struct old_cond *old_any(struct old *old, struct old_cond *one, struct old_cond *other)
{
	if (one == NULL || other == NULL)
		return NULL;
	struct old_cond *any = one->test == OLD_ANY ? one : new_cond(old, OLD_ANY);
	if (any != one)
		add_below(old, any, one);
	add_below(old, any, other);
	return any;
}

void old_also(struct old *old, struct old_cond **who, struct old_cond *more)
{
	*who = *who == NULL ? more : old_any(old, *who, more);
}

struct old_cond *old_not(struct old *old, struct old_cond *cond)
{
	struct old_cond *contrary = new_cond(old, OLD_NOT);

	if (cond != NULL)
		add_below(old, contrary, cond);
	return contrary;
}

struct old_cond *old_sent(struct old *old, struct old_field field)
{
	struct old_cond *cond = new_cond(old, OLD_SENT);

	cond->field = field;
	return cond;
}

struct old_cond *old_is(struct old *old, struct old_field field, size_t offset, const void *data,
	size_t size, bool is_begin)
{
	struct old_cond *cond = new_cond(old, OLD_IS);

	cond->field = field;
	cond->offset = offset;
	cond->data = (const uint8_t *)import_copy(old->im, data, size);
	cond->size = size;
	cond->is_begin = is_begin;
	return cond;
}

struct old_cond *old_contains(
	struct old *old, struct old_field field, const void *data, size_t size)
{
	struct old_cond *cond = old_is(old, field, 0, data, size, false);

	cond->test = OLD_CONTAINS;
	return cond;
}

struct old_cond *old_everybody(struct old *old)
{
	return old_not(old, old_not(old, NULL));
}

struct old_cond *old_known(struct old *old)
{
	return new_cond(old, OLD_KNOWN);
}

struct old_cond *old_in_class(struct old *old, const char *name)
{
	struct old_cond *cond = new_cond(old, OLD_IN_CLASS);

	cond->text = import_text(old->im, "%s", name);
	return cond;
}

struct old_cond *old_inside(struct old *old, const struct old_scope *scope)
{
	struct old_cond *cond = new_cond(old, OLD_INSIDE);

	cond->scope = scope;
	return cond;
}

struct old_cond *old_strange(struct old *old, const char *text)
{
	struct old_cond *cond = new_cond(old, OLD_STRANGE);

	cond->text = import_text(old->im, "%s", text);
	return cond;
}

/* ---- scopes */

struct old *old_new(struct import *im, const char *server, const struct old_rules *rules)
{
	const struct import_at nowhere = {.line = 0};
	struct old *old = import_alloc(im, sizeof *old);

	old->im = im;
	old->left = import_alloc(im, sizeof *old->left);
	old->server = server;
	old->rules = *rules;
	old->global = old_scope(old, OLD_GLOBAL, "", nowhere, NULL);
	import_remember(im, "old", "", old);
	return old;
}

struct old *old_of(const struct import *im)
{
	return import_recall(im, "old", "");
}

struct old *old_ip6(struct old *old)
{
	if (old->ip6 == NULL) {
		old->ip6 = old_new(import_part(old->im), old->server, &old->rules);
		old->ip6->is_ip6 = true;
		old->ip6->rules.caps_lease = false;
	}
	return old->ip6;
}

struct old_scope *old_class(const struct old *old, const char *name)
{
	return import_recall(old->im, "old class", name);
}

struct old_scope *old_scope(struct old *old, enum old_level level, const char *name,
	struct import_at at, struct old_scope *inside)
{
	struct old_scope *scope = level == OLD_CLASS ? old_class(old, name) : NULL;

	if (scope != NULL)
		return scope;
	scope = import_alloc(old->im, sizeof *scope);
	scope->level = level;
	scope->name = import_text(old->im, "%s", name);
	scope->at = at;
	scope->inside = inside;
	if (old->last[level] != NULL) {
		scope->order = old->last[level]->order + 1;
		old->last[level]->next = scope;
	} else {
		old->first[level] = scope;
	}
	old->last[level] = scope;
	for (; inside != NULL && (level == OLD_NETWORK || level == OLD_SUBNET);
		inside = inside->inside)
		inside->has_subnets = inside->level == OLD_GROUP;
	if (level == OLD_CLASS)
		import_remember(old->im, "old class", name, scope);
	return scope;
}

bool old_is_within(const struct old_scope *scope, const struct old_scope *outer)
{
	while (scope != NULL && scope != outer)
		scope = scope->inside;
	return scope != NULL;
}

bool old_is_in(const struct old_scope *subnet, ipaddr ip)
{
	return ip_in(ip, subnet->network, subnet->prefix);
}

struct old_scope *old_subnet_of(const struct old *old, ipaddr ip)
{
	struct old_scope *found = NULL;

	for (struct old_scope *at = old->first[OLD_SUBNET];
		at != NULL && (found == NULL || found->is_proxy); at = at->next)
		found = old_is_in(at, ip) ? at : found;
	return found;
}

const struct old_scope *old_link_of(const struct old_scope *subnet)
{
	for (const struct old_scope *at = subnet; at != NULL; at = at->inside)
		if (at->level == OLD_NETWORK)
			return at;
	return subnet;
}

bool old_is_away(
	const struct old *old, const struct old_scope *host, const struct old_scope *subnet)
{
	if (old->rules.known == OLD_KNOWN_BY_SUBNET)
		return host->inside != NULL && old_link_of(host->inside) != old_link_of(subnet);
	for (const struct old_range *at = host->range; at != NULL; at = at->next)
		if (old_link_of(old_subnet_of(old, at->first)) == old_link_of(subnet))
			return false;
	return host->range != NULL;
}

void old_add_range(struct old *old, struct old_scope *scope, ipaddr first, ipaddr last)
{
	struct old_range **at = &scope->range;

	while (*at != NULL)
		at = &(*at)->next;
	*at = import_alloc(old->im, sizeof **at);
	(*at)->first = first;
	(*at)->last = last;
}

void old_add_name(struct old *old, struct old_names **set, const char *name)
{
	while (*set != NULL && strcmp((*set)->name, name) != 0)
		set = &(*set)->next;
	if (*set == NULL) {
		*set = import_alloc(old->im, sizeof **set);
		(*set)->name = import_text(old->im, "%s", name);
	}
}

const struct old_cond *old_whole(
	struct old *old, const struct old_scope *scope, const struct old_cond *when)
{
	struct old_cond *more = (struct old_cond *)(uintptr_t)when;

	if (scope->level == OLD_GLOBAL || scope->level == OLD_HOST)
		return when;
	if (scope->level == OLD_CLASS || (scope->level == OLD_GROUP && !scope->has_subnets))
		return old_all(old, old_in_class(old, scope->name), more);
	return old_all(old, old_inside(old, scope), more);
}

void old_give(struct old *old, struct old_scope *scope, const char *class_name)
{
	struct old_scope *class = old_scope(old, OLD_CLASS, class_name, scope->at, NULL);

	if (scope->level == OLD_SUBNET || scope->level == OLD_POOL) {
		old_also(old, &class->when, old_inside(old, scope));
		return;
	}
	class->is_given = true;
	old_add_name(old, &scope->given, class->name);
}

void old_look(
	struct old *old, struct old_scope *scope, struct import_at at, const char *format, ...)
{
	struct old_todo **last = &scope->todo;
	va_list args;

	while (*last != NULL)
		last = &(*last)->next;
	*last = import_alloc(old->im, sizeof **last);
	(*last)->at = at;
	va_start(args, format);
	(*last)->text = yaml_vformat(import_tree(old->im), format, args);
	va_end(args);
}

void old_mark_unevaluated(struct old *old, struct import_at at, const char *why)
{
	if (!import_is_first(old->im, at, "unevaluated"))
		return;
	struct old_todo *line = import_alloc(old->im, sizeof *line);
	*line = (struct old_todo){at, why, old->unevaluated};
	old->unevaluated = line;
}

void old_mark_implicit(struct old *old, const char *class_name, const char *why)
{
	import_remember(old->im, "old implicit", class_name, (char *)(uintptr_t)why);
}

const char *old_why_implicit(const struct old *old, const char *class_name)
{
	return old_class(old, class_name) == NULL
		       ? import_recall(old->im, "old implicit", class_name)
		       : NULL;
}

void old_look_twin(struct old *old, struct old_scope *host, struct import_at at,
	struct import_at other, const char *const *words, size_t count)
{
	char all[512]; /* a remark is cut before that */
	struct strbuf list = strbuf_over(all, sizeof all);

	for (size_t i = 0; i < count; i++)
		if (words[i][0] != '\0')
			strbuf_item(&list, ", ", "%s", words[i]);
	if (all[0] != '\0')
		old_look(old, host, at,
			"%s:%u declares the same machine with other settings (%s). Here both sets "
			"apply in all subnets, and line %u wins where they differ. For per-subnet "
			"settings, move them to groups with match: mac: and subnet:",
			other.file, other.line, all, at.line);
}

void old_hostname(struct old *old, struct old_scope *host, struct import_at at, const char *name)
{
	size_t bytes = strlen(name);

	while (bytes > 0 && strchr(" \t.", name[bytes - 1]) != NULL)
		bytes--;
	name = import_copy(old->im, name, bytes);
	if (rule_is_name(name)) {
		host->hostname = name;
	} else if (bytes > 0) {
		old_mark_unevaluated(old, at, "the host name is not valid");
		old_look(old, host, at,
			"'%s' is not a valid host name: use letters, digits, '-', '_' and '.'",
			name);
	}
}

/* ---- hosts by what they are known by */

#define IDENTITY_KEY_BYTES (2 * (2 + UINT8_MAX) + 1)

/* The field and at most UINT8_MAX bytes, in hexadecimal. */
static char *identity_key(struct old_field field, const void *data, size_t size, char *ret_key)
{
	snprintf(ret_key, IDENTITY_KEY_BYTES, "%02x%02x", field.code, field.part);
	text_hex_format(data, size, ret_key + 4, IDENTITY_KEY_BYTES - 4);
	return ret_key;
}

struct old_scope *old_host_of(
	const struct old *old, struct old_field field, const void *data, size_t size)
{
	char key[IDENTITY_KEY_BYTES];

	if (size > UINT8_MAX)
		return NULL;
	return import_recall(old->im, "old host", identity_key(field, data, size, key));
}

void old_know(struct old *old, struct old_scope *host, struct old_field field, const void *data,
	size_t size)
{
	char key[IDENTITY_KEY_BYTES];

	if (host->when == NULL && old_host_of(old, field, data, size) == NULL &&
		old->machine_count++ == RULE_HOSTS_MAX)
		import_remark(old->im, IMPORT_LEFT_OUT, host->at, NULL,
			"a cluster can have at most %d hosts, and the configuration has more",
			RULE_HOSTS_MAX);
	old_also(old, &host->when, old_is(old, field, 0, data, size, false));
	import_remember(old->im, "old host", identity_key(field, data, size, key), host);
}

bool old_is_too_large(const struct old *old)
{
	return old->machine_count > RULE_HOSTS_MAX ||
	       (old->ip6 != NULL && old_is_too_large(old->ip6));
}
