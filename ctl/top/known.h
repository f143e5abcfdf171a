/* ctl/top/known.h: what `pxectl top` has been told of the cluster, and what the person at the terminal looks
 * at. Pure but for the heap.
 */
#ifndef CTL_TOP_KNOWN_H
#define CTL_TOP_KNOWN_H

#include "proto/msg/admin.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define KNOWN_BOOTS      500 /* the newest; older ones are let go */
#define KNOWN_NAMES      8
#define KNOWN_NAME_BYTES 64

/* How many there are of a kind, and the first few by name. */
struct known_names {
	size_t count;
	char name[KNOWN_NAMES][KNOWN_NAME_BYTES];
};

struct known {
	Pxe__Status *status;          /* NULL: no node has answered yet */
	Pxe__Boot *boot[KNOWN_BOOTS]; /* newest first */
	size_t boot_count;
	bool boots_told;
	Pxe__Once **stalled; /* the one-time boots that have stalled */
	size_t stalled_count;
	struct known_names
		unknown; /* machines that were seen and that no host declares, newest first */
	struct known_names lacking; /* images that some node has not: "tiny is not on pxe3" */
	char moved_from[KNOWN_NAME_BYTES]; /* gave no answer any more; "": that did not happen */
	uint64_t moved_ms;                 /* cluster time, as below */
	uint64_t lost_ms;                  /* since then no node answers; 0: one does */
};

void known_fini(struct known *known);
/* Takes over the status. Notes when another node answers than before. */
void known_status(struct known *known, Pxe__Status *status);
/* Takes the boots out of `history`: each in place of what was known of the same boot. */
void known_boots(struct known *known, Pxe__BootHistory *history);
/* The newest step of the boot that is silent for longest and may go on or end yet, if it is older than
 * `since_ms`: boots from then on are to be read to learn what became of all. */
uint64_t known_open_since(const struct known *known, uint64_t now_ms, uint64_t since_ms);
/* Another node may tell boots differently: all are to be read again. */
void known_forget_boots(struct known *known);
/* An armed host stays armed if its boot fails or finds nothing to boot, so that boot is shown as stalled,
 * like its installation. known_may_stall() tells whether any boot needs the list of one-time boots. */
bool known_may_stall(const struct known *known);
void known_stalls(struct known *known, const Pxe__ObjectList *boots);
bool known_is_stalled(const struct known *known, const Pxe__Boot *boot);
void known_unknown(
	struct known *known, const Pxe__ObjectList *machines, const Pxe__ObjectList *hosts);
void known_images(
	struct known *known, const Pxe__ObjectList *images, const Pxe__ObjectList *versions);
/* Do all nodes that serve hold all images, as the status says? */
bool known_images_are_everywhere(const Pxe__Status *status);

/* ---- what is looked at */

enum view_page { VIEW_ALL, VIEW_STORY, VIEW_HELP };
enum view_key {
	KEY_NONE,
	KEY_UP,
	KEY_DOWN,
	KEY_PAGE_UP,
	KEY_PAGE_DOWN,
	KEY_FIRST,
	KEY_LAST,
	KEY_ENTER,
	KEY_BACK,
	KEY_HELP,
	KEY_QUIT
};

struct view {
	enum view_page page, behind_help;
	/* The chosen boot, by its machine and its start, so that it stays chosen when others come. */
	uint8_t mac[16];
	size_t mac_bytes; /* 0: none is chosen */
	uint64_t started_ms;
	size_t scroll; /* lines of the story that are above the screen */
	char *story; /* what the cluster tells of the machine, lines; NULL: it was not asked yet */
};

/* Index in known->boot; known->boot_count: none is chosen. */
size_t view_chosen(const struct view *view, const struct known *known);
/* What a key does. page_rows: how many rows a page has. False: the person wants to leave. */
bool view_key(struct view *view, const struct known *known, enum view_key key, size_t page_rows);

#endif
