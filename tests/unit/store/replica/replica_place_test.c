/* Service addresses: where the leader places them when members die, stop, drain and come back; what
 * the members tell each other of what they hold. */
#include "proto/msg/msg_ip.h"
#include "tests/unit/store/replica/support/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SERVICE_IP 0x0a020001u /* 10.2.0.1 and so on: in the subnet, in no pool */
#define GROWN_MS   10100       /* so old, a process was there all the time */

/* ---- what the daemon does: it says what it can and holds */

struct word {
	bool can_hold, stopping, behind;
	uint32_t busy, held_slots;
};

static void say(struct cluster_node *node, struct word word)
{
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	uint8_t mac[6] = {2, 0, 0, 0, 0, (uint8_t)node->id};
	status.version = (char *)"1.0";
	status.serving = !word.stopping;
	status.can_hold = word.can_hold;
	status.stopping = word.stopping;
	status.behind = word.behind;
	status.busy = word.busy;
	status.held_slots = word.held_slots;
	status.link_mac = (ProtobufCBinaryData){sizeof mac, mac};
	replica_set_status(node->replica, &status);
}

static void all_can(struct cluster *cluster)
{
	for (unsigned i = 0; i < cluster->count; i++)
		if (cluster->node[i].running)
			say(&cluster->node[i], (struct word){.can_hold = true});
}

static void configure(struct cluster *cluster, unsigned count)
{
	uint8_t bytes[MODEL_SERVICE_MAX][4];
	ProtobufCBinaryData ips[MODEL_SERVICE_MAX];
	struct cluster_node *leader = cluster_leader(cluster);
	Pxe__Settings settings = *model_settings(replica_model(leader->replica));
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	for (unsigned i = 0; i < count; i++) {
		msg_ip4_put(SERVICE_IP + i, bytes[i]);
		ips[i] = (ProtobufCBinaryData){4, bytes[i]};
	}
	settings.service_ip = ips;
	settings.n_service_ip = count;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	cluster_must(cluster, leader, &command);
}

/* A cluster of `count` nodes that can all hold addresses. */
static void open_cluster(struct cluster *cluster, unsigned count)
{
	cluster_open(cluster);
	cluster_grow(cluster, count);
	all_can(cluster);
	cluster_wait_leader(cluster);
}

static const Pxe__Place *place_at(const struct cluster_node *node, unsigned n)
{
	uint8_t ip[4];
	msg_ip4_put(SERVICE_IP + n, ip);
	return model_place(replica_model(node->replica), ip, sizeof ip);
}

static struct cluster_node *a_running(struct cluster *cluster)
{
	for (unsigned i = 0; i < cluster->count; i++)
		if (cluster->node[i].running)
			return &cluster->node[i];
	fail_msg("no node runs");
	return NULL;
}

static uint64_t holder_of(struct cluster *cluster, unsigned n)
{
	const Pxe__Place *place = place_at(a_running(cluster), n);
	return place == NULL ? 0 : place->holder;
}

static unsigned held_by(struct cluster *cluster, uint64_t id, unsigned count)
{
	unsigned has = 0;
	for (unsigned n = 0; n < count; n++)
		has += holder_of(cluster, n) == id;
	return has;
}

struct wanted {
	unsigned n;
	uint64_t id;    /* the holder is to be this one... */
	uint64_t but;   /* ...or, if 0, some, but not this one */
	bool is_nobody; /* ...or nobody */
};

static bool is_placed(struct cluster *cluster, void *ctx)
{
	const struct wanted *wanted = ctx;
	uint64_t holder = holder_of(cluster, wanted->n);
	if (wanted->is_nobody)
		return holder == 0;
	return wanted->id != 0 ? holder == wanted->id : holder != 0 && holder != wanted->but;
}

static void wait_not_at(struct cluster *cluster, unsigned n, uint64_t but)
{
	struct wanted wanted = {.n = n, .but = but};
	cluster_wait(cluster, is_placed, &wanted, "it is placed elsewhere");
}

/* As its holder does when it has the address alone. */
static void take(struct cluster *cluster, unsigned n)
{
	struct cluster_node *node = &cluster->node[holder_of(cluster, n) - 1];
	const Pxe__Place *place = place_at(node, n);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	uint8_t ip[4];
	msg_ip4_put(SERVICE_IP + n, ip);
	taken.ip = (ProtobufCBinaryData){sizeof ip, ip};
	taken.serial = place->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &taken;
	cluster_must(cluster, node, &command);
}

static void set_mode(struct cluster *cluster, const struct cluster_node *node, Pxe__MemberMode mode)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	set.name = (char *)node->name;
	set.mode = mode;
	command.op_case = PXE__COMMAND__OP_MEMBER_SET;
	command.member_set = &set;
	cluster_must(cluster, cluster_leader(cluster), &command);
}

static struct cluster_node *a_follower(struct cluster *cluster)
{
	cluster_wait_leader(cluster);
	for (unsigned i = 0; i < cluster->count; i++)
		if (cluster->node[i].running && &cluster->node[i] != cluster_leader(cluster))
			return &cluster->node[i];
	fail_msg("no follower runs");
	return NULL;
}

/* An address that this node holds, taken; the others can hold none until they say so again. */
static void give_all_to(struct cluster *cluster, struct cluster_node *node, unsigned count)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		if (cluster->node[i].running)
			say(&cluster->node[i],
				(struct word){.can_hold = &cluster->node[i] == node});
	}
	if (place_at(node, 0) == NULL)
		configure(cluster, count);
	for (unsigned n = 0; n < count; n++) {
		struct wanted wanted = {.n = n, .id = node->id};
		cluster_wait(cluster, is_placed, &wanted, "it is placed on the only one that can");
		cluster_wait_equal(cluster);
		take(cluster, n);
	}
	all_can(cluster);
	cluster_wait_equal(cluster);
}

/* ---- the leader's duty */

static bool has_some(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	return held_by(cluster, node->id, 3) > 0;
}

static void test_each_gets_its_share_and_a_dead_ones_goes_to_the_others(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	configure(&cluster, 3);
	for (unsigned n = 0; n < 3; n++)
		wait_not_at(&cluster, n, 0);
	cluster_wait_equal(&cluster);
	for (uint64_t id = 1; id <= 3; id++)
		assert_int_equal(held_by(&cluster, id, 3), 1);
	struct cluster_node *down = a_follower(&cluster);
	unsigned lost = 0;
	uint64_t before[3];
	for (unsigned n = 0; n < 3; n++) {
		before[n] = holder_of(&cluster, n);
		lost = before[n] == down->id ? n : lost;
		take(&cluster, n);
	}
	node_stop(down);
	wait_not_at(&cluster, lost, down->id);
	cluster_wait_equal(&cluster);
	const Pxe__Place *place = place_at(a_running(&cluster), lost);
	assert_false(place->taken);
	assert_int_equal(place->n_maybe, 1); /* the next holder reckons with it */
	assert_int_equal(place->maybe[0], down->id);
	for (unsigned n = 0; n < 3; n++)
		assert_true(n == lost || holder_of(&cluster, n) == before[n]);
	/* Back again, it gets its share in the end. */
	cluster_restart(&cluster, (unsigned)down->id - 1);
	say(down, (struct word){.can_hold = true});
	cluster_wait(&cluster, has_some, down, "it has its share again");
	for (uint64_t id = 1; id <= 3; id++)
		assert_int_equal(held_by(&cluster, id, 3), 1);
	cluster_close(&cluster);
}

static void test_the_next_leader_moves_what_the_last_one_had(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *leader = cluster_leader(&cluster);
	give_all_to(&cluster, leader, 2);
	uint64_t from_ms = cluster_now_ms();
	uint64_t id = holder_of(&cluster, 0);
	node_stop(&cluster.node[id - 1]);
	wait_not_at(&cluster, 0, id);
	wait_not_at(&cluster, 1, id);
	print_message("placed elsewhere %llu ms after the holder's end\n",
		(unsigned long long)(cluster_now_ms() - from_ms));
	cluster_wait_equal(&cluster);
	assert_int_not_equal(holder_of(&cluster, 0), holder_of(&cluster, 1)); /* they spread */
	cluster_close(&cluster);
}

static void test_one_that_drains_keeps_its_address_while_it_is_busy(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	say(node, (struct word){.can_hold = true, .busy = 1});
	cluster_turn_for(&cluster, 300);
	set_mode(&cluster, node, PXE__MEMBER_MODE__MEMBER_MODE_DRAIN);
	cluster_turn_for(&cluster, 1000);
	assert_int_equal(holder_of(&cluster, 0), node->id);
	say(node, (struct word){.can_hold = true});
	wait_not_at(&cluster, 0, node->id);
	cluster_close(&cluster);
}

static void test_one_that_drains_and_is_busy_for_ever_loses_it_in_the_end(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	say(node, (struct word){.can_hold = true, .busy = 1});
	set_mode(&cluster, node, PXE__MEMBER_MODE__MEMBER_MODE_DRAIN);
	wait_not_at(&cluster, 0, node->id);
	/* And again, after it had stayed: it has its time once more. */
	set_mode(&cluster, node, PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN);
	give_all_to(&cluster, node, 1);
	say(node, (struct word){.can_hold = true, .busy = 1});
	cluster_turn_for(&cluster, 300);
	set_mode(&cluster, node, PXE__MEMBER_MODE__MEMBER_MODE_DRAIN);
	cluster_turn_for(&cluster, 1000);
	assert_int_equal(holder_of(&cluster, 0), node->id);
	cluster_close(&cluster);
}

static void test_one_that_stops_or_loses_its_link_gives_its_addresses_away(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	say(node, (struct word){.can_hold = true, .stopping = true});
	wait_not_at(&cluster, 0, node->id);
	all_can(&cluster);
	give_all_to(&cluster, node, 1);
	say(node, (struct word){.can_hold = false});
	wait_not_at(&cluster, 0, node->id);
	/* Nobody can: nobody has it; until somebody can. */
	for (unsigned i = 0; i < 3; i++)
		say(&cluster.node[i], (struct word){.can_hold = false});
	struct wanted nobody = {.is_nobody = true}, back = {.id = node->id};
	cluster_wait(&cluster, is_placed, &nobody, "nobody has it");
	say(node, (struct word){.can_hold = true});
	cluster_wait(&cluster, is_placed, &back, "somebody can again");
	cluster_close(&cluster);
}

/* The one node that does not drain can hold none any more. */
static void test_one_that_drains_has_them_again_when_nobody_else_can(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 2);
	struct cluster_node *drained = a_follower(&cluster);
	struct cluster_node *other = &cluster.node[drained == &cluster.node[0]];
	give_all_to(&cluster, drained, 1);
	set_mode(&cluster, drained, PXE__MEMBER_MODE__MEMBER_MODE_DRAIN);
	wait_not_at(&cluster, 0, drained->id);
	say(other, (struct word){.can_hold = false});
	struct wanted back = {.id = drained->id}, away = {.id = other->id},
		      nobody = {.is_nobody = true};
	cluster_wait(&cluster, is_placed, &back, "who drains has it, as nobody else can");
	/* When somebody can, it ends what its clients are about. */
	say(drained, (struct word){.can_hold = true, .busy = 1});
	cluster_turn_for(&cluster, 500);
	say(other, (struct word){.can_hold = true});
	cluster_turn_for(&cluster, 1000);
	assert_int_equal(holder_of(&cluster, 0), drained->id);
	say(drained, (struct word){.can_hold = true});
	cluster_wait(&cluster, is_placed, &away, "the other one has it again");
	/* Who stops takes none. */
	say(drained, (struct word){.can_hold = true, .stopping = true});
	say(other, (struct word){.can_hold = false});
	cluster_wait(&cluster, is_placed, &nobody, "nobody has it");
	cluster_close(&cluster);
}

static void test_one_that_can_renew_none_loses_them_to_one_that_can(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	uint64_t serial = place_at(node, 0)->serial;
	for (unsigned i = 0; i < 3; i++)
		say(&cluster.node[i], (struct word){.can_hold = true, .behind = true});
	cluster_turn_for(&cluster, 3000); /* nobody is better off */
	assert_int_equal(holder_of(&cluster, 0), node->id);
	assert_int_equal(place_at(node, 0)->serial, serial);
	all_can(&cluster);
	cluster_turn_for(&cluster, 300);
	say(node, (struct word){.can_hold = true, .behind = true});
	wait_not_at(&cluster, 0, node->id);
	cluster_close(&cluster);
}

/* At the first node, which hears all along. */
static bool is_moved_from(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *was = ctx;
	const Pxe__Place *place = place_at(&cluster->node[0], 0);
	return place->holder != 0 && place->holder != was->id;
}

/* Its link is broken in one direction: the others hear it say that it can, and it renews nothing.
 */
static void test_one_that_is_heard_and_does_not_hear_loses_its_addresses(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *deaf =
		&cluster.node[cluster_leader(&cluster) == &cluster.node[2] ? 1 : 2];
	give_all_to(&cluster, deaf, 1);
	assert_ptr_not_equal(cluster_leader(&cluster), deaf);
	for (unsigned id = 1; id <= 3; id++)
		deaf->cut[id] = true;
	cluster_wait(&cluster, is_moved_from, deaf, "one that hears has it");
	const Pxe__Place *place = place_at(&cluster.node[0], 0);
	assert_int_equal(place->n_maybe, 1);
	assert_int_equal(place->maybe[0], deaf->id);
	memset(deaf->cut, 0, sizeof deaf->cut);
	cluster_wait_equal(&cluster);
	cluster_close(&cluster);
}

/* The others were told of its transfers, its new process knows none of them. */
static void test_one_that_is_back_at_once_does_not_keep_its_addresses(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	cluster_turn_for(&cluster, GROWN_MS);
	node_stop(node);
	cluster_restart(&cluster, (unsigned)node->id - 1);
	say(node, (struct word){.can_hold = true});
	wait_not_at(&cluster, 0, node->id);
	cluster_close(&cluster);
}

static void test_all_that_begin_together_keep_what_they_had(void **state)
{
	struct cluster cluster;
	uint64_t before[3];
	(void)state;
	open_cluster(&cluster, 3);
	configure(&cluster, 3);
	for (unsigned n = 0; n < 3; n++)
		wait_not_at(&cluster, n, 0);
	cluster_wait_equal(&cluster);
	for (unsigned n = 0; n < 3; n++) {
		take(&cluster, n);
		before[n] = holder_of(&cluster, n);
	}
	cluster_wait_equal(&cluster);
	for (unsigned i = 0; i < 3; i++)
		node_stop(&cluster.node[i]);
	for (unsigned i = 0; i < 3; i++)
		cluster_restart(&cluster, i);
	all_can(&cluster);
	cluster_wait_leader(&cluster);
	cluster_turn_for(&cluster, 3000); /* and so it is when they are newborn no more */
	cluster_wait_equal(&cluster);
	for (unsigned n = 0; n < 3; n++)
		assert_int_equal(holder_of(&cluster, n), before[n]);
	cluster_close(&cluster);
}

/* Whom it never heard it does not take for dead at once. */
static void test_a_leader_that_has_just_begun_waits_for_the_others(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *away = a_follower(&cluster);
	give_all_to(&cluster, away, 1);
	for (unsigned i = 0; i < 3; i++)
		node_stop(&cluster.node[i]);
	uint64_t from_ms = cluster_now_ms();
	for (unsigned i = 0; i < 3; i++)
		if (&cluster.node[i] != away)
			cluster_restart(&cluster, i);
	all_can(&cluster);
	wait_not_at(&cluster, 0, away->id);
	uint64_t waited_ms = cluster_now_ms() - from_ms;
	assert_true(waited_ms >= 900); /* at least that: a second, and clocks' ticks */
	print_message("placed elsewhere %llu ms after it began\n", (unsigned long long)waited_ms);
	cluster_close(&cluster);
}

/* ---- what the members tell each other */

struct told {
	const struct cluster_node *observer;
	uint64_t id;
	uint32_t held_slots;
};

static const Pxe__PeerStatus *told_of(const struct told *told, struct replica_view *view)
{
	replica_get_view(told->observer->replica, view);
	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].id == told->id)
			return &view->member[i].status;
	return NULL;
}

static bool has_told(struct cluster *cluster, void *ctx)
{
	struct told *told = ctx;
	struct replica_view view;
	const Pxe__PeerStatus *status = told_of(told, &view);
	(void)cluster;
	return status != NULL && status->held_slots == told->held_slots;
}

/* "Up to this placement, and I hold these": the placement is the one that was known when that was
 * said, however much later it is told. */
static void test_what_is_held_is_told_with_the_placement_it_follows(void **state)
{
	struct cluster cluster;
	struct replica_view view;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster);
	give_all_to(&cluster, node, 1);
	const struct cluster_node *other = cluster_leader(&cluster);
	uint64_t serial = model_place_serial(replica_model(node->replica));
	say(node, (struct word){.can_hold = true, .held_slots = 1});
	struct told told = {other, node->id, 1};
	cluster_wait(&cluster, has_told, &told, "that it holds it");
	const Pxe__PeerStatus *status = told_of(&told, &view);
	assert_int_equal(status->place_serial, serial);
	assert_int_equal(status->link_mac.len, 6);
	assert_int_equal(status->link_mac.data[5], node->id);
	assert_string_equal(status->version, "1.0");
	set_mode(&cluster, node, PXE__MEMBER_MODE__MEMBER_MODE_DRAIN);
	wait_not_at(&cluster, 0, node->id);
	cluster_wait_equal(&cluster);
	assert_true(model_place_serial(replica_model(node->replica)) > serial);
	cluster_turn_for(&cluster, 500); /* statuses go round; its user has not looked yet */
	status = told_of(&told, &view);
	assert_int_equal(status->place_serial, serial);
	assert_int_equal(status->held_slots, 1);
	say(node, (struct word){.can_hold = true});
	told.held_slots = 0;
	cluster_wait(&cluster, has_told, &told, "that it is rid of it");
	status = told_of(&told, &view);
	assert_int_equal(status->place_serial, model_place_serial(replica_model(node->replica)));
	cluster_close(&cluster);
}

static uint64_t age_of(const struct cluster_node *node)
{
	struct replica_view view;
	replica_get_view(node->replica, &view);
	return view.fresh_age_ms;
}

static bool is_young(struct cluster *cluster, void *ctx)
{
	(void)cluster;
	return age_of(ctx) < 400;
}

static void test_how_old_a_nodes_knowledge_is(void **state)
{
	struct cluster cluster;
	(void)state;
	open_cluster(&cluster, 3);
	struct cluster_node *node = a_follower(&cluster), *leader = cluster_leader(&cluster);
	cluster_wait(&cluster, is_young, node, "a follower that hears its leader knows the newest");
	cluster_wait(&cluster, is_young, leader, "so does a leader that is followed");
	/* It grows with the time without contact, no less. */
	uint64_t cut_ms = cluster_now_ms();
	cluster_isolate(&cluster, node, true);
	cluster_turn_for(&cluster, 600);
	assert_in_range(age_of(node), 550, cluster_now_ms() - cut_ms + 1000);
	cluster_isolate(&cluster, node, false);
	cluster_wait(&cluster, is_young, node, "it hears the leader again");
	/* A leader that nobody follows any more does not take its own word for it. */
	cluster_wait_leader(&cluster);
	leader = cluster_leader(&cluster);
	cluster_isolate(&cluster, leader, true);
	cluster_turn_for(&cluster, 600);
	assert_true(age_of(leader) >= 550);
	cluster_isolate(&cluster, leader, false);
	/* Who has just started knows nothing. */
	node_stop(node);
	cluster_restart(&cluster, (unsigned)node->id - 1);
	assert_true(age_of(node) == UINT64_MAX);
	cluster_wait(&cluster, is_young, node, "it has heard the leader");
	cluster_close(&cluster);
}

/* ---- transfers, connections and readers */

static bool is_told(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *teller = ctx;
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct cluster_node *node = &cluster->node[i];
		if (node != teller &&
			(node->transfers == 0 || node->connections == 0 || node->readers == 0))
			return false;
	}
	return true;
}

struct one_transfer {
	Pxe__Transfer transfer, *list[REPLICA_TRANSFERS_MAX + 1];
	Pxe__Transfers message;
	uint8_t client_ip[16], local_ip[16], sha256[33], mac[17];
	uint8_t text[REPLICA_TRANSFER_TEXT_MAX + 1];
	char path[260];
};

static void fill(struct one_transfer *one)
{
	memset(one, 0, sizeof *one);
	pxe__transfers__init(&one->message);
	pxe__transfer__init(&one->transfer);
	memset(one->path, 'p', sizeof one->path - 1);
	one->path[256] = '\0';
	one->transfer.client_ip = (ProtobufCBinaryData){4, one->client_ip};
	one->transfer.local_ip = (ProtobufCBinaryData){4, one->local_ip};
	one->transfer.client_port = one->transfer.local_port = UINT16_MAX;
	one->transfer.sha256 = (ProtobufCBinaryData){32, one->sha256};
	one->transfer.mac = (ProtobufCBinaryData){16, one->mac};
	one->transfer.text = (ProtobufCBinaryData){REPLICA_TRANSFER_TEXT_MAX, one->text};
	one->transfer.path = one->path;
	for (unsigned i = 0; i <= REPLICA_TRANSFERS_MAX; i++)
		one->list[i] = &one->transfer;
	one->message.transfer = one->list;
	one->message.n_transfer = 1;
}

static void test_the_others_are_told_of_transfers_connections_and_readers(void **state)
{
	struct cluster cluster;
	struct one_transfer *one = malloc(sizeof *one);
	Pxe__Connections connections = PXE__CONNECTIONS__INIT;
	Pxe__Readers readers = PXE__READERS__INIT;
	uint8_t bytes[2 * REPLICA_CONNECTION_BYTES] = {10}, reader[REPLICA_READER_BYTES] = {10};
	(void)state;
	assert_non_null(one);
	open_cluster(&cluster, 3);
	fill(one);
	connections.ip4 = (ProtobufCBinaryData){sizeof bytes, bytes};
	replica_broadcast_transfers(cluster.node[1].replica, &one->message);
	replica_broadcast_connections(cluster.node[1].replica, &connections);
	readers.ip4 = (ProtobufCBinaryData){sizeof reader, reader};
	replica_broadcast_readers(cluster.node[1].replica, &readers);
	cluster_wait(&cluster, is_told, &cluster.node[1], "the others are told");
	assert_int_equal(cluster.node[0].told_by, 2);
	assert_int_equal(cluster.node[2].told_by, 2);
	assert_int_equal(cluster.node[1].transfers + cluster.node[1].connections, 0);
	assert_int_equal(cluster.node[1].readers, 0);
	cluster_close(&cluster);
	free(one);
}

static void give(struct cluster_node *node, const Pxe__Transfers *transfers)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	envelope.body_case = PXE__ENVELOPE__BODY_TRANSFERS;
	envelope.transfers = (Pxe__Transfers *)(uintptr_t)transfers;
	replica_on_message(node->replica, 2, &envelope);
}

/* One fault at a time in a transfer that is sound. */
static void spoil(struct one_transfer *one, unsigned fault)
{
	Pxe__Transfer *transfer = &one->transfer;
	switch (fault) {
	case 0: transfer->client_ip.len = 5; break;
	case 1: transfer->client_ip.len = 16; break; /* not of one kind with local_ip */
	case 2: transfer->client_port = 0; break;
	case 3: transfer->client_port = UINT16_MAX + 1; break;
	case 4: transfer->local_port = 0; break;
	case 5: transfer->local_port = UINT16_MAX + 1; break;
	case 6: transfer->sha256.len = 33; break;
	case 7: transfer->text.len = REPLICA_TRANSFER_TEXT_MAX + 1; break;
	case 8: transfer->mac.len = 17; break;
	case 9: one->path[256] = 'p'; break;
	case 10: transfer->host = one->path; break;
	case 11: transfer->profile = one->path; break;
	case 12: one->message.n_transfer = REPLICA_TRANSFERS_MAX + 1; break;
	default: fail(); break;
	}
}

static uint64_t dropped(const struct cluster_node *node)
{
	struct replica_view view;
	replica_get_view(node->replica, &view);
	return view.dropped;
}

static void test_readers_without_sense_are_dropped(void **state)
{
	struct cluster cluster;
	static uint8_t many[(REPLICA_READERS_MAX + 1) * REPLICA_READER_BYTES];
	static const size_t lengths[] = {1, REPLICA_READER_BYTES + 1, sizeof many,
		REPLICA_READERS_MAX * REPLICA_READER_BYTES};
	(void)state;
	cluster_open(&cluster);
	cluster_grow(&cluster, 2);
	struct cluster_node *node = &cluster.node[0];
	uint64_t before = dropped(node);
	for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
		Pxe__Readers readers = PXE__READERS__INIT;
		Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
		readers.ip4 = (ProtobufCBinaryData){lengths[i], many};
		envelope.body_case = PXE__ENVELOPE__BODY_READERS;
		envelope.readers = &readers;
		replica_on_message(node->replica, 2, &envelope);
	}
	assert_int_equal(dropped(node), before + 3);
	assert_int_equal(node->readers, 1);
	cluster_close(&cluster);
}

static void test_transfers_and_connections_without_sense_are_dropped(void **state)
{
	struct cluster cluster;
	struct one_transfer *one = malloc(sizeof *one);
	static uint8_t many[(REPLICA_CONNECTIONS_MAX + 1) * REPLICA_CONNECTION_BYTES];
	static const size_t lengths[] = {1, REPLICA_CONNECTION_BYTES + 1, sizeof many};
	(void)state;
	assert_non_null(one);
	cluster_open(&cluster);
	cluster_grow(&cluster, 2);
	struct cluster_node *node = &cluster.node[0];
	uint64_t before = dropped(node);
	for (unsigned fault = 0; fault <= 12; fault++) {
		fill(one);
		spoil(one, fault);
		give(node, &one->message);
		if (dropped(node) != before + fault + 1)
			fail_msg("taken: fault %u", fault);
	}
	for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
		Pxe__Connections connections = PXE__CONNECTIONS__INIT;
		Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
		connections.ip4 = (ProtobufCBinaryData){lengths[i], many};
		envelope.body_case = PXE__ENVELOPE__BODY_CONNECTIONS;
		envelope.connections = &connections;
		replica_on_message(node->replica, 2, &envelope);
	}
	assert_int_equal(dropped(node), before + 13 + 3);
	assert_int_equal(node->transfers + node->connections, 0);
	fill(one);
	one->message.n_transfer = REPLICA_TRANSFERS_MAX;
	give(node, &one->message);
	assert_int_equal(node->transfers, 1);
	assert_int_equal(dropped(node), before + 13 + 3);
	cluster_close(&cluster);
	free(one);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_gets_its_share_and_a_dead_ones_goes_to_the_others),
		cmocka_unit_test(test_the_next_leader_moves_what_the_last_one_had),
		cmocka_unit_test(test_one_that_drains_keeps_its_address_while_it_is_busy),
		cmocka_unit_test(test_one_that_drains_and_is_busy_for_ever_loses_it_in_the_end),
		cmocka_unit_test(test_one_that_stops_or_loses_its_link_gives_its_addresses_away),
		cmocka_unit_test(test_one_that_drains_has_them_again_when_nobody_else_can),
		cmocka_unit_test(test_one_that_can_renew_none_loses_them_to_one_that_can),
		cmocka_unit_test(test_one_that_is_heard_and_does_not_hear_loses_its_addresses),
		cmocka_unit_test(test_one_that_is_back_at_once_does_not_keep_its_addresses),
		cmocka_unit_test(test_all_that_begin_together_keep_what_they_had),
		cmocka_unit_test(test_a_leader_that_has_just_begun_waits_for_the_others),
		cmocka_unit_test(test_what_is_held_is_told_with_the_placement_it_follows),
		cmocka_unit_test(test_how_old_a_nodes_knowledge_is),
		cmocka_unit_test(test_the_others_are_told_of_transfers_connections_and_readers),
		cmocka_unit_test(test_transfers_and_connections_without_sense_are_dropped),
		cmocka_unit_test(test_readers_without_sense_are_dropped),
	};
	cmocka_set_test_filter(getenv("PXE_TEST_FILTER"));
	return cmocka_run_group_tests(tests, NULL, NULL);
}
