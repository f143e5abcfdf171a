#include "node/boot/boot.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/model.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"

#include <assert.h>
#include <string.h>

/* The loop's model as a boot_source: each lookup is the model's own. */

static const Pxe__Settings *model_source_settings(void *ctx)
{
	return model_settings(ctx);
}

static const Pxe__Host *model_source_host_of_mac(void *ctx, const uint8_t *mac, size_t mac_bytes)
{
	return model_host_of_mac(ctx, mac, mac_bytes);
}

static const Pxe__Host *model_source_host_of_uuid(void *ctx, const uint8_t uuid[16])
{
	return model_host_of_uuid(ctx, uuid);
}

static const Pxe__Subnet *model_source_subnet_of(void *ctx, ipaddr ip)
{
	return model_subnet_of(ctx, ip);
}

static const Pxe__Profile *model_source_profile(void *ctx, const char *name)
{
	return model_profile(ctx, name);
}

static const Pxe__Image *model_source_image(void *ctx, const char *name)
{
	return model_image(ctx, name);
}

static const Pxe__Member *model_source_member(void *ctx, uint64_t id)
{
	return model_member(ctx, id);
}

static const Pxe__ImageVersion *model_source_version(
	void *ctx, const char *image, const uint8_t digest[32])
{
	return model_image_version(ctx, image, digest);
}

static const Pxe__ImageVersion *model_source_pinned(
	void *ctx, const char *image, const char *digits)
{
	const Pxe__ImageVersion *version;
	char digest[65];

	for (size_t i = 0; (version = model_at(ctx, RECORD_IMAGE_VERSION, i)) != NULL; i++) {
		if (strcmp(version->image, image) != 0)
			continue;
		text_hex_format(version->digest.data, version->digest.len, digest, sizeof digest);
		if (text_begins_with(digest, digits))
			break;
	}
	return version;
}

static const Pxe__Place *model_source_place(void *ctx, const uint8_t *ip, size_t ip_bytes)
{
	return model_place(ctx, ip, ip_bytes);
}

static const Pxe__Once *model_source_once(void *ctx, const char *host)
{
	return model_once(ctx, host);
}

static Pxe__NextBoot model_source_next_boot(void *ctx, const char *host)
{
	return model_next_boot(ctx, host);
}

static const Pxe__RolloutProfile *model_source_rollout_profile(void *ctx, uint64_t number)
{
	return model_rollout_pin(ctx, number);
}

static const Pxe__Machine *model_source_machine(void *ctx, const uint8_t *mac, size_t mac_bytes)
{
	return model_machine_seen(ctx, mac, mac_bytes);
}

static void model_source_each_profile(
	void *ctx, bool (*visit)(void *visit_ctx, const void *profile), void *visit_ctx)
{
	model_each(ctx, PXE__OBJECT_KIND__OBJECT_PROFILE, visit, visit_ctx);
}

/* Where a node has an IPv4 address, another server may assign IPv4 addresses in an undeclared subnet. */
static bool model_source_is_ip6_only(void *ctx)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const Pxe__Subnet *subnet;

	for (size_t i = model_members(ctx, members, MODEL_MEMBERS_MAX); i-- > 0;)
		if (members[i]->serve_ip.len == 4)
			return false;
	for (size_t i = 0; (subnet = model_at(ctx, RECORD_SUBNET, i)) != NULL; i++)
		if (subnet->network_ip.len != IP_BYTES_MAX)
			return false;
	return model_count(ctx, RECORD_SUBNET) > 0;
}

/* The result is only read, but the fields of a message are not const. */
static ProtobufCBinaryData borrow(const void *data, size_t bytes)
{
	return (ProtobufCBinaryData){bytes, (uint8_t *)(uintptr_t)data};
}

Pxe__ClientInfo boot_client_info(const struct boot_client *client)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	if (client->host != NULL)
		who.host = (char *)(uintptr_t)client->host;
	who.mac = borrow(client->mac, client->mac_bytes);
	if (client->has_uuid)
		who.uuid = borrow(client->uuid, sizeof client->uuid);
	who.client_id = client->client_id;
	who.user_class = client->user_class;
	who.n_user_class = client->user_class_count;
	who.circuit_id = client->circuit_id;
	who.has_arch = client->arch != UINT16_MAX;
	who.arch = who.has_arch ? client->arch : 0;
	who.vendor_class = borrow(client->vendor_class, strlen(client->vendor_class));
	return who;
}

void boot_levels_of_model(const struct model *model, const struct boot_client *client,
	struct model_levels *ret_levels)
{
	ipaddr ip = client->subnet_ip != 0 ? client->subnet_ip : client->ip;
	Pxe__ClientInfo who = boot_client_info(client);
	const struct resolve_query query = {.subnet = ip != 0 ? model_subnet_of(model, ip) : NULL,
		.ip = client->ip,
		.sent = &who,
		.machine = client->machine,
		.is6 = ip_is6(ip)};

	(void)model_resolve(model, &query, ret_levels);
}

static void model_source_levels(
	void *ctx, const struct boot_client *client, struct model_levels *ret_levels)
{
	boot_levels_of_model(ctx, client, ret_levels);
}

static bool model_source_bars(void *ctx, const Pxe__Host *host, const Pxe__Machine *machine,
	const Pxe__Once *once, char *ret_reason)
{
	return model_bars(ctx, host, machine, once, ret_reason);
}

static bool model_source_site_offers(void *ctx, const Pxe__Host *host,
	const struct boot_client *client, const char *usual, const char *wanted)
{
	uint8_t ip[IP_BYTES_MAX];

	return model_usual_site_offers(ctx, host, borrow(client->mac, client->mac_bytes),
		msg_ip_field(client->ip, ip), usual, wanted);
}

void boot_source_of_model(const struct model *model, struct boot_source *ret_source)
{
	void *ctx = (void *)(uintptr_t)model; /* only passed to lookups that take it const */

	assert(model != NULL && ret_source != NULL);
	*ret_source = (struct boot_source){
		.ctx = ctx,
		.records_ctx = ctx,
		.settings = model_source_settings,
		.host_of_mac = model_source_host_of_mac,
		.host_of_uuid = model_source_host_of_uuid,
		.subnet_of = model_source_subnet_of,
		.profile = model_source_profile,
		.image = model_source_image,
		.member = model_source_member,
		.version = model_source_version,
		.pinned = model_source_pinned,
		.once = model_source_once,
		.next_boot = model_source_next_boot,
		.rollout_profile = model_source_rollout_profile,
		.machine = model_source_machine,
		.place = model_source_place,
		.each_profile = model_source_each_profile,
		.is_ip6_only = model_source_is_ip6_only,
		.levels = model_source_levels,
		.bars = model_source_bars,
		.site_offers = state_level_is(model, STATE_LEVEL_EVERY_BOOT)
				       ? model_source_site_offers
				       : NULL,
	};
}
