/* sim_offline.c: what is done to the disk of a node that is off: recovery, and a
 * backup that is restored. The code is the daemon's. */
#include "store/replica/replica_offline.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- who knows more */

/* The end of a node's log, as it is on its disk: what a majority ever had is not above the highest.
 */
static struct sim_log_entry log_end(const struct sim_node *node)
{
	const struct sim_disk *disk = &node->disk;

	if (disk->log_count == 0)
		return (struct sim_log_entry){.index = 0};
	return disk->log[disk->log_count - 1];
}

bool sim_offline_is_behind(const struct sim_node *node, const struct sim_node *other)
{
	struct sim_log_entry mine = log_end(node), its = log_end(other);

	return mine.term != its.term ? mine.term < its.term : mine.index < its.index;
}

bool sim_offline_may_recover(const struct sim_node *node)
{
	struct replica_view view;

	if (!node->up || node->witness || node->leaving)
		return false;
	replica_get_view(node->replica, &view);
	return view.member_count > 1 &&
	       model_member(replica_model(node->replica), node->id) != NULL;
}

/* ---- the disk of a process that does not run */

static void ignore_durable(void *ctx, uint64_t ticket)
{
	(void)ctx;
	(void)ticket;
}

static struct kv *open_disk(struct sim_node *node)
{
	struct kv_config config = {.ctx = node, .on_durable = ignore_durable};
	struct kv *kv;
	char error[200] = "";

	node->disk_short = node->disk_fail = false;
	if (kv_open(&config, &kv, error, sizeof error) != 0)
		sim_fail(node->sim, SIM_CONTRACT, "node %u: %s", node->at + 1, error);
	return kv;
}

void sim_offline_recover(struct sim_node *node)
{
	struct sim *sim = node->sim;
	char error[200] = "";

	sim_node_set_wall(node, (int64_t)sim_random(sim, 1800) - 900, true);
	struct kv *kv = open_disk(node);
	struct replica_offline_info info = {.lossless = false};
	(void)replica_offline_info(
		kv, &info, error, sizeof error); /* the recovery reports an error */
	const bool is_current = info.lossless && !replica_has_rebooted(kv, &node->env);
	int status = replica_offline_recover(kv, &node->env, node->env.now_wall_ms(node->env.ctx),
		sim->lease_max_s + 1, error, sizeof error);
	if (status != 0 && status != -EALREADY)
		sim_fail(sim, SIM_CONTRACT, "node %u cannot go on alone: %s", node->at + 1, error);
	kv_close(kv);
	sim_log_recovered(node);
	/* A pair loses no change, so its machines stay armed. */
	if (is_current || status == -EALREADY)
		return;
	sim_erase_on_disaster(sim);
	sim_fleet_on_disaster(sim);
}

/* ---- backups */

struct sim_backup {
	struct replica_offline_record *record;
	size_t count, capacity;
};

static void *copy_bytes(const uint8_t *bytes, size_t count)
{
	void *copy = malloc(count == 0 ? 1 : count);

	if (copy == NULL)
		abort();
	memcpy(copy, bytes, count);
	return copy;
}

static void keep_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct sim_backup *backup = ctx;

	if (backup->count == backup->capacity) {
		backup->capacity = backup->capacity == 0 ? 64 : 2 * backup->capacity;
		backup->record = realloc(backup->record, backup->capacity * sizeof *backup->record);
		if (backup->record == NULL)
			abort();
	}
	backup->record[backup->count++] = (struct replica_offline_record){
		.key = copy_bytes(key, key_bytes),
		.value = copy_bytes(value, value_bytes),
		.key_bytes = key_bytes,
		.value_bytes = value_bytes,
	};
}

static void remove_no_record(void *ctx, const uint8_t *key, size_t key_bytes)
{
	(void)ctx, (void)key, (void)key_bytes;
}

void sim_offline_forget(struct sim *sim)
{
	struct sim_backup *backup = sim->backup;

	for (size_t i = 0; backup != NULL && i < backup->count; i++) {
		free((void *)(uintptr_t)backup->record[i].key);
		free((void *)(uintptr_t)backup->record[i].value);
	}
	if (backup != NULL)
		free(backup->record);
	free(backup);
	sim->backup = NULL;
}

void sim_offline_backup(const struct sim_node *node)
{
	struct sim *sim = node->sim;

	sim_offline_forget(sim);
	sim->backup = calloc(1, sizeof *sim->backup);
	if (sim->backup == NULL)
		abort();
	const struct model_sink visitor = {
		.ctx = sim->backup, .put = keep_record, .remove = remove_no_record};
	model_each_record(replica_model(node->replica), &visitor);
	sim_trace(sim, SIM_TRACE_DISK, (int)node->at, -1, 0, sim->backup->count,
		"records in a backup");
}

struct sim_node *sim_offline_restore(struct sim *sim)
{
	struct sim_node *node = sim_node_new(sim, 0, false);
	Pxe__Member self;
	char address[3][32], error[200] = "";

	sim_node_fill_member(node, &self, address);
	struct kv *kv = open_disk(node);
	if (replica_offline_restore(kv, sim->backup->record, sim->backup->count, &self,
		    node->env.now_wall_ms(node->env.ctx), sim->lease_max_s + 1, &node->id, error,
		    sizeof error) != 0)
		sim_fail(sim, SIM_CONTRACT, "a backup is not restored: %s", error);
	kv_close(kv);
	sim_log_recovered(node);
	sim_erase_on_disaster(sim);
	sim_fleet_on_disaster(sim);
	return node;
}
