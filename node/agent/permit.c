#include "node/agent/permit.h"

#include "node/agent/sysfs.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <ctype.h>
#include <curl/curl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CARDS_MAX 64   /* that a node reads */
#define QUERY_MAX 1700 /* leaves room for one more disk and the path in a URL of 2048 bytes */

static void add_text(struct strbuf *query, const char *name, const char *text)
{
	char *escaped = mem_check(curl_easy_escape(NULL, text, 0));

	strbuf_printf(query, "&%s=%s", name, escaped);
	curl_free(escaped);
}

/* The card that booted comes first, so that it is among those that a node reads. The agent configures
 * no bond, so the addresses are the permanent ones. */
static void add_macs(struct strbuf *query, const char *booted)
{
	struct strbuf others = {0};
	bool has_booted = false;
	size_t count = 0;
	glob_t cards;

	glob("/sys/class/net/*", 0, NULL, &cards);
	for (size_t i = 0; i < cards.gl_pathc; i++) {
		const char *mac = SYSFS_TEXT(cards.gl_pathv[i], "address");

		if (strcmp(mac, booted) == 0)
			has_booted = true;
		else if (strlen(mac) == strlen(booted) && mac[strspn(mac, "0:")] != '\0' &&
			 count++ < CARDS_MAX)
			strbuf_printf(&others, ",%s", mac);
	}
	globfree(&cards);
	char *list = strbuf_take(&others);
	strbuf_printf(query, "&macs=%s%s", has_booted ? booted : "", list);
	free(list);
}

/* The nodes treat all punctuation in serial numbers as equal. */
static void add_disks(struct strbuf *query, const Pxe__Hardware *hardware)
{
	strbuf_add(query, "&disks=");
	for (size_t i = 0; i < hardware->n_disks; i++) {
		if (query->bytes > QUERY_MAX) {
			strbuf_add(query, "more");
			return;
		}
		strbuf_printf(query, "%" PRIu64 ":", hardware->disks[i]->bytes);
		for (const char *at = hardware->disks[i]->serial; *at != '\0'; at++)
			strbuf_printf(query, "%c", isalnum((unsigned char)*at) ? *at : '_');
		strbuf_add(query, ",");
	}
}

void permit_get(const struct target *target, const Pxe__Disk *disk, const Pxe__Hardware *hardware)
{
	struct strbuf query = {0};

	strbuf_printf(&query, "bytes=%" PRIu64, target->bytes);
	add_text(&query, "boot_id", SYSFS_TEXT("/proc/sys/kernel/random", "boot_id"));
	add_text(&query, "disk", basename(target->path));
	if (disk != NULL) {
		add_text(&query, "model", disk->model);
		add_text(&query, "serial", disk->serial);
		add_text(&query, "link", disk->path);
		strbuf_printf(&query, "&type=%s&removable=%d", disk->type, disk->removable);
		add_macs(&query, target->job->mac);
		add_disks(&query, hardware);
	}
	job_get_permit(target->job, query.text);
	free(query.text);
}
