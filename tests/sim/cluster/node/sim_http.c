/* sim_http.c: a node's node/files/request and node/tracking/machines, and what node/files/http does
 * with them: open the content, have its claim made, open it again, and post the event.
 */
#include "tests/sim/cluster/node/sim_http.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/files/request/request_route.h"
#include "node/tracking/machines/machines.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A request at its node. */
struct exchange {
	struct sim_request request;
	struct sim_node *node;
	bool claim_tried;
	struct content_outcome outcome;
};

/* ---- the process */

/* Profiles have no files here, so all nodes share an empty store whose directory is gone. */
static struct blob_store *open_blobs(struct sim *sim)
{
	static const char *const folders[] = {"incoming", "bad", "sums", ""};
	char directory[] = "/tmp/cluster_sim.XXXXXX", error[200] = "", path[64];
	struct blob_store *blobs;

	if (mkdtemp(directory) == NULL ||
		blob_store_open(directory, &blobs, error, sizeof error) != 0)
		sim_fail(sim, SIM_CONTRACT, "cannot use %s: %s", directory, strerror(errno));
	for (size_t i = 0; i < ARRAY_COUNT(folders); i++) {
		snprintf(path, sizeof path, "%s/%s", directory, folders[i]);
		(void)rmdir(path);
	}
	return blobs;
}

void sim_http_start(struct sim_node *node)
{
	struct sim *sim = node->sim;

	if ((sim->erase == NULL && !sim->options.has_fleet) || node->witness || !node->up)
		return;
	if (sim->blobs == NULL)
		sim->blobs = open_blobs(sim);
	node->loop.data = node;
	struct content_source_config content = {
		.kv = node->kv, .blobs = sim->blobs, .self = node->id};
	struct machines_config machines = {.loop = &node->loop,
		.replica = node->replica,
		.kv = node->kv,
		.observed = node->observed,
		.events = (void *)node,
		.self = node->id};
	if (content_source_open(&content, &node->content) != 0)
		sim_fail(sim, SIM_CONTRACT, "node %u cannot serve boots", node->at + 1);
	node->machines = machines_open(&machines);
	const struct request_context_config requests = {
		.content = node->content, .observed = node->observed, .events = (void *)node};

	node->requests = request_context_new(&requests);
	request_context_set_current(node->requests, false);
}

void sim_http_stop(struct sim_node *node)
{
	machines_close(node->machines);
	node->machines = NULL;
	request_context_free(node->requests);
	node->requests = NULL;
	content_source_close(node->content);
	node->content = NULL;
}

/* ---- requests */

static uint64_t draw_delay_us(struct sim *sim)
{
	return 1 + sim_random(sim, sim->chaos.segment_delay_ms * SIM_MS);
}

static void reply(struct exchange *exchange, unsigned status, const char *text)
{
	struct sim_request *request = &exchange->request;
	struct sim *sim = exchange->node->sim;
	struct sim_request **data;

	if (!sim_net_hears(sim, request->client, exchange->node) ||
		sim_chance(sim, sim->chaos.segment_loss_permille))
		return;
	request->status = status;
	request->answerer = exchange->node;
	snprintf(request->text, sizeof request->text, "%s", text);
	data = mem_alloc(sizeof(struct sim_request *));
	*data = request;
	sim_post(
		sim, draw_delay_us(sim), &(struct sim_event){.kind = SIM_EVENT_HTTP, .data = data});
}

void sim_http_on_event(struct sim *sim, const struct sim_event *event)
{
	struct sim_request *request = *(struct sim_request **)event->data;

	request->on_reply(sim, request);
}

/* As http_watch_text(). */
static void post_event(const struct exchange *exchange, const struct content *content)
{
	struct event event =
		content_event(content, PXE__EVENT_KIND__EVENT_SCRIPT, exchange->request.ip);

	if (content->phone_home) {
		event.kind = PXE__EVENT_KIND__EVENT_PHONE_HOME;
		event.failed = content->failed;
		event.interim = content->interim;
		snprintf(event.text, sizeof event.text, "%s", content->report);
	}
	events_post((void *)exchange->node, &event);
}

static void serve(struct sim_node *node, void *ctx, uint64_t number);

static void on_claimed(void *ctx)
{
	struct exchange *exchange = ctx;

	if (exchange->node->up)
		sim_loop_call(exchange->node, sim_random(exchange->node->sim, SIM_MS), serve,
			exchange, 0);
}

/* As node/daemon/daemon_status.c. */
static void follow_fence(const struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	request_context_set_fenced(node->requests, fitness_is(view.fitness, FITNESS_NO_FILES));
}

static int open_content(struct exchange *exchange, struct content *ret_content)
{
	struct sim_node *node = exchange->node;
	bool is6 = ip_is6(exchange->request.ip);
	char url[sizeof exchange->request.url], *query;

	memcpy(url, exchange->request.url, sizeof url);
	query = strchr(url, '?');
	if (query != NULL)
		*query++ = '\0';
	struct content_request request = {.path = url,
		.query = query,
		.body = exchange->request.body[0] != '\0' ? exchange->request.body : NULL,
		.client_ip = exchange->request.ip,
		.local_ip = sim_ip(node->sim, is6, SIM_SUBNET_IPS - 100 + node->at),
		.claim_tried = exchange->claim_tried,
		.outcome = exchange->claim_tried ? &exchange->outcome : NULL};
	content_source_set_time(node->content, replica_now_ms(node->replica));
	if (node->sim->options.converts)
		follow_fence(node);
	return request_route(node->requests, &request, ret_content);
}

void sim_http_on_look(struct sim_node *node)
{
	struct replica_view view;

	if (node->content == NULL)
		return;
	replica_get_view(node->replica, &view);
	content_source_set_time(node->content, replica_now_ms(node->replica));
	request_context_set_current(node->requests, replica_is_current(&view));
}

static void serve(struct sim_node *node, void *ctx, uint64_t number)
{
	struct exchange *exchange = ctx;
	struct content content;

	(void)number;
	if (!exchange->claim_tried && *exchange->request.awaited != &exchange->request)
		return; /* the client has given up: see checks.md */
	int err = open_content(exchange, &content);
	if (err != 0) {
		reply(exchange, err == -ENOENT ? 404 : 503, "");
		return;
	}
	sim_convert_check_serves(node);
	if (content.kind == CONTENT_CLAIM) {
		exchange->claim_tried = true;
		content.claim.outcome = &exchange->outcome;
		machines_claim(node->machines, &content.claim, on_claimed, exchange);
	} else if (content.kind == CONTENT_TEXT) {
		post_event(exchange, &content);
		reply(exchange, content.http_status != 0 ? content.http_status : 200, content.text);
	} else if (content.kind == CONTENT_REFUSED) {
		reply(exchange, 403, content.text);
	} else {
		sim_fail(node->sim, SIM_CONTRACT, "node %u has no text for %s: %s", node->at + 1,
			exchange->request.url, content.text != NULL ? content.text : "");
	}
	content_fini(&content);
}

struct sim_request *sim_http_get(struct sim *sim, const struct sim_request *from, const char *url)
{
	struct exchange *exchange = mem_calloc(1, sizeof *exchange);
	struct sim_request *request = &exchange->request;

	*request = *from;
	request->sent_us = sim->now_us;
	snprintf(request->url, sizeof request->url, "%s", url);
	request->next = sim->requests;
	sim->requests = request;
	exchange->node = sim_net_pick(sim, request->client);
	sim_trace(sim, SIM_TRACE_ASK, exchange->node != NULL ? (int)exchange->node->at : -1,
		(int)request->trace_as, 0, 0, url);
	if (exchange->node != NULL)
		sim_loop_call(exchange->node, draw_delay_us(sim), serve, exchange, 0);
	return request;
}

void sim_http_add_first_boot(Pxe__Profile *profile, struct sim_first_boot *room)
{
	static char name[] = "unit", text[] = "{{installed.script}}";
	static char variable[] = "first_boot", script[] = "./configure";

	assert(profile->n_templates == 1);
	*room = (struct sim_first_boot){PXE__TEMPLATE__INIT, {profile->templates[0], &room->files},
		PXE__VARIABLE__INIT, {&room->variable}};
	room->files.name = name;
	room->files.text = text;
	room->variable.name = variable;
	room->variable.value = script;
	profile->templates = room->templates;
	profile->n_templates = 2;
	profile->vars = room->vars;
	profile->n_vars = 1;
}

/* Those of a failed run may still be referred to by what it left behind. */
void sim_http_reset(struct sim *sim)
{
	while (sim->requests != NULL && sim->failure == SIM_OK) {
		struct sim_request *request = sim->requests;

		sim->requests = request->next;
		free(request); /* the first member of its exchange */
	}
	sim->requests = NULL;
}
