/* What each DHCPv6 message gets, with and without the quorum. */
#include "node/lease/dhcp/protocol/dhcp_answer.h"
#include "tests/unit/node/lease/dhcp6/dhcp6_rig.h"
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#define RESERVED LAB6(0x50)

static void refresh(struct node *node)
{
	node->rig.view.reserve = node->reserve;
	node->rig.view.reserve_view = node_view(node);
}

static int setup(void **state)
{
	int result = node_setup(state);
	struct node *node = *state;
	rig_subnet6(&node->rig, "lab6", LAB6(0), "");
	rig_node_ip6(&node->rig, RIG_NODE6);
	refresh(node);
	return result;
}

static struct rig *rig_of(void **state)
{
	return &((struct node *)*state)->rig;
}

static void pass(struct node *node, uint64_t ms)
{
	rig_pass(&node->rig, ms);
	refresh(node);
}

static void isolate(struct node *node)
{
	node->rig.view.has_quorum = node->rig.view.fresh = false;
	node->rig.view.isolated = true;
	refresh(node);
}

static bool tick(struct rig *rig)
{
	bool worked = dhcp_engine_tick(rig->engine, &rig->view, &rig->effects);
	rig_note_effects(rig);
	return worked;
}

/* Without the quorum a node first waits one turn for a node that has it. */
static void send_isolated(struct node *node, const struct ask6 *ask)
{
	rig_send6(&node->rig, ask);
	if (dhcp_engine_deferred(node->rig.engine) == 0)
		return;
	pass(node, DHCP_TURN_MS);
	assert_true(tick(&node->rig));
}

static struct dhcp6_address make_durable(struct node *node)
{
	struct rig *rig = &node->rig;
	assert_true(rig->effects.has_journal);
	assert_false(rig->effects.has_reply); /* [R2] */
	node_write(node, &rig->effects.journal.write);
	node_sync(node);
	dhcp_engine_on_durable(rig->engine, &rig->view, rig->effects.journal.ticket, &rig->effects);
	return rig_address6(rig, DHCP6_REPLY, 0);
}

/* Member 2 answers before us. */
static void rank_last(struct rig *rig)
{
	rig->view.live[rig->view.live_count++] = 2;
	rig->view.last = true;
}

static void reserve_for(struct rig *rig, unsigned client, ipaddr ip)
{
	uint8_t mac[6], bytes[IP_BYTES_MAX];
	ProtobufCBinaryData macs = {6, mac};
	char name[] = "db1";
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	rig_mac(client, mac);
	host.name = name;
	host.n_mac = 1;
	host.mac = &macs;
	host.ip = msg_ip_field(ip, bytes);
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	rig_put(rig, &put);
}

static void set_cluster(struct rig *rig, Pxe__Quirks *quirks, uint32_t unknown_per_s)
{
	Pxe__Settings settings = *model_settings(rig->model);
	Pxe__Put put = PXE__PUT__INIT;
	settings.quirks = quirks;
	settings.unknown_per_s = unknown_per_s;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
}

static bool is_bound(const struct rig *rig, ipaddr ip)
{
	struct lease lease;
	return model_lease_of_ip(rig->model, ip, &lease) &&
	       lease_state_at(&lease, rig->view.now_ms) == PXE__LEASE_STATE__LEASE_BOUND;
}

static void expect_status(const struct rig *rig, enum dhcp6_status status)
{
	struct dhcp6_message reply = rig_reply6(rig, DHCP6_REPLY);
	assert_true(dhcp6_find(reply.options, DHCP6_STATUS_CODE, NULL));
	assert_int_equal(dhcp6_status(reply.options), status);
}

static void solicit_is_answered_from_any_state_without_the_log(void **state)
{
	struct rig *rig = rig_of(state);
	struct dhcp6_bytes preference;
	uint8_t mac[6];
	rig->view.fresh = false;
	rig->view.word_ms = 0;
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1, .ip = {LAB6(0x99)}});
	assert_false(rig->effects.has_proposal);
	struct dhcp6_address address = rig_address6(rig, DHCP6_ADVERTISE, 0);
	assert_string_equal(TEXT_IP(address.ip), "2001:db8:20::5254:0:1");
	assert_int_equal(address.valid_seconds, RIG_LEASE_S);
	assert_int_equal(address.preferred_seconds, RIG_LEASE_S);
	assert_int_equal(rig_ia6(rig, DHCP6_ADVERTISE).t1_seconds, RIG_LEASE_S / 2);
	assert_int_equal(rig_ia6(rig, DHCP6_ADVERTISE).t2_seconds, RIG_LEASE_S / 5 * 4);
	assert_true(dhcp6_find(
		rig_reply6(rig, DHCP6_ADVERTISE).options, DHCP6_PREFERENCE, &preference));
	assert_int_equal(preference.data[0], 255);
	rig_mac(1, mac);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
	assert_memory_equal(rig->effects.reply.mac, mac, 6);
	assert_ip_equal(rig->effects.reply.ip, ip6_link_local(mac));
	assert_int_equal(rig->effects.reply.port, DHCP6_CLIENT_PORT);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DISCOVER), 1);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_OFFER_SENT), 1);
	assert_int_equal(
		rig_count(rig, DHCP_COUNT_DISCOVER) + rig_count(rig, DHCP_COUNT_OFFER_SENT), 0);
}

static void request_is_answered_after_its_commit(void **state) /* [P2] */
{
	struct rig *rig = rig_of(state);
	rig_send6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 1, .ip = {DERIVED(1)}});
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 0).ip, DERIVED(1));
	assert_true(is_bound(rig, DERIVED(1)));
}

static void the_requested_address_is_only_a_hint(void **state) /* FIELD6 15 */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_REQUEST, .client = 1, .ip = {DERIVED(2)}};
	ipaddr ip = rig_ask6(rig, &ask);
	assert_ip_equal(ip, DERIVED(1));
	assert_int_equal(rig_ia6(rig, DHCP6_REPLY).options.size, 28); /* one address, no status */
	ip = rig_ask6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 3});
	assert_ip_equal(ip, DERIVED(3));
}

static void a_repeated_request_needs_a_confirmation_but_no_commit(void **state) /* [R9] */
{
	struct rig *rig = rig_of(state);
	rig_lease6(rig, (struct ask6){.client = 1});
	rig->view.word_ms = 0;
	rig_send6(rig,
		&(struct ask6){.type = DHCP6_REQUEST, .client = 1, .xid = 5, .ip = {DERIVED(1)}});
	rig_expect_silence(rig);
	assert_true(rig->effects.wants_word);
	rig->view.word_ms = rig->view.boot_ms + 1;
	assert_true(tick(rig));
	assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 0).ip, DERIVED(1));
	assert_int_equal(rig_count6(rig, DHCP_COUNT_PROPOSED), 1);
}

static void add_rapid_commit(struct dhcp6_builder *builder)
{
	dhcp6_build_option(builder, DHCP6_RAPID_COMMIT, NULL, 0);
}

static void rapid_commit_is_used_only_where_configured(void **state) /* FIELD6 17 */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_SOLICIT, .client = 1, .more = add_rapid_commit};
	Pxe__Quirks quirks = PXE__QUIRKS__INIT;
	rig_ask6(rig, &ask);
	assert_false(is_bound(rig, DERIVED(1)));
	quirks.rapid_commit = PXE__TOGGLE__TOGGLE_YES;
	set_cluster(rig, &quirks, 0);
	rig_send6(rig, &ask);
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	assert_true(dhcp6_find(rig_reply6(rig, DHCP6_REPLY).options, DHCP6_RAPID_COMMIT, NULL));
	assert_true(is_bound(rig, DERIVED(1)));
}

static void renew_and_rebind_extend_known_and_unknown_leases(void **state)
{
	struct rig *rig = rig_of(state);
	rig_lease6(rig, (struct ask6){.client = 1});
	pass(*state, RIG_LEASE_S * 500);
	for (unsigned client = 1; client <= 3; client++) {
		rig_ask6(rig, &(struct ask6){.type = client < 3 ? DHCP6_RENEW : DHCP6_REBIND,
				      .client = client,
				      .ip = {DERIVED(client)}});
		assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 0).ip, DERIVED(client));
		assert_int_equal(rig_address6(rig, DHCP6_REPLY, 0).valid_seconds, RIG_LEASE_S);
		assert_true(is_bound(rig, DERIVED(client)));
		assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	}
}

static void a_renewal_is_the_leaders(void **state)
{
	struct rig *rig = rig_of(state);
	rig->view.live[rig->view.live_count++] = 2;
	rig->view.leader = 2;
	for (unsigned client = 1; client <= 16; client++)
		rig_send6(rig,
			&(struct ask6){
				.type = DHCP6_RENEW, .client = client, .ip = {DERIVED(client)}});
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DEFERRED), 16);
}

static void nobody_waits_for_a_node_without_dhcpv6(void **state)
{
	struct rig *rig = rig_of(state);
	rig->view.lacks_dhcp6[rig->view.live_count] = true;
	rank_last(rig);
	rig->view.leader = 2;
	assert_true(rig_lease6(rig, (struct ask6){.client = 1}) == DERIVED(1));
	assert_int_equal(dhcp_answer_rank(&rig->view, "", false, (const uint8_t[]){1, 2}, 2, 0), 1);
}

static void a_renewal_moves_the_client_to_its_reservation(void **state) /* [R5] */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_RENEW, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	reserve_for(rig, 1, RESERVED);
	pass(*state, 100000);
	for (int round = 0; round < 2; round++) { /* then it lists both, the old one first */
		ipaddr ip = rig_ask6(rig, &ask);
		assert_ip_equal(ip, RESERVED);
		struct dhcp6_address old = rig_address6(rig, DHCP6_REPLY, 1);
		assert_ip_equal(old.ip, DERIVED(1));
		assert_int_equal(old.preferred_seconds, 0);
		assert_int_equal(old.valid_seconds, round == 0 ? RIG_LEASE_S - 100 : 0);
		ask.ip[1] = RESERVED;
	}
	isolate(*state);
	send_isolated(*state, &ask);
	ipaddr extended = make_durable(*state).ip;
	assert_ip_equal(extended, RESERVED);
}

static void an_old_address_with_seconds_left_ends_with_the_move(void **state)
{
	struct rig *rig = rig_of(state);
	const struct ask6 ask = {.type = DHCP6_REBIND, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	reserve_for(rig, 1, RESERVED);
	pass(*state, (RIG_LEASE_S - 9) * 1000);
	assert_true(rig_ask6(rig, &ask) == RESERVED);
	assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 1).ip, DERIVED(1));
	assert_int_equal(rig_address6(rig, DHCP6_REPLY, 1).valid_seconds, 0);
}

static void a_wrong_address_ends_at_once(void **state)
{
	struct rig *rig = rig_of(state);
	const ipaddr wrong[] = {DERIVED(2), FAR6(7)};
	rig_lease6(rig, (struct ask6){.client = 2});
	for (size_t i = 0; i < 2; i++) {
		ipaddr ip = rig_ask6(
			rig, &(struct ask6){.type = DHCP6_REBIND, .client = 1, .ip = {wrong[i]}});
		assert_ip_equal(ip, DERIVED(1));
		assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 1).ip, wrong[i]);
		assert_int_equal(rig_address6(rig, DHCP6_REPLY, 1).valid_seconds, 0);
	}
}

static void confirm_is_refused_only_on_the_newest_state(void **state) /* [P4] */
{
	struct rig *rig = rig_of(state);
	const struct ask6 right = {.type = DHCP6_CONFIRM, .client = 1, .ip = {DERIVED(1)}};
	const struct ask6 wrong = {.type = DHCP6_CONFIRM, .client = 1, .ip = {DERIVED(1), FAR6(7)}};
	rig_send6(rig, &right);
	expect_status(rig, DHCP6_SUCCESS);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	rig_send6(rig, &(struct ask6){.type = DHCP6_CONFIRM, .client = 1});
	rig_expect_silence(rig);
	rig->view.word_ms = 0;
	rig_send6(rig, &wrong);
	rig_expect_silence(rig);
	rig->view.word_ms = rig->view.boot_ms + 1;
	assert_true(tick(rig));
	expect_status(rig, DHCP6_NOT_ON_LINK);
	isolate(*state);
	send_isolated(*state, &wrong);
	rig_expect_silence(rig);
	send_isolated(*state, &right);
	expect_status(rig, DHCP6_SUCCESS);
}

static void a_request_for_an_address_of_another_link_is_refused(void **state)
{
	struct rig *rig = rig_of(state);
	rig_send6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 1, .ip = {FAR6(7)}});
	struct dhcp6_ia ia = rig_ia6(rig, DHCP6_REPLY);
	assert_true(ia.options.size >= 6);
	assert_int_equal(ia.options.data[1], DHCP6_STATUS_CODE);
	assert_int_equal(ia.options.data[5], DHCP6_NOT_ON_LINK);
	assert_false(rig->effects.has_proposal);
}

static void every_node_answers_release_at_once_and_keeps_the_lease(void **state) /* FIELD6 4, 5 */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_RELEASE, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	rank_last(rig);
	for (ask.xid = 0; ask.xid < 3; ask.xid++) {
		rig->view.has_quorum = ask.xid == 0;
		rig->view.waiting = ask.xid == 1;
		rig->view.isolated = ask.xid == 2;
		rig_send6(rig, &ask);
		expect_status(rig, DHCP6_SUCCESS);
		assert_false(rig->effects.has_proposal || rig->effects.has_journal);
		assert_int_equal(rig->effects.event_count + dhcp_engine_deferred(rig->engine), 0);
	}
	assert_true(is_bound(rig, DERIVED(1)));
}

static void a_release_of_what_is_not_leased_has_no_binding(void **state) /* RFC 9915 §18.3.7 */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_RELEASE, .client = 1, .ip = {DERIVED(1)}};
	rig_send6(rig, &ask);
	expect_status(rig, DHCP6_SUCCESS);
	assert_int_equal(dhcp6_status(rig_ia6(rig, DHCP6_REPLY).options), DHCP6_NO_BINDING);
	rig_lease6(rig, ask);
	rig_send6(rig, &ask);
	assert_false(dhcp6_find(rig_reply6(rig, DHCP6_REPLY).options, DHCP6_IA_NA, NULL));
}

static void a_declined_address_is_followed_by_the_next(void **state)
{
	struct rig *rig = rig_of(state);
	const struct ask6 ask = {.type = DHCP6_DECLINE, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	pass(*state, 1000);
	rig_send6(rig, &ask);
	expect_status(rig, DHCP6_SUCCESS);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	ipaddr ip = rig_lease6(rig, (struct ask6){.client = 1});
	assert_string_equal(TEXT_IP(ip), "2001:db8:20:0:1:5254:0:1");
	assert_int_equal(rig_count6(rig, DHCP_COUNT_PROBED), 0);
}

static void a_declined_address_is_not_advertised_before_its_commit(void **state)
{
	struct rig *rig = rig_of(state);
	const struct ask6 ask = {.type = DHCP6_DECLINE, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	rig_send6(rig, &ask);
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1});
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
}

static void an_isolated_node_leases_derived_addresses(void **state) /* [P3] [R2] [R3] */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_SOLICIT, .client = 1};
	isolate(*state);
	send_isolated(*state, &ask);
	assert_ip_equal(rig_address6(rig, DHCP6_ADVERTISE, 0).ip, DERIVED(1));
	ask.ip[0] = DERIVED(1);
	for (int round = 0; round < 2; round++) {
		ask.type = round == 0 ? DHCP6_REQUEST : DHCP6_RENEW;
		send_isolated(*state, &ask);
		struct dhcp6_address address = make_durable(*state);
		assert_ip_equal(address.ip, DERIVED(1));
		assert_int_equal(address.valid_seconds, RIG_MCLT_S);
	}
	ask.type = DHCP6_DECLINE;
	rig_send6(rig, &ask);
	expect_status(rig, DHCP6_SUCCESS);
	assert_true(rig->effects.has_journal);
	node_write(*state, &rig->effects.journal.write);
	send_isolated(*state, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1, .xid = 9});
	assert_string_equal(
		TEXT_IP(rig_address6(rig, DHCP6_ADVERTISE, 0).ip), "2001:db8:20:0:1:5254:0:1");
	assert_int_equal(rig_count6(rig, DHCP_COUNT_ISOLATED_ACK), 2);
}

/* The lease is from before the quorum was lost, and the SOLICIT comes before the DECLINE's turn. */
static void an_isolated_node_replaces_a_declined_address(void **state) /* [P3] */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_DECLINE, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	pass(*state, 1000);
	isolate(*state);
	rig_send6(rig, &ask);
	expect_status(rig, DHCP6_SUCCESS);
	send_isolated(*state, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1, .xid = 9});
	ask.ip[0] = rig_address6(rig, DHCP6_ADVERTISE, 0).ip;
	assert_string_equal(TEXT_IP(ask.ip[0]), "2001:db8:20:0:1:5254:0:1");
	assert_true(rig->effects.has_journal);
	node_write(*state, &rig->effects.journal.write);
	ask.type = DHCP6_REQUEST;
	send_isolated(*state, &ask);
	ipaddr ip = make_durable(*state).ip;
	assert_ip_equal(ip, ask.ip[0]);
}

static void an_isolated_node_takes_no_address_away(void **state) /* [P4] */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_RENEW, .client = 1, .ip = {RESERVED}};
	isolate(*state);
	send_isolated(*state, &ask);
	rig_expect_silence(rig);
	assert_false(rig->effects.has_journal);
	ask.type = DHCP6_REQUEST; /* the node that advertised it has the first chance */
	send_isolated(*state, &ask);
	assert_false(rig->effects.has_journal);
	rig_send6(rig, &ask);
	ipaddr ip = make_durable(*state).ip;
	assert_ip_equal(ip, DERIVED(1));
}

/* The relay does not pass on the MAC address, and each DUID names another one. */
static void a_declining_client_leaves_half_of_a_pool(void **state)
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_DECLINE,
		.relays = 1,
		.link = FAR6(1),
		.peer = IP6(0xfe80000000000000, 7)};
	rig_subnet6(rig, "far6", FAR6(0), "");
	rig_pool6(rig, "far6", FAR6(0x1000), FAR6(0x1005));
	for (ask.client = 1; ask.client <= 3; ask.client++) {
		ask.ip[0] = rig_lease6(rig, ask);
		pass(*state, 1000);
		rig_send6(rig, &ask);
		assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
		ask.ip[0] = 0;
	}
	for (unsigned i = 1; i <= 2; i++) {
		ask.type = i == 1 ? DHCP6_SOLICIT : DHCP6_REQUEST;
		rig_send6(rig, &ask);
		assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_DECLINING), i);
	}
	ask.peer++;
	assert_true(rig_lease6(rig, ask) != 0);
}

static void a_listed_pool_commits_and_probes_each_first_offer(void **state)
{
	struct rig *rig = rig_of(state);
	const struct dhcp_heard other = {.asked = true, .in_use = true, .mac = {2}};
	rig_pool6(rig, "lab6", LAB6(0x1000), LAB6(0x1001));
	rig->keeps_probes = true;
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1});
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	assert_true(rig->effects.has_probe);
	assert_ip_equal(rig->effects.probe_ip, LAB6(0x1000));
	rig->keeps_probes = false;
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &other, &rig->effects);
	rig_note_effects(rig);
	rig_commit(rig); /* the quarantine */
	rig_commit(rig);
	assert_ip_equal(rig_address6(rig, DHCP6_ADVERTISE, 0).ip, LAB6(0x1001));
	ipaddr ip = rig_ask6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 1});
	assert_ip_equal(ip, LAB6(0x1001));
	assert_true(
		rig_ask6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 2, .ip = {ip}}) == 0);
	assert_int_equal(dhcp6_status(rig_ia6(rig, DHCP6_REPLY).options), DHCP6_NO_ADDRS_AVAIL);
}

static void an_address_of_a_fallback_pool_is_left_to_its_node(void **state) /* [P4] [P6] */
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.client = 1};
	rig_pool6(rig, "lab6", LAB6(0x1000), LAB6(0x10ff));
	node_give_in(*state, "lab6", 2, 8);
	for (ask.ip[0] = LAB6(0x1000); model_block_of(rig->model, ask.ip[0]) == NULL;)
		assert_true(++ask.ip[0] <= LAB6(0x10ff));
	for (int round = 0; round < 2; round++) {
		ask.type = round == 0 ? DHCP6_RENEW : DHCP6_REQUEST;
		rig_send6(rig, &ask);
		assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_RESERVE);
		rig_expect_silence(rig);
	}
	ipaddr ip = rig_ask6(rig, &ask); /* retransmitted: that node is gone */
	assert_true(is_bound(rig, ip) && ip != ask.ip[0]);
}

static void derived_addresses_are_leased_after_a_restore(void **state)
{
	struct rig *rig = rig_of(state);
	struct model_result result;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Recover recover = PXE__RECOVER__INIT;
	recover.survivor = 1;
	recover.epoch = model_epoch(rig->model) + 1;
	recover.drop_blocks = true;
	recover.unknown_s = RIG_LEASE_S;
	command.op_case = PXE__COMMAND__OP_RECOVER;
	command.recover = &recover;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	rig->keeps_probes = true;
	ipaddr ip = rig_lease6(rig, (struct ask6){.client = 1});
	assert_ip_equal(ip, DERIVED(1));
}

static void add_more_ias(struct dhcp6_builder *builder)
{
	dhcp6_build_open_ia(builder, DHCP6_IA_NA, 7, 0, 0);
	dhcp6_build_close(builder);
	dhcp6_build_open_ia(builder, DHCP6_IA_PD, RIG_IAID, 0, 0);
	dhcp6_build_close(builder);
	dhcp6_build_u32(builder, DHCP6_IA_TA, 8);
}

static void further_ias_are_refused(void **state) /* FIELD6 18 */
{
	struct rig *rig = rig_of(state);
	struct dhcp6_ia ia;
	rig_lease6(rig, (struct ask6){.client = 1, .more = add_more_ias});
	struct dhcp6_bytes rest = rig_reply6(rig, DHCP6_REPLY).options;
	assert_true(
		dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia) && dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia));
	assert_int_equal(ia.iaid, 7);
	assert_int_equal(dhcp6_status(ia.options), DHCP6_NO_ADDRS_AVAIL);
	assert_true(dhcp6_next_ia(&rest, DHCP6_IA_PD, &ia));
	assert_int_equal(dhcp6_status(ia.options), DHCP6_NO_PREFIX_AVAIL);
	assert_true(dhcp6_find(rest, DHCP6_IA_TA, &rest));
	assert_memory_equal(rest.data, "\0\0\0\x08", 4);
	assert_int_equal(dhcp6_status((struct dhcp6_bytes){rest.data + 4, rest.size - 4}),
		DHCP6_NO_ADDRS_AVAIL);
	rig_send6(rig, &(struct ask6){.type = DHCP6_REQUEST, .client = 2, .no_ia = true});
	assert_false(rig->effects.has_proposal);
	assert_false(dhcp6_find(rig_reply6(rig, DHCP6_REPLY).options, DHCP6_IA_NA, NULL));
}

static void the_families_of_one_machine_do_not_meet(void **state)
{
	struct rig *rig = rig_of(state);
	struct ask four = {.type = DHCP4_REQUEST,
		.client = 1,
		.requested = IP(10, 0, 0, 100),
		.server = RIG_SERVER_IP};
	struct ask6 six = {.type = DHCP6_REQUEST, .client = 1, .ip = {DERIVED(1)}};
	rank_last(rig);
	rig_send(rig, &four); /* type 3 and xid 0 in both: still no repeat */
	rig_send6(rig, &six);
	assert_int_equal(dhcp_engine_deferred(rig->engine), 2);
	rig_send(rig, &four);
	assert_true(rig->effects.has_proposal);
	rig_send6(rig, &six);
	assert_int_equal(dhcp_engine_pending(rig->engine), 2);
	rig_commit(rig);
	assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 0).ip, DERIVED(1));
}

static void floods_of_unknown_clients_are_limited(void **state)
{
	struct rig *rig = rig_of(state);
	set_cluster(rig, NULL, 5);
	reserve_for(rig, 100, RESERVED);
	for (unsigned client = 1; client <= 20; client++) {
		rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = client});
		rig_send6(rig,
			&(struct ask6){
				.type = DHCP6_REBIND, .client = client, .ip = {DERIVED(client)}});
	}
	assert_int_equal(rig_count6(rig, DHCP_COUNT_OFFER_SENT), 5);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_PROPOSED), 5);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_UNKNOWN_RATE), 30);
	rig_send6(rig,
		&(struct ask6){.type = DHCP6_INFORMATION_REQUEST, .client = 21, .no_ia = true});
	assert_false(rig->effects.has_reply);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_UNKNOWN_RATE), 31);
	rig_lease6(rig, (struct ask6){.client = 100});
	rig_lease(rig, 200);
}

static void floods_without_quorum_are_limited(void **state)
{
	struct rig *rig = rig_of(state);
	unsigned written = 0;
	set_cluster(rig, NULL, 5);
	reserve_for(rig, 20, RESERVED);
	isolate(*state);
	for (unsigned client = 1; client <= 20; client++) {
		rig_send6(rig, &(struct ask6){.type = DHCP6_REQUEST,
				       .client = client,
				       .ip = {client < 20 ? DERIVED(client) : RESERVED},
				       .relays = 1,
				       .link = LAB6(1)});
		if (rig->effects.has_journal)
			written += make_durable(*state).ip != 0;
	}
	assert_int_equal(written, 5 + 1);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_UNKNOWN_RATE), 14);
}

static void relayed_requests_for_options_have_their_own_limit(void **state)
{
	struct rig *rig = rig_of(state);
	struct ask6 ask = {.type = DHCP6_INFORMATION_REQUEST, .relays = 1, .link = LAB6(1)};
	set_cluster(rig, NULL, 5);
	reserve_for(rig, 2, RESERVED);
	for (ask.client = 1; ask.client <= 2; ask.client++) { /* an unknown client, then a host */
		for (ask.xid = 0; ask.xid < 20; ask.xid++)
			rig_send6(rig, &ask);
		assert_int_equal(rig_count6(rig, DHCP_COUNT_ACK_SENT), 5 * ask.client);
		assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_INFORM_RATE), 15 * ask.client);
	}
	assert_true(rig_lease6(rig, (struct ask6){.client = 3}) == DERIVED(3));
	pass(*state, 1000);
	rig_send6(rig, &ask);
	assert_true(rig->effects.has_reply);
}

static void a_lease_of_one_second_has_times_above_zero(void **state)
{
	uint32_t renew_s, rebind_s;
	(void)state;
	dhcp_terms_times(NULL, 1, 0, &renew_s, &rebind_s);
	assert_int_equal(renew_s, 1);
	assert_int_equal(rebind_s, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(solicit_is_answered_from_any_state_without_the_log),
		TEST(request_is_answered_after_its_commit),
		TEST(the_requested_address_is_only_a_hint),
		TEST(a_request_for_an_address_of_another_link_is_refused),
		TEST(a_repeated_request_needs_a_confirmation_but_no_commit),
		TEST(rapid_commit_is_used_only_where_configured),
		TEST(renew_and_rebind_extend_known_and_unknown_leases),
		TEST(a_renewal_is_the_leaders),
		TEST(nobody_waits_for_a_node_without_dhcpv6),
		TEST(a_renewal_moves_the_client_to_its_reservation),
		TEST(an_old_address_with_seconds_left_ends_with_the_move),
		TEST(a_wrong_address_ends_at_once),
		TEST(confirm_is_refused_only_on_the_newest_state),
		TEST(every_node_answers_release_at_once_and_keeps_the_lease),
		TEST(a_release_of_what_is_not_leased_has_no_binding),
		TEST(a_declined_address_is_followed_by_the_next),
		TEST(a_declined_address_is_not_advertised_before_its_commit),
		TEST(an_isolated_node_leases_derived_addresses),
		TEST(an_isolated_node_replaces_a_declined_address),
		TEST(an_isolated_node_takes_no_address_away),
		TEST(a_declining_client_leaves_half_of_a_pool),
		TEST(a_listed_pool_commits_and_probes_each_first_offer),
		TEST(an_address_of_a_fallback_pool_is_left_to_its_node),
		TEST(derived_addresses_are_leased_after_a_restore),
		TEST(further_ias_are_refused),
		TEST(the_families_of_one_machine_do_not_meet),
		TEST(floods_of_unknown_clients_are_limited),
		TEST(floods_without_quorum_are_limited),
		TEST(relayed_requests_for_options_have_their_own_limit),
		TEST(a_lease_of_one_second_has_times_above_zero),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
