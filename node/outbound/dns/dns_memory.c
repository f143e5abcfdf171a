#include "node/outbound/dns/dns_memory.h"

#include "node/log/log.h"
#include "node/outbound/dns/dns_history.h"
#include "node/outbound/dns/dns_plan_impl.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_NAME    "dns-gone"
#define IP6_SUFFIX   " AAAA"
#define HISTORY_SIGN " = "
#define PAUSE_MS     10000
#define BYTES_MAX    ((size_t)DNS_GONE_MAX * (DHCP4_DOMAIN_BYTES + sizeof IP6_SUFFIX))
#define PATH_BYTES   512

struct dns_memory {
	uv_loop_t *loop;
	char path[PATH_BYTES];
	char *text;       /* as it is in the file, or on its way there; NULL: there is none */
	uint64_t look_ms; /* when last */
	bool waited;      /* something waited then, too */
	bool busy, freed;
	uv_work_t work;
};

/* ---- text */

static void put_owner(struct strbuf *text, const struct dns_entry *entry)
{
	strbuf_printf(text, "%s%s",
		entry->is_reverse ? TEXT_IP(dns_plan_as_address(entry)->ip)
				  : dns_plan_as_name(entry)->text,
		!entry->is_reverse && entry->is_ip6 ? IP6_SUFFIX : "");
}

static void put_history(struct strbuf *text, const struct dns_entry *entry)
{
	if (entry->history == NULL ||
		text->bytes + strlen(entry->history) + 2 * (size_t)DHCP4_DOMAIN_BYTES > BYTES_MAX)
		return;
	put_owner(text, entry);
	strbuf_printf(text, HISTORY_SIGN "%s\n", entry->history);
}

char *dns_memory_text(const struct dns_plan *plan)
{
	static const enum dns_list pending[] = {DNS_CHANGED, DNS_CHECK, DNS_UNDER_WAY, DNS_WRONG};
	struct strbuf text = {0};

	for (const struct dns_entry *at = plan->first_gone; at != NULL; at = at->next_gone) {
		put_owner(&text, at);
		strbuf_add_char(&text, '\n');
	}
	for (const struct dns_entry *at = plan->first_gone; at != NULL; at = at->next_gone)
		put_history(&text, at);
	/* A single version is the one that the state has. */
	for (size_t i = 0; i < ARRAY_COUNT(pending); i++)
		for (const struct dns_entry *at = plan->list[pending[i]].first; at != NULL;
			at = at->next)
			if (!at->is_gone && dns_history_count(at) > 1)
				put_history(&text, at);
	return strbuf_take(&text);
}

/* Returns NULL if the owner is malformed, or the plan has no room for it. */
static struct dns_entry *recall(struct dns_plan *plan, char *owner, uint32_t now_s)
{
	char *suffix = strchr(owner, ' ');
	bool is_ip6 = suffix != NULL && strcmp(suffix, IP6_SUFFIX) == 0;
	ipaddr ip;

	if (is_ip6)
		*suffix = '\0';
	if (text_ip_parse(owner, &ip) == 0) {
		dns_plan_recall(plan, NULL, ip, now_s);
		struct dns_address *address = dns_plan_address(plan, ip);
		return address != NULL ? &address->entry : NULL;
	}
	if (owner[0] == '\0' || !dhcp4_domain_is_valid(owner) || owner[strlen(owner) - 1] == '.')
		return NULL;
	dns_plan_recall(plan, owner, is_ip6 ? IP6_ANY : 0, now_s);
	struct dns_name *name = dns_plan_name(plan, owner, is_ip6);

	return name != NULL ? &name->entry : NULL;
}

void dns_memory_read(struct dns_plan *plan, char *text, uint32_t now_s)
{
	char *rest = NULL;

	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
		line = strtok_r(NULL, "\n", &rest)) {
		char *sign = strstr(line, HISTORY_SIGN), *versions = NULL;

		if (sign != NULL) {
			*sign = '\0';
			versions = sign + strlen(HISTORY_SIGN);
		}
		struct dns_entry *entry = recall(plan, line, now_s);

		while (entry != NULL && versions != NULL)
			dns_history_add_text(entry, strsep(&versions, " "));
	}
}

/* ---- file */

static void write_file(uv_work_t *work)
{
	struct dns_memory *memory = work->data;
	char error[256];

	if (memory->text[0] == '\0')
		(void)unlink(memory->path);
	else if (file_replace_text(memory->path, 0600, memory->text, error, sizeof error) != 0)
		log_warn("cannot save pending DNS removals, so a restart would lose them: %s",
			error);
}

static void on_written(uv_work_t *work, int status)
{
	struct dns_memory *memory = work->data;
	(void)status;

	memory->busy = false;
	if (memory->freed) {
		free(memory->text);
		free(memory);
	}
}

static bool take_text(struct dns_memory *memory, const struct dns_plan *plan)
{
	char *text = dns_memory_text(plan);

	if (strcmp(text, memory->text != NULL ? memory->text : "") == 0) {
		free(text);
		return false;
	}
	free(memory->text);
	memory->text = text;
	return true;
}

struct dns_memory *dns_memory_new(uv_loop_t *loop, const char *directory)
{
	struct dns_memory *memory = mem_calloc(1, sizeof *memory);

	memory->loop = loop;
	memory->work.data = memory;
	snprintf(memory->path, sizeof memory->path, "%s/" FILE_NAME, directory);
	return memory;
}

void dns_memory_recall(struct dns_memory *memory, struct dns_plan *plan, uint32_t now_s)
{
	char *text = NULL, error[256];
	int rc = 0;

	/* A worker may be writing it: then the file is older, and the text is not ours to free. */
	if (memory->text != NULL)
		text = mem_strdup(memory->text);
	else
		rc = file_read_text(memory->path, BYTES_MAX, &text, error, sizeof error);
	if (rc == 0) {
		if (memory->text == NULL)
			memory->text = mem_strdup(text);
		dns_memory_read(plan, text, now_s);
	} else if (rc != -ENOENT) {
		log_warn("cannot load pending DNS removals, so their records stay: %s", error);
	}
	free(text);
}

void dns_memory_tick(struct dns_memory *memory, const struct dns_plan *plan, uint64_t now_ms)
{
	bool waits = plan->gone > 0, waited = memory->waited;

	if (now_ms - memory->look_ms < PAUSE_MS || memory->busy)
		return;
	memory->look_ms = now_ms;
	memory->waited = waits;
	if (waits != waited || !take_text(memory, plan))
		return;
	memory->busy = uv_queue_work(memory->loop, &memory->work, write_file, on_written) == 0;
}

void dns_memory_free(struct dns_memory *memory, const struct dns_plan *plan)
{
	memory->freed = true;
	if (memory->busy)
		return; /* what is written now is seconds old */
	if (take_text(memory, plan))
		write_file(&memory->work);
	free(memory->text);
	free(memory);
}
