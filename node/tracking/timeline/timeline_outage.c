#include "node/tracking/timeline/timeline_outage.h"

#include "proto/base/hash_table.h"
#include "proto/base/mem.h"

#include <stdlib.h>

/* A link on which at least one machine keeps failing. */
struct outage_link {
	struct outage_link *next;
	ipaddr ip;
	uint64_t passed_ms[TRIES_STEPS];
	struct timeline_outage outage[TRIES_STEPS];
};

struct survey {
	uint64_t now_ms, gaps;
	struct hash_table by_ip;
	struct outage_link *links;
};

static struct outage_link *find_link(const struct survey *survey, ipaddr ip)
{
	struct outage_link *link;
	size_t cursor = 0;

	while ((link = hash_table_next(&survey->by_ip, ip_hash(ip), &cursor)) != NULL)
		if (link->ip == ip)
			break;
	return link;
}

/* If events were lost since a machine's last try, that try may have succeeded. */
static bool is_evidence(const struct survey *survey, const struct timeline_boot *boot)
{
	return !boot->has_successor && survey->now_ms <= boot->tries.newest_ms + TRIES_KEPT_MS &&
	       boot->tries.gaps == survey->gaps;
}

static bool collect_links(void *ctx, const struct timeline_boot *boot)
{
	struct survey *survey = ctx;

	for (size_t i = 0; i < 2 && is_evidence(survey, boot); i++) {
		const struct tries_family *family = &boot->tries.family[i];

		for (unsigned step = 0; step < TRIES_STEPS; step++) {
			if (timeline_tries_failing_since(family, step, survey->now_ms) == 0 ||
				find_link(survey, family->link_ip) != NULL)
				continue;
			struct outage_link *link = mem_alloc(sizeof *link);

			*link = (struct outage_link){.next = survey->links, .ip = family->link_ip};
			survey->links = link;
			hash_table_put(&survey->by_ip, ip_hash(link->ip), link);
		}
	}
	return true;
}

static bool collect_passes(void *ctx, const struct timeline_boot *boot)
{
	for (size_t i = 0; i < 2; i++) {
		const struct tries_family *family = &boot->tries.family[i];
		struct outage_link *link = find_link(ctx, family->link_ip);

		for (unsigned step = 0; link != NULL && step < TRIES_STEPS; step++)
			if (family->passed_ms[step] > link->passed_ms[step])
				link->passed_ms[step] = family->passed_ms[step];
	}
	return true;
}

static bool count_machines(void *ctx, const struct timeline_boot *boot)
{
	const struct survey *survey = ctx;

	for (size_t i = 0; i < 2 && is_evidence(survey, boot); i++) {
		const struct tries_family *family = &boot->tries.family[i];
		struct outage_link *link = find_link(survey, family->link_ip);

		for (unsigned step = 0; link != NULL && step < TRIES_STEPS; step++) {
			if (timeline_tries_failing_since(family, step, survey->now_ms) <=
				link->passed_ms[step])
				continue;
			if (link->outage[step].machines == 0)
				link->outage[step] = (struct timeline_outage){
					.link_ip = link->ip, .step = step, .example = boot};
			link->outage[step].machines++;
		}
	}
	return true;
}

void timeline_outage_each(const struct timeline *timeline, uint64_t now_ms,
	void (*visit)(void *ctx, const struct timeline_outage *outage), void *ctx)
{
	struct survey survey = {.now_ms = now_ms, .gaps = timeline_gaps(timeline)};

	timeline_each(timeline, collect_links, &survey);
	if (survey.links == NULL)
		return;
	timeline_each(timeline, collect_passes, &survey);
	timeline_each(timeline, count_machines, &survey);
	hash_table_fini(&survey.by_ip);
	while (survey.links != NULL) {
		struct outage_link *link = survey.links;

		for (unsigned step = 0; step < TRIES_STEPS; step++)
			if (link->outage[step].machines >= OUTAGE_MACHINES_NEEDED)
				visit(ctx, &link->outage[step]);
		survey.links = link->next;
		free(link);
	}
}
