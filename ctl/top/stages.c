#include "ctl/top/stages.h"

#include <inttypes.h>
#include <stdio.h>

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
	case PXE__BOOT_STATE__BOOT_NOTHING: return END_NOTHING;
	case PXE__BOOT_STATE__BOOT_HANDED_OVER: return END_HANDED_OVER;
	case PXE__BOOT_STATE__BOOT_UNKNOWN: return END_UNKNOWN;
	case PXE__BOOT_STATE__BOOT_RUNNING:
	case PXE__BOOT_STATE__BOOT_STATE_NONE:
	case _PXE__BOOT_STATE_IS_INT_SIZE: break;
	}
	return END_RUNNING;
}

void stages_read(const Pxe__Boot *boot, uint64_t now_ms, struct stages *ret_stages)
{
	struct stages *stages = ret_stages;

	*stages = (struct stages){.end = end_of(boot->state), .from_ms = boot->started_ms};
	for (size_t i = 0; i < boot->n_stages && i < BOOT_STAGES_SPANS; i++) {
		const Pxe__BootSpan *span = boot->stages[i];
		const uint64_t to_ms = span->to_ms != 0 ? span->to_ms : now_ms;

		stages->to_ms = to_ms > span->from_ms ? to_ms : span->from_ms;
		stages->part[i].stage =
			(unsigned)span->part < STAGE_COUNT ? (enum stage)span->part : STAGE_SYSTEM;
		stages->part[i].from_ms = span->from_ms;
		stages->part[i].to_ms = stages->to_ms;
		stages->part_count++;
	}
	for (size_t i = 0; i < boot->n_served_by && i < BOOT_STAGES_SERVERS; i++)
		stages->node[stages->node_count++] = boot->served_by[i]->node;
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
	return stages->end == END_FAILED || stages->end == END_STALLED ||
	       stages->end == END_NOTHING || stages->end == END_UNKNOWN;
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
		[END_INSTALLED] = "installed",
		[END_NOTHING] = "nothing to boot",
		[END_HANDED_OVER] = "handed over",
		[END_UNKNOWN] = "unknown"};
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
