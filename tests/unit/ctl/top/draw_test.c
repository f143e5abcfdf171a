/* What `pxectl top` shows, as text. */
#include "ctl/top/draw.h"
#include "proto/msg/boot_stages.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/rule_level.h"

#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <wchar.h>

#include <cmocka.h>

#define NOW_MS (UINT64_C(1797830000) * 1000) /* 2026-12-21 05:53:20 */

static char *copy(const char *text)
{
	char *made = strdup(text);

	assert_non_null(made);
	return made;
}

static ProtobufCBinaryData bytes_of(const uint8_t *data, size_t bytes)
{
	ProtobufCBinaryData made = {bytes, malloc(bytes)};

	assert_non_null(made.data);
	memcpy(made.data, data, bytes);
	return made;
}

/* One more of a repeated field. */
static void *grown(void *array, size_t count)
{
	void *more = realloc(array, (count + 1) * sizeof(void *));

	assert_non_null(more);
	return more;
}

static Pxe__NodeStatus *add_node(Pxe__Status *status, const char *name, const char *state)
{
	Pxe__NodeStatus *node = malloc(sizeof *node);

	assert_non_null(node);
	pxe__node_status__init(node);
	node->name = copy(name);
	node->state = copy(state);
	node->raft_role = copy(strcmp(name, status->leader) == 0 ? "leader" : "voter");
	node->in_service = strcmp(state, "ok") == 0;
	node->id = status->n_nodes + 1;
	node->images = node->images_held = 2;
	node->free_bytes = UINT64_C(73) * 1000 * 1000 * 1000;
	status->nodes = grown(status->nodes, status->n_nodes);
	status->nodes[status->n_nodes++] = node;
	return node;
}

static void add_pool(Pxe__Status *status, const char *name, uint64_t used, uint64_t size)
{
	Pxe__PoolStatus *pool = malloc(sizeof *pool);

	assert_non_null(pool);
	pxe__pool_status__init(pool);
	pool->name = copy(name);
	pool->used = used;
	pool->size = size;
	status->pools = grown(status->pools, status->n_pools);
	status->pools[status->n_pools++] = pool;
}

static void add_warning(Pxe__Status *status, const char *text)
{
	status->warnings = grown(status->warnings, status->n_warnings);
	status->warnings[status->n_warnings++] = copy(text);
}

/* Three nodes that are well; pxe2 leads, pxe1 has the service address. */
static Pxe__Status *new_status(const char *node)
{
	static const uint8_t ip[4] = {10, 77, 0, 50};
	Pxe__Status *status = malloc(sizeof *status);
	Pxe__NodeStatus *holder;

	assert_non_null(status);
	pxe__status__init(status);
	status->cluster = copy("lab");
	status->level = STATE_LEVEL_MIN;
	status->health = copy("healthy");
	status->node = copy(node);
	status->leader = copy("pxe2");
	status->dhcp = copy("on");
	status->leases = 12;
	status->cluster_ms = NOW_MS;
	holder = add_node(status, "pxe1", "ok");
	holder->held_ip = malloc(sizeof *holder->held_ip);
	assert_non_null(holder->held_ip);
	holder->held_ip[0] = bytes_of(ip, sizeof ip);
	holder->n_held_ip = 1;
	add_node(status, "pxe2", "ok");
	add_node(status, "pxe3", "ok");
	add_pool(status, "lab", 12, 100);
	return status;
}

static void add_step(Pxe__Boot *boot, uint64_t after_ms, Pxe__EventKind kind, Pxe__BootStage stage,
	const char *node, uint32_t took_ms)
{
	Pxe__BootStep *step = malloc(sizeof *step);

	assert_non_null(step);
	pxe__boot_step__init(step);
	step->at_ms = boot->started_ms + after_ms;
	step->kind = kind;
	step->stage = stage;
	step->node = copy(node);
	step->text = copy("");
	step->took_ms = took_ms;
	boot->steps = grown(boot->steps, boot->n_steps);
	boot->steps[boot->n_steps++] = step;
	boot->newest_ms = step->at_ms;
}

/* Fetches its kernel from `first` and its initrd from `second`; that ends 20 s after its start. */
static Pxe__Boot *new_boot(uint8_t number, const char *host, uint64_t ago_ms, const char *first,
	const char *second, Pxe__BootState state)
{
	const uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, number};
	Pxe__Boot *boot = malloc(sizeof *boot);

	assert_non_null(boot);
	pxe__boot__init(boot);
	boot->mac = bytes_of(mac, sizeof mac);
	boot->host = copy(host);
	boot->profile = copy("tiny");
	boot->text = copy("");
	boot->started_ms = NOW_MS - ago_ms;
	boot->state = state;
	add_step(boot, 0, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, PXE__BOOT_STAGE__STAGE_NONE, first,
		0);
	add_step(boot, 4000, PXE__EVENT_KIND__EVENT_TFTP_DONE, PXE__BOOT_STAGE__STAGE_LOADER, first,
		2000);
	add_step(boot, 5000, PXE__EVENT_KIND__EVENT_HTTP_START, PXE__BOOT_STAGE__STAGE_KERNEL,
		first, 0);
	add_step(boot, 10000, PXE__EVENT_KIND__EVENT_HTTP_DONE, PXE__BOOT_STAGE__STAGE_KERNEL,
		second, 5000);
	add_step(boot, 20000, PXE__EVENT_KIND__EVENT_HTTP_DONE, PXE__BOOT_STAGE__STAGE_INITRD,
		second, 10000);
	if (state == PXE__BOOT_STATE__BOOT_UP)
		add_step(boot, 24000, PXE__EVENT_KIND__EVENT_SYSTEM_UP,
			PXE__BOOT_STAGE__STAGE_SYSTEM, second, 0);
	return boot;
}

static void take(struct known *known, Pxe__Boot *boot)
{
	Pxe__BootHistory history = PXE__BOOT_HISTORY__INIT;
	Pxe__Boot derived = *boot;
	struct boot_stages memory;

	boot_stages_derive(&derived, &memory); /* as a node does */
	Pxe__Boot *sent = msg_copy(&derived.base);

	pxe__boot__free_unpacked(boot, NULL);
	history.boots = &sent;
	history.n_boots = 1;
	known_boots(known, &history);
}

struct shown {
	struct known known;
	struct view view;
	struct canvas canvas;
	char text[64 * 1024];
};

static int setup(void **state)
{
	struct shown *s = calloc(1, sizeof *s);

	assert_non_null(s);
	setenv("TZ", "UTC", 1);
	tzset();
	known_status(&s->known, new_status("pxe1"));
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct shown *s = *state;

	canvas_fini(&s->canvas);
	known_fini(&s->known);
	free(s->view.story);
	free(s);
	return 0;
}

/* Without trailing blanks; needs 4 * cols + 1 bytes. */
static char *canvas_row_text(const struct canvas *canvas, unsigned row, char *ret_text)
{
	size_t used = 0, end = 0;

	for (unsigned col = 0; col < canvas->cols; col++) {
		const struct canvas_cell *cell = &canvas->cells[(size_t)row * canvas->cols + col];
		size_t bytes = strnlen(cell->text, sizeof cell->text);
		memcpy(ret_text + used, cell->text, bytes);
		used += bytes;
		end = cell->text[0] != ' ' ? used : end;
	}
	ret_text[end] = '\0';
	return ret_text;
}

/* The screen as text, lines joined. */
static const char *look(struct shown *s, unsigned rows, unsigned cols, bool utf8, bool color)
{
	char line[4 * CANVAS_COLS_MAX + 1];

	canvas_fini(&s->canvas);
	canvas_init(&s->canvas, rows, cols, utf8, color);
	draw(&s->known, &s->view, NOW_MS, &s->canvas);
	s->text[0] = '\0';
	for (unsigned row = 0; row < rows; row++) {
		strcat(s->text, canvas_row_text(&s->canvas, row, line));
		strcat(s->text, "\n");
	}
	if (getenv("PXE_SHOW") != NULL)
		print_message("%s", s->text);
	return s->text;
}

static void expect(const char *text, const char *part)
{
	if (strstr(text, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, text);
}

static void all_of_it_fits_the_smallest_terminal(void **state)
{
	struct shown *s = *state;

	take(&s->known, new_boot(1, "web1", 60000, "pxe2", "pxe2", PXE__BOOT_STATE__BOOT_UP));
	take(&s->known, new_boot(2, "gpu1", 30000, "pxe2", "pxe1", PXE__BOOT_STATE__BOOT_RUNNING));
	take(&s->known, new_boot(3, "", 20000, "pxe3", "pxe3", PXE__BOOT_STATE__BOOT_RUNNING));
	assert_string_equal(look(s, 24, 80, false, false),
		"* lab is healthy. All 3 nodes are serving.                        pxe1  05:13:20\n"
		"  leader pxe2, DHCP on, 12 leases\n"
		"\n"
		"  Node         State    Service addresses    Behind  DHCP/s  Transfers  Images ~\n"
		"* pxe1         serving  10.77.0.50                0       0          0  2 of 2\n"
		"* pxe2 leader  serving  none                      0       0          0  2 of 2\n"
		"* pxe3         serving  none                      0       0          0  2 of 2\n"
		"\n"
		"  Pools   lab ##........ 12 of 100\n"
		"  Images  on all nodes\n"
		"\n"
		"  Boots 2 in progress                 D DHCP l loader k kernel i initrd s system\n"
		"  Start  Machine            Profile  0 s     15 s     Served by\n"
		"  05:13  52:54:00:00:00:03  tiny     DDlkkkiiiii      pxe3         system, 20 s\n"
		"  05:12  gpu1               tiny     DDlkkkiiiiisssss pxe2 > pxe1  system, 30 s\n"
		"  05:12  web1               tiny     DDlkkkiiiiiss    pxe2         up after 24 s\n"
		"\n\n\n\n\n\n\n"
		"  q quit   ? help   arrows or j, k select a machine   Enter details\n");
}

static void a_node_that_is_down_is_seen_first(void **state)
{
	struct shown *s = *state;
	Pxe__Status *status = new_status("pxe2");
	const char *text;

	free(status->health);
	status->health = copy("degraded");
	free(status->nodes[0]->state);
	status->nodes[0]->state = copy("down");
	status->nodes[0]->silent_ms = 4000;
	status->nodes[0]->in_service = false;
	add_warning(status, "pxe1 silent for 4s: is it on?");
	known_status(&s->known, status);
	text = look(s, 24, 80, false, false);
	assert_int_equal(
		strncmp(text, "! lab is degraded: node pxe1 is down for 4s. 2 of 3 nodes", 57), 0);
	expect(text, "\n! pxe1 stopped responding at 05:13:20; now connected to pxe2.\n");
	expect(text, "\n! pxe1 silent for 4s: is it on?\n");
	expect(text, "\n! pxe1         down for 4s  -  ");
	s->known.lost_ms = NOW_MS;
	expect(look(s, 24, 80, false, false), "! No node has responded since 05:13:20.");
}

static void a_boot_that_stands_still_says_why(void **state)
{
	struct shown *s = *state;
	Pxe__Boot *boot = new_boot(4, "db1", 60000, "pxe1", "pxe1", PXE__BOOT_STATE__BOOT_STALLED);

	free(boot->text);
	boot->text = copy("no kernel was requested");
	take(&s->known, boot);
	expect(look(s, 24, 120, false, false), "no kernel was requested");
	expect(s->text, "stalled\n");
	expect(s->text, "! 1 machine did not boot in the last 15 minutes: db1\n");
}

static void what_fills_up_or_is_missing_is_told(void **state)
{
	struct shown *s = *state;
	Pxe__Status *status = new_status("pxe1");
	Pxe__ObjectList images = PXE__OBJECT_LIST__INIT, versions = PXE__OBJECT_LIST__INIT;
	Pxe__Image image = PXE__IMAGE__INIT, *image_list[] = {&image};
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT, *version_list[] = {&version};
	uint64_t holders[] = {1, 2};
	uint8_t digest[] = {1, 2, 3};

	add_pool(status, "dmz", 97, 100);
	status->nodes[2]->images_held = 1;
	known_status(&s->known, status);
	image.name = version.image = copy("tiny");
	image.current_digest = version.digest = (ProtobufCBinaryData){sizeof digest, digest};
	version.holders = holders;
	version.n_holders = 2;
	images.images = image_list;
	versions.image_versions = version_list;
	images.n_images = versions.n_image_versions = 1;
	known_images(&s->known, &images, &versions);
	look(s, 24, 80, false, false);
	expect(s->text, "  Pools   dmz ########## 97 of 100   lab ##........ 12 of 100\n");
	expect(s->text, "  Images  tiny is not on pxe3\n");
	free(image.name);
}

/* Ten thousand machines, of which all but three are declared. */
static void unknown_machines_are_found_among_many(void **state)
{
	enum { MANY = 10000 };
	struct shown *s = *state;
	Pxe__ObjectList machines = PXE__OBJECT_LIST__INIT, hosts = PXE__OBJECT_LIST__INIT;
	Pxe__Machine *machine = calloc(MANY, sizeof *machine), **machine_list = calloc(MANY, 8);
	Pxe__Host *host = calloc(MANY, sizeof *host), **host_list = calloc(MANY, 8);
	ProtobufCBinaryData *macs = calloc(MANY, sizeof *macs);
	uint8_t(*bytes)[6] = calloc(MANY, sizeof *bytes);

	assert_true(machine && machine_list && host && host_list && macs && bytes);
	for (size_t i = 0; i < MANY; i++) {
		memcpy(bytes[i], (uint8_t[]){2, 0, 0, 0, (uint8_t)(i >> 8), (uint8_t)i}, 6);
		macs[i] = (ProtobufCBinaryData){6, bytes[i]};
		pxe__machine__init(&machine[i]);
		machine[i].mac = macs[i];
		machine[i].last_ms = i;
		machine_list[i] = &machine[i];
		pxe__host__init(&host[i]);
		host[i].mac = &macs[i];
		host[i].n_mac = 1;
		host_list[i] = &host[i];
	}
	machines.machines = machine_list;
	machines.n_machines = MANY;
	hosts.hosts = host_list;
	hosts.n_hosts = MANY - 3;
	known_unknown(&s->known, &machines, &hosts);
	expect(look(s, 24, 80, false, false),
		"  Unknown 3 machines: 02:00:00:00:27:0f, 02:00:00:00:27:0e, 02:00:00:00:27:0d\n");
	free(machine);
	free(machine_list);
	free(host);
	free(host_list);
	free(macs);
	free(bytes);
}

static void names_cannot_drive_the_terminal(void **state)
{
	struct shown *s = *state;
	Pxe__Status *status = new_status("pxe1");
	char *painted = NULL;
	size_t bytes, escapes = 0;
	FILE *out = open_memstream(&painted, &bytes);

	assert_non_null(out);
	add_warning(status, "a\033[2Jb\xc2\x9b"
			    "5mc\xe2\x80\xae"
			    "d\re\xff"
			    "f\n\n");
	known_status(&s->known, status);
	take(&s->known,
		new_boot(1, "x\033]0;owned\a", 60000, "pxe2", "\033c", PXE__BOOT_STATE__BOOT_UP));
	look(s, 24, 80, true, true);
	expect(s->text, "a?[2Jb?5mc?d?e?f");
	expect(s->text, "x?]0;owned?");
	canvas_paint(&s->canvas, NULL, out);
	fclose(out);
	for (const char *at = painted; (at = strstr(at, "\033[2J")) != NULL; at++)
		escapes++;
	assert_int_equal(escapes, 1); /* ours, at the start */
	assert_null(strstr(painted, "\033]"));
	assert_null(strstr(painted, "\033c"));
	assert_null(strstr(painted, "\xc2\x9b"));
	free(painted);
}

/* What a terminal gives two columns, or none, would move all that stands behind it. */
static void each_cell_is_one_column_wide(void **state)
{
	char text[8], shown[8];
	struct canvas canvas;
	unsigned taken = 0;

	(void)state;
	assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
	canvas_init(&canvas, 1, 1, true, false);
	for (wchar_t code = 0x21; code < 0x110000; code++) {
		int bytes = wctomb(text, code);
		if (bytes <= 0)
			continue; /* half of a pair */
		text[bytes] = '\0';
		canvas_cell(&canvas, 0, 0, LOOK_PLAIN, text);
		if (strcmp(canvas_row_text(&canvas, 0, shown), text) != 0)
			continue;
		taken++;
		if (wcwidth(code) == 0 || wcwidth(code) == 2)
			fail_msg("U+%04X is %d columns wide", (unsigned)code, wcwidth(code));
	}
	assert_in_range(taken, 1000, 3000);
	canvas_fini(&canvas);
}

static void any_size_can_be_drawn(void **state)
{
	struct shown *s = *state;

	for (uint8_t i = 0; i < 60; i++)
		take(&s->known,
			new_boot(i, i % 3 == 0 ? "" : "a-machine-with-a-rather-long-name",
				i * UINT64_C(70000), "pxe2", "pxe1", (Pxe__BootState)(i % 8)));
	s->view.story = copy("one\ntwo is a longer line that has to be broken somewhere\n");
	for (unsigned page = VIEW_ALL; page <= VIEW_HELP; page++) {
		s->view.page = (enum view_page)page;
		for (unsigned rows = 1; rows < 60; rows += 3)
			for (unsigned cols = 1; cols < 240; cols += 7)
				look(s, rows, cols, rows % 2 == 0, cols % 2 == 0);
	}
}

static void only_boots_that_may_go_on_are_read_again(void **state)
{
	struct shown *s = *state;
	uint64_t since_ms = NOW_MS - 3000;

	take(&s->known, new_boot(1, "", 300000, "pxe1", "pxe1", PXE__BOOT_STATE__BOOT_UP));
	assert_int_equal(known_open_since(&s->known, NOW_MS, since_ms), since_ms);
	take(&s->known, new_boot(2, "", 200000, "pxe1", "pxe1", PXE__BOOT_STATE__BOOT_RUNNING));
	take(&s->known, new_boot(3, "", 900000, "pxe1", "pxe1", PXE__BOOT_STATE__BOOT_STALLED));
	/* Its last step came 20 s after its start. */
	assert_int_equal(known_open_since(&s->known, NOW_MS, since_ms), NOW_MS - 180000);
}

static void what_is_chosen_stays_chosen_when_others_boot(void **state)
{
	struct shown *s = *state;

	for (uint8_t i = 0; i < 40; i++)
		take(&s->known, new_boot(i, "", (i + 1) * UINT64_C(60000), "pxe2", "pxe2",
					PXE__BOOT_STATE__BOOT_UP));
	assert_int_equal(view_chosen(&s->view, &s->known), 40);
	view_key(&s->view, &s->known, KEY_DOWN, 10);
	view_key(&s->view, &s->known, KEY_DOWN, 10);
	view_key(&s->view, &s->known, KEY_PAGE_DOWN, 20);
	assert_int_equal(view_chosen(&s->view, &s->known), 21);
	take(&s->known, new_boot(99, "new", 1000, "pxe2", "pxe2", PXE__BOOT_STATE__BOOT_RUNNING));
	assert_int_equal(view_chosen(&s->view, &s->known), 22);
	expect(look(s, 24, 80, false, false), "\n> 04:51  52:54:00:00:00:15");
	view_key(&s->view, &s->known, KEY_ENTER, 10);
	assert_int_equal(s->view.page, VIEW_STORY);
	expect(look(s, 24, 80, false, false), "  52:54:00:00:00:15  not declared as a host");
	s->known.lost_ms = NOW_MS;
	expect(look(s, 24, 80, false, false), "  No node has responded since 05:13:20.");
	assert_false(view_key(&s->view, &s->known, KEY_QUIT, 10));
}

static void only_rows_that_changed_are_sent(void **state)
{
	struct shown *s = *state;
	struct canvas before;
	char *painted = NULL;
	size_t bytes;
	FILE *out = open_memstream(&painted, &bytes);

	assert_non_null(out);
	look(s, 24, 80, true, true);
	before = s->canvas;
	s->canvas.cells = NULL;
	look(s, 24, 80, true, true);
	canvas_paint(&s->canvas, &before, out);
	fflush(out);
	assert_int_equal(bytes, 0);
	canvas_put(&s->canvas, 4, 0, 3, LOOK_GOOD, "new");
	canvas_paint(&s->canvas, &before, out);
	fclose(out);
	assert_int_equal(strncmp(painted, "\033[5;1H", 6), 0);
	assert_null(strstr(painted + 6, ";1H"));
	free(painted);
	canvas_fini(&before);
}

#define SHOWN(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		SHOWN(all_of_it_fits_the_smallest_terminal),
		SHOWN(a_node_that_is_down_is_seen_first),
		SHOWN(a_boot_that_stands_still_says_why),
		SHOWN(what_fills_up_or_is_missing_is_told),
		SHOWN(unknown_machines_are_found_among_many),
		SHOWN(names_cannot_drive_the_terminal),
		cmocka_unit_test(each_cell_is_one_column_wide),
		SHOWN(any_size_can_be_drawn),
		SHOWN(only_boots_that_may_go_on_are_read_again),
		SHOWN(what_is_chosen_stays_chosen_when_others_boot),
		SHOWN(only_rows_that_changed_are_sent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
