/* Random histories of clients, leases, settings and time: what a client was told stays true.
 *
 * PXE_MODEL_SEEDS: how many seeds are run (default 3000). */
#include "tests/unit/store/model/model_kit.h"

#define IPS     24
#define CLIENTS 14

/* What the clients were told, by address. */
struct claim {
	unsigned client; /* 0: nobody's */
	bool bound;      /* an ACK was given at some time */
	uint64_t expires_ms, promised_ms;
	uint64_t released_ms;        /* not 0: given up then */
	uint64_t not_before_ms;      /* given up: nobody else before this */
	uint64_t promised_before_ms; /* declined: nor before this, unless settled */
};

struct history {
	struct claim claim[IPS];
	uint64_t seed;
	unsigned grants, handovers;
};

static struct claim *claim_of(struct history *history, uint32_t ip)
{
	assert_in_range(ip, 0x0a000000u, 0x0a000000u + IPS - 1);
	return &history->claim[ip - 0x0a000000u];
}

/* The model told `client` that it has the lease. */
static void told(struct history *history, struct kit *kit, unsigned client)
{
	const struct lease *lease = &kit->result.lease;
	struct claim *claim = claim_of(history, ip_v4(lease->ip));
	history->grants++;
	assert_true(lease->promised_ms >= lease->expires_ms);
	assert_true(lease->expires_ms > kit->now_ms);
	if (claim->client != 0 && claim->client != client) {
		/* [R4] [R9]: not before the promise, the skew, and the rest. */
		uint64_t free_ms = claim->promised_ms + (claim->bound ? 3000 : 0);
		assert_true(kit->now_ms >= free_ms);
		history->handovers++;
		*claim = (struct claim){0};
	}
	if (kit->now_ms >= claim->promised_ms + 3000)
		claim->bound = false; /* what was ended long ago */
	assert_true(kit->now_ms >= claim->not_before_ms || claim->client == client);
	assert_true(kit->now_ms >= claim->promised_before_ms || claim->client == client);
	assert_true(lease->promised_ms >= claim->promised_ms); /* never shortened */
	if (lease->state == S(BOUND))
		claim->released_ms = 0;
	claim->client = client;
	claim->bound |= lease->state == S(BOUND);
	claim->expires_ms = lease->expires_ms;
	claim->promised_ms = lease->promised_ms;
	/* One offer of one client at a time [P6]: the others are void. */
	for (unsigned i = 0; i < IPS; i++) {
		struct claim *other = &history->claim[i];
		if (other != claim && other->client == client && !other->bound)
			*other = (struct claim){0};
	}
}

/* Every address has one holder at most in the model, and it is who we think. */
static void check_model(struct history *history, const struct kit *kit)
{
	unsigned offers[CLIENTS + 1] = {0};
	for (uint32_t i = 0; i < IPS; i++) {
		struct lease lease;
		const struct claim *claim = &history->claim[i];
		if (!model_lease_of_ip(kit->model, 0x0a000000u + i, &lease)) {
			/* Nothing is forgotten that is still promised. */
			assert_false(claim->client != 0 && claim->bound &&
				     kit->now_ms < claim->promised_ms + 3000);
			continue;
		}
		if (lease.state == S(DECLINED))
			continue;
		if (lease_state_at(&lease, kit->now_ms) != S(FREE))
			assert_int_equal(lease.client[6], claim->client);
		if (lease_state_at(&lease, kit->now_ms) == S(OFFERED))
			offers[lease.client[6]]++;
	}
	for (unsigned i = 1; i <= CLIENTS; i++)
		assert_true(offers[i] <= 1);
}

static void history_give_up(struct history *history, struct kit *kit, uint32_t ip)
{
	struct claim *claim = claim_of(history, ip);
	if (!claim->bound) {
		*claim = (struct claim){0};
		return;
	}
	/* The promise stands until every member knows. */
	if (claim->expires_ms > kit->now_ms)
		claim->expires_ms = kit->now_ms;
	if (claim->released_ms == 0)
		claim->released_ms = kit->now_ms;
}

/* Who takes the address that is reserved for it gives back what it had. */
static void history_move(struct history *history, struct kit *kit, unsigned client)
{
	uint32_t ip = ip_v4(kit->result.lease.ip);
	const Pxe__Host *host = model_host_of_ip(kit->model, ip);
	if (host == NULL || host->n_mac == 0 || host->mac[0].data[5] != client)
		return;
	for (unsigned i = 0; i < IPS; i++) {
		const struct claim *claim = &history->claim[i];
		if (0x0a000000u + i != ip && claim->client == client &&
			claim->expires_ms > kit->now_ms)
			history_give_up(history, kit, 0x0a000000u + i);
	}
}

/* In quarantine; and what a node may have told the client that had it stands. */
static void history_decline(struct claim *claim, const struct kit *kit)
{
	struct claim next = {.not_before_ms = kit->now_ms + 60000};
	if (claim->bound && kit->now_ms < claim->promised_ms + 3000) {
		next.promised_before_ms = claim->promised_ms + 3000;
		next.released_ms = kit->now_ms;
	}
	*claim = next;
}

/* Everybody knows what was stamped before some moment. */
static void step_settle(struct history *history, struct kit *kit)
{
	uint64_t settled_ms = kit->now_ms - kit_below(&history->seed, 2000);
	if (settled_ms < KIT_START_MS || kit_settle(kit, settled_ms - KIT_START_MS) != V(OK))
		return;
	for (unsigned i = 0; i < IPS; i++) {
		struct claim *claim = &history->claim[i];
		if (claim->released_ms == 0 || claim->released_ms >= settled_ms)
			continue;
		/* An offer that was made since, and not withdrawn, stands. */
		struct lease lease;
		uint64_t end_ms = claim->released_ms;
		if (model_lease_of_ip(kit->model, 0x0a000000u + i, &lease) &&
			lease.state == S(OFFERED) && lease.expires_ms > end_ms)
			end_ms = lease.expires_ms;
		if (claim->promised_ms > end_ms)
			claim->promised_ms = end_ms;
		claim->promised_before_ms = claim->released_ms = 0;
	}
	assert_true(model_unsettled_ms(kit->model) == 0 ||
		    model_unsettled_ms(kit->model) >= settled_ms);
}

static void step_time(struct history *history, struct kit *kit)
{
	/* Often to the very edge of some promise. */
	const struct claim *claim = &history->claim[kit_below(&history->seed, IPS)];
	static const uint64_t after[] = {0, 1, 1999, 2000, 2999, 3000};
	uint64_t at = kit->now_ms + kit_below(&history->seed, 3000);
	uint64_t edge = claim->promised_ms + after[kit_below(&history->seed, 6)];
	uint64_t what = kit_below(&history->seed, 4);
	if (what == 0 && claim->client != 0 && edge > kit->now_ms)
		at = edge - kit_below(&history->seed, 2);
	else if (what == 1 && claim->expires_ms > kit->now_ms)
		at = claim->expires_ms - kit_below(&history->seed, 2);
	if (at > kit->now_ms)
		kit_at(kit, at - KIT_START_MS);
}

/* Who may lease from the pool changes with every word of it. */
static void step_guard(struct history *history, struct kit *kit, uint32_t first, uint32_t last)
{
	uint8_t bytes[3][4];
	char pattern[8], name[8];
	char *patterns[1] = {pattern}, *names[1] = {name};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__AddressRange range = PXE__ADDRESS_RANGE__INIT, *ranges[1] = {&range};
	Pxe__Pool pool = PXE__POOL__INIT;
	Pxe__Put put = PXE__PUT__INIT, put_pool = PXE__PUT__INIT;
	snprintf(pattern, sizeof(pattern), "*%x", (unsigned)kit_below(&history->seed, 16));
	snprintf(name, sizeof(name), "some");
	group.name = name;
	group.match = &match;
	match.mac = patterns;
	match.n_mac = 1;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	assert_int_equal(kit_put(kit, &put), V(OK));
	msg_ip4_put(first, bytes[0]);
	msg_ip4_put(last, bytes[1]);
	msg_ip4_put(first + (last - first) / 3, bytes[2]);
	pool.name = (char *)(uintptr_t) "lab-1";
	pool.subnet = (char *)(uintptr_t) "lab";
	pool.first_ip = range.first_ip = kit_bytes(bytes[0], 4);
	pool.last_ip = kit_bytes(bytes[1], 4);
	range.last_ip = kit_bytes(bytes[2], 4);
	pool.exclude = ranges;
	pool.n_exclude = kit_below(&history->seed, 2);
	pool.only = pool.except = names;
	pool.n_only = kit_below(&history->seed, 2);
	pool.n_except = pool.n_only == 0;
	put_pool.object_case = PXE__PUT__OBJECT_POOL;
	put_pool.pool = &pool;
	assert_int_equal(kit_put(kit, &put_pool), V(OK));
}

static void step_config(struct history *history, struct kit *kit)
{
	char ip[TEXT_IP4_BYTES], last[TEXT_IP4_BYTES], name[16];
	uint32_t first = 0x0a000004u + (uint32_t)kit_below(&history->seed, IPS - 6);
	unsigned client = 1 + (unsigned)kit_below(&history->seed, CLIENTS);
	snprintf(name, sizeof(name), "host%u", client);
	text_ip4_format(first, ip);
	switch (kit_below(&history->seed, 5)) {
	case 0: kit_host(kit, name, client, 0, ip); break;
	case 4:
		step_guard(history, kit, first,
			first + (uint32_t)kit_below(&history->seed, 0x0a000000u + IPS - first));
		break;
	case 1: kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, name, false); break;
	default:
		text_ip4_format(
			first + (uint32_t)kit_below(&history->seed, 0x0a000000u + IPS - first),
			last);
		kit_pool(kit, "lab-1", "lab", ip, last);
		break;
	}
}

static void step_lease(struct history *history, struct kit *kit)
{
	unsigned client = 1 + (unsigned)kit_below(&history->seed, CLIENTS);
	uint32_t ip = 0x0a000000u + (uint32_t)kit_below(&history->seed, IPS);
	struct claim *claim = claim_of(history, ip);
	if (kit_below(&history->seed, 2) == 0 && claim->client != 0)
		client = claim->client; /* who has something to say about it */
	switch (kit_below(&history->seed, 10)) {
	case 0:
	case 1:
	case 2:
		if (kit_offer(kit, client, kit_below(&history->seed, 2) == 0 ? ip : 0) == V(OK))
			told(history, kit, client);
		break;
	case 3:
	case 4:
	case 5:
	case 6: {
		bool create = kit_below(&history->seed, 2) == 0;
		if (kit_bind(kit, client, ip, (uint32_t)kit_below(&history->seed, 120), create) !=
			V(OK))
			break;
		told(history, kit, client);
		if (create)
			history_move(history, kit, client);
		break;
	}
	case 7:
		if (kit_release(kit, client, ip, false) == V(OK)) {
			assert_int_equal(claim->client, client);
			history_give_up(history, kit, ip);
		}
		break;
	case 8: {
		bool by_probe = kit_below(&history->seed, 2) == 0;
		if (kit_decline(kit, client, ip, by_probe) == V(OK)) {
			if (by_probe) /* no promise is broken by a probe */
				assert_true(
					!claim->bound || kit->now_ms >= claim->promised_ms + 3000);
			else
				assert_int_equal(claim->client, client);
			history_decline(claim, kit);
		}
		break;
	}
	default: kit_sweep(kit, (uint32_t)kit_below(&history->seed, 5)); break;
	}
}

static void test_no_promise_is_broken(void **state)
{
	(void)state;
	const char *setting = getenv("PXE_MODEL_SEEDS");
	uint64_t seeds = setting != NULL ? strtoull(setting, NULL, 10) : 3000;
	unsigned grants = 0, handovers = 0;
	for (uint64_t seed = 1; seed <= seeds; seed++) {
		struct kit kit;
		struct history history = {.seed = seed};
		kit_init_bare(&kit);
		kit.sink = (struct model_sink){0};
		assert_int_equal(kit_subnet(&kit, "lab", "10.0.0.0", 27, NULL), V(OK));
		assert_int_equal(kit_pool(&kit, "lab-1", "lab", "10.0.0.8", "10.0.0.15"), V(OK));
		for (unsigned i = 0; i < 150; i++) {
			uint64_t what = kit_below(&history.seed, 12);
			if (what < 3)
				step_time(&history, &kit);
			else if (what == 3 && kit_below(&history.seed, 2) == 0)
				step_settle(&history, &kit);
			else if (what == 3)
				step_config(&history, &kit);
			else
				step_lease(&history, &kit);
			check_model(&history, &kit);
		}
		grants += history.grants;
		handovers += history.handovers;
		model_free(kit.model);
		kit_disk_fini(&kit.disk);
	}
	/* The test saw what it is about. */
	assert_true(grants > 10 * seeds);
	assert_true(handovers > seeds / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_promise_is_broken),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
