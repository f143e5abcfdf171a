/* IPv6 on a node's segment: its routes, the evidence for a service address, and its own address. */
#include "node/failover/segment/segment_file.h"
#include "node/failover/segment/segment_own.h"
#include "node/failover/segment/segment_subnet.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/state/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define NET(n)   IP6(0x20010db800000000 + ((uint64_t)(n) << 16), 0)
#define SERVICE6 (NET(1) + 5)
#define SERVICE4 0x0a000105u

static void load(struct model *model, enum record_kind kind, const void *name, size_t name_bytes,
	const ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX], value[256];
	size_t key_bytes = record_key(kind, name, name_bytes, key);

	assert_int_equal(
		model_load(model, key, key_bytes, value, protobuf_c_message_pack(message, value)),
		0);
}

static void add_subnet(struct model *model, const char *name, ipaddr network, const char *shared)
{
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t bytes[2][IP_BYTES_MAX];

	subnet.name = (char *)name;
	subnet.shared_network = (char *)shared;
	subnet.network_ip = msg_ip_field(network, bytes[0]);
	subnet.prefix_len = ip_is6(network) ? 64 : 24;
	if (!ip_is6(network))
		subnet.gateway_ip = msg_ip_field(network + 1, bytes[1]);
	load(model, RECORD_SUBNET, name, strlen(name), &subnet.base);
}

/* `shared` is the shared network of the IPv6 service address; ip6 is that of member 1, or 0. */
static struct model *new_model(const char *shared, ipaddr ip6)
{
	struct model *model = model_new();
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	Pxe__Member member = PXE__MEMBER__INIT;
	Pxe__Place place = PXE__PLACE__INIT;
	uint8_t bytes[4][IP_BYTES_MAX], key[32] = {1};
	const uint8_t id[8] = {[7] = 1};
	ProtobufCBinaryData service[] = {
		msg_ip_field(SERVICE6, bytes[0]), msg_ip_field(SERVICE4, bytes[1])};

	settings.service_ip = service;
	settings.n_service_ip = ARRAY_COUNT(service);
	load(model, RECORD_SETTINGS, "", 0, &settings.base);
	place.ip = service[0];
	load(model, RECORD_PLACE, place.ip.data, place.ip.len, &place.base);
	member.id = 1;
	member.name = (char *)"n1";
	member.public_key = (ProtobufCBinaryData){sizeof key, key};
	member.serve_ip = msg_ip_field(0x0a00010b, bytes[2]);
	if (ip6 != 0)
		member.serve_ip6 = msg_ip_field(ip6, bytes[3]);
	load(model, RECORD_MEMBER, id, sizeof id, &member.base);
	add_subnet(model, "a4", 0x0a000100, "");
	add_subnet(model, "b4", 0x0a000200, "wire");
	add_subnet(model, "a6", NET(1), shared);
	add_subnet(model, "b6", NET(2), "wire");
	add_subnet(model, "c6", NET(3), "");
	return model;
}

static void the_own_subnet_and_its_shared_network_are_on_link(void **state)
{
	struct model *alone = new_model("", 0), *shared = new_model("wire", 0);
	struct segment_prefixes found;

	(void)state;
	segment_subnet_on_link(alone, model_member(alone, 1), "", &found);
	assert_int_equal(found.count, 1);
	assert_string_equal(
		TEXT_CIDR(found.item[0].network, found.item[0].bits), "2001:db8:1::/64");
	segment_subnet_on_link(shared, model_member(shared, 1), "", &found);
	assert_int_equal(found.count, 2);
	assert_string_equal(
		TEXT_CIDR(found.item[1].network, found.item[1].bits), "2001:db8:2::/64");
	model_free(alone);
	model_free(shared);
}

static void expect_marks(struct model *model, ipaddr ip, const char *near, const char *gateway)
{
	struct segment_marks marks = segment_subnet_marks(model, ip);

	assert_string_equal(TEXT_IP(marks.near_ip), near);
	assert_string_equal(TEXT_IP(marks.gateway_ip), gateway);
	model_free(model);
}

static void an_ipv6_address_borrows_the_evidence_of_ipv4(void **state)
{
	(void)state;
	expect_marks(new_model("", 0), SERVICE4, "10.0.1.5", "10.0.1.1");
	expect_marks(new_model("", 0), SERVICE6, "10.0.1.5", "10.0.1.1");
	expect_marks(new_model("wire", 0), SERVICE6, "10.0.2.0", "10.0.2.1");
	expect_marks(new_model("", NET(1) + 11), SERVICE6, "2001:db8:1::5", "10.0.1.1");
	expect_marks(new_model("", NET(3) + 11), SERVICE6, "10.0.1.5", "10.0.1.1");
}

static void the_own_address_is_a_stable_one_in_a_subnet(void **state)
{
	/* Each of the last four is better than all before it. */
	const struct address_found found[] = {{.ip = 0x0a00010b, .is_here = true},
		{.ip = NET(9) + 1, .is_here = true}, {.ip = NET(1) + 1},
		{.ip = SERVICE6, .is_here = true},
		{.ip = NET(1) + 2, .is_here = true, .is_tentative = true},
		{.ip = NET(1) + 3, .is_here = true, .is_transient = true},
		{.ip = NET(1) + 4, .is_here = true, .is_dynamic = true},
		{.ip = NET(1) + 8, .is_here = true}, {.ip = NET(1) + 7, .is_here = true},
		{.ip = NET(1) + 9, .is_here = true, .is_transient = true}};
	struct model *model = new_model("", 0);
	struct segment_own_choice choice = {.model = model, .published = NET(1) + 9};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(found); i++) {
		segment_own_consider(&choice, &found[i]);
		assert_true(choice.best == (i + 4 < ARRAY_COUNT(found) ? 0 : found[i].ip));
	}
	model_free(model);
}

static void it_is_published_at_once_and_withdrawn_after_a_delay(void **state)
{
	struct model *model = new_model("", 0);
	struct segment_own_choice choice = {.model = model};
	struct segment_own own = {0};

	(void)state;
	assert_false(segment_own_step(&own, &choice, 1));
	choice.best = NET(1) + 11;
	assert_true(segment_own_step(&own, &choice, 2));
	choice.published = choice.best;
	assert_false(segment_own_step(&own, &choice, 60000));
	choice.best = 0;
	assert_false(segment_own_step(&own, &choice, 70000));
	assert_false(segment_own_step(&own, &choice, 70000 + SEGMENT_OWN_GRACE_MS - 1));
	assert_true(segment_own_step(&own, &choice, 70000 + SEGMENT_OWN_GRACE_MS));
	own.is_decided = true; /* and refused */
	own.decided_revision = model_revision(model);
	assert_false(segment_own_step(&own, &choice, 90000));
	own.decided_revision++;
	assert_true(segment_own_step(&own, &choice, 90000));
	model_free(model);
}

static void the_loss_of_an_ipv6_address_outlasts_a_restart(void **state)
{
	struct segment_loss losses[MODEL_SERVICE_MAX] = {
		[3] = {UINT64_MAX, IP6(0x20010db811112222, 0x3333444455556666), SEGMENT_ON_LINK}};
	char dir[] = "/tmp/segment.XXXXXX";

	(void)state;
	assert_non_null(mkdtemp(dir));
	segment_file_write(dir, "eth0", losses);
	segment_file_read(dir, "eth0", losses);
	assert_string_equal(TEXT_IP(losses[3].ip), "2001:db8:1111:2222:3333:4444:5555:6666");
	losses[3].winner = 0;
	segment_file_write(dir, "eth0", losses);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_own_subnet_and_its_shared_network_are_on_link),
		cmocka_unit_test(an_ipv6_address_borrows_the_evidence_of_ipv4),
		cmocka_unit_test(the_own_address_is_a_stable_one_in_a_subnet),
		cmocka_unit_test(it_is_published_at_once_and_withdrawn_after_a_delay),
		cmocka_unit_test(the_loss_of_an_ipv6_address_outlasts_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
