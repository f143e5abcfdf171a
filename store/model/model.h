/* store/model/model.h: the state that all nodes agree on, and the only way it changes.
 *
 * Pure: no clock, I/O or randomness. Time enters as the stamp of the batch being applied (cluster
 * time, milliseconds since 1970), so that every node that applies the same log holds byte-identical
 * records. model_apply() is total: each command, however wrong, has a verdict, the same on every
 * node. The model owns its heap memory; running out of it ends the process.
 *
 * The state is a set of records: key bytes -> value bytes. Keys begin with a byte of enum
 * record_kind (record.h), values are the protobuf messages of proto/msg/records.proto. Each change
 * of a record is given to the sink, in order, so the host writes to disk exactly what the model
 * holds; model_load() reads it back; the digest covers exactly these bytes.
 */
#ifndef STORE_MODEL_MODEL_H
#define STORE_MODEL_MODEL_H

#include "proto/base/ip.h"
#include "proto/msg/command.pb-c.h"
#include "proto/msg/records.pb-c.h"
#include "proto/msg/refusal.pb-c.h"
#include "proto/rule/field/rule.h"
#include "store/model/state_level.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes of a client identity: hardware type, then the hardware address. */
#define MODEL_CLIENT_MAX 32
/* Instead of the hardware type: the client identifier follows (Subnet.identify), of so many bytes
 * at least. */
#define MODEL_BY_CLIENT_ID        0xff
#define MODEL_CLIENT_ID_LEAST     2
#define MODEL_NAME_MAX            RULE_NAME_MAX
#define MODEL_LEASES_MAX          RULE_LEASES_MAX
#define MODEL_HOSTS_MAX           RULE_HOSTS_MAX
#define MODEL_MEMBERS_MAX         15
#define MODEL_SERVICE_MAX         RULE_SERVICE_MAX
#define MODEL_REPLACED_MAX        8 /* versions of an image that stay although nothing names them */
#define MODEL_SET_MAX             2048 /* changes that are judged together */
#define MODEL_WINDOW              1024 /* outstanding proposals of one node (ProposerWindow) */
#define MODEL_REQUESTS_MAX        4096 /* operator requests remembered */
#define MODEL_SUBNETS_MAX         RULE_SUBNETS_MAX
#define MODEL_POOLS_MAX           RULE_POOLS_MAX
#define MODEL_POOL_ADDRESSES_MAX  RULE_POOL_ADDRESSES_MAX
#define MODEL_POOLS_ADDRESSES_MAX RULE_POOLS_ADDRESSES_MAX
#define MODEL_PROFILES_MAX        RULE_PROFILES_MAX
#define MODEL_IMAGES_MAX          1024
#define MODEL_OPERATORS_MAX       256
#define MODEL_TOKENS_MAX          256
#define MODEL_MACHINES_MAX        10000 /* unknown ones that were seen */
#define MODEL_SECRETS_MAX         1100  /* besides BMC logins */
#define MODEL_SECRET_BYTES_MAX    4096  /* of one, in clear */
#define MODEL_SECRET_NAME_MAX     127
#define MODEL_API_KEYS_MAX        16 /* the API's key, and those of before that are still good */
#define MODEL_SECRET_SEAL_BYTES   40 /* that its box is longer: a nonce, and a tag */
/* ... and for so long: a machine that boots, or installs itself, goes on with the version that it
 * began with. */
#define MODEL_REPLACED_MS (UINT64_C(4) * 3600 * 1000)
/* ... and since it was last read from by NFS: a machine whose root it is reads on for as long as it
 * runs, and may rest for days. */
#define MODEL_READ_MS  (UINT64_C(7) * 24 * 3600 * 1000)
#define MODEL_READ_MAX 32 /* such versions of an image; anybody can read */
/* Bytes of who asked for a change, and from where; of what it was. */
#define MODEL_ASKER_MAX 64
#define MODEL_ASKED_MAX 200
/* Bytes of one old or new value, and of all of one request: each counts its texts and an overhead. */
#define MODEL_CHANGED_VALUE_MAX     1000
#define MODEL_CHANGES_BYTES_MAX     8192
#define MODEL_CHANGE_OVERHEAD_BYTES 16
/* A BOOTP client never asks again (RFC 1534): 100 years. */
#define MODEL_BOOTP_MS    UINT64_C(3155760000000)
#define MODEL_MAX_SKEW_MS 2000 /* by how much members' clocks may differ [P1] */
#define MODEL_BLOCK_IPS   64   /* addresses of a block's window: a bit of its mask each */
#define MODEL_ROUND_MS    1000 /* a lease's end, as its client was told it, may be so much later */
/* A RELEASE that took longer from its arrival to the log is refused. */
#define MODEL_RELEASE_MS 1000
/* A node remembers for so long what it acknowledged without the log, unless its process ends [R9].
 */
#define MODEL_LIFE_MS 4000
/* An address that was bound rests so long after its last promise [R9]. */
#define MODEL_REST_MS (MODEL_MAX_SKEW_MS + 1000)

struct model;
struct model_client; /* state/host_of.h */

/* The facts of one lease that the engines need, copied out. ip in host byte order. */
struct lease {
	ipaddr ip;
	Pxe__LeaseState state; /* as stored; ask lease_state_at() for what it is now */
	uint64_t expires_ms, promised_ms, started_ms, since_ms;
	uint64_t released_ms; /* Lease.released_ms: who knows of it extends the lease no more */
	uint64_t tenure_ms;
	bool is_returning;
	uint8_t client[MODEL_CLIENT_MAX];
	uint8_t client_len;
	uint8_t mac[16];
	uint8_t mac_len;
	char subnet[MODEL_NAME_MAX + 1];
	char hostname[MODEL_NAME_MAX + 1];
};

/* The state at `now_ms`: an OFFER that ran out is FREE, a lease that ran out is in GRACE until
 * promised_ms + MODEL_MAX_SKEW_MS, then FREE [R4]. An OFFER to a client whose lease of the address
 * was in GRACE falls back to that GRACE (since_ms is not 0), and so does a firm offer [R10]. */
Pxe__LeaseState lease_state_at(const struct lease *lease, uint64_t now_ms);
/* The same, except that a lease that a server may be extending stays in GRACE until it is swept [R11]. */
Pxe__LeaseState model_lease_state(
	const struct model *model, const struct lease *lease, uint64_t now_ms);
/* With two voters, one failure ends the quorum, so each offer carries a promise [R10]. */
bool model_offers_are_firm(const struct model *model);
/* May an isolated node with this state lease the address to its client, up to promised_ms [R3]? */
bool model_lease_is_extendable(const struct model *model, const struct lease *lease);

/* Receives every record that changes. Bytes are borrowed for the call. */
struct model_sink {
	void *ctx;
	void (*put)(void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value,
		size_t value_bytes);
	void (*remove)(void *ctx, const uint8_t *key, size_t key_bytes);
};

/* What is known of a refusal besides its text (refusal.proto). It is not part of the state. */
struct model_refusal {
	Pxe__RefusalCause cause;
	Pxe__ObjectKind kind;
	char name[RULE_NAME_MAX + 1];
	const char *field; /* a literal; NULL: none is known */
	const char *code;  /* likewise; NULL: a general one applies */
	size_t fact_bytes; /* of the text, which continues with the remedy; 0: it is all fact */
	uint32_t index;    /* the item of the field, if that is a list */
};

struct model_result {
	Pxe__Verdict verdict;
	struct lease lease; /* OFFER, BIND: the lease as it is now, on VERDICT_OK */
	uint64_t revision;  /* configuration revision after the command */
	uint64_t id;        /* MEMBER_JOIN: the member id given */
	bool was_known;     /* the outcome of an earlier command with the same request id */
	/* LEASE_IMPORT of several: a bit for each that was not taken (model_import_refused()). */
	uint8_t refused[RULE_IMPORT_MAX / 8];
	unsigned conflicts; /* MERGE: entries whose address is another client's [R6]: a bug. The
			     * verdict is OK all the same; VERDICT_STALE if every entry was stale */
	char detail[240];   /* for a person: what was wrong and what to do; "" on success, but for
			     * OFFER and BIND that gave less than was due (reservation taken by
			     * another, lease not renewed) */
	struct model_refusal refusal;
};

struct model *model_new(void);
struct model *model_new_for_trial(void); /* keeps no digest, because no node compares it */
void model_free(struct model *model);
/* The same, for one who has no time for all: `max` leases with each call. True: it is freed. Until
 * then nothing else may be done with it but model_free(). */
bool model_free_some(struct model *model, size_t max);
/* Each has what the other had. */
void model_swap(struct model *a, struct model *b);

/* Load one stored record (any order); -EBADMSG if it is not one of ours. */
int model_load(struct model *model, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes);
/* Drop everything. */
void model_clear(struct model *model);
/* The records of a new cluster: settings and its first member (id 1); level as in state_level.h. */
void model_bootstrap(struct model *model, const Pxe__Settings *settings, const Pxe__Member *first,
	uint32_t level, uint64_t stamp_ms, const struct model_sink *sink);

/* After a Recover whose log ended with entries that nobody knows to be committed: what they say,
 * and `known` (the state before them) does not, gives nobody an address before
 * model_unknown_until_ms(). Outside of the log: for a state that all members take as it is then. */
void model_doubt(struct model *model, const struct model *known, const struct model_sink *sink);

/* Begin a batch: moves the model's time to stamp_ms (kept as it is if that is lower). */
void model_begin(struct model *model, uint64_t stamp_ms, const struct model_sink *sink);
void model_apply(struct model *model, const Pxe__Command *command, const struct model_sink *sink,
	struct model_result *ret_result);

/* Can the command be packed and read again? What came in a form that only looks like a message (a
 * field whose number is 0) cannot, and must not get into a batch with others. Commands about
 * leases, which nodes make themselves, are taken to be sound. */
bool model_command_is_sound(const Pxe__Command *command);

/* Of leases of another server (LeaseImport). Was the one of this index refused? */
static inline bool model_import_refused(const struct model_result *result, size_t index)
{
	return (result->refused[index / 8] >> index % 8 & 1) != 0;
}
/* Has its client the address here for as long at least? Then there is nothing to import. */
bool model_import_is_known(const struct model *model, const Pxe__Lease *lease);
/* What would be said to it by the state as it is; `detail` says why it is refused. */
void model_import_judge(
	const struct model *model, const Pxe__Lease *lease, struct model_result *ret_result);

/* Digest of all records: 32 bytes; equal records, equal digest, whatever their history. Costs a
 * hash for each member. */
void model_digest(const struct model *model, uint8_t ret_digest[32]);
/* Visit every record as stored, in key order; but leases by address, so IPv4 first. */
void model_each_record(const struct model *model, const struct model_sink *visitor);

/* Whether a Sweep would find something at now_ms; O(1) but for the few tokens and versions of
 * images. */
bool model_sweep_due(const struct model *model, uint64_t now_ms);

uint64_t model_stamp_ms(const struct model *model);
uint64_t model_revision(const struct model *model);
size_t model_lease_count(const struct model *model);

/* Lookups. Pointers are borrowed and valid until the next model_apply(), model_begin(),
 * model_load(), model_swap() or model_clear(). NULL or false: none. */
const Pxe__Settings *model_settings(const struct model *model);
/* An object of any kind whose key is a name; or the settings, for which `name` is ignored. */
const ProtobufCMessage *model_object(
	const struct model *model, Pxe__ObjectKind object, const char *name);
const Pxe__Member *model_member(const struct model *model, uint64_t id);
const Pxe__Member *model_member_named(const struct model *model, const char *name);
/* Should the member be a voter? A standby is none, and neither is the drained server of a pair. */
bool model_member_votes(const struct model *model, const Pxe__Member *member);
size_t model_members(
	const struct model *model, const Pxe__Member **ret_members, size_t max); /* ascending id */
/* The server identifier on the boot interface: see model_server_ip_on(). */
ipaddr model_server_ip(const struct model *model);
/* The service addresses in the order of Settings.service_ip. */
size_t model_places(const struct model *model, const Pxe__Place *ret_places[MODEL_SERVICE_MAX]);
const Pxe__Place *model_place(const struct model *model, const uint8_t *ip, size_t ip_bytes);
/* Of the newest placement of any service address. */
uint64_t model_place_serial(const struct model *model);
const Pxe__Subnet *model_subnet(const struct model *model, const char *name);
/* The subnet that holds this address (giaddr, or our interface's address). */
const Pxe__Subnet *model_subnet_of(const struct model *model, ipaddr ip);
const Pxe__Pool *model_pool(const struct model *model, const char *name);
const Pxe__Host *model_host(const struct model *model, const char *name);
const Pxe__Host *model_host_of_mac(const struct model *model, const uint8_t *mac, size_t mac_bytes);
/* By a UUID that tells machines apart. */
const Pxe__Host *model_host_of_uuid(const struct model *model, const uint8_t uuid[16]);
const Pxe__Host *model_host_of_ip(const struct model *model, ipaddr ip);
const Pxe__Profile *model_profile(const struct model *model, const char *name);
/* The next boot of a host, armed, claimed or ended; NULL: never armed. */
const Pxe__Once *model_once(const struct model *model, const char *host);
/* What was seen of the machine with this hardware address. */
const Pxe__Machine *model_machine_seen(
	const struct model *model, const uint8_t *mac, size_t mac_bytes);
const Pxe__Image *model_image(const struct model *model, const char *name);
const Pxe__ImageVersion *model_image_version(
	const struct model *model, const char *image, const uint8_t digest[32]);
/* Returns true if a machine that may have mounted the version has a lease, and has not booted since. */
bool model_version_is_mounted(const struct model *model, const Pxe__ImageVersion *version);
const Pxe__Operator *model_operator_of_key(const struct model *model, const uint8_t key[32]);
/* NULL: there is none yet. */
const Pxe__Vault *model_vault(const struct model *model);
/* The data key of the vault is for members that stay, and for nobody else. */
bool model_vault_is_tight(const struct model *model);
/* This member has a copy of the data key. */
bool model_vault_has(const struct model *model, const Pxe__Member *member);
/* It has one, and nobody who stays has: without it, all secrets are lost. */
bool model_vault_hangs_on(const struct model *model, const Pxe__Member *leaving);
const Pxe__Secret *model_secret(const struct model *model, const char *name);
/* Keys of the API that were changed; NULL: there was never anything about them. */
const Pxe__ApiKeys *model_api_keys(const struct model *model);
/* Of the secret that holds the other half of an API key: "api/" and 16 digits. */
#define MODEL_API_SECRET_BYTES 21
void model_api_secret_name(const uint8_t public_key[32], char ret_name[MODEL_API_SECRET_BYTES]);
/* Of the secret that holds the login of a host's management controller; it goes with its host. */
#define MODEL_POWER_SECRET_BYTES (MODEL_NAME_MAX + 7)
void model_power_secret_name(const char *host, char ret_name[MODEL_POWER_SECRET_BYTES]);
const Pxe__RequestOutcome *model_request(const struct model *model, const uint8_t request_id[16]);
/* The outcomes that are remembered: the index-th newest, from 0; NULL: no more. */
const Pxe__RequestOutcome *model_request_newest(const struct model *model, size_t index);
bool model_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease);
/* The host that is declared for the machine which has the address' lease. */
const Pxe__Host *model_host_of_lease(const struct model *model, ipaddr ip);
/* The client's lease in a subnet, in any stored state; of several (a client that moved) the one
 * granted last. */
bool model_lease_of_client(const struct model *model, const char *subnet, const uint8_t *client,
	size_t client_bytes, struct lease *ret_lease);
/* The same of those that are bound and run at now_ms. */
bool model_binding_of_client(const struct model *model, const char *subnet, const uint8_t *client,
	size_t client_bytes, uint64_t now_ms, struct lease *ret_lease);
/* The address that the client was offered last on this link, as far as the state shows it; 0: it has
 * neither an offer nor a running lease. */
ipaddr model_offered_ip(const struct model *model, struct model_client client, uint64_t now_ms);
/* The address that a reservation gives this client in this subnet; 0: none. */
ipaddr model_reserved_ip(
	const struct model *model, const Pxe__Subnet *subnet, struct model_client client);

/* How much of a pool is used. */
struct model_pool_use {
	const Pxe__Pool *pool;
	uint64_t size; /* addresses that may be given out at all */
	/* Of those, not free: leased, offered, in grace, declined, or reserved for a host; not: in
	 * a node's reserve. */
	uint64_t used;
	uint64_t reserve;  /* in nodes' reserves, leased or not */
	uint64_t retained; /* of ended leases that an absent server shares [R11] */
};
/* The first `max` pools by name, as of now_ms; returns how many. Costs the pools, and the leases
 * that ran out and were not swept yet. */
size_t model_pool_uses(
	const struct model *model, uint64_t now_ms, struct model_pool_use *ret_uses, size_t max);
/* The pool whose range has the address; NULL: none. */
const Pxe__Pool *model_pool_of(const struct model *model, ipaddr ip);

/* ---- free addresses */

/* A pool has the address, and may lease it to any client now. */
bool model_is_free(const struct model *model, ipaddr ip);
/* The lowest unused address at or after `from` in pools of the subnet that are for everybody; 0: none.
 */
ipaddr model_next_free(const struct model *model, const Pxe__Subnet *subnet, ipaddr from);

/* ---- reserves, and what a node may do without the quorum [R1] [R3] [R5] */

/* Bit i: window_ip + i, if it is between first and last. A block's mask is of the window that begins
 * at its first_ip. */
uint64_t model_window_bits(ipaddr window_ip, ipaddr first, ipaddr last);
/* The addresses of the block that the configuration, as it is now, would give to any client; of
 * those, *ret_leased have a lease record. */
uint64_t model_block_usable(
	const struct model *model, const Pxe__Block *block, uint64_t *ret_leased);
/* Visit the blocks of an owner (0: of everybody), by serial; false stops. */
void model_each_block(const struct model *model, uint64_t owner,
	bool (*visit)(void *ctx, const Pxe__Block *block), void *ctx);
/* Addresses in the blocks of a member. One that is free at some time, as its owner was removed by
 * force, is nobody's. */
uint64_t model_reserve_held(const struct model *model, uint64_t owner);
/* The block of this serial; NULL: none. */
const Pxe__Block *model_block(const struct model *model, uint64_t serial);
/* The block that holds the address; NULL: none. */
const Pxe__Block *model_block_of(const struct model *model, ipaddr ip);
/* Returns how many addresses of the subnet the member is to be given now. */
uint64_t model_reserve_lack(const struct model *model, const Pxe__Subnet *subnet, uint64_t member);
/* Addresses of a subnet that are free and in no block, and those in a member's blocks (owner 0: in
 * all blocks of members). O(pools of the subnet). */
void model_reserve_usage(const struct model *model, const Pxe__Subnet *subnet, uint64_t owner,
	uint64_t *ret_free, uint64_t *ret_held);
/* How many addresses of the subnet this member should hold: its equal share of the percentage of
 * what is free or held. It falls to 0 as the pools fill, whatever a dead member holds. 0 for a
 * witness, a member that is leaving, and when it is the only member. Not used by apply. */
uint64_t model_reserve_target(
	const struct model *model, const Pxe__Subnet *subnet, uint64_t member);
/* The member's fallback pool is refilled below *ret_least, and returns addresses above *ret_most. */
void model_reserve_limits(
	const struct model *model, uint64_t target, uint64_t *ret_least, uint64_t *ret_most);
/* May this client lease the address, as far as reservations and holds go: fixed to it now, and in
 * every state that some member may still act on [R5]; in no block, and with no record of another
 * machine's lease, ended or not. An IPv6 address is not fixed to a host with several ports. */
bool model_is_fixed_to(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip);
/* May a node that is alone lease the address by what it was fixed to until lately [R5]? */
bool model_is_on_hold(const struct model *model, ipaddr ip);
/* Something waits for every member to know it (a hold, a lease given up early): the oldest such
 * stamp; 0: nothing. A Settle above it is due. */
uint64_t model_unsettled_ms(const struct model *model);
uint64_t model_settled_ms(const struct model *model);
uint64_t model_settle_after_ms(const struct model *model);
uint64_t model_unknown_until_ms(const struct model *model);
/* When the state was made from a backup: until all that is unknown is over, whatever was given
 * before may have been passed on. 0: it was not, so nothing is but what its log says
 * (store/README.md, R4, R5); UINT64_MAX: it may have been, nobody knows when. */
uint64_t model_restored_ms(const struct model *model);
uint64_t model_merge_conflicts(const struct model *model);
/* MCLT of the cluster, ms. */
uint64_t model_mclt_ms(const struct model *model);
/* The longest lease that some member may have given without the quorum and that is not merged yet:
 * MCLT, or the longer one that it was until lately. */
uint64_t model_mclt_bound_ms(const struct model *model);
/* For how long a declined address is not offered. */
uint64_t model_quarantine_ms(const struct model *model);
uint64_t model_epoch(const struct model *model);

/* Lease time granted when the client asks for asked_s (0: nothing) and gets `ip` (0: not known
 * yet): by the levels of levels.h. */
uint32_t model_lease_time_s(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, ipaddr ip, uint32_t asked_s);

/* Visit all objects of a kind in name (address) order; stop early when visit returns false.
 * `object` is the Pxe__X of the kind. */
void model_each(const struct model *model, Pxe__ObjectKind kind,
	bool (*visit)(void *ctx, const void *object), void *ctx);
/* The same of the one lease of an address, if there is one. */
void model_each_of_ip(const struct model *model, ipaddr ip,
	bool (*visit)(void *ctx, const void *object), void *ctx);

/* The lowest address that is leased to this MAC address, so IPv4 first; 0: none. O(leases). */
ipaddr model_ip_of_mac(const struct model *model, const uint8_t *mac, size_t mac_bytes);
/* How far one is with the addresses that have a lease or are reserved for a host; all zero: at the
 * beginning. */
struct model_ips {
	size_t lease;
	ipaddr reserved_ip; /* the last one returned */
};
/* The next ones, at most `max`; returns how many, 0: that was all. The state may change between: what
 * does not is there once or twice. */
size_t model_next_ips(
	const struct model *model, struct model_ips *ips, ipaddr *ret_ips, size_t max);

#endif
