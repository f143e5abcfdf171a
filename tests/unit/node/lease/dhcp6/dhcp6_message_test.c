/* DHCPv6 identity, relays, options, booting, events and malformed messages. */
#include "node/lease/dhcp/protocol/dhcp_explain.h"
#include "tests/client_packets.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"
#include "tests/unit/node/lease/dhcp6/dhcp6_rig.h"

#define BOOT_WANTED                                                                                \
	{                                                                                          \
		DHCP6_BOOT_URL, DHCP6_BOOT_PARAMETERS, DHCP6_DNS_SERVERS, DHCP6_VENDOR_CLASS       \
	}

static const uint8_t uefi_duid[18] = {0, 4, 4, 3, 2, 1, 6, 5, 8, 7, 9, 10, 11, 12, 13, 14, 15, 16};
static const uint8_t ipxe_duid[18] = {0, 4, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};

static int setup(void **state)
{
	int result = pxe_setup(state);
	rig_subnet6(*state, "lab6", LAB6(0), "debian12");
	rig_subnet6(*state, "far6", FAR6(0), "debian12");
	rig_node_ip6(*state, RIG_NODE6);
	return result;
}

static void add_pxe(struct dhcp6_builder *builder)
{
	dhcp6_build_u16(builder, DHCP6_CLIENT_ARCH, 7);
	dhcp6_build_vendor_class(
		builder, DHCP6_ENTERPRISE_UEFI, "PXEClient:Arch:00007:UNDI:003000");
}

static void add_http(struct dhcp6_builder *builder)
{
	dhcp6_build_u16(builder, DHCP6_CLIENT_ARCH, 16);
	dhcp6_build_vendor_class(
		builder, DHCP6_ENTERPRISE_UEFI, "HTTPClient:Arch:00016:UNDI:003000");
}

static void add_ipxe(struct dhcp6_builder *builder)
{
	add_pxe(builder);
	dhcp6_build_user_class(builder, "iPXE");
}

static const struct ask6 driver = {
	.client = 1, .wanted = {DHCP6_DNS_SERVERS}, .duid = {uefi_duid, 18}};
static const struct ask6 pxe = {
	.client = 1, .iaid = 1, .wanted = BOOT_WANTED, .duid = {uefi_duid, 18}, .more = add_pxe};
static const struct ask6 http = {
	.client = 1, .iaid = 2, .wanted = BOOT_WANTED, .duid = {uefi_duid, 18}, .more = add_http};
static const struct ask6 ipxe = {
	.client = 1, .iaid = 3, .wanted = BOOT_WANTED, .duid = {ipxe_duid, 18}, .more = add_ipxe};

/* The value of an option of the last reply; size 0 and NULL if it is absent. */
static struct dhcp6_bytes option_of(const struct rig *rig, uint16_t code)
{
	struct dhcp6_bytes value = {NULL, 0};
	(void)dhcp6_find(rig_reply6(rig, rig->effects.reply.type).options, code, &value);
	return value;
}

static void expect_option(const struct rig *rig, uint16_t code, const void *data, size_t size)
{
	struct dhcp6_bytes value = option_of(rig, code);
	assert_int_equal(value.size, size);
	assert_memory_equal(value.data, data, size);
}

static void expect_url(const struct rig *rig, const char *beginning)
{
	struct dhcp6_bytes value = option_of(rig, DHCP6_BOOT_URL);
	assert_true(value.size >= strlen(beginning));
	assert_memory_equal(value.data, beginning, strlen(beginning));
}

static void set_lab6(struct rig *rig, Pxe__SubnetDhcp6 mode, Pxe__SubnetIdentify identify)
{
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab6");
	subnet.dhcpv6 = mode;
	subnet.identify = identify;
	rig_put_subnet(rig, &subnet);
}

static void one_boot_has_one_address_and_one_uuid(void **state) /* FIELD 18; FIELD6 1, 2 */
{
	struct rig *rig = *state;
	const struct ask6 stages[] = {driver, pxe, http, ipxe, {.client = 1, .iaid = 4}};
	for (size_t i = 0; i < 5; i++) {
		ipaddr ip = rig_lease6(rig, stages[i]);
		assert_ip_equal(ip, DERIVED(1));
		if (i == 0 || i == 4)
			continue;
		assert_true(rig->effects.event[0].has_uuid);
		assert_memory_equal(rig->effects.event[0].uuid, ipxe_duid + 2, 16);
	}
}

static void only_the_system_counts_as_up(void **state) /* FIELD6 4 */
{
	struct rig *rig = *state;
	const char *text = "";
	rig_lease6(rig, driver);
	assert_int_equal(rig->effects.event_count, 0);
	struct ask6 with_timers = driver;
	with_timers.wanted[1] = DHCP6_SOL_MAX_RT;
	with_timers.wanted[2] = DHCP6_INF_MAX_RT;
	with_timers.wanted[3] = DHCP6_REFRESH_SECONDS;
	rig_lease6(rig, with_timers);
	assert_int_equal(rig->effects.event_count, 0);
	with_timers.duid.size = 0; /* UEFI always has a DUID-UUID */
	rig_lease6(rig, with_timers);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	rig_lease6(rig, pxe);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_ACK, NULL));
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	struct ask6 ask = ipxe;
	ask.type = DHCP6_SOLICIT;
	rig_ask6(rig, &ask);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, &text));
	assert_string_equal(text, "iPXE");
	assert_true(rig->effects.event[0].ip == IP6_ANY);
	rig_lease6(rig, (struct ask6){.client = 1, .duid = {ipxe_duid, 18}});
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	assert_false(rig->effects.event[0].has_uuid);
}

static void pxe_gets_a_url_and_no_vendor_class(void **state) /* FIELD 43; FIELD6 3, 6 */
{
	struct rig *rig = *state;
	struct ask6 ask = pxe;
	ask.type = DHCP6_SOLICIT;
	rig_ask6(rig, &ask);
	expect_url(rig, "tftp://[2001:db8:20::11]/ipxe");
	assert_null(option_of(rig, DHCP6_VENDOR_CLASS).data);
	assert_null(option_of(rig, DHCP6_BOOT_PARAMETERS).data);
	assert_false(rig->effects.reply.wants_route);
	rig_lease6(rig, pxe);
	expect_url(rig, "tftp://[2001:db8:20::11]/ipxe");
	assert_true(rig->effects.reply.wants_route);
	ask.relays = 1;
	ask.link = FAR6(1);
	rig_lease6(rig, ask);
	assert_false(rig->effects.reply.wants_route);
	rig_lease6(rig, ipxe);
	expect_url(rig, "http://[2001:db8:20::11]:8081/boot");
	assert_false(rig->effects.reply.wants_route);
}

static void http_boot_gets_its_class_back(void **state) /* FIELD6 7 */
{
	struct rig *rig = *state;
	struct ask6 ask = http;
	ask.type = DHCP6_SOLICIT;
	rig_ask6(rig, &ask);
	expect_url(rig, "http://[2001:db8:20::11]:8081/ipxe");
	expect_option(rig, DHCP6_VENDOR_CLASS, "\0\0\x01\x57\0\x0aHTTPClient", 16);
}

static void the_local_disk_is_a_url_that_firmware_rejects(void **state) /* FIELD 65, FIELD6 6 */
{
	static const char url[] = "local://[2001:db8:20::11]/boot-from-disk";
	struct rig *rig = *state;
	rig_subnet6(rig, "lab6", LAB6(0), "local");
	rig_lease6(rig, pxe);
	expect_option(rig, DHCP6_BOOT_URL, url, strlen(url));
	expect_option(rig, DHCP6_VENDOR_CLASS, "\0\0\x01\x57\0\x09PXEClient", 15);
	assert_false(rig->effects.reply.wants_route);
	rig_lease6(rig, http);
	expect_option(rig, DHCP6_BOOT_URL, url, strlen(url));
	expect_option(rig, DHCP6_VENDOR_CLASS, "\0\0\x01\x57\0\x0aHTTPClient", 16);
	rig_lease6(rig, ipxe);
	expect_url(rig, "http://[2001:db8:20::11]:8081/boot");
}

static void add_own_class(struct dhcp6_builder *builder)
{
	dhcp6_build_u16(builder, DHCP6_CLIENT_ARCH, 19);
	dhcp6_build_option(builder, DHCP6_CLIENT_NII, "\1\3\x10", 3);
	dhcp6_build_vendor_class(builder, 33049, "NVIDIA/BF/PXE");
}

static void http_boot_with_its_own_vendor_class_gets_a_url(void **state) /* FIELD 46b */
{
	struct rig *rig = *state;
	struct ask6 ask = http;
	ask.more = add_own_class;
	rig_lease6(rig, ask);
	expect_url(rig, "http://[2001:db8:20::11]:8081/ipxe");
	expect_option(rig, DHCP6_VENDOR_CLASS, "\0\0\x01\x57\0\x0aHTTPClient", 16);
	assert_true(rig->effects.reply.wants_route);
}

static void add_arm(struct dhcp6_builder *builder)
{
	dhcp6_build_u16(builder, DHCP6_CLIENT_ARCH, 11);
}

static void an_architecture_alone_asks_for_a_boot_file(void **state) /* FIELD6 15 */
{
	rig_lease6(*state, (struct ask6){.client = 1, .wanted = {DHCP6_BOOT_URL}, .more = add_arm});
	expect_url(*state, "tftp://[2001:db8:20::11]/ipxe");
}

static void a_service_address_without_an_owner_is_named_rather_than_no_file(void **state)
{
	struct rig *rig = *state;
	uint8_t server_ip[4], bytes[IP_BYTES_MAX];
	ProtobufCBinaryData service = msg_ip_field(LAB6(5), bytes);
	Pxe__Settings settings;
	Pxe__Put put = PXE__PUT__INIT;

	rig_settings_fill(&settings, PXE__DHCP_MODE__DHCP_ON, server_ip);
	settings.service_ip = &service;
	settings.n_service_ip = 1;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	rig_put(rig, &put);
	rig_node_ip6(rig, 0);
	rig_lease6(rig, pxe);
	expect_url(rig, "tftp://[2001:db8:20::5]/ipxe");
}

static void without_an_ipv6_address_the_event_says_why_nothing_boots(void **state)
{
	struct rig *rig = *state;
	struct ask6 ask = pxe;
	const char *text = "";
	rig_node_ip6(rig, 0);
	ask.relays = 1;
	ask.link = FAR6(1);
	rig_lease6(rig, ask);
	assert_null(option_of(rig, DHCP6_BOOT_URL).data);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_ACK, &text));
	assert_non_null(strstr(text, "no IPv6 address to boot from"));
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1});
	rig_expect_silence(rig);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "nodes' segment"));
}

static void note_boot(struct rig *rig, unsigned client)
{
	uint8_t mac[6];
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	rig_mac(client, mac);
	machine.mac = (ProtobufCBinaryData){6, mac};
	machine.first_ms = machine.last_ms = machine.boot_ms = rig->view.now_ms;
	seen.n_machines = 1;
	seen.machines = machines;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static void a_stateless_subnet_leases_to_firmware_alone(void **state) /* FIELD6 8, 9 */
{
	struct rig *rig = *state;
	struct ask6 ask = ipxe;
	set_lab6(rig, PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS, 0);
	assert_true(rig_lease6(rig, (struct ask6){.client = 2}) == 0);
	assert_int_equal(dhcp6_status(rig_ia6(rig, DHCP6_REPLY).options), DHCP6_NO_ADDRS_AVAIL);
	assert_true(rig_lease6(rig, pxe) == DERIVED(1));
	note_boot(rig, 1);
	ask.type = DHCP6_INFORMATION_REQUEST;
	rig_send6(rig, &ask);
	expect_url(rig, "http://[2001:db8:20::11]:8081/boot");
	expect_option(rig, DHCP6_REFRESH_SECONDS, "\0\0\x0e\x10", 4);
	assert_null(option_of(rig, DHCP6_IA_NA).data);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	ask = (struct ask6){.type = DHCP6_INFORMATION_REQUEST, .client = 1, .no_duid = true};
	rig_send6(rig, &ask);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
	rig_pass(rig, RIG_LEASE_S * 1000);
	rig_send6(rig, &ask);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_INFORM, NULL));
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_SYSTEM_UP, NULL));
}

static void nothing_is_sent_where_it_is_off_or_the_host_is_ignored(void **state)
{
	struct rig *rig = *state;
	rig_host(rig, "shunned", 2, 0, true);
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 2});
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_IGNORED), 1);
	set_lab6(rig, PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF, 0);
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT, .client = 1});
	rig_expect_silence(rig);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_OFF), 1);
}

static void relays_are_mirrored_eight_deep(void **state) /* FIELD6 19 */
{
	struct rig *rig = *state;
	struct ask6 ask = {.client = 1, .relays = DHCP6_RELAYS_MAX, .link = FAR6(1)};
	struct dhcp6_bytes id;
	assert_true(rig_lease6(rig, ask) == FAR6(0x525400000001));
	struct dhcp6_message reply = rig_reply6(rig, DHCP6_REPLY);
	assert_int_equal(reply.relay_type, DHCP6_RELAY_REPL);
	assert_int_equal(reply.relay_count, DHCP6_RELAYS_MAX);
	for (size_t i = 0; i < reply.relay_count; i++) {
		assert_true(dhcp6_find(reply.relays[i].options, DHCP6_INTERFACE_ID, &id));
		assert_int_equal(id.data[4], '0' + i);
	}
	assert_ip_equal(rig->effects.reply.ip, LAB6(1));
	assert_ip_equal(rig->effects.reply.source_ip, RIG_NODE6);
	assert_int_equal(rig->effects.reply.port, DHCP6_SERVER_PORT);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_RELAYED), 2);
	ask.type = DHCP6_SOLICIT;
	ask.relays++;
	rig_send6(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_MALFORMED_RELAY), 1);
}

static void add_mac_and_port(struct dhcp6_builder *builder)
{
	dhcp6_build_option(builder, DHCP6_CLIENT_MAC, "\0\1\x52\x54\0\0\0\x09", 8);
	dhcp6_build_u16(builder, DHCP6_RELAY_PORT, 0);
}

static void a_relay_may_name_the_mac_address_and_its_own_port(void **state)
{
	struct rig *rig = *state;
	const struct ask6 ask = {
		.client = 1, .relays = 1, .link = FAR6(1), .relay_more = add_mac_and_port};
	assert_true(rig_lease6(rig, ask) == FAR6(0x525400000009));
	assert_int_equal(rig->effects.reply.port, 4500);
}

static void only_a_lightweight_relay_may_omit_the_link(void **state)
{
	struct rig *rig = *state;
	const char *text = "";
	assert_true(rig_lease6(rig, (struct ask6){.client = 1, .relays = 1}) == DERIVED(1));
	assert_int_equal(rig->effects.reply.port, DHCP6_SERVER_PORT);
	rig_send6(rig, &(struct ask6){.type = DHCP6_SOLICIT,
			       .client = 2,
			       .relays = 1,
			       .link = IP6(0xfe80000000000000, 1)});
	rig_expect_silence(rig);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "no link address"));
}

static void the_mac_address_of_a_duid_is_no_identity(void **state) /* FIELD6 16 */
{
	struct rig *rig = *state;
	const uint8_t duid[] = {0, 1, 0, 1, 1, 2, 3, 4, 0x52, 0x54, 0, 0, 0, 7};
	struct ask6 ask = {.client = 1, .duid = {duid, sizeof duid}};
	rig_host(rig, "n07", 7, 0, false);
	assert_true(rig_lease6(rig, ask) == DERIVED(1));
	ask.relays = 1;
	ask.link = FAR6(1);
	ask.peer = IP6(0xfe80000000000000, 0x1234567812345678);
	ipaddr one = rig_lease6(rig, ask);
	assert_string_equal(rig->effects.event[0].host, "n07");
	ask.iaid++;
	ipaddr other = rig_lease6(rig, ask);
	assert_true(one != other && one != FAR6(0x525400000007) && other != FAR6(0x525400000007));
}

static void a_subnet_may_go_by_duid_and_iaid(void **state) /* FIELD6 20 */
{
	struct rig *rig = *state;
	uint8_t duid[DHCP6_DUID_MAX] = {0, 2};
	const struct ask6 ask = {.client = 1, .duid = {duid, sizeof duid}};
	set_lab6(rig, 0, PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID);
	ipaddr first = rig_lease6(rig, ask);
	assert_true(rig_lease6(rig, ask) == first);
	duid[sizeof duid - 1] = 1;
	assert_true(rig_lease6(rig, ask) != first);
	assert_true(rig_lease6(rig, pxe) != rig_lease6(rig, http));
}

static Pxe__Option give(Pxe__OptionSpace space, uint16_t code, const char *value, bool always)
{
	Pxe__Option option = PXE__OPTION__INIT;
	option.space = space;
	option.code = code;
	option.enterprise = space == PXE__OPTION_SPACE__OPTION_VENDOR6 ? 4491 : 0;
	option.data = (ProtobufCBinaryData){strlen(value), (uint8_t *)(uintptr_t)value};
	option.always = always;
	return option;
}

static uint8_t server_bytes[IP_BYTES_MAX];

/* The cluster has options of both families, and the subnet its fields. */
static void configure_options(struct rig *rig)
{
	static char large[1001], domain[] = "lab.example";
	Pxe__Settings settings = *model_settings(rig->model);
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab6");
	ProtobufCBinaryData server = msg_ip_field(LAB6(0x53), server_bytes);
	Pxe__Put put = PXE__PUT__INIT;
	memset(large, 'x', sizeof large - 1);
	Pxe__Option options[] = {give(PXE__OPTION_SPACE__OPTION_DHCP6, 200, "asked", false),
		give(PXE__OPTION_SPACE__OPTION_DHCP6, 1000, "always", true),
		give(PXE__OPTION_SPACE__OPTION_DHCP6, DHCP6_BOOT_URL, "tftp://[2001:db8::9]/own",
			false),
		give(PXE__OPTION_SPACE__OPTION_VENDOR6, 1, "a", false),
		give(PXE__OPTION_SPACE__OPTION_VENDOR6, 2, "b", false),
		give(PXE__OPTION_SPACE__OPTION_DHCP, 201, "four", true),
		give(PXE__OPTION_SPACE__OPTION_DHCP6, 300, large, false),
		give(PXE__OPTION_SPACE__OPTION_DHCP6, 301, large, false)};
	Pxe__Option *list[8];
	for (size_t i = 0; i < 8; i++)
		list[i] = &options[i];
	settings.n_options = 8;
	settings.options = list;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
	subnet.n_dns_ip = subnet.n_ntp_ip = 1;
	subnet.dns_ip = subnet.ntp_ip = &server;
	subnet.domain = domain;
	rig_put_subnet(rig, &subnet);
}

static void options_follow_the_request_list(void **state)
{
	struct rig *rig = *state;
	uint8_t ntp[20] = {0, 1, 0, 16};
	configure_options(rig);
	memcpy(ntp + 4, server_bytes, 16);
	rig_lease6(rig, (struct ask6){.client = 1, .wanted = {23, 24, 31, 56, 17, 200, 201, 59}});
	expect_option(rig, DHCP6_DNS_SERVERS, server_bytes, 16);
	expect_option(rig, DHCP6_DOMAIN_SEARCH, "\3lab\7example", 13);
	expect_option(rig, DHCP6_SNTP_SERVERS, server_bytes, 16);
	expect_option(rig, DHCP6_NTP_SERVER, ntp, sizeof ntp);
	expect_option(rig, DHCP6_VENDOR_OPTIONS, "\0\0\x11\x8b\0\1\0\1a\0\2\0\1b", 14);
	expect_option(rig, 200, "asked", 5);
	expect_url(rig, "tftp://[2001:db8::9]/own");
	assert_null(option_of(rig, 201).data);
	rig_lease6(rig, pxe);
	expect_url(rig, "tftp://[2001:db8:20::11]/ipxe");
	expect_option(rig, 1000, "always", 6);
	assert_null(option_of(rig, 200).data);
	assert_null(option_of(rig, DHCP6_VENDOR_OPTIONS).data);
	rig_lease(rig, 1);
	assert_true(dhcp4_has(&rig->reply, 201));
	assert_false(dhcp4_has(&rig->reply, 200));
}

static void expect_refusal_with_options(const struct rig *rig)
{
	assert_int_equal(dhcp6_status(rig_ia6(rig, DHCP6_ADVERTISE).options), DHCP6_NO_ADDRS_AVAIL);
	expect_option(rig, DHCP6_DNS_SERVERS, server_bytes, 16);
	expect_option(rig, 200, "asked", 5);
	assert_null(option_of(rig, DHCP6_BOOT_URL).data);
	assert_null(option_of(rig, DHCP6_PREFERENCE).data);
}

static void a_refusal_has_a_status_and_the_requested_options(void **state) /* RFC 9915 §18.3.9 */
{
	struct rig *rig = *state;
	struct ask6 ask = {.type = DHCP6_SOLICIT, .wanted = {23, 200, 59}};
	configure_options(rig);
	rig_pool6(rig, "lab6", LAB6(0x100), LAB6(0x100));
	assert_true(rig_lease6(rig, (struct ask6){.client = 1}) == LAB6(0x100));
	for (ask.client = 2; ask.client <= 3; ask.client++) { /* the second one needs no commit */
		rig_ask6(rig, &ask);
		expect_refusal_with_options(rig);
	}
	set_lab6(rig, PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS, 0);
	rig_ask6(rig, &ask);
	expect_refusal_with_options(rig);
}

static void an_option_that_does_not_fit_is_left_out(void **state)
{
	struct rig *rig = *state;
	configure_options(rig);
	rig_lease6(rig, (struct ask6){.client = 1, .wanted = {300, 301, 200}});
	assert_int_equal(option_of(rig, 300).size, 1000);
	assert_null(option_of(rig, 301).data);
	expect_option(rig, 200, "asked", 5);
}

static void explain_lists_the_options_of_dhcpv6(void **state)
{
	struct rig *rig = *state;
	const struct boot_client client = {.mac_bytes = 6, .mac = {2}, .subnet_ip = LAB6(0)};
	Pxe__BootExplanation *explanation = malloc(sizeof *explanation);
	size_t found = 0;
	assert_non_null(explanation);
	pxe__boot_explanation__init(explanation);
	configure_options(rig);
	dhcp_explain(&dhcp6_protocol, rig->model, &client, false, explanation);
	for (size_t i = 0; i < explanation->n_lines; i++) {
		found += strcmp(explanation->lines[i]->result, "v6.dns-servers=2001:db8:20::53") ==
			 0;
		assert_null(strstr(explanation->lines[i]->result, "four"));
	}
	assert_int_equal(found, 1);
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

static void explain_shows_the_url_that_firmware_gets(void **state)
{
	struct rig *rig = *state;
	struct boot_client client = {
		.mac_bytes = 6, .arch = 7, .is_pxe = true, .subnet_ip = LAB6(0)};
	struct boot_source source;
	size_t found = 0;
	rig_mac(1, client.mac);
	boot_source_of_model(rig->model, &source);
	Pxe__BootExplanation *explanation = boot_explain(&source, &client, RIG_NODE6, 8081,
		(const char *const[]){"http://[2001:db8:20::11]:8081"}, 1);
	rig_lease6(rig, pxe);
	for (size_t i = 0; i < explanation->n_lines; i++) {
		const Pxe__Explained *line = explanation->lines[i];
		if (strcmp(line->value, "option 59") == 0 && found++ == 0)
			expect_option(rig, DHCP6_BOOT_URL, line->result, strlen(line->result));
	}
	assert_int_equal(found, 2); /* and one for iPXE */
	pxe__boot_explanation__free_unpacked(explanation, NULL);
}

static void add_fqdn(struct dhcp6_builder *builder)
{
	dhcp6_build_fqdn(builder, DHCP6_FQDN_S, "laptop");
}

static void the_name_is_the_hosts_or_the_clients_own(void **state)
{
	struct rig *rig = *state;
	struct lease lease;
	rig_lease6(rig, (struct ask6){.client = 1, .more = add_fqdn});
	expect_option(rig, DHCP6_CLIENT_FQDN, "\6\6laptop", 8); /* flags N and O */
	assert_true(model_lease_of_ip(rig->model, DERIVED(1), &lease));
	assert_string_equal(lease.hostname, "laptop");
	rig_host(rig, "n02", 2, 0, false);
	rig_lease6(rig, (struct ask6){.client = 2, .wanted = {DHCP6_CLIENT_FQDN}});
	expect_option(rig, DHCP6_CLIENT_FQDN, "\4\3n02", 5);
	rig_lease6(rig, (struct ask6){.client = 2});
	assert_null(option_of(rig, DHCP6_CLIENT_FQDN).data);
}

static void the_name_has_the_subnets_domain(void **state) /* RFC 4704 §4.2 */
{
	struct rig *rig = *state;
	configure_options(rig);
	rig_host(rig, "n02", 2, 0, false);
	rig_lease6(rig, (struct ask6){.client = 1, .more = add_fqdn});
	expect_option(rig, DHCP6_CLIENT_FQDN, "\6\6laptop\3lab\7example", 21);
	rig_lease6(rig, (struct ask6){.client = 2, .more = add_fqdn});
	expect_option(rig, DHCP6_CLIENT_FQDN, "\6\3n02\3lab\7example", 18);
}

static void add_ia(struct dhcp6_builder *builder)
{
	dhcp6_build_open_ia(builder, DHCP6_IA_NA, 1, 0, 0);
}

static void invalid_messages_are_dropped_and_counted(void **state) /* RFC 9915 §16 */
{
	struct rig *rig = *state;
	const struct {
		struct ask6 ask;
		enum dhcp_count count;
	} cases[] = {
		{{.type = DHCP6_SOLICIT, .no_duid = true}, DHCP_COUNT_MALFORMED_IDENTITY},
		{{.type = DHCP6_SOLICIT, .server = {rig_server_duid, 18}},
			DHCP_COUNT_MALFORMED_SERVER_ID},
		{{.type = DHCP6_REBIND, .server = {rig_server_duid, 18}},
			DHCP_COUNT_MALFORMED_SERVER_ID},
		{{.type = DHCP6_REQUEST, .no_server = true}, DHCP_COUNT_MALFORMED_SERVER_ID},
		{{.type = DHCP6_RELEASE, .no_server = true}, DHCP_COUNT_MALFORMED_SERVER_ID},
		{{.type = DHCP6_REQUEST, .server = {uefi_duid, 18}}, DHCP_COUNT_DROP_OTHER_SERVER},
		{{.type = DHCP6_RELEASE, .server = {uefi_duid, 18}}, DHCP_COUNT_DROP_OTHER_SERVER},
		{{.type = DHCP6_INFORMATION_REQUEST, .more = add_ia}, DHCP_COUNT_MALFORMED_OPTION},
		{{.type = DHCP6_ADVERTISE}, DHCP_COUNT_DROP_TYPE},
		{{.type = 200}, DHCP_COUNT_DROP_TYPE},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		uint64_t before = rig_count6(rig, cases[i].count);
		rig_send6(rig, &cases[i].ask);
		rig_expect_silence(rig);
		assert_int_equal(rig_count6(rig, cases[i].count), before + 1);
	}
	assert_int_equal(rig_count6(rig, DHCP_COUNT_MALFORMED), 6);
	assert_int_equal(rig_count(rig, DHCP_COUNT_MALFORMED), 0);
}

/* Each byte changed, and each length: whatever is counted has a name. */
static void damaged_messages_are_survived(void **state)
{
	struct rig *rig = *state;
	struct ask6 ask = ipxe;
	uint8_t packet[DHCP_INPUT_MAX + 1] = {0};
	ask.type = DHCP6_RENEW;
	ask.ip[0] = FAR6(7);
	ask.relays = 2;
	ask.link = FAR6(1);
	size_t size = rig_packet6(&ask, packet, sizeof packet);
	for (size_t at = 0; at < size; at++) {
		rig_send6_bytes(rig, rig_input6(rig, 1, true), packet, at);
		for (unsigned bit = 0; bit < 8; bit++) {
			packet[at] ^= (uint8_t)(1u << bit);
			rig_send6_bytes(rig, rig_input6(rig, 1, true), packet, size);
			if (rig->effects.has_proposal)
				rig_commit(rig);
			packet[at] ^= (uint8_t)(1u << bit);
		}
	}
	rig_send6_bytes(rig, rig_input6(rig, 1, true), packet, sizeof packet);
	assert_int_equal(rig_count6(rig, DHCP_COUNT_MALFORMED_SIZE), 1);
	assert_true(rig_count6(rig, DHCP_COUNT_MALFORMED) > size);
	for (unsigned i = 1; i < DHCP_COUNT_COUNT; i++)
		if (rig_count6(rig, (enum dhcp_count)i) > 0)
			assert_non_null(dhcp_count_name(true, (enum dhcp_count)i));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, pxe_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_boot_has_one_address_and_one_uuid),
		TEST(only_the_system_counts_as_up),
		TEST(pxe_gets_a_url_and_no_vendor_class),
		TEST(http_boot_gets_its_class_back),
		TEST(the_local_disk_is_a_url_that_firmware_rejects),
		TEST(http_boot_with_its_own_vendor_class_gets_a_url),
		TEST(an_architecture_alone_asks_for_a_boot_file),
		TEST(a_service_address_without_an_owner_is_named_rather_than_no_file),
		TEST(without_an_ipv6_address_the_event_says_why_nothing_boots),
		TEST(a_stateless_subnet_leases_to_firmware_alone),
		TEST(nothing_is_sent_where_it_is_off_or_the_host_is_ignored),
		TEST(relays_are_mirrored_eight_deep),
		TEST(a_relay_may_name_the_mac_address_and_its_own_port),
		TEST(only_a_lightweight_relay_may_omit_the_link),
		TEST(the_mac_address_of_a_duid_is_no_identity),
		TEST(a_subnet_may_go_by_duid_and_iaid),
		TEST(options_follow_the_request_list),
		TEST(a_refusal_has_a_status_and_the_requested_options),
		TEST(an_option_that_does_not_fit_is_left_out),
		TEST(explain_lists_the_options_of_dhcpv6),
		TEST(explain_shows_the_url_that_firmware_gets),
		TEST(the_name_is_the_hosts_or_the_clients_own),
		TEST(the_name_has_the_subnets_domain),
		TEST(invalid_messages_are_dropped_and_counted),
		TEST(damaged_messages_are_survived),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
