/* proto/wording/once_text.h: the state of a one-time boot, in the words that pxectl, events and metrics
 * use. Pure. */
#ifndef PROTO_WORDING_ONCE_TEXT_H
#define PROTO_WORDING_ONCE_TEXT_H

#include "proto/msg/once_phase.h"

/* "armed", "installing", "installed" or "failed" for an installation; other boots are "under way"
 * and "done". */
const char *once_text_state(Pxe__OnceState state, bool is_installation);
/* The phase in lower case, without its prefix: "erasing", "not_armed". */
const char *once_text_phase(Pxe__OncePhase phase);
/* once_text_state() of the record, but "cancelled", "disarmed" or "not armed" for a boot that has
 * not failed by itself. */
const char *once_text_word(const Pxe__Once *once);
/* Once.text, without the word of once_text_word(). */
const char *once_text_reason(const Pxe__Once *once);

#define ONCE_TEXT_DISK_BYTES 256
/* "sda (480 GB, MODEL, serial 123)", without the parts that are not known. Returns the buffer. The
 * audit log stores this text. */
char *once_text_disk(const Pxe__Disk *disk, char buffer[ONCE_TEXT_DISK_BYTES]);
#define ONCE_TEXT_PLAN_BYTES 400
/* Says how often an installer may start, and whether P10 covers it in full. Returns the buffer. */
char *once_text_promise(bool requests_permit, uint32_t starts, char buffer[ONCE_TEXT_PLAN_BYTES]);
/* The planned disk and once_text_promise() of an open boot that erases, or else "". `once` may be NULL. */
char *once_text_plan(
	const Pxe__Once *once, bool requests_permit, char buffer[ONCE_TEXT_PLAN_BYTES]);
/* once_text_disk() of a permit, which need not name a disk. */
char *once_text_erased(const Pxe__Erasure *erasure, char buffer[ONCE_TEXT_DISK_BYTES]);

#define ONCE_TEXT_FIRST_BOOT_BYTES 160
/* "succeeded", "not reported yet", or "failed: " and the reason. Returns the buffer. */
char *once_text_first_boot(const Pxe__FirstBoot *report, char buffer[ONCE_TEXT_FIRST_BOOT_BYTES]);

#endif
