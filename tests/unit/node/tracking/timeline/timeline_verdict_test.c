/* The state and cause that a sequence of events leads to, and the properties of all sequences. */
#include "node/events/event_stored.h"
#include "node/tracking/timeline/timeline_message.h"
#include "node/tracking/timeline/timeline_once.h"
#include "proto/base/array.h"
#include "proto/codec/msg_json.h"
#include "proto/msg/msg_ip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define START_MS 1000000
#define UEFI     8
#define BIOS     1
#define RPI      42

/* One character of a story. */
struct move {
	char key;
	Pxe__EventKind kind;
	Pxe__BootStage stage;
	const char *text, *profile;
	unsigned traits;
	uint32_t arch, took_ms;
	Pxe__BootCause cause;
	bool failed, interim, by_command, by_ip6;
};

#define MOVE(key_, kind_, stage_, text_, ...)                                                      \
	{                                                                                          \
		.key = key_, .kind = EVENT_KIND(kind_), .stage = EVENT_STAGE(stage_),              \
		.text = text_, __VA_ARGS__                                                         \
	}
#define OS .profile = "os"

/* clang-format off */
static const struct move moves[] = {
	MOVE('U', DHCP_DISCOVER, NONE, "", .arch = UEFI),
	MOVE('B', DHCP_DISCOVER, NONE, "", .arch = BIOS),
	MOVE('R', DHCP_DISCOVER, NONE, "", .arch = RPI),
	MOVE('6', DHCP_DISCOVER, NONE, "", .arch = UEFI, .by_ip6 = true),
	MOVE('i', DHCP_DISCOVER, NONE, "iPXE", .arch = 0),
	MOVE('J', DHCP_DISCOVER, NONE, "iPXE", .took_ms = 900),
	MOVE('r', DHCP_REFUSED, NONE, "full", .cause = BOOT_CAUSE(NO_ADDRESS)),
	MOVE('0', DHCP_IGNORED, NONE, "DHCP is off", .arch = BIOS, .cause = BOOT_CAUSE(DHCP_OFF)),
	MOVE('y', DHCP_NAK, NONE, "in use", .arch = 0),
	MOVE('n', DHCP_OFFER, NONE, "no profile", .cause = BOOT_CAUSE(NO_PROFILE)),
	MOVE('N', DHCP_OFFER, NONE, "an old node's reason", .arch = 0),
	MOVE('d', DHCP_OFFER, NONE, "", .profile = "local", .traits = TIMELINE_LOCAL),
	MOVE('c', DHCP_PROXY, NONE, "locked", .cause = BOOT_CAUSE(LOCAL_DISK)),
	MOVE('C', DHCP_PROXY, NONE, "none", .profile = "local", .traits = TIMELINE_LOCAL),
	MOVE('P', DHCP_PROXY, NONE, "none", OS),
	MOVE('M', DHCP_PROXY, NONE, "boot menu", OS, .traits = TIMELINE_MENU),
	MOVE('o', DHCP_OFFER, NONE, "ipxe/a.efi", OS),
	MOVE('a', DHCP_ACK, NONE, "ipxe/a.efi", OS),
	MOVE('h', DHCP_ACK, NONE, "https://10.0.0.1/a.efi", OS),
	MOVE('p', DHCP_PROXY, NONE, "ipxe/a.efi", OS),
	MOVE('l', TFTP_DONE, LOADER, "ipxe/a.efi", OS),
	MOVE('L', TFTP_DONE, LOADER, "ipxe/a.efi", OS, .took_ms = 9000),
	MOVE('z', TFTP_DONE, LOADER, "shim/shimx64.efi", OS),
	MOVE('g', TFTP_DONE, LOADER, "grub/grubx64.efi", OS),
	MOVE('e', HTTP_FAILED, SCRIPT, "no file", .cause = BOOT_CAUSE(SCRIPT_ERROR)),
	MOVE('E', HTTP_FAILED, SCRIPT, "cannot boot: an old node's reason", .arch = 0),
	MOVE('s', SCRIPT, SCRIPT, "boot.ipxe", OS),
	MOVE('m', SCRIPT, SCRIPT, "boot.ipxe", .profile = "menu", .traits = TIMELINE_MENU),
	MOVE('w', SCRIPT, SCRIPT, "boot.ipxe", .profile = "wait", .traits = TIMELINE_WAITS),
	MOVE('D', SCRIPT, SCRIPT, "boot.ipxe", .profile = "local", .traits = TIMELINE_LOCAL),
	MOVE('(', HTTP_START, KERNEL, "os/kernel", OS),
	MOVE('W', QUEUED, NONE, "number 9 in the queue", OS),
	MOVE('>', PROGRESS, KERNEL, "os/kernel", OS),
	MOVE('k', HTTP_DONE, KERNEL, "os/kernel", OS),
	MOVE('K', HTTP_DONE, KERNEL, "os/memtest", OS, .traits = TIMELINE_HANDS_OVER),
	MOVE('x', HTTP_FAILED, KERNEL, "os/kernel", OS),
	MOVE('X', TFTP_FAILED, KERNEL, "os/kernel", OS, .took_ms = 9000),
	MOVE('I', HTTP_DONE, INITRD, "os/initrd", OS),
	MOVE('f', HTTP_DONE, FILE, "os/file", OS),
	MOVE('[', HTTP_START, FILE, "os/file", OS),
	MOVE('F', HTTP_DONE, NONE, "os/grub-efi.deb", .arch = 0),
	MOVE('t', TFTP_DONE, FILE, "os/file", OS),
	MOVE('q', TFTP_DONE, LOADER, "pxelinux.0", OS, .traits = TIMELINE_HANDS_OVER),
	MOVE('Q', TFTP_FAILED, FILE, "vmlinuz", OS, .traits = TIMELINE_HANDS_OVER),
	MOVE('T', HTTP_DONE, TEMPLATE, "t/answers", OS),
	MOVE('H', HTTP_DONE, LOADER, "os/loader", OS),
	MOVE('b', HTTP_DONE, FILE, "own/BOOTX64.EFI by HTTPS", .arch = 0),
	MOVE('j', HTTP_DONE, FILE, "own/start.ipxe", .arch = 0),
	MOVE('?', FILE_MISSING, NONE, "os/typo", .arch = 0),
	MOVE('A', FILE_MISSING, NONE, "ipxe/autoexec.ipxe", .arch = 0),
	MOVE('1', FILE_MISSING, NONE, "pxelinux.cfg/default", .arch = 0),
	MOVE('2', TFTP_DONE, FILE, "pxelinux.cfg/0A", OS, .traits = TIMELINE_HANDS_OVER),
	MOVE('3', FILE_MISSING, NONE, "grub/grub.cfg", .arch = 0),
	MOVE('4', TFTP_DONE, FILE, "grub/command.lst", OS, .traits = TIMELINE_HANDS_OVER),
	MOVE('V', NFS_READ, SYSTEM, "", .arch = 0),
	MOVE('{', HTTP_START, FILE, "os/live/filesystem.squashfs", OS),
	MOVE('}', HTTP_DONE, FILE, "os/live/filesystem.squashfs", OS),
	MOVE('/', HTTP_FAILED, FILE, "os/live/filesystem.squashfs", OS),
	MOVE('u', TFTP_DONE, LOADER, "ipxe/a.kpxe", OS),
	MOVE('S', SYSTEM_UP, SYSTEM, "", .arch = 0),
	MOVE('+', PHONE_HOME, NONE, "ok", .arch = 0),
	MOVE('~', PHONE_HOME, NONE, "busy", .interim = true),
	MOVE('-', PHONE_HOME, NONE, "failed, no disk", .failed = true),
	MOVE('O', BOOT_ONCE, NONE, "failed os: no tries are left", .failed = true),
	MOVE('G', BOOT_ONCE, NONE, "failed os in rollout 1", .failed = true, .by_command = true),
};
/* clang-format on */

/* Further characters: silence, a gap in the events, and an event that is stamped before the last. */
static const char pauses[] = ".,;!#<";

struct run {
	struct timeline *timeline;
	uint64_t now_ms, number, gaps;
	unsigned traits, stopped;
	bool is_late;
	const char *wording;     /* replaces every text that is not empty; may be NULL */
	struct timeline *replay; /* gets only what a node stores; may be NULL */
};

static uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1};

static void on_news(void *ctx, const struct timeline_boot *boot, enum timeline_news news)
{
	(void)ctx, (void)boot, (void)news;
}

static void on_changed(void *ctx, const struct timeline_boot *boot, uint64_t now_ms)
{
	struct run *run = ctx;

	(void)boot;
	if (run->replay == NULL)
		return;
	timeline_set_gaps(run->replay, run->gaps);
	timeline_advance(run->replay, &(ProtobufCBinaryData){sizeof mac, mac}, now_ms);
}

static void on_stopped(void *ctx, const struct timeline_boot *boot)
{
	(void)boot;
	((struct run *)ctx)->stopped++;
}

static void wait_for(struct run *run, uint64_t ms)
{
	run->now_ms += ms;
	timeline_tick(
		run->timeline, run->now_ms, &(struct timeline_ticker){on_changed, on_stopped, run});
}

static void post(struct run *run, const struct move *move)
{
	Pxe__Event event = PXE__EVENT__INIT;
	struct event_facts facts;
	uint8_t ip[IP_BYTES_MAX];
	const unsigned traits = move->traits | (move->profile != NULL ? run->traits : 0);

	wait_for(run, 200);
	event.at_ms = run->now_ms - (run->is_late ? 300 : 0);
	event.number = ++run->number;
	event.mac = (ProtobufCBinaryData){sizeof mac, mac};
	event.ip = msg_ip_field(move->by_ip6 ? IP6_ANY : 0x0a000001, ip);
	event.kind = move->kind;
	event.stage = move->stage;
	event.text = (char *)(uintptr_t)move->text;
	event.profile = (char *)(uintptr_t)(move->profile != NULL ? move->profile : "");
	event.arch = move->arch;
	event.took_ms = move->took_ms;
	event.cause = move->cause;
	event.failed = move->failed;
	event.interim = move->interim;
	event.by_command = move->by_command;
	run->is_late = false;
	event = event_stored_convert(&event, &facts);
	if (run->wording != NULL && event.text[0] != '\0')
		event.text = (char *)(uintptr_t)run->wording;
	if (timeline_step(run->timeline, &event, traits) == NULL || run->replay == NULL)
		return;
	timeline_set_gaps(run->replay, run->gaps);
	assert_non_null(timeline_step(run->replay, &event, traits));
}

static void play(struct run *run, char key)
{
	static const uint64_t pause_ms[] = {TIMELINE_GRACE_MS + 1, TIMELINE_EARLY_MS + 1,
		TIMELINE_LATE_MS + 1, TIMELINE_INSTALL_MS + 1};

	if (key == '#')
		timeline_set_gaps(run->timeline, ++run->gaps);
	else if (key == '<')
		run->is_late = true;
	else if (strchr(pauses, key) != NULL)
		wait_for(run, pause_ms[strchr(pauses, key) - pauses]);
	for (size_t i = 0; i < ARRAY_COUNT(moves); i++)
		if (moves[i].key == key)
			post(run, &moves[i]);
}

static struct run run_new(unsigned traits)
{
	struct run run = {.timeline = timeline_new(), .now_ms = START_MS, .traits = traits};

	timeline_watch(run.timeline, on_news, NULL);
	return run;
}

struct boots {
	const struct timeline_boot *boot[64]; /* newest first */
	size_t count;
};

static bool add_boot(void *ctx, const struct timeline_boot *boot)
{
	struct boots *boots = ctx;

	boots->boot[boots->count++] = boot;
	return boots->count < ARRAY_COUNT(boots->boot);
}

static struct boots boots_of(const struct timeline *timeline)
{
	struct boots boots = {.count = 0};

	timeline_each(timeline, add_boot, &boots);
	return boots;
}

/* ---- stories */

#define PLAIN   TIMELINE_NEEDS_INITRD
#define CUSTOM  TIMELINE_CUSTOM
#define INSTALL (TIMELINE_INSTALLS | TIMELINE_NEEDS_INITRD)
#define ROOT    (TIMELINE_NEEDS_ROOT | TIMELINE_NEEDS_INITRD)
#define STORY(moves, traits, boots, state, cause, stopped)                                         \
	{                                                                                          \
		moves, traits, boots, BOOT_STATE(state), BOOT_CAUSE(cause), stopped                \
	}

/* The state and cause are those of the first boot. `stopped` counts the announcements. */
static const struct story {
	const char *moves;
	unsigned traits, boots;
	Pxe__BootState state;
	Pxe__BootCause cause;
	unsigned stopped;
} stories[] = {
	/* Boots that work, with the detours that real ones take. */
	STORY("UoalioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoalioaskIS+!", PLAIN, 1, REPORTED, REPORTED, 0),
	STORY("Ur.UoalioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoyUoaylioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Un6oalioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoalioanskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoalsioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Uoal,ioaskIS", PLAIN, 1, UP, SYSTEM_UP, 1),
	STORY("Uoas(x(kIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Uoas((X,kIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskIX,S", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskI?,S", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskS<I.", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Uoa#S.", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaS#.", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Uoasf,S", CUSTOM, 1, UP, SYSTEM_UP, 0),
	STORY("Roalf?f?,S", PLAIN, 1, UP, SYSTEM_UNPROVEN, 1),
	STORY("UoasS", CUSTOM, 1, UP, SYSTEM_UNPROVEN, 0),
	STORY("UoaskIS~;+!", INSTALL, 1, INSTALLED, INSTALLED, 0),
	STORY("UoaskI;;;+", INSTALL, 1, INSTALLED, INSTALLED, 1),
	STORY("UoasK,", 0, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("Uoam,,skI;", PLAIN, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("Ud.UdUdS.", 0, 1, TO_DISK, LOCAL_DISK, 0),
	STORY("Ud.UoaskIS", PLAIN, 2, TO_DISK, LOCAL_DISK, 0),
	STORY("UoalioaD6rS.", 0, 1, TO_DISK, LOCAL_DISK, 0),
	STORY("UoamS.", PLAIN, 1, TO_DISK, MENU_LEFT, 0),
	/* Boots that do not. The system that follows them is the one on the disk. */
	STORY("U,", 0, 1, STALLED, NO_OFFER, 1),
	STORY("Un.UnS.", 0, 1, NOTHING, NO_PROFILE, 0),
	STORY("UN.", 0, 1, NOTHING, NO_PROFILE, 0),
	STORY("Ur.Ur.Ur.Ur.", 0, 1, FAILED, NO_ADDRESS, 1),
	STORY("Uo,", PLAIN, 1, STALLED, OFFER_IGNORED, 1),
	STORY("UoyUoy,", PLAIN, 1, FAILED, DHCP_REFUSED, 1),
	STORY("Upr,", PLAIN, 1, STALLED, PROXY_IGNORED, 1),
	STORY("Uoa,", PLAIN, 1, STALLED, LOADER_NOT_REQUESTED, 1),
	STORY("Uoh,", PLAIN, 1, STALLED, HTTPS_NOT_REQUESTED, 1),
	STORY("Uoal,U", PLAIN, 2, STALLED, SECURE_BOOT, 1),
	STORY("Uoal6r,", PLAIN, 1, STALLED, SECURE_BOOT, 1),
	STORY("UoalS.", PLAIN, 1, STALLED, SECURE_BOOT, 1),
	STORY("UoalU.", PLAIN, 2, STALLED, SECURE_BOOT, 1),
	STORY("UoalA,", PLAIN, 1, STALLED, LOADER_STOPPED, 1),
	STORY("Boau,", PLAIN, 1, STALLED, LOADER_STOPPED, 1),
	STORY("Uoaz,", PLAIN, 1, STALLED, SHIM_STOPPED, 1),
	STORY("Upg,", PLAIN, 1, STALLED, GRUB_PROXY, 1), /* FIELD 46 */
	STORY("Boauiuiuiu.iu.iu.iu.", PLAIN, 1, FAILED, LOADER_LOOP, 1),
	STORY("UoalioaL,", PLAIN, 1, STALLED, SCRIPT_NOT_REQUESTED, 1),
	STORY("UoaesS.", PLAIN, 1, FAILED, SCRIPT_ERROR, 1),
	STORY("UoasSf.", PLAIN, 1, STALLED, KERNEL_NOT_REQUESTED, 1),
	STORY("Uoas?,", CUSTOM, 1, STALLED, FILE_MISSING, 1),
	STORY("Uoas?S.", CUSTOM, 1, UNKNOWN, FILE_MISSING, 0),
	STORY("Uoas(xS.", PLAIN, 1, FAILED, TRANSFER_FAILED, 1),
	STORY("Uoas(,", PLAIN, 1, RUNNING, NONE, 0),
	STORY("Uoas(;", PLAIN, 1, STALLED, TRANSFER_UNFINISHED, 1),
	STORY("Uoas(,,,,,,,,,,,,>,,,,,,,,,,,,", PLAIN, 1, RUNNING, NONE, 0),
	STORY("UoaWt,,,,,,,,,,,,W,,,,,,,,,,,,", PLAIN, 1, RUNNING, QUEUED, 0),
	STORY("UoalW<ioa,,", PLAIN, 1, RUNNING, QUEUED, 0), /* another node's events arrive late */
	STORY("UoalW<ioat,,", PLAIN, 1, RUNNING, QUEUED, 0),
	STORY("UoalWJo,,", PLAIN, 1, RUNNING, QUEUED, 0),
	STORY("UoalWioa,,", PLAIN, 1, STALLED, SCRIPT_NOT_REQUESTED, 1),
	STORY("UoaWQ,,", PLAIN, 1, RUNNING, QUEUED, 0), /* the wait script is aborted */
	STORY("UoaWQ;", PLAIN, 1, STALLED, QUEUED, 1),
	STORY("UoaW;", PLAIN, 1, STALLED, QUEUED, 1),
	STORY("UoaW,,skWI,,,,", PLAIN, 1, RUNNING, NONE, 0),
	STORY("UoaskS.", PLAIN, 1, STALLED, INITRD_NOT_REQUESTED, 1),
	STORY("UoaskI,", PLAIN, 1, RUNNING, NONE, 0),
	STORY("UoaskI;", PLAIN, 1, STALLED, SYSTEM_SILENT, 1),
	STORY("UoaskI;S.", PLAIN, 1, STALLED, SYSTEM_SILENT, 1),
	STORY("UoaskI;;;S.", INSTALL, 1, STALLED, SYSTEM_SILENT, 1),
	STORY("BoaqQS.", 0, 1, FAILED, TRANSFER_FAILED, 1),
	STORY("BoaqQq,", 0, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("UoasK;S.", 0, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("UoaskIU.", PLAIN, 2, REPLACED, RESTARTED, 0),
	STORY("Uoa#,", PLAIN, 1, UNKNOWN, EVENTS_MISSED, 0),
	STORY("Uoaw,w;", 0, 1, NOTHING, WAITING, 0),
	STORY("Uoam,", PLAIN, 1, RUNNING, MENU, 0),
	STORY("Uoam;", PLAIN, 1, NOTHING, MENU, 0),
	STORY("UoaskIS-+", PLAIN, 1, FAILED, FAILURE_REPORTED, 0),
	STORY("UoaskIS+-", INSTALL, 1, FAILED, FAILURE_REPORTED, 0),
	STORY("UoaskIS+;-", INSTALL, 1, INSTALLED, INSTALLED, 0),
	STORY("UoaskISO", INSTALL, 1, FAILED, ONCE_FAILED, 0),
	STORY("UoaskISG", INSTALL, 1, INSTALLING, NONE, 0),
	STORY("Uoas,O", INSTALL, 1, FAILED, ONCE_FAILED, 1),
	STORY("UoaskIS!", INSTALL, 1, UNKNOWN, NO_RESULT, 0),
	/* A diskless system is up when it has read its root. */
	STORY("UoaskIS", ROOT, 1, RUNNING, ROOT_NOT_READ, 0),
	STORY("UoaskISf,S.", ROOT, 1, STALLED, ROOT_NOT_READ, 1),
	STORY("UoaskIS.U.", ROOT, 2, STALLED, ROOT_NOT_READ, 1),
	STORY("UoaskIS#,", ROOT, 1, UNKNOWN, EVENTS_MISSED, 0),
	STORY("UoaskISV", ROOT, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskIS,VS;V", ROOT, 1, UP, SYSTEM_UP, 1),
	STORY("UoaskIV", ROOT, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskIS{,,", ROOT, 1, RUNNING, NONE, 0),
	STORY("UoaskIS{/,", ROOT, 1, STALLED, ROOT_NOT_READ, 1),
	STORY("UoaskIS{/{,,}", ROOT, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskI{,}", ROOT, 1, UP, SYSTEM_UP, 0),
	STORY("UoaV,", ROOT, 1, STALLED, LOADER_NOT_REQUESTED, 1),
	STORY("V,", ROOT, 0, UNKNOWN, NONE, 0),
	/* A boot loader for other firmware, and one without a configuration. */
	STORY("Uoaq,", CUSTOM, 1, STALLED, LOADER_MISMATCH, 1),
	STORY("UoaqqS.", CUSTOM, 1, STALLED, LOADER_MISMATCH, 1),
	STORY("Boal,", PLAIN, 1, STALLED, LOADER_MISMATCH, 1),
	STORY("Uoaq2,", CUSTOM, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("Boaq1S.", CUSTOM, 1, STALLED, CONFIG_MISSING, 1),
	STORY("Uoag34,", CUSTOM, 1, STALLED, CONFIG_MISSING, 1),
	STORY("Boaq121,", CUSTOM, 1, HANDED_OVER, HANDED_OVER, 0),
	/* The cause decides, whatever the text. Only the events of old nodes have none. */
	STORY("Uc.", 0, 1, TO_DISK, LOCAL_DISK, 0),
	STORY("UC.", 0, 1, TO_DISK, LOCAL_DISK, 0),
	STORY("UP,", 0, 1, FAILED, NO_BOOT_FILE, 1),
	STORY("BM,", 0, 1, RUNNING, MENU, 0),
	STORY("UoaEsS.", PLAIN, 1, FAILED, SCRIPT_ERROR, 1),
	/* Without DHCP, a script begins the next boot. */
	STORY("skIS,es,", PLAIN, 2, UP, SYSTEM_UP, 1),
	/* A download begins no boot, and changes none that is over. */
	STORY("S[fF,;!", PLAIN, 0, UNKNOWN, NONE, 0),
	STORY("f,UoalioaskIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("f<U<o<askIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("fkIS", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskIS,[fT,;", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("UoaskIS![fT,;", PLAIN, 1, UP, SYSTEM_UP, 0),
	STORY("Ud.![fT,;", 0, 1, TO_DISK, LOCAL_DISK, 0),
	STORY("Uoa,![fT,;", PLAIN, 1, STALLED, LOADER_NOT_REQUESTED, 1),
	/* DHCP is off, and another server may name the cluster. */
	STORY("00,", PLAIN | TIMELINE_UNHEARD, 1, NOTHING, DHCP_OFF, 0),
	STORY("00lskI,;", PLAIN | TIMELINE_UNHEARD, 1, HANDED_OVER, HANDED_OVER, 0),
	STORY("00lskI,00lskI", PLAIN | TIMELINE_UNHEARD, 2, HANDED_OVER, HANDED_OVER, 0),
	STORY("00lsk,", PLAIN | TIMELINE_UNHEARD, 1, STALLED, INITRD_NOT_REQUESTED, 1),
	STORY("00lskI,;+", INSTALL | TIMELINE_UNHEARD, 1, INSTALLED, INSTALLED, 0),
	/* These may be boots whose DHCP the node has not seen. */
	STORY("t,", CUSTOM, 1, STALLED, LOADER_STOPPED, 1),
	STORY("H,", CUSTOM, 1, STALLED, LOADER_STOPPED, 1),
	STORY("bfS", CUSTOM, 1, UP, SYSTEM_UNPROVEN, 0),
	STORY("jfS", CUSTOM, 1, UP, SYSTEM_UNPROVEN, 0),
	STORY("Tf,;", PLAIN, 1, UNKNOWN, EVENTS_MISSED, 0),
	STORY("Tf,+", INSTALL, 1, INSTALLED, INSTALLED, 0),
};

static void check_stories(const char *wording)
{
	static const struct timeline_verdict no_boot = {.state = BOOT_STATE(UNKNOWN)};
	unsigned wrong = 0;

	for (const struct story *story = stories; story < stories + ARRAY_COUNT(stories); story++) {
		struct run run = run_new(story->traits);

		run.wording = wording;
		for (const char *key = story->moves; *key != '\0'; key++)
			play(&run, *key);

		const struct boots boots = boots_of(run.timeline);
		const struct timeline_verdict *first =
			boots.count > 0 ? &boots.boot[boots.count - 1]->verdict : &no_boot;
		if (boots.count != story->boots || first->state != story->state ||
			first->cause != story->cause || run.stopped != story->stopped) {
			print_error("%s: %zu boots, state %d, cause %d, %u announced\n",
				story->moves, boots.count, first->state, first->cause, run.stopped);
			wrong++;
		}
		timeline_free(run.timeline);
	}
	assert_int_equal(wrong, 0);
}

static void each_story_has_its_state_and_cause(void **state)
{
	(void)state;
	check_stories(NULL);
}

static void the_wording_of_events_changes_no_state_or_cause(void **state)
{
	(void)state;
	check_stories("iPXE");
	check_stories("none");
	check_stories("https://ipxe/shim grub.efi (taken over at byte 1) a.sig");
}

static void expect_sentence(const char *story, const char *why, const char *text)
{
	static struct timeline_message message;
	struct run run = run_new(INSTALL);

	for (; *story != '\0'; story++)
		play(&run, *story);
	timeline_message_fill(&message, run.timeline, boots_of(run.timeline).boot[0], "");
	assert_string_equal(message.boot.why, why);
	assert_string_equal(message.boot.text, text);
	timeline_free(run.timeline);
}

static void a_sentence_names_a_failure_once_and_the_text_stays_whole(void **state)
{
	(void)state;
	expect_sentence("skIS-", "the machine reported a failure: no disk", "failed, no disk");
	expect_sentence("skISO", "the one-time boot has ended without success: no tries are left",
		"failed os: no tries are left");
}

/* ---- one-time boots */

/* '|' arms the host, '^' begins a try, and '$' gives it a permit. Returns the number of commits. */
static unsigned expect_summary(const char *story, Pxe__OnceStatus status, Pxe__BootCause cause)
{
	struct timeline_once_finding found, recorded;
	struct timeline_once_shown shown;
	struct run run = run_new(INSTALL);
	Pxe__Once once = PXE__ONCE__INIT;
	unsigned commits = 0;

	once.profile = (char[]){"os"};
	for (const char *key = story; *key != '\0'; key++) {
		play(&run, *key);
		if (*key == '|' || *key == '^') {
			wait_for(&run, 200);
			*(*key == '|' ? &once.armed_ms : &once.claimed_ms) = run.now_ms;
			once.phase = *key == '|' ? ONCE_PHASE(ARMED) : ONCE_PHASE(LOADING);
			once.tries = *key == '^';
			once.finding = NULL;
		}
		if (*key == '$')
			once.phase = ONCE_PHASE(ERASING);
		if (key[1] == '\0')
			run.now_ms += TIMELINE_ONCE_HOLD_MS;
		const struct timeline_boot *boot = boots_of(run.timeline).boot[0];

		if (boot == NULL ||
			!timeline_once_find(run.timeline, boot, &once, run.now_ms, &found))
			continue;
		commits++;
		recorded = found;
		assert_false(timeline_once_find(
			run.timeline, boot, &once, found.message.seen_ms - 1, &found));
		recorded.message.why = recorded.why;
		once.finding = &recorded.message;
		assert_false(timeline_once_find(run.timeline, boot, &once, UINT64_MAX, &found));
	}
	const Pxe__OnceSummary *summary = timeline_once_show(&once, &shown)->summary;

	if (summary->status != status || summary->cause != cause)
		fail_msg("%s: status %d, cause %d", story, summary->status, summary->cause);
	assert_int_equal(summary->advice[0] == '\0', cause == BOOT_CAUSE(NONE));
	timeline_free(run.timeline);
	return commits;
}

#define SUMMARY(story, status, cause) expect_summary(story, ONCE_STATUS(status), BOOT_CAUSE(cause))

static void every_stop_of_a_story_stalls_an_armed_host(void **state)
{
	char armed[64];

	(void)state;
	for (const struct story *story = stories; story < stories + ARRAY_COUNT(stories); story++) {
		snprintf(armed, sizeof armed, "|%s", story->moves);
		if (story->traits != CUSTOM && story->traits != ROOT && story->boots == 1 &&
			story->cause != BOOT_CAUSE(ONCE_FAILED) &&
			(story->state == BOOT_STATE(STALLED) ||
				story->state == BOOT_STATE(NOTHING) ||
				(story->state == BOOT_STATE(FAILED) && story->stopped > 0)))
			expect_summary(armed, ONCE_STATUS(STALLED), story->cause);
	}
	SUMMARY("|Ud.", STALLED, LOCAL_DISK);
	SUMMARY("|UoaW.", ARMED, QUEUED);
	SUMMARY("|Uoa#,", ARMED, NONE);
}

static void only_requests_since_the_arming_and_the_try_count(void **state)
{
	(void)state;
	SUMMARY("Uoal,|,", ARMED, NOT_SEEN);
	SUMMARY("Uoal|6rS,", ARMED, NOT_SEEN);
	SUMMARY("Ud.|6r,", ARMED, NOT_SEEN);
	SUMMARY("Ud.|~,", ARMED, NOT_SEEN);
	SUMMARY("|Ud.~", STALLED, LOCAL_DISK);
	SUMMARY("Uoask|I;", ARMED, NOT_SEEN);
	SUMMARY("Uoal,|Uoal.", ARMED, NONE);
	SUMMARY("Ur,|Ur", STALLED, NO_ADDRESS);
	SUMMARY("Uoaw|^s,", STALLED, KERNEL_NOT_REQUESTED);
	SUMMARY("|Uoa^s(x,Uoa^s", RUNNING, NONE);
}

static void a_stall_lasts_until_the_machine_gets_further(void **state)
{
	(void)state;
	SUMMARY("|UoalUoalUo", STALLED, SECURE_BOOT);
	SUMMARY("|UoalUoali", ARMED, NONE);
	SUMMARY("|Uoal,,,i", ARMED, NONE);
	SUMMARY("|Ur,Uo", ARMED, NONE);
	SUMMARY("|BoauBo.", ARMED, NONE);
	SUMMARY("|BoauBoauBo", STALLED, RESTARTED);
	SUMMARY("|Uoa^s(;>", RUNNING, NONE);
	SUMMARY("|Uoa^skI;+", RUNNING, NONE);
	SUMMARY("|Uoa^sk,S.", STALLED, INITRD_NOT_REQUESTED);
	SUMMARY("|Uoa^sk,S.~", RUNNING, NONE);
	SUMMARY("|Uoa^skI$f;", RUNNING, NONE);
	SUMMARY("|Uoa^skI$Uoal,", STALLED, SECURE_BOOT);
}

static void a_machine_that_alternates_between_causes_needs_few_commits(void **state)
{
	(void)state;
	assert_int_equal(SUMMARY("|UoalUoazUoalUoazUoalUoazUoalUoazUo", STALLED, SHIM_STOPPED), 2);
}

/* ---- properties */

#define SEQUENCES      500
#define SEQUENCE_MOVES 20

static char *json_of(const struct timeline *timeline, const struct timeline_boot *boot)
{
	static struct timeline_message message;

	timeline_message_fill(&message, timeline, boot, "");
	return msg_json(&message.boot.base, false);
}

/* Takes `other`. */
static void expect_boot(const char *story, const char *json, char *other)
{
	if (strcmp(json, other) != 0)
		fail_msg("after %s:\n%s\n%s", story, json, other);
	free(other);
}

static char random_key(unsigned *seed)
{
	const size_t at = (size_t)rand_r(seed) % (ARRAY_COUNT(moves) + 10);

	if (at < ARRAY_COUNT(moves))
		return moves[at].key;
	return pauses[at % (sizeof pauses - 2)]; /* not '<': a late event is no later event */
}

static void check_sequence(struct run *run, unsigned seed)
{
	char story[SEQUENCE_MOVES + 2] = "", *ended[SEQUENCE_MOVES] = {NULL};
	const uint64_t from_ms = run->now_ms;

	for (size_t i = 0; i <= SEQUENCE_MOVES; i++) {
		story[i] = (char)(i < SEQUENCE_MOVES ? random_key(&seed) : '!');
		play(run, story[i]);

		struct boots boots = boots_of(run->timeline);
		const struct boots replayed = boots_of(run->replay);
		assert_int_equal(boots.count, replayed.count);
		while (boots.count > 0 && boots.boot[boots.count - 1]->started_ms <= from_ms)
			boots.count--;
		for (size_t k = 0; k < boots.count; k++) {
			const struct timeline_verdict *verdict = &boots.boot[k]->verdict;
			char **before = &ended[boots.count - 1 - k];

			assert_true(verdict->ended || (k == 0 && i < SEQUENCE_MOVES));
			if (!verdict->ended || (*before != NULL && k > 1))
				continue;
			assert_true(verdict->state != BOOT_STATE(RUNNING) &&
				    verdict->state != BOOT_STATE(INSTALLING));
			assert_int_not_equal(verdict->cause, BOOT_CAUSE(NONE));
			if (*before == NULL)
				*before = json_of(run->timeline, boots.boot[k]);
			expect_boot(story, *before, json_of(run->timeline, boots.boot[k]));
			expect_boot(story, *before, json_of(run->replay, replayed.boot[k]));
		}
	}
	for (size_t i = 0; i < SEQUENCE_MOVES; i++)
		free(ended[i]);
}

static void every_boot_ends_and_then_survives_later_events_and_a_restart(void **state)
{
	static const unsigned traits[] = {PLAIN, CUSTOM, INSTALL, ROOT};

	(void)state;
	for (unsigned first = 0; first < SEQUENCES; first += 50) {
		struct run run = run_new(0);

		run.replay = timeline_new();
		for (unsigned seed = first; seed < first + 50; seed++) {
			run.traits = traits[seed % ARRAY_COUNT(traits)];
			check_sequence(&run, seed);
		}
		timeline_free(run.timeline);
		timeline_free(run.replay);
	}
}

static void every_cause_has_a_sentence_and_a_problem_has_a_next_step(void **state)
{
	(void)state;
	for (unsigned i = 1; i < pxe__boot_cause__descriptor.n_values; i++) {
		const struct timeline_cause *cause = timeline_cause_of(
			(Pxe__BootCause)pxe__boot_cause__descriptor.values[i].value);
		const bool has_worked = cause->state == BOOT_STATE(UP) ||
					cause->state == BOOT_STATE(REPORTED) ||
					cause->state == BOOT_STATE(INSTALLED) ||
					cause->state == BOOT_STATE(TO_DISK) ||
					cause->state == BOOT_STATE(HANDED_OVER);

		assert_string_not_equal(cause->why, "");
		assert_int_equal(cause->advice[0] == '\0', has_worked);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_story_has_its_state_and_cause),
		cmocka_unit_test(the_wording_of_events_changes_no_state_or_cause),
		cmocka_unit_test(a_sentence_names_a_failure_once_and_the_text_stays_whole),
		cmocka_unit_test(every_stop_of_a_story_stalls_an_armed_host),
		cmocka_unit_test(only_requests_since_the_arming_and_the_try_count),
		cmocka_unit_test(a_stall_lasts_until_the_machine_gets_further),
		cmocka_unit_test(a_machine_that_alternates_between_causes_needs_few_commits),
		cmocka_unit_test(every_boot_ends_and_then_survives_later_events_and_a_restart),
		cmocka_unit_test(every_cause_has_a_sentence_and_a_problem_has_a_next_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
