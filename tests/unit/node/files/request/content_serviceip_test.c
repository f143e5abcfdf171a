/* Service addresses in what is made for machines: which nodes a script, a configuration and a
 * template name, in which order, and how a script is asked for by TFTP. */
#include "tests/unit/node/files/content/content_fixture.h"

#include "node/link/observed/observed.h"
#include "proto/msg/msg_ip.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NODE(n)    (0x0a000000u + (n)) /* 10.0.0.n */
#define SERVICE    NODE(20)
#define SCRIPT     "boot/52-54-00-aa-00-02.ipxe"
#define TEMPLATE   "t/52-54-00-aa-00-02/seed.cfg"
#define LIST_OF(a) "\nset node0 " a ":start\n"

static void put_place(struct fixture *f, uint64_t holder)
{
	uint8_t ip[4] = {10, 0, 0, 20};
	Pxe__Place place = PXE__PLACE__INIT;

	place.ip = (ProtobufCBinaryData){4, ip};
	place.holder = holder;
	place.serial = 1;
	fixture_put(f, RECORD_PLACE, ip, 4, &place.base);
	fixture_sync(f);
}

static void put_profile(struct fixture *f)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};
	uint8_t sha256[32], digest[32];

	fixture_blob(f->blobs, "kernel", 6, sha256);
	fixture_version(f, "img", 0x11, "k", sha256, 6, true, 1, digest);
	fixture_image(f, "img", digest);
	profile.name = fixture_text("p");
	profile.image = fixture_text("img");
	profile.kernel = fixture_text("k");
	profile.args = fixture_text("url={{base_url}}/x phone={{phone_home}}");
	template.name = fixture_text("seed.cfg");
	template.text = fixture_text("{{server}} {{base_urls}} log={{syslog}}");
	profile.templates = templates;
	profile.n_templates = 1;
	fixture_put(f, RECORD_PROFILE, "p", 1, &profile.base);
}

/* Three nodes, of which this is the first; one service address, which the second has. */
static int setup(void **state)
{
	static const uint8_t ips[3][4] = {{10, 0, 0, 1}, {10, 0, 0, 2}, {10, 0, 0, 3}};
	struct fixture *f = fixture_open(1);
	uint8_t ip[4] = {10, 0, 0, 20};
	ProtobufCBinaryData service = {4, ip};
	Pxe__Settings settings = PXE__SETTINGS__INIT;

	fixture_member(f, 1, "n1", ips[0], 8080);
	fixture_member(f, 2, "n2", ips[1], 80);
	fixture_member(f, 3, "n3", ips[2], 80);
	settings.profile = fixture_text("p");
	settings.syslog = PXE__TOGGLE__TOGGLE_YES;
	settings.service_ip = &service;
	settings.n_service_ip = 1;
	fixture_put(f, RECORD_SETTINGS, NULL, 0, &settings.base);
	put_profile(f);
	put_place(f, 2);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	fixture_close(*state);
	return 0;
}

static void know(struct fixture *f, bool isolated, size_t count, uint64_t first, uint64_t second)
{
	const struct content_nodes nodes = {
		.isolated = isolated, .live_count = count, .live = {first, second}};

	content_source_set_nodes(f->content, &nodes);
}

static void open_at(struct fixture *f, uint32_t local_ip, const char *path, struct content *content)
{
	const struct content_request request = {
		.path = path, .client_ip = NODE(50), .local_ip = local_ip, .local_port = 80};

	assert_int_equal(request_route(f->requests, &request, content), 0);
}

static void expect(struct fixture *f, uint32_t local_ip, const char *path, const char *part)
{
	struct content content;

	open_at(f, local_ip, path, &content);
	assert_int_equal(content.kind, CONTENT_TEXT);
	if (strstr(content.text, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, content.text);
	content_fini(&content);
}

static void test_the_service_address_stands_first_then_the_nodes_that_live(void **state)
{
	struct fixture *f = *state;

	know(f, false, 2, 1, 3);
	expect(f, NODE(1), SCRIPT,
		LIST_OF("http://10.0.0.20:80\n"
			"set node1 http://10.0.0.1:80\n"
			"set node2 http://10.0.0.1:8080\n"
			"set node3 http://10.0.0.3:80\n"));
}

/* Counts, for 300 machines behind a relay, which node their script tries first. */
static void count_first_nodes(struct fixture *f, unsigned ret_count[4])
{
	for (unsigned i = 0; i < 300; i++) {
		char path[64];
		struct content content;
		snprintf(path, sizeof path, "boot/52-54-00-bb-%02x-%02x.ipxe", i >> 8, i & 255);
		const struct content_request request = {.path = path,
			.client_ip = 0x0a010032,
			.local_ip = NODE(1),
			.local_port = 8080};
		assert_int_equal(request_route(f->requests, &request, &content), 0);
		const char *first = strstr(content.text, "set node0 http://10.0.0.");
		assert_non_null(first);
		assert_non_null(strstr(content.text, " http://10.0.0.1:8080\n"));
		ret_count[(first[strlen("set node0 http://10.0.0.")] - '0') % 4]++;
		content_fini(&content);
	}
}

static void test_without_a_service_address_relayed_machines_spread_over_live_nodes(void **state)
{
	struct fixture *f = *state;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t network[4] = {10, 1, 0, 0};
	unsigned count[4] = {0};

	subnet.name = fixture_text("far");
	subnet.network_ip = (ProtobufCBinaryData){4, network};
	subnet.prefix_len = 24;
	fixture_put(f, RECORD_SUBNET, "far", 3, &subnet.base);
	put_place(f, 0);
	know(f, false, 2, 1, 3);
	count_first_nodes(f, count);
	assert_in_range(count[1], 120, 180);
	assert_int_equal(count[3], 300 - count[1]);
}

/* Who is asked at the service address has it: it is the one that is lost when that is. */
static void test_the_holders_own_address_stands_behind_the_others(void **state)
{
	struct fixture *f = *state;

	know(f, false, 2, 1, 3);
	expect(f, SERVICE, SCRIPT,
		LIST_OF("http://10.0.0.20:80\n"
			"set node1 http://10.0.0.3:80\n"
			"set node2 http://10.0.0.1:8080\n"));
}

static void test_nodes_that_are_dead_are_named_only_where_nobody_else_is(void **state)
{
	struct fixture *f = *state;

	put_place(f, 0);
	know(f, false, 1, 1, 0);
	expect(f, NODE(1), "grub.cfg-01-52-54-00-aa-00-02",
		"\"(tftp,10.0.0.1)\"\n  set node1=\"(tftp,10.0.0.1)\"\nfi\n");
	expect(f, 0, SCRIPT,
		LIST_OF("http://10.0.0.1:8080\n"
			"set node1 http://10.0.0.2:80\n"
			"set node2 http://10.0.0.3:80\n"));
}

static void test_until_the_loop_says_who_lives_all_are_named(void **state)
{
	struct fixture *f = *state;

	expect(f, SERVICE, SCRIPT,
		LIST_OF("http://10.0.0.20:80\n"
			"set node1 http://10.0.0.1:8080\n"
			"set node2 http://10.0.0.2:80\n"
			"set node3 http://10.0.0.3:80\n"));
}

static void test_an_isolated_node_names_itself_first_and_the_service_address_last(void **state)
{
	struct fixture *f = *state;

	know(f, true, 1, 1, 0);
	expect(f, 0, SCRIPT,
		LIST_OF("http://10.0.0.1:8080\n"
			"set node1 http://10.0.0.2:80\n"
			"set node2 http://10.0.0.3:80\n"
			"set node3 http://10.0.0.20:80\n"));
}

/* A placement is no change of the configuration: it counts at once all the same. */
static void test_who_has_the_address_is_known_at_once(void **state)
{
	struct fixture *f = *state;

	know(f, false, 2, 1, 3);
	put_place(f, 1);
	expect(f, SERVICE, SCRIPT, "\nset node0 http://10.0.0.20:8080\n"); /* its port */
	put_place(f, 0);
	expect(f, NODE(1), SCRIPT, "\nset node0 http://10.0.0.1:80\n");
}

/* An installer runs for minutes: the node that gave it its kernel may not. */
static void test_a_system_gets_the_service_address_unless_that_has_failed(void **state)
{
	struct fixture *f = *state;
	struct content content;

	know(f, false, 2, 1, 3);
	expect(f, SERVICE, TEMPLATE,
		"10.0.0.20 http://10.0.0.20:80 http://10.0.0.3:80 http://10.0.0.1:8080 "
		"log=10.0.0.20");
	open_at(f, SERVICE, SCRIPT, &content);
	assert_non_null(strstr(content.text, "set node0 http://10.0.0.20:80\n"));
	assert_non_null(strstr(content.text, " url=${base}/x phone=${base}/phone-home/"));
	assert_null(strstr(content.text, "url=http:"));
	content_fini(&content);
	open_at(f, SERVICE, "grub.cfg-01-52-54-00-aa-00-02", &content);
	const char *fallback = strstr(content.text, "elif linux \"$node1\"/img@");

	assert_non_null(fallback);
	assert_ptr_equal(
		strstr(content.text, "url="), strstr(content.text, "url=http://10.0.0.20"));
	assert_non_null(strstr(fallback, "url=http://10.0.0.3"));
	assert_null(strstr(fallback, "url=http://10.0.0.20"));
	content_fini(&content);
}

static void test_a_query_may_stand_in_the_path(void **state)
{
	struct fixture *f = *state;
	struct content content;

	open_at(f, SERVICE, "boot/arch=7&boot=1a2b/52-54-00-aa-00-02.ipxe", &content);
	assert_true(content.script && content.mac_bytes == 6 && content.mac[5] == 2);
	assert_string_equal(content.profile, "p");
	content_fini(&content);
	expect(f, SERVICE, "boot/profile=local&arch=0/52-54-00-aa-00-02.ipxe",
		"# unknown machine 52:54:00:aa:00:02, profile local from menu or group\n");
	expect(f, SERVICE, "boot/uuid=12345678-1234-1234-1234-123456789abc/boot.ipxe",
		"# unknown machine");
	const char *const nothing[] = {"boot/arch/52-54-00-aa-00-02.ipxe",
		"boot/arch=7/52-54-00-aa-00-02", "boot/arch=7/x.ipxe",
		"boot/arch=7/a=1/52-54-00-aa-00-02.ipxe"};
	for (size_t i = 0; i < sizeof nothing / sizeof nothing[0]; i++) {
		const struct content_request request = {.path = nothing[i]};
		assert_int_equal(request_route(f->requests, &request, &content), -2); /* ENOENT */
	}
}

static void test_it_is_told_whether_a_service_address_was_asked(void **state)
{
	struct fixture *f = *state;
	struct content content;

	open_at(f, SERVICE, "img/k", &content);
	assert_true(content.service);
	content_fini(&content);
	open_at(f, NODE(1), "img/k", &content);
	assert_false(content.service);
	content_fini(&content);
}

/* ---- IPv6 */

#define NODE6(n) IP6(0x20010db800000000, n)

static uint8_t mac[6] = {0x52, 0x54, 0, 0xaa, 0, 2};

static void put_member6(struct fixture *f, uint64_t id)
{
	Pxe__Member member = PXE__MEMBER__INIT;
	uint8_t key[RECORD_KEY_MAX], ip[IP_BYTES_MAX], ip6[IP_BYTES_MAX];

	member.id = id;
	member.name = fixture_text(id == 1 ? "n1" : "n3");
	member.serve_ip = msg_ip_field(NODE(id), ip);
	member.serve_ip6 = msg_ip_field(NODE6(id), ip6);
	member.http_port = 80;
	fixture_put_key(f, key, record_key_u64(RECORD_MEMBER, id, key), &member.base);
	fixture_sync(f);
}

static void put_lease(struct fixture *f, ipaddr ip, uint64_t expires_ms)
{
	Pxe__Lease lease = PXE__LEASE__INIT;
	uint8_t bytes[IP_BYTES_MAX];

	lease.ip = msg_ip_field(ip, bytes);
	lease.mac = (ProtobufCBinaryData){sizeof mac, mac};
	lease.state = PXE__LEASE_STATE__LEASE_BOUND;
	lease.expires_ms = expires_ms;
	fixture_put(f, RECORD_LEASE, bytes, lease.ip.len, &lease.base);
	fixture_sync(f);
}

static void put_machine(struct fixture *f)
{
	Pxe__Machine machine = PXE__MACHINE__INIT;
	uint8_t ip[IP_BYTES_MAX];

	machine.mac = (ProtobufCBinaryData){sizeof mac, mac};
	machine.ip = msg_ip_field(NODE(50), ip);
	fixture_put(f, RECORD_MACHINE, mac, sizeof mac, &machine.base);
	fixture_sync(f);
}

static int open6(struct fixture *f, ipaddr client_ip, const char *path, struct content *content)
{
	const struct content_request request = {
		.path = path, .client_ip = client_ip, .local_ip = NODE6(1), .local_port = 80};

	return request_route(f->requests, &request, content);
}

static bool has_text6(struct fixture *f, ipaddr client_ip, const char *path, const char *part)
{
	struct content content;

	assert_int_equal(open6(f, client_ip, path, &content), 0);
	bool has = strstr(content.text, part) != NULL;
	content_fini(&content);
	return has;
}

static void test_an_ipv6_client_is_sent_only_to_ipv6_addresses(void **state)
{
	struct fixture *f = *state;
	uint8_t sha256[32], digest[32];
	struct content content;

	put_member6(f, 1);
	put_member6(f, 3);
	assert_true(has_text6(f, NODE6(50), SCRIPT,
		LIST_OF("http://[2001:db8::1]:80\nset node1 http://[2001:db8::3]:80\n")));
	fixture_sha("far", 3, sha256);
	fixture_version(f, "img", 0x22, "far", sha256, 3, true, 2, digest);
	fixture_sync(f);
	assert_int_equal(open6(f, NODE6(50), "img@222222222222/far", &content), -EIO);
	fixture_version(f, "img", 0x33, "far", sha256, 3, true, 3, digest);
	fixture_sync(f);
	assert_int_equal(open6(f, NODE6(50), "img@333333333333/far", &content), 0);
	assert_non_null(strstr(content.file.redirect_url, "http://[2001:db8::3]:80/blob/"));
	content_fini(&content);
}

static void test_an_ipv6_address_identifies_its_machine(void **state)
{
	const ipaddr derived = NODE6(0x525400aa0002), slaac = NODE6(0x505400fffeaa0002);
	const char *named = "machine 52:54:00:aa:00:02";
	struct fixture *f = *state;
	uint8_t found[6];

	put_lease(f, NODE6(0x1000), UINT64_MAX);
	assert_true(has_text6(f, NODE6(0x1000), "boot.ipxe", named));
	assert_false(has_text6(f, derived, "boot.ipxe", named)); /* it may be chance */
	put_machine(f);
	assert_true(has_text6(f, derived, "boot.ipxe", named));
	assert_true(has_text6(f, slaac, "boot.ipxe", named));
	/* This SLAAC address also has the form of a derived one. */
	assert_true(observed_mac_in_ip(NODE6(0x000000fffeaa0002), found));
	assert_memory_equal(found, "\x02\x00\x00\xaa\x00\x02", sizeof found);
}

static void test_only_a_running_lease_gives_the_address_of_the_other_family(void **state)
{
	struct fixture *f = *state;
	Pxe__Profile profile = PXE__PROFILE__INIT;

	profile.name = fixture_text("p");
	profile.script = fixture_text("echo <{{ip}}>");
	fixture_put(f, RECORD_PROFILE, "p", 1, &profile.base);
	put_machine(f);
	content_source_set_time(f->content, UINT64_C(1800000000000));
	put_lease(f, NODE(50), 1000);
	assert_true(has_text6(f, NODE6(0x50), SCRIPT, "<2001:db8::50>"));
	put_lease(f, NODE(50), UINT64_MAX);
	assert_true(has_text6(f, NODE6(0x50), SCRIPT, "<10.0.0.50>"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_without_a_service_address_relayed_machines_spread_over_live_nodes,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_service_address_stands_first_then_the_nodes_that_live, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_the_holders_own_address_stands_behind_the_others, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_nodes_that_are_dead_are_named_only_where_nobody_else_is, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_until_the_loop_says_who_lives_all_are_named, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_an_isolated_node_names_itself_first_and_the_service_address_last,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_has_the_address_is_known_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_system_gets_the_service_address_unless_that_has_failed, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_a_query_may_stand_in_the_path, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_it_is_told_whether_a_service_address_was_asked, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_an_ipv6_client_is_sent_only_to_ipv6_addresses, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_an_ipv6_address_identifies_its_machine, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_only_a_running_lease_gives_the_address_of_the_other_family, setup,
			teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
