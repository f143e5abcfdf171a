#include "node/manage/admin/status/admin_uuid.h"

#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/state/census.h"
#include "store/model/state/machine_map.h"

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
	const struct model *model, const Pxe__Host *host, struct diag *ret_warning)
{
	const Pxe__Machine *first = find_machine(model, host, NULL);
	const Pxe__Machine *second = first != NULL ? find_machine(model, host, first) : NULL;

	if (second == NULL)
		return false;
	diag_set(ret_warning, CODE(uuid_ambiguous, host->name),
		"%s and %s both have the UUID of host %s, and get different addresses; set the host's MAC address",
		TEXT_HWADDR(first->mac.data, first->mac.len),
		TEXT_HWADDR(second->mac.data, second->mac.len), host->name);
	return true;
}

/* A flag may be outdated, so each machine is judged again. */
static void report_contradictions(
	const struct model *model, void (*report)(void *ctx, const struct diag *warning), void *ctx)
{
	char reason[MODEL_BAR_BYTES];
	struct diag diag;
	const Pxe__Machine *machine;
	size_t count = 0;

	for (size_t i = 0; (machine = model_contradicting_machine_at(model, i)) != NULL; i++) {
		const Pxe__Host *host = model_bar_finding(model, machine, reason);

		if (host == NULL)
			continue;
		if (count++ == ADMIN_UUID_HOSTS_MAX) {
			diag_set(&diag, CODE(omitted),
				"more machines have contradicting identifiers; they are listed "
				"when those above are corrected");
			report(ctx, &diag);
			return;
		}
		diag_set(&diag, ABOUT("host", host->name, CODE(barred)),
			"host %.63s gets no profile that erases a disk: %s", host->name, reason);
		report(ctx, &diag);
	}
}

void admin_uuid_each(
	const struct model *model, void (*tell)(void *ctx, const struct diag *warning), void *ctx)
{
	const struct tally_entry *entry;
	struct diag diag;
	size_t cursor = 0, told = 0;

	report_contradictions(model, tell, ctx);
	while ((entry = tally_next(&model_census(model)->common_uuid_hosts, &cursor)) != NULL) {
		diag_set(&diag, CODE(uuid_placeholder, entry->key),
			"host %.63s is declared by a UUID that many boards share, so it identifies no machine; set its MAC address",
			entry->key);
		tell(ctx, &diag);
	}
	cursor = 0;
	while ((entry = tally_next(model_shared_uuids(model), &cursor)) != NULL) {
		const Pxe__Host *host = model_host_of_uuid(model, (const uint8_t *)entry->key);

		if (host == NULL || !describe_pair(model, host, &diag))
			continue;
		if (told++ == ADMIN_UUID_HOSTS_MAX) {
			diag_set(&diag, CODE(omitted),
				"more hosts have a UUID that two machines share; they are listed "
				"when those above have their MAC addresses");
			tell(ctx, &diag);
			return;
		}
		tell(ctx, &diag);
	}
}
