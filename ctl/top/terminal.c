#include "ctl/top/terminal.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define KEY_MS 30 /* the rest of a key's bytes comes within this time; Esc alone has none */

/* Another screen than the shell's, no cursor, no line breaks of its own; and back. */
static const char taken[] = "\033[?1049h\033[?25l\033[?7l",
		  given[] = "\033[0m\033[?7h\033[?25h\033[?1049l";

static struct termios before, raw;
static volatile sig_atomic_t is_wanted, is_taken;
static volatile sig_atomic_t is_anew; /* something else may have been on it since it was drawn */

int terminal_check(const struct ctl *ctl)
{
	const char *term = getenv("TERM");

	if (ctl->format == CTL_JSON)
		return ctl_fail(ctl, CTL_USAGE,
			"top draws on a terminal and has no JSON output; use pxectl -o json status "
			"or pxectl -o json watch");
	if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
		return ctl_fail(ctl, CTL_USAGE,
			"top requires a terminal; for a snapshot, use: pxectl status");
	if (term == NULL || term[0] == '\0' || strcmp(term, "dumb") == 0)
		return ctl_fail(ctl, CTL_USAGE,
			"top cannot draw on this terminal (TERM=%s); use pxectl status or "
			"pxectl watch",
			term == NULL ? "" : term);
	return CTL_OK;
}

static bool write_all(const char *data, size_t bytes)
{
	struct pollfd output = {.fd = STDOUT_FILENO, .events = POLLOUT};

	while (bytes > 0) {
		ssize_t wrote = write(STDOUT_FILENO, data, bytes);
		if (wrote < 0 && errno == EAGAIN)
			poll(&output, 1, -1);
		else if (wrote < 0 && errno != EINTR)
			return false;
		if (wrote > 0) {
			data += wrote;
			bytes -= (size_t)wrote;
		}
	}
	return true;
}

/* ---- taken and given back: only what a signal handler may call */

static void give(void)
{
	if (is_taken) {
		is_taken = 0;
		if (write(STDOUT_FILENO, given, sizeof given - 1) < 0)
			return; /* it is gone */
		tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
	}
}

static void take(void)
{
	if (!is_wanted)
		return;
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
	if (!is_taken && write(STDOUT_FILENO, taken, sizeof taken - 1) < 0)
		return; /* it is gone */
	is_taken = is_anew = 1;
}

void terminal_give_back(void)
{
	is_wanted = 0;
	give();
}

/* It is broken, or ended by a signal that nobody waits for: what is said then is to be read on the
 * shell's screen. */
static void on_end(int number)
{
	terminal_give_back();
	signal(number, SIG_DFL);
	raise(number);
}

static void on_continue(int number)
{
	(void)number;
	take();
}

static void on_stop(int number);

static void catch_stop(void)
{
	struct sigaction action = {.sa_handler = on_stop, .sa_flags = SA_RESTART | SA_NODEFER};

	sigaction(SIGTSTP, &action, NULL);
}

/* Ctrl-Z: the shell has its screen until it lets us go on. */
static void on_stop(int number)
{
	give();
	signal(number, SIG_DFL);
	raise(number); /* stops here; where no shell could let it go on, that does nothing */
	take();
	catch_stop();
}

static bool has_default(int number)
{
	struct sigaction action;

	return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_DFL;
}

void terminal_take(void)
{
	static const int ends[] = {
		SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGALRM, SIGUSR1, SIGUSR2};

	if (tcgetattr(STDIN_FILENO, &before) != 0)
		return;
	raw = before;
	raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | IEXTEN);
	raw.c_iflag &= ~(tcflag_t)(IXON | ICRNL);
	raw.c_cc[VMIN] = 0;
	raw.c_cc[VTIME] = 0;
	for (size_t i = 0; i < ARRAY_COUNT(ends); i++)
		if (has_default(ends[i]))
			signal(ends[i], on_end);
	is_wanted = 1;
	take();
	signal(SIGCONT, on_continue);
	if (has_default(SIGTSTP))
		catch_stop();
}

static struct winsize size_now(void)
{
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col == 0)
		size = (struct winsize){.ws_row = 24, .ws_col = 80};
	size.ws_row = size.ws_row > CANVAS_ROWS_MAX ? CANVAS_ROWS_MAX : size.ws_row;
	size.ws_col = size.ws_col > CANVAS_COLS_MAX ? CANVAS_COLS_MAX : size.ws_col;
	return size;
}

bool terminal_is_other(const struct canvas *shown)
{
	struct winsize size = size_now();
	bool is_other = is_anew || size.ws_row != shown->rows || size.ws_col != shown->cols;

	is_anew = 0;
	return is_other;
}

void terminal_canvas(const struct ctl *ctl, struct canvas *ret_canvas)
{
	struct winsize size = size_now();

	setlocale(LC_CTYPE, "");
	canvas_init(ret_canvas, size.ws_row, size.ws_col,
		strcmp(nl_langinfo(CODESET), "UTF-8") == 0, ctl->color);
}

bool terminal_show(const struct canvas *canvas, const struct canvas *shown)
{
	char *data = NULL;
	size_t bytes = 0;
	FILE *out = mem_check(open_memstream(&data, &bytes));
	bool is_there;

	canvas_paint(canvas, shown, out);
	fclose(out);
	is_there = write_all(data, bytes);
	free(data);
	return is_there;
}

/* ---- keys */

/* One byte: 1; none in time: 0; the terminal is gone: -1. */
static int read_byte(unsigned wait_ms, char *ret_byte)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};

	if (poll(&input, 1, (int)wait_ms) <= 0)
		return 0;
	return read(STDIN_FILENO, ret_byte, 1) == 1 ? 1 : -1;
}

/* What follows Esc: "[A", "OA", "[5~" and such (ECMA-48 5.4). */
static enum view_key read_sequence(void)
{
	static const struct {
		char text[4];
		enum view_key key;
	} keys[] = {{"A", KEY_UP}, {"B", KEY_DOWN}, {"H", KEY_FIRST}, {"F", KEY_LAST},
		{"1~", KEY_FIRST}, {"7~", KEY_FIRST}, {"4~", KEY_LAST}, {"8~", KEY_LAST},
		{"5~", KEY_PAGE_UP}, {"6~", KEY_PAGE_DOWN}};
	char text[16] = "", byte;
	size_t used = 0;

	if (read_byte(KEY_MS, &byte) <= 0)
		return KEY_BACK;
	if (byte != '[' && byte != 'O')
		return KEY_NONE;
	while (used + 1 < sizeof text && read_byte(KEY_MS, &byte) > 0) {
		text[used++] = byte;
		if (byte >= '@' && byte <= '~')
			break;
	}
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (strcmp(text, keys[i].text) == 0)
			return keys[i].key;
	return KEY_NONE;
}

enum view_key terminal_key(unsigned wait_ms)
{
	static const struct {
		const char *bytes;
		enum view_key key;
	} keys[] = {{"qQ", KEY_QUIT}, {"?h", KEY_HELP}, {"j", KEY_DOWN}, {"k", KEY_UP},
		{" ", KEY_PAGE_DOWN}, {"g", KEY_FIRST}, {"G", KEY_LAST}, {"\r\n", KEY_ENTER},
		{"\b\x7f", KEY_BACK}};
	char byte;
	int got = read_byte(wait_ms, &byte);

	if (got <= 0)
		return got < 0 ? KEY_QUIT : KEY_NONE;
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (memchr(keys[i].bytes, byte, strlen(keys[i].bytes)) != NULL)
			return keys[i].key;
	return byte == '\033' ? read_sequence() : KEY_NONE;
}
