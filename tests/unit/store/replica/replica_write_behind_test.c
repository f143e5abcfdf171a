/* When the applied state follows the log to the disk. The test moves the node's clock. */
#include "store/replica/replica_impl.h"
#include "tests/unit/store/replica/support/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static uint64_t stopped_ms; /* 0: the clock runs */

static uint64_t now_boot_ms(void *ctx)
{
	return stopped_ms != 0 ? stopped_ms : replica_env_system()->now_boot_ms(ctx);
}

static bool is_stored(struct cluster *cluster, void *ctx)
{
	const uint64_t *index = ctx;
	return replica_disk_served(cluster->node[0].replica) >= *index;
}

static bool has_nothing_to_write(struct cluster *cluster, void *ctx)
{
	const struct replica *r = cluster->node[0].replica;
	(void)ctx;
	stopped_ms += r->behind.waits ? REPLICA_BEHIND_MS : 0;
	return !r->behind.waits;
}

static uint64_t commit_lease(struct cluster *cluster, uint32_t number)
{
	cluster_must_bind(cluster, &cluster->node[0], number);
	return cluster->node[0].replica->applied.index;
}

static void state_shares_the_transaction_of_an_entry_or_is_written_when_due(void **state)
{
	struct replica_env env = *replica_env_system();
	struct cluster cluster;
	(void)state;
	env.now_boot_ms = now_boot_ms;
	cluster_open(&cluster);
	node_stop(&cluster.node[0]);
	cluster.node[0].env = &env;
	cluster_restart(&cluster, 0);
	(void)commit_lease(&cluster, 1);
	stopped_ms = now_boot_ms(env.ctx);
	cluster_wait(&cluster, has_nothing_to_write, NULL, "the state is written");

	uint64_t index = commit_lease(&cluster, 2);
	stopped_ms += REPLICA_BEHIND_JOIN_MS - 1;
	(void)commit_lease(&cluster, 3);
	assert_false(is_stored(&cluster, &index));

	stopped_ms++;
	uint64_t last = commit_lease(&cluster, 4);
	assert_true(is_stored(&cluster, &index));
	assert_false(is_stored(&cluster, &last));

	stopped_ms += REPLICA_BEHIND_MS;
	cluster_wait(&cluster, is_stored, &last, "the state is written without a further entry");
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(state_shares_the_transaction_of_an_entry_or_is_written_when_due),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
