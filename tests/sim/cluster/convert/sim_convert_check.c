/* The rules of a conversion. The checks read indexes and levels from the simulated disks. */
#include "tests/sim/cluster/convert/sim_convert.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include "store/model/state/record.h"
#include "store/replica/replica_impl.h"

#include <inttypes.h>
#include <string.h>

#define SILENT_US (59 * (uint64_t)SIM_S) /* a minute, on a clock that drifts */

void sim_convert_check_serves(const struct sim_node *node)
{
	if (node->sim->options.converts && migrate_is_needed(replica_model(node->replica)))
		sim_fail(node->sim, SIM_CONVERSION, "node %u serves with an unconverted state",
			node->at + 1);
}

/* An alarm is delivered a little after it was raised, so the present cause counts. */
void sim_convert_check_alarm(const struct sim_node *node)
{
	char text[REPLICA_CONVERT_TEXT_BYTES];

	if (node->sim->options.converts && node->replica->raft.leader != 0 &&
		replica_convert_describe(node->replica, text) &&
		strstr(text, "waits for a majority") != NULL)
		sim_fail(node->sim, SIM_CONVERSION,
			"node %u has a leader, but reports that a majority is missing",
			node->at + 1);
}

/* ---- the choice of the converter */

/* Returns the node that the leader's newest entry names, or NULL. */
static const struct sim_node *named_converter(const struct sim_node *leader)
{
	const struct replica *r = leader->replica;
	const struct replica_log_entry *entry = replica_log_get(&r->log, r->raft.last);
	uint64_t id = 0;

	if (entry == NULL || entry->type != RAFT_DATA || entry->term != r->raft.term)
		return NULL;
	Pxe__Batch *batch = pxe__batch__unpack(NULL, entry->payload_bytes, entry->payload);

	if (batch->n_commands > 0 && batch->commands[0]->op_case == PXE__COMMAND__OP_LEVEL_RAISE)
		id = batch->commands[0]->level_raise->converter;
	pxe__batch__free_unpacked(batch, NULL);
	return id != 0 ? sim_node_of_id(leader->sim, id) : NULL;
}

/* Does the leader hear the process that runs on that node now? */
static bool is_heard(const struct sim_node *leader, const struct sim_node *node)
{
	const struct replica_member *member = replica_find_member(leader->replica, node->id);

	return node == leader ||
	       (node->up && member->live && member->has_status &&
		       member->status.incarnation == node->replica->proposals.incarnation);
}

static void check_passed_over(const struct sim_node *leader, const struct sim_node *converter,
	const struct sim_node *node)
{
	struct sim *sim = leader->sim;
	const struct replica_member *member = replica_find_member(leader->replica, node->id);

	if (node != leader && !member->live && sim->now_us < leader->up_since_us + SILENT_US)
		sim_fail(sim, SIM_CONVERSION,
			"node %u names a converter without waiting for node %u", leader->at + 1,
			node->at + 1);
	if (!is_heard(leader, node))
		return;
	if (node->level_max == STATE_LEVEL_MIN)
		sim_fail(sim, SIM_CONVERSION,
			"node %u names a converter although it hears the old program of node %u",
			leader->at + 1, node->at + 1);
	if (sim_convert_stored_index(node) > sim_convert_stored_index(converter))
		sim_fail(sim, SIM_CONVERSION,
			"node %u is to convert from %" PRIu64 ", but node %u has stored %" PRIu64,
			converter->at + 1, sim_convert_stored_index(converter), node->at + 1,
			sim_convert_stored_index(node));
}

bool sim_convert_check_entry(struct sim_node *node)
{
	struct sim *sim = node->sim;
	const struct raft *raft = &node->replica->raft;

	if (raft->role != RAFT_LEADER || raft->last == sim->conversion.searched[node->at])
		return false;
	sim->conversion.searched[node->at] = raft->last;
	const struct sim_node *converter = named_converter(node);

	if (converter == NULL)
		return false;
	sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, converter->at + 1, "is to convert");
	for (unsigned i = 0; i < sim->node_count; i++)
		check_passed_over(node, converter, &sim->node[i]);
	return true;
}

/* ---- the converted state */

/* What the old program would have made of the node's state and its log before that index. */
static struct model *replay_tail(const struct sim_node *node, uint64_t end)
{
	struct model *model = sim_convert_load(node, STATE_LEVEL_MIN);
	struct model_result result;

	for (size_t i = 0; i < node->disk.log_count; i++) {
		const struct sim_log_entry *entry = &node->disk.log[i];

		if (entry->type != RAFT_DATA || entry->index <= sim_convert_stored_index(node) ||
			entry->index > end)
			continue;
		Pxe__Batch *batch = pxe__batch__unpack(NULL, entry->payload_bytes, entry->payload);

		model_begin(model, batch->stamp_ms, NULL);
		for (size_t k = 0; entry->index < end && k < batch->n_commands; k++)
			model_apply(model, batch->commands[k], NULL, &result);
		pxe__batch__free_unpacked(batch, NULL);
	}
	return model;
}

/* Returns the kind of a record that the other map lacks, or 0. A conversion shifts the revisions of
 * objects, so only leases are compared by their values. */
static char missing_kind(const struct sim_map *map, const struct sim_map *other)
{
	static const char kinds[] = {RECORD_LEASE, RECORD_BLOCK, RECORD_SUBNET, RECORD_POOL,
		RECORD_HOST, RECORD_HOST_MAC, RECORD_HOST_IP, RECORD_GROUP, RECORD_PROFILE,
		RECORD_ONCE, RECORD_ROLLOUT};

	for (size_t i = 0; i < map->count; i++) {
		const struct sim_record *record = map->record[i];
		const struct sim_record *same = sim_map_get(other, record->byte, record->key_bytes);
		const char kind = (char)record->byte[0];

		if (memchr(kinds, kind, sizeof kinds) == NULL)
			continue;
		if (same == NULL ||
			(kind == RECORD_LEASE &&
				(same->value_bytes != record->value_bytes ||
					memcmp(same->byte, record->byte,
						record->key_bytes + record->value_bytes) != 0)))
			return kind;
	}
	return 0;
}

static void check_tail(const struct sim_node *node, const struct replica_install *install)
{
	struct model *replayed = replay_tail(node, install->index);
	struct sim_map expected = {0}, converted = {0};

	model_each_record(replayed, &(struct model_sink){.ctx = &expected, .put = sim_map_on_put});
	model_each_record(
		install->model, &(struct model_sink){.ctx = &converted, .put = sim_map_on_put});
	const char lost = missing_kind(&expected, &converted);
	const char added = missing_kind(&converted, &expected);

	sim_map_clear(&expected);
	sim_map_clear(&converted);
	model_free(replayed);
	if (lost != 0 || added != 0)
		sim_fail(node->sim, SIM_CONVERSION,
			"node %u converts a record of kind '%c' to another result than the old program's",
			node->at + 1, lost != 0 ? lost : added);
}

void sim_convert_check_write(const struct sim_node *node)
{
	struct sim *sim = node->sim;
	struct sim_conversion *conversion = &sim->conversion;
	const struct replica_install *install = &node->replica->install;

	sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, install->index,
		install->from == node->id ? "is converted here" : "is copied");
	if (install->from != node->id)
		return;
	if (conversion->interpreter != NULL && conversion->interpreter != node)
		sim_fail(sim, SIM_CONVERSION, "nodes %u and %u both interpret the tail",
			conversion->interpreter->at + 1, node->at + 1);
	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim_convert_stored_level(&sim->node[i]) > STATE_LEVEL_MIN)
			sim_fail(sim, SIM_CONVERSION,
				"node %u converts although node %u has stored a converted state",
				node->at + 1, i + 1);
	check_tail(node, install);
	conversion->interpreter = node;
	conversion->index = install->index;
	sim->counts.conversions++;
	sim->counts.tail_entries += install->index - 1 - sim_convert_stored_index(node);
}

/* Every node of these modes is a voter. */
void sim_convert_check_majority(struct sim_node *node)
{
	struct sim *sim = node->sim;
	const struct replica *r = node->replica;
	const struct replica_log_entry *entry = replica_log_get(&r->log, r->raft.last);
	unsigned count = 0;

	if (sim->conversion.has_majority)
		return;
	for (unsigned i = 0; i < sim->node_count; i++)
		count += sim_convert_stored_level(&sim->node[i]) > STATE_LEVEL_MIN;
	sim->conversion.has_majority = count > sim->node_count / 2;
	if (!sim->conversion.has_majority && entry != NULL && entry->type == RAFT_DATA &&
		entry->index > sim->conversion.index)
		sim_fail(sim, SIM_CONVERSION,
			"node %u has new commands in its log, but only %u of %u voters have the "
			"converted state",
			node->at + 1, count, sim->node_count);
}

void sim_convert_check_healed(struct sim *sim)
{
	for (unsigned i = 0; sim->conversion.format != 0 && i < sim->node_count; i++)
		if (sim->conversion.interpreter == NULL ||
			sim_convert_stored_level(&sim->node[i]) <= STATE_LEVEL_MIN)
			sim_fail(sim, SIM_CONVERSION, "node %u has not stored a converted state",
				i + 1);
}
