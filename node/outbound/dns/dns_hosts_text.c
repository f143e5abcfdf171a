#include "node/outbound/dns/dns_hosts_text.h"

#include "node/outbound/dns/dns_called.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"

#include <stdlib.h>
#include <string.h>

struct dns_hosts_line {
	ipaddr ip;
	uint64_t rank;
	size_t label_bytes; /* of the name's first label, which is its short form */
	char name[];        /* followed by another spelling of that label, or by "" */
};

bool dns_hosts_copy_more(struct dns_hosts_copy *copy, const struct dns_plan *plan, size_t max)
{
	const struct hash_table *table = &plan->addresses;

	for (size_t i = 0; i < max && copy->next < table->node_end; i++) {
		const struct dns_address *address = table->nodes[copy->next++].item;

		if (address == NULL || !dns_address_holds(address))
			continue;
		const char *name = address->name->text;
		const char *spelling =
			address->spelling != NULL && strchr(address->spelling, '.') == NULL
				? address->spelling
				: "";
		struct dns_hosts_line *line =
			mem_alloc(sizeof *line + strlen(name) + strlen(spelling) + 2);

		*line = (struct dns_hosts_line){address->ip, address->rank, strcspn(name, ".")};
		memcpy(stpcpy(line->name, name) + 1, spelling, strlen(spelling) + 1);
		ARRAY_PUSH(copy->lines, copy->count, line);
	}
	return copy->next >= table->node_end;
}

static int compare_labels(const struct dns_hosts_line *one, const struct dns_hosts_line *other)
{
	const size_t a = one->label_bytes, b = other->label_bytes;
	const int order = memcmp(one->name, other->name, a < b ? a : b);

	return order != 0 ? order : (a > b) - (a < b);
}

/* Of the lines with one short name, those of declared hosts come first, and then the newest lease. */
static int compare_hosts_lines(const void *left, const void *right)
{
	const struct dns_hosts_line *one = *(struct dns_hosts_line *const *)left;
	const struct dns_hosts_line *other = *(struct dns_hosts_line *const *)right;
	const int order = compare_labels(one, other);

	if (order != 0)
		return order;
	if (one->rank != other->rank)
		return one->rank < other->rank ? -1 : 1;
	return (one->ip > other->ip) - (one->ip < other->ip);
}

/* `first` is the first line with the same short name. An unknown client in another domain does not share it.
 * dnsmasq resolves a name such as "smart_plug" as it is, so that spelling follows. */
static void put_hosts_line(
	struct strbuf *text, const struct dns_hosts_line *line, const struct dns_hosts_line *first)
{
	const char *domain = line->name + line->label_bytes,
		   *spelling = strchr(line->name, '\0') + 1;
	const bool has_short = line->rank == DNS_DECLARED || strcmp(line->name, first->name) == 0;

	if (domain[0] == '\0' && !has_short)
		return;
	strbuf_printf(text, "%s %s", TEXT_IP(line->ip), line->name);
	if (domain[0] != '\0' && has_short)
		strbuf_printf(text, " %.*s", (int)line->label_bytes, line->name);
	if (spelling[0] != '\0')
		strbuf_printf(text, " %s%s", spelling, domain);
	if (spelling[0] != '\0' && domain[0] != '\0' && has_short)
		strbuf_printf(text, " %s", spelling);
	strbuf_add(text, "\n");
}

static char *format_lines(struct dns_hosts_copy *copy, const char *header)
{
	struct strbuf text = {0};

	ARRAY_SORT(copy->lines, copy->count, compare_hosts_lines);
	strbuf_add(&text, header);
	for (size_t i = 0, first = 0; i < copy->count; i++) {
		if (compare_labels(copy->lines[i], copy->lines[first]) != 0)
			first = i;
		put_hosts_line(&text, copy->lines[i], copy->lines[first]);
	}
	dns_hosts_copy_fini(copy);
	return strbuf_take(&text);
}

char *dns_hosts_text(struct dns_hosts_copy *copy)
{
	return format_lines(copy, "# pxed replaces this file whenever a name changes.\n");
}

struct reservations {
	const struct model *model;
	struct dns_plan plan;
};

static bool look_at_host(void *ctx, const void *host)
{
	struct reservations *all = ctx;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		dns_look(&all->plan, all->model, msg_host_ip(host, i), 0);
	return true;
}

char *dns_hosts_text_of_reservations(const struct model *model)
{
	struct reservations all = {.model = model};
	struct dns_hosts_copy copy = {0};

	dns_plan_init(&all.plan);
	all.plan.has_bare_names = true;
	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, look_at_host, &all);
	(void)dns_hosts_copy_more(&copy, &all.plan, SIZE_MAX);
	dns_plan_fini(&all.plan);
	return format_lines(&copy, "");
}

void dns_hosts_copy_fini(struct dns_hosts_copy *copy)
{
	for (size_t i = 0; i < copy->count; i++)
		free(copy->lines[i]);
	free(copy->lines);
	*copy = (struct dns_hosts_copy){0};
}
