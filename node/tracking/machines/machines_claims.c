#include "node/tracking/machines/machines_claims.h"

#include "node/boot/boot_ticket.h"
#include "node/files/request/common/content_claim.h"
#include "node/files/request/common/request_context.h"
#include "node/keys/vault/vault.h"
#include "node/link/observed/sighting.h"
#include "node/tracking/machines/machines_await.h"
#include "node/tracking/machines/machines_change.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/state/record.h"
#include "store/model/state_level.h"
#include "store/transport/handles.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTLE_MS 4 /* between two reads of the durable state */
/* At most this many claims from foreign addresses are proposed in each period. */
#define FOREIGN_CLAIMS_MAX 50
#define FOREIGN_PERIOD_MS  5000
#define DELIVERIES_KEPT    251
#define AWAITED_MAX        (MACHINES_CLAIMS_MAX / 8) /* they must leave room for claims */

/* While it is proposed, only its outcome frees it, which may come after machines_claims_close(). */
struct task {
	struct machines_claims *claims; /* NULL: closed */
	STAILQ_ENTRY(task) queue;
	LIST_ENTRY(task) link;
	struct content_claim claim;
	bool is_settling; /* decided by the log, but not in the durable state yet */
	bool is_granted;  /* by the log */
	bool awaits_choice;
	uint64_t deadline_ms; /* by the loop's clock */
	uint64_t barrier_ms;  /* of replica_ask_word() */
	bool awaits_results;  /* the barrier is confirmed, and its deadline was extended */
	uint64_t revision;    /* of the configuration when the log decided */
	uint64_t binding_ms;  /* Binding.since_ms of the machine then; 0: it had none */
	struct machines_change change;
	void (*done)(void *ctx);
	void *ctx;
};

/* A delivery of secrets that this node has reported. */
struct delivery {
	ipaddr ip;
	uint64_t armed_ms;
	Pxe__Transport by;
};

struct machines_claims {
	const struct machines_config *config;
	struct machines_results *results;
	machines_choice_cb *record_choice;
	void *choice_ctx;
	pthread_mutex_t lock; /* incoming, count */
	STAILQ_HEAD(, task) incoming;
	size_t count;              /* of incoming and tasks */
	LIST_HEAD(, task) tasks;   /* proposed or settling */
	uint64_t vault_serial;     /* when the threads last got the key for tickets */
	uint64_t foreign_until_ms; /* end of the period, by the loop's clock */
	unsigned awaited;          /* tasks that wait for a machine */
	unsigned foreign_claims;   /* proposed in that period */
	struct delivery deliveries[DELIVERIES_KEPT]; /* a collision only repeats an event */
	uv_async_t wake;
	uv_timer_t settle;
};

/* ---- secrets */

/* Opens the vault for the threads that serve boots. Loop thread. */

struct opening {
	struct vault *vault;
	const struct model *model;
	const char *host;
	struct content_outcome *outcome;
};

static bool open_one(void *ctx, const char *name)
{
	const struct opening *opening = ctx;
	const Pxe__Secret *secret = model_var_secret(opening->model, name, opening->host);
	struct content_outcome *outcome = opening->outcome;
	uint8_t value[VAULT_SECRET_MAX + 1];
	size_t bytes = 0;
	int err;

	if (secret == NULL || content_outcome_secret(outcome, name) != NULL)
		return true;
	err = vault_open(opening->vault, secret->name, value, &bytes);
	value[bytes] = '\0';
	const bool is_text = err == 0 && text_is_plain((const char *)value, bytes);

	if (is_text)
		content_outcome_add(outcome, name, value, bytes);
	explicit_bzero(value, bytes);
	if (is_text)
		return true;
	outcome->verdict = err == 0 || err == -ENOKEY ? CONTENT_LOST : CONTENT_UNDECIDED;
	snprintf(outcome->reason, sizeof outcome->reason,
		"secret %.63s %s: set it again with pxectl secret set", name,
		err == 0 ? "is binary" : "cannot be decrypted");
	return false;
}

/* Copies the secrets that the seed of the host's one-time boot uses into `outcome`, and sets its
 * verdict. Call it only after the log has granted BootGive [P9]. Secrets that are not set are left
 * out, because a template may use one in a section only. */
static void machines_secrets_open(struct vault *vault, const struct model *model, const char *host,
	struct content_outcome *outcome)
{
	const Pxe__Once *once = model_once(model, host);
	const Pxe__Profile *profile = once != NULL ? model_once_profile(model, once) : NULL;
	struct opening opening = {vault, model, host, outcome};

	if (profile != NULL && rule_profile_each_secret(profile, open_one, &opening))
		outcome->verdict = CONTENT_GRANTED;
	else
		content_outcome_fini(outcome);
}

/* Gives the threads the current key for tickets. */
static void machines_secrets_share_key(struct vault *vault, struct request_context *requests)
{
	uint8_t key[VAULT_SECRET_MAX];
	size_t bytes = 0;
	bool has_key = vault_open(vault, BOOT_TICKET_SECRET, key, &bytes) == 0 &&
		       bytes == BOOT_TICKET_KEY_BYTES;

	request_context_set_ticket_key(requests, has_key ? key : NULL);
	explicit_bzero(key, sizeof key);
}

/* ---- claims */

static const struct model *model_of(const struct machines_claims *claims)
{
	return replica_model(claims->config->replica);
}

/* It requests the secrets of a boot, not the boot itself. */
static bool is_delivery(const struct content_claim *claim)
{
	return claim->armed_ms != 0;
}

static bool is_op(const struct content_claim *claim, Pxe__Command__OpCase op)
{
	return claim->command != NULL && claim->command->op_case == op;
}

/* It proposes nothing, and is granted when the disk has the configuration that was committed before it. */
static bool is_read_barrier(const struct content_claim *claim)
{
	return is_op(claim, PXE__COMMAND__OP__NOT_SET);
}

static void free_task(struct task *task)
{
	pxe__command__free_unpacked(task->claim.command, NULL);
	free(task);
}

static void uncount(struct machines_claims *claims)
{
	pthread_mutex_lock(&claims->lock);
	claims->count--;
	pthread_mutex_unlock(&claims->lock);
}

static void end_claim(struct task *task)
{
	LIST_REMOVE(task, link);
	uncount(task->claims);
	task->done(task->ctx);
	free_task(task);
}

/* Arming the host again overwrites the record of a delivery, so it is also an event [P9]. Each node
 * reports the first one that it grants: the node that proposed an earlier one may have failed. */
static void report_delivery(const struct task *task)
{
	const struct content_claim *claim = &task->claim;
	struct delivery *known =
		&task->claims->deliveries[(claim->armed_ms + claim->ip) % DELIVERIES_KEPT];
	struct event event = {.text = ""};

	if (known->armed_ms == claim->armed_ms && known->ip == claim->ip && known->by == claim->by)
		return;
	*known = (struct delivery){claim->ip, claim->armed_ms, claim->by};
	snprintf(event.text, sizeof event.text, "secrets given to %s by %s", TEXT_IP(claim->ip),
		claim->by == PXE__TRANSPORT__TRANSPORT_HTTPS  ? "HTTPS"
		: claim->by == PXE__TRANSPORT__TRANSPORT_HTTP ? "HTTP"
							      : "TFTP");
	machines_change_post(task->claims->config, task->claim.host, &event);
}

/* Does the disk hold the record as the model does? That is what other threads read. */
static bool is_durable(const struct machines_claims *claims, const char *host)
{
	const Pxe__Once *once = model_once(model_of(claims), host);
	uint8_t key[RECORD_KEY_MAX], *value = NULL;
	size_t key_bytes = record_key(RECORD_ONCE, host, strlen(host), key), value_bytes = 0;
	int rc = kv_state_get(claims->config->kv, key, key_bytes, &value, &value_bytes);
	bool same;

	if (once == NULL || rc != 0)
		return once == NULL && rc == -ENOENT;
	ProtobufCBinaryData wanted = msg_pack(&once->base);
	same = wanted.len == value_bytes && memcmp(wanted.data, value, value_bytes) == 0;
	free(wanted.data);
	free(value);
	return same;
}

/* A record as other threads read it, unpacked on the heap; NULL if the disk does not have it. */
static void *read_record(const struct task *task, enum record_kind kind, const void *name,
	size_t name_bytes, const ProtobufCMessageDescriptor *type)
{
	uint8_t key[RECORD_KEY_MAX], *value = NULL;
	size_t bytes = 0;

	if (kv_state_get(task->claims->config->kv, key, record_key(kind, name, name_bytes, key),
		    &value, &bytes) != 0)
		return NULL;
	void *record = protobuf_c_message_unpack(type, NULL, bytes, value);
	free(value);
	return record;
}

/* The log does not know which profile is a machine's usual one. The request finds that out from the
 * configuration on the disk, which must not be older than the claim [P10]. */
static bool has_durable_config(const struct task *task)
{
	if (task->claim.usual_profile[0] == '\0' && !task->claim.for_answers &&
		!is_read_barrier(&task->claim))
		return true;
	Pxe__Clock *clock = read_record(task, RECORD_CLOCK, NULL, 0, &pxe__clock__descriptor);
	bool is_current = clock != NULL && clock->revision >= task->revision;
	pxe__clock__free_unpacked(clock, NULL);
	return is_current;
}

/* The request chooses again, and must find the host that the log has judged the claim by. A choice that
 * could not be recorded in time does not stop the boot. */
static bool has_durable_machine(const struct task *task, bool is_late)
{
	const struct content_claim *claim = &task->claim;
	const bool needs_choice = task->awaits_choice && !is_late;

	if (task->binding_ms == 0 && !needs_choice)
		return true;
	Pxe__Machine *machine = read_record(
		task, RECORD_MACHINE, claim->mac, claim->mac_bytes, &pxe__machine__descriptor);
	bool is_current = machine != NULL &&
			  model_binding_of(machine).since_ms >= task->binding_ms &&
			  (!needs_choice || strcmp(machine->profile, claim->chosen_profile) == 0);
	pxe__machine__free_unpacked(machine, NULL);
	return is_current;
}

static void note_binding(struct task *task)
{
	const struct content_claim *claim = &task->claim;
	const Pxe__Machine *machine =
		claim->mac_bytes > 0
			? model_machine_seen(model_of(task->claims), claim->mac, claim->mac_bytes)
			: NULL;

	task->binding_ms = machine != NULL ? model_binding_of(machine).since_ms : 0;
}

static void note_choice(struct task *task)
{
	task->awaits_choice = task->claim.chosen_profile[0] != '\0' &&
			      task->claims->record_choice(task->claims->choice_ctx, &task->claim);
}

static void grant(const struct task *task)
{
	const struct machines_claims *claims = task->claims;
	struct content_outcome *outcome = task->claim.outcome;

	if (outcome == NULL || !task->is_granted)
		return;
	if (!is_delivery(&task->claim))
		outcome->verdict = CONTENT_GRANTED;
	else if (claims->config->vault != NULL)
		machines_secrets_open(
			claims->config->vault, model_of(claims), task->claim.host, outcome);
}

/* After any other refusal of a claim, the machine boots its usual profile. */
static void note_verdict(struct task *task, const struct model_result *result)
{
	struct content_outcome *outcome = task->claim.outcome;

	task->is_granted = result->verdict == PXE__VERDICT__VERDICT_OK;
	if (outcome == NULL || task->is_granted ||
		(!is_delivery(&task->claim) && result->verdict != PXE__VERDICT__VERDICT_DENIED))
		return;
	outcome->verdict = CONTENT_DENIED;
	snprintf(outcome->reason, sizeof outcome->reason, "%s", result->detail);
	outcome->code = result->refusal.code;
}

static bool end_if_known(struct task *task)
{
	struct machines_claims *claims = task->claims;

	if (!machines_await_is_over(claims->config, &task->claim,
		    uv_now(claims->config->loop) >= task->deadline_ms))
		return false;
	claims->awaited--;
	task->claim.awaits_machine = false;
	if (is_read_barrier(&task->claim))
		return false;
	end_claim(task);
	return true;
}

/* An installer from virtual media starts again without a claim. Its answers must therefore not
 * overtake a result that a node has acknowledged from its journal [P10]. */
static bool may_lack_result(struct machines_claims *claims, const char *host)
{
	return once_is_open(model_once(model_of(claims), host)) &&
	       (machines_results_are_held(claims->results, host, true) ||
		       machines_results_may_be_unheard(claims->results, true));
}

/* Returns false while a read barrier lacks the quorum's confirmation. */
static bool pass_barrier(struct task *task)
{
	struct replica_view view;

	if (!is_read_barrier(&task->claim) || task->is_granted)
		return true;
	replica_get_view(task->claims->config->replica, &view);
	if (view.word_ms <= task->barrier_ms)
		return false;
	task->is_granted = !may_lack_result(task->claims, task->claim.host);
	/* The results are due later than a claim's deadline, and installers give up after an error. */
	if (!task->is_granted && !task->awaits_results) {
		task->awaits_results = true;
		task->deadline_ms += RESULTS_DUE_MS;
	}
	task->revision = model_revision(model_of(task->claims));
	note_binding(task);
	return task->is_granted;
}

static void on_settle(uv_timer_t *timer)
{
	struct machines_claims *claims = timer->data;
	struct task *next;
	bool more = false;

	for (struct task *task = LIST_FIRST(&claims->tasks); task != NULL; task = next) {
		next = LIST_NEXT(task, link);
		if (!task->is_settling)
			continue;
		if (task->claim.awaits_machine) {
			more |= !end_if_known(task);
			continue;
		}
		bool is_late = uv_now(claims->config->loop) >= task->deadline_ms;

		if (pass_barrier(task) && is_durable(claims, task->claim.host) &&
			has_durable_config(task) && has_durable_machine(task, is_late)) {
			grant(task);
			end_claim(task);
		} else if (is_late) {
			end_claim(task);
		} else {
			more = true;
		}
	}
	if (!more)
		uv_timer_stop(timer);
}

/* A client that retransmits has its boot claimed twice, which is one event. */
static bool is_reported(const struct task *task)
{
	for (const struct task *other = LIST_FIRST(&task->claims->tasks); other != NULL;
		other = LIST_NEXT(other, link))
		if (other != task && other->is_settling && !other->claim.is_choice_only &&
			!other->claim.awaits_machine && !is_read_barrier(&other->claim) &&
			strcmp(other->claim.host, task->claim.host) == 0 &&
			strcmp(other->claim.boot, task->claim.boot) == 0)
			return true;
	return false;
}

static void on_claimed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct task *task = ctx;

	if (task->claims == NULL) {
		free_task(task);
	} else if (outcome != REPLICA_APPLIED) {
		end_claim(task);
	} else {
		task->is_settling = true;
		task->revision = model_revision(model_of(task->claims));
		note_binding(task);
		note_verdict(task, result);
		if (!is_delivery(&task->claim) && !is_reported(task))
			machines_change_report(
				&task->change, task->claims->config, task->claim.host);
		if (is_delivery(&task->claim) && task->is_granted)
			report_delivery(task);
		if (task->is_granted)
			note_choice(task);
		uv_timer_start(&task->claims->settle, on_settle, 0, SETTLE_MS);
	}
}

/* A result of the previous arming must not be taken for one of this arming. Also, the entries that
 * this node has not applied yet may hold the first try. */
static bool must_defer_first_try(struct machines_claims *claims, const char *host)
{
	struct replica_view view;

	replica_get_view(claims->config->replica, &view);
	return machines_results_are_held(claims->results, host, true) ||
	       (view.applied < view.last && machines_results_may_be_unheard(claims->results, true));
}

/* Another try erases the disk again, so it must not overtake a result that this node or another one
 * has queued. The machine repeats a request whose claim failed.
 *
 * Tokens cannot replace this. The survivor of a pair acknowledges a success from its journal, and the
 * machine restarts. If the other node returns and its claim is committed first, the token only shows that
 * the success is stale, and the new try has its installer by then. */
static bool may_overtake_result(struct machines_claims *claims, const struct content_claim *claim)
{
	const Pxe__Once *once = model_once(model_of(claims), claim->host);

	if (!once_is_open(once) || is_delivery(claim) ||
		is_op(claim, PXE__COMMAND__OP_HARDWARE_REPORT) ||
		!model_once_may_erase(model_of(claims), once))
		return false;
	if (claim->for_answers &&
		!(claim->by_installer &&
			once_answers_begin_try(once, replica_now_ms(claims->config->replica))))
		return false;
	/* The machine may run another system by now, whose result would count for this try. */
	if (claim->command == NULL && machines_results_may_predate(claims->results, once->armed_ms))
		return true;
	if (once_phase(once) == ONCE_PHASE(ARMED))
		return must_defer_first_try(claims, claim->host);
	if (machines_results_are_held(claims->results, claim->host, claim->command != NULL))
		return true;
	if (claim->command != NULL)
		return false;
	/* Without a boot number, what looks like a repeated request may be a restart. */
	bool is_repeated =
		once_is_of_boot(once, claim->boot, replica_now_ms(claims->config->replica));
	return (!is_repeated || claim->boot[0] == '\0' || once->boot[0] == '\0') &&
	       machines_results_may_be_unheard(claims->results, is_repeated);
}

/* Anyone can request the script of a boot with secrets, or send a hardware report, and each costs a
 * log entry. */
static bool is_foreign(const struct machines_claims *claims, const struct content_claim *claim)
{
	const struct model *model = model_of(claims);
	const Pxe__Once *once = model_once(model, claim->host);
	uint64_t now_ms = replica_now_ms(claims->config->replica);

	if (claim->command != NULL)
		return is_op(claim, PXE__COMMAND__OP_HARDWARE_REPORT) &&
		       !once_awaits_inventory(once);
	return once != NULL && claim->usual_profile[0] == '\0' && once->secrets &&
	       !is_delivery(claim) && !model_once_admits_ip(model, once, claim->ip, now_ms) &&
	       !model_ip_is_of_host(model, model_host(model, claim->host), claim->ip, now_ms);
}

/* This node may lack the newest lease, so a claim over the limit is left undecided, and the client
 * retries. */
static bool exceeds_foreign_limit(struct machines_claims *claims, const struct content_claim *claim)
{
	if (!is_foreign(claims, claim))
		return false;
	if (uv_now(claims->config->loop) >= claims->foreign_until_ms) {
		claims->foreign_until_ms = uv_now(claims->config->loop) + FOREIGN_PERIOD_MS;
		claims->foreign_claims = 0;
	}
	if (claims->foreign_claims == FOREIGN_CLAIMS_MAX)
		return true;
	claims->foreign_claims++;
	return false;
}

static void propose_claim(struct task *task)
{
	struct machines_claims *claims = task->claims;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootClaim claim = PXE__BOOT_CLAIM__INIT;
	Pxe__BootGive give = PXE__BOOT_GIVE__INIT;
	uint8_t ip[IP_BYTES_MAX];

	claim.host = give.host = task->claim.host;
	claim.boot = give.boot = task->claim.boot;
	if (task->claim.ip != 0)
		claim.ip = give.ip = msg_ip_field(task->claim.ip, ip);
	claim.image = task->claim.image;
	give.armed_ms = task->claim.armed_ms;
	give.by = task->claim.by;
	claim.mac = (ProtobufCBinaryData){task->claim.mac_bytes, task->claim.mac};
	claim.usual_profile = task->claim.usual_profile;
	claim.armed_ms = task->claim.once_ms;
	claim.requested_ms = replica_now_ms(claims->config->replica);
	claim.identify = sighting_identifiers(observed_sightings(claims->config->observed),
		task->claim.mac, task->claim.mac_bytes, claim.requested_ms);
	claim.item = task->claim.item;
	claim.reports_first_boot = task->claim.reports_first_boot;
	claim.erases = task->claim.erases;
	claim.for_answers = task->claim.for_answers;
	claim.by_installer = task->claim.by_installer;
	if (task->claim.command != NULL) {
		command = *task->claim.command;
	} else if (is_delivery(&task->claim)) {
		command.op_case = PXE__COMMAND__OP_BOOT_GIVE;
		command.boot_give = &give;
	} else {
		command.op_case = PXE__COMMAND__OP_BOOT_CLAIM;
		command.boot_claim = &claim;
	}
	machines_change_begin(&task->change, claims->config, task->claim.host);
	LIST_INSERT_HEAD(&claims->tasks, task, link);
	task->deadline_ms = uv_now(claims->config->loop) + MACHINES_CLAIM_MS;
	if (may_overtake_result(claims, &task->claim) ||
		exceeds_foreign_limit(claims, &task->claim) ||
		replica_propose(claims->config->replica, &command, MACHINES_CLAIM_MS, on_claimed,
			task) != REPLICA_APPLIED)
		end_claim(task);
	pxe__identify__free_unpacked(claim.identify, NULL);
}

/* Nothing is claimed: the request waits for the machine's record, for its choice in that record, or
 * at a read barrier. */
static void await_record(struct task *task)
{
	struct machines_claims *claims = task->claims;

	LIST_INSERT_HEAD(&claims->tasks, task, link);
	if (!task->claim.awaits_machine) {
		note_choice(task);
	} else if (claims->awaited < AWAITED_MAX &&
		   machines_await_begin(claims->config, &task->claim)) {
		claims->awaited++;
	} else if (is_read_barrier(&task->claim)) {
		task->claim.awaits_machine = false;
	} else {
		end_claim(task);
		return;
	}
	if (is_read_barrier(&task->claim))
		task->barrier_ms = replica_ask_word(claims->config->replica);
	task->is_settling = true;
	task->deadline_ms = uv_now(claims->config->loop) + MACHINES_CLAIM_MS;
	uv_timer_start(&claims->settle, on_settle, 0, SETTLE_MS);
}

static void begin(struct task *task)
{
	if (task->claim.awaits_machine || task->claim.is_choice_only ||
		is_read_barrier(&task->claim)) {
		await_record(task);
		return;
	}
	if (!is_op(&task->claim, PXE__COMMAND__OP_BOOT_END)) {
		propose_claim(task);
		return;
	}
	machines_results_report(task->claims->results, &task->claim, task->done, task->ctx);
	uncount(task->claims);
	free_task(task);
}

static void share_key(struct machines_claims *claims)
{
	if (claims->config->vault == NULL)
		return;
	claims->vault_serial = vault_serial(claims->config->vault);
	machines_secrets_share_key(claims->config->vault, claims->config->requests);
}

static bool has_stale_key(const struct machines_claims *claims)
{
	return claims->config->vault != NULL &&
	       claims->vault_serial != vault_serial(claims->config->vault);
}

/* The vault is opened later, when the command has been applied completely. */
void machines_claims_on_record(struct machines_claims *claims)
{
	if (has_stale_key(claims))
		uv_async_send(&claims->wake);
}

static void on_wake(uv_async_t *handle)
{
	struct machines_claims *claims = handle->data;
	STAILQ_HEAD(, task) batch = STAILQ_HEAD_INITIALIZER(batch);

	if (has_stale_key(claims))
		share_key(claims);
	pthread_mutex_lock(&claims->lock);
	STAILQ_CONCAT(&batch, &claims->incoming);
	pthread_mutex_unlock(&claims->lock);
	while (!STAILQ_EMPTY(&batch)) {
		struct task *task = STAILQ_FIRST(&batch);

		STAILQ_REMOVE_HEAD(&batch, queue);
		begin(task);
	}
}

void machines_claims_add(struct machines_claims *claims, const struct content_claim *claim,
	void (*done)(void *done_ctx), void *done_ctx)
{
	struct task *task = NULL;

	assert(claims != NULL && claim != NULL && done != NULL);
	pthread_mutex_lock(&claims->lock);
	if (claims->count < MACHINES_CLAIMS_MAX) {
		task = mem_calloc(1, sizeof *task);
		task->claims = claims;
		task->claim = *claim;
		if (claim->command != NULL)
			task->claim.command = msg_copy(&claim->command->base);
		task->done = done;
		task->ctx = done_ctx;
		claims->count++;
		STAILQ_INSERT_TAIL(&claims->incoming, task, queue);
	}
	pthread_mutex_unlock(&claims->lock);
	if (task == NULL)
		done(done_ctx);
	else
		uv_async_send(&claims->wake);
}

struct machines_claims *machines_claims_open(const struct machines_config *config,
	struct machines_results *results, machines_choice_cb *record_choice, void *ctx)
{
	struct machines_claims *claims = mem_calloc(1, sizeof *claims);

	uv_async_init(config->loop, &claims->wake, on_wake);
	claims->config = config;
	claims->results = results;
	claims->record_choice = record_choice;
	claims->choice_ctx = ctx;
	STAILQ_INIT(&claims->incoming);
	pthread_mutex_init(&claims->lock, NULL);
	uv_timer_init(config->loop, &claims->settle);
	claims->wake.data = claims->settle.data = claims;
	share_key(claims);
	return claims;
}

static void free_claims(void *ctx)
{
	struct machines_claims *claims = ctx;

	pthread_mutex_destroy(&claims->lock);
	free(claims);
}

void machines_claims_close(struct machines_claims *claims)
{
	struct task *next;

	on_wake(&claims->wake); /* those that the loop has not seen yet */
	for (struct task *task = LIST_FIRST(&claims->tasks); task != NULL; task = next) {
		next = LIST_NEXT(task, link);
		task->done(task->ctx);
		if (task->is_settling)
			free_task(task);
		else
			task->claims = NULL;
	}
	LIST_INIT(&claims->tasks);
	handles_close(free_claims, claims, &claims->wake, &claims->settle, NULL);
}
