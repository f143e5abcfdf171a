/* The rules of healing whose violation shows only for milliseconds, which random runs rarely hit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "store/replica/replica_impl.h"
#include "tests/unit/store/replica/support/cluster.h"
#include <cmocka.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static void fail_on_fatal(void *ctx, const char *text)
{
	(void)ctx;
	fail_msg("%s", text);
}

/* Both nodes of a new pair are stopped, and the second one starts with an empty database. */
static struct replica *start_empty(struct cluster *cluster)
{
	struct cluster_node *node = &cluster->node[1];
	const struct kv_config config = {.loop = &cluster->loop,
		.directory = node->directory,
		.rescues = true,
		.on_fatal = fail_on_fatal};
	char error[256];
	struct kv *kv;

	cluster_open(cluster);
	cluster_grow(cluster, 2);
	replica_tick(node->replica);
	node_stop(node);
	node_stop(&cluster->node[0]);
	assert_int_equal(kv_open(&config, &kv, error, sizeof error), 0);
	kv_close(kv);
	node_start(node, &cluster->loop, NULL);
	return node->replica;
}

static void state_debt(struct replica *r, uint64_t echo)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;

	status.owed_echo = echo;
	status.owed_term = 5;
	status.owed_index = 40;
	envelope.body_case = PXE__ENVELOPE__BODY_STATUS;
	envelope.status = &status;
	replica_on_message(r, 1, &envelope);
}

static void only_a_reply_to_this_start_ends_the_silence(void **state)
{
	struct cluster cluster;
	struct replica *r = start_empty(&cluster);
	Pxe__PeerStatus own;

	(void)state;
	(void)replica_member_own_status(r, true, &own);
	state_debt(r, own.empty_nonce + 1);
	assert_int_equal(r->heal.stage, REPLICA_HEAL_EMPTY);
	state_debt(r, own.empty_nonce);
	assert_int_equal(r->raft.term, 5);
	assert_int_equal(r->raft.vote, 1);
	assert_int_equal(r->raft.owed, 40);
	cluster_close(&cluster);
}

static bool has_healed_in_silence(struct cluster *cluster, void *ctx)
{
	struct replica_view view;

	(void)cluster;
	replica_get_view(ctx, &view);
	if (!view.member[0].status.healing)
		return true;
	assert_true(replica_is_suspended(&view));
	assert_true(view.member[0].status.holds_results);
	assert_int_equal(view.member[0].status.settled_ms, 0);
	return false;
}

static void a_node_confirms_nothing_until_the_loss_of_its_journal_is_committed(void **state)
{
	struct cluster cluster;
	struct replica *r = start_empty(&cluster);

	(void)state;
	replica_journal_state(r, 0, UINT64_MAX);
	assert_false(has_healed_in_silence(&cluster, r));
	node_start(&cluster.node[0], &cluster.loop, NULL);
	cluster_wait(&cluster, has_healed_in_silence, r, "the node to heal");
	assert_true(model_settle_after_ms(r->model) > model_stamp_ms(r->model));
	cluster_close(&cluster);
}

/* In a child process. The record has a valid checksum, so only the digest can reveal it. */
static void scan_a_foreign_record(struct cluster *cluster)
{
	struct cluster_node *node = &cluster->node[0];
	uv_loop_t loop;

	if (setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0 || uv_loop_init(&loop) != 0)
		_exit(1);
	node_start(node, &loop, NULL);
	kv_state_put(node->kv, (const uint8_t *)"Hghost", 6, (const uint8_t *)"x", 1);
	const uint64_t ticket = replica_disk_submit(node->replica, true);

	while (kv_durable(node->kv) < ticket)
		(void)uv_run(&loop, UV_RUN_ONCE);
	node->replica->scan.due_ms = 1;
	while (replica_scan_count(node->replica) == 0)
		(void)uv_run(&loop, UV_RUN_ONCE);
	_exit(0);
}

static void a_scan_ends_the_process_if_the_records_do_not_match_their_digest(void **state)
{
	struct cluster cluster;
	char text[4096] = "";
	int ends[2], status;

	(void)state;
	cluster_open(&cluster);
	node_stop(&cluster.node[0]);
	assert_int_equal(pipe(ends), 0);
	const pid_t child = fork();

	assert_true(child >= 0);
	if (child == 0) {
		(void)dup2(ends[1], STDERR_FILENO);
		scan_a_foreign_record(&cluster);
	}
	close(ends[1]);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(read(ends[0], text, sizeof text - 1) >= 0);
	close(ends[0]);
	cluster_close(&cluster);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	assert_non_null(strstr(text, "its records do not match the stored digest"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_reply_to_this_start_ends_the_silence),
		cmocka_unit_test(
			a_node_confirms_nothing_until_the_loss_of_its_journal_is_committed),
		cmocka_unit_test(a_scan_ends_the_process_if_the_records_do_not_match_their_digest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
