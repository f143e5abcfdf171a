/* host replace: gives a host another card or machine, and frees its reserved addresses for it.
 *
 * The host is changed before the leases are released, so that the old card cannot renew them. After an
 * interruption, the same command does the remaining steps. */
#include "ctl/object/change_review.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/kind.h"
#include "proto/rule/validate/rule_object.h"
#include "proto/value/edit_message.h"

#define REPLACE_WAIT_MS   60000
#define REPLACE_POLL_MS   200
#define REPLACE_REPEAT_MS 4000

/* The lists of the client keep what it borrows. */
struct replacement {
	const Pxe__Host *before;
	uint64_t revision;
	bool is_locked;
	Pxe__Host *host;
	ProtobufCBinaryData card;                   /* the first new one; it borrows from `host` */
	const Pxe__Lease *leases[RULE_IPS_MAX + 1]; /* of reserved addresses, to other cards */
	size_t lease_count;
};

static int read_host(struct ctl *ctl, const char *name, struct replacement *change)
{
	const Pxe__ObjectList *list;
	const int result = client_objects_with(ctl, KIND(HOST), name, CLIENT_LOCKS, &list);

	if (result != CTL_OK)
		return result;
	if (list->n_hosts != 1) {
		(void)ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no host '%s'", name);
		return CTL_NOT_FOUND;
	}
	change->before = list->hosts[0];
	change->revision = list->revision;
	change->is_locked = client_list_lock(list, change->before->name) != NULL;
	return CTL_OK;
}

/* The new card takes the old one's position, because a bond has the address of the first card. */
static int keep_other_cards(struct ctl *ctl, const char *old_text, struct replacement *change)
{
	const Pxe__Host *before = change->before;
	Pxe__Host *host = change->host;
	uint8_t old_bytes[16], new_bytes[16];
	ProtobufCBinaryData old = {0, old_bytes}, card = {host->mac[0].len, new_bytes};

	if (edit_mac(old_text, old_bytes, &old.len) != 0 || host->n_mac != 1)
		return ctl_fail_field(ctl, "card", CTL_USAGE,
			"write one MAC address for each of --card and --mac");
	memcpy(new_bytes, host->mac[0].data, card.len);
	if (!msg_host_has_mac(before, &old) && !msg_host_has_mac(before, &card))
		return ctl_fail_field(ctl, "card", CTL_NOT_FOUND,
			"host %s has no card %s; see: pxectl host show %s", host->name, old_text,
			host->name);
	if (!msg_host_has_mac(before, &old))
		ctl_caution(ctl, CODE_ONLY(object_not_found),
			"host %s has no card %s, and already has the new one, so its cards stay as they are",
			host->name, old_text);
	edit_clear_bytes(&host->mac, &host->n_mac);
	for (size_t i = 0; i < before->n_mac; i++) {
		const ProtobufCBinaryData mac = before->mac[i];
		const bool is_replaced = rule_is_same(mac, old) || rule_is_same(mac, card);

		if (is_replaced && msg_host_has_mac(host, &card))
			continue;
		edit_append_bytes(&host->mac, &host->n_mac, is_replaced ? card.data : mac.data,
			is_replaced ? card.len : mac.len);
		if (is_replaced)
			change->card = host->mac[host->n_mac - 1];
		else if (msg_cards_is_from_inventory(before, mac))
			edit_append_bytes(
				&host->inventory_mac, &host->n_inventory_mac, mac.data, mac.len);
	}
	return CTL_OK;
}

static int edit_identifiers(
	struct ctl *ctl, const struct invocation *in, struct replacement *change)
{
	Pxe__Host *host = change->host = msg_copy(&change->before->base);
	const int result = edit_object(ctl, in, &host->base);

	if (result != CTL_OK)
		return result;
	if (command_text(in, "mac") == NULL || host->n_mac == 0)
		return ctl_fail_field(ctl, "mac", CTL_USAGE,
			"give the new MAC address with --mac; to find it: pxectl machine list --unknown");
	if (command_text(in, "card") != NULL)
		return keep_other_cards(ctl, command_text(in, "card"), change);
	change->card = host->mac[0];
	return CTL_OK;
}

static bool names_old_card(const struct replacement *change, ProtobufCBinaryData client_id)
{
	for (size_t i = 0; i < change->before->n_mac; i++) {
		const ProtobufCBinaryData *mac = &change->before->mac[i];

		if (!msg_host_has_mac(change->host, mac) &&
			memmem(client_id.data, client_id.len, mac->data, mac->len) != NULL)
			return true;
	}
	return false;
}

/* By these identifiers the old hardware would still be this host, and would share its address [P1]. */
static void drop_old_identifiers(const struct invocation *in, const struct replacement *change)
{
	const Pxe__Host *before = change->before;
	Pxe__Host *host = change->host;
	bool is_same_machine = command_text(in, "card") != NULL;

	for (size_t i = 0; i < host->n_mac; i++)
		is_same_machine = is_same_machine || msg_host_has_mac(before, &host->mac[i]);
	if (!is_same_machine && command_text(in, "uuid") == NULL)
		edit_set_bytes(&host->uuid, NULL, 0);
	edit_clear_bytes(&host->client_id, &host->n_client_id);
	for (size_t i = 0; is_same_machine && i < before->n_client_id; i++)
		if (!names_old_card(change, before->client_id[i]))
			edit_append_bytes(&host->client_id, &host->n_client_id,
				before->client_id[i].data, before->client_id[i].len);
}

/* Returns CTL_OK if only the host's cards answer for the address, and CTL_NO if the node cannot probe it. */
static int probe_address(struct ctl *ctl, const Pxe__Host *host, ipaddr ip)
{
	Pxe__ProbeQuery query = PXE__PROBE_QUERY__INIT;
	const Pxe__AdminReply *reply;
	uint8_t bytes[IP_BYTES_MAX];

	query.ip = msg_ip_field(ip, bytes);
	const int result =
		client_try_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_PROBE, &reply);

	if (result != CTL_OK)
		return client_report(ctl, result);
	const ProtobufCBinaryData mac = reply->probe->mac;

	if (mac.len > 0 && !msg_host_has_mac(host, &mac))
		return ctl_fail_as(ctl, CTL_CONFLICT, CODE(address_conflict__running),
			"%s is still using %s", TEXT_HWADDR(mac.data, mac.len), TEXT_IP(ip));
	return reply->probe->is_probed ? CTL_OK : CTL_NO;
}

/* An installed system may use its address without a lease, so this precedes any change. */
static int probe_old_cards(struct ctl *ctl, const struct replacement *change)
{
	const Pxe__Host *before = change->before;
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(before, i)) != 0; i++) {
		const int result = probe_address(ctl, change->host, ip);

		if (result == CTL_NO)
			ctl_caution(ctl, CODE_ONLY(address_unprobed),
				"this node cannot check whether the old card still uses %s; make sure that it is removed or switched off",
				TEXT_IP(ip));
		else if (result != CTL_OK)
			return result;
	}
	return CTL_OK;
}

/* No other command may take cards from a locked host. */
static Pxe__Put put_of(const struct replacement *change, uint64_t revision)
{
	Pxe__Put put = PXE__PUT__INIT;

	kind_put_set(&put, &change->host->base);
	put.precondition = PXE__PRECONDITION__PUT_UPDATE;
	put.if_revision = revision;
	put.replaces_machine = change->is_locked;
	return put;
}

static int confirm_risks(struct ctl *ctl, const struct replacement *change)
{
	Pxe__Put put = put_of(change, 0);
	const Pxe__Command command = msg_command(&put.base), *commands[] = {&command};
	const int result = change_review_confirm(ctl, commands, 1);

	for (size_t i = 0; result == CTL_OK && change->is_locked && i < change->before->n_mac; i++)
		if (!msg_host_has_mac(change->host, &change->before->mac[i]))
			return (int)ctl_confirm_as(ctl, CODE(unlock),
				"The host stays locked, but a machine that starts with one of the old cards may lose its lock.");
	return result;
}

static int find_old_leases(struct ctl *ctl, struct replacement *change)
{
	change->lease_count = 0;
	for (size_t i = 0; i < ARRAY_COUNT(change->leases) && msg_host_ip(change->host, i) != 0;
		i++) {
		const Pxe__ObjectList *list;
		const int result = client_try_objects(
			ctl, KIND(LEASE), TEXT_IP(msg_host_ip(change->host, i)), &list);

		if (result != CTL_OK && result != CTL_NOT_FOUND)
			return client_report(ctl, result);
		if (result == CTL_OK && list->n_leases == 1 &&
			list->leases[0]->state != PXE__LEASE_STATE__LEASE_DECLINED &&
			list->leases[0]->state != PXE__LEASE_STATE__LEASE_FREE &&
			!msg_host_has_mac(change->host, &list->leases[0]->mac))
			change->leases[change->lease_count++] = list->leases[0];
	}
	return CTL_OK;
}

/* An isolated node may have extended a lease that has expired here, so that needs confirmation too. */
static int confirm_releases(struct ctl *ctl, const struct replacement *change)
{
	char text[400];
	struct strbuf list = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < change->lease_count; i++) {
		const Pxe__Lease *lease = change->leases[i];

		strbuf_item(&list, ", and ", "%s may still be using %s",
			lease->mac.len > 0 ? TEXT_HWADDR(lease->mac.data, lease->mac.len)
					   : "a client",
			TEXT_IP(msg_ip_get(lease->ip)));
	}
	if (change->lease_count == 0)
		return CTL_OK;
	return (int)ctl_confirm_as(ctl, CODE_ONLY(address_leased),
		"%s. The lease will be released for the new card. Continue only if the old one is removed or "
		"switched off; otherwise two machines may have the same address.",
		text);
}

/* Other objects may have changed while the operator read the question. */
static int store_host(
	struct ctl *ctl, const struct replacement *change, struct client_done *ret_done)
{
	struct replacement now;
	char error[OBJECTS_ERROR_BYTES];
	const int result = read_host(ctl, change->host->name, &now);

	if (result != CTL_OK)
		return result;
	if (!msg_equal(&now.before->base, &change->before->base))
		return ctl_fail(ctl, CTL_CONFLICT,
			"host %s was changed meanwhile; repeat the command", change->host->name);
	Pxe__Put put = put_of(change, now.revision);
	Pxe__Command command = msg_command(&put.base);

	return client_report(ctl, client_try_change(ctl, &command, ret_done, error, sizeof error));
}

/* The node refuses if the old card answers a probe, or has renewed the lease since it was shown. */
static int release_lease(struct ctl *ctl, const Pxe__Lease *lease)
{
	Pxe__Release release = PXE__RELEASE__INIT;
	Pxe__Command command = msg_command(&release.base);
	Pxe__Change request = PXE__CHANGE__INIT;
	const Pxe__AdminReply *reply;

	release.ip = lease->ip;
	release.client = lease->client;
	release.by_operator = true;
	release.as_of_ms = lease->started_ms;
	request.command = &command;
	request.if_unused = true;
	const int result = client_try_request(ctl, &request.base, CLIENT_ANY_REPLY, &reply);

	return result == CTL_NOT_FOUND ? CTL_OK : client_report(ctl, result);
}

static const Pxe__Explained *find_line(
	const Pxe__BootExplanation *explanation, const char *value, const char *from)
{
	for (size_t i = 0; i < explanation->n_lines; i++)
		if (strcmp(explanation->lines[i]->value, value) == 0 &&
			strcmp(explanation->lines[i]->from, from) == 0)
			return explanation->lines[i];
	return NULL;
}

/* Returns CTL_OK if the obstacle will end soon. A server that has just started makes a release void,
 * because it may have acknowledged the lease before [R9], so the release is repeated. */
static int handle_obstacle(struct ctl *ctl, const struct replacement *change, ipaddr ip,
	const Pxe__Explained *problem, bool has_time)
{
	const bool is_leased = strcmp(problem->code, CODE_NAME(address_leased)) == 0;

	for (size_t i = 0; has_time && is_leased && i < change->lease_count; i++)
		if (msg_ip_get(change->leases[i]->ip) == ip) {
			clock_sleep_ms(REPLACE_REPEAT_MS);
			return release_lease(ctl, change->leases[i]);
		}
	if (has_time && strcmp(problem->code, CODE_NAME(address_pending)) == 0)
		return CTL_OK;
	return ctl_fail_as(
		ctl, CTL_CONFLICT, diag_recode(problem->code, NO_CODE), "%s", problem->result);
}

/* Waits until DHCP would offer the address to the new card. */
static int await_address(struct ctl *ctl, const struct replacement *change,
	const Pxe__ObjectList *subnets, ipaddr ip)
{
	const uint64_t end_ms =
		clock_now_ms() + (ctl->timeout_ms != 0 ? ctl->timeout_ms : REPLACE_WAIT_MS);
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	const Pxe__AdminReply *reply;
	uint8_t bytes[IP_BYTES_MAX];

	query.mac = change->card;
	query.ip = msg_ip_field(ip, bytes);
	for (size_t i = 0; i < subnets->n_subnets; i++)
		if (msg_subnet_has(subnets->subnets[i], ip))
			query.subnet = subnets->subnets[i]->name;
	for (;; clock_sleep_ms(REPLACE_POLL_MS)) {
		int result = client_try_request(
			ctl, &query.base, PXE__ADMIN_REPLY__BODY_EXPLANATION, &reply);

		/* The node does not serve that subnet. */
		if (result == CTL_REFUSED ||
			(result == CTL_OK &&
				find_line(reply->explanation, "link", "request") == NULL)) {
			if (change->lease_count > 0)
				return ctl_fail_as(ctl, CTL_UNKNOWN, CODE(address_pending),
					"the card is replaced, but this node cannot confirm that the old lease of %s has ended",
					TEXT_IP(ip));
			ctl_hint(ctl,
				"this node cannot confirm that %s is free; that takes a few seconds if all servers are up",
				TEXT_IP(ip));
			return CTL_OK;
		}
		if (result != CTL_OK)
			return client_report(ctl, result);
		const Pxe__Explained *problem =
			find_line(reply->explanation, "problem", "reservation");

		if (find_line(reply->explanation, "lease", "dhcp=proxy") != NULL) {
			ctl_caution(ctl, CODE(address_not_assigned),
				"another DHCP server must give %s to the new card", TEXT_IP(ip));
			return CTL_OK;
		}
		if (problem == NULL)
			return CTL_OK;
		result = handle_obstacle(ctl, change, ip, problem, clock_now_ms() < end_ms);
		if (result != CTL_OK)
			return result;
	}
}

static bool is_not_about_lease(const Pxe__Diagnostic *warning)
{
	return review_kind_of(warning) != WARNING_ADDRESS_LEASED &&
	       review_kind_of(warning) != WARNING_CLUSTER;
}

static void note_removed(const struct ctl *ctl, const struct replacement *change)
{
	const Pxe__Host *before = change->before;
	char text[600], uuid[TEXT_UUID_BYTES];
	struct strbuf list = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < before->n_mac; i++)
		if (!msg_host_has_mac(change->host, &before->mac[i]))
			strbuf_item(&list, ", ", "%s",
				TEXT_HWADDR(before->mac[i].data, before->mac[i].len));
	if (before->uuid.len == 16 && change->host->uuid.len == 0)
		strbuf_item(&list, ", ", "the UUID %s", text_uuid_format(before->uuid.data, uuid));
	if (before->n_client_id > change->host->n_client_id)
		strbuf_item(&list, ", ", "%zu of its client identifiers",
			before->n_client_id - change->host->n_client_id);
	if (list.bytes > 0)
		ctl_hint(ctl, "host %s no longer has %s", before->name, text);
}

static int commit_replacement(struct ctl *ctl, const struct replacement *change)
{
	const Pxe__Host *host = change->host;
	struct client_done done = {0};
	char text[400];
	struct strbuf addresses = strbuf_over(text, sizeof text);
	const Pxe__ObjectList *subnets;
	int result = client_objects(ctl, KIND(SUBNET), "", &subnets);

	if (result == CTL_OK)
		result = store_host(ctl, change, &done);
	if (result != CTL_OK)
		return result;
	note_removed(ctl, change);
	change_review_print_if(ctl, is_not_about_lease);
	for (size_t i = 0; result == CTL_OK && i < change->lease_count; i++) {
		const Pxe__Lease *lease = change->leases[i];

		result = release_lease(ctl, lease);
		if (result == CTL_OK)
			ctl_note(ctl, "released the lease of %s to %s",
				TEXT_IP(msg_ip_get(lease->ip)),
				TEXT_HWADDR(lease->mac.data, lease->mac.len));
	}
	for (size_t i = 0; result == CTL_OK && msg_host_ip(host, i) != 0; i++) {
		result = await_address(ctl, change, subnets, msg_host_ip(host, i));
		strbuf_item(&addresses, ", ", "%s", TEXT_IP(msg_host_ip(host, i)));
	}
	if (result == CTL_OK)
		return objects_print_done(ctl, "host", host->name, "replaced", done.revision, text);
	ctl_note(ctl, "host %s has its new card, but does not get its reserved address yet",
		host->name);
	return result;
}

static int cmd_host_replace(struct ctl *ctl, const struct invocation *in)
{
	struct replacement change = {0};
	int result = edit_check_name(ctl, "host", in->args[0]);

	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = read_host(ctl, in->args[0], &change);
	if (result == CTL_OK)
		result = edit_identifiers(ctl, in, &change);
	if (result == CTL_OK) {
		drop_old_identifiers(in, &change);
		result = probe_old_cards(ctl, &change);
	}
	if (result == CTL_OK)
		result = find_old_leases(ctl, &change);
	if (result == CTL_OK)
		result = confirm_releases(ctl, &change);
	if (result == CTL_OK)
		result = confirm_risks(ctl, &change);
	if (result == CTL_OK)
		result = commit_replacement(ctl, &change);
	if (result == CTL_OK && change.host->owner[0] != '\0')
		ctl_hint(ctl,
			"the host comes from a site file. Change it there, too, before you apply it again");
	pxe__host__free_unpacked(change.host, NULL);
	return result;
}

static const struct command_option replace_options[] = {
	{"mac", "MAC", true, "each card of the new machine, or the one new card"},
	{"card", "MAC", false,
		"replace only this card, and keep the host's other cards and its UUID"},
	{"uuid", "UUID", false, "the UUID of the new machine (default: none if all cards are new)"},
};

const struct command host_replace_commands[] = {
	{"host", "replace", "NAME", 1, 1, "give a host a new network card or machine",
		"The host keeps its settings and reserved addresses. If the old card has a lease of one, the "
		"command asks before it releases that lease. It returns when the new card can get the addresses.",
		"  pxectl host replace n07 --mac 52:54:00:aa:01:07\n"
		"  pxectl host replace db1 --card d4:be:d9:00:10:02 --mac d4:be:d9:00:20:02",
		OPTIONS(replace_options), cmd_host_replace},
	{0},
};
