#include "node/tracking/machines/machines_results.h"

#include "node/log/log.h"
#include "node/tracking/machines/machines_change.h"
#include "node/tracking/machines/machines_end.h"
#include "node/tracking/machines/machines_inventory.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/state/census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define END(name)   PXE__BOOT_END_KIND__BOOT_END_##name
#define END_KEEP_MS (UINT64_C(1000) * RULE_TIME_LIMIT_MAX_S)
#define STATUS_MS   1000 /* a member's status that is older may not show its newest result */
#define PAUSE_MS    (UINT64_C(2) * MACHINES_PACE_MS)

/* While it is proposed, only its outcome frees it, which may come after machines_results_fini(). */
struct machines_result {
	struct machines_results *results; /* NULL: closed */
	LIST_ENTRY(machines_result) link;
	Pxe__BootEnd *end;
	bool is_proposed, is_held;
	uint64_t once_ms; /* the token with which it was proposed */
	uint32_t attempt;
	uint64_t deadline_ms; /* by the loop's clock */
	uint64_t due_ms;      /* it is not proposed before, likewise */
	uint64_t applied;     /* the log index when it arrived */
	uint64_t queued_ms;   /* when it arrived, by the loop's clock; 0: in an earlier process */
	uint64_t stamp_ms;    /* of the state at that time */
	bool has_key;         /* it is in the journal, or being written */
	uint8_t key[REPLICA_RESULT_KEY_BYTES];
	uint64_t journal_number;
	struct machines_change change;
	/* The request that waits for its answer; `done` is NULL if none does. */
	struct content_outcome *outcome;
	void (*done)(void *ctx);
	void *ctx;
};

static const struct model *model_of(const struct machines_results *results)
{
	return replica_model(results->config->replica);
}

static bool is_result(Pxe__BootEndKind kind)
{
	return kind == END(OK) || kind == END(ADDRESS) || kind == END(FAILED);
}

static const Pxe__BootEnd *find_queued(
	const struct machines_results *results, const char *host, Pxe__BootEndKind kind)
{
	for (const struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = LIST_NEXT(entry, link))
		if (entry->end->kind == kind && strcmp(entry->end->host, host) == 0)
			return entry->end;
	return NULL;
}

/* ---- tokens */

static const Pxe__Once *once_of(const struct machines_result *entry)
{
	const struct model *model = model_of(entry->results);
	const Pxe__Host *host = model_once_host(model, entry->end->mac, entry->end->host);

	return host != NULL ? model_once(model, host->name) : NULL;
}

/* Without a quorum, this node's estimate of the cluster time may have been ahead. The result would
 * then seem to belong to a later try. */
static uint64_t corrected_arrival_ms(const struct machines_result *entry)
{
	const struct machines_config *config = entry->results->config;
	uint64_t now_ms = replica_now_ms(config->replica);
	uint64_t age_ms = uv_now(config->loop) - entry->queued_ms;

	if (entry->queued_ms == 0 || now_ms >= entry->end->arrived_ms + age_ms ||
		entry->end->arrived_ms <= entry->stamp_ms)
		return entry->end->arrived_ms;
	return now_ms > entry->stamp_ms + age_ms ? now_ms - age_ms : entry->stamp_ms;
}

/* A recovered cluster may have lost later tries, so it cannot tell which one has succeeded. */
static bool may_be_of_lost_try(const struct machines_result *entry, const Pxe__BootEnd *end)
{
	const Pxe__Once *once = once_of(entry);

	return end->kind == END(OK) && end->once_ms == 0 && once != NULL &&
	       once->stop == ONCE_STOP(RECOVERY) && end->arrived_ms >= once->ended_ms;
}

/* A URL without a token means the try that was current when the report arrived. So does a token with
 * an earlier try of the same arming: answers may have come from a node that lagged, and a permit can
 * begin a try.
 *
 * Only the time can name that try, because this node's state at the arrival may be too old or too new:
 * - The survivor of a pair may have the claim in its log without knowing that it was committed. It would
 *   acknowledge a success for the previous try, which the log refuses, and the disk would be erased again.
 * - A paused node may apply a later claim before it reads the report from its socket. The success of the
 *   old installer would then complete the new try.
 *
 * The system of an earlier try may still be on another disk, so a first boot must name its try itself.
 * A ticket does, because no try follows the delivery of its secrets. */
static Pxe__BootEnd with_token(const struct machines_result *entry)
{
	const Pxe__OnceTry last = once_last_try(once_of(entry));
	Pxe__BootEnd end = *entry->end;

	/* The log needs the time only to tell whether the secrets had been given. */
	end.arrived_ms = corrected_arrival_ms(entry);
	end.latest_ms = 0; /* an old journal may have it */
	if ((end.kind == END(FIRST_BOOT) && end.armed_ms == 0) || may_be_of_lost_try(entry, &end))
		return end;
	/* Only the token shows that an installer has read answers that were served outside a try. */
	if (end.kind == END(OK) && once_try_is_uncounted(last))
		return end;
	if (last.armed_ms != 0 && end.arrived_ms >= last.claimed_ms &&
		(end.once_ms == 0 || (end.once_ms == last.armed_ms && end.attempt < last.number))) {
		end.once_ms = last.armed_ms;
		end.attempt = last.number;
	}
	return end;
}

/* Would the entry be proposed differently by now? */
static bool is_outdated(const struct machines_result *entry)
{
	const Pxe__BootEnd end = with_token(entry);

	return end.once_ms != entry->once_ms || end.attempt != entry->attempt;
}

/* The partner of a node that is to lose its vote commits that change alone, and everything after it. */
static bool is_in_every_quorum(
	const struct machines_results *results, const struct replica_view *view)
{
	const Pxe__Member *self = model_member(model_of(results), view->self);

	return !replica_others_suffice(view) &&
	       (self == NULL || model_member_votes(model_of(results), self));
}

/* Only a node that every quorum needs can be sure that the boot has not ended. */
static bool is_assumed(const struct machines_results *results, const Pxe__BootEnd *end)
{
	const struct replica *replica = results->config->replica;
	const Pxe__Once *once = model_once(model_of(results), end->host);
	struct replica_view view;

	replica_get_view(replica, &view);
	if (end->once_ms != 0 &&
		(end->kind == END(OK) || (end->kind == END(FAILED) && once_lacks_result(once))))
		return false;
	return !is_in_every_quorum(results, &view) ||
	       !once_expects_report(once, replica_now_ms(replica));
}

/* ---- the queue */

static struct machines_result *add(struct machines_results *results, const Pxe__BootEnd *end)
{
	struct machines_result *entry = mem_calloc(1, sizeof *entry);
	struct replica_view view;

	replica_get_view(results->config->replica, &view);
	entry->results = results;
	entry->end = msg_copy(&end->base);
	entry->applied = view.applied;
	entry->queued_ms = uv_now(results->config->loop);
	entry->stamp_ms = model_stamp_ms(model_of(results));
	entry->deadline_ms = uv_now(results->config->loop) + END_KEEP_MS;
	LIST_INSERT_HEAD(&results->queue, entry, link);
	results->count++;
	return entry;
}

static void answer(struct machines_result *entry, bool is_acknowledged)
{
	void (*done)(void *ctx) = entry->done;

	if (done == NULL)
		return;
	if (is_acknowledged && entry->outcome != NULL)
		entry->outcome->verdict = CONTENT_GRANTED;
	entry->done = NULL;
	done(entry->ctx);
}

static void free_entry(struct machines_result *entry)
{
	pxe__boot_end__free_unpacked(entry->end, NULL);
	free(entry);
}

static void drop(struct machines_result *entry)
{
	struct machines_results *results = entry->results;

	answer(entry, false);
	if (entry->has_key)
		replica_journal_put(
			results->config->replica, entry->key, sizeof entry->key, NULL, 0);
	results->held -= entry->is_held;
	replica_set_holds_results(results->config->replica, results->held > 0);
	LIST_REMOVE(entry, link);
	results->count--;
	free_entry(entry);
}

/* ---- without a quorum */

/* Can this node keep every further try from overtaking a result in its journal? Unless it knows the
 * time, it dates the result by its state, which must then include the claim. */
static bool may_acknowledge_alone(const struct machines_results *results)
{
	struct replica_view view;

	replica_get_view(results->config->replica, &view);
	if (view.member_count == 0 || model_settings(model_of(results)) == NULL)
		return false; /* It has just joined, and does not know the other members yet. */
	return is_in_every_quorum(results, &view) && !replica_is_suspended(&view) &&
	       (view.time_known || view.applied == view.last);
}

static void hold(struct machines_result *entry)
{
	entry->results->held += !entry->is_held;
	entry->is_held = true;
	replica_set_holds_results(entry->results->config->replica, true);
}

static void write_journal(struct machines_result *entry)
{
	struct machines_results *results = entry->results;
	const uint64_t parts[] = {replica_incarnation(results->config->replica), ++results->serial};

	if (entry->has_key)
		return;
	ProtobufCBinaryData packed = msg_pack(&entry->end->base);
	entry->key[0] = 'r';
	memcpy(entry->key + 1, parts, sizeof parts);
	entry->has_key = true;
	entry->journal_number = replica_journal_put(
		results->config->replica, entry->key, sizeof entry->key, packed.data, packed.len);
	free(packed.data);
}

static void answer_if_durable(struct machines_result *entry)
{
	if (entry->done != NULL && entry->has_key &&
		entry->journal_number <= entry->results->durable)
		answer(entry, may_acknowledge_alone(entry->results));
}

/* Anyone can send a report, so those of undeclared machines are not kept. The other kinds are
 * repeated or dispensable. */
static void keep(struct machines_result *entry)
{
	if (!is_result(entry->end->kind) || entry->end->host[0] == '\0') {
		answer(entry, entry->end->kind != END(FIRST_BOOT) &&
				      may_acknowledge_alone(entry->results));
		drop(entry);
		return;
	}
	hold(entry);
	write_journal(entry);
	answer_if_durable(entry);
}

void machines_results_on_journal(struct machines_results *results, uint64_t number)
{
	results->durable = number;
	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = LIST_NEXT(entry, link))
		answer_if_durable(entry);
}

/* ---- proposing */

static void propose(struct machines_result *entry);

/* An installer restarts its machine after an acknowledgement. While the boot waits for a result, a stale
 * report is therefore not acknowledged: this node's clock or state may be the cause, and a retry may count. */
static bool may_acknowledge(const struct machines_result *entry, Pxe__Verdict verdict)
{
	const Pxe__Once *once = once_of(entry);
	const uint64_t now_ms = replica_now_ms(entry->results->config->replica);

	/* The unit repeats its report until the log has taken it, or never will. */
	if (entry->end->kind == END(FIRST_BOOT))
		return verdict != PXE__VERDICT__VERDICT_CONFLICT;
	/* A boot that was armed again during its try still waits for the result of that try. */
	return verdict != PXE__VERDICT__VERDICT_STALE ||
	       (!once_is_under_way(once) &&
		       !(once_is_open(once) && once_expects_report(once, now_ms)));
}

/* The sender of a success takes an acknowledgement to mean that the host is no longer armed. A token
 * shows that the report is about an earlier arming. */
static bool leaves_host_armed(const struct machines_result *entry, Pxe__Verdict verdict)
{
	const Pxe__Once *once = once_of(entry);

	return entry->end->kind == END(OK) && entry->end->once_ms == 0 &&
	       verdict != PXE__VERDICT__VERDICT_OK && once_phase(once) == ONCE_PHASE(ARMED) &&
	       once->erases == PXE__ERASES__ERASES_YES && may_acknowledge(entry, verdict);
}

static void on_ended(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct machines_result *entry = ctx;

	entry->is_proposed = false;
	if (entry->results == NULL) {
		free_entry(entry);
	} else if (outcome != REPLICA_APPLIED ||
		   result->verdict == PXE__VERDICT__VERDICT_DUPLICATE) {
		keep(entry); /* the next tick retries it */
	} else if (result->verdict != PXE__VERDICT__VERDICT_OK && is_outdated(entry)) {
		propose(entry);
	} else if (leaves_host_armed(entry, result->verdict)) {
		if (entry->done != NULL && entry->outcome != NULL)
			entry->outcome->verdict = CONTENT_DENIED;
		drop(entry);
	} else {
		if (result->verdict == PXE__VERDICT__VERDICT_OK)
			machines_change_report(
				&entry->change, entry->results->config, entry->end->host);
		answer(entry, may_acknowledge(entry, result->verdict));
		drop(entry);
	}
}

/* May free the entry. */
static void propose(struct machines_result *entry)
{
	const struct machines_config *config = entry->results->config;
	Pxe__BootEnd end = with_token(entry);
	Pxe__Command command = msg_command(&end.base);

	entry->once_ms = end.once_ms;
	entry->attempt = end.attempt;
	machines_change_begin(&entry->change, config, end.host);
	entry->is_proposed = true;
	if (replica_propose(config->replica, &command, MACHINES_CLAIM_MS, on_ended, entry) !=
		REPLICA_APPLIED) {
		entry->is_proposed = false;
		keep(entry);
	}
}

/* ---- reports */

/* A process that was paused does not know whether there was a quorum meanwhile. */
static void watch_quorum(struct machines_results *results, struct replica_view *ret_view)
{
	uint64_t now_ms = uv_now(results->config->loop);

	replica_get_view(results->config->replica, ret_view);
	if (now_ms > results->watched_ms + PAUSE_MS) {
		results->paused_ms = results->watched_ms;
		results->resumed_ms = results->no_quorum_ms = now_ms;
	}
	if (!ret_view->has_quorum)
		results->no_quorum_ms = now_ms;
	results->watched_ms = now_ms;
}

/* A report may have waited in a socket while this process was paused, and the other nodes may have
 * begun a later installation meanwhile. It is therefore dated before the pause. */
static uint64_t arrival_ms(struct machines_results *results)
{
	uint64_t cluster_ms = replica_now_ms(results->config->replica);
	uint64_t now_ms = uv_now(results->config->loop);
	struct replica_view view;

	watch_quorum(results, &view);
	if (results->resumed_ms == 0 || now_ms > results->resumed_ms + MACHINES_PACE_MS ||
		is_in_every_quorum(results, &view))
		return cluster_ms;
	return cluster_ms > now_ms - results->paused_ms ? cluster_ms - (now_ms - results->paused_ms)
							: 1;
}

/* A client repeats its report while there is no quorum, during which the log does not advance. */
static struct machines_result *find_repeated(
	const struct machines_results *results, const Pxe__BootEnd *end)
{
	struct replica_view view;

	replica_get_view(results->config->replica, &view);
	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = LIST_NEXT(entry, link))
		if (entry->is_held && entry->applied == view.applied &&
			entry->end->kind == end->kind && entry->end->armed_ms == end->armed_ms &&
			entry->end->once_ms == end->once_ms &&
			entry->end->attempt == end->attempt &&
			entry->end->is_waiting == end->is_waiting &&
			strcmp(entry->end->host, end->host) == 0 &&
			entry->end->mac.len == end->mac.len &&
			(end->mac.len == 0 ||
				memcmp(entry->end->mac.data, end->mac.data, end->mac.len) == 0))
			return entry;
	return NULL;
}

void machines_results_report(struct machines_results *results, const struct content_claim *claim,
	void (*done)(void *done_ctx), void *done_ctx)
{
	Pxe__BootEnd end = *claim->command->boot_end;
	const Pxe__Host *host = model_once_host(model_of(results), end.mac, end.host);

	if (host != NULL)
		end.host = host->name;
	struct machines_result *entry = find_repeated(results, &end);
	bool is_repeated = entry != NULL;

	if (!is_repeated && results->count >= (end.host[0] != '\0' && is_result(end.kind)
							      ? MACHINES_RESULTS_MAX
							      : MACHINES_RESULTS_MAX / 2)) {
		done(done_ctx);
		return;
	}
	end.arrived_ms = arrival_ms(results);
	end.is_assumed = is_assumed(results, &end);
	if (!is_repeated)
		entry = add(results, &end);
	answer(entry, false);
	entry->outcome = claim->outcome;
	entry->done = done;
	entry->ctx = done_ctx;
	if (!entry->is_proposed)
		propose(entry);
}

/* ---- what the node finds out by itself */

static void queue_end(struct machines_results *results, const Pxe__Once *once,
	Pxe__BootEndKind kind, char *text, ProtobufCBinaryData mac, uint64_t delay_ms)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	/* The other kinds leave room for results. */
	if (results->count >= (is_result(kind) ? MACHINES_RESULTS_MAX : MACHINES_RESULTS_MAX / 8))
		return;
	end.host = once->host;
	end.kind = kind;
	end.text = text;
	end.mac = mac;
	end.arrived_ms = arrival_ms(results);
	end.once_ms = once_is_under_way(once) ? once->armed_ms : once_last_try(once).armed_ms;
	if (kind == END(ADDRESS) && once_phase(once) == ONCE_PHASE(ARMED)) {
		/* If another node has begun a try of this arming, with_token() finds it by the time. */
		end.once_ms = once->armed_ms;
	} else if (once->secrets || is_result(kind)) {
		/* A result was inferred from this record, so it must not end a later boot. */
		end.armed_ms = once->armed_ms;
		end.boot = once->boot;
	}
	if (kind == END(SILENT) || kind == END(RESTART) || delay_ms > 0
			? find_queued(results, once->host, kind) != NULL
			: find_repeated(results, &end) != NULL)
		return;
	struct machines_result *entry = add(results, &end);

	if (delay_ms > 0)
		entry->due_ms = uv_now(results->config->loop) + delay_ms;
	else
		propose(entry);
}

/* Does this network boot show that an installer which may be writing has ended? */
static bool leaves_installer(
	const struct machines_results *results, const struct event *event, const Pxe__Host *host)
{
	const struct model *model = model_of(results);
	const ProtobufCBinaryData mac = {event->mac_bytes, (uint8_t *)(uintptr_t)event->mac};

	if (event->kind != PXE__EVENT_KIND__EVENT_DHCP_DISCOVER || event->arch == 0 ||
		event->stage == PXE__BOOT_STAGE__STAGE_SYSTEM)
		return false;
	const Pxe__Once *once = model_once(model, host->name);
	const uint64_t now_ms = replica_now_ms(results->config->replica);

	return !once_is_open(once) && (once_may_be_writing(once, now_ms) ||
					      (model_usual_writer(model, host, now_ms) != NULL &&
						      model_usual_is_disk(model, host, mac)));
}

void machines_results_on_event(
	struct machines_results *results, const struct event *event, const Pxe__Host *host)
{
	const Pxe__Once *once = model_once(model_of(results), host->name);
	struct event copy = *event;
	Pxe__Once named = PXE__ONCE__INIT;
	Pxe__BootEndKind kind;
	uint64_t delay_ms = 0;
	char text[256];

	const Pxe__BootEnd *success = find_queued(results, host->name, END(OK));

	if (copy.ticket.armed_ms != 0 && !machines_end_knows(once, &copy.ticket)) {
		/* This node may lag behind the boot that a ticket names, so the log decides. */
		named.host = host->name;
		named.phase = ONCE_PHASE(LOADING);
		named.ends = PXE__ENDS__ENDS_REPORT;
		named.secrets = true;
		named.armed_ms = copy.ticket.armed_ms;
		named.boot = copy.ticket.boot;
		once = &named;
	} else if (success != NULL && once_is_under_way(once)) {
		/* The success waits for the quorum, but the machine goes on. */
		named = once_published(once);
		named.phase = ONCE_PHASE(SUCCEEDED);
		named.ended_ms = success->arrived_ms;
		once = &named;
	}
	kind = machines_end_of(
		once, event, replica_now_ms(results->config->replica), text, sizeof text);
	kind = machines_root_end_of(model_of(results), once, event, kind, text, sizeof text);
	if (machines_unproven_is(model_of(results), once, event)) {
		if (event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP) {
			kind = END(FAILED);
			snprintf(text, sizeof text, MACHINES_UNPROVEN_END);
			delay_ms = MACHINES_UNPROVEN_MS;
		} else if (kind != END(ADDRESS) &&
			   machines_unproven_is_sign(model_of(results), once, event)) {
			kind = END(PROGRESS);
			snprintf(text, sizeof text, MACHINES_UNPROVEN_SIGN);
		}
	}
	if (kind == END(ADDRESS) && event->kind == PXE__EVENT_KIND__EVENT_SYSTEM_UP &&
		model_once_may_erase(model_of(results), once))
		snprintf(text, sizeof text,
			"the system requested an address; the result of the installation is unknown");
	if (kind == END(NONE) && leaves_installer(results, event, host)) {
		kind = END(RESTART);
		named.host = host->name;
		once = once != NULL ? once : &named;
	}
	if (kind != END(NONE))
		queue_end(results, once, kind, text,
			(ProtobufCBinaryData){copy.mac_bytes, copy.mac}, delay_ms);
}

/* Every node proposes this, because the leader may be a witness. The first proposal counts. */
static bool end_if_overdue(void *ctx, const void *once)
{
	struct machines_results *results = ctx;
	char text[] = "";

	if (once_is_overdue(once, replica_now_ms(results->config->replica)))
		queue_end(results, once, END(SILENT), text, (ProtobufCBinaryData){0, NULL}, 0);
	return true;
}

static void retry_ends(struct machines_results *results)
{
	struct machines_result *next;

	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = next) {
		next = LIST_NEXT(entry, link);
		if (entry->is_proposed || uv_now(results->config->loop) < entry->due_ms)
			continue;
		if (entry->has_key || uv_now(results->config->loop) < entry->deadline_ms) {
			propose(entry);
			continue;
		}
		log_warn("cannot record the boot result of %s: no quorum", entry->end->host);
		drop(entry);
	}
}

void machines_results_tick(struct machines_results *results)
{
	struct replica_view view;

	watch_quorum(results, &view);
	retry_ends(results);
	if (model_census(model_of(results))->open_profiles.entries.count > 0)
		model_each(
			model_of(results), PXE__OBJECT_KIND__OBJECT_ONCE, end_if_overdue, results);
}

/* ---- results that a further try must wait for */

bool machines_results_are_held(
	const struct machines_results *results, const char *host, bool only_acknowledged)
{
	struct replica_view view;

	replica_get_view(results->config->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *member = &view.member[i];
		bool is_needed = member->voter && !replica_others_suffice(&view);

		/* A member may have been needed when it acknowledged, before another one joined. */
		if (member->status.holds_results &&
			(is_needed ||
				(member->live && !(only_acknowledged && member->status.isolated))))
			return true;
	}
	return results->held > 0 || find_queued(results, host, END(OK)) != NULL ||
	       find_queued(results, host, END(ADDRESS)) != NULL ||
	       find_queued(results, host, END(FAILED)) != NULL;
}

bool machines_results_may_be_unheard(struct machines_results *results, bool only_acknowledged)
{
	struct replica_view view;

	watch_quorum(results, &view);
	if (only_acknowledged && (replica_others_suffice(&view) || view.member_count == 1))
		return false;
	/* Only a member without which there is no quorum acknowledges results by itself. */
	for (unsigned i = 0; !replica_others_suffice(&view) && i < view.member_count; i++)
		if (view.member[i].voter && view.member[i].id != view.self &&
			view.member[i].heard_ms_ago > STATUS_MS)
			return true;
	return uv_now(results->config->loop) < results->no_quorum_ms + RESULTS_DUE_MS;
}

bool machines_results_may_predate(struct machines_results *results, uint64_t cluster_ms)
{
	uint64_t now_ms = replica_now_ms(results->config->replica);
	uint64_t earliest_ms = arrival_ms(results);

	return earliest_ms < now_ms && earliest_ms < cluster_ms;
}

/* ---- life cycle */

static bool load(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	Pxe__BootEnd *end = key_bytes == REPLICA_RESULT_KEY_BYTES
				    ? pxe__boot_end__unpack(NULL, value_bytes, value)
				    : NULL;

	if (end == NULL)
		return true;
	struct machines_result *entry = add(ctx, end);
	entry->applied = UINT64_MAX; /* not known, so no report is taken for a repetition of it */
	entry->queued_ms = 0;
	entry->has_key = true;
	memcpy(entry->key, key, key_bytes);
	hold(entry);
	pxe__boot_end__free_unpacked(end, NULL);
	return true;
}

void machines_results_init(struct machines_results *results, const struct machines_config *config)
{
	*results = (struct machines_results){.config = config,
		.no_quorum_ms = uv_now(config->loop),
		.watched_ms = uv_now(config->loop)};
	replica_journal_each(config->replica, load, results);
}

void machines_results_fini(struct machines_results *results)
{
	struct machines_result *next;

	for (struct machines_result *entry = LIST_FIRST(&results->queue); entry != NULL;
		entry = next) {
		next = LIST_NEXT(entry, link);
		answer(entry, false);
		if (entry->is_proposed)
			entry->results = NULL;
		else
			free_entry(entry);
	}
	LIST_INIT(&results->queue);
	results->count = 0;
}
