/* Machines of one subnet boot from three nodes, and prefer them in the order of their ids. */
#include "node/boot/steer/steer.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NODES       3u
#define NETWORK     0x0a000000u
#define EVENT(name) PXE__EVENT_KIND__EVENT_##name
#define STAGE(name) PXE__BOOT_STAGE__STAGE_##name

struct site {
	struct steer *steer;
	struct steer_node node[NODES];
	Pxe__BootStage blocked[NODES + 1]; /* by the node's id */
	uint64_t now_ms;
	uint32_t xid, arch;
	bool mounts;
};

static int set_up(void **state)
{
	static struct site site;
	site = (struct site){.steer = steer_new(), .now_ms = UINT64_C(1) << 40};
	for (unsigned i = 0; i < NODES; i++)
		site.node[i] = (struct steer_node){.id = i + 1, .incarnation = 1, .serves = true};
	steer_set_nodes(site.steer, site.node, NODES, site.now_ms);
	*state = &site;
	return 0;
}

static int tear_down(void **state)
{
	steer_free(((struct site *)*state)->steer);
	return 0;
}

static void post(struct site *site, uint8_t machine, Pxe__EventKind kind, uint64_t node,
	Pxe__BootStage stage)
{
	uint8_t ip[] = {10, 0, 0, machine};
	Pxe__Event event = PXE__EVENT__INIT;
	event.kind = kind;
	event.at_ms = ++site->now_ms;
	event.mac = (ProtobufCBinaryData){1, &machine};
	event.ip = (ProtobufCBinaryData){kind == EVENT(DHCP_PROXY) ? 0 : sizeof ip, ip};
	event.stage = event.boot_stage = stage;
	event.boot_node_id = node;
	event.xid = site->xid;
	event.arch = site->arch;
	steer_on_event(site->steer, &event,
		&(struct steer_context){.node = node,
			.network_ip = NETWORK,
			.loads_kernel = true,
			.mount_node = site->mounts ? node : 0});
}

/* Returns the node that it is offered. */
static uint64_t discover(struct site *site, uint8_t machine)
{
	size_t best = 0;
	site->now_ms += 1500;
	site->xid++;
	steer_set_nodes(site->steer, site->node, NODES, site->now_ms);
	steer_on_start(site->steer, &machine, 1, false, site->now_ms);
	struct steer_advice advice = steer_advise(site->steer, &machine, 1, NETWORK, site->now_ms);
	for (size_t i = 1; i < advice.count; i++)
		best = advice.node[i].penalty < advice.node[best].penalty ? i : best;
	return advice.node[best].id;
}

/* Returns the node that has sent the kernel, or 0. */
static uint64_t boot(struct site *site, uint8_t machine)
{
	uint64_t node = 0;
	for (Pxe__BootStage stage = STAGE(LOADER); stage <= STAGE(KERNEL); stage++) {
		if (stage != STAGE(KERNEL)) {
			node = discover(site, machine);
			post(site, machine, EVENT(DHCP_ACK), node, stage);
		}
		if (site->blocked[node] == stage)
			return 0;
		post(site, machine, EVENT(TFTP_DONE), node, stage);
	}
	return node;
}

static uint64_t accused(struct site *site)
{
	struct steer_finding found[MODEL_MEMBERS_MAX];
	return steer_findings(site->steer, site->now_ms, found) > 0 ? found[0].node : 0;
}

static void fail_and_come_back(struct site *site, uint8_t first)
{
	for (uint8_t machine = first; machine < first + STEER_MACHINES_NEEDED; machine++) {
		assert_int_equal(accused(site), 0);
		assert_int_equal(boot(site, machine), 0);
		assert_int_equal(boot(site, machine), 2);
	}
}

static void a_subnet_avoids_a_node_until_a_trial_succeeds(void **state)
{
	struct site *site = *state;
	for (Pxe__BootStage stage = STAGE(LOADER); stage <= STAGE(KERNEL); stage++) {
		site->blocked[1] = stage;
		fail_and_come_back(site, 1);
		assert_int_equal(boot(site, 10), 2);
		site->now_ms += 30000;
		assert_int_equal(boot(site, 11), 0);
		assert_int_equal(boot(site, 12), 2);
		site->now_ms += 120000;
		assert_int_equal(boot(site, 11), 2);
		site->now_ms += 30000;
		assert_int_equal(boot(site, 13), 2);
		assert_int_equal(accused(site), 1);
		site->blocked[1] = STAGE(NONE);
		site->now_ms += 30000;
		assert_int_equal(boot(site, 14), 1);
		assert_int_equal(accused(site), 0);
		site->now_ms += 3600000;
	}
}

static void one_machine_cannot_condemn_a_node(void **state)
{
	struct site *site = *state;
	site->blocked[1] = STAGE(LOADER);
	for (unsigned i = 0; i < 10; i++, site->now_ms += 600000) {
		assert_int_equal(boot(site, 1), 0);
		assert_int_equal(boot(site, 1), 2);
		assert_int_equal(accused(site), 0);
	}
}

static void machines_that_fail_everywhere_try_all_nodes_and_accuse_none(void **state)
{
	struct site *site = *state;
	for (unsigned round = 0; round < 2 * NODES; round++) {
		for (uint8_t machine = 1; machine < 10; machine++) {
			assert_int_equal(discover(site, machine), round % NODES + 1);
			post(site, machine, EVENT(DHCP_ACK), round % NODES + 1, STAGE(LOADER));
		}
	}
	for (uint8_t machine = 1; machine < 10; machine++) {
		assert_int_equal(boot(site, machine), 1);
		assert_int_equal(accused(site), 0);
	}
}

static void an_excused_node_is_avoided_but_not_accused(void **state)
{
	struct site *site = *state;
	site->blocked[1] = STAGE(LOADER);
	site->node[0].is_excused = true;
	fail_and_come_back(site, 1);
	assert_int_equal(accused(site), 0);
}

static void firmware_that_goes_on_to_another_protocol_accuses_nobody(void **state)
{
	struct site *site = *state;
	for (uint8_t machine = 1; machine < 10; machine++) {
		site->arch = 17;
		post(site, machine, EVENT(DHCP_ACK), discover(site, machine), STAGE(LOADER));
		site->arch = 8;
		assert_int_not_equal(boot(site, machine), 0);
		assert_int_equal(accused(site), 0);
	}
}

static void a_proxy_offer_counts_when_the_machine_has_an_address(void **state)
{
	struct site *site = *state;
	post(site, 1, EVENT(DHCP_PROXY), 1, STAGE(LOADER));
	assert_int_equal(discover(site, 1), 1);
	post(site, 1, EVENT(DHCP_OBSERVED), 3, STAGE(NONE));
	assert_int_equal(discover(site, 1), 2);
}

static void late_replies_and_a_place_in_the_queue_are_no_failures(void **state)
{
	struct site *site = *state;
	post(site, 1, EVENT(TFTP_DONE), 1, STAGE(LOADER));
	post(site, 1, EVENT(DHCP_ACK), 1, STAGE(LOADER));
	site->now_ms += 500;
	post(site, 1, EVENT(DHCP_ACK), 1, STAGE(LOADER));
	assert_int_equal(discover(site, 1), 1);
	post(site, 1, EVENT(DHCP_ACK), 1, STAGE(SCRIPT));
	post(site, 1, EVENT(QUEUED), 1, STAGE(NONE));
	assert_int_equal(discover(site, 1), 1);
}

static void the_second_try_may_come_a_day_later(void **state)
{
	struct site *site = *state;
	site->blocked[1] = STAGE(LOADER);
	assert_int_equal(boot(site, 1), 0);
	site->now_ms += 86400000;
	assert_int_equal(boot(site, 1), 2);
}

static void a_download_that_breaks_off_after_the_kernel_moves_only_its_machine(void **state)
{
	struct site *site = *state;
	for (uint8_t machine = 1; machine < 10; machine++) {
		assert_int_equal(boot(site, machine), 1);
		post(site, machine, EVENT(HTTP_START), 1, STAGE(FILE));
		post(site, machine, EVENT(HTTP_DONE), 1, STAGE(FILE));
		assert_int_equal(boot(site, machine), 1);
		post(site, machine, EVENT(HTTP_START), 1, STAGE(FILE));
		assert_int_equal(boot(site, machine), 2);
		assert_int_equal(accused(site), 0);
	}
}

static void machines_that_mount_only_elsewhere_accuse_the_node(void **state)
{
	struct site *site = *state;
	site->mounts = true;
	for (uint8_t machine = 1; machine <= STEER_MACHINES_NEEDED; machine++) {
		assert_int_equal(accused(site), 0);
		for (unsigned try = 0; try < 3; try++, site->now_ms += 4000) {
			assert_int_equal(boot(site, machine), try == 0 ? 1 : 2);
			if (try > 0)
				steer_on_mount(site->steer, &machine, 1, 0, site->now_ms - 1900);
		}
	}
	assert_int_equal(accused(site), 1);
}

static void machines_that_are_reset_together_accuse_no_node(void **state)
{
	struct site *site = *state;
	for (uint8_t machine = 1; machine < 10; machine++)
		post(site, machine, EVENT(DHCP_ACK), discover(site, machine), STAGE(LOADER));
	site->now_ms += 300000;
	for (uint8_t machine = 1; machine < 10; machine++)
		assert_int_equal(boot(site, machine), 2);
	assert_int_equal(accused(site), 0);
}

static void scripts_that_fall_back_together_accuse_the_node(void **state)
{
	struct site *site = *state;
	site->blocked[1] = STAGE(KERNEL);
	site->node[0].owns_address = true;
	for (uint8_t machine = 1; machine <= STEER_MACHINES_NEEDED; machine++)
		assert_int_equal(boot(site, machine), 0);
	site->now_ms += 4000; /* the script's timeout */
	for (uint8_t machine = 1; machine <= STEER_MACHINES_NEEDED; machine++)
		post(site, machine, EVENT(HTTP_DONE), 2, STAGE(KERNEL));
	assert_int_equal(accused(site), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_subnet_avoids_a_node_until_a_trial_succeeds),
		TEST(the_second_try_may_come_a_day_later),
		TEST(a_download_that_breaks_off_after_the_kernel_moves_only_its_machine),
		TEST(machines_that_mount_only_elsewhere_accuse_the_node),
		TEST(machines_that_are_reset_together_accuse_no_node),
		TEST(scripts_that_fall_back_together_accuse_the_node),
		TEST(one_machine_cannot_condemn_a_node),
		TEST(machines_that_fail_everywhere_try_all_nodes_and_accuse_none),
		TEST(an_excused_node_is_avoided_but_not_accused),
		TEST(firmware_that_goes_on_to_another_protocol_accuses_nobody),
		TEST(a_proxy_offer_counts_when_the_machine_has_an_address),
		TEST(late_replies_and_a_place_in_the_queue_are_no_failures),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
