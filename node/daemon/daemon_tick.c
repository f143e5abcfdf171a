#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "proto/msg/msg_ip4.h"
#include "store/model/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <systemd/sd-daemon.h>

#define TICK_DISK_FULL_BYTES (4u << 20) /* a disk with less free space counts as full */

/* The instruction of the first start is done with once our own member record is durable here: from
 * then on the state says who we are, and an emptied disk can never be taken for a first start
 * again. */
static void finish_start(struct daemon *daemon)
{
	uint8_t key[RECORD_KEY_MAX], *value = NULL;
	size_t key_bytes = record_key_u64(RECORD_MEMBER, daemon->conf.id, key), value_bytes = 0;

	if (daemon->start.kind == NODE_START_NONE ||
		kv_state_get(daemon->kv, key, key_bytes, &value, &value_bytes) < 0)
		return;
	free(value);
	if (node_start_done(daemon->directory) < 0) {
		log_warn("cannot rename %s/%s: remove it by hand, it has been followed",
			daemon->directory, NODE_START_FILE);
	}
	node_start_fini(&daemon->start);
	daemon->start = (struct node_start){.kind = NODE_START_NONE};
}

static void tell_disk(const char *directory, Pxe__PeerStatus *status)
{
	struct statvfs fs;

	if (statvfs(directory, &fs) != 0)
		return;
	status->free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
	/* Some file systems, such as ramfs, report no size at all. */
	status->disk_full = fs.f_blocks > 0 && status->free_bytes < TICK_DISK_FULL_BYTES;
}

void daemon_tick_get_isolation(struct daemon *daemon, struct dhcp4_isolation *ret_isolation)
{
	*ret_isolation = (struct dhcp4_isolation){.isolated = false};
	if (daemon->dhcp4 != NULL)
		dhcp4_server_get_isolation(daemon->dhcp4, ret_isolation);
}

/* Others take the clients of a node that drains. */
static bool is_draining(const struct daemon *daemon)
{
	const Pxe__Member *self = model_member(replica_model(daemon->replica), daemon->conf.id);

	return self != NULL && self->draining;
}

/* Answers and transfers from service addresses that are under way. */
static uint32_t busy_with(struct daemon *daemon)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(replica_model(daemon->replica), places), unsent = 0;
	struct tftp_server_stats tftp;
	struct http_stats http;

	http_server_get_stats(daemon->http, &http);
	for (size_t i = 0; i < count; i++)
		if (places[i]->ip.len == 4)
			unsent += http_server_unsent(daemon->http, msg_ip4_get(places[i]->ip));
	tftp_server_get_stats(daemon->tftp, &tftp);
	return (uint32_t)((http.active_service > unsent ? http.active_service : unsent) +
			  tftp.active_service);
}

static void tell_addresses(struct daemon *daemon, Pxe__PeerStatus *status)
{
	const uint8_t *mac = address_link_mac(daemon->addresses);

	status->held_slots = address_held_slots(daemon->addresses);
	status->can_hold = address_can_hold(daemon->addresses);
	status->behind = address_is_behind(daemon->addresses);
	status->unfiltered = address_is_unfiltered(daemon->addresses);
	status->service_mac_lack = address_mac_lack(daemon->addresses);
	if (daemon->http != NULL)
		status->busy = busy_with(daemon);
	if (mac != NULL)
		status->link_mac = (ProtobufCBinaryData){6, (uint8_t *)(uintptr_t)mac};
}

void daemon_tick_tell_peers(struct daemon *daemon, const struct replica_view *view)
{
	static char version[] = PXE_VERSION;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	struct dhcp4_isolation isolation;

	status.version = version;
	if (daemon->dns != NULL)
		dns_service_tell(daemon->dns, &status);
	if (daemon->dhcp4 != NULL) {
		daemon_tick_get_isolation(daemon, &isolation);
		status.serving = view->has_quorum && !view->diverged && !daemon->stopping &&
				 !is_draining(daemon) && !segment_watch_is_off(daemon->segment);
		status.dhcp_per_s = dhcp4_server_rate(daemon->dhcp4);
		status.isolated = isolation.isolated;
		status.reserve_free = isolation.reserve_free;
		tell_addresses(daemon, &status);
		segment_watch_fill_status(daemon->segment, &status);
	} else if (!daemon_is_witness(daemon)) {
		return; /* not all open yet: we serve nothing */
	}
	status.boots =
		atomic_load(&daemon->scripts) - daemon->scripts_at[daemon->ticks % DAEMON_BOOTS_S];
	tell_disk(daemon->conf.data_dir, &status);
	status.stopping = daemon->stopping;
	if (daemon->puller != NULL) {
		struct image_puller_stats images;
		image_puller_get_stats(daemon->puller, &images);
		status.images_need = images.need_bytes;
		status.images_room = images.room_bytes;
		status.images_inodes = images.lacks_inodes;
	}
	replica_set_status(daemon->replica, &status);
}

void daemon_tick_tell_now(struct daemon *daemon)
{
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	daemon_tick_tell_peers(daemon, &view);
}

void daemon_tick_tell_content(struct daemon *daemon, const struct replica_view *view)
{
	struct content_nodes nodes = {.live_count = 0};
	struct dhcp4_isolation isolation;

	if (daemon->content == NULL)
		return;
	daemon_tick_get_isolation(daemon, &isolation);
	nodes.isolated = isolation.isolated;
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (member->live && (member->status.serving || member->status.isolated) &&
			!member->status.stopping)
			nodes.live[nodes.live_count++] = member->id;
	}
	content_source_set_nodes(daemon->content, &nodes);
}

static void tell_service_manager(const struct replica_view *view)
{
	char text[160];

	snprintf(text, sizeof text, "WATCHDOG=1\nSTATUS=%s, applied %llu%s",
		view->is_leader    ? "leads"
		: view->has_quorum ? "follows"
				   : "no quorum",
		(unsigned long long)view->applied,
		view->left_behind ? ", LEFT BEHIND by a recovery: serves nothing"
		: view->diverged  ? ", STATE DIFFERS: serves nothing"
				  : "");
	sd_notify(0, text);
}

/* Not every second unless somebody reads them: pools are counted. */
static void refresh_metrics(struct daemon *daemon)
{
	char *text;

	if (daemon->http == NULL || daemon->admin == NULL || daemon->stopping ||
		(daemon->ticks % DAEMON_METRICS_TICKS != 0 &&
			!http_server_metrics_wanted(daemon->http)))
		return;
	text = admin_metrics(daemon->admin);
	if (text != NULL)
		http_server_set_metrics(daemon->http, text);
}

static void follow_nfs(struct daemon *daemon, const struct replica_view *view)
{
	const struct model *model = replica_model(daemon->replica);
	const Pxe__Settings *settings = model_settings(model);
	/* Below that level nobody could turn it off, nor keep the versions that are read. */
	bool wanted = state_level_is(model, STATE_LEVEL_READ) && settings != NULL &&
		      toggle_is_on(settings->nfs, DEFAULT_NFS);

	nfs_server_tick(daemon->nfs, wanted);
	daemon_reads_tell(daemon, view);
}

void daemon_tick_on_timer(uv_timer_t *timer)
{
	struct daemon *daemon = timer->data;
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	daemon->scripts_at[daemon->ticks++ % DAEMON_BOOTS_S] = atomic_load(&daemon->scripts);
	finish_start(daemon);
	if (daemon->content != NULL)
		content_source_set_time(daemon->content, replica_now_ms(daemon->replica));
	if (daemon->observed != NULL)
		observed_refresh(daemon->observed, replica_model(daemon->replica));
	daemon_news_on_tick(daemon, &view); /* first: is this node a member at all? */
	daemon_vault_tick(daemon);
	daemon_tick_tell_peers(daemon, &view);
	daemon_tick_tell_content(daemon, &view);
	daemon_news_on_isolation(daemon, &view);
	tell_service_manager(&view);
	if (daemon->http != NULL)
		http_server_tick(daemon->http, uv_hrtime() / 1000000);
	daemon_readers_tick(daemon, &view);
	if (daemon->nfs != NULL)
		follow_nfs(daemon, &view);
	refresh_metrics(daemon);
	if (!daemon->stopping)
		api_tick(daemon->api);
}
