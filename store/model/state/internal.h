/* store/model/state/internal.h: what the files of the model share: the state itself, the command being
 * applied, small facts. Pure. */
#ifndef STORE_MODEL_STATE_INTERNAL_H
#define STORE_MODEL_STATE_INTERNAL_H

#include "proto/base/hash_table.h"
#include "proto/codec/refusal.h"
#include "proto/diag/diag.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "store/model/model.h"
#include "store/model/state/agreement.h"
#include "store/model/state/census.h"
#include "store/model/state/digest.h"
#include "store/model/state/group_index.h"
#include "store/model/state/lease_table.h"
#include "store/model/state/machine_map.h"
#include "store/model/state/pool_map.h"
#include "store/model/state/real_time.h"
#include "store/model/state/recent.h"
#include "store/model/state/record.h"
#include "store/model/state/reserve_map.h"
#include "store/model/state/shelf.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define INTERNAL_DECLINE_S 600 /* what a setting of 0 means */

/* Short names for what nearly every command uses. */
#define OK        PXE__VERDICT__VERDICT_OK
#define INVALID   PXE__VERDICT__VERDICT_INVALID
#define CONFLICT  PXE__VERDICT__VERDICT_CONFLICT
#define NOT_FOUND PXE__VERDICT__VERDICT_NOT_FOUND
#define DENIED    PXE__VERDICT__VERDICT_DENIED
#define OFFERED   PXE__LEASE_STATE__LEASE_OFFERED
#define BOUND     PXE__LEASE_STATE__LEASE_BOUND

/* Pools are derived. Records of leases are in `leases` or `ended`, all others on the shelf of their kind.
 * Nothing may point into the struct itself: model_swap() moves it. */
struct model {
	struct shelf shelf[RECORD_KINDS];
	struct lease_table leases;
	struct ended ended;
	struct pool_map pools;
	struct reserve_map reserves;
	struct machine_map machines;
	struct shelf secrets_by_generation; /* keys only: see lookup_secret.h */
	struct group_index groups;
	struct census census;
	struct recent recent;
	struct hash_table hosts_by_folded_name; /* Pxe__Host, by its name in any letter case */
	struct hash_table hosts_by_bmc;         /* Pxe__Host: see lookup_bmc.h */
	struct digest digest;                   /* not of all records: see model_digest() */
	uint64_t record_bytes;                  /* keys and values of the records in `digest` */
	bool skips_digest;                      /* see model_new_for_trial() */
	/* What the Clock record holds. */
	uint64_t stamp_ms, revision, serial, settled_ms, settle_after_ms, unknown_until_ms;
	uint64_t merge_conflicts, kept_ms, mclt_was_ms, place_serial, restored_ms, serials_lost_ms;
	uint64_t last_rollout;
	struct real_time real_time;
	struct agreement agreement;
	uint32_t mclt_was_s;
	uint32_t level; /* as in Clock.level */
	/* Remembered requests: the one with `number` is at request_ring[number %
	 * MODEL_REQUESTS_MAX]. */
	const Pxe__RequestOutcome *request_ring[MODEL_REQUESTS_MAX];
	/* At the same place: why it was refused, where the state does not hold that. */
	struct model_result *request_results[MODEL_REQUESTS_MAX];
	uint64_t request_next; /* number of the next one */
	struct undo *undo;     /* NULL, or what is to hear of each change of a record */
	uint8_t *packed;       /* scratch for packing */
	size_t packed_capacity;
};

/* A one-time boot that a rollout has armed. */
struct changed_boot {
	uint64_t rollout;
	uint32_t position;
	char host[MODEL_NAME_MAX + 1];
};

/* One command being applied. */
struct apply {
	struct model *model;
	const struct model_sink *sink;
	const Pxe__Command *command;
	struct model_result *result;
	uint64_t now_ms;
	bool in_set;               /* of a ChangeSet: what else it brings is looked at afterwards */
	bool is_preview;           /* of an Offer, which must not change the model */
	struct put_choice *choice; /* of addresses for hosts; NULL until there is one */
	struct model_trial *trial; /* NULL in a commit */
	/* Those that the command has replaced or removed, for rollout_follow(). */
	struct changed_boot *changed_boots;
	size_t changed_boot_count;
};

/* Write result->detail and return the verdict. Text from outside may be printed only after it was
 * checked. */
Pxe__Verdict internal_refuse(struct apply *a, Pxe__Verdict verdict, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same with a specific code. */
Pxe__Verdict internal_refuse_as(struct apply *a, Pxe__Verdict verdict, struct diag_advice advice,
	const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Returns the record of the address, which may be an ended lease, or NULL. */
static inline struct lease_record *internal_lease_at(const struct model *model, ipaddr ip)
{
	struct lease_record *record = lease_table_find(&model->leases, ip);
	return record != NULL ? record : lease_table_find(&model->ended.table, ip);
}

/* Returns true if the record promises its address to a client, or has done so. */
static inline bool internal_lease_binds(const struct lease_record *record)
{
	if (record->state == OFFERED)
		return record->since_ms != 0 || record->released_ms != 0 || record->is_returning;
	return record->state == BOUND || record->promised_ms != 0;
}

/* Returns true if an isolated server may be extending the lease without a limit [R11]. */
static inline bool internal_lease_is_shared(
	const struct model *model, const struct lease_record *record)
{
	return internal_lease_binds(record) &&
	       agreement_is_shared(&model->agreement, record->tenure_ms);
}

/* Lease.tenure_ms for a lease that replaces `old`, which may be NULL. Every server that shares the old
 * one must share the new one. */
static inline uint64_t internal_lease_tenure_ms(
	const struct model *model, const struct lease_record *old, uint64_t now_ms)
{
	if (old != NULL && internal_lease_is_shared(model, old))
		return old->tenure_ms;
	return agreement_has_absent(&model->agreement) ? now_ms : 0;
}

/* Returns true if another client may get the record's address at now_ms [R4] [R11]. After a recovery,
 * a retained address may have passed to a client that is still renewing it. */
static inline bool internal_lease_has_ended(
	const struct model *model, const struct lease_record *record, uint64_t now_ms)
{
	if (ended_is_record(record))
		return !ended_is_retained(record) || now_ms < model->unknown_until_ms;
	return record->free_at_ms <= now_ms && !internal_lease_is_shared(model, record);
}

/* How long that is away. A lease that only waits for the agreement of the servers has a second left. */
static inline uint64_t internal_lease_left_ms(const struct lease_record *record, uint64_t now_ms)
{
	return !ended_is_record(record) && record->free_at_ms > now_ms ? record->free_at_ms - now_ms
								       : 1000;
}

static inline uint64_t internal_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t internal_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* a + b, at most UINT64_MAX. */
static inline uint64_t internal_after(uint64_t a, uint64_t b)
{
	return b > UINT64_MAX - a ? UINT64_MAX : a + b;
}

static inline bool internal_same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static inline bool internal_has_bytes(
	const ProtobufCBinaryData *list, size_t count, ProtobufCBinaryData bytes)
{
	for (size_t i = 0; i < count; i++)
		if (internal_same_bytes(list[i], bytes))
			return true;
	return false;
}

/* The message of the record at this index of its kind, in key order; NULL after the last one. */
static inline const void *internal_at(
	const struct model *model, enum record_kind kind, size_t index)
{
	return index < model->shelf[kind].count ? shelf_message_at(&model->shelf[kind], index)
						: NULL;
}

/* The message of a record, or NULL. `name` is its key without the byte of the kind. */
const void *internal_find(
	const struct model *model, enum record_kind kind, const void *name, size_t name_bytes);
/* The index of the first record whose name is not below `name`. */
size_t internal_index_of(const struct model *model, enum record_kind kind, const char *name);
/* The stored message that has the same key as this one, or NULL. */
const void *internal_find_same(
	const struct model *model, enum record_kind kind, const ProtobufCMessage *message);
void internal_subnet_range(const Pxe__Subnet *subnet, ipaddr *ret_first, ipaddr *ret_last);
/* The address is in a subnet, and not in this one. */
bool internal_is_elsewhere(const struct model *model, ipaddr ip, const Pxe__Subnet *subnet);
/* Addresses that no client gets from a pool: network and broadcast address, gateway, the cluster's
 * and its members' own, and .0 and .255 inside a subnet larger than a /24 (FIELD 20, 45c). */
bool internal_never_leased(const struct model *model, const Pxe__Subnet *subnet, ipaddr ip);
/* Of these, the ones that have an owner; says whose it is in static text, NULL: nobody's. */
const char *internal_ip_of_cluster(const struct model *model, const Pxe__Subnet *subnet, ipaddr ip);
/* The same, but of those that no host can reserve either: a gateway's can be. */
const char *internal_why_not_reserved(
	const struct model *model, const Pxe__Subnet *subnet, ipaddr ip);
/* Is it the address of a node whose server is not this host? The host then must not get it, although
 * it may have reserved it before the node moved to other hardware [P1]. */
bool internal_is_other_server(const struct model *model, const Pxe__Host *host, ipaddr ip);
bool internal_is_gateway(const Pxe__Subnet *subnet, ipaddr ip);
/* As internal_ip_of_cluster(), of the first of all such addresses of which `is_it` says true. */
const char *internal_find_ip_of_cluster(const struct model *model, const Pxe__Subnet *subnet,
	bool (*is_it)(void *ctx, ipaddr ip), void *ctx);
/* lookup.c. Put the lease as it is stored. */
void internal_visit_lease(struct lease_record *record, const struct model_sink *visitor);
/* The record of the reservation of this address, NULL: none. */
const struct shelf_record *internal_reservation(const struct model *model, ipaddr ip);
/* False if no host reserves an address from first to last, other than in another subnet. */
bool internal_has_reservation(
	const struct model *model, const Pxe__Subnet *subnet, ipaddr first, ipaddr last);

/* The hash of a name in hosts_by_folded_name. */
uint32_t internal_folded_hash(const char *name);
/* The host that an index record of this kind names; NULL: none. */
const Pxe__Host *internal_host_by(
	const struct model *model, enum record_kind kind, ProtobufCBinaryData identity);
/* The addresses that a host reserves, `ip` first: how many places, and each; some may be empty. */
static inline size_t internal_host_ips(const Pxe__Host *host)
{
	return 1 + host->n_more_ip;
}

static inline ProtobufCBinaryData internal_host_ip(const Pxe__Host *host, size_t index)
{
	return index == 0 ? host->ip : host->more_ip[index - 1];
}

/* The address that the host reserves between first and last; 0: none. */
ipaddr internal_host_ip_in(const Pxe__Host *host, ipaddr first, ipaddr last);

/* levels.c. May a machine lease from the pool, as far as its groups go? */
bool internal_pool_admits(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const Pxe__Pool *pool);
/* Members that vote, or are about to. */
size_t internal_voters(const struct model *model);
/* What a lease records of its client. Borrows from the record. */
Pxe__ClientInfo internal_client_of_lease(const struct lease_record *record);
/* The host that the machine of a lease is declared as; NULL: none. */
const Pxe__Host *internal_machine_of_lease(
	const struct model *model, const struct lease_record *record);
/* What says that the machine is never answered: "host" or "group", and its name; NULL: nothing. */
const char *internal_ignored_by(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const char **ret_name);
/* False if the subnet itself says that another server assigns its addresses. */
bool internal_subnet_leases(const Pxe__Subnet *subnet);
bool internal_pool_excludes(const Pxe__Pool *pool, ipaddr ip);

void internal_lease_copy(const struct lease_record *record, struct lease *ret_lease);
/* The client's lease of a subnet that was granted last, declined ones left out; NULL: none. */
struct lease_record *internal_lease_of_client(const struct lease_table *table, const char *subnet,
	const uint8_t *client, size_t client_bytes);

bool lease_is_client(const struct lease_record *record, ProtobufCBinaryData client);
/* The lease is this client's, or that of the machine that the client belongs to by a host's
 * hardware addresses. An IPv6 lease is one client's alone: on a second port of the machine the address
 * would fail duplicate address detection. */
bool internal_lease_is_of(
	const struct model *model, const struct lease_record *record, struct model_client client);
/* Whether a client may get an address, as far as its holds go: every machine that it was fixed to
 * lately is this one. */
bool internal_hold_admits(const struct model *model, ipaddr ip, const Pxe__ClientInfo *who);
/* From then on a member that was switched off before now_ms has no lease of its own running. */
uint64_t internal_off_at_ms(const struct model *model, uint64_t now_ms);

/* The commands, by file. Each returns the verdict; on a refusal nothing has changed. */
Pxe__Verdict apply_lease_offer(struct apply *a, const Pxe__Offer *offer);
Pxe__Verdict apply_lease_bind(struct apply *a, const Pxe__Bind *bind);
Pxe__Verdict apply_lease_release(struct apply *a, const Pxe__Release *release);
Pxe__Verdict apply_lease_decline(struct apply *a, const Pxe__Decline *decline);
Pxe__Verdict apply_lease_import(struct apply *a, const Pxe__LeaseImport *import);
Pxe__Verdict apply_lease_sweep(struct apply *a, const Pxe__Sweep *sweep);
Pxe__Verdict apply_put(struct apply *a, const Pxe__Put *put);
Pxe__Verdict apply_delete(struct apply *a, const Pxe__Delete *remove);
Pxe__Verdict apply_set(struct apply *a, const Pxe__ChangeSet *set);
/* Applies a->command, which is a well-formed Put, Delete or ChangeSet, and reverts it if it breaks one
 * of the rules of lock_guard.c. A trial only gets the refusals (trial.h). */
Pxe__Verdict lock_guard_apply(struct apply *a);
Pxe__Verdict apply_rename(struct apply *a, const Pxe__HostRename *rename);
Pxe__Verdict apply_image_stage(struct apply *a, const Pxe__ImageStage *stage);
Pxe__Verdict apply_image_held(struct apply *a, const Pxe__ImageHeld *held);
Pxe__Verdict apply_image_publish(struct apply *a, const Pxe__ImagePublish *publish);
/* Makes the staged version the current one, however many nodes have it. */
void apply_image_publish_staged(struct apply *a, const Pxe__Image *image);
Pxe__Verdict apply_image_tag(struct apply *a, const Pxe__ImageTag *tag);
/* A member came, left, or is leaving: drop it from the holders if it is gone, and publish what all
 * others hold. */
void apply_image_on_members(struct apply *a, uint64_t gone);
/* image_keep.c. Who names this version itself, besides the image: "profile" or "the boot of host",
 * and its name; NULL: nobody. */
const char *internal_image_user(const struct model *model, const Pxe__Image *image,
	ProtobufCBinaryData digest, const char **ret_name);
/* The published version that NAME, NAME@prev or NAME@DIGITS means now; NULL: none. */
const Pxe__ImageVersion *internal_image_version_of(
	const struct model *model, const char *reference);
/* The image has changed: mark the versions that were replaced, drop those that are not to stay. */
void internal_image_tidy(struct apply *a, const Pxe__Image *image);
/* Machines read from the published versions of this digest. */
void internal_image_was_read(struct apply *a, ProtobufCBinaryData digest);
/* Replaced versions whose time is over go, at most `max`; returns how many it looked at. */
uint32_t apply_image_sweep(struct apply *a, uint32_t max);
bool apply_image_sweep_due(const struct model *model, uint64_t now_ms);
/* The next boot of a host, once. */
Pxe__Verdict apply_boot_once(struct apply *a, const Pxe__BootOnce *once);
Pxe__Verdict apply_boot_cancel(struct apply *a, const Pxe__BootCancel *cancel);
/* CONFLICT: not this boot's. The one refusal that may change the record: what came back too often
 * has failed. */
Pxe__Verdict apply_boot_claim(struct apply *a, const Pxe__BootClaim *claim);
Pxe__Verdict apply_boot_end(struct apply *a, const Pxe__BootEnd *end);
Pxe__Verdict apply_boot_give(struct apply *a, const Pxe__BootGive *give);
Pxe__Verdict apply_boot_permit(struct apply *a, const Pxe__BootPermit *permit);
Pxe__Verdict apply_host_power(struct apply *a, const Pxe__HostPower *power);
/* Is the profile that of a boot that is armed or under way? */
bool apply_boot_uses(const struct model *model, const char *profile, const char **ret_host);
/* The cluster goes on from an older state: what was armed may have booted since, and does not once
 * more. */
void apply_boot_on_recover(struct apply *a);
void apply_boot_on_take_over(struct apply *a, bool may_be_old);
Pxe__Verdict apply_seen(struct apply *a, const Pxe__Seen *seen);
Pxe__Verdict apply_seen_identify(struct apply *a, const Pxe__Identify *sent);
Pxe__Verdict apply_hardware(struct apply *a, const Pxe__HardwareReport *report);
/* The inventories of its MAC addresses count as unrequested from now on, so a new report replaces them. */
void apply_hardware_on_host_removed(struct apply *a, const Pxe__Host *host);
Pxe__Verdict apply_place_move(struct apply *a, const Pxe__PlaceMove *move);
Pxe__Verdict apply_place_taken(struct apply *a, const Pxe__PlaceTaken *taken);
/* A record for each service address of the settings, and no other. Writes the clock. */
void internal_place_on_settings(struct apply *a, const Pxe__Settings *settings);
/* The member was dropped: its addresses are nobody's. Writes the clock if there were any. */
void internal_place_on_member_gone(struct apply *a, uint64_t id);
/* machine_map.c. By hardware address or UUID. */
bool internal_machine_is_declared(const struct model *model, const Pxe__Machine *machine);
Pxe__Verdict apply_member_join(struct apply *a, const Pxe__MemberJoin *join);
Pxe__Verdict apply_member_update(struct apply *a, const Pxe__MemberUpdate *update);
Pxe__Verdict apply_member_remove(struct apply *a, const Pxe__MemberRemove *remove);
Pxe__Verdict apply_member_gone(struct apply *a, const Pxe__MemberGone *gone);
Pxe__Verdict apply_member_set(struct apply *a, const Pxe__MemberSet *set);
Pxe__Verdict apply_take_over(struct apply *a, const Pxe__TakeOver *take_over);
Pxe__Verdict apply_journal_lost(struct apply *a);
Pxe__Verdict apply_recover(struct apply *a, const Pxe__Recover *recover);
/* put_cluster.c. Part of Recover. */
void apply_keys_on_loss(struct apply *a);
/* apply_vault.c */
Pxe__Verdict apply_vault_key(struct apply *a, const Pxe__VaultKey *key);
Pxe__Verdict apply_vault_share(struct apply *a, const Pxe__VaultShare *share);
Pxe__Verdict apply_secret_put(struct apply *a, const Pxe__SecretPut *put);
Pxe__Verdict apply_secret_remove(struct apply *a, const Pxe__SecretRemove *remove);
/* Move the host's own template secrets to another host name; NULL: remove them. */
void apply_secret_move_host(struct apply *a, const char *host, const char *new_host);
/* apply_api_key.c */
Pxe__Verdict apply_api_key_change(struct apply *a, const Pxe__ApiKeyChange *change);
Pxe__Verdict apply_api_key_end(struct apply *a, const Pxe__ApiKeyEnd *end);
/* A member that knows the key is none any more. */
void apply_api_key_on_removal(struct apply *a);
/* The state came from a backup, and has another key. */
void apply_api_key_on_restore(struct apply *a);
/* state_level.c */
Pxe__Verdict apply_level_raise(struct apply *a, const Pxe__LevelRaise *raise);
Pxe__Verdict apply_reserve_give(struct apply *a, const Pxe__ReserveGive *give);
Pxe__Verdict apply_reserve_return(struct apply *a, const Pxe__ReserveReturn *given);
/* Asks the owner to return a remembered address of the block. */
void apply_reserve_recall(struct apply *a, const Pxe__Block *block, ipaddr ip);
/* Take addresses out of a block. */
void apply_reserve_clear(struct apply *a, const Pxe__Block *block, uint64_t mask);
/* The owner was removed by force: its blocks are free from free_at_ms on. */
void apply_reserve_orphan(struct apply *a, uint64_t owner, uint64_t free_at_ms);
/* Blocks of members that are gone are free at once. */
void apply_reserve_known(struct apply *a);
/* Remove all blocks, whoever owns them. */
void apply_reserve_drop_all(struct apply *a);
/* Remove blocks whose time has come, at most `max`; returns how many. */
uint32_t apply_reserve_sweep(struct apply *a, uint32_t max);
bool apply_reserve_sweep_due(const struct model *model, uint64_t now_ms);
Pxe__Verdict apply_merge(struct apply *a, const Pxe__Merge *merge);
/* apply_ended.c */
Pxe__Verdict apply_agree(struct apply *a, const Pxe__Agree *agree);
/* Returns the lease that expired first, if it is due for apply_ended_retire(); otherwise NULL. */
struct lease_record *apply_ended_next(const struct model *model, uint64_t now_ms);
/* Makes an ended lease of an expired one, or removes it. */
void apply_ended_retire(struct apply *a, struct lease_record *record);
/* Returns the remembered lease that is to be forgotten, because there are too many; otherwise NULL. */
struct lease_record *apply_ended_excess(const struct model *model);
Pxe__Verdict apply_known(struct apply *a, const Pxe__LeasesKnown *known);
/* apply_time.c */
Pxe__Verdict apply_time_correct(struct apply *a, const Pxe__TimeCorrect *correct);

/* ---- apply_serial.c: see lookup_serial.h */
Pxe__Verdict apply_serials_known(struct apply *a, const Pxe__SerialsKnown *known);
/* Puts all serials in doubt. The caller writes the Clock record. */
void apply_serial_on_loss(struct apply *a);
void apply_serial_on_stated(struct apply *a, const Pxe__BootOnce *once);
bool apply_serial_check_file(struct apply *a, const char *file);
/* Before the level is raised to STATE_LEVEL_SERIAL_SOURCES. */
void apply_serial_on_raise(struct apply *a);
/* A BootCancel with a serial. */
Pxe__Verdict apply_serial_cancel(struct apply *a, const Pxe__BootCancel *cancel);
/* `name` NULL: the host is removed. */
void apply_serial_move_host(struct apply *a, const char *host, const char *name);
Pxe__Verdict apply_settle(struct apply *a, const Pxe__Settle *settle);
/* The address stops being fixed to the host's machine as it is declared now; NULL: to nobody. */
void apply_settle_hold(struct apply *a, ProtobufCBinaryData ip, const Pxe__Host *host);
/* Make room for one more lease if what ended long ago can go; false: the table is full. */
bool apply_lease_make_room(struct apply *a);
/* The same for a derived address of an undeclared machine. No pool bounds their number, so they
 * leave a tenth of the table to all other leases. */
bool apply_lease_make_room_derived(struct apply *a);
/* The address goes into quarantine; a promise to the client that had it stands [P1]. */
struct lease_record *apply_lease_quarantine(
	struct apply *a, ipaddr ip, const char *subnet, const struct lease_record *old);

/* dedup.c. Whether this (origin, incarnation, seq) was applied before, or can no longer be told; if
 * not, remember it. */
bool dedup_is_repeat(struct apply *a);
/* If the command's request was answered before, give that answer in a->result. */
bool dedup_answer(struct apply *a);
/* Remember the answer in a->result under the command's request_id. */
void dedup_remember(struct apply *a);
/* Add an entry to the audit log for a command that no operator has requested. */
void dedup_audit(struct apply *a, const Pxe__Asker *asker);

#endif
