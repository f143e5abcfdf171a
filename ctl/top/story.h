/* ctl/top/story.h: the steps of a boot for a person. Pure. The web page tells them in the same way
 * (joinSteps() in node/manage/web/boots/stages.js).
 */
#ifndef CTL_TOP_STORY_H
#define CTL_TOP_STORY_H

#include "proto/msg/admin.pb-c.h"
#include <stddef.h>
#include <stdio.h>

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
