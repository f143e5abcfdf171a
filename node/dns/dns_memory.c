#include "node/dns/dns_memory.h"

#include "node/dns/dns_plan_impl.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_NAME  "dns-gone"
#define IP6_SUFFIX " AAAA"
#define PAUSE_MS   10000
#define BYTES_MAX  ((size_t)DNS_GONE_MAX * (DHCP4_DOMAIN_BYTES + sizeof IP6_SUFFIX))
#define PATH_BYTES 512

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

char *dns_memory_text(const struct dns_plan *plan)
{
	struct strbuf text = {0};

	for (const struct dns_entry *at = plan->first_gone; at != NULL; at = at->next_gone) {
		strbuf_printf(&text, "%s%s\n",
			at->is_reverse ? TEXT_IP(dns_plan_as_address(at)->ip)
				       : ((const struct dns_name *)at)->text,
			!at->is_reverse && at->is_ip6 ? IP6_SUFFIX : "");
	}
	return strbuf_take(&text);
}

void dns_memory_read(struct dns_plan *plan, char *text, uint32_t now_s)
{
	char *rest = NULL;
	ipaddr ip;

	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
		line = strtok_r(NULL, "\n", &rest)) {
		char *suffix = strchr(line, ' ');
		bool is_ip6 = suffix != NULL && strcmp(suffix, IP6_SUFFIX) == 0;

		if (is_ip6)
			*suffix = '\0';
		if (text_ip_parse(line, &ip) == 0)
			dns_plan_recall(plan, NULL, ip, now_s);
		else if (line[0] != '\0' && dhcp4_domain_is_valid(line) &&
			 line[strlen(line) - 1] != '.')
			dns_plan_recall(plan, line, is_ip6 ? IP6_ANY : 0, now_s);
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
