#include "node/lease/dhcp/dhcp_service.h"

#include "node/lease/dhcp/dhcp_sighting.h"
#include "node/lease/dhcp/engine/dhcp_engine.h"
#include "node/lease/reserve/reserve.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "store/model/state/agreement.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define PROPOSALS_MAX   4096 /* told to the replica and not yet decided */
#define SERVICE_ASK_MAX 128  /* addresses pre-probed in one turn of the loop */
#define UNASKED_MS      1000 /* what nobody waits for is not tried for longer: it grows stale */

/* A proposal on its way through the log. */
struct dhcp_errand {
	struct dhcp_service *service;
	uint64_t ticket;
	SLIST_ENTRY(dhcp_errand) link;
};

/* An entry on its way into the journal, for which a client waits. */
struct dhcp_writing {
	uint64_t number;
	uint64_t ticket;
};

struct dhcp_service {
	struct dhcp_service_config config;
	struct dhcp_engine *engine;
	struct reserve *reserve;
	bool closing;
	bool is_held;
	bool view_is_current;
	bool task_out; /* a merge or a return is proposed */
	size_t errands_out;
	SLIST_HEAD(, dhcp_errand) free_errands;
	unsigned journal_count; /* as last told to the replica */
	uint64_t journal_oldest_ms;
	void (*on_entry)(void *ctx, ipaddr ip); /* dhcp_service_watch_journal() */
	void *on_entry_ctx;
	size_t writing_first, writing_count;
	struct dhcp_writing writing[DHCP_PENDING_MAX]; /* a ring, by number */
	struct dhcp_view view;
	struct replica_view replica_view;
	struct dhcp_effects effects;
	struct dhcp_errand errand[PROPOSALS_MAX];
};

/* ---- the world as it stands */

static uint64_t boot_ms(const struct dhcp_service *service)
{
	const struct replica_env *env = service->config.env;
	return env->now_boot_ms(env->ctx);
}

/* Does this node take the member into account when it decides which one answers a client? */
static bool is_live(const struct dhcp_service *service, const Pxe__Member *member)
{
	const struct replica_member_view *seen =
		replica_view_member(&service->replica_view, member->id);
	if (member->id == service->config.self)
		return service->view.silence == DHCP_COUNT_NONE;
	return seen != NULL && seen->live && fitness_takes_share(seen->fitness);
}

/* The conditions of an interface count when a request arrives on it. */
static enum dhcp_count silence_of(const struct dhcp_service *service)
{
	const struct fitness node =
		fitness_of(service->replica_view.fitness.conditions & CONDITIONS_OF_NODE);
	if (service->is_held)
		return DHCP_COUNT_DROP_OFF;
	if (!fitness_is(node, FITNESS_NO_DHCP))
		return DHCP_COUNT_NONE;
	return fitness_is(node, FITNESS_SUSPENDED) ? DHCP_COUNT_DROP_DIVERGED
						   : DHCP_COUNT_DROP_NOT_SERVING;
}

static bool stands_aside(const struct dhcp_service *service, const char *interface)
{
	return FITNESS_HAS(
		replica_fitness_on(&service->replica_view.member[0], interface), STANDS_ASIDE);
}

/* Of a live member. If it ranked first, its clients would get a reply only when they retransmit. */
static bool lacks_dhcp6(const struct dhcp_service *service, const Pxe__Member *member)
{
	if (member->id == service->config.self)
		return false;
	const Pxe__PeerStatus *status =
		&replica_view_member(&service->replica_view, member->id)->status;
	return status->ip6_disabled || status->unserved_port6 == DHCP6_SERVER_PORT;
}

static void find_live(const struct dhcp_service *service, struct dhcp_view *view)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, members, MODEL_MEMBERS_MAX);
	view->live_count = 0;
	for (size_t i = 0; i < count && i < MODEL_MEMBERS_MAX; i++) {
		if (!is_live(service, members[i]))
			continue;
		view->lacks_dhcp6[view->live_count] = lacks_dhcp6(service, members[i]);
		const struct replica_member_view *seen =
			replica_view_member(&service->replica_view, members[i]->id);
		view->interfaces[view->live_count] = seen != NULL ? seen->interfaces : NULL;
		view->live[view->live_count++] = members[i]->id;
	}
}

static void fill_reserve_view(const struct dhcp_service *service,
	const struct replica_view *replica_view, struct reserve_view *ret_view)
{
	struct replica *replica = service->config.replica;
	*ret_view = (struct reserve_view){
		.model = replica_model(replica),
		.self = service->config.self,
		.incarnation = replica_incarnation(replica),
		.now_ms = replica_now_ms(replica),
		.has_quorum = replica_view->has_quorum,
		.time_known = replica_view->time_known,
		.time_error_ms = replica_view->time_error_ms,
		.boot_ms = boot_ms(service),
	};
}

static const struct dhcp_view *refresh_view(struct dhcp_service *service)
{
	struct dhcp_view *view = &service->view;
	const struct replica_view *seen = &service->replica_view;
	replica_get_view(service->config.replica, &service->replica_view);
	*view = (struct dhcp_view){
		.has_quorum = seen->has_quorum,
		.sightings = observed_sightings(service->config.observed),
		.fresh = seen->fresh,
		.word_ms = seen->word_ms,
		.refusing = seen->refusing,
		.isolated = FITNESS_HAS(seen->fitness, ISOLATED),
		.waiting = FITNESS_HAS(seen->fitness, NO_QUORUM),
		.last = FITNESS_HAS(seen->fitness, ISOLATED) ||
			fitness_is(seen->fitness, FITNESS_DRAINS),
		.writes_stall = seen->writes_stall,
		.others_suffice = replica_others_suffice(seen),
		.silence = silence_of(service),
		.self = service->config.self,
		.leader = seen->has_quorum ? seen->leader : 0,
		.serve_ip = ip_v4(service->config.serve_ip),
		.http_port = service->config.http_port,
		.inspector = service->config.inspector,
		.tls = service->config.tls,
		.steer = service->config.steer,
		.reserve = service->reserve,
	};
	fill_reserve_view(service, seen, &view->reserve_view);
	view->model = view->reserve_view.model;
	view->now_ms = view->reserve_view.now_ms;
	view->boot_ms = view->reserve_view.boot_ms;
	find_live(service, view);
	service->view_is_current = true;
	return view;
}

/* The outcomes of one batch come one after the other. */
static const struct dhcp_view *current_view(struct dhcp_service *service)
{
	if (service->view_is_current && service->view.boot_ms == boot_ms(service))
		return &service->view;
	return refresh_view(service);
}

/* ---- the journal */

static void tell_journal_state(struct dhcp_service *service)
{
	unsigned count;
	uint64_t oldest_ms;
	reserve_state(service->reserve, &count, &oldest_ms);
	uint64_t acked_ms = dhcp_engine_oldest_state_ms(service->engine);
	if (acked_ms < oldest_ms)
		oldest_ms = acked_ms;
	if (count == service->journal_count && oldest_ms == service->journal_oldest_ms)
		return;
	service->journal_count = count;
	service->journal_oldest_ms = oldest_ms;
	replica_journal_state(service->config.replica, count, oldest_ms);
}

static uint64_t write_entry(struct dhcp_service *service, const struct reserve_write *write)
{
	uint64_t number = replica_journal_put(service->config.replica, write->key, write->key_bytes,
		write->value, write->value_bytes);
	reserve_on_written(service->reserve, number);
	if (service->on_entry != NULL)
		service->on_entry(service->on_entry_ctx, ip_read(write->key, write->key_bytes));
	tell_journal_state(service);
	return number;
}

/* ---- effects */

static enum dhcp_outcome outcome_of(enum replica_outcome outcome)
{
	switch (outcome) {
	case REPLICA_APPLIED: return DHCP_OUTCOME_APPLIED;
	case REPLICA_NO_QUORUM: return DHCP_OUTCOME_NO_QUORUM;
	case REPLICA_NO_SPACE:
	case REPLICA_BUSY: return DHCP_OUTCOME_BUSY;
	case REPLICA_UNKNOWN: return DHCP_OUTCOME_UNKNOWN;
	}
	return DHCP_OUTCOME_UNKNOWN;
}

static void free_when_done(struct dhcp_service *service)
{
	if (!service->closing || service->errands_out > 0 || service->task_out)
		return;
	dhcp_engine_free(service->engine);
	reserve_free(service->reserve);
	free(service);
}

static void return_errand(struct dhcp_errand *errand)
{
	struct dhcp_service *service = errand->service;
	assert(service->errands_out > 0);
	SLIST_INSERT_HEAD(&service->free_errands, errand, link);
	service->errands_out--;
}

static void run_effects(struct dhcp_service *service);

static void on_decided(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct dhcp_errand *errand = ctx;
	struct dhcp_service *service = errand->service;
	uint64_t ticket = errand->ticket;
	return_errand(errand);
	if (service->closing) {
		free_when_done(service);
		return;
	}
	if (ticket == 0)
		return;
	dhcp_engine_on_outcome(service->engine, current_view(service), ticket, outcome_of(outcome),
		result, &service->effects);
	run_effects(service);
	tell_journal_state(service);
}

/* The command is packed inside replica_propose(), so what it borrows may go afterwards. */
static void propose(struct dhcp_service *service)
{
	struct dhcp_proposal *proposal = &service->effects.proposal;
	uint64_t ticket = proposal->ticket;
	enum replica_outcome outcome = REPLICA_BUSY;
	struct dhcp_errand *errand = SLIST_FIRST(&service->free_errands);
	if (errand != NULL) {
		SLIST_REMOVE_HEAD(&service->free_errands, link);
		service->errands_out++;
		errand->ticket = ticket;
		outcome = replica_propose(service->config.replica, &proposal->command,
			ticket == 0 ? UNASKED_MS : 0, on_decided, errand);
		if (outcome != REPLICA_APPLIED)
			return_errand(errand);
	}
	if (outcome == REPLICA_APPLIED || ticket == 0)
		return;
	dhcp_engine_on_outcome(service->engine, current_view(service), ticket, outcome_of(outcome),
		NULL, &service->effects);
	assert(!service->effects.has_proposal);
	run_effects(service); /* an answer from the reserve, perhaps */
}

static void write_journal(struct dhcp_service *service)
{
	const struct dhcp_journal *journal = &service->effects.journal;
	uint64_t number = write_entry(service, &journal->write);
	if (journal->ticket == 0)
		return;
	assert(service->writing_count < DHCP_PENDING_MAX); /* each has its place in the engine */
	size_t at = (service->writing_first + service->writing_count++) % DHCP_PENDING_MAX;
	service->writing[at] = (struct dhcp_writing){number, journal->ticket};
}

static void ask(struct dhcp_service *service)
{
	const struct dhcp_service_config *config = &service->config;
	uint64_t ticket = service->effects.probe_ticket;
	if (config->probe != NULL && config->probe(config->ctx, service->effects.probe_ip, ticket,
					     service->effects.echo_interface))
		return;
	const struct dhcp_heard nothing = {.asked = false};
	dhcp_engine_on_probe(
		service->engine, current_view(service), ticket, &nothing, &service->effects);
	/* The log may have offered another address by now, which is asked for once more. */
	run_effects(service);
}

static void run_effects(struct dhcp_service *service)
{
	struct dhcp_effects *effects = &service->effects;
	dhcp_sighting_note(observed_sightings(service->config.observed), effects,
		replica_now_ms(service->config.replica));
	if (effects->observed.ip != 0)
		observed_note(service->config.observed, &effects->observed,
			replica_now_ms(service->config.replica));
	for (size_t i = 0; i < effects->event_count; i++)
		service->config.event(service->config.ctx, &effects->event[i]);
	if (effects->has_reply)
		service->config.send(service->config.ctx, &effects->reply);
	if (effects->has_journal)
		write_journal(service);
	if (effects->wants_word)
		replica_ask_word(service->config.replica);
	if (effects->has_proposal)
		propose(service);
	else if (effects->has_probe)
		ask(service);
}

/* ---- what the cluster is to know of the journal */

static void do_duties(struct dhcp_service *service);

static void on_task_decided(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct dhcp_service *service = ctx;
	service->task_out = false;
	if (service->closing) {
		free_when_done(service);
		return;
	}
	if (outcome == REPLICA_APPLIED)
		reserve_on_applied(service->reserve, &current_view(service)->reserve_view, result);
	else if (outcome != REPLICA_UNKNOWN) /* if nobody knows it may still be applied */
		reserve_on_refused(service->reserve);
	do_duties(service);
}

static void propose_task(struct dhcp_service *service, Pxe__Command *command)
{
	enum replica_outcome outcome = replica_propose(
		service->config.replica, command, REPLICA_FOREVER, on_task_decided, service);
	service->task_out = outcome == REPLICA_APPLIED;
	if (outcome != REPLICA_APPLIED)
		reserve_on_refused(service->reserve);
}

/* With the quorum and on fresh state; else it is a later tick's. */
static void do_duties(struct dhcp_service *service)
{
	struct reserve_task task;
	const struct dhcp_view *view = current_view(service);
	if (!view->has_quorum || !view->fresh || replica_is_suspended(&service->replica_view) ||
		service->task_out)
		return;
	do {
		reserve_next_task(service->reserve, &view->reserve_view, &task);
		if (task.duty == RESERVE_DUTY_WRITE)
			write_entry(service, &task.write);
	} while (task.duty == RESERVE_DUTY_WRITE);
	if (task.duty == RESERVE_DUTY_PROPOSE)
		propose_task(service, task.command);
	tell_journal_state(service);
}

/* ---- what happens */

/* Not for all at once: clients wait meanwhile. */
static void preprobe(struct dhcp_service *service)
{
	for (unsigned i = 0; i < SERVICE_ASK_MAX; i++) {
		if (!dhcp_engine_preprobe(
			    service->engine, current_view(service), &service->effects))
			return;
		run_effects(service);
	}
}

void dhcp_service_on_packets(
	struct dhcp_service *service, const struct dhcp_input *input, size_t count)
{
	assert(!service->closing);
	const struct dhcp_view *view = refresh_view(service);
	for (size_t i = 0; i < count; i++) {
		if (stands_aside(service, input[i].interface))
			continue;
		dhcp_engine_on_packet(service->engine, view, &input[i], &service->effects);
		run_effects(service);
	}
	preprobe(service);
	tell_journal_state(service);
}

void dhcp_service_on_journal(struct dhcp_service *service, uint64_t number)
{
	if (service->closing)
		return;
	reserve_on_durable(service->reserve, number);
	while (service->writing_count > 0 &&
		service->writing[service->writing_first].number <= number) {
		uint64_t ticket = service->writing[service->writing_first].ticket;
		service->writing_first = (service->writing_first + 1) % DHCP_PENDING_MAX;
		service->writing_count--;
		dhcp_engine_on_durable(
			service->engine, current_view(service), ticket, &service->effects);
		run_effects(service);
	}
	do_duties(service);
	tell_journal_state(service);
}

static bool tells_of_stranger(const struct dhcp_effects *effects)
{
	return ARRAY_FIND_BY(effects->event, effects->event_count, kind,
		       PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN) != NULL;
}

bool dhcp_service_on_probe(struct dhcp_service *service, uint64_t ticket, const uint8_t mac[6])
{
	struct dhcp_heard heard = {.asked = true, .in_use = mac != NULL};
	if (service->closing)
		return false;
	if (mac != NULL)
		memcpy(heard.mac, mac, sizeof heard.mac);
	dhcp_engine_on_probe(
		service->engine, current_view(service), ticket, &heard, &service->effects);
	bool is_stranger = tells_of_stranger(&service->effects);
	run_effects(service);
	tell_journal_state(service);
	return is_stranger;
}

void dhcp_service_on_arp(struct dhcp_service *service, ipaddr ip)
{
	dhcp_engine_on_arp(service->engine, ip);
}

bool dhcp_service_extend(struct dhcp_service *service, ipaddr ip, const Pxe__ClientInfo *holder)
{
	const struct dhcp_view *view = current_view(service);
	struct reserve_write write;
	if (!view->isolated || replica_is_suspended(&service->replica_view) || service->is_held ||
		!reserve_extend(service->reserve, &view->reserve_view, ip, holder, &write))
		return false;
	(void)write_entry(service, &write);
	return true;
}

void dhcp_service_on_word(struct dhcp_service *service)
{
	if (service->closing)
		return;
	const struct dhcp_view *view = refresh_view(service);
	while (dhcp_engine_answer_waiting(service->engine, view, &service->effects))
		run_effects(service);
	tell_journal_state(service);
}

void dhcp_service_tick(struct dhcp_service *service)
{
	assert(!service->closing);
	const struct dhcp_view *view = refresh_view(service);
	while (dhcp_engine_tick(service->engine, view, &service->effects))
		run_effects(service);
	preprobe(service);
	do_duties(service);
	tell_journal_state(service);
}

void dhcp_service_turn_end(struct dhcp_service *service)
{
	service->view_is_current = false;
}

/* ---- open and close */

struct loading {
	struct reserve *reserve;
	int result;
};

static bool load_entry(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct loading *loading = ctx;
	(void)key;
	if (key_bytes == REPLICA_RESULT_KEY_BYTES)
		return true;
	loading->result = reserve_load(loading->reserve, value, value_bytes);
	return loading->result == 0;
}

/* Whatever stands in the journal may be leased to somebody: a node that cannot read it must not
 * lease anything by itself. */
static int load_journal(struct dhcp_service *service, char *ret_error, size_t error_bytes)
{
	struct loading loading = {.reserve = service->reserve};

	replica_journal_each(service->config.replica, load_entry, &loading);
	if (loading.result < 0)
		snprintf(ret_error, error_bytes,
			"cannot read the journal of leases granted without quorum: %s. Remove "
			"this node from the cluster and join it again or, if it is the only one, "
			"wipe it and run pxectl backup restore",
			strerror(-loading.result));
	return loading.result;
}

static void link_errands(struct dhcp_service *service)
{
	for (size_t i = PROPOSALS_MAX; i > 0; i--) {
		struct dhcp_errand *errand = &service->errand[i - 1];
		errand->service = service;
		SLIST_INSERT_HEAD(&service->free_errands, errand, link);
	}
}

int dhcp_service_open(const struct dhcp_service_config *config, struct dhcp_service **ret_service,
	char *ret_error, size_t error_bytes)
{
	assert(config->replica != NULL && config->send != NULL && config->event != NULL);
	assert(error_bytes > 0);
	struct dhcp_service *service = mem_calloc(1, sizeof *service);
	service->config = *config;
	if (service->config.env == NULL)
		service->config.env = replica_env_system();
	service->engine = dhcp_engine_new();
	service->reserve = reserve_new(boot_ms(service));
	int result = load_journal(service, ret_error, error_bytes);
	if (result < 0) {
		dhcp_service_close(service);
		return result;
	}
	link_errands(service);
	reserve_state(service->reserve, &service->journal_count, &service->journal_oldest_ms);
	replica_journal_state(config->replica, service->journal_count, service->journal_oldest_ms);
	*ret_service = service;
	return 0;
}

void dhcp_service_close(struct dhcp_service *service)
{
	if (service == NULL)
		return;
	assert(!service->closing);
	service->closing = true;
	free_when_done(service);
}

void dhcp_service_set_held(struct dhcp_service *service, bool is_held)
{
	service->view_is_current = false;
	service->is_held = is_held;
}

/* ---- what it tells */

void dhcp_service_get_isolation_briefly(
	const struct dhcp_service *service, struct dhcp_isolation *ret_isolation)
{
	struct replica_view view;
	uint64_t oldest_ms;
	replica_get_view(service->config.replica, &view);
	*ret_isolation = (struct dhcp_isolation){
		.isolated = FITNESS_HAS(view.fitness, ISOLATED),
		.since_ms = view.has_quorum ? 0 : view.no_quorum_ms,
		.extends_bindings =
			view.time_known ||
			agreement_paired_ms(model_agreement(replica_model(service->config.replica)),
				view.self) != 0,
	};
	const struct dhcp_turned_away *turned_away = dhcp_engine_turned_away(service->engine);
	if (turned_away->boot_ms != 0 &&
		boot_ms(service) - turned_away->boot_ms < ret_isolation->since_ms)
		ret_isolation->turned_away = turned_away;
	reserve_state(service->reserve, &ret_isolation->journal, &oldest_ms);
}

static void get_reserve_view(const struct dhcp_service *service, struct reserve_view *ret_view)
{
	struct replica_view view;
	replica_get_view(service->config.replica, &view);
	fill_reserve_view(service, &view, ret_view);
}

void dhcp_service_get_isolation(
	const struct dhcp_service *service, struct dhcp_isolation *ret_isolation)
{
	struct reserve_view reserve_view;
	dhcp_service_get_isolation_briefly(service, ret_isolation);
	get_reserve_view(service, &reserve_view);
	reserve_usage(service->reserve, &reserve_view, &ret_isolation->reserve_total,
		&ret_isolation->reserve_free, NULL);
}

uint32_t dhcp_service_count_leases(const struct dhcp_service *service)
{
	struct reserve_view view;
	uint32_t total, free_count, leased;
	get_reserve_view(service, &view);
	reserve_usage(service->reserve, &view, &total, &free_count, &leased);
	return leased;
}

bool dhcp_service_lease_of_ip(
	const struct dhcp_service *service, ipaddr ip, Pxe__ClientInfo *ret_who)
{
	return reserve_lease_of_ip(service->reserve, replica_model(service->config.replica),
		boot_ms(service), ip, ret_who);
}

void dhcp_service_watch_journal(
	struct dhcp_service *service, void (*on_entry)(void *ctx, ipaddr ip), void *ctx)
{
	service->on_entry = on_entry;
	service->on_entry_ctx = ctx;
	if (on_entry != NULL)
		reserve_each_ip(service->reserve, on_entry, ctx);
}

void dhcp_service_count_fallback(const struct dhcp_service *service,
	void (*count)(void *ctx, ipaddr ip, int addresses),
	void (*count_returned)(void *ctx, ipaddr ip), void (*count_retained)(void *ctx, ipaddr ip),
	void *ctx)
{
	struct reserve_view view;
	get_reserve_view(service, &view);
	reserve_count_free(service->reserve, &view, count, ctx);
	reserve_count_returned(service->reserve, &view, count_returned, ctx);
	reserve_count_retained(service->reserve, &view, count_retained, ctx);
}

uint64_t dhcp_service_counter(const struct dhcp_service *service, bool is6, enum dhcp_count count)
{
	return dhcp_engine_counter(service->engine, is6, count);
}
