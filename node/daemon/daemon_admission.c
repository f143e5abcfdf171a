/* Connects node/files/admission to the other nodes and to the state. */
#include "node/daemon/daemon_impl.h"
#include "node/files/admission/admission.h"
#include "proto/base/clock.h"
#include "store/model/host/apply_waiting.h"

#include <stdlib.h>

static void extend_time_limits(struct daemon *daemon, struct admission *admission)
{
	const struct model *model = replica_model(daemon->replica);
	const uint64_t now_ms = replica_now_ms(daemon->replica);
	char *names[WAITING_HOSTS_MAX];
	Pxe__Seen seen = PXE__SEEN__INIT;
	size_t count;
	struct admission_host *hosts = admission_get_hosts(admission, &count);

	seen.waiting = names;
	for (size_t i = 0; i < count; i++) {
		if (waiting_needs_time(model, hosts[i].name, now_ms))
			names[seen.n_waiting++] = hosts[i].name;
		if (seen.n_waiting == WAITING_HOSTS_MAX || (seen.n_waiting > 0 && i + 1 == count)) {
			(void)replica_propose_op(daemon->replica, &seen.base, NULL, NULL);
			seen.n_waiting = 0;
		}
	}
	free(hosts);
}

void daemon_admission_tick(struct daemon *daemon)
{
	const struct model *model = replica_model(daemon->replica);
	struct admission_cluster cluster = {.fixed_slots = 0};
	struct replica_view view;

	if (daemon->requests == NULL || daemon->transport == NULL || model_settings(model) == NULL)
		return;
	struct admission *admission = request_context_admission(daemon->requests);

	replica_get_view(daemon->replica, &view);
	cluster.fixed_slots = model_settings(model)->downloads;
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *member = &view.member[i];

		cluster.retransmitted +=
			transport_get_link(daemon->transport, member->id).retransmitted;
		if (view.is_leader && member->live && member->lag_ms >= REPLICA_CHECK_MS / 2)
			cluster.has_lagging_follower = true;
		/* A member that was never heard has no backlog, and would attract every machine. */
		if (member->id != view.self && member->status.incarnation != 0)
			cluster.peers[i] = (struct admission_peer){member->id,
				member->status.backlog_bytes, member->status.capacity_bytes_per_s};
	}
	admission_tick(admission, &cluster, clock_now_ms());
	if (admission_get_load(admission).backlog_bytes != view.member[0].status.backlog_bytes)
		daemon_status_send(daemon);
	if (daemon->watch.checks % (WAITING_REPORT_MS / REPLICA_CHECK_MS) == 0)
		extend_time_limits(daemon, admission);
}
