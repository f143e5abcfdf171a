#include "node/manage/admin/requests/admin_pack.h"

#include "node/boot/boot_erases.h"
#include "node/manage/admin/requests/admin_resolved.h"
#include "node/manage/admin/review/admin_arming.h"
#include "node/manage/select/row.h"
#include "node/tracking/timeline/timeline_once.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/codec/msg_wire.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/once_phase.h"
#include "proto/msg/records.pb-c.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/private_key.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/state/agreement.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define RESOLVED_PAGE_BYTES                                                                        \
	((size_t)4 << 20) /* every host repeats the variables that it inherits */

static bool reserve(struct list *list, size_t more)
{
	size_t capacity = list->bytes + more + PART_BYTES;
	uint8_t *data;

	if (list->bytes + more <= list->capacity)
		return true;
	data = realloc(list->data, capacity);
	if (data == NULL) {
		list->failed = true;
		return false;
	}
	list->data = data;
	list->capacity = capacity;
	return true;
}

void admin_pack_field(struct list *list, unsigned field, const ProtobufCMessage *object)
{
	size_t size = protobuf_c_message_get_packed_size(object);

	if (!reserve(list, size + 16))
		return;
	list->bytes += msg_wire_put_varint(list->data + list->bytes, (uint64_t)field << 3 | 2u);
	list->bytes += msg_wire_put_varint(list->data + list->bytes, size);
	list->bytes += protobuf_c_message_pack(object, list->data + list->bytes);
	list->count += field == list->field;
}

static void append_object(struct list *list, const ProtobufCMessage *object)
{
	ProtobufCMessage *hidden = private_key_hide(object);

	admin_pack_field(list, list->field, hidden != NULL ? hidden : object);
	protobuf_c_message_free_unpacked(hidden, NULL);
}

/* Send what was gathered; concatenated messages of one type merge (protobuf's encoding). */
void admin_pack_send(struct list *list, bool more)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t head_bytes;
	uint8_t *data;

	reply.sequence = list->client->sequence;
	reply.more = more;
	if (!more) {
		reply.n_members = admin_members(list->admin, members);
		reply.members = (Pxe__Member **)(uintptr_t)members; /* only read while packing */
		reply.members_revision = model_revision(admin_model(list->admin));
	}
	head_bytes = pxe__admin_reply__get_packed_size(&reply);
	data = malloc(head_bytes + list->bytes + 16);
	if (data == NULL) {
		list->failed = true;
		return;
	}
	pxe__admin_reply__pack(&reply, data);
	head_bytes +=
		msg_wire_put_varint(data + head_bytes, PXE__ADMIN_REPLY__BODY_OBJECTS << 3 | 2u);
	head_bytes += msg_wire_put_varint(data + head_bytes, list->bytes);
	if (list->bytes > 0)
		memcpy(data + head_bytes, list->data, list->bytes);
	if (admin_send(list->client, data, head_bytes + list->bytes) != 0)
		list->failed = true;
	free(data);
	list->sent_bytes += list->bytes;
	list->bytes = 0;
}

/* A search visits every lease, so an address is formatted only if the text could be a part of it. */

#define LEASE_SEARCH_HEX        "0123456789abcdefABCDEF"
#define LEASE_SEARCH_MAC_DIGITS 4 /* fewer would match most leases */

static bool consists_of(const char *text, const char *characters)
{
	return text[strspn(text, characters)] == '\0';
}

struct lease_search lease_search_of(const char *text)
{
	struct lease_search search = {.text = text,
		.may_be_ip4 = consists_of(text, "0123456789."),
		.may_be_ip6 = consists_of(text, LEASE_SEARCH_HEX ":")};
	const char *dot = strchr(text, '.');
	/* Cisco's spelling has four digits between its dots, and an IPv4 address at most three. */
	const bool is_ip4 =
		search.may_be_ip4 && dot != NULL && dot - text < 4 && strcspn(dot + 1, ".") < 4;
	size_t count = 0;

	if (is_ip4 || !consists_of(text, LEASE_SEARCH_HEX ":-. ") ||
		strlen(text) >= sizeof search.mac_digits)
		return search;
	for (const char *at = text; *at != '\0'; at++)
		if (isxdigit((unsigned char)*at))
			search.mac_digits[count++] = (char)tolower((unsigned char)*at);
	if (count < LEASE_SEARCH_MAC_DIGITS)
		search.mac_digits[0] = '\0';
	return search;
}

/* `lease` is as a list shows it, with its host. */
static bool lease_search_matches(const struct lease_search *search, const Pxe__Lease *lease)
{
	const ipaddr ip = msg_ip_get(lease->ip);
	char mac[TEXT_HWADDR_BYTES];

	if (strcasestr(lease->host, search->text) != NULL ||
		strcasestr(lease->hostname, search->text) != NULL)
		return true;
	if ((ip_is6(ip) ? search->may_be_ip6 : search->may_be_ip4) &&
		strcasestr(TEXT_IP(ip), search->text) != NULL)
		return true;
	return search->mac_digits[0] != '\0' && lease->mac.len > 0 &&
	       2 * lease->mac.len < sizeof mac &&
	       strstr(text_hex_format(lease->mac.data, lease->mac.len, mac, sizeof mac),
		       search->mac_digits) != NULL;
}

static bool matches(const struct list *list, const char *text)
{
	return list->pattern[0] == '\0' || fnmatch(list->pattern, text, 0) == 0;
}

static bool is_selected(const struct list *list, const char *id)
{
	return list->selection == NULL || selection_has(list->selection, id);
}

static Pxe__ClientInfo client_of(const Pxe__Lease *lease)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	who.client = lease->client;
	who.mac = lease->mac;
	who.client_id = lease->client_id;
	who.uuid = lease->uuid;
	return who;
}

/* The declared host whose machine has the lease; "": none. */
static char *host_of(const struct list *list, const Pxe__Lease *lease)
{
	const Pxe__ClientInfo who = client_of(lease);
	const Pxe__Host *host = model_host_of_lessee(admin_model(list->admin), &who);

	return host != NULL ? host->name : (char *)(uintptr_t) "";
}

/* A machine may call itself as a host is named that it is not. */
static bool calls_itself_so(const struct list *list, const char *hostname)
{
	return model_host(admin_model(list->admin), hostname) == NULL && matches(list, hostname);
}

static bool ip_matches(const struct list *list, ProtobufCBinaryData field)
{
	ipaddr ip = msg_ip_get(field);

	if (list->network != 0)
		return ip != 0 && ip_in(ip, list->network, list->prefix);
	return fnmatch(list->pattern, ip != 0 ? TEXT_IP(ip) : "", FNM_CASEFOLD) == 0;
}

static bool lease_matches(const struct list *list, const Pxe__Lease *lease)
{
	char mac[TEXT_HWADDR_BYTES] = "";
	const char *host;

	if (list->pattern[0] == '\0')
		return true;
	if (lease->mac.len > 0 && lease->mac.len <= 16) {
		text_hwaddr_format(lease->mac.data, lease->mac.len, mac);
		if (list->mac_bytes == lease->mac.len &&
			memcmp(list->mac, lease->mac.data, list->mac_bytes) == 0)
			return true;
	}
	host = host_of(list, lease);
	return (host[0] != '\0' && matches(list, host)) || ip_matches(list, lease->ip) ||
	       matches(list, mac) || calls_itself_so(list, lease->hostname);
}

/* The machine of an imported lease may never have been seen. */
static bool is_lease_selected(const struct list *list, const Pxe__Lease *lease)
{
	const struct model *model = admin_model(list->admin);
	Pxe__Machine unseen = PXE__MACHINE__INIT;

	if (list->selection == NULL || lease->host[0] != '\0')
		return is_selected(list, lease->host);
	const Pxe__Machine *seen =
		lease->mac.len > 0 ? model_machine_seen(model, lease->mac.data, lease->mac.len)
				   : NULL;

	unseen.mac = lease->mac;
	unseen.hostname = lease->hostname;
	*(lease->ip.len == IP_BYTES_MAX ? &unseen.ip6 : &unseen.ip) = lease->ip;
	return selection_has_unknown(list->selection, model, seen != NULL ? seen : &unseen);
}

static bool is_full(const struct list *list)
{
	return list->query->limit != 0 && list->count >= list->query->limit;
}

/* Returns true if the list wants the lease, and has got it. */
static bool append_shown_lease(struct list *list, Pxe__Lease *shown)
{
	if (is_full(list) || msg_ip_get(shown->ip) <= list->after_ip || !lease_matches(list, shown))
		return false;
	shown->host = host_of(list, shown);
	if (!is_lease_selected(list, shown) || !lease_search_matches(&list->search, shown))
		return false;
	const struct model *model = admin_model(list->admin);
	const Pxe__Subnet *subnet =
		shown->host[0] != '\0' ? model_subnet(model, shown->subnet) : NULL;
	const Pxe__ClientInfo who = client_of(shown);
	const ipaddr reserved_ip = subnet == NULL ? 0
						  : model_reserved_ip(model, subnet,
							    model_client_of(model, subnet, &who));
	Pxe__Lease listed = *shown;
	uint8_t bytes[IP_BYTES_MAX];

	if (reserved_ip != 0)
		listed.reserved_ip = msg_ip_field(reserved_ip, bytes);
	append_object(list, &listed.base);
	return true;
}

static void append_unmerged(void *ctx, Pxe__Lease *lease)
{
	struct list *list = ctx;

	list->tail.unmerged += append_shown_lease(list, lease);
}

/* The next page begins after the last address of this one, so the journal's leases cannot come last. */
static void append_unmerged_below(struct list *list, ipaddr ip)
{
	for (; list->alone_at < admin_alone_count(list->alone) && !is_full(list);
		list->alone_at++) {
		const ipaddr next = admin_alone_ip(list->alone, list->alone_at);

		if (next >= ip)
			return;
		if (next > list->after_ip)
			admin_alone_visit(list->alone, list->alone_at, append_unmerged, list);
	}
}

/* As it is now: what ran out is GRACE or not there; the state as stored changes only when it is
 * swept. */
static void append_lease(struct list *list, const Pxe__Lease *stored)
{
	Pxe__Lease shown = *stored;
	struct lease facts = {.state = stored->state,
		.expires_ms = stored->expires_ms,
		.promised_ms = stored->promised_ms,
		.started_ms = stored->started_ms,
		.since_ms = stored->since_ms,
		.tenure_ms = stored->tenure_ms};

	if (list->query->limit != 0)
		append_unmerged_below(list, msg_ip_get(stored->ip));
	shown.state = model_lease_state(admin_model(list->admin), &facts, list->tail.now_ms);
	if (shown.tenure_ms == AGREEMENT_BY_CLOCK)
		shown.tenure_ms = 0;
	if (admin_alone_replaces(list->alone, stored))
		return; /* as this node told the client is newer */
	if (shown.state != PXE__LEASE_STATE__LEASE_FREE)
		(void)append_shown_lease(list, &shown);
}

/* By hardware address, address, host, or the name that it gives itself. */
static bool machine_matches(const struct list *list, const Pxe__Machine *machine)
{
	Pxe__Lease like = PXE__LEASE__INIT;

	like.mac = machine->mac;
	like.ip = machine->ip;
	like.hostname = machine->hostname;
	return lease_matches(list, &like) ||
	       (machine->ip6.len > 0 && ip_matches(list, machine->ip6));
}

static void append_machine(struct list *list, const Pxe__Machine *stored)
{
	const Pxe__Host *host = model_host_of_seen(admin_model(list->admin), stored);
	Pxe__Machine shown = *stored;
	char id[ROW_ID_BYTES];

	if (!is_selected(list, row_id(host, stored, id)))
		return;
	shown.usual_claim = NULL;
	shown.last_disk = NULL;
	shown.n_traits = 0;
	shown.host = host != NULL ? host->name : (char *)(uintptr_t) "";
	if (machine_matches(list, stored) || (host != NULL && matches(list, host->name)))
		append_object(list, &shown.base);
}

/* A brief list shows that a profile has a script, but omits its text. */
static void append_brief(struct list *list, const Pxe__Profile *profile)
{
	static char script[] = "#!ipxe";
	Pxe__Profile shown = *profile;

	shown.n_templates = 0;
	if (profile->script[0] != '\0')
		shown.script = script;
	shown.grub_script = shown.pxelinux_script = (char *)(uintptr_t)protobuf_c_empty_string;
	append_object(list, &shown.base);
}

static void append_once(struct list *list, const Pxe__Once *stored)
{
	struct timeline_once_shown shown;

	if (!is_selected(list, stored->host))
		return;
	Pxe__Once *once = timeline_once_show(stored, &shown);
	const Pxe__NextBoot next = model_next_boot(admin_model(list->admin), stored->host);

	if (next.status == ONCE_STATUS(WAITING) &&
		(list->query->next_boots || once_status(once) == ONCE_STATUS(SUCCEEDED)))
		once->summary = once_summary_of_wait(&next, &shown.summary);
	once->summary->waits_in_rollout = next.waits_in_rollout;
	append_object(list, &once->base);
}

static void append_next_boot(struct list *list, const Pxe__Host *host)
{
	const Pxe__NextBoot next = model_next_boot(admin_model(list->admin), host->name);

	if (next.status != ONCE_STATUS(NONE))
		admin_pack_field(list, NEXT_BOOTS_FIELD, &next.base);
}

static void append_detached(struct list *list, const Pxe__DetachedOnce *stored)
{
	Pxe__DetachedOnce shown = *stored;
	struct timeline_once_shown once;

	if (stored->once != NULL)
		shown.once = timeline_once_show(stored->once, &once);
	admin_pack_field(list, DETACHED_FIELD, &shown.base);
}

static void append_lock(struct list *list, const Pxe__Host *host)
{
	const struct model *model = admin_model(list->admin);
	const char *profile = list->query->locks_profile;
	struct model_lock by;

	if (!model_find_lock(model, host, (ProtobufCBinaryData){0, NULL}, &by))
		return;
	struct plan_effect effect =
		profile[0] != '\0'
			? plan_arm_effect(model, admin_arming_files(&list->admin->config.lists),
				  host, profile)
			: (struct plan_effect){.lock = by};
	const Pxe__HostLock lock = plan_arm_lock(host, &effect);

	admin_pack_field(list, LOCKS_FIELD, &lock.base);
}

static void append_effect(struct list *list, const Pxe__Profile *profile)
{
	struct erases_answer answer = boot_erases_on_host(
		admin_model(list->admin), list->admin->config.lists, NULL, profile);
	Pxe__ProfileEffect effect = PXE__PROFILE_EFFECT__INIT;

	effect.profile = profile->name;
	effect.job = (char *)(uintptr_t)profile_job_of(profile)->name; /* only read */
	effect.erases = answer.erases;
	effect.reason = answer.reason;
	admin_pack_field(list, EFFECTS_FIELD, &effect.base);
}

bool admin_pack_is_resolved(const Pxe__ListQuery *query)
{
	return query->kind == KIND(HOST) && query->host_view == PXE__HOST_VIEW__HOST_VIEW_RESOLVED;
}

/* False: the page is full, or has failed. */
static bool append_resolved(struct list *list, const Pxe__Host *host)
{
	const Pxe__ListQuery *query = list->query;
	struct admin_resolved resolved;

	if (!matches(list, host->name))
		return true;
	admin_resolved_init(&resolved, list->admin, host, list->tail.now_ms, query->brief);
	if (query->group[0] == '\0' ||
		ARRAY_HAS_TEXT(resolved.groups, resolved.host.n_groups, query->group))
		admin_pack_field(list, RESOLVED_FIELD, &resolved.host.base);
	admin_resolved_fini(&resolved);
	if (list->bytes >= PART_BYTES)
		admin_pack_send(list, true);
	return !list->failed &&
	       (query->limit == 0 ||
		       (list->count < query->limit && list->sent_bytes < RESOLVED_PAGE_BYTES));
}

bool admin_pack_object(void *ctx, const void *object)
{
	struct list *list = ctx;

	if (admin_pack_is_resolved(list->query))
		return append_resolved(list, object);
	if (list->query->group[0] != '\0' && !msg_host_names_group(object, list->query->group))
		return true;
	if (list->kind == KIND(LEASE)) {
		if (msg_ip_get(((const Pxe__Lease *)object)->ip) > list->after_ip)
			append_lease(list, object);
	} else if (list->kind == KIND(TOKEN)) {
		Pxe__Token token = *(const Pxe__Token *)object;
		token.secret_hash.len = 0;
		if (matches(list, token.for_name))
			append_object(list, &token.base);
	} else if (list->kind == KIND(MACHINE)) {
		append_machine(list, object);
	} else if (list->pattern[0] == '\0' || list->kind == KIND(SETTINGS) ||
		   matches(list, kind_object_name(object))) {
		if (list->brief && list->kind == KIND(PROFILE))
			append_brief(list, object);
		else if (list->kind == KIND(ONCE))
			append_once(list, object);
		else
			append_object(list, object);
		if (list->query->locks && list->kind == KIND(HOST))
			append_lock(list, object);
		if (list->query->next_boots && list->kind == KIND(HOST))
			append_next_boot(list, object);
		if (list->query->effects && list->kind == KIND(PROFILE))
			append_effect(list, object);
	}
	if (list->bytes >= PART_BYTES)
		admin_pack_send(list, true);
	return !list->failed && !is_full(list);
}

bool admin_pack_alone(struct list *list)
{
	size_t count = admin_alone_count(list->alone), end = list->alone_at + ADMIN_PIECE_RECORDS;

	if (is_full(list))
		return false;
	while (list->alone_at < count && list->alone_at < end && !list->failed) {
		admin_alone_visit(list->alone, list->alone_at++, append_unmerged, list);
		if (list->bytes >= PART_BYTES)
			admin_pack_send(list, true);
	}
	return list->alone_at < count && !list->failed;
}

static void append_readers(struct list *list)
{
	struct admin_readers *readers = admin_readers_new(list->admin);

	for (size_t i = 0; i < readers->count && !list->failed; i++) {
		admin_pack_field(list, READERS_FIELD, &readers->list[i]->base);
		if (list->bytes >= PART_BYTES)
			admin_pack_send(list, true);
	}
	admin_readers_free(readers);
}

bool admin_pack_record(struct list *list, const ProtobufCMessage *message)
{
	if (message->descriptor == &pxe__detached_once__descriptor)
		append_detached(list, (const void *)message);
	else if (message->descriptor == &pxe__known_host__descriptor)
		admin_pack_field(list, KNOWN_HOSTS_FIELD, message);
	else
		return admin_pack_object(list, message);
	if (list->bytes >= PART_BYTES)
		admin_pack_send(list, true);
	return !list->failed;
}

void admin_pack_send_last(struct list *list)
{
	if (list->readers && list->count > 0)
		append_readers(list);
	if (reserve(list, pxe__object_list__get_packed_size(&list->tail)))
		list->bytes += pxe__object_list__pack(&list->tail, list->data + list->bytes);
	if (!list->failed)
		admin_pack_send(list, false);
}
