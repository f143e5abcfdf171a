/* ctl/top/terminal.h: the terminal as a whole screen: taken at the start, given back while the program is
 * stopped (Ctrl-Z) and however it ends (but for SIGKILL). Edge file; one terminal at a time.
 */
#ifndef CTL_TOP_TERMINAL_H
#define CTL_TOP_TERMINAL_H

#include "ctl/cli/ctl.h"
#include "ctl/top/canvas.h"
#include "ctl/top/known.h"

/* Can this terminal show a screen? CTL_OK; else the exit code, told. */
int terminal_check(const struct ctl *ctl);
void terminal_take(void);
/* May be called when it is not taken. */
void terminal_give_back(void);
/* Does it show something else than this, as it has another size now, or the shell had it meanwhile?
 * That is told once. */
bool terminal_is_other(const struct canvas *shown);
/* A blank canvas as large as the terminal is now. */
void terminal_canvas(const struct ctl *ctl, struct canvas *ret_canvas);
/* False: the terminal is gone. */
bool terminal_show(const struct canvas *canvas, const struct canvas *before);
/* The next key, waited for at most so long; KEY_NONE: none. KEY_QUIT when the terminal is gone. */
enum view_key terminal_key(unsigned wait_ms);

#endif
