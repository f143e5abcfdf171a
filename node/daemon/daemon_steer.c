#include "node/daemon/daemon_steer.h"

#include "node/boot/steer/steer.h"
#include "node/daemon/daemon_impl.h"
#include "proto/msg/msg_ip.h"
#include "store/model/state_level.h"

static bool loads_kernel(const struct model *model, const Pxe__Event *event)
{
	const Pxe__Profile *profile = event->stage == PXE__BOOT_STAGE__STAGE_SCRIPT
					      ? model_profile(model, event->profile)
					      : NULL;

	return profile != NULL && profile->kernel[0] != '\0' &&
	       strstr(profile->kernel, "://") == NULL && profile->script[0] == '\0' &&
	       profile->menu == NULL;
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
	const struct steer_context context = {.node = node != NULL ? node->id : 0,
		.network_ip = subnet != NULL ? msg_ip_get(subnet->network_ip) : 0,
		.loads_kernel = loads_kernel(model, event)};

	steer_on_event(daemon->steer, event, &context);
	if (context.node != daemon->conf.id || event->mac.len == 0)
		return;
	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		if (one->reach != NULL &&
			strcmp(one->additional, msg_subnet_interface(subnet)) == 0)
			reach_watch_on_event(one->reach, event);
}

int daemon_steer_open(struct daemon *daemon)
{
	daemon->steer = steer_new();
	(void)events_watch(daemon->events, on_event, daemon);
	return 0;
}

/* Nodes of earlier releases do not say where they send a machine. A short silence of a node is
 * excused, but does not end the findings about it. */
void daemon_steer_tick(struct daemon *daemon, const struct replica_view *view)
{
	const struct model *model = replica_model(daemon->replica);
	struct steer_node nodes[MODEL_MEMBERS_MAX];
	size_t count = 0;

	if (daemon->steer == NULL)
		return;
	const bool is_blind = events_gaps(daemon->events) != daemon->steer_gaps ||
			      !state_level_is(model, REACH_PROBE_LEVEL);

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
			.serves = runs && seen->live && (status->serving || status->isolated),
			.has_fault =
				runs && status->serve_fault != PXE__SERVE_FAULT__SERVE_FAULT_NONE,
			.owns_address = status->held_slots != 0,
			.is_saturated = status->saturated,
			.is_excused = is_blind || status->overload != 0};
	}
	steer_set_nodes(daemon->steer, nodes, count, replica_now_ms(daemon->replica));
}
