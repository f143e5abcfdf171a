#include "node/outbound/webhook/hook_service.h"

#include "node/log/log.h"
#include "node/outbound/http_client/outward.h"
#include "node/outbound/webhook/hook_kind.h"
#include "proto/base/mem.h"
#include "proto/download/download_reply.h"
#include "store/model/state/real_time.h"
#include "store/model/state/secret_map.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#define TICK_MS    200
#define TROUBLE_MS 2000 /* the leader tells of it so often */
#define RECORD_MS  2000 /* between proposals to record a 410 */
/* From the leader in one tick: a full box is told within HOOK_AGAIN_MS. */
#define TELL_MESSAGES (HOOK_BOX_EVENTS / (HOOK_AGAIN_MS / TICK_MS * REPLICA_HOOKS_MAX) + 1)
#define TEST_TEXT     "a test: pxectl webhook test"

/* One request for a webhook. */
struct sending {
	struct hook_service *service;
	struct hook *hook;
	uint64_t number; /* of outward.h; 0: none */
	uint64_t target; /* of the webhook when it was sent */
};

struct test {
	struct hook_service *service;
	char name[RULE_NAME_MAX + 1];
	hook_tested_cb *on_tested;
	void *ctx;
	LIST_ENTRY(test) link;
};

struct hook_service {
	struct hook_service_config config;
	char node[RULE_NAME_MAX + 1];
	uv_timer_t tick;
	struct hook_box *box;
	struct outward *outward;
	struct sending sending[HOOK_BOX_HOOKS];
	LIST_HEAD(, test) tests;
	uint64_t watch, vault_serial, test_number;
	bool has_hooks; /* as of vault_serial */
	uint64_t self, leader, term;
	uint64_t live; /* sum of the ids of the members that are heard */
	bool leads;
	char trouble[500];
	uint64_t trouble_ms; /* when we heard it, or told it */
	uint64_t record_ms;  /* hook_gone_record() is due again then */
	struct hook_stats stats;
};

/* ---- receivers that are gone */

/* The record that a webhook's receiver answered 410 Gone, which outlasts
 * restarts and changes of the leader.
 *
 * The record is a secret of the vault named after the webhook's target (hook.target, a hash of URL
 * and secret); only its existence counts. A replaced webhook has a new target, so a late record
 * cannot disable it. Loop thread only. */

#define GONE_KIND       "webhook-gone/"
#define GONE_NAME_BYTES (sizeof GONE_KIND + 16)

static const char *name_of(uint64_t target, char ret_name[GONE_NAME_BYTES])
{
	snprintf(ret_name, GONE_NAME_BYTES, GONE_KIND "%016" PRIx64, target);
	return ret_name;
}

static bool hook_gone_is_recorded(const struct model *model, uint64_t target)
{
	char name[GONE_NAME_BYTES];

	return model_secret(model, name_of(target, name)) != NULL;
}

/* A proposal that fails is made again, because the state still differs from the box. */
static void propose_record(struct replica *replica, struct vault *vault, const struct hook *hook)
{
	char name[GONE_NAME_BYTES];
	Pxe__Command *command;

	if (vault_seal(vault, name_of(hook->target, name), hook->name, strlen(hook->name),
		    &command) != 0)
		return;
	(void)replica_propose(replica, command, 0, NULL, NULL);
	pxe__command__free_unpacked(command, NULL);
}

struct search {
	const struct hook_box *box;
	char *obsolete; /* name of a record; borrowed from the state */
};

static bool find_obsolete(void *ctx, const Pxe__Secret *secret)
{
	struct search *search = ctx;
	char name[GONE_NAME_BYTES];

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if (strcmp(secret->name, name_of(search->box->hook[i].target, name)) == 0)
			return true;
	search->obsolete = secret->name;
	return false;
}

/* For the leader, whose box has all webhooks of the state: proposes one record that is missing, or
 * the removal of one whose webhook no longer exists. False: there is nothing to do. */
static bool hook_gone_record(
	struct replica *replica, struct vault *vault, const struct hook_box *box)
{
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	struct search search = {box, NULL};

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		const struct hook *hook = &box->hook[i];
		if (hook->is_gone && !hook_gone_is_recorded(replica_model(replica), hook->target)) {
			propose_record(replica, vault, hook);
			return true;
		}
	}
	secret_map_each(replica_model(replica), GONE_KIND, find_obsolete, &search);
	if (search.obsolete == NULL)
		return false;
	removal.name = search.obsolete;
	(void)replica_propose_op(replica, &removal.base, NULL, NULL);
	return true;
}

/* ---- the service */

static uint64_t now_ms(const struct hook_service *service)
{
	return uv_now(service->config.loop);
}

/* ---- webhooks are secrets of the vault */

struct reading {
	struct hook_service *service;
	struct hook_wish wish[HOOK_BOX_HOOKS];
	size_t count;
	bool is_whole;
};

static uint64_t number_of(const struct hook_target *target)
{
	uint64_t number;

	_Static_assert(HOOK_SECRET_BYTES >= crypto_shorthash_KEYBYTES, "key of the hash");
	_Static_assert(sizeof number == crypto_shorthash_BYTES, "hash");
	crypto_shorthash((uint8_t *)&number, (const uint8_t *)target->url, strlen(target->url),
		target->secret);
	return number;
}

static bool read_hook(void *ctx, const Pxe__Secret *secret)
{
	struct reading *reading = ctx;
	const char *name = secret->name + strlen(HOOK_SECRET_KIND);
	struct hook_target target;
	int rc;

	if (reading->count == HOOK_BOX_HOOKS)
		return true;
	rc = hook_text_open(reading->service->config.vault, name, &target);
	if (rc == 0) {
		uint64_t number = number_of(&target);
		reading->wish[reading->count++] =
			(struct hook_wish){name, hook_kind_parse(target.events), number,
				hook_gone_is_recorded(
					replica_model(reading->service->config.replica), number)};
		sodium_memzero(&target, sizeof target);
	} else if (rc == -EAGAIN) {
		reading->is_whole = false; /* this node has no key yet */
	}
	return true;
}

/* A webhook was removed while a request was under way: its place may be another one's now. */
static void drop_idle(struct hook_service *service)
{
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		struct sending *sending = &service->sending[i];
		if (sending->number != 0 && (!service->leads || !sending->hook->is_busy)) {
			outward_cancel(service->outward, sending->number);
			sending->number = 0;
			sending->hook->is_busy = false;
		}
	}
}

static void follow_vault(struct hook_service *service)
{
	struct reading reading = {.service = service, .is_whole = true};
	uint64_t serial = vault_serial(service->config.vault);

	if (service->has_hooks && serial == service->vault_serial)
		return;
	secret_map_each(
		replica_model(service->config.replica), HOOK_SECRET_KIND, read_hook, &reading);
	if (reading.is_whole) {
		hook_box_set(service->box, reading.wish, reading.count);
		drop_idle(service);
	}
	service->has_hooks = reading.is_whole;
	service->vault_serial = serial;
}

/* ---- the leader sends */

static void tell_done(struct hook_service *service, const struct hook_event *event, uint64_t to)
{
	Pxe__Hooks hooks = PXE__HOOKS__INIT;
	Pxe__HookEvent told = PXE__HOOK_EVENT__INIT, *list = &told;
	char *done[HOOK_BOX_HOOKS];

	told.node = (char *)(uintptr_t)event->node;
	told.at_ms = event->at_ms;
	told.number = event->number;
	told.done = done;
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if ((event->done >> i & 1) != 0)
			done[told.n_done++] = service->box->hook[i].name;
	hooks.event = &list;
	hooks.n_event = 1;
	replica_send_hooks(service->config.replica, to, &hooks);
}

/* "" it was taken. */
static void judge(const struct outward_answer *answer, char *ret_problem, size_t bytes)
{
	ret_problem[0] = '\0';
	if (answer->error != NULL)
		snprintf(ret_problem, bytes, "%s", answer->error);
	else if (answer->status < 200 || answer->status > 299)
		snprintf(ret_problem, bytes, "the receiver returned HTTP %u", answer->status);
}

static void send_more(struct hook_service *service);

static void end(struct sending *sending, const char *problem)
{
	struct hook_service *service = sending->service;
	struct hook_event *event;

	sending->number = 0;
	*(problem == NULL ? &service->stats.taken : &service->stats.failed) += 1;
	event = hook_box_answered(service->box, sending->hook, problem, now_ms(service));
	if (event != NULL)
		tell_done(service, event, 0);
}

/* It got the event, and does not want it; but for "too slow" and "too many". */
static bool is_refusal(const struct outward_answer *answer)
{
	return answer->error == NULL && answer->status / 100 == 4 && answer->status != 408 &&
	       answer->status != 429;
}

/* What a receiver that did not accept the event requests of its sender (Standard Webhooks). */
static void obey(const struct sending *sending, const struct outward_answer *answer)
{
	uint64_t pause_ms = download_reply_retry_after_ms(outward_header(answer, "Retry-After"),
		outward_header(answer, "Date"), (uint64_t)time(NULL));

	if (answer->status == 410)
		sending->hook->is_gone = true;
	else
		hook_box_defer(sending->hook, pause_ms, now_ms(sending->service));
}

static void on_answer(void *ctx, const struct outward_answer *answer)
{
	struct sending *sending = ctx;
	char problem[300];

	if (is_refusal(answer))
		hook_box_refused(sending->service->box, sending->hook);
	judge(answer, problem, sizeof problem);
	end(sending, problem[0] != '\0' ? problem : NULL);
	if (problem[0] != '\0' && answer->error == NULL && sending->target == sending->hook->target)
		obey(sending, answer);
	send_more(sending->service);
}

/* Its number; 0 and a problem: it cannot be read. */
static uint64_t post(struct hook_service *service, const char *name, const Pxe__Event *event,
	outward_done_cb *on_done, void *ctx, const char **ret_problem)
{
	const char *headers[HOOK_HEADERS];
	struct outward_request request = {.method = "POST",
		.may_http = true,
		.headers = headers,
		.header_count = HOOK_HEADERS,
		.only_status = true,
		.on_done = on_done,
		.ctx = ctx};
	struct hook_target target;
	struct hook_post text;
	uint64_t number;
	int rc = hook_text_open(service->config.vault, name, &target);

	if (rc != 0) {
		*ret_problem = vault_error(rc);
		return 0;
	}
	hook_text_post(event,
		real_time_of(model_real_time(replica_model(service->config.replica)), event->at_ms),
		target.secret, replica_date_ms(service->config.replica) / 1000, &text);
	for (size_t i = 0; i < HOOK_HEADERS; i++)
		headers[i] = text.header[i];
	request.url = target.url;
	request.body = text.body;
	request.body_bytes = strlen(text.body);
	number = outward_send(service->outward, &request);
	free(text.body);
	sodium_memzero(&target, sizeof target);
	return number;
}

static void send_next(struct hook_service *service, struct sending *sending)
{
	const struct hook_event *next = hook_box_next(service->box, sending->hook, now_ms(service));
	const char *problem = NULL;
	Pxe__Event *event;

	if (next == NULL)
		return;
	event = mem_check(pxe__event__unpack(NULL, next->bytes, next->data));
	sending->target = sending->hook->target;
	sending->number = post(service, sending->hook->name, event, on_answer, sending, &problem);
	pxe__event__free_unpacked(event, NULL);
	if (sending->number == 0)
		end(sending, problem);
}

static void send_more(struct hook_service *service)
{
	for (size_t i = 0; i < HOOK_BOX_HOOKS && service->leads; i++)
		send_next(service, &service->sending[i]);
}

/* ---- nodes tell each other */

/* One message. True: it was full. */
static bool tell_waiting(struct hook_service *service)
{
	struct hook_event *untold[REPLICA_HOOKS_MAX];
	Pxe__HookEvent told[REPLICA_HOOKS_MAX], *list[REPLICA_HOOKS_MAX];
	Pxe__Hooks hooks = PXE__HOOKS__INIT;
	char *done[REPLICA_HOOKS_MAX][HOOK_BOX_HOOKS];
	size_t count = hook_box_untold(service->box, now_ms(service), untold, REPLICA_HOOKS_MAX);

	for (size_t i = 0; i < count; i++) {
		pxe__hook_event__init(&told[i]);
		list[i] = &told[i];
		told[i].event =
			mem_check(pxe__event__unpack(NULL, untold[i]->bytes, untold[i]->data));
		told[i].done = done[i];
		for (size_t j = 0; j < HOOK_BOX_HOOKS; j++)
			if ((untold[i]->done >> j & 1) != 0)
				done[i][told[i].n_done++] = service->box->hook[j].name;
		if (service->leads)
			untold[i]->tell_ms = now_ms(service) + HOOK_AGAIN_MS;
	}
	hooks.event = list;
	hooks.n_event = count;
	if (count > 0)
		replica_send_hooks(
			service->config.replica, service->leads ? 0 : service->leader, &hooks);
	for (size_t i = 0; i < count; i++)
		pxe__event__free_unpacked(told[i].event, NULL);
	return count == REPLICA_HOOKS_MAX;
}

static void take(struct hook_service *service, uint64_t from, const Pxe__HookEvent *told)
{
	struct hook_event *event =
		told->event != NULL
			? hook_box_add(service->box, told->event, now_ms(service))
			: hook_box_get(service->box, told->node, told->at_ms, told->number);

	if (event == NULL)
		return;
	for (size_t i = 0; i < told->n_done; i++)
		hook_box_done(service->box, event, told->done[i]);
	if (from == service->leader)
		event->tell_ms = UINT64_MAX;
	else if (told->event != NULL && service->leads)
		tell_done(service, event, from);
}

void hook_service_on_told(struct hook_service *service, uint64_t from, const Pxe__Hooks *hooks)
{
	for (size_t i = 0; i < hooks->n_event; i++)
		take(service, from, hooks->event[i]);
	if (hooks->trouble[0] != '\0' && from == service->leader) {
		snprintf(service->trouble, sizeof service->trouble, "%s", hooks->trouble);
		service->trouble_ms = now_ms(service);
	}
	send_more(service);
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct hook_service *service = ctx;

	follow_vault(service); /* a webhook gets all that happens after it was made */
	if (hook_box_add(service->box, event, now_ms(service)) != NULL)
		send_more(service);
}

/* ---- trouble */

static void tell_trouble(struct hook_service *service)
{
	Pxe__Hooks hooks = PXE__HOOKS__INIT;
	bool was = service->trouble[0] != '\0';

	if (now_ms(service) - service->trouble_ms < TROUBLE_MS)
		return;
	service->trouble_ms = now_ms(service);
	hook_box_trouble(service->box, now_ms(service), service->trouble, sizeof service->trouble);
	if (service->trouble[0] != '\0') {
		if (!was)
			log_warn("%s", service->trouble);
		hooks.trouble = service->trouble;
		replica_send_hooks(service->config.replica, 0, &hooks);
	} else if (was) {
		log_info("all webhooks work again");
	}
}

const char *hook_service_trouble(const struct hook_service *service)
{
	return now_ms(service) - service->trouble_ms > 3 * TROUBLE_MS ? "" : service->trouble;
}

/* ---- who leads */

static void follow_leader(struct hook_service *service)
{
	struct replica_view view;
	uint64_t live = 0;

	replica_get_view(service->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++)
		live += view.member[i].live ? view.member[i].id : 0;
	if (live != service->live)
		hook_box_tell_again(service->box, now_ms(service));
	service->live = live;
	service->self = view.self;
	service->leads = view.is_leader && view.has_quorum;
	if (view.leader != service->leader || view.term != service->term) {
		service->leader = view.leader;
		service->term = view.term;
		hook_box_new_leader(service->box, now_ms(service));
		service->trouble[0] = '\0';
	}
	drop_idle(service);
}

static void on_tick(uv_timer_t *timer)
{
	struct hook_service *service = timer->data;

	timer_grid_align(timer, on_tick);
	follow_vault(service);
	follow_leader(service);
	if (service->leads) {
		send_more(service);
		tell_trouble(service);
	}
	if (service->leads && service->has_hooks && now_ms(service) >= service->record_ms &&
		hook_gone_record(service->config.replica, service->config.vault, service->box))
		service->record_ms = now_ms(service) + RECORD_MS;
	for (unsigned i = 0; service->leads && i < TELL_MESSAGES && tell_waiting(service); i++)
		continue;
	/* The leader answers each event in a message of its own, so it gets few at a time. */
	if (service->leader != 0 && service->leader != service->self)
		(void)tell_waiting(service);
}

/* ---- tests */

static void on_test_answer(void *ctx, const struct outward_answer *answer)
{
	struct test *test = ctx;
	struct hook_service *service = test->service;
	struct hook *hook = hook_box_find(service->box, test->name);
	char problem[300];

	LIST_REMOVE(test, link);
	judge(answer, problem, sizeof problem);
	if (problem[0] == '\0' && hook != NULL) {
		hook_box_reached(hook);
		send_more(service);
	}
	test->on_tested(test->ctx, problem[0] != '\0' ? problem : NULL);
	free(test);
}

int hook_service_test(
	struct hook_service *service, const char *name, hook_tested_cb *on_tested, void *ctx)
{
	struct test *test = mem_calloc(1, sizeof *test);
	Pxe__Event event = PXE__EVENT__INIT;
	const char *problem = NULL;

	*test = (struct test){.service = service, .on_tested = on_tested, .ctx = ctx};
	snprintf(test->name, sizeof test->name, "%s", name);
	event.node = service->node;
	event.at_ms = replica_now_ms(service->config.replica);
	event.number = ++service->test_number;
	event.text = (char *)(uintptr_t)TEST_TEXT;
	if (post(service, name, &event, on_test_answer, test, &problem) == 0) {
		free(test);
		return -ENOENT;
	}
	LIST_INSERT_HEAD(&service->tests, test, link);
	return 0;
}

/* ---- the whole */

const struct hook *hook_service_get(struct hook_service *service, const char *name)
{
	return hook_box_find(service->box, name);
}

void hook_service_get_stats(const struct hook_service *service, struct hook_stats *ret_stats)
{
	*ret_stats = service->stats;
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		const struct hook *hook = &service->box->hook[i];
		ret_stats->dropped += hook->dropped;
		if (hook->waiting > ret_stats->waiting)
			ret_stats->waiting = hook->waiting;
	}
}

int hook_service_open(const struct hook_service_config *config, struct hook_service **ret_service)
{
	struct hook_service *service = mem_calloc(1, sizeof *service);
	int rc;

	service->config = *config;
	snprintf(service->node, sizeof service->node, "%s", config->node);
	/* Each webhook has its own, and some more are for tests. */
	rc = outward_open(config->loop, HOOK_BOX_HOOKS + 4, &service->outward);
	if (rc != 0) {
		free(service);
		return rc;
	}
	service->box = hook_box_new();
	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		service->sending[i] =
			(struct sending){.service = service, .hook = &service->box->hook[i]};
	follow_vault(service); /* events of the start count, too */
	service->watch = events_watch(config->events, on_event, service);
	uv_timer_init(config->loop, &service->tick);
	service->tick.data = service;
	uv_timer_start(&service->tick, on_tick, TICK_MS, TICK_MS);
	*ret_service = service;
	return 0;
}

void hook_service_close(struct hook_service *service)
{
	if (service == NULL)
		return;
	outward_close(service->outward);
	events_unwatch(service->config.events, service->watch);
	while (!LIST_EMPTY(&service->tests)) {
		struct test *test = LIST_FIRST(&service->tests);
		LIST_REMOVE(test, link);
		free(test);
	}
	hook_box_free(service->box);
	handles_close(free, service, &service->tick, NULL);
}
