/* top: the cluster and its boots on a whole screen, live.
 *
 * One request at a time; while an answer is waited for, ctl->on_wait comes back here, so keys and the
 * clock do not wait for a node. How often a node is asked depends on how long it took to answer.
 */
#include "ctl/boot/cmd_once.h"
#include "ctl/client/client.h"
#include "ctl/top/draw.h"
#include "ctl/top/stages.h"
#include "ctl/top/terminal.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define DRAW_MS       1000u
#define ANSWER_MS     5000u /* so long may an answer take, whichever node it comes from */
#define STATUS_MS     1000u
#define BOOTS_MS      1000u
#define BOOTS_MOST_MS 10000u
#define BOOTS_FIRST   200u
#define SILENT_MS     10000u /* boots that come to a standstill tell nothing new: read again */
#define IMAGES_MS     5000u
#define MACHINES_MS   30000u /* there may be ten thousand */
#define STALLS_MS     3000u
#define STORY_MS      5000u

struct top {
	struct ctl ctl; /* a copy that writes nothing on the screen */
	struct known known;
	struct view view;
	struct canvas shown;
	uint64_t drawn_ms,
		ahead_ms; /* this machine's running clock; the cluster's is so much ahead */
	uint64_t boots_ms, silent_ms; /* cluster time of the last reading, and with silent ones */
	uint64_t status_due, boots_due, stalls_due, images_due, machines_due, story_due;
	bool is_over;
};

static uint64_t cluster_ms(const struct top *top)
{
	return clock_now_ms() + top->ahead_ms;
}

/* ---- the screen */

static void redraw(struct top *top)
{
	struct canvas canvas;

	terminal_canvas(&top->ctl, &canvas);
	draw(&top->known, &top->view, cluster_ms(top), &canvas);
	top->is_over = !terminal_show(&canvas, &top->shown) || top->is_over;
	canvas_fini(&top->shown);
	top->shown = canvas;
	top->drawn_ms = clock_now_ms();
}

/* Keys, signals, the clock. False: it is over. */
static bool attend(struct top *top, unsigned wait_ms)
{
	enum view_key key = terminal_key(wait_ms);
	bool is_other = terminal_is_other(&top->shown);

	top->is_over = top->is_over || ctl_is_ending();
	if (key != KEY_NONE && !view_key(&top->view, &top->known, key, top->shown.rows / 2))
		top->is_over = true;
	if (key == KEY_ENTER)
		top->story_due = 0;
	if (is_other)
		canvas_fini(&top->shown); /* so that all is drawn */
	if (!top->is_over &&
		(key != KEY_NONE || is_other || clock_now_ms() >= top->drawn_ms + DRAW_MS))
		redraw(top);
	return !top->is_over;
}

static bool on_wait(void *ctx)
{
	return attend(ctx, 0);
}

/* ---- what is asked */

static void lose(struct top *top)
{
	if (top->is_over)
		return;
	if (top->known.lost_ms == 0)
		top->known.lost_ms = cluster_ms(top);
	client_close(top->ctl.client); /* so that all are dialled anew */
	top->ctl.client = NULL;
}

static int read_status(struct top *top)
{
	const Pxe__Status *status;
	int result = client_status(&top->ctl, &status);
	const char *before = top->known.status != NULL ? top->known.status->node : "";

	if (result != CTL_OK) {
		lose(top);
	} else {
		if (strcmp(before, status->node) != 0) {
			known_forget_boots(&top->known);
			top->boots_due = 0;
		}
		top->ahead_ms = status->cluster_ms - clock_now_ms();
		known_status(&top->known, msg_copy(&status->base));
	}
	top->status_due = clock_now_ms() + STATUS_MS;
	return result;
}

static bool take_boots(void *ctx, const Pxe__AdminReply *reply)
{
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_BOOT_HISTORY)
		known_boots(ctx, reply->boot_history);
	return true;
}

static void read_boots(struct top *top)
{
	Pxe__BootHistoryQuery query = PXE__BOOT_HISTORY_QUERY__INIT;
	struct client_call call = {.on_reply = take_boots, .ctx = &top->known};
	uint64_t began_ms = clock_now_ms(), at_ms = cluster_ms(top), took_ms;
	bool silent = at_ms >= top->silent_ms + SILENT_MS;

	query.limit = top->known.boots_told ? KNOWN_BOOTS : BOOTS_FIRST;
	if (top->known.boots_told)
		query.since_ms = top->boots_ms - 3 * BOOTS_MS;
	if (top->known.boots_told && silent)
		query.since_ms = known_open_since(&top->known, at_ms, query.since_ms);
	if (client_try_stream(&top->ctl, &query.base, &call) == CTL_OK) {
		top->boots_ms = at_ms;
		top->silent_ms = silent ? at_ms : top->silent_ms;
	}
	took_ms = 10 * (clock_now_ms() - began_ms);
	top->boots_due = clock_now_ms() + MIN(MAX(took_ms, BOOTS_MS), BOOTS_MOST_MS);
}

static void read_stalls(struct top *top)
{
	const uint64_t began_ms = clock_now_ms();
	const Pxe__ObjectList *boots;

	if (client_try_objects(&top->ctl, PXE__OBJECT_KIND__OBJECT_ONCE, "", &boots) == CTL_OK)
		known_stalls(&top->known, boots);
	top->stalls_due = clock_now_ms() + STALLS_MS + 100 * (clock_now_ms() - began_ms);
}

/* Two lists that `use` makes something of. */
static void read_lists(struct top *top, Pxe__ObjectKind first, Pxe__ObjectKind second,
	void (*use)(struct known *known, const Pxe__ObjectList *a, const Pxe__ObjectList *b))
{
	const Pxe__ObjectList *a, *b;

	if (client_objects(&top->ctl, first, "", &a) == CTL_OK &&
		client_objects(&top->ctl, second, "", &b) == CTL_OK)
		use(&top->known, a, b);
}

static void read_machines(struct top *top)
{
	uint64_t began_ms = clock_now_ms();

	read_lists(top, PXE__OBJECT_KIND__OBJECT_MACHINE, PXE__OBJECT_KIND__OBJECT_HOST,
		known_unknown);
	top->machines_due = clock_now_ms() + MACHINES_MS + 100 * (clock_now_ms() - began_ms);
}

static void read_images(struct top *top)
{
	read_lists(top, PXE__OBJECT_KIND__OBJECT_IMAGE, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION,
		known_images);
	top->images_due = clock_now_ms() + IMAGES_MS;
}

/* ---- the story of a machine: as `boot show` and `boot explain` tell it */

static void tell_once(struct top *top, const char *host, FILE *out)
{
	struct invocation in = {.args = {host}, .arg_count = 1};
	char *text = NULL;
	size_t bytes = 0;
	FILE *said = mem_check(open_memstream(&text, &bytes));

	top->ctl.out = said;
	if (cmd_boot_show(&top->ctl, &in) == CTL_OK && fflush(said) == 0 && bytes > 0)
		fprintf(out, "\nOne-time boot\n%s", text);
	fclose(said);
	free(text);
}

static void tell_why(struct top *top, const ProtobufCBinaryData *mac, FILE *out)
{
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	const Pxe__AdminReply *reply;

	query.mac = *mac;
	fputs("\nBoot settings and their sources\n", out);
	if (client_try_request(
		    &top->ctl, &query.base, PXE__ADMIN_REPLY__BODY_EXPLANATION, &reply) != CTL_OK) {
		fprintf(out, "%s\n", client_error(&top->ctl));
		return;
	}
	for (size_t i = 0; i < reply->explanation->n_lines; i++) {
		const Pxe__Explained *line = reply->explanation->lines[i];
		char *text = mem_printf("%-12s  %s (%s)", line->value, line->result, line->from);

		fprintf(out, "%s\n", event_text_clean(text, text, strlen(text) + 1));
		free(text);
	}
}

static void read_story(struct top *top)
{
	size_t chosen = view_chosen(&top->view, &top->known), bytes;
	struct view asked = top->view;
	ProtobufCBinaryData mac = {asked.mac_bytes, asked.mac};
	char *text = NULL, host[KNOWN_NAME_BYTES];
	FILE *out = mem_check(open_memstream(&text, &bytes));

	top->story_due = clock_now_ms() + STORY_MS; /* Enter may have it come sooner */
	if (chosen < top->known.boot_count) {
		const Pxe__Boot *boot = top->known.boot[chosen];
		snprintf(host, sizeof host, "%s", boot->host);
		fputs("\nSteps\n", out);
		story_steps(boot, out);
		if (host[0] != '\0')
			tell_once(top, host, out);
		tell_why(top, &mac, out);
	}
	fclose(out);
	if (top->view.mac_bytes == asked.mac_bytes && top->view.started_ms == asked.started_ms &&
		memcmp(top->view.mac, asked.mac, sizeof asked.mac) == 0) {
		free(top->view.story);
		top->view.story = text;
	} else {
		free(text);
	}
}

/* ---- the whole */

/* The next thing that is due. False: nothing is. */
static bool read_next(struct top *top)
{
	uint64_t now_ms = clock_now_ms();

	client_release(&top->ctl, 0);
	if (now_ms >= top->status_due) {
		read_status(top);
		return true;
	}
	if (top->known.lost_ms != 0)
		return false;
	if (top->view.page == VIEW_STORY && top->known.boots_told && now_ms >= top->story_due)
		read_story(top);
	else if (now_ms >= top->boots_due)
		read_boots(top);
	else if (now_ms >= top->stalls_due && known_may_stall(&top->known))
		read_stalls(top);
	else if (now_ms >= top->images_due && !known_images_are_everywhere(top->known.status))
		read_images(top);
	else if (now_ms >= top->machines_due)
		read_machines(top);
	else
		return false;
	return true;
}

static int cmd_top(struct ctl *ctl, const struct invocation *in)
{
	struct top *top;
	sigset_t before;
	int result = terminal_check(ctl);

	(void)in;
	if (result != CTL_OK)
		return result;
	top = mem_calloc(1, sizeof *top);
	top->ctl = *ctl;
	top->ctl.format = CTL_TABLE;
	top->ctl.reads_old_state = true;
	top->ctl.timeout_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : ANSWER_MS;
	result = read_status(top); /* who cannot be asked at all is told as by any command */
	if (result == CTL_OK) {
		ctl_hold_signals(&before);
		top->ctl.err = fopen("/dev/null", "w");
		assert(top->ctl.err != NULL);
		top->ctl.on_wait = on_wait;
		top->ctl.wait_ctx = top;
		terminal_take();
		redraw(top);
		while (attend(top, read_next(top) ? 0 : 100)) {
		}
		terminal_give_back();
		fclose(top->ctl.err);
		sigprocmask(SIG_SETMASK, &before, NULL);
	}
	client_close(top->ctl.client);
	canvas_fini(&top->shown);
	free(top->view.story);
	known_fini(&top->known);
	free(top);
	return result;
}

const struct command top_commands[] = {
	{"top", NULL, "", 0, 0, "show a live, full-screen view of the cluster and its boots",
		"Shows the same as the web page: the cluster's health, the leader, the owner of "
		"each service address, and each boot with its stages. If the connected node "
		"fails, top switches to another. Press ? for help, q to quit.",
		"  pxectl top", NO_OPTIONS, cmd_top},
	{0},
};
