/* First OFFERs: each is committed before it leaves, and its address was probed in advance. */
#include "node/lease/dhcp/tables/dhcp_preprobe.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

#define NODES      3
#define POOL_FIRST IP(10, 0, 0, 100)
#define POOL_IPS   100u

struct cluster {
	struct rig node[NODES];
	uint64_t ticket[DHCP_PREPROBE_MAX]; /* of the first node's pre-probes, in order */
	size_t probe_count;
	unsigned machine_count;
};

static int setup(void **state)
{
	struct cluster *cluster = calloc(1, sizeof *cluster);
	assert_non_null(cluster);
	rig_init(&cluster->node[0]);
	rig_join(&cluster->node[0], 2);
	rig_join(&cluster->node[0], 3);
	for (size_t i = 1; i < NODES; i++)
		rig_init_peer(&cluster->node[i], &cluster->node[0], i + 1);
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	struct cluster *cluster = *state;
	for (size_t i = NODES; i > 0; i--)
		rig_fini(&cluster->node[i - 1]);
	free(cluster);
	return 0;
}

static void discover(struct rig *rig, unsigned client, uint16_t secs)
{
	rig_send(rig,
		&(struct ask){
			.type = DHCP4_DISCOVER, .client = client, .xid = client, .secs = secs});
}

/* The address that the client is offered, with no further probe. */
static uint32_t offer(struct rig *rig, unsigned client, uint16_t secs)
{
	discover(rig, client, secs);
	assert_false(rig->effects.has_reply);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(rig, DHCP4_OFFER);
	return rig->reply.header.yiaddr;
}

/* ---- an OFFER is a promise [P4] */

/* UEFI starts with secs=0 and iPXE with secs=4. Both wait for seconds before they take an offer. */
static void a_whole_pool_is_offered_before_any_request_and_each_is_acknowledged(void **state)
{
	struct cluster *cluster = *state;
	uint32_t offered[POOL_IPS];
	for (unsigned i = 0; i < POOL_IPS; i++)
		offered[i] = offer(&cluster->node[i % NODES], i + 1, i % 2 == 0 ? 0 : 4);
	for (unsigned i = 0; i < POOL_IPS; i++) {
		struct rig *other = &cluster->node[(i + 1) % NODES];
		assert_true(rig_ask(other, &(struct ask){.type = DHCP4_REQUEST,
						   .client = i + 1,
						   .requested = offered[i],
						   .server = RIG_SERVER_IP}));
		rig_expect_reply(other, DHCP4_ACK);
	}
}

static void a_restarted_node_gives_away_no_address_that_it_offered(void **state)
{
	struct cluster *cluster = *state;
	struct rig restarted;
	uint32_t ip = offer(&cluster->node[0], 1, 0);
	rig_init_peer(&restarted, &cluster->node[0], 1);
	assert_int_not_equal(offer(&restarted, 2, 0), ip);
	assert_true(rig_ask(
		&restarted, &(struct ask){.type = DHCP4_DISCOVER, .client = 3, .requested = ip}));
	assert_int_not_equal(restarted.reply.header.yiaddr, ip);
	rig_fini(&restarted);
}

/* ---- pre-probes */

/* The first node sends as many as it wants; none has a result yet. */
static struct rig *send_due_preprobes(struct cluster *cluster)
{
	struct rig *rig = &cluster->node[0];
	rig->keeps_probes = true;
	cluster->probe_count = 0;
	while (dhcp_engine_preprobe(rig->engine, &rig->view, &rig->effects)) {
		assert_true(cluster->probe_count < DHCP_PREPROBE_MAX);
		cluster->ticket[cluster->probe_count++] = rig->effects.probe_ticket;
	}
	return rig;
}

/* New machines send their DISCOVERs to the first node, `gap_ms` apart. */
static void start_machines(struct cluster *cluster, unsigned count, uint64_t gap_ms)
{
	struct rig *rig = &cluster->node[0];
	rig->keeps_probes = false;
	for (unsigned i = 0; i < count; i++) {
		rig_pass(rig, gap_ms);
		(void)offer(rig, 1000 + cluster->machine_count++, 0);
	}
}

static struct rig *send_preprobes(struct cluster *cluster)
{
	start_machines(cluster, DHCP_PREPROBE_BURST, 0);
	return send_due_preprobes(cluster);
}

static void end_probe(struct rig *rig, uint64_t ticket, bool in_use)
{
	const struct dhcp_heard heard = {.asked = true, .in_use = in_use, .mac = {2}};
	dhcp_engine_on_probe(rig->engine, &rig->view, ticket, &heard, &rig->effects);
	rig_note_effects(rig);
}

static void end_preprobes_in_silence(struct cluster *cluster)
{
	assert_in_range(cluster->probe_count, 10, POOL_IPS - 1);
	for (size_t i = cluster->probe_count; i > 0; i--)
		end_probe(&cluster->node[0], cluster->ticket[i - 1], false);
}

static uint32_t probed_ip(const struct cluster *cluster, size_t index)
{
	return (uint32_t)cluster->ticket[index];
}

/* The client's address is probed before the OFFER. */
static void expect_own_probe(struct rig *rig)
{
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_probe);
}

static void an_idle_node_and_a_lone_machine_cause_no_preprobe(void **state)
{
	struct cluster *cluster = *state;
	(void)send_due_preprobes(cluster);
	assert_int_equal(cluster->probe_count, 0);
	for (unsigned i = 0; i < 3; i++) {
		start_machines(cluster, 1, 2 * DHCP_PREPROBE_PERIOD_MS);
		(void)send_due_preprobes(cluster);
		assert_int_equal(cluster->probe_count, 0);
	}
}

static void preprobes_are_in_proportion_to_the_new_machines(void **state)
{
	struct cluster *cluster = *state;
	start_machines(cluster, 5, 300);
	(void)send_due_preprobes(cluster);
	assert_int_equal(cluster->probe_count, 4);
}

static void a_silent_address_is_offered_without_another_probe(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_preprobes_in_silence(cluster);
	assert_int_equal(offer(rig, 1, 0), probed_ip(cluster, 0));
	assert_int_equal(offer(rig, 2, 4), probed_ip(cluster, 1));
}

static void an_address_that_answered_is_skipped_and_not_quarantined(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_probe(rig, cluster->ticket[0], true);
	rig_expect_silence(rig);
	end_preprobes_in_silence(cluster);
	assert_int_equal(offer(rig, 1, 0), probed_ip(cluster, 1));
}

static void arp_from_an_address_cancels_its_probe_before_and_after_the_result(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	dhcp_engine_on_arp(rig->engine, probed_ip(cluster, 0));
	end_preprobes_in_silence(cluster);
	dhcp_engine_on_arp(rig->engine, probed_ip(cluster, 1));
	assert_int_equal(offer(rig, 1, 0), probed_ip(cluster, 2));
}

static void arp_during_the_commit_makes_the_offer_wait_for_a_new_probe(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_preprobes_in_silence(cluster);
	discover(rig, 1, 0);
	dhcp_engine_on_arp(rig->engine, probed_ip(cluster, 0));
	expect_own_probe(rig);
}

static void arp_after_an_offer_makes_its_repetition_wait_for_a_new_probe(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_preprobes_in_silence(cluster);
	uint32_t ip = offer(rig, 1, 0);
	discover(rig, 1, 4);
	rig_expect_reply(rig, DHCP4_OFFER);
	dhcp_engine_on_arp(rig->engine, ip);
	discover(rig, 1, 8);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_probe);
}

static void an_unfinished_preprobe_does_not_count(void **state)
{
	struct rig *rig = send_preprobes(*state);
	discover(rig, 1, 0);
	expect_own_probe(rig);
}

static void an_address_that_another_node_took_meanwhile_is_skipped(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_preprobes_in_silence(cluster);
	assert_true(rig_ask(&cluster->node[1],
		&(struct ask){
			.type = DHCP4_DISCOVER, .client = 1, .requested = probed_ip(cluster, 0)}));
	assert_int_equal(offer(rig, 2, 0), probed_ip(cluster, 1));
}

static void a_result_expires_and_is_not_renewed(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = send_preprobes(cluster);
	end_preprobes_in_silence(cluster);
	rig_pass(rig, DHCP_PREPROBE_VALID_MS);
	assert_false(dhcp_engine_preprobe(rig->engine, &rig->view, &rig->effects));
	discover(rig, 1, 0);
	expect_own_probe(rig);
}

static void a_probe_that_cannot_be_sent_stops_the_others_until_the_next_machine(void **state)
{
	struct cluster *cluster = *state;
	struct rig *rig = &cluster->node[0];
	const struct dhcp_heard unsent = {.asked = false};
	start_machines(cluster, DHCP_PREPROBE_BURST, 0);
	assert_true(dhcp_engine_preprobe(rig->engine, &rig->view, &rig->effects));
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &unsent, &rig->effects);
	assert_false(dhcp_engine_preprobe(rig->engine, &rig->view, &rig->effects));
	start_machines(cluster, 1, 0);
	assert_true(dhcp_engine_preprobe(rig->engine, &rig->view, &rig->effects));
}

/* ---- stripes */

static void each_address_is_in_the_stripes_of_one_node(void **state)
{
	struct cluster *cluster = *state;
	const Pxe__Subnet *subnet = model_subnet(cluster->node[0].model, "lab");
	size_t found_by[POOL_IPS] = {0};
	for (size_t node = 1; node <= NODES; node++) {
		struct dhcp_stripes stripes = {.cursor = {0}};
		for (unsigned i = 0; i < POOL_IPS; i++) {
			uint32_t ip =
				dhcp_stripe_next(&stripes, &cluster->node[node - 1].view, subnet);
			if (ip == 0)
				break;
			assert_true(found_by[ip - POOL_FIRST] == 0 ||
				    found_by[ip - POOL_FIRST] == node);
			found_by[ip - POOL_FIRST] = node;
		}
	}
	for (unsigned i = 0; i < POOL_IPS; i++)
		assert_int_not_equal(found_by[i], 0);
}

/* ---- empty pools */

/* The second node lives and holds the whole pool in its reserve. */
static struct rig *empty_the_pool(struct cluster *cluster)
{
	struct rig *rig = &cluster->node[0];
	char subnet[] = "lab";
	Pxe__ReserveGive give = PXE__RESERVE_GIVE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	give.owner = 2;
	give.subnet = subnet;
	give.count = POOL_IPS;
	command.op_case = PXE__COMMAND__OP_RESERVE_GIVE;
	command.reserve_give = &give;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	rig->view.live[rig->view.live_count++] = 2;
	return rig;
}

static void share_network(struct rig *rig, const char *name, uint32_t network)
{
	char shared[] = "link";
	uint8_t network_ip[4];
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	msg_ip4_put(network, network_ip);
	subnet.name = (char *)(uintptr_t)name;
	subnet.network_ip = (ProtobufCBinaryData){4, network_ip};
	subnet.prefix_len = 24;
	subnet.shared_network = shared;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	rig_put(rig, &put);
}

static void tick(struct rig *rig, uint64_t after_ms)
{
	rig_pass(rig, after_ms);
	(void)dhcp_engine_tick(rig->engine, &rig->view, &rig->effects);
	rig_note_effects(rig);
}

static void a_discover_waits_for_addresses_that_a_live_node_is_to_return(void **state)
{
	struct rig *rig = empty_the_pool(*state);
	discover(rig, 1, 4);
	rig_expect_silence(rig);
	tick(rig, DHCP_RETRY_MS);
	rig_expect_silence(rig);
	rig_pool(rig, "more", "lab", IP(10, 0, 0, 200), IP(10, 0, 0, 200));
	tick(rig, DHCP_RETRY_MS);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(rig, DHCP4_OFFER);
}

static void the_wait_for_returns_ends_with_a_reported_refusal(void **state)
{
	struct rig *rig = empty_the_pool(*state);
	discover(rig, 1, 4);
	tick(rig, DHCP_WAIT_MS);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_POOL_FULL);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, NULL));
	assert_int_equal(dhcp_engine_waiting(rig->engine), 0);
}

static void a_discover_waits_for_returns_in_another_subnet_of_its_link(void **state)
{
	struct rig *rig = empty_the_pool(*state);
	share_network(rig, "lab", IP(10, 0, 0, 0));
	share_network(rig, "without-pool", IP(10, 0, 1, 0));
	rig->view.serve_ip = IP(10, 0, 1, 11);
	discover(rig, 1, 4);
	rig_expect_silence(rig);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 1);
}

static void a_discover_does_not_wait_for_a_dead_node(void **state)
{
	struct rig *rig = empty_the_pool(*state);
	rig->view.live_count = 1;
	discover(rig, 1, 4);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_POOL_FULL);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_whole_pool_is_offered_before_any_request_and_each_is_acknowledged),
		TEST(a_restarted_node_gives_away_no_address_that_it_offered),
		TEST(an_idle_node_and_a_lone_machine_cause_no_preprobe),
		TEST(preprobes_are_in_proportion_to_the_new_machines),
		TEST(a_silent_address_is_offered_without_another_probe),
		TEST(an_address_that_answered_is_skipped_and_not_quarantined),
		TEST(arp_from_an_address_cancels_its_probe_before_and_after_the_result),
		TEST(arp_during_the_commit_makes_the_offer_wait_for_a_new_probe),
		TEST(arp_after_an_offer_makes_its_repetition_wait_for_a_new_probe),
		TEST(an_unfinished_preprobe_does_not_count),
		TEST(an_address_that_another_node_took_meanwhile_is_skipped),
		TEST(a_result_expires_and_is_not_renewed),
		TEST(a_probe_that_cannot_be_sent_stops_the_others_until_the_next_machine),
		TEST(each_address_is_in_the_stripes_of_one_node),
		TEST(a_discover_waits_for_addresses_that_a_live_node_is_to_return),
		TEST(the_wait_for_returns_ends_with_a_reported_refusal),
		TEST(a_discover_waits_for_returns_in_another_subnet_of_its_link),
		TEST(a_discover_does_not_wait_for_a_dead_node),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
