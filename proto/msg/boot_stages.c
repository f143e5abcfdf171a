#include "proto/msg/boot_stages.h"

#include <string.h>

#define KIND(name)  PXE__EVENT_KIND__EVENT_##name
#define STAGE(name) PXE__BOOT_STAGE__STAGE_##name
#define PART(name)  PXE__BOOT_PART__PART_##name

bool boot_stages_is_start(const Pxe__BootStep *step)
{
	return step->kind == KIND(TFTP_START) || step->kind == KIND(HTTP_START);
}

static bool is_done(const Pxe__BootStep *step)
{
	return step->kind == KIND(TFTP_DONE) || step->kind == KIND(HTTP_DONE);
}

bool boot_stages_is_file(const Pxe__BootStep *step)
{
	return boot_stages_is_start(step) || is_done(step) || step->kind == KIND(TFTP_FAILED) ||
	       step->kind == KIND(HTTP_FAILED);
}

static bool is_of_system(const Pxe__BootStep *step)
{
	return step->kind == KIND(SYSTEM_UP) || step->kind == KIND(PHONE_HOME);
}

/* A small file may have only the step of its end. */
static uint64_t began_ms(const Pxe__BootStep *step)
{
	return boot_stages_is_file(step) && !boot_stages_is_start(step) &&
			       step->at_ms > step->took_ms
		       ? step->at_ms - step->took_ms
		       : step->at_ms;
}

/* is_loaded: the kernel or initrd has arrived, so further files are requested by the system. */
static Pxe__BootPart part_of(const Pxe__BootStep *step, Pxe__BootPart before, bool is_loaded)
{
	if (is_of_system(step) || step->stage == STAGE(SYSTEM))
		return PART(SYSTEM);
	if (step->stage == STAGE(KERNEL))
		return PART(KERNEL);
	if (step->stage == STAGE(INITRD))
		return PART(INITRD);
	if (is_loaded)
		return PART(SYSTEM);
	if (before == PART(DHCP) && (boot_stages_is_file(step) || step->kind == KIND(SCRIPT)))
		return PART(LOADER);
	return before;
}

/* Returns 0 while the boot is in progress. A system is up with its first sign of life. */
static uint64_t end_ms(const Pxe__Boot *boot)
{
	const bool is_up = boot->state == PXE__BOOT_STATE__BOOT_UP ||
			   boot->state == PXE__BOOT_STATE__BOOT_REPORTED;

	if (boot->state == PXE__BOOT_STATE__BOOT_RUNNING ||
		boot->state == PXE__BOOT_STATE__BOOT_INSTALLING)
		return 0;
	for (size_t i = 0; is_up && i < boot->n_steps; i++)
		if (is_of_system(boot->steps[i]))
			return boot->steps[i]->at_ms;
	return boot->newest_ms;
}

static void add_span(
	Pxe__Boot *boot, struct boot_stages *memory, Pxe__BootPart part, uint64_t from_ms)
{
	Pxe__BootSpan *span = &memory->span[boot->n_stages];

	pxe__boot_span__init(span);
	span->part = part;
	span->from_ms = from_ms;
	boot->stages[boot->n_stages++] = span;
}

static void enter(Pxe__Boot *boot, struct boot_stages *memory, Pxe__BootPart part, uint64_t at_ms)
{
	Pxe__BootSpan *last = boot->stages[boot->n_stages - 1];

	if (at_ms <= last->from_ms) { /* the previous stage took no time */
		last->part = part;
	} else if (boot->n_stages < BOOT_STAGES_SPANS) {
		last->to_ms = at_ms;
		add_span(boot, memory, part, at_ms);
	}
}

static void note_server(Pxe__Boot *boot, struct boot_stages *memory, const Pxe__BootStep *step)
{
	size_t count = boot->n_served_by;

	if (count > 0 && strcmp(memory->server[count - 1].node, step->node) == 0)
		return;
	if (count == BOOT_STAGES_SERVERS)
		memmove(memory->server + 1, memory->server + 2,
			(--count - 1) * sizeof *memory->server);
	pxe__boot_server__init(&memory->server[count]);
	memory->server[count].node = step->node;
	memory->server[count].from_ms = began_ms(step);
	boot->served_by[count] = &memory->server[count];
	boot->n_served_by = count + 1;
}

void boot_stages_derive(Pxe__Boot *boot, struct boot_stages *memory)
{
	const uint64_t to_ms = end_ms(boot);
	uint64_t loaded_ms = 0;

	boot->stages = memory->spans;
	boot->served_by = memory->servers;
	boot->n_stages = boot->n_served_by = 0;
	add_span(boot, memory, PART(DHCP), boot->started_ms);
	for (size_t i = 0; i < boot->n_steps && (to_ms == 0 || boot->steps[i]->at_ms <= to_ms);
		i++) {
		const Pxe__BootStep *step = boot->steps[i];
		const Pxe__BootPart before = boot->stages[boot->n_stages - 1]->part;
		const Pxe__BootPart part = part_of(step, before, loaded_ms > 0);

		if (part != before)
			enter(boot, memory, part,
				part == PART(SYSTEM) && loaded_ms > 0 ? loaded_ms : began_ms(step));
		if (!boot_stages_is_file(step))
			continue;
		note_server(boot, memory, step);
		if (part == PART(KERNEL) || part == PART(INITRD))
			loaded_ms = is_done(step) ? step->at_ms : 0;
	}
	if (loaded_ms > 0 && boot->stages[boot->n_stages - 1]->part == PART(INITRD))
		enter(boot, memory, PART(SYSTEM), loaded_ms);
	boot->stages[boot->n_stages - 1]->to_ms = to_ms;
}
