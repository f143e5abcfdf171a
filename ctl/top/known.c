#include "ctl/top/known.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_status.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OPEN_MS 660000 /* a boot that is silent for longer has stalled, and that was told */

void known_forget_boots(struct known *known)
{
	for (size_t i = 0; i < known->boot_count; i++)
		pxe__boot__free_unpacked(known->boot[i], NULL);
	known->boot_count = 0;
	known->boots_told = false;
}

static void forget_stalls(struct known *known)
{
	while (known->stalled_count > 0)
		pxe__once__free_unpacked(known->stalled[--known->stalled_count], NULL);
	free(known->stalled);
	known->stalled = NULL;
}

void known_fini(struct known *known)
{
	forget_stalls(known);
	known_forget_boots(known);
	pxe__status__free_unpacked(known->status, NULL);
	known->status = NULL;
}

void known_status(struct known *known, Pxe__Status *status)
{
	assert(known != NULL && status != NULL);
	if (known->status != NULL && strcmp(known->status->node, status->node) != 0) {
		snprintf(known->moved_from, sizeof known->moved_from, "%s", known->status->node);
		known->moved_ms = status->cluster_ms;
	}
	pxe__status__free_unpacked(known->status, NULL);
	known->status = status;
	known->lost_ms = 0;
}

/* ---- stalls */

static bool may_stall(const Pxe__Boot *boot)
{
	return boot->host[0] != '\0' && (boot->state == PXE__BOOT_STATE__BOOT_FAILED ||
						boot->state == PXE__BOOT_STATE__BOOT_NOTHING);
}

bool known_may_stall(const struct known *known)
{
	for (size_t i = 0; i < known->boot_count; i++)
		if (may_stall(known->boot[i]))
			return true;
	return false;
}

void known_stalls(struct known *known, const Pxe__ObjectList *boots)
{
	forget_stalls(known);
	for (size_t i = 0; i < boots->n_once; i++)
		if (boots->once[i]->summary != NULL &&
			once_status(boots->once[i]) == ONCE_STATUS(STALLED))
			ARRAY_PUSH(known->stalled, known->stalled_count,
				msg_copy(&boots->once[i]->base));
}

bool known_is_stalled(const struct known *known, const Pxe__Boot *boot)
{
	for (size_t i = 0; may_stall(boot) && i < known->stalled_count; i++)
		if (strcmp(known->stalled[i]->host, boot->host) == 0)
			return known->stalled[i]->summary->cause == boot->cause;
	return false;
}

/* ---- boots */

static int compare_mac(const void *a, const void *b)
{
	const ProtobufCBinaryData *x = a, *y = b;

	if (x->len != y->len)
		return x->len < y->len ? -1 : 1;
	return x->len == 0 ? 0 : memcmp(x->data, y->data, x->len);
}

/* Its start moves back when another node tells later what it heard first. */
static bool is_same_boot(const Pxe__Boot *a, const Pxe__Boot *b)
{
	return compare_mac(&a->mac, &b->mac) == 0 && a->started_ms <= b->newest_ms &&
	       b->started_ms <= a->newest_ms;
}

static void take_boot(struct known *known, Pxe__Boot *boot)
{
	size_t kept = 0, at;

	for (size_t i = 0; i < known->boot_count; i++)
		if (is_same_boot(known->boot[i], boot))
			pxe__boot__free_unpacked(known->boot[i], NULL);
		else
			known->boot[kept++] = known->boot[i];
	known->boot_count = kept;
	for (at = kept; at > 0 && known->boot[at - 1]->started_ms < boot->started_ms; at--) {
	}
	if (at == KNOWN_BOOTS) {
		pxe__boot__free_unpacked(boot, NULL);
		return;
	}
	if (kept == KNOWN_BOOTS)
		pxe__boot__free_unpacked(known->boot[--kept], NULL);
	memmove(known->boot + at + 1, known->boot + at, (kept - at) * sizeof *known->boot);
	known->boot[at] = boot;
	known->boot_count = kept + 1;
}

void known_boots(struct known *known, Pxe__BootHistory *history)
{
	for (size_t i = 0; i < history->n_boots; i++)
		take_boot(known, history->boots[i]);
	history->n_boots = 0;
	known->boots_told = true;
}

uint64_t known_open_since(const struct known *known, uint64_t now_ms, uint64_t since_ms)
{
	for (size_t i = 0; i < known->boot_count; i++) {
		const Pxe__Boot *boot = known->boot[i];
		bool is_open = boot->state == PXE__BOOT_STATE__BOOT_RUNNING ||
			       boot->state == PXE__BOOT_STATE__BOOT_INSTALLING ||
			       boot->state == PXE__BOOT_STATE__BOOT_STALLED;
		if (is_open && boot->newest_ms < since_ms && boot->newest_ms + OPEN_MS > now_ms)
			since_ms = boot->newest_ms;
	}
	return since_ms;
}

/* ---- machines that no host declares */

/* Of all hosts, in order: there may be ten thousand. */
static ProtobufCBinaryData *macs_of(const Pxe__ObjectList *hosts, size_t *ret_count)
{
	ProtobufCBinaryData *macs = mem_alloc(0); /* bsearch() does not accept NULL */

	*ret_count = 0;
	for (size_t i = 0; i < hosts->n_hosts; i++)
		for (size_t j = 0; j < hosts->hosts[i]->n_mac; j++)
			ARRAY_PUSH(macs, *ret_count, hosts->hosts[i]->mac[j]);
	ARRAY_SORT(macs, *ret_count, compare_mac);
	return macs;
}

void known_unknown(
	struct known *known, const Pxe__ObjectList *machines, const Pxe__ObjectList *hosts)
{
	const Pxe__Machine *newest[KNOWN_NAMES];
	size_t mac_count, shown = 0, at;
	ProtobufCBinaryData *macs = macs_of(hosts, &mac_count);

	memset(&known->unknown, 0, sizeof known->unknown);
	for (size_t i = 0; i < machines->n_machines; i++) {
		const Pxe__Machine *machine = machines->machines[i];
		if (machine->host[0] != '\0' ||
			bsearch(&machine->mac, macs, mac_count, sizeof *macs, compare_mac) != NULL)
			continue;
		known->unknown.count++;
		for (at = shown; at > 0 && newest[at - 1]->last_ms < machine->last_ms; at--)
			if (at < KNOWN_NAMES)
				newest[at] = newest[at - 1];
		if (at < KNOWN_NAMES) {
			newest[at] = machine;
			shown += shown < KNOWN_NAMES;
		}
	}
	for (size_t i = 0; i < shown; i++)
		if (newest[i]->mac.len <= 16)
			text_hwaddr_format(
				newest[i]->mac.data, newest[i]->mac.len, known->unknown.name[i]);
	free(macs);
}

/* ---- images */

static bool is_lacking(const Pxe__NodeStatus *node)
{
	return !node->witness && node->images_held < node->images;
}

bool known_images_are_everywhere(const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_nodes; i++)
		if (is_lacking(status->nodes[i]))
			return false;
	return true;
}

static bool holds(const Pxe__ImageVersion *version, uint64_t node)
{
	for (size_t i = 0; i < version->n_holders; i++)
		if (version->holders[i] == node)
			return true;
	return false;
}

/* What machines get of the image, or will get. */
static const Pxe__ImageVersion *shown_version(
	const Pxe__Image *image, const Pxe__ObjectList *versions)
{
	const ProtobufCBinaryData *digest =
		image->current_digest.len > 0 ? &image->current_digest : &image->staged_digest;

	for (size_t i = 0; i < versions->n_image_versions; i++)
		if (strcmp(versions->image_versions[i]->image, image->name) == 0 &&
			compare_mac(&versions->image_versions[i]->digest, digest) == 0)
			return versions->image_versions[i];
	return NULL;
}

void known_images(
	struct known *known, const Pxe__ObjectList *images, const Pxe__ObjectList *versions)
{
	struct known_names *lacking = &known->lacking;

	memset(lacking, 0, sizeof *lacking);
	for (size_t i = 0; known->status != NULL && i < images->n_images; i++) {
		const Pxe__ImageVersion *version = shown_version(images->images[i], versions);
		char nodes[KNOWN_NAME_BYTES];
		struct strbuf list = strbuf_over(nodes, sizeof nodes);
		for (size_t n = 0; version != NULL && n < known->status->n_nodes; n++) {
			const Pxe__NodeStatus *node = known->status->nodes[n];
			if (!node->witness && !holds(version, node->id))
				strbuf_item(&list, ", ", "%s", node->name);
		}
		if (nodes[0] != '\0' && lacking->count++ < KNOWN_NAMES) {
			snprintf(lacking->name[lacking->count - 1], KNOWN_NAME_BYTES,
				"%.24s is not on %.28s", images->images[i]->name, nodes);
		}
	}
}

/* ---- what is looked at */

size_t view_chosen(const struct view *view, const struct known *known)
{
	ProtobufCBinaryData mac = {view->mac_bytes, (uint8_t *)(uintptr_t)view->mac};
	size_t found = known->boot_count;

	for (size_t i = 0; view->mac_bytes > 0 && i < known->boot_count; i++) {
		if (compare_mac(&known->boot[i]->mac, &mac) != 0)
			continue;
		if (found == known->boot_count || known->boot[i]->newest_ms >= view->started_ms)
			found = i;
	}
	return found;
}

static void choose(struct view *view, const struct known *known, size_t index)
{
	const Pxe__Boot *boot = known->boot[index];

	if (boot->mac.len <= sizeof view->mac) {
		memcpy(view->mac, boot->mac.data, boot->mac.len);
		view->mac_bytes = boot->mac.len;
		view->started_ms = boot->started_ms;
	}
}

static size_t view_story_lines(const struct view *view)
{
	size_t lines = 0;

	for (const char *c = view->story; c != NULL && *c != '\0'; c++)
		lines += *c == '\n';
	return lines;
}

/* From `at` of `count` things. */
static size_t moved(size_t at, size_t count, enum view_key key, size_t page_rows)
{
	size_t step = key == KEY_PAGE_UP || key == KEY_PAGE_DOWN ? page_rows : 1;

	if (key == KEY_FIRST)
		return 0;
	if (key == KEY_LAST)
		return count > 0 ? count - 1 : 0;
	if (key == KEY_UP || key == KEY_PAGE_UP)
		return at > step ? at - step : 0;
	return at + step < count ? at + step : count > 0 ? count - 1 : 0;
}

static void move(struct view *view, const struct known *known, enum view_key key, size_t page_rows)
{
	size_t chosen = view_chosen(view, known), lines = view_story_lines(view);

	if (view->page == VIEW_STORY) /* the last page stays full */
		view->scroll = moved(view->scroll, lines > page_rows ? lines - page_rows + 1 : 1,
			key, page_rows);
	else if (view->page == VIEW_ALL && known->boot_count > 0)
		choose(view, known,
			chosen == known->boot_count && key != KEY_LAST
				? 0
				: moved(chosen, known->boot_count, key, page_rows));
}

bool view_key(struct view *view, const struct known *known, enum view_key key, size_t page_rows)
{
	switch (key) {
	case KEY_QUIT: return false;
	case KEY_HELP:
		if (view->page != VIEW_HELP)
			view->behind_help = view->page;
		view->page = view->page == VIEW_HELP ? view->behind_help : VIEW_HELP;
		break;
	case KEY_BACK:
		if (view->page == VIEW_ALL)
			view->mac_bytes = 0;
		view->page = view->page == VIEW_HELP ? view->behind_help : VIEW_ALL;
		break;
	case KEY_ENTER:
		if (view->page == VIEW_ALL && known->boot_count > 0) {
			if (view_chosen(view, known) == known->boot_count)
				choose(view, known, 0);
			view->page = VIEW_STORY;
			view->scroll = 0;
			free(view->story);
			view->story = NULL;
		}
		break;
	case KEY_UP:
	case KEY_DOWN:
	case KEY_PAGE_UP:
	case KEY_PAGE_DOWN:
	case KEY_FIRST:
	case KEY_LAST: move(view, known, key, page_rows); break;
	case KEY_NONE: break;
	}
	return true;
}
