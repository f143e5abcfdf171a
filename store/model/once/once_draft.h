/* store/model/once/once_draft.h: the record while an event changes it, and the changes that
 * the rows of the table share. Private to store/model/once. */
#ifndef STORE_MODEL_ONCE_ONCE_DRAFT_H
#define STORE_MODEL_ONCE_ONCE_DRAFT_H

#include "store/model/once/once.h"

#define ONCE_DISK_TEXT_BYTES 64

/* `once` is a shallow copy, which may point to the other members. The draft must not be moved. */
struct once_draft {
	const Pxe__Once *old; /* NULL: there is none */
	const struct once_event *event;
	uint64_t now_ms;
	struct once_outcome *outcome;
	Pxe__Once once;
	Pxe__OnceTry last;
	char text[2 * ONCE_TEXT_BYTES];
	Pxe__Erasure *erasures[ONCE_ERASURES_MAX], erasure;
	ProtobufCBinaryData mac;
	Pxe__Disk disk;
	char boot_id[ONCE_DISK_TEXT_BYTES], name[ONCE_DISK_TEXT_BYTES];
	char model[ONCE_DISK_TEXT_BYTES], serial[ONCE_DISK_TEXT_BYTES];
	Pxe__FirstBoot first_boot;
	char output[ONCE_OUTPUT_MAX + 1];
};

void once_draft_refuse(struct once_draft *d, Pxe__Verdict verdict, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Sets Once.text and the time of the end. */
void once_draft_end(struct once_draft *d, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Ends it with the text of the event's report. */
void once_draft_end_reported(struct once_draft *d);
/* Ends it with the reason why no result will come any more. */
void once_draft_end_silent(struct once_draft *d);
/* Sets Once.first_boot to the event's report, without its control characters. */
void once_draft_record_first_boot(struct once_draft *d);

/* Starts the time limit of the event's `load` for the current try. */
void once_draft_start_clock(struct once_draft *d);

/* These take the event's claim. */
void once_draft_repeat_claim(struct once_draft *d);
void once_draft_refuse_claim(struct once_draft *d);
/* May this request for answers come from an installer that has started from another medium? */
bool once_draft_may_be_medium(const struct once_draft *d);
/* Records in the last try what the machine loads. */
void once_draft_load(struct once_draft *d);
/* once_draft_begin_try() for the levels that store the last try. */
void once_draft_load_try(struct once_draft *d);
/* The machine has got parts of two profiles, so only what is true of both is known. */
void once_draft_blend(
	Pxe__OnceTry *last, Pxe__Erases erases, Pxe__Toggle asks_permit, bool expects_permit);

void once_draft_give(struct once_draft *d);

/* These take the event's request for a permit. */
enum once_asker {
	ONCE_ASKER_FIRST,        /* the current try has no permit */
	ONCE_ASKER_REPEATS,      /* this system has the permit for this disk */
	ONCE_ASKER_SAME_SYSTEM,  /* it has a permit for another disk */
	ONCE_ASKER_OTHER_SYSTEM, /* the machine has restarted since the permit */
};
enum once_asker once_draft_asker(const struct once_draft *d);
void once_draft_add_permit(struct once_draft *d, bool is_next_try);
/* Says why a boot that is not in progress gets no permit. */
void once_draft_refuse_permit(struct once_draft *d);

#endif
