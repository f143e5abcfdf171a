#include "store/compat/model/update/put_level8.h"

#include "proto/base/array.h"
#include "proto/rule/field/field.h"
#include "proto/rule/profile/erases.h"
#include "store/model/update/state_level_fields.h"

#define LEVEL_OF_LOCKED 4
#define LEVEL_OF_ERASES 5

/* clang-format off */
#define ROW(message, field, level) {&pxe__##message##__descriptor, #field, level, NULL}
static const struct state_level_item items[] = {
	ROW(settings, api, 2), ROW(settings, api_port, 2), ROW(settings, dns_update_ip, 2),
	ROW(settings, hold_level, 2), ROW(settings, nfs, 2), ROW(settings, service_mac, 2),
	ROW(settings, boot_interface_only, 3), ROW(settings, https, 3),
	ROW(settings, https_port, 3), ROW(settings, menu_default, 4),
	ROW(settings, menu_timeout_s, 4), ROW(settings, firewall_check, 5),
	ROW(settings, tftp_blksize, 5), ROW(settings, downloads, 6),
	ROW(settings, http_takeover, 6), ROW(settings, hold_installers, 7),
	ROW(settings, arming_limit_s, 8), ROW(settings, hosts_file, 8),
	ROW(settings, retain_leases, 8),
	ROW(subnet, identify, 2), ROW(subnet, rebind_s, 2), ROW(subnet, renew_s, 2),
	ROW(subnet, adverts, 3), ROW(subnet, dhcpv6, 3), ROW(subnet, interface, 3),
	ROW(subnet, more_gateway_ip, 3), ROW(subnet, addressing, 5), ROW(subnet, default_route, 5),
	ROW(subnet, vlan, 5),
	ROW(profile, disk_image, 3), ROW(profile, ends, 3), ROW(profile, iso, 3),
	ROW(profile, next_server_ip, 3), ROW(profile, secrets_by, 3), ROW(profile, seed, 3),
	ROW(profile, server_name, 3), ROW(profile, shim, 3), ROW(profile, time_limit_s, 3),
	ROW(profile, uki, 3), ROW(profile, accepts, 4), ROW(profile, memory_mib, 4),
	ROW(profile, title, 4), ROW(profile, erases, 5), ROW(profile, permit, 7),
	ROW(host, bmc, 2), ROW(host, https_boot, 3), ROW(host, locked, 4), ROW(host, bond, 5),
	ROW(host, remote_id, 5), ROW(host, inventory_mac, 6),
	ROW(group, https_boot, 3), ROW(group, locked, 4), ROW(group, bond, 5),
	ROW(operator, expires_ms, 2), ROW(operator, role, 2), ROW(operator, suspended, 5),
};
/* clang-format on */

void put_level8_encode(Pxe__Put *put)
{
	const bool is_profile = put->object_case == PXE__PUT__OBJECT_PROFILE;

	if (put->keep_protection)
		put->level = (is_profile ? LEVEL_OF_ERASES : LEVEL_OF_LOCKED) - 1;
	put->keep_protection = put->replaces_machine = false;
	if (put->object_case == PXE__PUT__OBJECT_SETTINGS &&
		put->settings->arming_limit_s == FIELD_NO_LIMIT)
		put->settings->arming_limit_s = 0;
}

void put_level8_keep(uint32_t writer, const ProtobufCMessage *old, ProtobufCMessage *now)
{
	state_level_keep(&(struct state_level_table){items, ARRAY_COUNT(items)}, writer, old, now);
	if (now->descriptor == &pxe__profile__descriptor && writer < LEVEL_OF_ERASES) {
		Pxe__Profile *profile = (void *)now;

		profile->erases = erases_carried_over((const void *)old, profile);
	}
}
