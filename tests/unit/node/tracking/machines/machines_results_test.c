/* Results of one-time boots that reach the survivor of a real two-node cluster [P10]. */
#include "node/tracking/machines/machines.h"
#include "tests/unit/store/replica/support/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void count_reply(void *ctx)
{
	++*(unsigned *)ctx;
}

static uint64_t node_time_ms(void *replica)
{
	return replica_now_ms(replica);
}

static bool has_no_quorum(struct cluster *cluster, void *ctx)
{
	struct replica_view view;

	(void)ctx;
	replica_get_view(cluster->node[0].replica, &view);
	return !view.has_quorum;
}

static bool journal_is_past(struct cluster *cluster, void *number)
{
	return cluster->node[0].journal > *(uint64_t *)number;
}

static bool note_entry(void *is_empty, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	(void)key;
	(void)key_bytes;
	(void)value;
	(void)value_bytes;
	*(bool *)is_empty = false;
	return true;
}

static bool journal_is_empty(struct cluster *cluster, void *ctx)
{
	bool is_empty = true;

	(void)ctx;
	replica_journal_each(cluster->node[0].replica, note_entry, &is_empty);
	return is_empty;
}

/* The installer stops repeating a report that is acknowledged. If a power loss then took the result,
 * the machine's next boot would count as another try and erase the installed system. */
static void test_a_result_is_acknowledged_only_when_its_journal_entry_is_durable(void **state)
{
	struct cluster cluster;
	struct cluster_node *node = &cluster.node[0];
	struct content_outcome outcome = {0};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;
	const struct content_claim report = {.command = &command, .outcome = &outcome};
	struct events *events;
	struct machines *machines;
	char host[] = "n07";
	unsigned replies = 0;

	(void)state;
	cluster_open(&cluster);
	cluster_grow(&cluster, 2);
	cluster_wait_equal(&cluster);
	node_stop(&cluster.node[1]);
	cluster_wait(&cluster, has_no_quorum, NULL, "the survivor is isolated");
	const struct events_config events_config = {.loop = &cluster.loop,
		.node = node->name,
		.ctx = node->replica,
		.now_ms = node_time_ms};
	events = events_open(&events_config);
	const struct machines_config config = {.loop = &cluster.loop,
		.replica = node->replica,
		.kv = node->kv,
		.events = events,
		.self = node->id};
	machines = machines_open(&config);

	end.host = host;
	end.kind = PXE__BOOT_END_KIND__BOOT_END_OK;
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &end;
	uint64_t earlier = node->journal;
	machines_claim(machines, &report, count_reply, &replies);
	/* The service learns of a durable write only from this test. */
	cluster_wait(&cluster, journal_is_past, &earlier, "the result is written");
	assert_int_equal(replies, 0);
	machines_on_journal(machines, node->journal - 1);
	assert_int_equal(replies, 0);
	machines_on_journal(machines, node->journal);
	assert_int_equal(replies, 1);
	assert_int_equal(outcome.verdict, CONTENT_GRANTED);

	/* After a restart of the service, the result is still proposed when the quorum returns. */
	machines_close(machines);
	assert_false(journal_is_empty(&cluster, NULL));
	machines = machines_open(&config);
	node_start(&cluster.node[1], &cluster.loop, NULL);
	cluster_wait(&cluster, journal_is_empty, NULL, "the log has decided the result");

	machines_close(machines);
	events_close(events);
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(
		test_a_result_is_acknowledged_only_when_its_journal_entry_is_durable)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
