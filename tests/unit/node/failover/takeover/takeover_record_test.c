/* A download is continued where its client is, or not at all. */
#include "node/failover/takeover/takeover_impl.h"
#include "node/failover/takeover/takeover_message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/param.h>

#include <cmocka.h>

#define GIB     (UINT64_C(1) << 30)
#define STEP_MS 50
#define PEERS   2u

static uint64_t below(uint64_t *seed, uint64_t bound)
{
	*seed = hash_mixed(seed, sizeof *seed, 1);
	return *seed % bound;
}

static struct takeover_record record_of(uint64_t first, uint64_t bytes, uint32_t sequence)
{
	return (struct takeover_record){.ends = {0x0a000005, 0x0a000064, 80, 50000, {0}},
		.id = 7,
		.file_bytes = first + bytes,
		.first = first,
		.position = first,
		.end = first + bytes,
		.limit = first + TAKEOVER_LEAD_BYTES,
		.sequence = sequence,
		.client_sequence = UINT32_MAX,
		.mss = 1460,
		.client_scale = 7};
}

static struct tcp_segment reply_at(const struct takeover_record *record, uint64_t position)
{
	return (struct tcp_segment){.sequence = record->client_sequence,
		.acknowledged = (uint32_t)(record->sequence + position - record->first),
		.flags = TCP_SEGMENT_ACK,
		.window = 100};
}

static enum takeover_verdict decide(const struct takeover_record *record, struct tcp_segment reply)
{
	return takeover_record_decide(record, &reply, 0, &(struct takeover_resume){0});
}

static void only_positions_within_the_body_are_continued(void **state)
{
	(void)state;
	struct takeover_record record = record_of(1000, 5000, UINT32_MAX - 2000);

	for (uint64_t at = 0; at < 7000; at++)
		assert_int_equal(decide(&record, reply_at(&record, at)),
			at > 1000 && at <= 6000 ? TAKEOVER_CONTINUE : TAKEOVER_DOUBTFUL);
	record.is_ended = true;
	assert_int_equal(decide(&record, reply_at(&record, 2000)), TAKEOVER_DOUBTFUL);
}

static void other_connections_and_requests_do_not_match(void **state)
{
	(void)state;
	struct takeover_record record = record_of(0, GIB, 5);
	struct tcp_segment reply = reply_at(&record, 9);

	reply.sequence++;
	assert_int_equal(decide(&record, reply), TAKEOVER_OTHER);
	record.closes = true;
	for (int sent = -3; sent < 20; sent++) {
		reply.sequence = record.client_sequence + (uint32_t)sent;
		assert_int_equal(decide(&record, reply),
			sent == 0 || sent == 1 ? TAKEOVER_CONTINUE : TAKEOVER_OTHER);
		assert_int_equal(
			takeover_record_is_confusable(record.client_sequence, reply.sequence),
			sent * sent <= 1);
	}
	reply = reply_at(&record, 9);
	record.has_timestamps = reply.has_timestamps = true;
	assert_int_equal(decide(&record, reply), TAKEOVER_CONTINUE);
	reply.echo = 60000;
	assert_int_equal(decide(&record, reply), TAKEOVER_DOUBTFUL);
	reply.has_data = true;
	assert_int_equal(decide(&record, reply), TAKEOVER_OTHER);
	reply.flags |= TCP_SEGMENT_RST;
	assert_int_equal(decide(&record, reply), TAKEOVER_CLOSED);
}

static void a_client_holds_nothing_beyond_its_window(void **state)
{
	(void)state;
	struct takeover_record record = record_of(0, GIB, 5);
	struct tcp_segment reply = reply_at(&record, 9);
	struct takeover_resume resume;

	reply.sacked_bytes = INT32_MAX;
	assert_int_equal(takeover_record_decide(&record, &reply, 0, &resume), TAKEOVER_CONTINUE);
	assert_int_equal(resume.held, 9 + (100 << 7));
}

static void an_ended_or_superseded_download_does_not_return(void **state)
{
	(void)state;
	struct takeover_record old = record_of(0, GIB, 5), stored = old, next = old;

	stored.position = 500;
	next.generation = 1;
	assert_true(takeover_record_merge(&stored, &next, true));
	assert_int_equal(stored.position, 500);
	old.position = next.position = 900;
	assert_false(takeover_record_merge(&stored, &old, true));
	stored.is_ended = true;
	assert_false(takeover_record_merge(&stored, &next, true));
	old.id++;
	assert_false(takeover_record_merge(&stored, &old, false));
	assert_true(takeover_record_merge(&stored, &old, true));
}

/* ---- one sender and its peers, on a network that loses and delays messages */

struct world {
	uint64_t seed, client; /* the client's true position */
	int64_t now_ms;
	struct takeover owner;
	struct takeover_sender sender;
	struct takeover_entry entry;
	struct takeover_record stored[PEERS], delayed[PEERS];
	bool is_cut[PEERS];
	unsigned continued, refused;
};

static void exchange(struct world *world, unsigned peer)
{
	struct takeover_record *stored = &world->stored[peer], record;
	struct takeover_message message;
	int64_t echo_ms = world->now_ms - (int64_t)below(&world->seed, 500);

	world->is_cut[peer] ^= below(&world->seed, 300) == 0;
	if (below(&world->seed, 200) == 0)
		takeover_record_merge(stored, &world->delayed[peer], true);
	if (below(&world->seed, 200) == 0) {
		record = world->stored[(peer + 1) % PEERS];
		record.is_relayed = true;
		takeover_record_merge(stored, &record, false);
	}
	if (world->is_cut[peer])
		return;
	world->owner.peer[peer].connected_until_ms = world->now_ms + 1;
	takeover_message_encode(&world->entry.record, NULL, world->now_ms, &message);
	assert_true(takeover_message_decode(&message.message, echo_ms, &record));
	if (below(&world->seed, 3) == 0) {
		world->delayed[peer] = record;
		return;
	}
	takeover_record_merge(stored, &record, true);
	if (below(&world->seed, 3) != 0)
		world->entry.limit[peer] = stored->position + TAKEOVER_LEAD_BYTES;
}

/* What would this peer do if it got the address now? */
static void check(struct world *world, unsigned peer)
{
	struct tcp_segment reply = reply_at(&world->entry.record, world->client);
	struct takeover_resume resume;

	if (takeover_record_decide(&world->stored[peer], &reply, world->now_ms, &resume) !=
		TAKEOVER_CONTINUE) {
		world->refused++;
		return;
	}
	world->continued++;
	assert_int_equal(resume.position, world->client);
}

static void run_download(struct world *world)
{
	struct takeover_record *record = &world->entry.record;
	uint64_t first = below(&world->seed, 9 * GIB);
	uint64_t step_bytes = (UINT64_C(1) << 20) << below(&world->seed, 10); /* to 86 Gbit/s */
	uint64_t bytes = step_bytes * (1 + below(&world->seed, 1000));

	*record = record_of(first, bytes, (uint32_t)below(&world->seed, UINT32_MAX));
	world->client = first;
	world->entry.sender = &world->sender;
	for (unsigned i = 0; i < PEERS; i++) {
		world->owner.peer[i] = (struct takeover_peer){.id = i + 1, .connected_until_ms = 1};
		world->stored[i] = world->delayed[i] = *record;
		world->entry.limit[i] = record->limit;
	}
	for (; world->client < record->end; world->now_ms += STEP_MS) {
		takeover_table_review(&world->owner, &world->entry, world->now_ms);
		uint64_t allowed = takeover_record_pace(record, world->client, STEP_MS);
		assert_in_range(allowed, world->client, record->end);
		assert_in_range(world->now_ms, 0, 10000000);
		record->position = world->client = MIN(world->client + step_bytes, allowed);
		record->seen_ms = world->now_ms;
		for (unsigned i = 0; i < PEERS; i++) {
			exchange(world, i);
			check(world, i);
		}
	}
}

static void no_history_leads_to_a_wrong_position(void **state)
{
	(void)state;
	unsigned continued = 0, refused = 0;

	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct world world = {.seed = seed};
		run_download(&world);
		continued += world.continued;
		refused += world.refused;
	}
	assert_true(refused > 0 && continued > refused);
}

static void a_silent_peer_slows_a_download_but_does_not_stop_it(void **state)
{
	(void)state;
	struct takeover_record record = record_of(0, 50 * GIB, 5);
	uint64_t at = 0;

	for (unsigned ms = 0; ms <= TAKEOVER_PROMISE_MS + TAKEOVER_CONNECTED_MS; ms += STEP_MS) {
		uint64_t next = takeover_record_pace(&record, at, STEP_MS);
		assert_in_range(next, at + 1, record.limit);
		at = next;
	}
}

static void a_peer_that_was_silent_from_the_start_slows_nothing(void **state)
{
	(void)state;
	struct takeover owner = {.peer[0] = {.id = 1, .connected_until_ms = 1000}};
	struct takeover_sender sender = {0};
	struct takeover_entry entry = {.record = record_of(0, 50 * GIB, 5), .sender = &sender};

	entry.record.position = GIB;
	entry.attached_ms = 999;
	takeover_table_review(&owner, &entry, 2000);
	assert_int_equal(sender.limit, TAKEOVER_LEAD_BYTES);
	entry.attached_ms = 1001;
	takeover_table_review(&owner, &entry, 2000);
	assert_int_equal(sender.limit, GIB + TAKEOVER_LEAD_BYTES);
}

static void a_record_is_doubted_after_a_third_node_could_have_had_its_address(void **state)
{
	(void)state;
	struct takeover_record record = record_of(0, GIB, 5);
	struct takeover heir = {.peer = {{.id = 1}, {.id = 2}}, .slot_ip[3] = record.ends.local_ip};
	struct replica_view view = {.member_count = 2,
		.member = {
			{.id = 1, .heard_ms_ago = 5000, .status.held_slots = 1u << 3}, {.id = 2}}};
	const struct {
		int64_t now_ms;
		uint32_t held_slots, silent_ms; /* of the third node */
		bool is_doubted;
	} steps[] = {
		{250, 1u << 2, 0, false}, /* it takes another address */
		{500, 1u << 3, 0, true},  /* and this one */
		{750, 1u << 3, 0, false}, /* the owner has renewed the record since */
		{1000, 0, 1000, true},    /* it is silent */
		{1250, 0, 0, false},      /* and back */
		{3000, 0, 0, true},       /* the heir has stalled */
	};

	record.owner = 1;
	for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
		int64_t seen_ms = heir.observed_ms;
		view.member[1].status.held_slots = steps[i].held_slots;
		view.member[1].heard_ms_ago = steps[i].silent_ms;
		takeover_owners_observe(&heir, &view, steps[i].now_ms);
		record.has_timestamps = false;
		assert_int_equal(takeover_owners_may_have_changed(&heir, &record, seen_ms),
			steps[i].is_doubted);
		record.has_timestamps = true;
		assert_false(takeover_owners_may_have_changed(&heir, &record, seen_ms));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_positions_within_the_body_are_continued),
		cmocka_unit_test(other_connections_and_requests_do_not_match),
		cmocka_unit_test(a_client_holds_nothing_beyond_its_window),
		cmocka_unit_test(an_ended_or_superseded_download_does_not_return),
		cmocka_unit_test(no_history_leads_to_a_wrong_position),
		cmocka_unit_test(a_silent_peer_slows_a_download_but_does_not_stop_it),
		cmocka_unit_test(a_peer_that_was_silent_from_the_start_slows_nothing),
		cmocka_unit_test(a_record_is_doubted_after_a_third_node_could_have_had_its_address),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
