/* Feeds node/boot/steer with the events and the states of all nodes.
 * Edge; loop thread only. */
#include "node/boot/boot_choice.h"
#include "node/boot/boot_service.h"
#include "node/boot/check/boot_preview.h"
#include "node/boot/steer/steer.h"
#include "node/daemon/daemon_impl.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"

static bool loads_kernel(const Pxe__Profile *profile)
{
	return profile != NULL && profile->kernel[0] != '\0' &&
	       strstr(profile->kernel, "://") == NULL && profile->script[0] == '\0' &&
	       !boot_profile_has_menu(profile);
}

/* The node that the script has named for NFS. After a boot in IPv6, not even the family is known. */
static uint64_t mount_node(
	const struct daemon *daemon, const Pxe__Event *event, const Pxe__Profile *profile)
{
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Member *member = model_member_named(model, event->node);
	struct boot_client client = {.is_pxe = true,
		.ip = msg_ip_get(event->ip),
		.mac_bytes = (uint8_t)event->mac.len,
		.now_ms = event->at_ms};
	struct boot_source source;

	if (member == NULL || ip_is6(client.ip) || event->mac.len == 0 ||
		event->mac.len > sizeof client.mac)
		return 0;
	if (strstr(profile->args, "{{root_server}}") == NULL)
		return member->id;
	memcpy(client.mac, event->mac.data, event->mac.len);
	boot_source_of_model(model, &source);
	source.steer = daemon->steer;
	const ipaddr ip = boot_service_root(&source, &client, model_settings(model), false);

	member = ip != 0 ? model_member_of_ip(model, ip) : NULL;
	return member != NULL ? member->id : boot_service_owner(&source, ip);
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	const struct daemon *daemon = ctx;

	if (daemon->replica == NULL || !steer_wants(event))
		return;
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Member *node = model_member_named(model, event->node);
	const ipaddr ip = msg_ip_get(event->ip);
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;
	const Pxe__Profile *profile = event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT
					      ? model_profile(model, event->profile)
					      : NULL;
	const struct steer_context context = {.node = node != NULL ? node->id : 0,
		.network_ip = subnet != NULL ? msg_ip_get(subnet->network_ip) : 0,
		.loads_kernel = loads_kernel(profile),
		.mount_node = loads_kernel(profile) && boot_preview_needs_nfs(profile)
				      ? mount_node(daemon, event, profile)
				      : 0,
		.self = daemon->conf.id};
	const bool has_failed_here = steer_on_event(daemon->steer, event, &context);

	if (!has_failed_here && (context.node != context.self || event->mac.len == 0))
		return;
	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		if (one->reach != NULL &&
			strcmp(one->additional, msg_subnet_interface(subnet)) == 0)
			reach_watch_on_event(one->reach, event, has_failed_here);
}

/* A system may have another address than its boot loader had. */
void daemon_steer_on_mount(const struct daemon *daemon, const struct nfs_reader *reader)
{
	const struct model *model = replica_model(daemon->replica);
	const uint64_t at_ms = reader->mounted_s * UINT64_C(1000);
	struct lease lease;
	uint8_t mac[16];
	const size_t mac_bytes = observed_mac_of_ip(
		daemon->observed, model, reader->ip, replica_now_ms(daemon->replica), mac);

	if (mac_bytes == 0 && model_lease_of_ip(model, reader->ip, &lease))
		steer_on_mount(daemon->steer, lease.mac, lease.mac_len, reader->ip, at_ms);
	else
		steer_on_mount(daemon->steer, mac, mac_bytes, reader->ip, at_ms);
}

int daemon_steer_open(struct daemon *daemon)
{
	daemon->steer = steer_new();
	(void)events_watch(daemon->events, on_event, daemon);
	return 0;
}

/* A short silence of a node is excused, but does not end the findings about it. */
void daemon_steer_tick(struct daemon *daemon, const struct replica_view *view)
{
	const struct model *model = replica_model(daemon->replica);
	struct steer_node nodes[MODEL_MEMBERS_MAX];
	size_t count = 0;

	if (daemon->steer == NULL)
		return;
	const bool is_blind = events_gaps(daemon->events) != daemon->steer_gaps;

	daemon->steer_gaps = events_gaps(daemon->events);
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__PeerStatus *status = &seen->status;
		const Pxe__Member *member = model_member(model, seen->id);

		if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL)
			continue;
		const bool runs = seen->heard_ms_ago < REPLICA_SILENCE_MS && !status->stopping;

		nodes[count++] = (struct steer_node){.id = seen->id,
			.incarnation = runs ? status->incarnation : 0,
			.serves = runs && seen->live && fitness_takes_machines(seen->fitness),
			.has_fault = runs && fitness_is(seen->fitness, FITNESS_AVOIDED),
			.owns_address = status->held_slots != 0,
			.is_excused = is_blind || status->saturated || status->overload != 0};
	}
	steer_set_nodes(daemon->steer, nodes, count, replica_now_ms(daemon->replica));
}
