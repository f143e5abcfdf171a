#include "store/model/state/internal.h"

#include "proto/base/text_copy.h"
#include "proto/msg/msg_interface.h"
#include "proto/rule/kind.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 3, 0))) static void write_refusal(
	struct apply *a, struct diag_advice advice, const char *format, va_list arguments)
{
	const struct kind *kind = advice.kind != NULL ? kind_of_noun(advice.kind) : NULL;
	struct model_refusal *refusal = &a->result->refusal;
	const size_t capacity = sizeof a->result->detail;
	const char *tail = diag_tail(advice);
	char *detail = a->result->detail;
	char fact[sizeof a->result->detail]; /* an argument may be the earlier detail */

	vsnprintf(fact, sizeof fact, format, arguments);
	const size_t fact_bytes = strlen(fact);

	text_copy(detail, capacity, fact);
	text_copy(detail + fact_bytes, capacity - fact_bytes, tail);
	*refusal = (struct model_refusal){.code = advice.code,
		.field = advice.field,
		.fact_bytes = tail[0] != '\0' ? fact_bytes : 0};
	if (kind != NULL) {
		refusal->kind = kind->id;
		text_copy(refusal->name, sizeof refusal->name, advice.name);
	}
}

Pxe__Verdict internal_refuse(struct apply *a, Pxe__Verdict verdict, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(a, NO_CODE, format, arguments);
	va_end(arguments);
	return verdict;
}

Pxe__Verdict internal_refuse_as(
	struct apply *a, Pxe__Verdict verdict, struct diag_advice advice, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(a, advice, format, arguments);
	va_end(arguments);
	return verdict;
}

bool internal_is_elsewhere(const struct model *model, ipaddr ip, const Pxe__Subnet *subnet)
{
	const Pxe__Subnet *at = model_subnet_of(model, ip);
	return at != NULL && strcmp(at->name, subnet->name) != 0;
}

static bool internal_find_gateway(
	const Pxe__Subnet *subnet, bool (*is_it)(void *ctx, ipaddr ip), void *ctx)
{
	if (is_it(ctx, msg_ip_get(subnet->gateway_ip)))
		return true;
	for (size_t i = 0; i < subnet->n_more_gateway_ip; i++)
		if (is_it(ctx, msg_ip_get(subnet->more_gateway_ip[i])))
			return true;
	return false;
}

static bool internal_find_interface_ip(
	const Pxe__Member *member, bool (*is_it)(void *ctx, ipaddr ip), void *ctx)
{
	for (size_t i = 0; i < member->n_interface_addresses; i++)
		if (is_it(ctx, msg_ip_get(member->interface_addresses[i]->ip)))
			return true;
	return false;
}

static const char *internal_find_special_ip(const struct model *model, const Pxe__Subnet *subnet,
	bool with_gateways, bool (*is_it)(void *ctx, ipaddr ip), void *ctx)
{
	ipaddr first, last;
	internal_subnet_range(subnet, &first, &last);
	if (is_it(ctx, first))
		return "the network address of its subnet";
	if (!ip_is6(last) && is_it(ctx, last))
		return "the broadcast address of its subnet";
	if (with_gateways && internal_find_gateway(subnet, is_it, ctx))
		return "the gateway of its subnet";
	const Pxe__Settings *settings = model_settings(model);
	if (settings != NULL && is_it(ctx, msg_ip_get(settings->server_ip)))
		return "the cluster's server address";
	const Pxe__Place *place;
	for (size_t i = 0; (place = internal_at(model, RECORD_PLACE, i)) != NULL; i++)
		if (is_it(ctx, msg_ip_get(place->ip)))
			return "a service address";
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (is_it(ctx, msg_ip_get(member->serve_ip)) ||
			(ip_is6(first) && is_it(ctx, msg_ip_get(member->serve_ip6))) ||
			internal_find_interface_ip(member, is_it, ctx))
			return "the address of a node";
	return NULL;
}

const char *internal_find_ip_of_cluster(const struct model *model, const Pxe__Subnet *subnet,
	bool (*is_it)(void *ctx, ipaddr ip), void *ctx)
{
	return internal_find_special_ip(model, subnet, true, is_it, ctx);
}

static bool internal_is_ip(void *ctx, ipaddr ip)
{
	return ip == *(const ipaddr *)ctx;
}

const char *internal_ip_of_cluster(const struct model *model, const Pxe__Subnet *subnet, ipaddr ip)
{
	return internal_find_ip_of_cluster(model, subnet, internal_is_ip, &ip);
}

const char *internal_why_not_reserved(
	const struct model *model, const Pxe__Subnet *subnet, ipaddr ip)
{
	return internal_find_special_ip(model, subnet, false, internal_is_ip, &ip);
}

bool internal_is_other_server(const struct model *model, const Pxe__Host *host, ipaddr ip)
{
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (msg_member_has_ip(member, ip))
			return !msg_member_is_host(member, host);
	return false;
}

bool internal_is_gateway(const Pxe__Subnet *subnet, ipaddr ip)
{
	return internal_find_gateway(subnet, internal_is_ip, &ip);
}

bool internal_never_leased(const struct model *model, const Pxe__Subnet *subnet, ipaddr ip)
{
	uint32_t host = ip & 0xff;
	if (subnet->prefix_len < 24 && (host == 0 || host == 255))
		return true;
	return internal_ip_of_cluster(model, subnet, ip) != NULL;
}

const struct shelf_record *internal_reservation(const struct model *model, ipaddr ip)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = record_key_ip(RECORD_HOST_IP, ip, key);
	return shelf_find(&model->shelf[RECORD_HOST_IP], key, key_bytes);
}

bool internal_has_reservation(
	const struct model *model, const Pxe__Subnet *subnet, ipaddr first, ipaddr last)
{
	const struct shelf *shelf = &model->shelf[RECORD_HOST_IP];
	uint8_t first_key[RECORD_KEY_MAX], last_key[RECORD_KEY_MAX];
	size_t bytes = record_key_ip(RECORD_HOST_IP, first, first_key);
	size_t last_bytes = record_key_ip(RECORD_HOST_IP, last, last_key);
	if (bytes != last_bytes)
		return true; /* the range has addresses of both families: the caller must search */
	/* The keys of both families are interleaved. */
	for (size_t i = shelf_lower_bound(shelf, first_key, bytes);
		i < shelf->count && shelf_compare(shelf->records[i], last_key, bytes) <= 0; i++)
		if (shelf->records[i]->key_bytes == bytes &&
			!internal_is_elsewhere(
				model, ip_read(shelf->records[i]->key + 1, bytes - 1), subnet))
			return true;
	return false;
}

size_t internal_voters(const struct model *model)
{
	const Pxe__Member *member;
	size_t voters = 0;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		voters += !member->removing && !member->standby;
	return voters;
}
