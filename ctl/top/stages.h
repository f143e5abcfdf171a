/* ctl/top/stages.h: the stages and the state that a node has returned for a boot, ready to be drawn. Pure. */
#ifndef CTL_TOP_STAGES_H
#define CTL_TOP_STAGES_H

#include "proto/msg/admin.pb-c.h"
#include "proto/msg/boot_stages.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* As Pxe__BootPart. */
enum stage { STAGE_DHCP, STAGE_LOADER, STAGE_KERNEL, STAGE_INITRD, STAGE_SYSTEM, STAGE_COUNT };

enum stages_end {
	END_RUNNING,
	END_UP,
	END_FAILED,
	END_STALLED,
	END_REPLACED,
	END_DISK,
	END_INSTALLING,
	END_INSTALLED,
	END_NOTHING,
	END_HANDED_OVER,
	END_UNKNOWN
};

struct stages {
	struct {
		enum stage stage;
		uint64_t from_ms, to_ms;
	} part[BOOT_STAGES_SPANS]; /* one after the other, without gaps */
	size_t part_count;
	const char *node
		[BOOT_STAGES_SERVERS]; /* that served its files, each time another went on; of the boot */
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
/* The boot has stopped without success, and its text says why. */
bool stages_is_wrong(const struct stages *stages);

/* "9.5 s", "24 s", "12 min". */
char *stages_took(uint64_t ms, char *ret_text, size_t bytes);

/* The steps of a boot for a person. Pure. The web page tells them in the same way
 * (joinSteps() in node/manage/web/boots/stages.js).
 */

#define STORY_NODES 16

/* What several nodes heard alike is one line, a file's start and its end are one, too. */
struct story_line {
	const Pxe__BootStep *first; /* borrowed, as the next */
	const Pxe__BootStep *step;  /* of a file the newest, else the first */
	const char *node[STORY_NODES];
	size_t node_count;
};

/* How many; the caller frees them. */
size_t story_read(const Pxe__Boot *boot, struct story_line **ret_lines);
/* Each as text: when, which node, what. */
void story_steps(const Pxe__Boot *boot, FILE *out);

#endif
