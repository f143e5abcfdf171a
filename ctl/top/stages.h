/* ctl/top/stages.h: what a boot's steps mean: its stages, who served them, where one node took over from
 * another, how it ended. Pure. The web page reads boots in the same way (node/manage/web/boots/stages.js): tests hold
 * both against tests/unit/ctl/top/boots.json.
 */
#ifndef CTL_TOP_STAGES_H
#define CTL_TOP_STAGES_H

#include "proto/msg/admin.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum stage { STAGE_DHCP, STAGE_LOADER, STAGE_KERNEL, STAGE_INITRD, STAGE_SYSTEM, STAGE_COUNT };

enum stages_end {
	END_RUNNING,
	END_UP,
	END_FAILED,
	END_STALLED,
	END_REPLACED,
	END_DISK,
	END_INSTALLING,
	END_INSTALLED
};

#define STAGES_PARTS 32 /* what is more is left out */
#define STAGES_MOVES 8

struct stages {
	struct {
		enum stage stage;
		uint64_t from_ms, to_ms;
	} part[STAGES_PARTS]; /* one after the other, without gaps */
	size_t part_count;
	const char *node
		[STAGES_MOVES]; /* that served its files, each time another went on; of the boot */
	size_t node_count;
	enum stages_end end;
	uint64_t from_ms, to_ms; /* it ended then, or now */
};

/* "DHCP", "loader". */
const char *stages_name(enum stage stage);
/* now_ms: cluster time. */
void stages_read(const Pxe__Boot *boot, uint64_t now_ms, struct stages *ret_stages);
/* In which stage it was then; STAGE_COUNT: it had ended. */
enum stage stages_at(const struct stages *stages, uint64_t at_ms);
/* "up after 24 s", "kernel, 9.5 s". */
char *stages_words(const struct stages *stages, char *ret_text, size_t bytes);
/* Heard of the machine's system, or nothing for too long: it did not boot. */
bool stages_is_wrong(const struct stages *stages);

/* Of a file: that it was asked for, had, or could not be. */
bool stages_is_file(const Pxe__BootStep *step);
bool stages_is_start(const Pxe__BootStep *step);

/* "9.5 s", "24 s", "12 min". */
char *stages_took(uint64_t ms, char *ret_text, size_t bytes);

#endif
