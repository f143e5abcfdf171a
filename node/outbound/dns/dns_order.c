#include "node/outbound/dns/dns_plan_impl.h"

bool dns_order_is_before(const struct dns_address *a, const struct dns_address *b)
{
	return a->rank != b->rank ? a->rank < b->rank : a->ip < b->ip;
}

/* Both are first of their own, or NULL. */
static struct dns_address *join(
	struct dns_order *order, struct dns_address *a, struct dns_address *b)
{
	struct dns_address *first, *second;

	if (a == NULL || b == NULL)
		return a == NULL ? b : a;
	order->compared++;
	first = dns_order_is_before(a, b) ? a : b;
	second = first == a ? b : a;
	second->place.before = first;
	second->place.beside = first->place.below;
	if (second->place.beside != NULL)
		second->place.beside->place.before = second;
	first->place.below = second;
	return first;
}

/* The address alone with what is below it; the next one beside it. */
static struct dns_address *part(struct dns_address *address)
{
	struct dns_address *next = address->place.beside;

	address->place.beside = address->place.before = NULL;
	return next;
}

/* All that are beside each other, two by two first: that keeps them flat. */
static struct dns_address *join_all(struct dns_order *order, struct dns_address *next)
{
	struct dns_address *pairs = NULL, *first = NULL;

	while (next != NULL) {
		struct dns_address *a = next, *b = part(a);
		next = b != NULL ? part(b) : NULL;
		a = join(order, a, b);
		a->place.beside = pairs;
		pairs = a;
	}
	while (pairs != NULL) {
		struct dns_address *pair = pairs;
		pairs = part(pair);
		first = join(order, first, pair);
	}
	return first;
}

void dns_order_add(struct dns_order *order, struct dns_address *address)
{
	address->place = (struct dns_place){.below = NULL};
	order->first = join(order, order->first, address);
}

void dns_order_remove(struct dns_order *order, struct dns_address *address)
{
	struct dns_address *before = address->place.before, *beside = part(address);
	struct dns_address *rest = join_all(order, address->place.below);

	address->place.below = NULL;
	if (before == NULL) {
		order->first = rest;
		return;
	}
	*(before->place.below == address ? &before->place.below : &before->place.beside) = beside;
	if (beside != NULL)
		beside->place.before = before;
	order->first = join(order, order->first, rest);
}
