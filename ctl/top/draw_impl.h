/* ctl/top/draw_impl.h: the parts of the screen; each returns the first row below what it drew. Pure. */
#ifndef CTL_TOP_DRAW_IMPL_H
#define CTL_TOP_DRAW_IMPL_H

#include "ctl/top/draw.h"
#include "ctl/top/stages.h"
#include "proto/finding/summary.h"

#define DRAW_LOST_BYTES 80

static inline enum canvas_look draw_look(enum finding_level level)
{
	return level == FINDING_OK ? LOOK_GOOD : level == FINDING_WARN ? LOOK_WARN : LOOK_BAD;
}

/* draw_head.c: "No node answers since 05:13:20. ..."; "" if one does. */
char *draw_lost(const struct known *known, char ret_text[DRAW_LOST_BYTES]);
/* Is the cluster well, who leads, what stands in the way. */
unsigned draw_head(const struct known *known, uint64_t now_ms, struct canvas *canvas);
/* draw_nodes.c: nodes, pools, images, unknown machines. */
unsigned draw_nodes(const struct known *known, unsigned row, struct canvas *canvas);
unsigned draw_stores(const struct known *known, unsigned row, struct canvas *canvas);
/* draw_boots.c: as many boots as there are rows before `end`. */
void draw_boots(const struct known *known, const struct view *view, uint64_t now_ms, unsigned row,
	unsigned end, struct canvas *canvas);
/* One machine's boots as bars, at most `most`. */
unsigned draw_boots_of(const struct known *known, const struct view *view, uint64_t now_ms,
	unsigned row, unsigned most, struct canvas *canvas);

/* "12:03:04", by this machine's clock; shorter without seconds. */
char *draw_clock(uint64_t at_ms, bool seconds, char ret_text[16]);
/* A machine's name, else its hardware address. */
const char *draw_name(const Pxe__Boot *boot, char ret_text[64]);

#endif
