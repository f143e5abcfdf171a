/* One-time boots with secrets [P9]: who may claim, receive and end them, and what the rest of the
 * configuration may do meanwhile. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/lookup/lookup_secret.h"

#define ONCE(name) PXE__ONCE_STATE__ONCE_##name
#define END(name)  PXE__BOOT_END_KIND__BOOT_END_##name
#define BY(name)   PXE__TRANSPORT__TRANSPORT_##name
#define TEXT(text) ((char *)(uintptr_t)(text))

#define OWN     "10.0.0.50" /* reserved for n1 */
#define OWN6    "2001:db8:20::50"
#define FOREIGN "10.0.0.66"
#define HOUR_MS UINT64_C(3600000)

/* ---- commands ---- */

struct profile {
	Pxe__Put put;
	Pxe__Profile profile;
	Pxe__Template template, *templates[1];
	char *seed[1];
};

static Pxe__Profile *fill_profile(struct profile *made, const char *name, const char *text)
{
	*made = (struct profile){PXE__PUT__INIT, PXE__PROFILE__INIT, PXE__TEMPLATE__INIT,
		{&made->template}, {TEXT("answers")}};
	made->template.name = made->seed[0];
	made->template.text = TEXT(text);
	made->profile.name = TEXT(name);
	made->profile.image = made->profile.kernel = TEXT("linux");
	made->profile.templates = made->templates;
	made->profile.seed = made->seed;
	made->profile.n_templates = made->profile.n_seed = 1;
	made->profile.ends = PXE__ENDS__ENDS_REPORT;
	made->put.object_case = PXE__PUT__OBJECT_PROFILE;
	made->put.profile = &made->profile;
	made->put.level = state_level_max();
	return &made->profile;
}

static Pxe__Verdict put_profile(struct kit *kit, const char *name, const char *text)
{
	struct profile made;
	fill_profile(&made, name, text);
	return kit_put(kit, &made.put);
}

static Pxe__Verdict put_settings(struct kit *kit, Pxe__Settings *settings)
{
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = settings;
	put.level = state_level_max();
	return kit_put(kit, &put);
}

static void put_vault_key(struct kit *kit)
{
	static const uint8_t box[80];
	Pxe__VaultCopy copy = PXE__VAULT_COPY__INIT, *copies[] = {&copy};
	Pxe__Vault vault = PXE__VAULT__INIT;
	Pxe__VaultKey key = PXE__VAULT_KEY__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	copy.public_key = model_member(kit->model, 1)->public_key;
	copy.box = kit_bytes(box, sizeof box);
	vault.copies = copies;
	vault.n_copies = 1;
	vault.generation = 1;
	key.vault = &vault;
	command.op_case = PXE__COMMAND__OP_VAULT_KEY;
	command.vault_key = &key;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static Pxe__Verdict put_secret(struct kit *kit, const char *name)
{
	static const uint8_t box[MODEL_SECRET_SEAL_BYTES + 1];
	Pxe__Secret secret = PXE__SECRET__INIT;
	Pxe__SecretPut put = PXE__SECRET_PUT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	secret.name = TEXT(name);
	secret.generation = 1;
	secret.box = kit_bytes(box, sizeof box);
	put.secret = &secret;
	command.op_case = PXE__COMMAND__OP_SECRET_PUT;
	command.secret_put = &put;
	return kit_apply(kit, &command);
}

static Pxe__Verdict arm_host(struct kit *kit, const char *host, const char *profile)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	once.host = TEXT(host);
	once.profile = TEXT(profile);
	once.tries = 3;
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	return kit_apply(kit, &command);
}

static const Pxe__Once *once_of(const struct kit *kit)
{
	const Pxe__Once *once = model_once(kit->model, "n1");
	assert_non_null(once);
	return once;
}

static void arm(struct kit *kit, const char *profile)
{
	kit_expect(kit, arm_host(kit, "n1", profile), V(OK), "");
}

static Pxe__Verdict claim(struct kit *kit, const char *boot, const char *ip)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;
	uint8_t bytes[IP_BYTES_MAX];
	message.host = TEXT("n1");
	message.boot = TEXT(boot);
	if (ip != NULL)
		message.ip = msg_ip_field(kit_address(ip), bytes);
	command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
	command.boot_claim = &message;
	return kit_apply(kit, &command);
}

static Pxe__Verdict give_by(
	struct kit *kit, const char *boot, uint64_t armed_ms, const char *ip, Pxe__Transport by)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootGive message = PXE__BOOT_GIVE__INIT;
	uint8_t bytes[IP_BYTES_MAX];
	message.host = TEXT("n1");
	message.boot = TEXT(boot);
	message.armed_ms = armed_ms;
	message.ip = msg_ip_field(kit_address(ip), bytes);
	message.by = by;
	command.op_case = PXE__COMMAND__OP_BOOT_GIVE;
	command.boot_give = &message;
	return kit_apply(kit, &command);
}

static Pxe__Verdict give(struct kit *kit, const char *boot, const char *ip)
{
	return give_by(kit, boot, once_of(kit)->armed_ms, ip, BY(HTTP));
}

static Pxe__Verdict end_at(struct kit *kit, Pxe__BootEndKind kind, const char *boot,
	uint64_t armed_ms, uint64_t arrived_ms)
{
	Pxe__BootEnd message = PXE__BOOT_END__INIT;
	message.host = TEXT("n1");
	message.kind = kind;
	message.boot = TEXT(boot);
	message.armed_ms = armed_ms;
	message.arrived_ms = arrived_ms;
	return kit_boot_end(kit, message);
}

static Pxe__Verdict end(struct kit *kit, Pxe__BootEndKind kind, const char *boot)
{
	return end_at(kit, kind, boot, once_of(kit)->armed_ms, kit->now_ms);
}

static void cancel(struct kit *kit)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;
	message.host = TEXT("n1");
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &message;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static Pxe__Verdict rename_host(struct kit *kit, const char *host, const char *name)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__HostRename message = PXE__HOST_RENAME__INIT;
	message.host = TEXT(host);
	message.name = TEXT(name);
	command.op_case = PXE__COMMAND__OP_HOST_RENAME;
	command.host_rename = &message;
	return kit_apply(kit, &command);
}

static Pxe__Verdict put_both(struct kit *kit, Pxe__Put *first, Pxe__Put *second)
{
	Pxe__ChangeSet__Part part[2] = {PXE__CHANGE_SET__PART__INIT, PXE__CHANGE_SET__PART__INIT};
	Pxe__ChangeSet__Part *parts[] = {&part[0], &part[1]};
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	part[0].change_case = part[1].change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
	part[0].put = first;
	part[1].put = second;
	set.parts = parts;
	set.n_parts = 2;
	command.op_case = PXE__COMMAND__OP_CHANGE_SET;
	command.change_set = &set;
	return kit_apply(kit, &command);
}

static void arm_and_give(struct kit *kit, const char *boot)
{
	arm(kit, "install");
	kit_expect(kit, claim(kit, boot, OWN), V(OK), "");
	kit_expect(kit, give(kit, boot, OWN), V(OK), "");
}

static void expect_end(const struct kit *kit, Pxe__OnceState state, const char *text)
{
	assert_int_equal(once_of(kit)->state, state);
	assert_non_null(strstr(once_of(kit)->text, text));
}

static bool is_of(const struct kit *kit, const char *host, const char *ip)
{
	return model_ip_is_of_host(
		kit->model, model_host(kit->model, host), kit_address(ip), kit->now_ms);
}

/* Host n1, client 1, reserves an address of each family. Profile install uses the secret pw. */
static int setup(void **state)
{
	struct kit *kit = *state = calloc(1, sizeof *kit);
	uint8_t bytes[IP_BYTES_MAX];
	assert_non_null(kit);
	kit_init_bare(kit);
	kit_expect(kit, kit_subnet(kit, "lab", "10.0.0.0", 24, "10.0.0.1"), V(OK), "");
	kit_expect(kit, kit_pool(kit, "lab-1", "lab", "10.0.0.10", "10.0.0.19"), V(OK), "");
	kit_expect(kit, kit_subnet(kit, "lab6", "2001:db8:20::", 64, NULL), V(OK), "");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, OWN), V(OK), "");
	Pxe__Host host = *model_host(kit->model, "n1");
	ProtobufCBinaryData more_ip = msg_ip_field(kit_address(OWN6), bytes);
	host.more_ip = &more_ip;
	host.n_more_ip = 1;
	kit_expect(kit, kit_put_host(kit, &host), V(OK), "");
	put_vault_key(kit);
	kit_expect(kit, put_secret(kit, "var/pw"), V(OK), "");
	kit_expect(kit, put_profile(kit, "install", "{{secret.pw}}"), V(OK), "");
	return 0;
}

static int teardown(void **state)
{
	kit_fini(*state);
	free(*state);
	return 0;
}

/* ---- addresses ---- */

static void test_a_lease_ties_an_address_to_its_host_until_it_is_free(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	kit_expect(kit, kit_offer(kit, 2, kit_ip("10.0.0.12")), V(OK), "");
	assert_false(is_of(kit, "n2", "10.0.0.12"));
	kit_expect(kit, kit_bind(kit, 2, kit_ip("10.0.0.12"), 0, true), V(OK), "");
	assert_true(is_of(kit, "n2", "10.0.0.12"));
	assert_false(is_of(kit, "n1", "10.0.0.12"));
	assert_false(is_of(kit, "n2", OWN));
	kit_at(kit, HOUR_MS);
	assert_false(is_of(kit, "n2", "10.0.0.12"));
}

static void test_a_reservation_does_not_count_while_another_machine_leases_it(void **state)
{
	struct kit *kit = *state;
	uint8_t mac[6] = {0};
	ProtobufCBinaryData macs = kit_bytes(mac, sizeof mac);
	kit_expect(kit, kit_bind(kit, 1, kit_ip(OWN), 0, true), V(OK), "");
	kit_mac(9, mac);
	Pxe__Host host = *model_host(kit->model, "n1");
	host.mac = &macs;
	kit_expect(kit, kit_put_host(kit, &host), V(OK), "");
	assert_false(is_of(kit, "n1", OWN));
	kit_at(kit, HOUR_MS);
	assert_true(is_of(kit, "n1", OWN));
}

static void test_a_slaac_address_counts_only_in_a_subnet_of_the_cluster(void **state)
{
	struct kit *kit = *state;
	assert_true(is_of(kit, "n1", "2001:db8:20::ff:fe00:1"));
	assert_false(is_of(kit, "n1", "2001:db8:20::ff:fe00:2"));
	assert_false(is_of(kit, "n1", "2001:db8:66::ff:fe00:1"));
}

/* ---- arming ---- */

static void test_arming_needs_the_secrets_that_are_certainly_used(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, put_profile(kit, "join", "{{secret.pw}} {{secret.token}}"), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/token/n2"), V(NOT_FOUND), "there is no host n2");
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/token/n2"), V(OK), "");
	kit_expect(kit, arm_host(kit, "n1", "join"), V(INVALID),
		"secret token is not set for host n1");
	assert_null(model_once(kit->model, "n1"));
	kit_expect(kit, arm_host(kit, "n2", "join"), V(OK), "");
	kit_expect(kit,
		put_profile(kit, "optional",
			"{{#secret.a}}{{secret.a}}{{/secret.a}}{{#vars.b}}{{secret.b}}{{/vars.b}}"),
		V(OK), "");
	arm(kit, "optional");
	assert_true(once_of(kit)->secrets);
}

static void test_in_proxy_mode_a_host_needs_a_declared_address(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, kit_host(kit, "n1", 1, 0, OWN), V(OK), "");
	kit_expect(kit, kit_delete(kit, KIND(SUBNET), "lab6", true), V(OK), "");
	Pxe__Settings settings = *model_settings(kit->model);
	settings.dhcp = PXE__DHCP_MODE__DHCP_PROXY;
	kit_expect(kit, put_settings(kit, &settings), V(OK), "");
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	kit_expect(kit, arm_host(kit, "n2", "install"), V(INVALID), "(proxy mode, or DHCP is off)");
	arm_and_give(kit, "b1");
}

static void test_a_host_that_was_seen_in_a_proxy_subnet_needs_a_declared_address(void **state)
{
	struct kit *kit = *state;
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	uint8_t mac[6];
	kit_expect(kit, kit_subnet(kit, "office", "10.9.0.0", 24, NULL), V(OK), "");
	Pxe__Subnet subnet = *model_subnet(kit->model, "office");
	subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY;
	kit_expect(kit, kit_put_subnet(kit, &subnet), V(OK), "");
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	kit_expect(kit, arm_host(kit, "n2", "install"), V(OK), "");
	kit_mac(2, mac);
	machine.mac = kit_bytes(mac, sizeof mac);
	machine.ip = kit_bytes("\x0a\x09\x00\x07", 4);
	machine.subnet = TEXT("office");
	seen.machines = machines;
	seen.n_machines = 1;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	kit_expect(kit, arm_host(kit, "n2", "install"), V(INVALID), "where another server leases");
}

static void test_a_host_on_a_relay_port_needs_no_declared_address(void **state)
{
	struct kit *kit = *state;
	Pxe__Host host = PXE__HOST__INIT;
	ProtobufCBinaryData port = kit_bytes("eth7", 4);
	host.name = TEXT("n2");
	host.circuit_id = &port;
	host.n_circuit_id = 1;
	kit_expect(kit, kit_put_host(kit, &host), V(OK), "");
	kit_expect(kit, arm_host(kit, "n2", "install"), V(OK), "");
}

/* ---- claim and give ---- */

static void test_only_the_hosts_addresses_may_claim(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", FOREIGN), V(DENIED), FOREIGN " is neither leased");
	kit_expect(kit, claim(kit, "b1", NULL), V(DENIED), "");
	assert_int_equal(once_of(kit)->state, ONCE(ARMED));
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, claim(kit, "b1", FOREIGN), V(DENIED), "");
	kit_expect(kit, claim(kit, "", FOREIGN), V(DENIED), "");
	kit_expect(kit, claim(kit, "b2", FOREIGN), V(DENIED), "");
	kit_expect(kit, claim(kit, "b1", OWN6), V(OK), "");
	assert_true(msg_ip_get(once_of(kit)->claimed_ip) == kit_address(OWN6));
	assert_int_equal(once_of(kit)->tries, 1);
}

static void test_a_boot_without_secrets_is_claimed_from_anywhere_and_given_none(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, put_profile(kit, "plain", "{{name}}"), V(OK), "");
	arm(kit, "plain");
	kit_expect(kit, claim(kit, "b1", NULL), V(OK), "");
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "no one-time boot with secrets");
	kit_expect(kit, end_at(kit, END(OK), "b0", KIT_START_MS - 1, 0), V(DENIED), "");
	kit_expect(kit, end_at(kit, END(OK), "", 0, 0), V(OK), "");
	assert_int_equal(once_of(kit)->state, ONCE(DONE));
}

static void test_a_give_needs_the_claim_the_ticket_and_the_address(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	uint64_t armed_ms = once_of(kit)->armed_ms;
	kit_expect(kit, give(kit, "", OWN), V(DENIED), "in progress");
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, claim(kit, "b2", OWN), V(OK), "");
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "earlier boot");
	kit_expect(kit, give(kit, "", OWN), V(DENIED), "earlier boot");
	kit_expect(kit, give_by(kit, "b2", armed_ms - 1, OWN, BY(HTTP)), V(DENIED), "earlier boot");
	kit_expect(kit, give(kit, "b2", FOREIGN), V(DENIED), "is not an address of host n1");
	kit_expect(kit, give_by(kit, "b2", armed_ms, OWN, BY(NONE)), V(INVALID), "transport");
	assert_true(once_of(kit)->given_ms == 0);
	kit_expect(kit, give_by(kit, "b2", armed_ms, OWN6, BY(TFTP)), V(OK), "");
	assert_true(once_of(kit)->given_ms == kit->now_ms);
	assert_true(msg_ip_get(once_of(kit)->given_ip) == kit_address(OWN6));
	assert_int_equal(once_of(kit)->given_by, BY(TFTP));
}

static void test_only_the_same_address_may_repeat_and_only_for_two_minutes(void **state)
{
	struct kit *kit = *state;
	arm_and_give(kit, "b1");
	kit_expect(kit, give(kit, "b1", OWN6), V(DENIED), "already given");
	kit_expect(kit, claim(kit, "b1", OWN6), V(DENIED), "already given");
	kit_at(kit, MODEL_GIVE_AGAIN_MS - 1);
	kit_expect(kit, give(kit, "b1", OWN), V(OK), "");
	kit_at(kit, MODEL_GIVE_AGAIN_MS);
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "already given");
	assert_true(once_of(kit)->given_ms == KIT_START_MS);
}

static void test_the_claims_address_counts_until_another_machine_leases_it(void **state)
{
	struct kit *kit = *state;
	const char *ip = "10.0.0.12";
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	kit_expect(kit, kit_bind(kit, 1, kit_ip(ip), 0, true), V(OK), "");
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", ip), V(OK), "");
	kit_at(kit, HOUR_MS);
	kit_expect(kit, claim(kit, "b2", ip), V(DENIED), "");
	kit_expect(kit, give(kit, "b1", ip), V(OK), "");
	kit_expect(kit, kit_bind(kit, 7, kit_ip(ip), 0, true), V(OK), "");
	kit_expect(kit, give(kit, "b1", ip), V(DENIED), "");
}

static void test_there_is_no_try_after_a_give(void **state)
{
	struct kit *kit = *state;
	arm_and_give(kit, "b1");
	assert_false(once_applies(once_of(kit), "b2", kit->now_ms));
	kit_expect(kit, claim(kit, "b2", FOREIGN), V(DENIED), "");
	assert_int_equal(once_of(kit)->state, ONCE(CLAIMED));
	kit_expect(kit, claim(kit, "b2", OWN), V(CONFLICT), "no tries left");
	expect_end(kit, ONCE(FAILED), "after the secrets were given to " OWN);
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "");
	/* A boot without a number cannot be continued by one that has a number. */
	arm_and_give(kit, "");
	kit_expect(kit, claim(kit, "b3", OWN), V(CONFLICT), "no tries left");
}

static void test_secrets_by_https(void **state)
{
	struct kit *kit = *state;
	struct profile made;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Settings settings = *model_settings(kit->model);
	fill_profile(&made, "install", "{{secret.pw}}")->secrets_by =
		PXE__SECRETS_BY__SECRETS_BY_HTTPS;
	kit_expect(kit, kit_put(kit, &made.put), V(INVALID), "cluster set https=on");
	settings.https = PXE__TOGGLE__TOGGLE_YES;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	kit_expect(kit, put_both(kit, &made.put, &put), V(OK), "");
	settings = *model_settings(kit->model);
	settings.https = PXE__TOGGLE__TOGGLE_NO;
	kit_expect(kit, put_settings(kit, &settings), V(INVALID), "https must stay on");
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "only by HTTPS");
	kit_expect(kit, give_by(kit, "b1", once_of(kit)->armed_ms, OWN, BY(HTTPS)), V(OK), "");
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "only by HTTPS");
}

static void test_a_repeat_in_clear_text_is_recorded(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	uint64_t armed_ms = once_of(kit)->armed_ms;
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, give_by(kit, "b1", armed_ms, OWN, BY(HTTPS)), V(OK), "");
	kit_expect(kit, give_by(kit, "b1", armed_ms, OWN, BY(HTTP)), V(OK), "");
	kit_expect(kit, give_by(kit, "b1", armed_ms, OWN, BY(HTTPS)), V(OK), "");
	assert_int_equal(once_of(kit)->given_by, BY(HTTP));
}

/* ---- ends ---- */

static void test_a_report_needs_the_ticket(void **state)
{
	struct kit *kit = *state;
	arm_and_give(kit, "b1");
	uint64_t armed_ms = once_of(kit)->armed_ms;
	kit_expect(kit, end_at(kit, END(OK), "", 0, 0), V(DENIED), "lacks the ticket");
	kit_expect(kit, end_at(kit, END(FAILED), "b1", armed_ms - 1, 0), V(DENIED), "");
	kit_expect(kit, end(kit, END(PROGRESS), "b0"), V(DENIED), "");
	kit_expect(kit, end(kit, END(OK), "b1"), V(OK), "");
	kit_expect(kit, end(kit, END(FAILED), "b0"), V(DENIED), "");
	assert_int_equal(once_of(kit)->state, ONCE(DONE));
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "");
}

/* Talos cannot report: its first DHCP request ends the boot. */
static void test_a_boot_succeeds_only_after_the_give(void **state)
{
	struct kit *kit = *state;
	struct profile made;
	fill_profile(&made, "install", "{{secret.pw}}")->ends = PXE__ENDS__ENDS_ADDRESS;
	kit_expect(kit, kit_put(kit, &made.put), V(OK), "");
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, end(kit, END(OK), "b1"), V(OK), "");
	expect_end(kit, ONCE(FAILED), "without having fetched the secrets");
	kit_at(kit, 1000);
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b2", OWN), V(OK), "");
	kit_at(kit, 2000);
	kit_expect(kit, give(kit, "b2", OWN), V(OK), "");
	kit_expect(kit, end_at(kit, END(OK), "b2", once_of(kit)->armed_ms, kit->now_ms - 1),
		V(STALE), "before host n1 received");
	kit_expect(kit, end(kit, END(OK), "b2"), V(OK), "");
	assert_int_equal(once_of(kit)->state, ONCE(DONE));
}

static void test_an_unclaimed_boot_lapses(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	kit_at(kit, 6 * HOUR_MS - 1);
	assert_false(once_is_overdue(once_of(kit), kit->now_ms));
	kit_expect(kit, end(kit, END(SILENT), ""), V(NOT_FOUND), "");
	kit_at(kit, 6 * HOUR_MS);
	assert_true(once_is_overdue(once_of(kit), kit->now_ms));
	kit_expect(kit, end(kit, END(SILENT), ""), V(OK), "");
	expect_end(kit, ONCE(FAILED), "lapsed: the secrets were not fetched within 6h");
	/* The claim notices it too, in case no node has. */
	arm(kit, "install");
	kit_at(kit, 12 * HOUR_MS);
	assert_false(once_applies(once_of(kit), "b1", kit->now_ms));
	kit_expect(kit, claim(kit, "b1", OWN), V(CONFLICT), "has lapsed");
	expect_end(kit, ONCE(FAILED), "lapsed");
}

static void test_a_claimed_boot_that_fetches_nothing_lapses(void **state)
{
	struct kit *kit = *state;
	struct profile made;
	fill_profile(&made, "install", "{{secret.pw}}")->ends = PXE__ENDS__ENDS_ADDRESS;
	made.put.profile->time_limit_s = 8 * 3600;
	kit_expect(kit, kit_put(kit, &made.put), V(OK), "");
	arm(kit, "install");
	kit_at(kit, 5 * HOUR_MS);
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	assert_false(once_is_overdue(once_of(kit), KIT_START_MS + 11 * HOUR_MS - 1));
	kit_at(kit, 11 * HOUR_MS);
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "");
	kit_expect(kit, end(kit, END(SILENT), ""), V(OK), "");
	expect_end(kit, ONCE(FAILED), "lapsed");
}

static void test_a_cancelled_boot_keeps_the_record_of_its_secrets(void **state)
{
	struct kit *kit = *state;
	arm_and_give(kit, "b1");
	cancel(kit);
	assert_true(msg_ip_get(once_of(kit)->given_ip) == kit_address(OWN));
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "");
}

/* The lost nodes may have given the secrets after the state was saved. */
static void test_a_recovered_state_gives_nothing(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", OWN), V(OK), "");
	kit_expect(kit, kit_recover(kit, 1, 1, true, 10), V(OK), "");
	kit_expect(kit, give(kit, "b1", OWN), V(DENIED), "");
	kit_expect(kit, claim(kit, "b2", OWN), V(CONFLICT), "");
}

/* ---- the rest of the configuration ---- */

static void test_a_profile_cannot_start_or_stop_using_secrets_under_an_open_boot(void **state)
{
	struct kit *kit = *state;
	arm(kit, "install");
	kit_expect(
		kit, put_profile(kit, "install", "none"), V(INVALID), "cannot stop using secrets");
	kit_expect(kit, put_profile(kit, "install", "pw={{secret.pw}}"), V(OK), "");
	cancel(kit);
	kit_expect(kit, put_profile(kit, "install", "none"), V(OK), "");
	arm(kit, "install");
	kit_expect(kit, claim(kit, "b1", NULL), V(OK), "");
	kit_expect(kit, put_profile(kit, "install", "{{secret.pw}}"), V(INVALID), "cannot start");
	kit_expect(kit, kit_delete(kit, KIND(PROFILE), "install", true), V(OK), "");
	kit_expect(kit, put_profile(kit, "install", "{{secret.pw}}"), V(INVALID), "cannot start");
}

static void test_a_profile_with_secrets_is_only_booted_once(void **state)
{
	struct kit *kit = *state;
	Pxe__Host host = *model_host(kit->model, "n1");
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__ArchProfile entry = PXE__ARCH_PROFILE__INIT, *entries[] = {&entry};
	Pxe__Put put = PXE__PUT__INIT;
	struct profile made;
	host.profile = entry.profile = TEXT("install");
	kit_expect(kit, kit_put_host(kit, &host), V(INVALID), "use pxectl boot once");
	entry.arch = TEXT("bios");
	settings.profiles = entries;
	settings.n_profiles = 1;
	kit_expect(kit, put_settings(kit, &settings), V(INVALID), "use pxectl boot once");
	fill_profile(&made, "plain", "none");
	made.put.profile->every_boot = true;
	kit_expect(kit, kit_put(kit, &made.put), V(OK), "");
	host.profile = TEXT("plain");
	kit_expect(kit, kit_put_host(kit, &host), V(OK), "");
	kit_expect(kit, put_profile(kit, "plain", "{{secret.pw}}"), V(INVALID), "used by host n1");
	/* One set may make both changes. */
	host = *model_host(kit->model, "n1");
	host.profile = TEXT("local");
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	fill_profile(&made, "plain", "{{secret.pw}}");
	kit_expect(kit, put_both(kit, &made.put, &put), V(OK), "");
}

static void test_a_profile_with_secrets_is_no_menu_item(void **state)
{
	struct kit *kit = *state;
	Pxe__PxeItem item = PXE__PXE_ITEM__INIT, *items[] = {&item};
	Pxe__PxeMenu menu = PXE__PXE_MENU__INIT;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	item.text = item.profile = TEXT("install");
	menu.items = items;
	menu.n_items = 1;
	profile.name = TEXT("choice");
	profile.menu = &menu;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	kit_expect(kit, kit_put(kit, &put), V(INVALID), "or a menu item");
	kit_expect(kit, put_profile(kit, "install", "none"), V(OK), "");
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	kit_expect(kit, put_profile(kit, "install", "{{secret.pw}}"), V(INVALID),
		"the menu of profile choice");
}

static void test_own_secrets_follow_their_host(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, kit_host(kit, "n11", 2, 0, NULL), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/pw/n1"), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/token/n1"), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/pw/n11"), V(OK), "");
	kit_expect(kit, put_secret(kit, "var/n1"), V(OK), "");
	arm_and_give(kit, "b1");
	kit_expect(kit, rename_host(kit, "n1", "db"), V(INVALID), "is booting with secrets");
	cancel(kit);
	kit_expect(kit, rename_host(kit, "n1", "db"), V(OK), "");
	assert_string_equal(model_var_secret(kit->model, "pw", "db")->name, "var/pw/db");
	assert_string_equal(model_var_secret(kit->model, "token", "db")->name, "var/token/db");
	assert_string_equal(model_var_secret(kit->model, "pw", "n1")->name, "var/pw");
	kit_expect(kit, kit_delete(kit, KIND(HOST), "db", false), V(OK), "");
	assert_string_equal(model_var_secret(kit->model, "pw", "db")->name, "var/pw");
	assert_null(model_var_secret(kit->model, "token", "db"));
	assert_non_null(model_secret(kit->model, "var/pw/n11"));
	assert_non_null(model_secret(kit->model, "var/n1"));
}

static void test_https_cannot_take_the_http_port_of_a_node(void **state)
{
	struct kit *kit = *state;
	Pxe__Member member = *model_member(kit->model, 1);
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	member.http_port = 8080;
	update.member = &member;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	Pxe__Settings settings = *model_settings(kit->model);
	settings.https = PXE__TOGGLE__TOGGLE_YES;
	settings.https_port = 8080;
	kit_expect(kit, put_settings(kit, &settings), V(INVALID), "is the HTTP port of node");
	settings.https_port = 8443;
	kit_expect(kit, put_settings(kit, &settings), V(OK), "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_lease_ties_an_address_to_its_host_until_it_is_free),
		TEST(test_a_reservation_does_not_count_while_another_machine_leases_it),
		TEST(test_a_slaac_address_counts_only_in_a_subnet_of_the_cluster),
		TEST(test_arming_needs_the_secrets_that_are_certainly_used),
		TEST(test_in_proxy_mode_a_host_needs_a_declared_address),
		TEST(test_a_host_that_was_seen_in_a_proxy_subnet_needs_a_declared_address),
		TEST(test_a_host_on_a_relay_port_needs_no_declared_address),
		TEST(test_only_the_hosts_addresses_may_claim),
		TEST(test_a_boot_without_secrets_is_claimed_from_anywhere_and_given_none),
		TEST(test_a_give_needs_the_claim_the_ticket_and_the_address),
		TEST(test_only_the_same_address_may_repeat_and_only_for_two_minutes),
		TEST(test_the_claims_address_counts_until_another_machine_leases_it),
		TEST(test_there_is_no_try_after_a_give),
		TEST(test_secrets_by_https),
		TEST(test_a_repeat_in_clear_text_is_recorded),
		TEST(test_a_report_needs_the_ticket),
		TEST(test_a_boot_succeeds_only_after_the_give),
		TEST(test_an_unclaimed_boot_lapses),
		TEST(test_a_claimed_boot_that_fetches_nothing_lapses),
		TEST(test_a_cancelled_boot_keeps_the_record_of_its_secrets),
		TEST(test_a_recovered_state_gives_nothing),
		TEST(test_a_profile_cannot_start_or_stop_using_secrets_under_an_open_boot),
		TEST(test_a_profile_with_secrets_is_only_booted_once),
		TEST(test_a_profile_with_secrets_is_no_menu_item),
		TEST(test_own_secrets_follow_their_host),
		TEST(test_https_cannot_take_the_http_port_of_a_node),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
