#include "tests/storm/storm_report.h"

#include "proto/base/text.h"

#include <assert.h>
#include <stdlib.h>

/* Of one stage, or of whole boots. */
struct report_row {
	size_t count;
	uint64_t median_ms, p95_ms, max_ms, pause_ms, retries;
};

static int compare(const void *left, const void *right)
{
	uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;

	return a < b ? -1 : a > b;
}

static void finish_row(struct report_row *row, uint64_t *spent_ms)
{
	if (row->count == 0)
		return;
	qsort(spent_ms, row->count, sizeof *spent_ms, compare);
	row->median_ms = spent_ms[row->count / 2];
	row->p95_ms = spent_ms[(row->count - 1) * 95 / 100];
	row->max_ms = spent_ms[row->count - 1];
}

/* `stage` STORM_STAGES: whole boots. */
static struct report_row row_of(const struct storm_machine *machines, size_t count, unsigned stage)
{
	struct report_row row = {.count = 0};
	uint64_t *spent_ms = calloc(count + 1, sizeof *spent_ms);

	if (spent_ms == NULL)
		abort();
	for (size_t i = 0; i < count; i++) {
		const struct storm_machine *machine = &machines[i];
		for (unsigned at = 0; at < STORM_STAGES; at++) {
			const struct storm_stage_record *record = &machine->record[at];
			if (at == stage || stage == STORM_STAGES) {
				row.retries += record->retries;
				row.pause_ms = record->pause_ms > row.pause_ms ? record->pause_ms
									       : row.pause_ms;
			}
		}
		if (stage < STORM_STAGES && machine->record[stage].is_done)
			spent_ms[row.count++] = machine->record[stage].spent_ms;
		else if (stage == STORM_STAGES && machine->state == STORM_BOOTED)
			spent_ms[row.count++] = machine->end_ms - machine->on_ms;
	}
	finish_row(&row, spent_ms);
	free(spent_ms);
	return row;
}

static const char *row_name(unsigned stage)
{
	return stage < STORM_STAGES ? storm_stage_name((enum storm_stage)stage) : "boot";
}

static void put_history(const struct storm_machine *machine, FILE *out)
{
	char mac[TEXT_MAC_BYTES];

	fprintf(out, "machine %u (%s) %s\n", machine->number,
		text_mac_format(machine->dhcp.mac, mac),
		machine->state == STORM_FAILED   ? machine->why
		: machine->state == STORM_BOOTED ? "has booted"
						 : "is still booting");
	for (size_t i = 0; i < machine->notes; i++) {
		fprintf(out, "    %9.3f s  %s\n", (double)machine->history[i].at_ms / 1000,
			machine->history[i].text);
	}
}

static uint64_t longest_pause_ms(const struct storm_machine *machine)
{
	uint64_t pause_ms = 0;

	for (unsigned stage = 0; stage < STORM_STAGES; stage++) {
		pause_ms = machine->record[stage].pause_ms > pause_ms
				   ? machine->record[stage].pause_ms
				   : pause_ms;
	}
	return pause_ms;
}

static void put_histories(const struct storm_machine *machines, size_t count, FILE *out)
{
	const struct storm_machine *slow = &machines[0];

	for (size_t i = 0; i < count; i++) {
		slow = longest_pause_ms(&machines[i]) > longest_pause_ms(slow) ? &machines[i]
									       : slow;
	}
	fputs("the longest pause: ", out);
	put_history(slow, out);
	for (size_t i = 0; i < count; i++)
		if (machines[i].state == STORM_FAILED || machines[i].state == STORM_BOOTING)
			put_history(&machines[i], out);
}

void storm_report_text(const struct storm_machine *machines, size_t count, FILE *out)
{
	assert(machines != NULL && out != NULL);
	fprintf(out, "%-12s %7s %10s %10s %10s %10s %12s\n", "stage", "count", "median ms",
		"95 % ms", "max ms", "tries again", "pause ms");
	for (unsigned stage = 0; stage <= STORM_STAGES; stage++) {
		struct report_row row = row_of(machines, count, stage);
		fprintf(out, "%-12s %7zu %10llu %10llu %10llu %10llu %12llu\n", row_name(stage),
			row.count, (unsigned long long)row.median_ms,
			(unsigned long long)row.p95_ms, (unsigned long long)row.max_ms,
			(unsigned long long)row.retries, (unsigned long long)row.pause_ms);
	}
	put_histories(machines, count, out);
}

/* All texts are made here or by peers under test: what JSON forbids becomes '?'. */
static void put_string(const char *text, FILE *out)
{
	fputc('"', out);
	for (; *text != '\0'; text++) {
		unsigned char c = (unsigned char)*text;
		fputc(c < ' ' || c >= 0x7f || c == '"' || c == '\\' ? '?' : c, out);
	}
	fputc('"', out);
}

static void put_failures(const struct storm_machine *machines, size_t count, FILE *out)
{
	const char *comma = "";

	fputs("\"failures\":[", out);
	for (size_t i = 0; i < count; i++) {
		if (machines[i].state != STORM_BOOTED) {
			fprintf(out, "%s\n  {\"machine\":%u,\"stage\":\"%s\",\"why\":", comma,
				machines[i].number, storm_stage_name(machines[i].stage));
			put_string(
				machines[i].state == STORM_FAILED ? machines[i].why : "not in time",
				out);
			fputs("}", out);
			comma = ",";
		}
	}
	fputs("]", out);
}

void storm_report_json(
	const struct storm_machine *machines, size_t count, uint64_t spent_ms, FILE *out)
{
	struct report_row row = row_of(machines, count, STORM_STAGES);

	fprintf(out, "{\"machines\":%zu,\"booted\":%zu,\"spent_ms\":%llu,\n\"stages\":{", count,
		row.count, (unsigned long long)spent_ms);
	for (unsigned stage = 0; stage <= STORM_STAGES; stage++) {
		row = row_of(machines, count, stage);
		fprintf(out,
			"%s\n  \"%s\":{\"count\":%zu,\"median_ms\":%llu,\"p95_ms\":%llu,\"max_ms\":"
			"%llu,\"retries\":%llu,\"pause_ms\":%llu}",
			stage > 0 ? "," : "", row_name(stage), row.count,
			(unsigned long long)row.median_ms, (unsigned long long)row.p95_ms,
			(unsigned long long)row.max_ms, (unsigned long long)row.retries,
			(unsigned long long)row.pause_ms);
	}
	fputs("},\n", out);
	put_failures(machines, count, out);
	fputs("}\n", out);
}

void storm_report_progress(
	const struct storm_machine *machines, size_t count, uint64_t spent_ms, FILE *out)
{
	size_t at[STORM_STAGES] = {0}, off = 0, booted = 0, failed = 0;

	for (size_t i = 0; i < count; i++) {
		switch (machines[i].state) {
		case STORM_OFF: off++; break;
		case STORM_BOOTING: at[machines[i].stage]++; break;
		case STORM_BOOTED: booted++; break;
		case STORM_FAILED: failed++; break;
		}
	}
	fprintf(out, "%.1f s: off %zu", (double)spent_ms / 1000, off);
	for (unsigned stage = 0; stage < STORM_STAGES; stage++)
		fprintf(out, " %s %zu", storm_stage_name((enum storm_stage)stage), at[stage]);
	fprintf(out, " booted %zu failed %zu\n", booted, failed);
	fflush(out);
}
