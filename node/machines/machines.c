#include "node/machines/machines.h"

#include "node/log/log.h"
#include "node/machines/machines_end.h"
#include "node/machines/machines_inventory.h"
#include "node/machines/machines_secrets.h"
#include "node/machines/machines_who.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup_secret.h"
#include "store/model/record.h"
#include "store/model/state_level.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define SETTLE_MS      4      /* between two looks at the durable state */
#define ENDS_MAX       4096   /* that wait for a quorum */
#define END_KEEP_MS    600000 /* for so long they do */
#define PROPOSE_END_MS 5000
/* After the quorum has returned, queued results are replicated within this time. */
#define RESULTS_DUE_MS (PROPOSE_END_MS + 2 * MACHINES_PACE_MS)
/* At most this many claims from foreign addresses are proposed in each period. */
#define FOREIGN_CLAIMS_MAX 50
#define FOREIGN_PERIOD_MS  5000
#define DELIVERIES_KEPT    251

enum task_kind { TASK_CLAIM, TASK_END, TASK_SEEN };

enum task_state {
	TASK_QUEUED,   /* CLAIM: not seen by the loop yet. END: to be proposed (again) */
	TASK_PROPOSED, /* its outcome will come */
	TASK_SETTLING, /* CLAIM: decided, but not in the durable state yet */
};

/* A proposal. Those that are PROPOSED are freed by their outcome, if need be after the service. */
struct task {
	struct machines *machines; /* NULL: the service is closed */
	STAILQ_ENTRY(task) queue;
	LIST_ENTRY(task) link;
	enum task_kind kind;
	enum task_state state;
	char host[64], text[256];
	struct content_claim claim;
	Pxe__BootEndKind end;
	uint64_t arrived_ms;       /* END: cluster time */
	uint64_t armed_ms;         /* END: with `mac`, identifies the boot if its host is renamed */
	struct boot_ticket ticket; /* END: names the boot, if it has secrets */
	bool is_granted;           /* CLAIM: by the log */
	uint8_t mac[16];
	size_t mac_bytes;
	uint64_t deadline_ms; /* of the loop's clock */
	Pxe__Once before;     /* `profile` is in before_profile */
	bool had_before;
	char before_profile[64];
	void (*done)(void *ctx);
	void *ctx;
};

/* A delivery of secrets that this node has reported. */
struct delivery {
	ipaddr ip;
	uint64_t armed_ms;
	Pxe__Transport by;
};

struct machines {
	struct machines_config config;
	struct machines_inventory inventory;
	struct machines_entry batch[MACHINES_BATCH];
	Pxe__Machine message[MACHINES_BATCH];
	Pxe__Machine *messages[MACHINES_BATCH];
	uint8_t ip[MACHINES_BATCH][IP_BYTES_MAX], ip6[MACHINES_BATCH][IP_BYTES_MAX];
	pthread_mutex_t lock; /* incoming, claims */
	STAILQ_HEAD(, task) incoming;
	size_t claims;           /* under way */
	LIST_HEAD(, task) tasks; /* the loop's */
	size_t ends;
	size_t batch_count;             /* of the last proposal */
	bool seen_proposed, seen_waits; /* there is urgent news besides */
	uint64_t seen_ms;               /* when it was proposed last, by the loop's clock */
	uint64_t no_quorum_ms;          /* when there last was none, by the loop's clock */
	uint64_t vault_serial;          /* when the threads last got the key for tickets */
	uint64_t foreign_until_ms;      /* end of the period, by the loop's clock */
	unsigned foreign_claims;        /* proposed in that period */
	struct delivery deliveries[DELIVERIES_KEPT]; /* a collision only repeats an event */
	uv_async_t wake;
	uv_timer_t pace, settle;
	unsigned open_handles;
};

/* ---- tasks */

static struct task *new_task(struct machines *machines, enum task_kind kind)
{
	struct task *task = mem_calloc(1, sizeof *task);

	task->machines = machines;
	task->kind = kind;
	pxe__once__init(&task->before);
	return task;
}

static const struct model *model_of(const struct machines *machines)
{
	return replica_model(machines->config.replica);
}

static void end_claim(struct task *task)
{
	struct machines *machines = task->machines;

	LIST_REMOVE(task, link);
	pthread_mutex_lock(&machines->lock);
	machines->claims--;
	pthread_mutex_unlock(&machines->lock);
	task->done(task->ctx);
	free(task);
}

static void note_before(struct task *task)
{
	const Pxe__Once *once = model_once(model_of(task->machines), task->host);

	task->had_before = once != NULL;
	if (once != NULL) {
		snprintf(task->before_profile, sizeof task->before_profile, "%s", once->profile);
		task->before.profile = task->before_profile;
		task->before.state = once->state;
		task->before.tries = once->tries;
		task->before.armed_ms = once->armed_ms;
	}
}

static void post_boot_event(const struct task *task, const char *profile, struct event *event)
{
	const Pxe__Host *host = model_host(model_of(task->machines), task->host);

	event->kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE;
	snprintf(event->host, sizeof event->host, "%s", task->host);
	snprintf(event->profile, sizeof event->profile, "%s", profile);
	if (host != NULL && host->n_mac > 0 && host->mac[0].len <= sizeof event->mac) {
		event->mac_bytes = (uint8_t)host->mac[0].len;
		memcpy(event->mac, host->mac[0].data, host->mac[0].len);
	}
	events_post(task->machines->config.events, event);
}

/* What the proposal has changed is an event, on this node alone. */
static void tell(struct task *task)
{
	const Pxe__Once *after = model_once(model_of(task->machines), task->host);
	struct event event = {.text = ""};

	if (after == NULL || !machines_end_text(task->had_before ? &task->before : NULL, after,
				     event.text, sizeof event.text))
		return;
	event.failed = after->state == PXE__ONCE_STATE__ONCE_FAILED;
	post_boot_event(task, after->profile, &event);
}

/* Arming the host again overwrites the record of a delivery, so it is also an event [P9]. Each node
 * reports the first one that it grants: the node that proposed an earlier one may have failed. */
static void report_delivery(const struct task *task)
{
	const struct content_claim *claim = &task->claim;
	const Pxe__Once *once = model_once(model_of(task->machines), task->host);
	struct delivery *known =
		&task->machines->deliveries[(claim->armed_ms + claim->ip) % DELIVERIES_KEPT];
	struct event event = {.text = ""};

	if (known->armed_ms == claim->armed_ms && known->ip == claim->ip && known->by == claim->by)
		return;
	*known = (struct delivery){claim->ip, claim->armed_ms, claim->by};
	snprintf(event.text, sizeof event.text, "secrets given to %s by %s", TEXT_IP(claim->ip),
		claim->by == PXE__TRANSPORT__TRANSPORT_HTTPS  ? "HTTPS"
		: claim->by == PXE__TRANSPORT__TRANSPORT_HTTP ? "HTTP"
							      : "TFTP");
	post_boot_event(task, once != NULL ? once->profile : "", &event);
}

/* ---- claims */

/* Does the disk hold the record as the model does? That is what other threads read. */
static bool is_durable(const struct machines *machines, const char *host)
{
	const Pxe__Once *once = model_once(model_of(machines), host);
	uint8_t key[RECORD_KEY_MAX], *value = NULL;
	size_t key_bytes = record_key(RECORD_ONCE, host, strlen(host), key), value_bytes = 0;
	int rc = kv_state_get(machines->config.kv, key, key_bytes, &value, &value_bytes);
	bool same;

	if (once == NULL || rc != 0)
		return once == NULL && rc == -ENOENT;
	ProtobufCBinaryData wanted = msg_pack(&once->base);
	same = wanted.len == value_bytes && memcmp(wanted.data, value, value_bytes) == 0;
	free(wanted.data);
	free(value);
	return same;
}

static void grant(const struct task *task)
{
	const struct machines *machines = task->machines;
	struct content_outcome *outcome = task->claim.outcome;

	if (outcome == NULL || !task->is_granted)
		return;
	if (task->claim.armed_ms == 0)
		outcome->verdict = CONTENT_GRANTED;
	else if (machines->config.vault != NULL)
		machines_secrets_open(
			machines->config.vault, model_of(machines), task->host, outcome);
}

/* After any other refusal of a claim, the machine boots its usual profile. */
static void note_verdict(struct task *task, const struct model_result *result)
{
	struct content_outcome *outcome = task->claim.outcome;

	task->is_granted = result->verdict == PXE__VERDICT__VERDICT_OK;
	if (outcome == NULL || task->is_granted ||
		(task->claim.armed_ms == 0 && result->verdict != PXE__VERDICT__VERDICT_DENIED))
		return;
	outcome->verdict = CONTENT_DENIED;
	snprintf(outcome->reason, sizeof outcome->reason, "%s", result->detail);
}

static void on_settle(uv_timer_t *timer)
{
	struct machines *machines = timer->data;
	struct task *next;
	bool more = false;

	for (struct task *task = LIST_FIRST(&machines->tasks); task != NULL; task = next) {
		next = LIST_NEXT(task, link);
		if (task->kind != TASK_CLAIM || task->state != TASK_SETTLING)
			continue;
		if (is_durable(machines, task->host)) {
			grant(task);
			end_claim(task);
		} else if (uv_now(machines->config.loop) >= task->deadline_ms) {
			end_claim(task);
		} else {
			more = true;
		}
	}
	if (!more)
		uv_timer_stop(timer);
}

/* A client that repeats itself has its boot claimed twice; that is one piece of news. */
static bool is_told(const struct task *task)
{
	for (const struct task *other = LIST_FIRST(&task->machines->tasks); other != NULL;
		other = LIST_NEXT(other, link))
		if (other != task && other->kind == TASK_CLAIM && other->state == TASK_SETTLING &&
			strcmp(other->host, task->host) == 0 &&
			strcmp(other->claim.boot, task->claim.boot) == 0)
			return true;
	return false;
}

static void on_claimed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct task *task = ctx;

	if (task->machines == NULL) {
		free(task);
	} else if (outcome != REPLICA_APPLIED) {
		end_claim(task);
	} else {
		task->state = TASK_SETTLING;
		note_verdict(task, result);
		if (task->claim.armed_ms == 0 && !is_told(task))
			tell(task);
		if (task->claim.armed_ms != 0 && task->is_granted)
			report_delivery(task);
		uv_timer_start(&task->machines->settle, on_settle, 0, SETTLE_MS);
	}
}

static bool is_ending(const struct machines *machines, const char *host, Pxe__BootEndKind kind)
{
	for (const struct task *task = LIST_FIRST(&machines->tasks); task != NULL;
		task = LIST_NEXT(task, link))
		if (task->kind == TASK_END && task->end == kind && strcmp(task->host, host) == 0)
			return true;
	return false;
}

static void watch_quorum(struct machines *machines)
{
	struct replica_view view;

	replica_get_view(machines->config.replica, &view);
	if (!view.has_quorum)
		machines->no_quorum_ms = uv_now(machines->config.loop);
}

/* Another try erases the disk again, so it must not overtake a result that this node or another one
 * has queued. The machine repeats a request whose claim failed. */
static bool may_overtake_result(struct machines *machines, const struct content_claim *claim)
{
	const char *host = claim->host;
	const Pxe__Once *once = model_once(model_of(machines), host);

	if (once == NULL || !once->installation || once->state != PXE__ONCE_STATE__ONCE_CLAIMED)
		return false;
	/* A boot with secrets also asks the log for its seed and for a repeated script. */
	if (claim->armed_ms != 0 ||
		(once->secrets && model_once_is_of(once, claim->boot,
					  replica_now_ms(machines->config.replica))))
		return false;
	watch_quorum(machines);
	return uv_now(machines->config.loop) < machines->no_quorum_ms + RESULTS_DUE_MS ||
	       is_ending(machines, host, PXE__BOOT_END_KIND__BOOT_END_OK) ||
	       is_ending(machines, host, PXE__BOOT_END_KIND__BOOT_END_FAILED);
}

/* Anyone can request the script of a boot with secrets, and each denial costs a log entry. This node
 * may lack the newest lease, so a claim over the limit is left undecided, and the loader retries. */
static bool exceeds_foreign_limit(struct machines *machines, const struct content_claim *claim)
{
	const struct model *model = model_of(machines);
	const Pxe__Once *once = model_once(model, claim->host);
	uint64_t now_ms = replica_now_ms(machines->config.replica);

	if (once == NULL || !once->secrets || claim->armed_ms != 0 ||
		model_once_admits_ip(model, once, claim->ip, now_ms) ||
		model_ip_is_of_host(model, model_host(model, claim->host), claim->ip, now_ms))
		return false;
	if (uv_now(machines->config.loop) >= machines->foreign_until_ms) {
		machines->foreign_until_ms = uv_now(machines->config.loop) + FOREIGN_PERIOD_MS;
		machines->foreign_claims = 0;
	}
	if (machines->foreign_claims == FOREIGN_CLAIMS_MAX)
		return true;
	machines->foreign_claims++;
	return false;
}

static void propose_claim(struct task *task)
{
	struct machines *machines = task->machines;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootClaim claim = PXE__BOOT_CLAIM__INIT;
	Pxe__BootGive give = PXE__BOOT_GIVE__INIT;
	uint8_t ip[IP_BYTES_MAX];

	claim.host = give.host = task->host;
	claim.boot = give.boot = task->claim.boot;
	if (task->claim.ip != 0 && state_level_is(model_of(machines), RULE_LEVEL_TRUST))
		claim.ip = give.ip = msg_ip_field(task->claim.ip, ip);
	claim.image = task->claim.image;
	give.armed_ms = task->claim.armed_ms;
	give.by = task->claim.by;
	if (give.armed_ms != 0) {
		command.op_case = PXE__COMMAND__OP_BOOT_GIVE;
		command.boot_give = &give;
	} else {
		command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
		command.boot_claim = &claim;
	}
	note_before(task);
	LIST_INSERT_HEAD(&machines->tasks, task, link);
	task->state = TASK_PROPOSED;
	task->deadline_ms = uv_now(machines->config.loop) + MACHINES_CLAIM_MS;
	if (may_overtake_result(machines, &task->claim) ||
		exceeds_foreign_limit(machines, &task->claim) ||
		replica_propose(machines->config.replica, &command, MACHINES_CLAIM_MS, on_claimed,
			task) != REPLICA_APPLIED)
		end_claim(task);
}

static void share_key(struct machines *machines)
{
	if (machines->config.vault == NULL)
		return;
	machines->vault_serial = vault_serial(machines->config.vault);
	machines_secrets_share_key(machines->config.vault, machines->config.content);
}

static bool has_stale_key(const struct machines *machines)
{
	return machines->config.vault != NULL &&
	       machines->vault_serial != vault_serial(machines->config.vault);
}

/* The vault is opened later, when the command has been applied completely. */
void machines_on_record(struct machines *machines)
{
	if (has_stale_key(machines))
		uv_async_send(&machines->wake);
}

static void on_wake(uv_async_t *handle)
{
	struct machines *machines = handle->data;
	STAILQ_HEAD(, task) claims = STAILQ_HEAD_INITIALIZER(claims);

	if (has_stale_key(machines))
		share_key(machines);
	pthread_mutex_lock(&machines->lock);
	STAILQ_CONCAT(&claims, &machines->incoming);
	pthread_mutex_unlock(&machines->lock);
	while (!STAILQ_EMPTY(&claims)) {
		struct task *task = STAILQ_FIRST(&claims);

		STAILQ_REMOVE_HEAD(&claims, queue);
		propose_claim(task);
	}
}

void machines_claim(
	void *ctx, const struct content_claim *claim, void (*done)(void *done_ctx), void *done_ctx)
{
	struct machines *machines = ctx;
	struct task *task = NULL;

	assert(machines != NULL && claim != NULL && done != NULL);
	pthread_mutex_lock(&machines->lock);
	if (machines->claims < MACHINES_CLAIMS_MAX) {
		task = new_task(machines, TASK_CLAIM);
		task->claim = *claim;
		snprintf(task->host, sizeof task->host, "%s", claim->host);
		task->done = done;
		task->ctx = done_ctx;
		machines->claims++;
		STAILQ_INSERT_TAIL(&machines->incoming, task, queue);
	}
	pthread_mutex_unlock(&machines->lock);
	if (task == NULL)
		done(done_ctx);
	else
		uv_async_send(&machines->wake);
}

/* ---- ends */

static void drop_end(struct task *task)
{
	LIST_REMOVE(task, link);
	task->machines->ends--;
	free(task);
}

/* Returns true, and updates the task, if the host was renamed while its report waited. */
static bool follow_rename(struct task *task)
{
	const struct model *model = model_of(task->machines);
	const Pxe__Host *host =
		task->mac_bytes > 0 ? model_host_of_mac(model, task->mac, task->mac_bytes) : NULL;
	const Pxe__Once *once = host != NULL ? model_once(model, host->name) : NULL;

	if (once == NULL || once->armed_ms != task->armed_ms || strcmp(once->host, task->host) == 0)
		return false;
	snprintf(task->host, sizeof task->host, "%s", once->host);
	return true;
}

static void on_ended(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct task *task = ctx;

	if (task->machines == NULL) {
		free(task);
	} else if (outcome == REPLICA_APPLIED &&
		   (result->verdict == PXE__VERDICT__VERDICT_OK || !follow_rename(task))) {
		if (result->verdict == PXE__VERDICT__VERDICT_OK)
			tell(task);
		drop_end(task);
	} else {
		task->state = TASK_QUEUED; /* what was done meanwhile is told by the verdict */
	}
}

static void propose_end(struct task *task)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.host = task->host;
	end.kind = task->end;
	end.text = task->text;
	end.arrived_ms = task->arrived_ms;
	end.armed_ms = task->ticket.armed_ms;
	end.boot = task->ticket.boot;
	command.op_case = PXE__COMMAND__OP_BOOT_END;
	command.boot_end = &end;
	note_before(task);
	task->state = TASK_PROPOSED;
	if (replica_propose(task->machines->config.replica, &command, PROPOSE_END_MS, on_ended,
		    task) != REPLICA_APPLIED)
		task->state = TASK_QUEUED; /* tried again by the pace timer */
}

/* How long a message waits for a quorum. An installer does not repeat its result, and a machine
 * whose result was lost would be installed again. */
static uint64_t keep_ms_of(const Pxe__Once *once, Pxe__BootEndKind kind)
{
	if (kind == PXE__BOOT_END_KIND__BOOT_END_PROGRESS)
		return 0;
	return once->installation ? UINT64_C(1000) * RULE_TIME_LIMIT_MAX_S : END_KEEP_MS;
}

static void queue_end(
	struct machines *machines, const Pxe__Once *once, Pxe__BootEndKind kind, const char *text)
{
	bool is_result = kind == PXE__BOOT_END_KIND__BOOT_END_OK ||
			 kind == PXE__BOOT_END_KIND__BOOT_END_FAILED;
	const Pxe__Host *host = model_host(model_of(machines), once->host);
	struct task *task;

	/* The other kinds are repeated or dispensable, so they leave room for results. */
	if (machines->ends >= (is_result ? ENDS_MAX : ENDS_MAX / 8))
		return;
	if (kind == PXE__BOOT_END_KIND__BOOT_END_SILENT && is_ending(machines, once->host, kind))
		return;
	task = new_task(machines, TASK_END);
	snprintf(task->host, sizeof task->host, "%s", once->host);
	snprintf(task->text, sizeof task->text, "%s", text);
	if (host != NULL && host->n_mac > 0 && host->mac[0].len <= sizeof task->mac) {
		task->mac_bytes = host->mac[0].len;
		memcpy(task->mac, host->mac[0].data, task->mac_bytes);
	}
	task->armed_ms = once->armed_ms;
	if (once->secrets) {
		task->ticket.armed_ms = once->armed_ms;
		snprintf(task->ticket.boot, sizeof task->ticket.boot, "%s", once->boot);
	}
	task->end = kind;
	task->arrived_ms = replica_now_ms(machines->config.replica);
	task->deadline_ms = uv_now(machines->config.loop) + keep_ms_of(once, kind);
	LIST_INSERT_HEAD(&machines->tasks, task, link);
	machines->ends++;
	propose_end(task);
}

static void end_boot(struct machines *machines, const struct event *event, const Pxe__Host *host)
{
	const Pxe__Once *once = model_once(model_of(machines), host->name);
	struct boot_ticket ticket = event->ticket;
	Pxe__Once named = PXE__ONCE__INIT;
	Pxe__BootEndKind kind;
	char text[256];

	/* This node may lag behind the boot that a ticket names, so the log decides. */
	if (ticket.armed_ms != 0 && !machines_end_knows(once, &ticket)) {
		named.host = host->name;
		named.state = PXE__ONCE_STATE__ONCE_CLAIMED;
		named.installation = named.secrets = true;
		named.armed_ms = ticket.armed_ms;
		named.boot = ticket.boot;
		once = &named;
	}
	kind = machines_end_of(
		once, event, replica_now_ms(machines->config.replica), text, sizeof text);
	if (kind != PXE__BOOT_END_KIND__BOOT_END_NONE)
		queue_end(machines, once, kind, text);
}

/* Every node proposes this, because the leader may be a witness. The first proposal counts. */
static bool end_if_overdue(void *ctx, const void *once)
{
	struct machines *machines = ctx;

	if (model_once_is_overdue(once, replica_now_ms(machines->config.replica)))
		queue_end(machines, once, PXE__BOOT_END_KIND__BOOT_END_SILENT, "");
	return true;
}

static void retry_ends(struct machines *machines)
{
	struct task *next;

	for (struct task *task = LIST_FIRST(&machines->tasks); task != NULL; task = next) {
		next = LIST_NEXT(task, link);
		if (task->kind != TASK_END || task->state != TASK_QUEUED)
			continue;
		if (uv_now(machines->config.loop) < task->deadline_ms) {
			propose_end(task);
			continue;
		}
		if (task->end != PXE__BOOT_END_KIND__BOOT_END_PROGRESS)
			log_warn("cannot record the boot result of %s: no quorum", task->host);
		drop_end(task);
	}
}

/* ---- what was seen */

static void on_pace(uv_timer_t *timer);

static void on_seen(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct task *task = ctx;
	struct machines *machines = task->machines;
	(void)outcome; /* what was not taken comes again with the machine's next message */
	(void)result;

	if (machines != NULL) {
		machines->seen_proposed = false;
		LIST_REMOVE(task, link);
		if (machines->seen_waits) {
			uv_timer_start(
				&machines->pace, on_pace, MACHINES_HURRY_MS, MACHINES_PACE_MS);
		}
	}
	free(task);
}

static void fill(struct machines *machines, size_t i, char *node)
{
	struct machines_entry *entry = &machines->batch[i];
	Pxe__Machine *machine = &machines->message[i];

	pxe__machine__init(machine);
	machine->mac = (ProtobufCBinaryData){entry->mac_bytes, entry->mac};
	if (entry->has_uuid)
		machine->uuid = (ProtobufCBinaryData){sizeof entry->uuid, entry->uuid};
	machine->has_arch = entry->has_arch;
	machine->arch = entry->arch;
	machine->vendor_class = entry->vendor_class;
	machine->hostname = entry->hostname;
	machine->subnet = entry->subnet;
	if (entry->ip != 0)
		machine->ip = msg_ip_field(entry->ip, machines->ip[i]);
	if (entry->ip6 != 0)
		machine->ip6 = msg_ip_field(entry->ip6, machines->ip6[i]);
	machine->last_ms = entry->seen_ms;
	machine->boot_ms = entry->boot_ms;
	if (entry->boot_ms != 0) {
		machine->profile = entry->profile;
		machine->node = node;
	}
	machines->messages[i] = machine;
}

static void propose_seen(struct machines *machines)
{
	const Pxe__Member *self = model_member(model_of(machines), machines->config.self);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;
	struct replica_view view;
	struct task *task;
	char node[64];

	replica_get_view(machines->config.replica, &view);
	if (machines->inventory.count == 0 || machines->seen_proposed || !view.has_quorum ||
		view.refusing)
		return;
	task = new_task(machines, TASK_SEEN);
	snprintf(node, sizeof node, "%s", self != NULL ? self->name : "");
	seen.n_machines =
		machines_inventory_take(&machines->inventory, machines->batch, MACHINES_BATCH);
	machines->batch_count = seen.n_machines;
	for (size_t i = 0; i < seen.n_machines; i++)
		fill(machines, i, node);
	seen.machines = machines->messages;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	task->state = TASK_PROPOSED;
	LIST_INSERT_HEAD(&machines->tasks, task, link);
	machines->seen_proposed = true;
	machines->seen_waits = false;
	machines->seen_ms = uv_now(machines->config.loop);
	if (replica_propose(machines->config.replica, &command, 0, on_seen, task) !=
		REPLICA_APPLIED)
		on_seen(task, REPLICA_UNKNOWN, NULL);
}

static void on_pace(uv_timer_t *timer)
{
	struct machines *machines = timer->data;

	watch_quorum(machines);
	retry_ends(machines);
	model_each(model_of(machines), PXE__OBJECT_KIND__OBJECT_ONCE, end_if_overdue, machines);
	propose_seen(machines);
}

/* Before the machine asks for what is made for it: that may be another node, which goes by the
 * record. */
static void hurry(struct machines *machines)
{
	uint64_t due_ms = machines->seen_ms + MACHINES_HURRY_MS;
	uint64_t now_ms = uv_now(machines->config.loop);

	if (machines->seen_proposed)
		machines->seen_waits = true;
	else if (machines->seen_ms == 0 || now_ms >= due_ms)
		propose_seen(machines);
	else
		uv_timer_start(&machines->pace, on_pace, due_ms - now_ms, MACHINES_PACE_MS);
}

/* Is the machine in a proposal that has not been applied yet? */
static bool is_proposed(const struct machines *machines, const struct event *event)
{
	for (size_t i = 0; machines->seen_proposed && i < machines->batch_count; i++)
		if (machines->batch[i].mac_bytes == event->mac_bytes &&
			memcmp(machines->batch[i].mac, event->mac, event->mac_bytes) == 0)
			return true;
	return false;
}

static void tell_new(struct machines *machines, const struct event *from)
{
	struct event event = *from;

	event.kind = PXE__EVENT_KIND__EVENT_MACHINE_NEW;
	event.bytes = 0;
	event.took_ms = 0;
	event.profile[0] = '\0';
	snprintf(event.text, sizeof event.text, "%s", event.vendor_class);
	events_post(machines->config.events, &event);
}

static void nobody_waits(void *ctx)
{
	(void)ctx;
}

static void claim_again(struct machines *machines, const struct event *event, const Pxe__Host *host)
{
	struct content_claim claim = {.boot = ""};

	if (machines_end_begins_again(model_once(model_of(machines), host->name), event,
		    replica_now_ms(machines->config.replica))) {
		snprintf(claim.host, sizeof claim.host, "%s", host->name);
		machines_claim(machines, &claim, nobody_waits, NULL);
	}
}

void machines_on_event(struct machines *machines, const struct event *event)
{
	const struct model *model = model_of(machines);
	uint64_t now_ms = replica_now_ms(machines->config.replica);
	struct event known = *event;
	const Pxe__Machine *machine;
	const Pxe__Subnet *subnet;
	const Pxe__Host *host;

	if (known.mac_bytes == 0 && !machines_mac_of_ip(model, machines->config.observed, known.ip,
					    now_ms, known.mac, &known.mac_bytes))
		return;
	subnet = known.ip != 0 ? model_subnet_of(model, known.ip) : NULL;
	machine = model_machine_seen(model, known.mac, known.mac_bytes);
	if (machines_inventory_step(&machines->inventory, &known, machine,
		    subnet != NULL ? subnet->name : "", now_ms) == MACHINES_NEW &&
		!is_proposed(machines, &known))
		tell_new(machines, &known);
	if (machines_inventory_is_urgent(&known, machine))
		hurry(machines);
	host = model_host_of_mac(model, known.mac, known.mac_bytes);
	if (host == NULL && known.host[0] != '\0')
		host = model_host(model, known.host); /* it is declared by UUID, for example */
	if (host != NULL) {
		end_boot(machines, &known, host);
		claim_again(machines, &known, host);
	}
}

uint64_t machines_left_out(const struct machines *machines)
{
	return machines->inventory.left_out;
}

/* ---- open and close */

int machines_open(const struct machines_config *config, struct machines **ret_machines)
{
	struct machines *machines;
	int rc;

	assert(config != NULL && config->loop != NULL && config->replica != NULL &&
		config->kv != NULL && config->events != NULL && ret_machines != NULL);
	machines = mem_calloc(1, sizeof *machines);
	machines->config = *config;
	STAILQ_INIT(&machines->incoming);
	machines->no_quorum_ms = uv_now(config->loop);
	rc = uv_async_init(config->loop, &machines->wake, on_wake);
	if (rc != 0) {
		free(machines);
		return rc;
	}
	pthread_mutex_init(&machines->lock, NULL);
	machines->wake.data = machines->pace.data = machines->settle.data = machines;
	uv_timer_init(config->loop, &machines->pace);
	uv_timer_init(config->loop, &machines->settle);
	machines->open_handles = 3;
	uv_timer_start(&machines->pace, on_pace, MACHINES_PACE_MS, MACHINES_PACE_MS);
	share_key(machines);
	*ret_machines = machines;
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	struct machines *machines = handle->data;

	if (--machines->open_handles == 0) {
		pthread_mutex_destroy(&machines->lock);
		free(machines);
	}
}

void machines_close(struct machines *machines)
{
	struct task *next;

	if (machines == NULL)
		return;
	on_wake(&machines->wake); /* what no turn has seen yet */
	for (struct task *task = LIST_FIRST(&machines->tasks); task != NULL; task = next) {
		next = LIST_NEXT(task, link);
		if (task->kind == TASK_CLAIM)
			task->done(task->ctx);
		if (task->state == TASK_PROPOSED)
			task->machines = NULL;
		else
			free(task);
	}
	LIST_INIT(&machines->tasks);
	uv_close((uv_handle_t *)&machines->wake, on_closed);
	uv_close((uv_handle_t *)&machines->pace, on_closed);
	uv_close((uv_handle_t *)&machines->settle, on_closed);
}
