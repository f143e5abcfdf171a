/* Old disks: the stored state of a node, under the label of another format. */
#include "tests/sim/cluster/convert/sim_convert.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include "store/model/state/record.h"
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT_WITH_CHECKSUMS 7

static const uint8_t clock_key[] = {RECORD_CLOCK};
static const uint8_t digest_key[] = {'d', 'i', 'g', 'e', 's', 't'};

/* The caller frees it. */
static Pxe__Clock *read_clock(const struct sim_disk *disk)
{
	const struct sim_record *record = sim_map_get(&disk->state, clock_key, sizeof clock_key);

	assert(record != NULL);
	return pxe__clock__unpack(NULL, record->value_bytes, record->byte + record->key_bytes);
}

uint32_t sim_convert_stored_level(const struct sim_node *node)
{
	Pxe__Clock *clock = read_clock(&node->disk);
	const uint32_t level = clock->level;

	pxe__clock__free_unpacked(clock, NULL);
	return level;
}

static uint64_t read_index(const struct sim_disk *disk)
{
	const struct sim_record *fact = sim_map_get(&disk->meta, digest_key, sizeof digest_key);

	assert(fact != NULL);
	return little_endian_64(fact->byte + fact->key_bytes);
}

uint64_t sim_convert_stored_index(const struct sim_node *node)
{
	return read_index(&node->disk);
}

static void rewind_fact(struct sim_node *node, const char *name)
{
	const struct sim_record *fact =
		sim_map_get(&node->saved.meta, (const uint8_t *)name, strlen(name));

	sim_map_put(&node->disk.meta, fact->byte, fact->key_bytes, fact->byte + fact->key_bytes,
		fact->value_bytes);
}

void sim_convert_rewind(struct sim_node *node)
{
	if (node->saved.state.count > 0 && node->disk.log_count > 0 &&
		node->disk.log[0].index <= read_index(&node->saved) + 1) {
		const struct sim_map newer = node->disk.state;

		node->disk.state = node->saved.state;
		node->saved.state = newer;
		rewind_fact(node, "applied");
		rewind_fact(node, "digest");
	}
	sim_disk_clear(&node->saved);
}

struct model *sim_convert_load(const struct sim_node *node, uint32_t level)
{
	struct model *model = model_new();
	Pxe__Clock *clock = read_clock(&node->disk);

	clock->level = level;
	const ProtobufCBinaryData packed = msg_pack(&clock->base);
	int status = model_load(model, clock_key, sizeof clock_key, packed.data, packed.len);

	for (size_t i = 0; status == 0 && i < node->disk.state.count; i++) {
		const struct sim_record *record = node->disk.state.record[i];

		if (record->byte[0] != RECORD_CLOCK)
			status = model_load(model, record->byte, record->key_bytes,
				record->byte + record->key_bytes, record->value_bytes);
	}
	free(packed.data);
	pxe__clock__free_unpacked(clock, NULL);
	if (status != 0)
		sim_fail(node->sim, SIM_CONTRACT, "node %u has stored an unreadable record",
			node->at + 1);
	return model;
}

void sim_convert_relabel(struct sim_node *node, uint32_t level)
{
	struct model *model = sim_convert_load(node, level);
	uint8_t fact[REPLICA_DIGEST_FACT_BYTES];

	model_each_record(
		model, &(struct model_sink){.ctx = &node->disk.state, .put = sim_map_on_put});
	little_endian_put(fact, sim_convert_stored_index(node), 8);
	model_digest(model, fact + sizeof(uint64_t));
	model_free(model);
	sim_map_put(&node->disk.meta, digest_key, sizeof digest_key, fact, sizeof fact);
	node->disk.has_checksums = level >= FORMAT_WITH_CHECKSUMS;
	if (!node->disk.has_checksums)
		sim_map_clear(&node->disk.rescue);
	sim_trace(node->sim, SIM_TRACE_DISK, (int)node->at, -1, 0, sim_convert_stored_index(node),
		level < STATE_LEVEL_MIN ? "is the index of its old state"
					: "is the index at which the old program continues");
}

void sim_convert_on_message(const struct sim_node *node, Pxe__Envelope *envelope)
{
	if (node->sim->options.converts && envelope->body_case == PXE__ENVELOPE__BODY_STATUS &&
		envelope->status->level_max != node->replica->config.level_max)
		envelope->status->digest_index = 0;
}

/* The linker puts this in place of migrate_state(). The commands of the tail were written at
 * STATE_LEVEL_MIN, so they must not be translated as those of the label's format. */
struct migrate_tail real_migrate_state(struct model *model, uint32_t level,
	const struct model_sink *sink) __asm__("__real_migrate_state");
struct migrate_tail wrap_migrate_state(struct model *model, uint32_t level,
	const struct model_sink *sink) __asm__("__wrap_migrate_state");

struct migrate_tail wrap_migrate_state(
	struct model *model, uint32_t level, const struct model_sink *sink)
{
	struct migrate_tail tail = real_migrate_state(model, level, sink);

	tail.format = STATE_LEVEL_MIN;
	return tail;
}
