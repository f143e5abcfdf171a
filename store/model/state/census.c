#include "store/model/state/census.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/once_status.h"
#include "proto/msg/rollout_names.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/variable/private_key.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/service/dns.h"
#include "store/model/state/internal.h"
#include "store/model/state/levels.h"

#include <stdlib.h>
#include <string.h>

/* ---- The hosts that name each group. Pure; derived from the records. */

struct members {
	const Pxe__Host **hosts; /* in the order of names */
	size_t count;
	char group[];
};

static void free_members(struct members *members)
{
	if (members != NULL)
		free(members->hosts);
	free(members);
}

static void group_members_fini(struct hash_table *groups)
{
	for (size_t i = 0; i < groups->node_end; i++)
		free_members(groups->nodes[i].item);
	hash_table_fini(groups);
}

static struct members *find_members(const struct hash_table *groups, const char *group)
{
	struct members *members;
	size_t cursor = 0;

	while ((members = hash_table_next(groups, hash_string(group), &cursor)) != NULL)
		if (strcmp(members->group, group) == 0)
			break;
	return members;
}

static size_t index_after(const struct members *members, const char *name)
{
	size_t low = 0, high = members->count;

	/* A state is loaded in the order of names. */
	if (high > 0 && strcmp(members->hosts[high - 1]->name, name) <= 0)
		return high;
	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (strcmp(members->hosts[middle]->name, name) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The host is borrowed. It replaces an earlier record with its name, whose removal then has no effect. */
static void group_members_add(struct hash_table *groups, const char *group, const Pxe__Host *host)
{
	struct members *members = find_members(groups, group);

	if (members == NULL) {
		members = mem_calloc(1, sizeof *members + strlen(group) + 1);
		memcpy(members->group, group, strlen(group) + 1);
		hash_table_put(groups, hash_string(group), members);
	}
	size_t at = index_after(members, host->name);

	if (at > 0 && strcmp(members->hosts[at - 1]->name, host->name) == 0)
		at--;
	else
		ARRAY_INSERT(members->hosts, members->count, at);
	members->hosts[at] = host;
}

static void group_members_remove(
	struct hash_table *groups, const char *group, const Pxe__Host *host)
{
	struct members *members = find_members(groups, group);
	const size_t at = members != NULL ? index_after(members, host->name) : 0;

	if (at == 0 || members->hosts[at - 1] != host)
		return;
	ARRAY_REMOVE(members->hosts, members->count, at - 1);
	if (members->count == 0) {
		hash_table_remove(groups, hash_string(group), members);
		free_members(members);
	}
}

const Pxe__Host *group_members_after(
	const struct hash_table *groups, const char *group, const char *name)
{
	const struct members *members = find_members(groups, group);

	if (members == NULL)
		return NULL;
	const size_t at = index_after(members, name);

	return at < members->count ? members->hosts[at] : NULL;
}

/* ---- The one-time boots that a change has disarmed or detached, by the
 * revision of that change. Pure; derived from the records, and kept in the census. */

/* A key is the record's kind, the revision, and the rest of the record's own key. */

#define PREFIX_BYTES (1 + sizeof(uint64_t))

/* Returns 0 if the record does not belong in the index. */
static uint64_t revision_of(enum record_kind kind, const void *record)
{
	const Pxe__DetachedOnce *detached = record;
	const Pxe__Once *once = record;

	if (kind == RECORD_ONCE && once->disarmed_revision == 0 && once_is_open(once) &&
		once->target != NULL)
		return once->target->replanned_revision;
	if (kind == RECORD_ONCE)
		return once->disarmed_revision;
	return kind == RECORD_DETACHED_ONCE && once_is_open(detached->once) ? detached->revision + 1
									    : 0;
}

static void note_disarmed(
	struct shelf *index, enum record_kind kind, const void *record, bool is_added)
{
	const uint64_t revision = record != NULL ? revision_of(kind, record) : 0;
	uint8_t own[RECORD_KEY_MAX], key[PREFIX_BYTES + RECORD_KEY_MAX];

	if (revision == 0)
		return;
	const size_t name_bytes = record_key_of(kind, record, own) - 1;

	memcpy(key + record_key_u64(kind, revision, key), own + 1, name_bytes);
	shelf_set_key(index, key, PREFIX_BYTES + name_bytes, is_added);
}

void model_each_disarmed(const struct model *model, enum record_kind kind, uint64_t first,
	uint64_t last, void (*visit)(void *ctx, const void *record), void *ctx)
{
	const struct shelf *index = &model->census.disarmed;
	uint8_t key[RECORD_KEY_MAX];
	size_t at = shelf_lower_bound(index, key, record_key_u64(kind, first, key));

	(void)record_key_u64(kind, last, key);
	for (; at < index->count && memcmp(index->records[at]->key, key, PREFIX_BYTES) <= 0; at++)
		visit(ctx, internal_find(model, kind, index->records[at]->key + PREFIX_BYTES,
				   index->records[at]->key_bytes - PREFIX_BYTES));
}

/* ---- The counts */

void census_fini(struct census *census)
{
	tally_fini(&census->host_profiles);
	tally_fini(&census->host_boots);
	tally_fini(&census->host_groups);
	group_members_fini(&census->group_members);
	tally_fini(&census->host_variables);
	tally_fini(&census->common_uuid_hosts);
	hash_table_fini(&census->hosts_by_label);
	hash_table_fini(&census->subnets_by_interface);
	shelf_fini(&census->disarmed);
	tally_fini(&census->open_profiles);
	tally_fini(&census->open_images);
	tally_fini(&census->suspect_profiles);
	tally_fini(&census->stalled_boots);
	tally_fini(&census->waiting_rollouts);
	tally_fini(&census->failed_first_boots);
	tally_fini(&census->unknown_results);
	*census = (struct census){0};
}

const struct census *model_census(const struct model *model)
{
	return &model->census;
}

/* ---- DNS labels */

static uint32_t census_label(const char *text, char ret_label[DNS_LABEL_MAX + 1])
{
	dns_label(text, true, ret_label);
	return (uint32_t)hash_mixed(ret_label, strlen(ret_label), 0);
}

static void census_note_label(
	struct census *census, const Pxe__Host *host, const char *text, bool is_added)
{
	char label[DNS_LABEL_MAX + 1];
	const uint32_t hash = census_label(text, label);

	if (is_added)
		hash_table_put(&census->hosts_by_label, hash, (void *)(uintptr_t)host);
	else
		hash_table_remove(&census->hosts_by_label, hash, host);
}

static bool census_has_label(const char *text, const char *wanted)
{
	char label[DNS_LABEL_MAX + 1];

	dns_label(text, true, label);
	return text[0] != '\0' && strcmp(label, wanted) == 0;
}

bool model_has_host_label(const struct model *model, const char *text)
{
	char label[DNS_LABEL_MAX + 1];
	const uint32_t hash = census_label(text, label);
	const Pxe__Host *host;
	size_t cursor = 0;

	while ((host = hash_table_next(&model->census.hosts_by_label, hash, &cursor)) != NULL)
		if (census_has_label(host->name, label) || census_has_label(host->hostname, label))
			return true;
	return false;
}

/* ---- changes */

static void census_note_arch(struct tally *boots, const Pxe__ArchProfile *entry, bool is_added)
{
	const size_t head_bytes = strlen(entry->profile) + 1, arch_bytes = strlen(entry->arch);
	char *key = mem_alloc(head_bytes + arch_bytes);

	memcpy(key, entry->profile, head_bytes);
	memcpy(key + head_bytes, entry->arch, arch_bytes);
	if (is_added)
		(void)tally_add(boots, key, head_bytes + arch_bytes);
	else
		tally_remove(boots, key, head_bytes + arch_bytes);
	free(key);
}

static void census_note_host(struct census *census, const Pxe__Host *host, bool is_added)
{
	tally_note(&census->host_profiles, host->profile, is_added);
	if (host->locked)
		census->locked_hosts =
			is_added ? census->locked_hosts + 1 : census->locked_hosts - 1;
	if (!host->ignore)
		tally_note(&census->host_boots, host->profile, is_added);
	for (size_t i = 0; i < host->n_profiles; i++) {
		tally_note(&census->host_profiles, host->profiles[i]->profile, is_added);
		if (!host->ignore)
			census_note_arch(&census->host_boots, host->profiles[i], is_added);
	}
	for (size_t i = 0; i < host->n_groups; i++) {
		tally_note(&census->host_groups, host->groups[i], is_added);
		if (is_added)
			group_members_add(&census->group_members, host->groups[i], host);
		else
			group_members_remove(&census->group_members, host->groups[i], host);
	}
	for (size_t i = 0; i < host->n_vars; i++)
		tally_note(&census->host_variables, host->vars[i]->name, is_added);
	if (host->n_mac == 0 && host->uuid.len == 16 && msg_uuid_is_common(host->uuid.data))
		tally_note(&census->common_uuid_hosts, host->name, is_added);
	/* The host may be in the table twice; both entries always come and go together. */
	census_note_label(census, host, host->name, is_added);
	if (host->hostname[0] != '\0')
		census_note_label(census, host, host->hostname, is_added);
}

static void census_note_number(struct tally *tally, uint64_t number, bool is_added)
{
	if (is_added)
		(void)tally_add(tally, &number, sizeof number);
	else
		tally_remove(tally, &number, sizeof number);
}

static void census_note_rollout_host(
	struct census *census, const Pxe__RolloutHost *host, bool is_added)
{
	if (host->state == ROLLOUT_HOST(DONE) && once_first_boot_failed(host->boot))
		census_note_number(&census->failed_first_boots, host->number, is_added);
	else if (host->state == ROLLOUT_HOST(DONE) && once_lacks_result(host->boot))
		census_note_number(&census->unknown_results, host->number, is_added);
}

static void census_note_rollout(struct census *census, const Pxe__Rollout *rollout, bool is_added)
{
	if (rollout_is_open(rollout) && rollout->waiting > 0)
		census_note_number(&census->waiting_rollouts, rollout->number, is_added);
}

void census_count_boot(struct census_boots *boots, const Pxe__Once *once, bool is_added)
{
	const Pxe__OncePhase phase = once_shown_phase(once);
	const Pxe__OnceState state =
		once_state_of_phase(once_first_boot_failed(once) ? ONCE_PHASE(FAILED) : phase);
	const uint64_t change = is_added ? 1 : UINT64_MAX;

	if ((unsigned)phase < ONCE_PHASES)
		boots->phases[phase] += change;
	if (once_is_installation(once) && phase != ONCE_PHASE(NOT_ARMED) &&
		!(phase == ONCE_PHASE(CANCELLED) && once_stop_cause(once) == ONCE_STOP(CANCEL)))
		boots->installations[state] += change;
}

static void census_note_once(struct census *census, const Pxe__Once *once, bool is_added)
{
	if (once_is_open(once)) {
		tally_note(&census->open_profiles, once->profile, is_added);
		tally_note(&census->open_images, once->image, is_added);
	}
	if (once_is_under_way(once) && strcmp(once_last_try(once).profile, once->profile) != 0)
		tally_note(&census->open_profiles, once_last_try(once).profile, is_added);
	census_count_boot(&census->boots, once, is_added);
	if (once_status(once) == ONCE_STATUS(STALLED))
		census_note_number(&census->stalled_boots, once->rollout, is_added);
}

static void census_note_subnet(struct census *census, const Pxe__Subnet *subnet, bool is_added)
{
	const uint32_t hash = hash_string(subnet->interface);

	if (subnet->interface[0] == '\0')
		return;
	if (is_added)
		hash_table_put(&census->subnets_by_interface, hash, (void *)(uintptr_t)subnet);
	else
		hash_table_remove(&census->subnets_by_interface, hash, subnet);
}

static void census_note_profile(struct census *census, const Pxe__Profile *profile, bool is_added)
{
	if (erases_of(profile, NULL).erases == ERASES(YES))
		tally_note(&census->suspect_profiles, profile->name, is_added);
}

static void census_note_machine(struct census *census, const Pxe__Machine *machine, bool is_added)
{
	if (!machine->has_arch)
		return;
	size_t *count = dhcp4_arch_is_http((uint16_t)machine->arch) ? &census->http_machines
								    : &census->tftp_machines;

	*count = is_added ? *count + 1 : *count - 1;
}

static bool census_has_variables(enum record_kind kind)
{
	return kind == RECORD_HOST || kind == RECORD_GROUP || kind == RECORD_SUBNET ||
	       kind == RECORD_PROFILE || kind == RECORD_SETTINGS;
}

static void census_note(
	struct census *census, enum record_kind kind, const void *record, bool is_added)
{
	if (record == NULL)
		return;
	if (census_has_variables(kind) && private_key_find(record) != NULL)
		census->private_keys =
			is_added ? census->private_keys + 1 : census->private_keys - 1;
	if (kind == RECORD_HOST)
		census_note_host(census, record, is_added);
	else if (kind == RECORD_SUBNET)
		census_note_subnet(census, record, is_added);
	else if (kind == RECORD_MACHINE)
		census_note_machine(census, record, is_added);
	else if (kind == RECORD_ONCE)
		census_note_once(census, record, is_added);
	else if (kind == RECORD_ROLLOUT)
		census_note_rollout(census, record, is_added);
	else if (kind == RECORD_ROLLOUT_HOST)
		census_note_rollout_host(census, record, is_added);
	else if (kind == RECORD_PROFILE)
		census_note_profile(census, record, is_added);
}

void census_on_record(struct census *census, enum record_kind kind, const ProtobufCMessage *old,
	const ProtobufCMessage *now)
{
	census_note(census, kind, now, true);
	census_note(census, kind, old, false);
	note_disarmed(&census->disarmed, kind, old, false);
	note_disarmed(&census->disarmed, kind, now, true);
}
