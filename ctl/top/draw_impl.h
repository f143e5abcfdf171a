/* ctl/top/draw_impl.h: the parts of the screen; each returns the first row below what it drew. Pure. */
#ifndef CTL_TOP_DRAW_IMPL_H
#define CTL_TOP_DRAW_IMPL_H

#include "ctl/top/draw.h"
#include "ctl/top/stages.h"
#include "proto/finding/health.h"

static inline enum canvas_look draw_look(enum finding_level level)
{
	return level == FINDING_OK ? LOOK_GOOD : level == FINDING_WARN ? LOOK_WARN : LOOK_BAD;
}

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
