#include "proto/rule/review/review_impl.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/review.h"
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

static void report(void *ctx, const struct warning *warning)
{
	const struct review *review = ctx;

	review->sink.report(review->sink.ctx, warning);
}

static const Pxe__ObjectList *find_list(void *ctx, Pxe__ObjectKind kind)
{
	const struct review *review = ctx;

	(void)kind;
	return &review->after;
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

static void check_object(struct review *review, const struct review_change *change)
{
	const struct warning_check check = {.report = report,
		.ctx = review,
		.before = change->before,
		.is_review = change->before == change->after,
		.ignored = review->sink.ignored |
			   (change->chooses_ip ? WARNING_BIT(WARNING_ADDRESS_IN_POOL) : 0),
		.list = find_list,
		.is_set = is_set,
		.lease = find_lease,
		.image = find_image,
		.has_file = has_file,
		.suggest_file = suggest_file};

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
static void check_gateways(const struct review *review, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i <= subnet->n_more_gateway_ip; i++) {
		const ipaddr ip =
			msg_ip_get(i == 0 ? subnet->gateway_ip : subnet->more_gateway_ip[i - 1]);
		const Pxe__Host *host = ip != 0 ? stored_host_of_ip(review->source, ip) : NULL;

		if (host != NULL && !review_is_changed(review, KIND(HOST), host->name))
			warning_add(&review->sink, WARNING_ADDRESS_IS_GATEWAY,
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
		check_gateways(review, (const void *)change->after);
}
