#include "ctl/top/stages.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/wording/event_text.h"

#include <inttypes.h>
#include <stdbool.h>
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

#define ALIKE_MS 1000 /* what several nodes heard at about the same time is one thing */

/* The line of the file's start that has no end yet; NULL: none. */
static struct story_line *find_start(
	struct story_line *lines, size_t count, const Pxe__BootStep *end)
{
	while (count-- > 0)
		if (boot_stages_is_start(lines[count].step) &&
			strcmp(lines[count].step->text, end->text) == 0 &&
			ARRAY_HAS_TEXT(lines[count].node, lines[count].node_count, end->node))
			return &lines[count];
	return NULL;
}

/* The line of other nodes that heard the same; NULL: none. */
static struct story_line *find_alike(
	struct story_line *lines, size_t count, const Pxe__BootStep *step)
{
	for (size_t i = 0; i < count; i++)
		if (lines[i].step->kind == step->kind &&
			strcmp(lines[i].step->text, step->text) == 0 &&
			step->at_ms < lines[i].step->at_ms + ALIKE_MS &&
			!ARRAY_HAS_TEXT(lines[i].node, lines[i].node_count, step->node))
			return &lines[i];
	return NULL;
}

size_t story_read(const Pxe__Boot *boot, struct story_line **ret_lines)
{
	struct story_line *lines = mem_calloc(boot->n_steps + 1, sizeof *lines), *line;
	size_t count = 0;

	for (size_t i = 0; i < boot->n_steps; i++) {
		const Pxe__BootStep *step = boot->steps[i];
		bool is_file = boot_stages_is_file(step),
		     is_end = is_file && !boot_stages_is_start(step);
		line = is_end     ? find_start(lines, count, step)
		       : !is_file ? find_alike(lines, count, step)
				  : NULL;
		if (line != NULL && is_end)
			line->step = step;
		else if (line != NULL && line->node_count < STORY_NODES)
			line->node[line->node_count++] = step->node;
		else if (line == NULL)
			lines[count++] = (struct story_line){
				.first = step, .step = step, .node = {step->node}, .node_count = 1};
	}
	*ret_lines = lines;
	return count;
}

/* "pxe2", or "3 nodes". */
static char *nodes_of(const struct story_line *line, char *ret_text, size_t bytes)
{
	if (line->node_count > 1)
		snprintf(ret_text, bytes, "%zu nodes", line->node_count);
	else
		event_text_clean(line->node[0], ret_text, bytes);
	return ret_text;
}

static void tell(const struct story_line *line, uint64_t started_ms, FILE *out)
{
	const Pxe__BootStep *step = line->step;
	uint64_t at_ms = line->first->at_ms;
	Pxe__Event event = PXE__EVENT__INIT;
	char text[EVENT_TEXT_BYTES], after[32], node[64];

	event.kind = step->kind;
	event.stage = step->stage;
	event.text = step->text;
	event.bytes = step->bytes;
	event.took_ms = step->took_ms;
	event_text_line(&event, text);
	fprintf(out, "%6s  %-8s  %s\n",
		stages_took(at_ms > started_ms ? at_ms - started_ms : 0, after, sizeof after),
		nodes_of(line, node, sizeof node), text + strspn(text, " "));
}

void story_steps(const Pxe__Boot *boot, FILE *out)
{
	struct story_line *lines;
	size_t count = story_read(boot, &lines);

	for (size_t i = 0; i < count; i++)
		tell(&lines[i], boot->started_ms, out);
	free(lines);
}
