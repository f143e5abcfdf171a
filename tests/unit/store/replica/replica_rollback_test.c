/* tests/unit/store/replica/replica_rollback_test.c: disks that go back in time, and machines with a copy of
 * another one's. */
#include "tests/unit/store/replica/support/cluster.h"

#include "store/replica/replica_impl.h"
#include "tests/unit/free_port.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* "cp -r" or "mv". */
static void run(const char *command, const char *from, const char *to)
{
	char line[400];
	snprintf(line, sizeof line, "%s '%s' '%s'", command, from, to);
	assert_int_equal(system(line), 0);
}

static void open_three(struct cluster *cluster)
{
	cluster_open(cluster);
	cluster_grow(cluster, 3);
	cluster_wait_leader(cluster);
	cluster_must_bind(cluster, &cluster->node[0], 1);
	cluster_wait_equal(cluster);
}

static struct cluster_node *follower(struct cluster *cluster)
{
	return cluster_leader(cluster) == &cluster->node[0] ? &cluster->node[1] : &cluster->node[0];
}

static bool is_silent(struct cluster *cluster, void *ctx)
{
	struct replica_view view;
	(void)cluster;
	replica_get_view(((struct cluster_node *)ctx)->replica, &view);
	return replica_is_suspended(&view);
}

static bool serves(struct cluster *cluster, void *ctx)
{
	return !is_silent(cluster, ctx);
}

static bool has_said_so(struct cluster *cluster, void *ctx)
{
	(void)cluster;
	return strcmp(((struct cluster_node *)ctx)->alarm,
		       "this node has all changes again and is serving") == 0;
}

static bool has_told_of_loss(struct cluster *cluster, void *ctx)
{
	(void)cluster;
	return strstr(((struct cluster_node *)ctx)->alarm, "the other nodes have lost change") !=
	       NULL;
}

static void a_disk_that_went_back_gets_what_it_lost(void **state)
{
	struct cluster cluster;
	char copy[160];
	(void)state;
	open_three(&cluster);
	struct cluster_node *node = follower(&cluster);
	snprintf(copy, sizeof copy, "%s/copy", cluster.root);
	node_stop(node);
	run("cp -r", node->directory, copy);
	cluster_restart(&cluster, (unsigned)(node - cluster.node));
	for (uint32_t i = 2; i < 40; i++)
		cluster_must_bind(&cluster, node, i);
	cluster_wait_equal(&cluster);
	node_stop(node);
	node_wipe(node);
	run("mv", copy, node->directory);
	node->alarm[0] = '\0';
	cluster_restart(&cluster, (unsigned)(node - cluster.node));
	cluster_wait_equal(&cluster);
	cluster_wait(&cluster, has_said_so, node, "the node to go on");
	assert_true(serves(&cluster, node));
	assert_int_equal(replica_disk_get_u64(node->kv, "torn"), 0);
	cluster_close(&cluster);
}

/* Those who know what is missing are off: R and B go on without it. Who comes back with it finds
 * itself alone, and must not serve what the others have given away since. */
static void who_has_what_the_others_lost_serves_nothing(void **state)
{
	struct cluster cluster;
	char copy[160];
	(void)state;
	open_three(&cluster);
	struct cluster_node *a = cluster_leader(&cluster), *r = follower(&cluster), *b = NULL;
	for (unsigned i = 0; i < 3; i++)
		if (&cluster.node[i] != a && &cluster.node[i] != r)
			b = &cluster.node[i];
	snprintf(copy, sizeof copy, "%s/copy", cluster.root);
	node_stop(b);
	node_stop(r);
	run("cp -r", r->directory, copy);
	cluster_restart(&cluster, (unsigned)(r - cluster.node));
	for (uint32_t i = 2; i < 20; i++)
		cluster_must_bind(&cluster, a, i);
	cluster_wait_equal(&cluster);
	node_stop(a);
	node_stop(r);
	node_wipe(r);
	run("mv", copy, r->directory);
	cluster_restart(&cluster, (unsigned)(r - cluster.node));
	cluster_restart(&cluster, (unsigned)(b - cluster.node));
	cluster_must_bind(&cluster, b, 30);
	/* R may have voted twice in one term, and only the states differ then. One term later: */
	node_stop(r);
	cluster_turn_for(&cluster, 1000);
	cluster_restart(&cluster, (unsigned)(r - cluster.node));
	for (uint32_t i = 31; i < 60; i++)
		cluster_must_bind(&cluster, b, i);
	cluster_restart(&cluster, (unsigned)(a - cluster.node));
	cluster_wait(&cluster, has_told_of_loss, a, "the node that knows more to say so");
	assert_true(is_silent(&cluster, a));
	cluster_must_bind(&cluster, b, 60);
	cluster_wait(&cluster, serves, b, "the others to serve on");
	/* After a restart neither. */
	node_stop(a);
	cluster_restart(&cluster, (unsigned)(a - cluster.node));
	assert_true(is_silent(&cluster, a));
	cluster_close(&cluster);
}

/* The copy has an address of its own: nobody calls it there. */
static void a_copy_of_a_machine_is_silent(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *node = follower(&cluster), copy = *node;
	node_stop(node);
	snprintf(copy.directory, sizeof copy.directory, "%s/copy", cluster.root);
	snprintf(copy.address, sizeof copy.address, "127.0.0.1:%u", free_port());
	run("cp -r", node->directory, copy.directory);
	cluster_restart(&cluster, (unsigned)(node - cluster.node));
	copy.alarm[0] = '\0';
	node_start(&copy, &cluster.loop, NULL);
	assert_true(is_silent(&cluster, &copy));
	cluster_turn_for(&cluster, 1500);
	assert_true(is_silent(&cluster, &copy));
	assert_non_null(strstr(copy.alarm, "--address 127.0.0.1:"));
	for (unsigned i = 0; i < cluster.count; i++)
		assert_true(serves(&cluster, &cluster.node[i]));
	cluster_must_bind(&cluster, node, 2);
	node_stop(&copy);
	cluster_close(&cluster);
}

/* Both have one address: those who call it reach the copy, and the first one hears that there is a
 * newer process. */
static void of_two_machines_with_one_address_the_newer_counts(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *node = follower(&cluster);
	struct replica *leader = cluster_leader(&cluster)->replica;
	struct replica_member *known = replica_find_member(leader, node->id);
	/* As the leader hears the copy: its own process is a later one. */
	uint64_t later = node->replica->proposals.incarnation + 1000;
	for (unsigned i = 0; i < 100 && strstr(node->alarm, "another server") == NULL; i++) {
		assert_false(replica_rollback_is_twin(leader, known, later));
		cluster_turn_for(&cluster, 50);
	}
	assert_true(is_silent(&cluster, node));
	assert_non_null(strstr(node->alarm, "another server runs as this node"));
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_disk_that_went_back_gets_what_it_lost),
		cmocka_unit_test(who_has_what_the_others_lost_serves_nothing),
		cmocka_unit_test(a_copy_of_a_machine_is_silent),
		cmocka_unit_test(of_two_machines_with_one_address_the_newer_counts),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
