/* store/replica/replica_convert.c: a cluster whose state is older than the previous release converts it.
 *
 * A stopped node usually has log entries that it has not applied. This program applies those under other
 * rules than the program that wrote them, so nodes with different prefixes could reach different states.
 * Therefore only one node interprets that tail:
 *
 *   1. A node with an old state applies no entry and serves no machine. It votes and stores the log, but
 *      not with old programs. Its database stays readable for them.
 *   2. The leader waits until it hears no old program, and for up to a minute for silent voters. It commits
 *      one LevelRaise that names the converter: the voter with the furthest state, and so the shortest tail.
 *   3. The converter migrates a copy of its state, applies the log up to that entry, and installs the result
 *      in one transaction. After a crash it begins again.
 *   4. It takes over the leadership, and sends its state to the other nodes as a repair.
 *   5. No leader stamps a command before a majority has the converted state, so that losing the converter
 *      loses no acknowledged change.
 */

#include "proto/base/strbuf.h"
#include "proto/base/version.h"
#include "proto/diag/codes/cluster.h"
#include "store/replica/replica_impl.h"

#include <string.h>

#define CONVERT_VOTER_MS 60000 /* the leader waits this long for a silent voter */
#define CONVERT_QUIET_MS 3000  /* a shorter wait is not logged */

/* ---- the other nodes */

/* The first member of each kind; 0: there is none. */
struct convert_survey {
	uint64_t old_program; /* that is running */
	uint64_t awaited;     /* a voter that has been silent for less than CONVERT_VOTER_MS */
	uint64_t converted;   /* a running voter with a new state */
	uint64_t unconverted; /* a voter that has last reported an old state */
	uint64_t furthest; /* the running voter with the furthest sound state, perhaps this node */
};

static struct convert_survey convert_survey(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	struct convert_survey survey = {.furthest = r->config.self};
	uint64_t furthest_index = r->applied.index;

	for (unsigned i = REPLICA_MEMBERS; i-- > 0;) {
		const struct replica_member *member = &r->member[i];
		const bool is_running = member->live && member->has_status;
		const uint64_t heard_ms = member->heard ? member->heard_ms : r->opened_ms;

		if (is_running && !replica_can_convert(member))
			survey.old_program = member->id;
		if (member->id == 0 || !raft_conf_is_voter(conf, member->id))
			continue;
		if (FITNESS_HAS(member->status, CONVERTING))
			survey.unconverted = member->id;
		if (!is_running && r->now_ms - heard_ms < CONVERT_VOTER_MS)
			survey.awaited = member->id;
		if (is_running && replica_has_new_state(member))
			survey.converted = member->id;
		if (is_running && member->status.applied > furthest_index &&
			!member->status.differs && member->status.owed == 0) {
			survey.furthest = member->id;
			furthest_index = member->status.applied;
		}
	}
	return survey;
}

/* ---- the log */

/* Returns NULL if the entry is missing or has no commands. The caller frees the batch. */
static Pxe__Batch *convert_read_batch(struct replica *r, uint64_t index, bool *ret_exists)
{
	struct kv_entry entry;
	Pxe__Batch *batch = NULL;
	bool copied;

	*ret_exists = replica_disk_entry(r, index, &entry, &copied);
	if (*ret_exists && entry.type == RAFT_DATA)
		batch = pxe__batch__unpack(NULL, entry.payload_bytes, entry.payload);
	if (*ret_exists && copied)
		kv_entry_fini(&entry);
	return batch;
}

/* Searches the log up to `last` for the entry that names the converter. It stops at that entry, or before
 * one that the disk has lost. */
static void convert_search(struct replica *r, uint64_t last)
{
	struct replica_convert *convert = &r->convert;
	bool exists = true;

	if (convert->index < r->applied.index)
		convert->index = r->applied.index;
	while (exists && convert->converter == 0 && convert->index < last) {
		Pxe__Batch *batch = convert_read_batch(r, convert->index + 1, &exists);

		if (batch != NULL && batch->n_commands == 1 &&
			batch->commands[0]->op_case == PXE__COMMAND__OP_LEVEL_RAISE)
			convert->converter = batch->commands[0]->level_raise->converter;
		convert->index += exists;
		pxe__batch__free_unpacked(batch, NULL);
	}
}

struct model *replica_convert_model(struct replica *r, uint64_t last)
{
	struct model *model = replica_model_copy(r->model);
	struct migrate_tail tail = migrate_state(model, STATE_LEVEL_MIN, NULL);
	bool exists;

	convert_search(r, last);
	for (uint64_t index = r->applied.index + 1; index <= r->convert.index; index++) {
		Pxe__Batch *batch = convert_read_batch(r, index, &exists);

		if (batch != NULL)
			migrate_batch(model, &tail, batch, NULL);
		pxe__batch__free_unpacked(batch, NULL);
	}
	migrate_raise(model, REPLICA_CONVERT_LEVEL,
		real_time_to_cluster(model_real_time(model), replica_clock_own_ms(r)), NULL);
	return model;
}

/* Every entry of the leader's log is committed and has been searched, so no log gets a second one. */
static void convert_name_converter(struct replica *r, uint64_t converter)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	uint64_t index;

	raise.level = REPLICA_CONVERT_LEVEL;
	raise.converter = converter;
	const ProtobufCBinaryData packed = replica_batch_pack(&raise.base, r->time.floor_ms);

	(void)replica_raft_append(
		r, NULL, packed.data, packed.len, &index); /* or in the next tick */
}

/* ---- the steps */

static void convert_step(struct replica *r)
{
	const struct convert_survey survey = convert_survey(r);
	const struct replica_convert *convert = &r->convert;

	convert_search(r, raft_applicable(&r->raft));
	if (survey.converted != 0) {
		replica_raft_hand_over(r, survey.converted);
	} else if (convert->converter == r->config.self) {
		if (!r->install.active && !r->raft.installing)
			replica_install_own(
				r, replica_convert_model(r, convert->index), convert->index);
	} else if (convert->converter == 0 && replica_leads(r) && convert->index == r->raft.last &&
		   survey.old_program == 0 && survey.awaited == 0 && !replica_repair_is_odd(r)) {
		convert_name_converter(r, survey.furthest);
	}
}

static const char *convert_name(const struct replica *r, uint64_t id)
{
	const Pxe__Member *member = model_member(r->model, id);

	return member != NULL ? member->name : "a new node";
}

static void convert_add_cause(const struct replica *r, struct strbuf *text)
{
	const struct convert_survey survey = convert_survey(r);
	const uint64_t converter = r->convert.converter;

	if (!migrate_is_needed(r->model))
		strbuf_printf(text,
			"It waits for %s to copy the converted state. Start that node if it is down",
			convert_name(r, survey.unconverted));
	else if (survey.converted != 0)
		strbuf_printf(text, "This node is copying the converted state of %s",
			convert_name(r, survey.converted));
	else if (converter != 0 && replica_is_live(r, converter))
		strbuf_printf(text, "%s is converting it", convert_name(r, converter));
	else if (converter != 0)
		strbuf_printf(text,
			"It waits for %s, which has to convert it. Start that node. Only if it is "
			"permanently lost, stop all nodes and run on one of them: pxectl cluster recover",
			convert_name(r, converter));
	else if (survey.old_program != 0)
		strbuf_printf(text,
			"It waits for %s, which runs an older version. Install %s on every node. To avoid "
			"this pause, reinstall the old version here, and finish an upgrade to %s first",
			convert_name(r, survey.old_program), PXE_VERSION,
			state_level_release(STATE_LEVEL_MIN));
	else if (r->raft.leader == 0)
		strbuf_printf(text,
			"It waits for a majority of the voters: start them with %s. Only if they are "
			"permanently lost, stop all nodes and run on one of them: pxectl cluster recover",
			PXE_VERSION);
	else if (survey.awaited != 0)
		strbuf_printf(text, "It waits up to a minute for %s, which is down",
			convert_name(r, survey.awaited));
	else
		strbuf_add(text, "The conversion is starting");
}

bool replica_convert_describe(const struct replica *r, char ret_text[REPLICA_CONVERT_TEXT_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, REPLICA_CONVERT_TEXT_BYTES);

	if (!replica_is_converting(r))
		return false;
	strbuf_add(&text,
		"this node serves no machines until the cluster has converted its old state. ");
	convert_add_cause(r, &text);
	return true;
}

/* Logs each cause that lasts, once. */
static void convert_log(struct replica *r)
{
	struct replica_convert *convert = &r->convert;
	char text[REPLICA_CONVERT_TEXT_BYTES];

	if (!replica_convert_describe(r, text))
		return;
	if (strcmp(text, convert->cause) != 0) {
		strcpy(convert->cause, text);
		convert->log_ms = r->now_ms + CONVERT_QUIET_MS;
	} else if (r->now_ms >= convert->log_ms) {
		convert->log_ms = UINT64_MAX;
		replica_alarm(r, CODE_NAME(converting), "%s", text);
	}
}

void replica_convert_tick(struct replica *r)
{
	if (!migrate_is_needed(r->model))
		return;
	r->no_quorum_since_ms = r->now_ms; /* this wait is part of its start, and not an outage */
	convert_step(r);
	convert_log(r);
}
