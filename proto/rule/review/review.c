#include "proto/rule/review/review_impl.h"

#include "proto/base/arena.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/harm.h"
#include "proto/msg/msg_address.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

/* ---- Names of objects and of variables that differ only in letter case from an earlier one. The nodes
 * refuse such names of hosts, and of the variables of one object. */

#define VARIABLE KIND(NONE)

struct spelling {
	Pxe__ObjectKind kind;
	const char *name;
	const ProtobufCMessage *owner; /* of a variable; NULL: a host */
};

/* The first spelling of each name. */
struct review_spellings {
	struct hash_table index;
	struct arena memory;
};

/* Returns the first spelling, which is this one if the name is new. */
static const struct spelling *intern(struct review_spellings *spellings, struct spelling wanted)
{
	struct spelling *found;
	char folded[RULE_NAME_MAX + 1] = "";
	size_t cursor = 0;

	for (size_t i = 0; i < RULE_NAME_MAX && wanted.name[i] != '\0'; i++)
		folded[i] = (char)tolower((unsigned char)wanted.name[i]);
	while ((found = hash_table_next(&spellings->index, hash_string(folded), &cursor)) != NULL)
		if (found->kind == wanted.kind && strcasecmp(found->name, wanted.name) == 0)
			return found;
	found = arena_alloc(&spellings->memory, sizeof *found);
	*found = wanted;
	hash_table_put(&spellings->index, hash_string(folded), found);
	return found;
}

/* The objects that exist already set the standard. An object that is removed no longer counts. */
static void intern_kind(struct review *review, Pxe__ObjectKind kind)
{
	size_t count, var_count;
	ProtobufCMessage *const *objects = kind_objects(&review->after, kind, &count);

	for (size_t i = 0; i < count; i++)
		intern(review->spellings,
			(struct spelling){kind, kind_object_name(objects[i]), NULL});
	objects = kind_objects(&review->before, kind, &count);
	for (size_t i = 0; i < count; i++) {
		Pxe__Variable *const *vars = warning_vars(objects[i], &var_count);

		for (size_t k = 0; k < var_count; k++)
			intern(review->spellings,
				(struct spelling){VARIABLE, vars[k]->name, objects[i]});
	}
}

static struct review_spellings *spellings_of(struct review *review)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(POOL), KIND(GROUP), KIND(PROFILE)};
	const struct text_set *of_hosts = review->source->host_variables;

	if (review->spellings != NULL)
		return review->spellings;
	review->spellings = mem_calloc(1, sizeof *review->spellings);
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		intern_kind(review, kinds[i]);
	for (size_t i = 0; i < of_hosts->count; i++)
		intern(review->spellings, (struct spelling){VARIABLE, of_hosts->texts[i], NULL});
	return review->spellings;
}

static void review_spellings_free(struct review_spellings *spellings)
{
	if (spellings == NULL)
		return;
	arena_fini(&spellings->memory);
	hash_table_fini(&spellings->index);
	free(spellings);
}

static void check_variable(
	struct review *review, const struct review_change *change, const char *name, size_t index)
{
	const struct spelling *first = intern(spellings_of(review),
		(struct spelling){
			VARIABLE, name, change->subject.kind != KIND(HOST) ? change->after : NULL});

	/* An object may correct its own spelling. */
	if (warning_has_variable(change->before, first->name) ||
		warning_has_variable(change->after, first->name))
		return;
	const char *owner = first->owner != NULL ? kind_object_name(first->owner) : "a host";

	warning_add(&review->sink, WARNING_LETTER_CASE, "vars", index, CODE_ONLY(letter_case),
		"vars.%s differs only in letter case from vars.%s of %s; they are two variables",
		name, first->name, owner[0] != '\0' ? owner : "cluster");
}

static void review_check_case(struct review *review, const struct review_change *change)
{
	const struct review_subject *subject = &change->subject;
	size_t count;
	Pxe__Variable *const *vars = warning_vars(change->after, &count);

	for (size_t i = 0; i < count; i++)
		if (change->before == change->after ||
			!warning_has_variable(change->before, vars[i]->name))
			check_variable(review, change, vars[i]->name, i);
	if (subject->kind == KIND(HOST) ||
		(change->before != NULL && change->before != change->after))
		return;
	const struct spelling *first =
		intern(spellings_of(review), (struct spelling){subject->kind, subject->name, NULL});

	if (strcmp(first->name, subject->name) != 0)
		warning_add(&review->sink, WARNING_LETTER_CASE, "name", 0, CODE_ONLY(letter_case),
			"there is also %s %s, which differs only in letter case",
			kind_noun(subject->kind), first->name);
}

/* ---- The review */

struct review *review_new(const struct review_source *source)
{
	struct review *review = mem_calloc(1, sizeof *review);

	review->source = source;
	for (size_t i = 0; i < source->host_variables->count; i++)
		text_set_add(&review->variables, source->host_variables->texts[i]);
	return review;
}

void review_free(struct review *review)
{
	if (review == NULL)
		return;
	review_spellings_free(review->spellings);
	review_view_fini(review);
	text_set_fini(&review->variables);
	free(review);
}

/* ---- the rules of one object */

static const Pxe__ObjectList *find_list(void *ctx, Pxe__ObjectKind kind)
{
	const struct review *review = ctx;

	(void)kind;
	return review->sought != NULL ? &review->before : &review->after;
}

static bool is_set(void *ctx, const char *variable)
{
	const struct review *review = ctx;

	return text_set_has(&review->variables, variable);
}

static bool find_lease(void *ctx, ipaddr ip, struct warning_lease *ret_lease)
{
	const struct warning_check *lookups = &((const struct review *)ctx)->source->lookups;

	return lookups->lease != NULL && lookups->lease(lookups->ctx, ip, ret_lease);
}

static const Pxe__ImageVersion *find_image(void *ctx, const char *reference, bool *ret_is_missing)
{
	const struct warning_check *lookups = &((const struct review *)ctx)->source->lookups;

	return lookups->image != NULL ? lookups->image(lookups->ctx, reference, ret_is_missing)
				      : NULL;
}

static int has_file(
	void *ctx, const Pxe__ImageVersion *version, const char *path, uint64_t *ret_bytes)
{
	const struct warning_check *lookups = &((const struct review *)ctx)->source->lookups;

	return lookups->has_file != NULL ? lookups->has_file(lookups->ctx, version, path, ret_bytes)
					 : -1;
}

static char *suggest_file(void *ctx, const Pxe__ImageVersion *version, const char *path)
{
	const struct warning_check *lookups = &((const struct review *)ctx)->source->lookups;

	return lookups->suggest_file != NULL ? lookups->suggest_file(lookups->ctx, version, path)
					     : NULL;
}

static struct warning_check check_of(struct review *review)
{
	return (struct warning_check){.ctx = review,
		.list = find_list,
		.is_set = is_set,
		.lease = find_lease,
		.image = find_image,
		.has_file = has_file,
		.suggest_file = suggest_file};
}

static void compare_with_sought(void *ctx, const struct warning *warning)
{
	const struct review *review = ctx;

	review->sought->is_tolerated |= strcmp(warning->text, review->sought->text) == 0;
}

/* A file that adds a subnet and its router describes a network as it is. A probe finds any other device. */
static bool reserves_new_gateway(const struct review *review, const struct warning *warning)
{
	for (size_t i = 0; i < review->wide_count &&
			   strcmp(warning->advice.code, CODE_NAME(address_is_gateway)) == 0;
		i++) {
		const struct review_change *subnet = review->wide[i];
		const size_t index = strcmp(warning->field, "ip") == 0 ? 0 : warning->index + 1;

		if (review->host != NULL && subnet->subject.kind == KIND(SUBNET) &&
			subnet->before == NULL && subnet->after != NULL &&
			msg_subnet_has_gateway(
				(const void *)subnet->after, msg_host_ip(review->host, index)))
			return true;
	}
	return false;
}

/* A harm that the object had before does not block its other changes. */
static void report(void *ctx, const struct warning *warning)
{
	struct review *review = ctx;
	struct warning marked = *warning;

	marked.is_tolerated |= reserves_new_gateway(review, warning);
	if (review->old != NULL && harm_is_code(warning->advice.code)) {
		struct warning_check check = check_of(review);

		check.report = compare_with_sought;
		check.ignored = ~WARNING_BIT(warning->kind);
		review->sought = &marked;
		warning_check(&check, review->old);
		review->sought = NULL;
	}
	review->sink.report(review->sink.ctx, &marked);
}

static void check_object(struct review *review, const struct review_change *change)
{
	struct warning_check check = check_of(review);

	check.report = report;
	check.before = review->old = change->before;
	review->host = change->subject.kind == KIND(HOST) ? (const void *)change->after : NULL;
	check.is_review = change->before == change->after;
	check.ignored = review->sink.ignored |
			(change->chooses_ip ? WARNING_BIT(WARNING_ADDRESS_IN_POOL) : 0);
	warning_check(&check, change->after);
}

/* ---- reservations */

/* A host with another name may stand for the same machine. */
static bool keeps_address(const struct review *review, const Pxe__Host *old, ipaddr ip)
{
	const Pxe__Host *owner = review_changed_host_of_ip(review, ip);

	for (size_t i = 0; owner != NULL && i < old->n_mac; i++)
		if (msg_host_has_mac(owner, &old->mac[i]))
			return true;
	return owner != NULL && strcmp(owner->name, old->name) == 0;
}

static void check_released(const struct review *review, const struct review_change *change)
{
	const Pxe__Host *old = (const void *)change->before, *next = (const void *)change->after;

	if (old == NULL || (next != NULL && change->chooses_ip && next->ip.len == 0))
		return;
	for (size_t i = 0; msg_host_ip(old, i) != 0; i++) {
		const ipaddr ip = msg_host_ip(old, i);

		if (keeps_address(review, old, ip))
			continue;
		for (size_t k = 0; k < review->before.n_subnets; k++)
			if (msg_subnet_has(review->before.subnets[k], ip))
				warning_check_static(
					&review->sink, old, review->before.subnets[k], ip);
	}
}

static const Pxe__Host *stored_host_of_ip(const struct review_source *source, ipaddr ip)
{
	for (size_t i = 0; i < source->config.n_hosts; i++)
		if (msg_host_has_ip(source->config.hosts[i], ip))
			return source->config.hosts[i];
	return source->host_of_ip != NULL ? source->host_of_ip(source->lookups.ctx, ip) : NULL;
}

/* A host that changes too gets its own warning. */
static void check_gateways(const struct review *review, const struct review_change *change)
{
	const Pxe__Subnet *before = (const void *)change->before,
			  *subnet = (const void *)change->after;
	struct warning_check check = review->sink;

	for (size_t i = 0; i <= subnet->n_more_gateway_ip; i++) {
		const ipaddr ip =
			msg_ip_get(i == 0 ? subnet->gateway_ip : subnet->more_gateway_ip[i - 1]);
		const Pxe__Host *host = ip != 0 ? stored_host_of_ip(review->source, ip) : NULL;

		check.tolerates = before != NULL && msg_subnet_has_gateway(before, ip);
		if (host != NULL && !review_is_changed(review, KIND(HOST), host->name))
			warning_add(&check, WARNING_ADDRESS_IS_GATEWAY,
				i == 0 ? "gateway_ip" : "more_gateway_ip", i == 0 ? 0 : i - 1,
				CODE(gateway_reserved),
				"host %s: address %s is a gateway of subnet %s", host->name,
				TEXT_IP(ip), subnet->name);
	}
}

/* ---- the whole */

void review_check(
	struct review *review, const struct review_change *change, struct review_list *list)
{
	const Pxe__ObjectKind kind = change->subject.kind;

	if (!review->has_view)
		review_view_init(review);
	review->sink = review_list_about(list, change->subject);
	if (change->after != NULL) {
		check_object(review, change);
		review_check_case(review, change);
	}
	if (change->before == change->after)
		return;
	if (kind == KIND(HOST))
		check_released(review, change);
	if (kind == KIND(SUBNET) && change->after != NULL)
		check_gateways(review, change);
}
