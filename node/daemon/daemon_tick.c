#include "node/daemon/daemon_impl.h"
#include "node/log/log.h"
#include "node/manage/admin/status/admin_node_state.h"
#include "proto/base/clock.h"
#include "store/model/state/record.h"
#include "store/transport/timer_grid.h"

#include <stdio.h>
#include <stdlib.h>
#include <systemd/sd-daemon.h>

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
		log_warn("cannot rename %s/%s. It has already been applied; remove it by hand",
			daemon->directory, NODE_START_FILE);
	}
	node_start_fini(&daemon->start);
	daemon->start = (struct node_start){.kind = NODE_START_NONE};
}

static void tell_service_manager(const struct daemon *daemon, const struct replica_view *view)
{
	char text[400], conditions[NODE_CONDITIONS_BYTES];
	Pxe__NodeStatus node = PXE__NODE_STATUS__INIT;
	struct admin_node_texts texts;

	admin_node_fill_conditions(replica_model(daemon->replica), &view->member[0], &texts, &node);
	snprintf(text, sizeof text, "WATCHDOG=1\nSTATUS=%s, applied %llu%s%s%s",
		view->is_leader    ? "leader"
		: view->has_quorum ? "follower"
				   : "no quorum",
		(unsigned long long)view->applied,
		node_is_out_of_service(&node) ? ", OUT OF SERVICE" : "",
		node.n_conditions > 0 ? ": " : "", node_conditions_text(&node, conditions));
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

void daemon_tick_on_timer(uv_timer_t *timer)
{
	struct daemon *daemon = timer->data;
	struct replica_view view;

	timer_grid_align(timer, daemon_tick_on_timer);
	replica_get_view(daemon->replica, &view);
	daemon->scripts_at[daemon->ticks++ % DAEMON_BOOTS_S] = atomic_load(&daemon->scripts);
	finish_start(daemon);
	if (daemon->content != NULL) {
		content_source_set_time(daemon->content, replica_now_ms(daemon->replica));
		request_context_set_current(daemon->requests, replica_is_current(&view));
	}
	if (daemon->observed != NULL)
		observed_refresh(daemon->observed, replica_model(daemon->replica));
	daemon_news_on_tick(daemon, &view); /* first: is this node a member at all? */
	daemon_events_tick(daemon, &view);
	daemon_steer_tick(daemon, &view);
	daemon_vault_tick(daemon);
	daemon_move_tick(daemon, &view);
	daemon_move_record_server(daemon, &view);
	daemon_advert_tick(daemon, &view);
	daemon_status_send(daemon);
	daemon_status_update_content(daemon, &view);
	daemon_news_on_isolation(daemon, &view);
	tell_service_manager(daemon, &view);
	if (daemon->http != NULL)
		http_server_tick(daemon->http, clock_now_ms());
	daemon_readers_tick(daemon, &view);
	if (daemon->nfs != NULL) {
		nfs_server_tick(daemon->nfs, daemon_network_wants_nfs(daemon));
		daemon_reads_tell(daemon, &view);
	}
	daemon_network_take_ports(daemon);
	daemon_network_follow_ip6(daemon);
	refresh_metrics(daemon);
	if (daemon->stopping)
		return;
	api_tick(daemon->api);
	daemon_backup_daily(&daemon->backup, &daemon->loop, daemon->replica, daemon->conf.data_dir);
}
