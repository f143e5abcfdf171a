#include "ctl/top/stages.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *stages_name(enum stage stage)
{
	static const char *const names[STAGE_COUNT] = {
		"DHCP", "loader", "kernel", "initrd", "system"};

	return stage < STAGE_COUNT ? names[stage] : "";
}

char *stages_took(uint64_t ms, char *ret_text, size_t bytes)
{
	if (ms < 9950)
		snprintf(ret_text, bytes, "%" PRIu64 ".%" PRIu64 " s", (ms + 50) / 1000,
			(ms + 50) % 1000 / 100);
	else if (ms < 120000)
		snprintf(ret_text, bytes, "%" PRIu64 " s", (ms + 500) / 1000);
	else if (ms < 7200000)
		snprintf(ret_text, bytes, "%" PRIu64 " min", (ms + 30000) / 60000);
	else
		snprintf(ret_text, bytes, "%" PRIu64 " h", (ms + 1800000) / 3600000);
	return ret_text;
}

/* ---- steps */

bool stages_is_start(const Pxe__BootStep *step)
{
	return step->kind == PXE__EVENT_KIND__EVENT_TFTP_START ||
	       step->kind == PXE__EVENT_KIND__EVENT_HTTP_START;
}

static bool is_done(const Pxe__BootStep *step)
{
	return step->kind == PXE__EVENT_KIND__EVENT_TFTP_DONE ||
	       step->kind == PXE__EVENT_KIND__EVENT_HTTP_DONE;
}

bool stages_is_file(const Pxe__BootStep *step)
{
	return stages_is_start(step) || is_done(step) ||
	       step->kind == PXE__EVENT_KIND__EVENT_TFTP_FAILED ||
	       step->kind == PXE__EVENT_KIND__EVENT_HTTP_FAILED;
}

static bool is_over(const Pxe__BootStep *step)
{
	return step->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP ||
	       step->kind == PXE__EVENT_KIND__EVENT_PHONE_HOME;
}

/* Of small files only the end is told. */
static uint64_t began_ms(const Pxe__BootStep *step)
{
	return stages_is_file(step) && !stages_is_start(step) && step->at_ms > step->took_ms
		       ? step->at_ms - step->took_ms
		       : step->at_ms;
}

/* loaded: kernel or initrd are there; what an installer fetches then is the system's. */
static enum stage stage_of(const Pxe__BootStep *step, enum stage before, bool loaded)
{
	if (is_over(step) || step->stage == PXE__BOOT_STAGE__STAGE_SYSTEM)
		return STAGE_SYSTEM;
	if (step->stage == PXE__BOOT_STAGE__STAGE_KERNEL)
		return STAGE_KERNEL;
	if (step->stage == PXE__BOOT_STAGE__STAGE_INITRD)
		return STAGE_INITRD;
	if (loaded)
		return STAGE_SYSTEM;
	if (before < STAGE_LOADER &&
		(stages_is_file(step) || step->kind == PXE__EVENT_KIND__EVENT_SCRIPT))
		return STAGE_LOADER;
	return before;
}

/* ---- the whole */

static enum stages_end end_of(Pxe__BootState state)
{
	switch (state) {
	case PXE__BOOT_STATE__BOOT_UP:
	case PXE__BOOT_STATE__BOOT_REPORTED: return END_UP;
	case PXE__BOOT_STATE__BOOT_FAILED: return END_FAILED;
	case PXE__BOOT_STATE__BOOT_STALLED: return END_STALLED;
	case PXE__BOOT_STATE__BOOT_REPLACED: return END_REPLACED;
	case PXE__BOOT_STATE__BOOT_TO_DISK: return END_DISK;
	case PXE__BOOT_STATE__BOOT_INSTALLING: return END_INSTALLING;
	case PXE__BOOT_STATE__BOOT_INSTALLED: return END_INSTALLED;
	case PXE__BOOT_STATE__BOOT_RUNNING:
	case PXE__BOOT_STATE__BOOT_STATE_NONE:
	case _PXE__BOOT_STATE_IS_INT_SIZE: break;
	}
	return END_RUNNING;
}

static uint64_t ended_ms(const Pxe__Boot *boot, enum stages_end end, uint64_t now_ms)
{
	uint64_t at_ms = end == END_RUNNING || end == END_INSTALLING ? now_ms : boot->newest_ms;

	for (size_t i = 0; end == END_UP && i < boot->n_steps; i++) {
		if (is_over(boot->steps[i])) {
			at_ms = boot->steps[i]->at_ms;
			break;
		}
	}
	return at_ms > boot->started_ms ? at_ms : boot->started_ms;
}

static void enter(struct stages *stages, enum stage stage, uint64_t at_ms)
{
	size_t last = stages->part_count - 1;

	at_ms = at_ms > stages->to_ms ? stages->to_ms : at_ms;
	if (at_ms <= stages->part[last].from_ms) { /* the one before took no time */
		stages->part[last].stage = stage;
		return;
	}
	if (stages->part_count == STAGES_PARTS)
		return;
	stages->part[last].to_ms = at_ms;
	stages->part[last + 1].stage = stage;
	stages->part[last + 1].from_ms = at_ms;
	stages->part[last + 1].to_ms = stages->to_ms;
	stages->part_count++;
}

static void note_node(struct stages *stages, const char *node)
{
	size_t count = stages->node_count;

	if (count > 0 && strcmp(stages->node[count - 1], node) == 0)
		return;
	if (count == STAGES_MOVES) /* the first one and the newest are worth most */
		memmove(stages->node + 1, stages->node + 2, (--count - 1) * sizeof *stages->node);
	stages->node[count] = node;
	stages->node_count = count + 1;
}

void stages_read(const Pxe__Boot *boot, uint64_t now_ms, struct stages *ret_stages)
{
	struct stages *stages = ret_stages;
	uint64_t loaded_ms = 0;

	assert(boot != NULL && ret_stages != NULL);
	memset(stages, 0, sizeof *stages);
	stages->end = end_of(boot->state);
	stages->from_ms = boot->started_ms;
	stages->to_ms = ended_ms(boot, stages->end, now_ms);
	stages->part[0].from_ms = stages->from_ms;
	stages->part[0].to_ms = stages->to_ms;
	stages->part_count = 1;
	for (size_t i = 0; i < boot->n_steps && boot->steps[i]->at_ms <= stages->to_ms; i++) {
		const Pxe__BootStep *step = boot->steps[i];
		enum stage before = stages->part[stages->part_count - 1].stage;
		enum stage stage = stage_of(step, before, loaded_ms > 0);
		if (stage != before) {
			enter(stages, stage,
				stage == STAGE_SYSTEM && loaded_ms > 0 ? loaded_ms
								       : began_ms(step));
		}
		if (!stages_is_file(step))
			continue;
		note_node(stages, step->node);
		if (stage == STAGE_KERNEL || stage == STAGE_INITRD)
			loaded_ms = is_done(step) ? step->at_ms : 0;
	}
	if (loaded_ms > 0 && stages->part[stages->part_count - 1].stage == STAGE_INITRD)
		enter(stages, STAGE_SYSTEM, loaded_ms);
}

enum stage stages_at(const struct stages *stages, uint64_t at_ms)
{
	for (size_t i = 0; i < stages->part_count; i++)
		if (at_ms >= stages->part[i].from_ms && at_ms < stages->part[i].to_ms)
			return stages->part[i].stage;
	return STAGE_COUNT;
}

bool stages_is_wrong(const struct stages *stages)
{
	return stages->end == END_FAILED || stages->end == END_STALLED;
}

char *stages_words(const struct stages *stages, char *ret_text, size_t bytes)
{
	static const char *const words[] = {[END_RUNNING] = "",
		[END_UP] = "up after",
		[END_FAILED] = "failed after",
		[END_STALLED] = "stalled",
		[END_REPLACED] = "restarted",
		[END_DISK] = "local disk",
		[END_INSTALLING] = "installing",
		[END_INSTALLED] = "installed"};
	char took[32];

	stages_took(stages->to_ms - stages->from_ms, took, sizeof took);
	if (stages->end == END_RUNNING)
		snprintf(ret_text, bytes, "%s, %s",
			stages_name(stages->part[stages->part_count - 1].stage), took);
	else if (stages->end != END_UP && stages->end != END_FAILED)
		snprintf(ret_text, bytes, "%s", words[stages->end]);
	else
		snprintf(ret_text, bytes, "%s %s", words[stages->end], took);
	return ret_text;
}
