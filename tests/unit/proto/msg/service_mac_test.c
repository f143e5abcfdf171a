/* The hardware address that moves with a service address. */
#include "proto/msg/service_mac.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static uint8_t cluster[16] = {1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1};

/* Nodes of different versions must make the same one: sha256(cluster id, address). */
static void it_follows_from_cluster_and_address_for_ever(void **state)
{
	(void)state;
	const uint8_t expected[SERVICE_MAC_BYTES] = {0x02, 0xa2, 0xf1, 0x5e, 0xad, 0x91};
	uint8_t mac[SERVICE_MAC_BYTES];
	service_mac(cluster, sizeof cluster, 0x0a000005, mac);
	assert_memory_equal(mac, expected, sizeof mac);
}

static void another_cluster_or_address_has_another_one(void **state)
{
	(void)state;
	uint8_t mac[SERVICE_MAC_BYTES], other[SERVICE_MAC_BYTES], id[16] = {2};
	service_mac(cluster, sizeof cluster, 0x0a000005, mac);
	service_mac(cluster, sizeof cluster, 0x0a000006, other);
	assert_memory_not_equal(mac, other, sizeof mac);
	service_mac(id, sizeof id, 0x0a000005, other);
	assert_memory_not_equal(mac, other, sizeof mac);
}

static void those_of_the_clusters_service_addresses_are_known(void **state)
{
	(void)state;
	uint8_t first[4] = {10, 0, 0, 5}, second[4] = {10, 0, 0, 6}, mac[SERVICE_MAC_BYTES];
	ProtobufCBinaryData ips[2] = {{4, first}, {4, second}};
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	settings.cluster_id = (ProtobufCBinaryData){sizeof cluster, cluster};
	settings.service_ip = ips;
	settings.n_service_ip = 2;
	service_mac(cluster, sizeof cluster, 0x0a000006, mac);
	assert_true(service_mac_is_one(&settings, mac));
	mac[5] ^= 1;
	assert_false(service_mac_is_one(&settings, mac));
	service_mac(cluster, sizeof cluster, 0x0a000007, mac);
	assert_false(service_mac_is_one(&settings, mac));
	assert_false(service_mac_is_one(NULL, mac));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_follows_from_cluster_and_address_for_ever),
		cmocka_unit_test(another_cluster_or_address_has_another_one),
		cmocka_unit_test(those_of_the_clusters_service_addresses_are_known),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
