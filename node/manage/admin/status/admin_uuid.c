#include "node/manage/admin/status/admin_uuid.h"

#include "proto/base/remedy.h"
#include "proto/base/text.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/state/census.h"
#include "store/model/state/machine_map.h"

#include <stdio.h>

#define TEXT_BYTES 300

static const Pxe__Host *host_of(const struct model *model, const Pxe__Machine *machine)
{
	return model_host_of_mac(model, machine->mac.data, machine->mac.len);
}

struct search {
	const struct model *model;
	const Pxe__Host *host;
	const Pxe__Machine *first; /* NULL: the search is for the first one */
	const Pxe__Machine *lowest;
};

/* Machines that are declared as another host do not count, and two that this host declares by their
 * MAC addresses are one machine. */
static void consider(void *ctx, const Pxe__Machine *machine)
{
	struct search *search = ctx;
	const Pxe__Machine *first = search->first, *lowest = search->lowest;

	if (machine == first ||
		(lowest != NULL && shelf_compare_keys(lowest->mac.data, lowest->mac.len,
					   machine->mac.data, machine->mac.len) < 0))
		return;

	const Pxe__Host *known = host_of(search->model, machine);

	if (known == NULL ||
		(known == search->host && (first == NULL || host_of(search->model, first) == NULL)))
		search->lowest = machine;
}

/* Of the machines with the host's UUID other than `first`, the one with the lowest MAC address. */
static const Pxe__Machine *find_machine(
	const struct model *model, const Pxe__Host *host, const Pxe__Machine *first)
{
	struct search search = {.model = model, .host = host, .first = first};

	machine_map_each_of_uuid(model, host->uuid.data, consider, &search);
	return search.lowest;
}

/* False: no two machines have the host's UUID. */
static bool describe_pair(
	const struct model *model, const Pxe__Host *host, char ret_text[TEXT_BYTES])
{
	const Pxe__Machine *first = find_machine(model, host, NULL);
	const Pxe__Machine *second = first != NULL ? find_machine(model, host, first) : NULL;

	if (second == NULL)
		return false;
	snprintf(ret_text, TEXT_BYTES,
		"%s and %s both have the UUID of host %s, and get different addresses; set the host's MAC address: " REMEDY
		"pxectl host set %s --mac MAC",
		TEXT_HWADDR(first->mac.data, first->mac.len),
		TEXT_HWADDR(second->mac.data, second->mac.len), host->name, host->name);
	return true;
}

/* A flag may be outdated, so each machine is judged again. */
static void report_contradictions(
	const struct model *model, void (*report)(void *ctx, const char *text), void *ctx)
{
	char reason[MODEL_BAR_BYTES], text[MODEL_BAR_BYTES + 128];
	const Pxe__Machine *machine;
	size_t count = 0;

	for (size_t i = 0; (machine = model_contradicting_machine_at(model, i)) != NULL; i++) {
		const Pxe__Host *host = model_bar_finding(model, machine, reason);

		if (host == NULL)
			continue;
		if (count++ == ADMIN_UUID_HOSTS_MAX) {
			report(ctx, "more machines have contradicting identifiers; they are listed "
				    "when those above are corrected");
			return;
		}
		snprintf(text, sizeof text, "host %.63s gets no profile that erases a disk: %s",
			host->name, reason);
		report(ctx, text);
	}
}

void admin_uuid_each(
	const struct model *model, void (*tell)(void *ctx, const char *text), void *ctx)
{
	const struct tally_entry *entry;
	char text[TEXT_BYTES];
	size_t cursor = 0, told = 0;

	report_contradictions(model, tell, ctx);
	while ((entry = tally_next(&model_census(model)->common_uuid_hosts, &cursor)) != NULL) {
		snprintf(text, sizeof text,
			"host %.63s is declared by a UUID that many boards share, so it identifies no machine; set its MAC address: " REMEDY
			"pxectl host set %.63s --mac MAC",
			entry->key, entry->key);
		tell(ctx, text);
	}
	cursor = 0;
	while ((entry = tally_next(model_shared_uuids(model), &cursor)) != NULL) {
		const Pxe__Host *host = model_host_of_uuid(model, (const uint8_t *)entry->key);

		if (host == NULL || !describe_pair(model, host, text))
			continue;
		if (told++ == ADMIN_UUID_HOSTS_MAX) {
			tell(ctx, "more hosts have a UUID that two machines share; they are listed "
				  "when those above have their MAC addresses");
			return;
		}
		tell(ctx, text);
	}
}
