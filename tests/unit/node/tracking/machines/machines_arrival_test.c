/* A node dates what a machine tells it, so that the log can match it to the right system [P10].
 * The cluster is one real node whose clock the tests advance; one test adds a second. */
#include "node/tracking/machines/machines_inventory.h"
#include "node/tracking/machines/machines_results.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state_level.h"
#include "tests/unit/store/replica/support/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char host_name[] = "n07", profile_name[] = "os";
static uint8_t host_mac[6] = {2, 0, 0, 0, 0, 7};

struct rig {
	struct cluster cluster;
	struct cluster_node *node;
	struct replica_env env;
	uint64_t skipped_ms; /* added to the replica's clocks, but not to the loop's */
	struct machines_config config;
	struct machines_results results;
};

static uint64_t now_boot_ms(void *ctx)
{
	return replica_env_system()->now_boot_ms(NULL) + ((struct rig *)ctx)->skipped_ms;
}

static uint64_t now_wall_ms(void *ctx)
{
	return replica_env_system()->now_wall_ms(NULL) + ((struct rig *)ctx)->skipped_ms;
}

static uint64_t node_time_ms(void *replica)
{
	return replica_now_ms(replica);
}

static void commit(struct rig *rig, Pxe__Command__OpCase op, void *message)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = op;
	command.offer = message; /* all members of the union are pointers */
	cluster_must(&rig->cluster, rig->node, &command);
}

static void declare_host_and_installer(struct rig *rig)
{
	ProtobufCBinaryData mac = {sizeof host_mac, host_mac};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile.kernel = profile.image = profile_name;
	profile.ends = PXE__ENDS__ENDS_REPORT;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	commit(rig, PXE__COMMAND__OP_PUT, &put);
	host.name = host_name;
	host.mac = &mac;
	host.n_mac = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	commit(rig, PXE__COMMAND__OP_PUT, &put);
}

static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);

	assert_non_null(rig);
	cluster_open(&rig->cluster);
	rig->env = *replica_env_system();
	rig->env.ctx = rig;
	rig->env.now_boot_ms = now_boot_ms;
	rig->env.now_wall_ms = now_wall_ms;
	rig->node = &rig->cluster.node[0];
	node_stop(rig->node);
	rig->node->env = &rig->env;
	cluster_restart(&rig->cluster, 0);
	cluster_wait_leader(&rig->cluster);
	declare_host_and_installer(rig);

	const struct events_config events_config = {.loop = &rig->cluster.loop,
		.node = rig->node->name,
		.ctx = rig->node->replica,
		.now_ms = node_time_ms};
	rig->config = (struct machines_config){.loop = &rig->cluster.loop,
		.replica = rig->node->replica,
		.kv = rig->node->kv,
		.self = rig->node->id};
	rig->config.events = events_open(&events_config);
	machines_results_init(&rig->results, &rig->config);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct rig *rig = *state;

	machines_results_fini(&rig->results);
	events_close(rig->config.events);
	cluster_close(&rig->cluster);
	free(rig);
	return 0;
}

static const Pxe__Once *once_of(const struct rig *rig)
{
	const Pxe__Once *once = model_once(replica_model(rig->node->replica), host_name);

	assert_non_null(once);
	return once;
}

static bool queue_is_empty(struct cluster *cluster, void *results)
{
	(void)cluster;
	return ((struct machines_results *)results)->count == 0;
}

/* Requires that one report is queued, and waits for the log's verdict on it. */
static void settle(struct rig *rig)
{
	assert_int_equal(rig->results.count, 1);
	cluster_wait(&rig->cluster, queue_is_empty, &rig->results, "the report is applied");
}

static Pxe__BootClaim claim_of_host(void)
{
	Pxe__BootClaim claim = PXE__BOOT_CLAIM__INIT;

	claim.host = host_name;
	claim.mac = (ProtobufCBinaryData){sizeof host_mac, host_mac};
	return claim;
}

static Pxe__BootEnd success_of_host(void)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.host = host_name;
	end.kind = PXE__BOOT_END_KIND__BOOT_END_OK;
	return end;
}

/* ---- results */

static void ignore_reply(void *ctx)
{
	(void)ctx;
}

static void ignore_outcome(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	(void)ctx;
	(void)outcome;
	(void)result;
}

static void report_success(struct rig *rig)
{
	Pxe__BootEnd end = success_of_host();
	Pxe__Command command = PXE__COMMAND__INIT;

	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &end;
	machines_results_report(
		&rig->results, &(struct content_claim){.command = &command}, ignore_reply, NULL);
}

/* Such a result is that of the system that ran before, although it follows the claim in the log. */
static void a_result_that_arrives_before_the_claim_is_committed_ends_nothing(void **state)
{
	struct rig *rig = *state;
	Pxe__BootOnce request = PXE__BOOT_ONCE__INIT;
	Pxe__BootClaim claim = claim_of_host();
	Pxe__Command command = PXE__COMMAND__INIT;

	request.host = host_name;
	request.profile = profile_name;
	commit(rig, PXE__COMMAND__OP_BOOT_ONCE, &request);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &claim;
	assert_int_equal(replica_propose(rig->node->replica, &command, CLUSTER_WAIT_MS,
				 ignore_outcome, NULL),
		REPLICA_APPLIED);
	report_success(rig);
	rig->skipped_ms += 100; /* Both commands get their time stamp in the loop's next turn. */
	settle(rig);
	assert_int_equal(once_of(rig)->state, PXE__ONCE_STATE__ONCE_CLAIMED);

	report_success(rig);
	settle(rig);
	assert_int_equal(once_of(rig)->state, PXE__ONCE_STATE__ONCE_DONE);
}

static bool has_no_quorum(struct cluster *cluster, void *ctx)
{
	struct replica_view view;

	(void)ctx;
	replica_get_view(cluster->node[0].replica, &view);
	return !view.has_quorum;
}

static bool retries_are_over(struct cluster *cluster, void *results)
{
	machines_results_tick(results);
	return queue_is_empty(cluster, results);
}

/* The survivor of a pair cannot tell whether the other node has committed the newest claim and served its
 * boot. Its state therefore does not show the try that a report without a token comes from. */
static void a_result_counts_for_a_claim_that_the_survivor_has_not_applied(void **state)
{
	struct rig *rig = *state;
	Pxe__BootOnce request = PXE__BOOT_ONCE__INIT;
	Pxe__BootClaim claim = claim_of_host();
	Pxe__Command command = PXE__COMMAND__INIT;

	cluster_grow(&rig->cluster, 2);
	request.host = host_name;
	request.profile = profile_name;
	commit(rig, PXE__COMMAND__OP_BOOT_ONCE, &request);
	cluster_wait_equal(&rig->cluster);
	node_stop(&rig->cluster.node[1]);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &claim;
	assert_int_equal(replica_propose(rig->node->replica, &command, CLUSTER_WAIT_MS,
				 ignore_outcome, NULL),
		REPLICA_APPLIED);
	cluster_wait(&rig->cluster, has_no_quorum, NULL, "the survivor is isolated");
	assert_int_equal(once_phase(once_of(rig)), ONCE_PHASE(ARMED));
	report_success(rig);
	node_start(&rig->cluster.node[1], &rig->cluster.loop, NULL);
	cluster_wait(&rig->cluster, retries_are_over, &rig->results, "the report is applied");
	assert_int_equal(once_phase(once_of(rig)), ONCE_PHASE(SUCCEEDED));
}

static void put_secret(struct rig *rig)
{
	static uint8_t key_box[80], box[MODEL_SECRET_SEAL_BYTES + 1];
	Pxe__VaultCopy copy = PXE__VAULT_COPY__INIT, *copies[] = {&copy};
	Pxe__VaultKey key = PXE__VAULT_KEY__INIT;
	Pxe__SecretPut put = PXE__SECRET_PUT__INIT;
	Pxe__Secret secret = PXE__SECRET__INIT;
	Pxe__Vault vault = PXE__VAULT__INIT;
	char name[] = "var/pw";

	copy.public_key =
		model_member(replica_model(rig->node->replica), rig->node->id)->public_key;
	copy.box = (ProtobufCBinaryData){sizeof key_box, key_box};
	vault.copies = copies;
	vault.n_copies = 1;
	vault.generation = secret.generation = 1;
	key.vault = &vault;
	commit(rig, PXE__COMMAND__OP_VAULT_KEY, &key);
	secret.name = name;
	secret.box = (ProtobufCBinaryData){sizeof box, box};
	put.secret = &secret;
	commit(rig, PXE__COMMAND__OP_SECRET_PUT, &put);
}

/* The host gets this address, and its profile ends with the system's request for it. */
static void claim_boot_with_secrets(struct rig *rig, ProtobufCBinaryData ip)
{
	char name[] = "answers", text[] = "{{secret.pw}}", *seed[] = {name};
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	Pxe__Host host = *model_host(replica_model(rig->node->replica), host_name);
	Pxe__BootOnce request = PXE__BOOT_ONCE__INIT;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__BootClaim claim = claim_of_host();
	Pxe__Put put = PXE__PUT__INIT;

	host.ip = claim.ip = ip;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	commit(rig, PXE__COMMAND__OP_PUT, &put);
	put_secret(rig);
	template.name = name;
	template.text = text;
	profile.name = profile.kernel = profile.image = profile_name;
	profile.templates = templates;
	profile.seed = seed;
	profile.n_templates = profile.n_seed = 1;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	commit(rig, PXE__COMMAND__OP_PUT, &put);
	request.host = host_name;
	request.profile = profile_name;
	commit(rig, PXE__COMMAND__OP_BOOT_ONCE, &request);
	commit(rig, PXE__COMMAND__OP_BOOT_CLAIM, &claim);
}

static void see_dhcp_request(struct rig *rig)
{
	struct event event = {
		.kind = PXE__EVENT_KIND__EVENT_SYSTEM_UP, .mac_bytes = sizeof host_mac};

	memcpy(event.mac, host_mac, sizeof host_mac);
	machines_results_on_event(
		&rig->results, &event, model_host(replica_model(rig->node->replica), host_name));
	rig->skipped_ms += 100; /* Commands get their time stamp in the loop's next turn. */
	cluster_wait(&rig->cluster, queue_is_empty, &rig->results, "any report is applied");
}

static void a_system_that_is_up_before_the_secrets_are_given_is_no_success(void **state)
{
	struct rig *rig = *state;
	uint8_t ip[4] = {10, 0, 0, 200};
	Pxe__BootGive give = PXE__BOOT_GIVE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	give.ip = (ProtobufCBinaryData){sizeof ip, ip};
	claim_boot_with_secrets(rig, give.ip);
	give.host = host_name;
	give.armed_ms = once_of(rig)->armed_ms;
	give.by = PXE__TRANSPORT__TRANSPORT_HTTP;
	command.op_case = PXE__COMMAND__OP_BOOT_GIVE;
	command.boot_give = &give;
	assert_int_equal(replica_propose(rig->node->replica, &command, CLUSTER_WAIT_MS,
				 ignore_outcome, NULL),
		REPLICA_APPLIED);
	see_dhcp_request(rig);
	assert_int_not_equal(once_of(rig)->given_ms, 0);
	assert_true(once_is_under_way(once_of(rig)));
	see_dhcp_request(rig);
	assert_int_equal(once_phase(once_of(rig)), ONCE_PHASE(SUCCEEDED));
}

/* ---- a root that the cluster serves */

static void arm_diskless(struct rig *rig)
{
	char args[] = "nfsroot={{root_server}}:/{{image}}";
	Pxe__BootOnce request = PXE__BOOT_ONCE__INIT;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile.kernel = profile.image = profile_name;
	profile.args = args;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	commit(rig, PXE__COMMAND__OP_PUT, &put);
	request.host = host_name;
	request.profile = profile_name;
	commit(rig, PXE__COMMAND__OP_BOOT_ONCE, &request);
}

static void see_nfs_read(struct rig *rig)
{
	struct event event = {
		.kind = PXE__EVENT_KIND__EVENT_NFS_READ, .mac_bytes = sizeof host_mac};

	memcpy(event.mac, host_mac, sizeof host_mac);
	machines_results_on_event(
		&rig->results, &event, model_host(replica_model(rig->node->replica), host_name));
}

/* The old system may read the same root while its host is armed. */
static void a_read_before_the_claim_ends_nothing(void **state)
{
	struct rig *rig = *state;
	Pxe__BootClaim claim = claim_of_host();
	Pxe__Command command = PXE__COMMAND__INIT;

	arm_diskless(rig);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &claim;
	assert_int_equal(replica_propose(rig->node->replica, &command, CLUSTER_WAIT_MS,
				 ignore_outcome, NULL),
		REPLICA_APPLIED);
	see_nfs_read(rig);
	rig->skipped_ms += 100; /* Both commands get their time stamp in the loop's next turn. */
	settle(rig);
	assert_true(once_is_under_way(once_of(rig)));
}

static void a_read_counts_at_a_node_that_has_not_applied_the_claim(void **state)
{
	struct rig *rig = *state;
	Pxe__BootClaim claim = claim_of_host();
	Pxe__Command command = PXE__COMMAND__INIT;

	cluster_grow(&rig->cluster, 2);
	arm_diskless(rig);
	cluster_wait_equal(&rig->cluster);
	node_stop(&rig->cluster.node[1]);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &claim;
	assert_int_equal(replica_propose(rig->node->replica, &command, CLUSTER_WAIT_MS,
				 ignore_outcome, NULL),
		REPLICA_APPLIED);
	cluster_wait(&rig->cluster, has_no_quorum, NULL, "the survivor is isolated");
	assert_int_equal(once_phase(once_of(rig)), ONCE_PHASE(ARMED));
	see_nfs_read(rig);
	node_start(&rig->cluster.node[1], &rig->cluster.loop, NULL);
	cluster_wait(&rig->cluster, retries_are_over, &rig->results, "the read is applied");
	assert_int_equal(once_phase(once_of(rig)), ONCE_PHASE(SUCCEEDED));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_result_that_arrives_before_the_claim_is_committed_ends_nothing),
		TEST(a_result_counts_for_a_claim_that_the_survivor_has_not_applied),
		TEST(a_read_before_the_claim_ends_nothing),
		TEST(a_read_counts_at_a_node_that_has_not_applied_the_claim),
		TEST(a_system_that_is_up_before_the_secrets_are_given_is_no_success),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
