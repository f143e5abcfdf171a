/* What a simulated machine says by DHCP, and which answers it takes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/wire/dhcp/dhcp4_build.h"
#include "tests/storm/storm_dhcp.h"
#include "tests/storm/storm_machine.h"

static const struct storm_dhcp_client rom = {.mac = {0x02, 0x73, 0x74, 0x6f, 1, 2},
	.who = STORM_DHCP_ROM,
	.xid = 7,
	.ip = 0x0a000064,
	.server = 0x0a000001};

static void decode(const struct storm_dhcp_client *client, enum dhcp4_type type,
	uint8_t bytes[STORM_DHCP_BYTES], struct dhcp4_message *ret_message)
{
	size_t size = storm_dhcp_encode(client, type, bytes);

	assert_true(size >= DHCP4_MIN_BYTES);
	assert_int_equal(dhcp4_decode(bytes, size, ret_message), DHCP4_OK);
	assert_int_equal(ret_message->type, type);
}

static void test_a_rom_says_that_it_is_one(void **state)
{
	uint8_t bytes[STORM_DHCP_BYTES], uuid[DHCP4_UUID_BYTES];
	struct dhcp4_message message;
	uint16_t arch = 0;
	uint32_t ip = 0;

	(void)state;
	decode(&rom, DHCP4_DISCOVER, bytes, &message);
	assert_true(dhcp4_vendor_class_begins(&message, "PXEClient"));
	assert_int_equal(dhcp4_archs(&message, &arch, 1), 1);
	assert_int_equal(arch, 7);
	assert_true(dhcp4_uuid(&message, uuid));
	assert_true(message.header.flags & DHCP4_FLAG_BROADCAST);
	assert_false(dhcp4_has(&message, DHCP4_REQUESTED_ADDRESS));
	assert_int_equal(storm_machine_of_mac(message.header.chaddr), 0x102);
	decode(&rom, DHCP4_REQUEST, bytes, &message);
	assert_true(dhcp4_ip4(&message, DHCP4_REQUESTED_ADDRESS, &ip));
	assert_int_equal(ip, rom.ip);
	assert_true(dhcp4_ip4(&message, DHCP4_SERVER_ID, &ip));
	assert_int_equal(ip, rom.server);
}

static void test_ipxe_and_the_system_are_told_apart(void **state)
{
	uint8_t bytes[STORM_DHCP_BYTES];
	struct dhcp4_message message;
	struct storm_dhcp_client client = rom;

	(void)state;
	client.who = STORM_DHCP_IPXE;
	decode(&client, DHCP4_DISCOVER, bytes, &message);
	assert_true(dhcp4_has_user_class(&message, "iPXE"));
	assert_true(dhcp4_has(&message, DHCP4_IPXE));
	client.who = STORM_DHCP_SYSTEM;
	decode(&client, DHCP4_DISCOVER, bytes, &message);
	assert_false(dhcp4_vendor_class_begins(&message, "PXEClient"));
	assert_false(dhcp4_has(&message, DHCP4_CLIENT_ARCH));
}

/* An OFFER to `client` of a loader. */
static void offer(
	const struct storm_dhcp_client *client, uint8_t *bytes, struct dhcp4_message *ret_message)
{
	struct dhcp4_header header = {.op = DHCP4_BOOTREPLY,
		.htype = 1,
		.hlen = 6,
		.xid = client->xid,
		.yiaddr = 0x0a000064,
		.siaddr = 0x0a000005};
	struct dhcp4_builder builder;

	memcpy(header.chaddr, client->mac, sizeof client->mac);
	strcpy(header.file, "ipxe/snponly.efi");
	dhcp4_build_init(&builder, bytes, STORM_DHCP_BYTES, STORM_DHCP_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, DHCP4_OFFER);
	dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, 0x0a000001);
	dhcp4_build_u32(&builder, DHCP4_LEASE_SECONDS, 600);
	assert_int_equal(dhcp4_decode(bytes, dhcp4_build_finish(&builder), ret_message), DHCP4_OK);
}

static void test_an_answer_is_taken_by_its_machine_and_exchange_alone(void **state)
{
	uint8_t bytes[STORM_DHCP_BYTES];
	struct dhcp4_message message;
	struct storm_dhcp_answer answer;
	struct storm_dhcp_client other = rom;

	(void)state;
	offer(&rom, bytes, &message);
	assert_true(storm_dhcp_read(&rom, &message, &answer));
	assert_int_equal(answer.type, DHCP4_OFFER);
	assert_int_equal(answer.ip, 0x0a000064);
	assert_int_equal(answer.next, 0x0a000005);
	assert_int_equal(answer.server, 0x0a000001);
	assert_int_equal(answer.lease_s, 600);
	assert_string_equal(answer.file, "ipxe/snponly.efi");
	other.xid++;
	assert_false(storm_dhcp_read(&other, &message, &answer));
	other = rom;
	other.mac[5]++;
	assert_false(storm_dhcp_read(&other, &message, &answer));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_rom_says_that_it_is_one),
		cmocka_unit_test(test_ipxe_and_the_system_are_told_apart),
		cmocka_unit_test(test_an_answer_is_taken_by_its_machine_and_exchange_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
