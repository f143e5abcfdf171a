#include "proto/rule/review/review_impl.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/review.h"
#include "proto/diag/harm.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"

#include <stdlib.h>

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
