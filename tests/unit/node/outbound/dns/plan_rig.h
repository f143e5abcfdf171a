/* tests/unit/node/outbound/dns/plan_rig.h: a DNS plan and its exchange, connected to a name server in memory that
 * reads the real messages. */
#ifndef TESTS_UNIT_NODE_OUTBOUND_DNS_PLAN_RIG_H
#define TESTS_UNIT_NODE_OUTBOUND_DNS_PLAN_RIG_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "fake_zone.h"
#include "node/outbound/dns/dns_exchange.h"

#define IP(last) (0x0a140200u + (uint32_t)(last))
#define V6(last) IP6(0x20010db800200000, last)
#define REVERSE6 "0.0.0.0.0.2.0.0.8.b.d.0.1.0.0.2.ip6.arpa"
#define TTL_S    300
#define ZONE     "lab.example"
#define REVERSE  "20.10.in-addr.arpa"

static const uint8_t cluster_id[16] = "one cluster only";
static const uint8_t human_ip[] = {192, 0, 2, 1};

struct rig {
	struct dns_plan plan;
	struct dns_exchange exchange;
	struct fake_zone zone;
	const char *silent; /* messages about this zone get no response */
	uint32_t now_s;
};

static inline bool has_subnet_of(const void *ctx, ipaddr ip)
{
	(void)ctx;
	return ip >> 16 == IP(0) >> 16;
}

static inline struct rig *new_rig(void)
{
	struct rig *rig = calloc(1, sizeof *rig);

	assert_non_null(rig);
	dns_plan_init(&rig->plan);
	dns_exchange_init(&rig->exchange, &rig->plan, 1);
	rig->exchange.cluster = (struct dns_cluster){.has_subnet_of = has_subnet_of};
	memcpy(rig->exchange.cluster.id, cluster_id, sizeof cluster_id);
	rig->zone.zones[0] = ZONE;
	rig->zone.zones[1] = REVERSE;
	rig->zone.zones[3] = REVERSE6;
	rig->now_s = 1000000;
	return rig;
}

/* The initial state of a test that also runs against a server that refuses queries. */
static bool refusing = true;

static inline struct rig *new_rig_for(void **state)
{
	struct rig *rig = new_rig();

	rig->zone.refuses_queries = *state == &refusing;
	return rig;
}

static inline void free_rig(struct rig *rig)
{
	dns_plan_fini(&rig->plan);
	free(rig);
}

struct message {
	struct dns_request *request;
	size_t size;
	uint8_t data[DNS_MESSAGE_MAX];
};

static inline bool take_message(struct rig *rig, struct message *ret_message)
{
	ret_message->request = dns_exchange_next(
		&rig->exchange, rig->now_s, ret_message->data, &ret_message->size);
	return ret_message->request != NULL;
}

static inline void respond(struct rig *rig, const struct message *message)
{
	struct dns_answer answer = fake_answer(&rig->zone, message->data, message->size);
	bool is_silent = rig->silent != NULL &&
			 memmem(message->data, message->size, rig->silent, strlen(rig->silent));

	dns_exchange_answer(
		&rig->exchange, message->request, is_silent ? NULL : &answer, rig->now_s);
}

/* Queries are answered at once; updates wait for the server's disk until nothing else can be sent.
 * false: there was no message. */
static inline bool round_trip(struct rig *rig)
{
	static struct message messages[DNS_JOBS_MAX + 1];
	unsigned before = rig->zone.messages;
	size_t count = 0;

	while (take_message(rig, &messages[count]))
		if (messages[count].request->is_update)
			count++;
		else
			respond(rig, &messages[count]);
	for (size_t i = 0; i < count; i++)
		respond(rig, &messages[i]);
	return rig->zone.messages > before;
}

static inline void run(struct rig *rig)
{
	for (int i = 0; round_trip(rig); i++)
		assert_true(i < 100000);
}

static inline void set(struct rig *rig, ipaddr ip, const char *name, uint64_t rank)
{
	dns_plan_set(&rig->plan, ip, name, rank, TTL_S, rig->now_s);
}

/* Replaces the marks in the zone by those that 0.2.0 wrote. */
static inline void use_name_marks(struct rig *rig)
{
	for (size_t i = 0; i < rig->zone.count; i++) {
		struct fake_record *record = &rig->zone.record[i];

		if (record->type != DNS_TYPE_DHCID)
			continue;
		struct dns_mark mark = dns_mark_of_name(cluster_id, record->name);

		if (memcmp(record->data, mark.data, DNS_MARK_BYTES - 4) != 0)
			mark = dns_mark_for_ip6(mark);
		assert_memory_equal(record->data, mark.data, DNS_MARK_BYTES - 4);
		memcpy(record->data, mark.data, DNS_MARK_BYTES);
	}
}

static inline bool has_ip(const struct rig *rig, const char *name, ipaddr ip)
{
	uint8_t data[IP_BYTES_MAX];
	size_t bytes = ip_write(ip, data);

	return fake_find(&rig->zone, 0, name, ip_is6(ip) ? DNS_TYPE_AAAA : DNS_TYPE_A, data,
		       bytes) < rig->zone.count;
}

/* Has the address this name in the reverse zone? NULL: none. */
static inline bool has_ptr(const struct rig *rig, uint32_t ip, const char *name)
{
	char owner[DHCP4_DOMAIN_BYTES], value[DHCP4_DOMAIN_BYTES];
	size_t at, start = 0;

	snprintf(owner, sizeof owner, "%u.%u.%u.%u.in-addr.arpa", ip & 255, ip >> 8 & 255,
		ip >> 16 & 255, ip >> 24);
	at = fake_find(&rig->zone, 0, owner, DNS_TYPE_PTR, NULL, 0);
	if (at == rig->zone.count || name == NULL)
		return at == rig->zone.count && name == NULL;
	assert_int_equal(
		fake_find(&rig->zone, at + 1, owner, DNS_TYPE_PTR, NULL, 0), rig->zone.count);
	return dhcp4_domain_take(
		       rig->zone.record[at].data, rig->zone.record[at].bytes, &start, value) &&
	       strcmp(value, name) == 0;
}

/* Of the name that the address asks for. */
static inline const struct dns_entry *entry_of(const struct rig *rig, ipaddr ip)
{
	return &dns_plan_address(&rig->plan, ip)->name->entry;
}

#define WITH_AND_WITHOUT_QUERIES(test)                                                             \
	cmocka_unit_test(test),                                                                    \
	{                                                                                          \
#test "_without_queries", test, NULL, NULL, &refusing                              \
	}

#endif
