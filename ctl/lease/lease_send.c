#include "ctl/lease/lease_send.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/cli/progress.h"
#include "ctl/client/client.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/rule_level.h"

#include <stdlib.h>
#include <string.h>

#define SEND_WINDOW        2u /* requests under way; a node may apply them in one iteration */
#define SEND_IDLE_MS       10000u
#define SEND_LOOK_MS       100u /* so often it is seen that somebody breaks it off */
#define SEND_TRIES         6u   /* one after the other, without an answer */
#define SEND_PAUSE_MS      500u
#define SEND_BUSY_MS       30000u /* a node that takes no lease for so long is not waited for */
#define SEND_BUSY_PAUSE_MS 100u

#define DAY_S UINT64_C(86400)
/* A lease without end has one here, a hundred years, less a day or two: the same all day long. */
#define ENDLESS_S (UINT64_C(36499) * DAY_S)

struct parcel {
	struct lease_entry *entry;
	const char *why; /* refused for this */
	bool answered;
};

struct flight {
	uint64_t sequence;
	size_t first, count; /* parcels; those among them that were answered before are not in it */
};

struct sender {
	struct ctl *ctl;
	struct import *im;
	uint64_t now_s;
	struct parcel *parcels;
	size_t count, next;
	struct flight flights[SEND_WINDOW];
	size_t flight_count;
	bool is_trial;
	bool sends_ended;    /* the parcels are ended leases, whose refusals do not matter */
	bool heard;          /* since the last try began */
	bool has_unanswered; /* a try ended before the outcome of a request was known */
	bool is_busy;        /* the node has too much to do, so no more is sent in this try */
	char busy[256];      /* as the node said it */
	struct lease_sent *sent;
	struct progress progress;
};

/* ---- requests */

struct lease_buffer {
	Pxe__Lease lease;
	uint8_t ip[IP_BYTES_MAX];
};

static Pxe__Lease *fill(
	struct lease_buffer *buffer, const struct lease_entry *entry, uint64_t now_s)
{
	Pxe__Lease *lease = &buffer->lease;
	uint64_t expires_s = entry->expires_s;

	if (!lease_entry_runs(entry, now_s))
		expires_s = expires_s < now_s ? expires_s : now_s;
	else if (expires_s == LEASE_IMPORT_ENDLESS)
		expires_s = now_s / DAY_S * DAY_S + ENDLESS_S;
	pxe__lease__init(lease);
	lease->ip = msg_ip_field(entry->ip, buffer->ip);
	lease->mac = (ProtobufCBinaryData){entry->mac_size, (uint8_t *)(uintptr_t)entry->mac};
	lease->client_id = (ProtobufCBinaryData){
		entry->client_id_size, (uint8_t *)(uintptr_t)entry->client_id};
	lease->hostname = (char *)(uintptr_t)entry->hostname;
	lease->expires_ms = 1000 * expires_s;
	return lease;
}

static int post(struct sender *sender, struct flight *flight, Pxe__LeaseImport *import)
{
	Pxe__Change change = PXE__CHANGE__INIT;
	Pxe__Command command = msg_command(&import->base);

	change.command = &command;
	int result = client_send(
		sender->ctl, sender->is_trial ? &import->base : &change.base, &flight->sequence);
	if (result == CTL_OK)
		sender->flights[sender->flight_count++] = *flight;
	return result;
}

static int send_next(struct sender *sender)
{
	struct lease_buffer buffers[RULE_IMPORT_MAX];
	Pxe__Lease *leases[RULE_IMPORT_MAX];
	Pxe__LeaseImport import = PXE__LEASE_IMPORT__INIT;
	struct flight flight = {.first = sender->next};
	size_t count = 0;

	for (; sender->next < sender->count && count < RULE_IMPORT_MAX; sender->next++) {
		const struct parcel *parcel = &sender->parcels[sender->next];
		if (parcel->answered && count == 0)
			flight.first = sender->next + 1;
		else if (parcel->answered)
			break; /* a request holds parcels that lie side by side */
		else {
			leases[count] = fill(&buffers[count], parcel->entry, sender->now_s);
			count++;
		}
	}
	flight.count = count;
	if (count == 0)
		return CTL_OK;
	import.leases = leases;
	import.n_leases = count;
	import.have_ended = sender->sends_ended;
	return post(sender, &flight, &import);
}

/* ---- answers */

static void refuse(
	struct sender *sender, struct parcel *parcel, const char *why, Pxe__Verdict verdict)
{
	if (parcel->why != NULL)
		return;
	parcel->why = import_copy(sender->im, why, strlen(why));
	sender->sent->refused++;
	sender->sent->no_subnet += verdict == PXE__VERDICT__VERDICT_NO_SUBNET;
	sender->sent->in_use += verdict == PXE__VERDICT__VERDICT_IN_USE;
}

static int on_answer(
	struct sender *sender, const struct flight *flight, const Pxe__AdminReply *reply)
{
	struct parcel *parcels = &sender->parcels[flight->first];
	size_t refused_before = sender->sent->refused, known = 0;

	if (reply->refusal != NULL && reply->refusal->cause == PXE__REFUSAL_CAUSE__REFUSAL_BUSY) {
		sender->is_busy = true;
		snprintf(sender->busy, sizeof sender->busy, "%s", reply->message);
		return CTL_OK;
	}
	if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK)
		return ctl_fail_refusal(sender->ctl, ctl_exit_of(reply->status), reply->refusal,
			"%s", reply->message);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_DONE) {
		known = reply->done->known < flight->count ? reply->done->known : flight->count;
		for (size_t i = 0; i < reply->done->n_refused; i++)
			if (reply->done->refused[i]->index < flight->count)
				refuse(sender, &parcels[reply->done->refused[i]->index],
					reply->done->refused[i]->why,
					reply->done->refused[i]->verdict);
	}
	for (size_t i = 0; i < flight->count; i++)
		parcels[i].answered = true;
	sender->heard = true;
	sender->sent->known += known;
	sender->sent->taken += flight->count - known - (sender->sent->refused - refused_before);
	progress_add(&sender->progress, flight->count);
	return CTL_OK;
}

static int take_next(struct sender *sender)
{
	uint64_t end_ms = clock_now_ms() + SEND_IDLE_MS;
	Pxe__AdminReply *reply;
	int result;

	do
		result = client_take(sender->ctl, SEND_LOOK_MS, &reply);
	while (result == CTL_OK && reply == NULL && !ctl_is_ending() && clock_now_ms() < end_ms);
	if (result != CTL_OK || (reply == NULL && ctl_is_ending()))
		return result;
	if (reply == NULL)
		return ctl_fail(sender->ctl, CTL_UNKNOWN, "%s has not answered for %u s",
			client_answered(sender->ctl), SEND_IDLE_MS / 1000);
	for (size_t i = 0; i < sender->flight_count && result == CTL_OK; i++) {
		struct flight flight = sender->flights[i];
		if (flight.sequence != reply->sequence)
			continue;
		sender->flights[i] = sender->flights[--sender->flight_count];
		result = on_answer(sender, &flight, reply);
		for (size_t k = 0; result != CTL_OK && k < sender->flight_count; k++)
			sender->has_unanswered |= sender->flights[k].sequence < flight.sequence;
		break;
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

/* ---- the whole */

static struct lease_subnet subnet_of(const Pxe__Subnet *subnet)
{
	ipaddr ip = msg_ip_get(subnet->network_ip);

	return (struct lease_subnet){.first = ip_network(ip, subnet->prefix_len),
		.last = ip_last(ip, subnet->prefix_len),
		.by_client_id =
			subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID};
}

static bool is_parcel(const struct sender *sender, const struct lease_entry *entry)
{
	return sender->sends_ended ? lease_entry_has_ended(entry, sender->now_s)
				   : lease_entry_runs(entry, sender->now_s) && entry->newer == NULL;
}

static void choose_parcels(
	struct sender *sender, struct lease_list *list, const Pxe__ObjectList *cluster)
{
	struct lease_subnet *subnets = mem_calloc(cluster->n_subnets + 1, sizeof *subnets);

	sender->parcels = mem_calloc(list->count + 1, sizeof *sender->parcels);
	for (size_t i = 0; i < cluster->n_subnets; i++)
		subnets[i] = subnet_of(cluster->subnets[i]);
	sender->sent->older = lease_import_choose(list, subnets, cluster->n_subnets, sender->now_s);
	free(subnets);
	for (size_t i = 0; i < list->count; i++)
		if (is_parcel(sender, &list->entry[i]))
			sender->parcels[sender->count++].entry = &list->entry[i];
	if (sender->sends_ended && cluster->level < STATE_LEVEL_RECALL) {
		ctl_hint(sender->ctl,
			"ended leases are remembered only after the cluster's upgrade has finished");
		sender->count = 0;
	}
	progress_start(&sender->progress, sender->ctl,
		sender->sends_ended ? "ended leases" : "leases", sender->count);
	sender->progress.is_count = true;
}

static int send_once(struct sender *sender, struct lease_list *list)
{
	size_t mark = client_mark(sender->ctl);
	const Pxe__ObjectList *cluster;
	/* Also finds a node that answers. */
	int result = client_objects(sender->ctl, PXE__OBJECT_KIND__OBJECT_SUBNET, NULL, &cluster);

	if (result != CTL_OK)
		return result;
	if (sender->parcels == NULL)
		choose_parcels(sender, list, cluster);
	client_release(sender->ctl, mark);
	sender->next = sender->flight_count = 0;
	sender->is_busy = false;
	while (result == CTL_OK && !ctl_is_ending()) {
		bool has_more = sender->next < sender->count && !sender->is_busy;
		if (has_more && sender->flight_count < SEND_WINDOW)
			result = send_next(sender);
		else if (sender->flight_count > 0)
			result = take_next(sender);
		else
			break;
	}
	sender->has_unanswered |=
		result == CTL_UNKNOWN || (result == CTL_UNREACHABLE && sender->flight_count > 0);
	return result;
}

/* Is it worth while to go on after a try that ended so? Waits a moment, then. */
static bool may_go_on(struct sender *sender, int *result, unsigned tries, uint64_t heard_ms)
{
	if (ctl_is_ending() || sender->parcels == NULL)
		return false;
	if (*result == CTL_OK && sender->is_busy) {
		if (clock_now_ms() - heard_ms >= SEND_BUSY_MS) {
			*result = ctl_fail(sender->ctl, CTL_REFUSED, "%s", sender->busy);
			return false;
		}
		clock_sleep_ms(SEND_BUSY_PAUSE_MS);
		return true;
	}
	/* The node that was asked died, or the leader did. */
	if (tries == SEND_TRIES ||
		(*result != CTL_UNREACHABLE && *result != CTL_UNKNOWN && *result != CTL_NO_QUORUM))
		return false;
	ctl_note(sender->ctl, "retrying in a moment with any node that answers");
	clock_sleep_ms(SEND_PAUSE_MS);
	return true;
}

static void tell(const struct sender *sender, const struct lease_list *list)
{
	const struct parcel *parcel = sender->parcels;
	size_t told = 0;

	for (size_t i = 0; i < list->count; i++) {
		const struct lease_entry *entry = &list->entry[i];
		bool is_sent = parcel != NULL && parcel->entry == entry;

		bool is_refused = is_sent && parcel->why != NULL;

		told += is_refused || entry->newer != NULL;
		if (is_refused && ctl_is_recording(sender->ctl))
			ctl_record_result(sender->ctl, TEXT_IP(entry->ip), REPORT_FAILED,
				json_pack("{s:o, s:o, s:I}", "text", msg_json_text(parcel->why),
					"file", msg_json_text(entry->at.file), "line",
					(json_int_t)entry->at.line));
		if (is_refused && told <= LEASE_TOLD_MAX)
			fprintf(sender->ctl->err, "%s:%u: %s: %s\n", entry->at.file, entry->at.line,
				TEXT_IP(entry->ip), parcel->why);
		if (entry->newer != NULL && told <= LEASE_TOLD_MAX) {
			bool is_same_file = entry->newer->at.file == entry->at.file;
			fprintf(sender->ctl->err,
				"%s:%u: %s: left out: the machine has a newer lease, %s (line "
				"%u%s%s)\n",
				entry->at.file, entry->at.line, TEXT_IP(entry->ip),
				TEXT_IP(entry->newer->ip), entry->newer->at.line,
				is_same_file ? "" : " of ",
				is_same_file ? "" : entry->newer->at.file);
		}
		parcel += is_sent;
	}
	if (told > LEASE_TOLD_MAX)
		ctl_note(sender->ctl, "and %zu more", told - LEASE_TOLD_MAX);
}

static int send_all(struct sender *sender, struct lease_list *list)
{
	uint64_t heard_ms = clock_now_ms();
	unsigned tries = 0;
	int result;

	do {
		sender->heard = false;
		result = send_once(sender, list);
		tries = sender->heard ? 1 : tries + 1;
		heard_ms = sender->heard ? clock_now_ms() : heard_ms;
	} while (may_go_on(sender, &result, tries, heard_ms));
	if (result != CTL_OK && sender->has_unanswered && !sender->is_trial)
		result = ctl_fail(sender->ctl, CTL_UNKNOWN,
			"a request was not answered, so it is unknown whether its leases were imported");
	if (sender->count > 0 && (result == CTL_OK || ctl_is_ending()))
		progress_end(&sender->progress);
	if (!sender->sends_ended)
		tell(sender, list);
	for (size_t i = 0; i < sender->count; i++)
		sender->sent->left += sender->parcels[i].answered ? 0 : 1;
	free(sender->parcels);
	return result;
}

int lease_send(struct ctl *ctl, struct import *im, struct lease_list *list, uint64_t now_s,
	bool is_trial, struct lease_sent *ret_sent)
{
	struct lease_sent ended = {0};
	struct sender running = {
		.ctl = ctl, .im = im, .now_s = now_s, .is_trial = is_trial, .sent = ret_sent};
	struct sender memory = {
		.ctl = ctl, .im = im, .now_s = now_s, .sends_ended = true, .sent = &ended};
	bool has_ended = false;

	memset(ret_sent, 0, sizeof *ret_sent);
	for (size_t i = 0; i < list->count; i++)
		has_ended = has_ended || lease_entry_has_ended(&list->entry[i], now_s);
	int result = send_all(&running, list);

	if (result == CTL_OK && has_ended && !is_trial && !ctl_is_ending())
		result = send_all(&memory, list);
	ret_sent->remembered = ended.taken;
	ret_sent->left += ended.left;
	return result;
}
