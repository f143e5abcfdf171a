/* This node's status, as the other nodes and the boot scripts need it. */
#include "node/daemon/daemon_impl.h"

#include "node/files/admission/admission.h"
#include "proto/base/version.h"
#include "proto/msg/msg_ip.h"

#include <stdio.h>

/* A node that has never had a state goes by the join reply. */
bool daemon_is_witness(const struct daemon *daemon)
{
	const Pxe__Member *self = replica_self(daemon->replica);

	self = self != NULL ? self : daemon->start.self;
	return self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
}

const struct dhcp_service *daemon_status_get_dhcp(void *ctx)
{
	const struct daemon *daemon = ctx;

	return daemon->dhcp != NULL ? dhcp_server_service(daemon->dhcp) : NULL;
}

void daemon_status_get_isolation(void *ctx, struct dhcp_isolation *ret_isolation)
{
	const struct daemon *daemon = ctx;
	struct replica_view view;

	*ret_isolation = (struct dhcp_isolation){.isolated = false};
	if (daemon->dhcp == NULL)
		return;
	dhcp_service_get_isolation(dhcp_server_service(daemon->dhcp), ret_isolation);
	replica_get_view(daemon->replica, &view);
	if (FITNESS_HAS(view.fitness, WITHDRAWN) || FITNESS_HAS(view.fitness, PORT_IN_USE))
		ret_isolation->isolated = false;
}

/* Answers and transfers from service addresses that are under way. */
static void fill_transfers(struct daemon *daemon, Pxe__PeerStatus *status)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(replica_model(daemon->replica), places), unsent = 0;
	struct tftp_server_stats tftp;
	struct http_stats http;

	http_server_get_stats(daemon->http, &http);
	for (size_t i = 0; i < count; i++)
		if (msg_ip_get(places[i]->ip) != 0)
			unsent += http_server_unsent(daemon->http, msg_ip_get(places[i]->ip));
	tftp_server_get_stats(daemon->tftp, &tftp);
	status->fragile = (uint32_t)http.fragile_service;
	status->busy = (uint32_t)((http.active_service > unsent ? http.active_service : unsent) +
				  tftp.active_service);
}

static void fill_load(const struct daemon *daemon, Pxe__PeerStatus *status)
{
	const struct admission_load load =
		admission_get_load(request_context_admission(daemon->requests));

	status->downloads = load.downloads;
	status->waiting = load.waiting;
	status->saturated = load.is_saturated;
	status->backlog_bytes = load.backlog_bytes;
	status->capacity_bytes_per_s = load.capacity_bytes_per_s;
}

/* Until its new address is committed, the cluster sends machines to the old one. */
static bool is_moving(const struct daemon *daemon)
{
	const Pxe__Member *self = model_member(replica_model(daemon->replica), daemon->conf.id);

	return self != NULL && self->serve_ip.len > 0 && daemon->conf.serve_ip != 0 &&
	       msg_ip_get(self->serve_ip) != daemon->conf.serve_ip;
}

void daemon_status_send(void *ctx)
{
	static char version[] = PXE_VERSION;
	struct daemon *daemon = ctx;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct dhcp_isolation isolation;

	status.version = version;
	if (daemon->dns != NULL)
		dns_service_tell(daemon->dns, &status);
	if (daemon->dns_hosts != NULL)
		status.hosts_errno = (uint32_t)dns_hosts_errno(daemon->dns_hosts);
	if (daemon->boot.dhcp6 != NULL) { /* it opens last, and not if DHCPv4 has failed to */
		daemon_status_get_isolation(daemon, &isolation);
		status.conditions = CONDITION_IF(is_moving(daemon), ADDRESS_CHANGED);
		status.dhcp_per_s = dhcp_server_rate(daemon->dhcp);
		status.isolated = isolation.isolated;
		status.reserve_free = isolation.reserve_free;
		if (daemon->http != NULL)
			fill_transfers(daemon, &status);
		if (daemon->requests != NULL)
			fill_load(daemon, &status);
		daemon_https_fill_status(daemon->https, &status);
		status.unserved_port6 = daemon->unserved_port6;
		daemon_interfaces_fill_status(daemon, &status);
		status.dhcp6_relayed = dhcp_service_counter(dhcp_server_service(daemon->dhcp), true,
					       DHCP_COUNT_RELAYED) > 0;
	} else if (!daemon_is_witness(daemon)) {
		return; /* not all open yet: we serve nothing */
	}
	if (daemon->neighbours != NULL) {
		status.neighbours_max = segment_neighbours_get(daemon->neighbours, false).max;
		status.neighbours6_max = segment_neighbours_get(daemon->neighbours, true).max;
	}
	if (daemon->takeover != NULL)
		status.kernel_lacks = takeover_get_stats(daemon->takeover).kernel_lacks;
	if (daemon->clamp != NULL && mtu_clamp_is_refused(daemon->clamp))
		status.kernel_lacks |= PXE__KERNEL_LACK__KERNEL_LACK_MSS_CLAMP;
	status.boots =
		atomic_load(&daemon->scripts) - daemon->scripts_at[daemon->ticks % DAEMON_BOOTS_S];
	status.free_bytes = daemon->watch.space.free_bytes;
	status.disk_full = daemon->watch.space.is_full;
	status.stopping = daemon->stopping;
	status.conditions |= daemon_removal_conditions(daemon->removal);
	if (daemon->puller != NULL) {
		struct image_puller_stats images;
		image_puller_get_stats(daemon->puller, &images);
		status.images_need = images.need_bytes;
		status.images_room = images.room_bytes;
		status.images_inodes = images.lacks_inodes;
		status.images_errno = (uint32_t)images.store_errno;
		status.images_unfetched = images.is_unfetched;
	}
	replica_set_status(daemon->replica, &status);
}

static void add_live(struct content_nodes *nodes, const struct model_interfaces *additional,
	const struct replica_member_view *member)
{
	for (size_t i = 0; i < additional->count; i++) {
		struct content_interface *interface = &nodes->interfaces[i];
		snprintf(interface->name, sizeof interface->name, "%s", additional->name[i]);
		if (!fitness_takes_machines(replica_fitness_on(member, interface->name)))
			interface->absent |= 1u << nodes->live_count;
	}
	nodes->live[nodes->live_count++] = member->id;
}

void daemon_status_update_content(struct daemon *daemon, const struct replica_view *view)
{
	struct content_nodes nodes = {.live_count = 0};
	struct model_interfaces additional = model_interfaces(replica_model(daemon->replica));

	daemon_https_get_tls(daemon->https, view, &daemon->tls);
	if (daemon->content == NULL)
		return;
	request_context_set_fenced(
		daemon->requests, view->starting || fitness_is(view->fitness, FITNESS_NO_FILES));
	nodes.tls = daemon->tls;
	nodes.isolated = FITNESS_HAS(view->fitness, ISOLATED);
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (member->live && fitness_takes_machines(member->fitness))
			add_live(&nodes, &additional, member);
	}
	content_source_set_nodes(daemon->content, &nodes);
}
