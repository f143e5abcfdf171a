#include "node/outbound/dns/dns_service.h"

#include "node/log/log.h"
#include "node/outbound/dns/dns_called.h"
#include "node/outbound/dns/dns_exchange.h"
#include "node/outbound/dns/dns_explain.h"
#include "node/outbound/dns/dns_follow.h"
#include "node/outbound/dns/dns_link.h"
#include "node/outbound/dns/dns_memory.h"
#include "proto/base/backoff.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/state/record.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TICK_MS      100
#define BUSY_TICK_MS 25  /* while there are addresses to look at */
#define CHECKS_PER_S 100 /* addresses that requests may have compared, on average */
#define ANSWER_MS    10000
#define IDLE_MS      5000  /* servers close connections that are idle for longer */
#define KEY_MS       30000 /* until a refused key is tried again */
#define TOLD_MS      3000  /* a shorter trouble is none */
/* A follower may see a change so much earlier than the leader. */
#define SETTLE_MS 10000

struct dns_service {
	struct dns_service_config config;
	uv_timer_t tick;
	struct dns_plan plan;
	struct dns_follow follow;
	struct dns_memory *memory;
	ipaddr server_ip; /* 0: off */
	bool leads, troubled;
	bool has_logged_probes; /* once for each DNS server */
	bool has_time; /* all names of the stored state are in the plan, and a leader was heard */

	struct dns_link *link;
	struct dns_exchange exchange;
	uint64_t used_ms, heard_ms, pause_until_ms;
	unsigned failures;
	struct dns_key key;
	bool has_key, key_due; /* it may be another one now */
	bool key_is_known;     /* the server has signed a response with it */
	bool key_is_refused;   /* by the response to the last update */
	bool key_is_rejected;  /* by any response, also to a query */
	char problem[400];
	uint64_t problem_ms;        /* loop's clock */
	uint64_t from_ms, until_ms; /* cluster time: what is told to the others */
	uint8_t data[DNS_MESSAGE_MAX];
};

static const struct model *model_of(const struct dns_service *service)
{
	return replica_model(service->config.replica);
}

/* Until a leader was heard, the state is looked at as of its own time. */
static uint64_t now_ms_of(const struct dns_service *service)
{
	return service->has_time ? replica_now_ms(service->config.replica)
				 : model_stamp_ms(model_of(service));
}

static uint32_t now_s(const struct dns_service *service)
{
	return (uint32_t)(now_ms_of(service) / 1000);
}

/* ---- what the state says */

static void look(void *ctx, ipaddr ip)
{
	struct dns_service *service = ctx;

	dns_look(&service->plan, model_of(service), ip, now_ms_of(service));
}

void dns_service_on_record(struct dns_service *service, const uint8_t *key, size_t key_bytes)
{
	if (service->server_ip == 0)
		return;
	if (key_bytes > 0 && (key[0] == RECORD_SECRET || key[0] == RECORD_VAULT))
		service->key_due = true;
	dns_follow_on_record(&service->follow, model_of(service), key, key_bytes);
}

/* ---- the connection */

static void clear_problem(struct dns_service *service)
{
	if (service->troubled)
		log_info("the DNS server accepts updates again");
	service->troubled = false;
	service->failures = 0;
	service->problem[0] = '\0';
}

/* Nothing can be told to the server for now: all waits. */
static void set_problem(struct dns_service *service, uint64_t pause_ms, const char *text)
{
	uint64_t now_ms = uv_now(service->config.loop);

	if (service->problem[0] == '\0')
		service->problem_ms = now_ms;
	snprintf(service->problem, sizeof service->problem, "%s", text);
	service->pause_until_ms = now_ms + pause_ms;
	if (!service->troubled && now_ms - service->problem_ms >= TOLD_MS) {
		service->troubled = true;
		log_warn("DNS updates are delayed: %s", text);
	}
}

static void hang_up(struct dns_service *service)
{
	if (service->link != NULL)
		dns_link_close(service->link);
	service->link = NULL;
	dns_exchange_abort(&service->exchange);
}

static void lose(struct dns_service *service, const char *why)
{
	char text[300];

	snprintf(text, sizeof text,
		"%s did not respond on TCP port %u: %s. Check that the DNS server is running and "
		"that the nodes can reach it",
		TEXT_IP(service->server_ip), DNS_PORT, why);
	hang_up(service);
	set_problem(service, backoff_ms(++service->failures), text);
}

static void on_down(void *ctx, const char *why)
{
	struct dns_service *service = ctx;

	if (service->exchange.open_count == 0)
		hang_up(service); /* idle */
	else
		lose(service, why);
}

/* The server and we do not believe each other. */
static void distrust(
	struct dns_service *service, enum dns_rcode verdict, const struct dns_answer *answer)
{
	char text[400], apart[TEXT_DURATION_BYTES];
	int64_t ahead_s = (int64_t)answer->tsig.server_s - (int64_t)time(NULL);

	if (verdict == DNS_BADTIME && answer->tsig.server_s != 0) {
		text_duration_short((uint64_t)(ahead_s < 0 ? -ahead_s : ahead_s) * 1000, apart);
		snprintf(text, sizeof text,
			"the DNS server's clock is %s %s this node's (BADTIME): synchronise both "
			"(NTP)",
			apart, ahead_s < 0 ? "behind" : "ahead of");
	} else if (verdict == DNS_BADTIME) {
		snprintf(text, sizeof text,
			"the DNS server's clock and this node's differ by more than 5 minutes "
			"(BADTIME): synchronise both (NTP)");
	} else {
		snprintf(text, sizeof text,
			"the DNS server has a different secret for the key '%.100s' (BADSIG): "
			"pxectl dns key set FILE",
			service->key.name);
	}
	hang_up(service);
	set_problem(service, KEY_MS, text);
}

static void report_unknown_key(struct dns_service *service)
{
	char text[400];

	snprintf(text, sizeof text,
		"the DNS server does not know the key '%.100s' with %s (BADKEY): add the key to "
		"its configuration, or set its key on the cluster: pxectl dns key set FILE",
		service->key.name, service->key.algorithm);
	set_problem(service, 0, text);
}

static void send_more(struct dns_service *service);

/* DNS_NOERROR: the response counts, with the rcode that it has afterwards. */
static enum dns_rcode authenticate(struct dns_service *service, const uint8_t *data, size_t size,
	struct dns_answer *answer, const struct dns_request *request)
{
	enum dns_rcode verdict = dns_tsig_check(
		&service->key, (uint64_t)time(NULL), data, size, answer, &request->signature);

	if (verdict == DNS_NOERROR)
		service->key_is_known = true;
	/* Knot does not sign its refusal of a query for a zone that it does not have. */
	if (!answer->has_tsig && answer->rcode != DNS_NOERROR && answer->rcode != DNS_NXDOMAIN)
		return DNS_NOERROR;
	/* Knot also reports BADKEY when its ACL denies one name or zone, so other names go on. */
	if (verdict == DNS_BADKEY) {
		answer->rcode = DNS_BADKEY;
		service->key_is_rejected = true;
		return DNS_NOERROR;
	}
	return verdict;
}

static void on_message(void *ctx, const uint8_t *data, size_t size)
{
	struct dns_service *service = ctx;
	enum dns_rcode verdict = DNS_NOERROR;
	struct dns_request *request;
	struct dns_answer answer;

	if (!dns_answer_parse(data, size, &answer)) {
		lose(service, "malformed response");
		return;
	}
	request = dns_exchange_find(&service->exchange, answer.id);
	if (request == NULL)
		return;
	if (service->has_key && !request->is_unsigned)
		verdict = authenticate(service, data, size, &answer, request);
	if (verdict != DNS_NOERROR) {
		distrust(service, verdict, &answer);
		return;
	}
	if (request->is_update)
		service->key_is_refused = answer.rcode == DNS_BADKEY;
	service->heard_ms = uv_now(service->config.loop);
	dns_exchange_answer(&service->exchange, request, &answer, now_s(service));
	if (service->plan.probed > 0 && !service->has_logged_probes) {
		service->has_logged_probes = true;
		log_warn(DNS_EXPLAIN_PROBED);
	}
	if (service->key_is_refused && !service->key_is_known && service->plan.faults > 0)
		report_unknown_key(service);
	else
		clear_problem(service);
	send_more(service);
}

static bool get_key(struct dns_service *service)
{
	char error[200] = "";
	int rc = service->config.key(service->config.ctx, &service->key, error, sizeof error);

	service->has_key = rc == 0;
	if (rc == 0 || rc == -ENOENT)
		return true;
	set_problem(service, KEY_MS, error);
	return false;
}

static void forget_key_results(struct dns_service *service)
{
	service->key_is_known = service->key_is_refused = service->key_is_rejected = false;
}

static void take_new_key(struct dns_service *service)
{
	if (!service->key_due)
		return;
	service->key_due = false;
	forget_key_results(service);
	hang_up(service);
	service->pause_until_ms = 0;
	dns_plan_retry(&service->plan, now_s(service));
}

static bool connect_link(struct dns_service *service)
{
	struct dns_link_config config = {.loop = service->config.loop,
		.ip = service->server_ip,
		.port = DNS_PORT,
		.ctx = service,
		.on_message = on_message,
		.on_down = on_down};
	int rc;

	if (service->link != NULL)
		return true;
	if (!get_key(service))
		return false;
	rc = dns_link_open(&config, &service->link);
	if (rc != 0)
		lose(service, uv_strerror(rc));
	return rc == 0;
}

static void send_request(struct dns_service *service, struct dns_request *request, size_t size)
{
	request->sent_ms = service->used_ms = uv_now(service->config.loop);
	if (service->has_key && !request->is_unsigned)
		size = dns_tsig_sign(&service->key, (uint64_t)time(NULL), service->data, size,
			sizeof service->data, &request->signature);
	if (size > 0)
		dns_link_send(service->link, service->data, size);
}

static void send_more(struct dns_service *service)
{
	struct dns_request *request;
	size_t size;

	if (uv_now(service->config.loop) < service->pause_until_ms)
		return;
	while ((request = dns_exchange_next(
			&service->exchange, now_s(service), service->data, &size)) != NULL) {
		if (!connect_link(service)) {
			dns_exchange_abort(&service->exchange);
			return;
		}
		send_request(service, request, size);
	}
}

static void watch_link(struct dns_service *service)
{
	uint64_t now_ms = uv_now(service->config.loop);

	if (service->link == NULL)
		return;
	if (service->exchange.open_count == 0 && now_ms - service->used_ms >= IDLE_MS)
		hang_up(service);
	for (size_t i = 0; i < DNS_JOBS_MAX; i++) {
		struct dns_request *request = &service->exchange.request[i];
		if (!request->is_open || now_ms - request->sent_ms < ANSWER_MS)
			continue;
		if (service->heard_ms <= request->sent_ms) {
			lose(service, "no response within 10 s");
			return;
		}
		dns_exchange_answer(&service->exchange, request, NULL, now_s(service));
	}
}

/* ---- who leads */

static void follow_leader(struct dns_service *service, const struct replica_view *view)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__PeerStatus *status = &view->member[i].status;
		if (view->member[i].id == view->leader && view->leader != view->self)
			dns_plan_settle(&service->plan, (uint32_t)(status->dns_from_ms / 1000),
				(uint32_t)(status->dns_until_ms / 1000), now_s(service));
	}
}

static void change_role(struct dns_service *service, bool leads)
{
	if (leads == service->leads)
		return;
	service->leads = leads;
	if (leads) {
		service->until_ms = 0;
		service->pause_until_ms = 0;
		dns_plan_lead(&service->plan, now_s(service));
		return;
	}
	hang_up(service);
	clear_problem(service);
	dns_plan_follow(&service->plan, now_s(service));
}

void dns_service_tell(const struct dns_service *service, Pxe__PeerStatus *status)
{
	if (service->server_ip == 0 || !service->leads)
		return;
	status->dns_from_ms = service->from_ms;
	status->dns_until_ms = service->until_ms;
	status->dns_trouble =
		service->troubled || service->plan.faults > 0 || service->plan.bad_domains > 0;
}

/* ---- as the settings say */

static bool has_subnet_of(const void *ctx, ipaddr ip)
{
	return model_subnet_of(model_of(ctx), ip) != NULL;
}

static void follow_cluster(struct dns_service *service)
{
	struct dns_cluster *cluster = &service->exchange.cluster;

	*cluster = (struct dns_cluster){.ctx = service, .has_subnet_of = has_subnet_of};
	memcpy(cluster->id, model_settings(model_of(service))->cluster_id.data, sizeof cluster->id);
}

static void turn_off(struct dns_service *service)
{
	hang_up(service);
	clear_problem(service);
	dns_follow_stop(&service->follow, service->config.loop);
	service->leads = false;
	service->has_time = service->has_logged_probes = false;
	forget_key_results(service);
}

static void follow_settings(struct dns_service *service)
{
	const Pxe__Settings *settings = model_settings(model_of(service));
	ipaddr ip = settings != NULL ? msg_ip_get(settings->dns_update_ip) : 0;

	if (ip == service->server_ip)
		return;
	if (service->server_ip != 0)
		turn_off(service);
	service->server_ip = ip;
	if (ip == 0)
		return;
	service->follow.list_due = true;
	dns_memory_recall(service->memory, &service->plan, now_s(service));
}

/* The plan has the names that there were when the state was stored. Now those go whose leases ended
 * since, while no node ran. */
static void take_time(struct dns_service *service, const struct replica_view *view)
{
	if (service->has_time || !view->has_quorum || !dns_follow_is_up_to_date(&service->follow))
		return;
	service->has_time = true;
	service->from_ms = now_ms_of(service);
	service->follow.list_due = true;
	dns_plan_filled(&service->plan);
	dns_plan_follow(&service->plan, now_s(service));
}

static void on_tick(uv_timer_t *timer)
{
	struct dns_service *service = timer->data;
	struct replica_view view;

	timer_grid_align(timer, on_tick);
	replica_get_view(service->config.replica, &view);
	follow_settings(service);
	if (service->server_ip == 0)
		return;
	dns_follow_step(&service->follow, model_of(service));
	if (!dns_follow_is_up_to_date(&service->follow))
		(void)uv_timer_start(timer, on_tick, BUSY_TICK_MS, TICK_MS);
	take_time(service, &view);
	if (!service->has_time)
		return;
	follow_cluster(service);
	change_role(service, view.is_leader && !replica_is_suspended(&view));
	if (!service->leads)
		follow_leader(service, &view);
	take_new_key(service);
	watch_link(service);
	if (service->leads || (view.has_quorum && dns_follow_is_up_to_date(&service->follow)))
		send_more(service);
	if (service->leads && dns_follow_is_up_to_date(&service->follow) &&
		dns_plan_done_s(&service->plan, now_s(service)) > SETTLE_MS / 1000)
		service->until_ms =
			(uint64_t)dns_plan_done_s(&service->plan, now_s(service)) * 1000 -
			SETTLE_MS;
	dns_memory_tick(service->memory, &service->plan, uv_now(service->config.loop));
}

int dns_service_open(const struct dns_service_config *config, struct dns_service **ret_service)
{
	struct dns_service *service = mem_calloc(1, sizeof *service);

	service->config = *config;
	service->follow = (struct dns_follow){.plan = &service->plan, .look = look, .ctx = service};
	dns_plan_init(&service->plan);
	dns_exchange_init(&service->exchange, &service->plan, (uint16_t)uv_hrtime());
	service->memory = dns_memory_new(config->loop, config->directory);
	uv_timer_init(config->loop, &service->tick);
	service->tick.data = service;
	(void)uv_timer_start(&service->tick, on_tick, TICK_MS, TICK_MS);
	*ret_service = service;
	return 0;
}

void dns_service_check(struct dns_service *service)
{
	struct dns_plan *plan = &service->plan;

	follow_settings(service);
	if (service->leads &&
		now_s(service) >= plan->check_s + plan->addresses.count / CHECKS_PER_S)
		dns_plan_check(plan, now_s(service));
}

void dns_service_get_report(const struct dns_service *service, struct dns_report *ret_report)
{
	uint64_t since_ms = uv_now(service->config.loop) - service->problem_ms;

	*ret_report = (struct dns_report){.server_ip = service->server_ip,
		.leads = service->leads,
		.has_key = service->has_key,
		.key_is_doubtful = service->key_is_rejected && !service->key_is_known,
		.is_behind = !dns_follow_is_up_to_date(&service->follow) || service->key_due,
		.plan = &service->plan};
	if (service->has_key)
		snprintf(ret_report->key, sizeof ret_report->key, "%s", service->key.name);
	if (service->problem[0] == '\0')
		return;
	snprintf(ret_report->problem, sizeof ret_report->problem, "%s", service->problem);
	ret_report->problem_ms = replica_now_ms(service->config.replica) - since_ms;
}

void dns_service_close(struct dns_service *service)
{
	hang_up(service);
	dns_memory_free(service->memory, &service->plan);
	dns_follow_fini(&service->follow);
	explicit_bzero(&service->key, sizeof service->key);
	handles_close(free, service, &service->tick, NULL);
}
