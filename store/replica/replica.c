/* store/replica/replica.c: opening and closing a replica. */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

void replica_unmake(struct replica *r)
{
	replica_scan_fini(r);
	replica_snapshot_abort(r);
	replica_install_fini(r);
	replica_pending_fini(r);
	replica_apply_fini(r);
	replica_write_behind_fini(r);
	replica_member_fini(r);
	replica_former_fini(r);
	replica_log_fini(&r->log);
	free(r->tickets.slot);
	free(r->held);
	model_free(r->model);
	free(r);
}

struct replica *replica_make(const struct replica_config *config)
{
	struct replica *r = mem_calloc(1, sizeof *r);
	r->config = *config;
	r->kv = config->kv;
	if (r->config.env == NULL)
		r->config.env = replica_env_system();
	if (r->config.load_records == 0)
		r->config.load_records = REPLICA_LOAD_RECORDS;
	if (r->config.level_max == 0)
		r->config.level_max = state_level_max();
	pxe__peer_status__init(&r->status);
	const unsigned election_ms =
		config->election_ms == 0 ? REPLICA_ELECTION_MS : config->election_ms;
	struct raft_config raft = {
		.id = config->self,
		.election_ms = election_ms,
		.round_ms = election_ms * REPLICA_ROUND_MS / REPLICA_ELECTION_MS,
		.heartbeat_ms =
			config->heartbeat_ms == 0 ? REPLICA_HEARTBEAT_MS : config->heartbeat_ms,
		.entries_max = REPLICA_ENTRIES_MAX,
		.window = REPLICA_WINDOW,
		.random_seed = r->config.env->random(r->config.env->ctx),
	};
	r->model = model_new();
	replica_see_time(r);
	raft_init(&r->raft, &raft, r->now_ms);
	replica_log_init(&r->log);
	replica_apply_init(r);
	replica_pending_init(r);
	r->no_quorum_since_ms = r->opened_ms = r->now_ms;
	r->stamp_base = r->config.env->random(r->config.env->ctx) >> 1 | UINT64_C(1) << 40;
	r->stream_next = r->config.env->random(r->config.env->ctx) >> 8;
	return r;
}

static void replica_on_tick(void *ctx)
{
	if (replica_is_idle(ctx))
		replica_idle_tick(ctx);
	else
		replica_tick(ctx);
}

static void replica_on_turn_end(void *ctx)
{
	struct replica *r = ctx;

	replica_turn_end(r);
	replica_loop_pace(r->loop, replica_is_idle(r) ? REPLICA_IDLE_TICK_MS : REPLICA_TICK_MS);
}

int replica_open(const struct replica_config *config, const struct replica_bootstrap *bootstrap,
	struct replica **ret_replica, char *ret_error, size_t error_bytes)
{
	assert(config != NULL && config->kv != NULL && config->self != 0 && ret_replica != NULL &&
		ret_error != NULL);
	static const struct replica_turn turn = {replica_on_tick, replica_on_turn_end};
	struct replica *r = replica_make(config);
	int status = replica_boot(r, bootstrap, ret_error, error_bytes);
	if (status != 0) {
		replica_unmake(r);
		return status;
	}
	if (config->loop != NULL)
		r->loop = replica_loop_open(config->loop, &turn, r);
	*ret_replica = r;
	return 0;
}

void replica_connect(struct replica *r, struct transport *transport)
{
	assert(r != NULL && r->transport == NULL);
	r->transport = transport;
	replica_see_time(r);
	replica_rollback_connect(r);
	replica_roster_changed(r);
	replica_member_connect(r);
	replica_loop_start(r->loop);
}

void replica_close(struct replica *r)
{
	assert(r != NULL);
	r->closing = true;
	replica_write_behind_flush(r);
	replica_disk_flush(r);
	replica_pending_abandon(r, true);
	replica_tell(r);
	replica_served_close(r);
	replica_loop_close(r->loop);
	r->loop = NULL;
	replica_unmake(r);
}
