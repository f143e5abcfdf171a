#include "node/files/request/boot/content_queue.h"

#include "node/boot/boot_memory.h"
#include "node/boot/boot_service.h"
#include "node/boot/boot_url.h"
#include "node/boot/script/boot_detour.h"
#include "node/files/request/boot/content_made.h"
#include "proto/base/clock.h"
#include "proto/base/hash.h"
#include "proto/base/text.h"
#include "proto/download/download_queue.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"

#include <stdio.h>
#include <string.h>

#define URLS_MAX (MODEL_MEMBERS_MAX + 3)

_Static_assert(MODEL_MEMBERS_MAX <= ADMISSION_PEERS_MAX, "every member can be a peer");

static bool read_number(const char *query, const char *name, uint64_t *ret_number)
{
	char value[24];

	return content_query(query, name, value, sizeof value) == 0 &&
	       text_u64_parse(value, UINT64_MAX, ret_number) == 0;
}

static struct admission_request describe(
	const struct content_request *request, const char *query, const struct content *content)
{
	const uint64_t seed = hash_mixed(content->mac, content->mac_bytes, 0);
	uint64_t number;

	return (struct admission_request){
		.key = hash_mixed(&request->client_ip, sizeof request->client_ip, seed) | 1,
		.ip = request->client_ip,
		/* The round trip of a request that has slept is out of date. */
		.round_trip_us = request->tcp_fd != 0 && !request->was_held
					 ? admission_round_trip_us(request->tcp_fd)
					 : 0,
		.was_moved = read_number(query, DOWNLOAD_QUEUE_MOVED, &number),
		.was_held = request->was_held,
		.host = content->host};
}

static struct admission_answer ask(struct request_context *context,
	const struct admission_request *request, bool may_hold, struct content *content)
{
	const struct admission_answer answer =
		admission_ask(context->admission, request, clock_now_ms());

	if (answer.verdict == ADMISSION_WAIT && answer.pause_s == 0 && may_hold &&
		!request->was_held)
		content->hold_key = request->key;
	if (answer.is_news && context->config.events != NULL) {
		struct event event =
			content_event(content, PXE__EVENT_KIND__EVENT_QUEUED, request->ip);

		snprintf(
			event.text, sizeof event.text, "number %zu in the queue", answer.ahead + 1);
		events_post(context->config.events, &event);
	}
	return answer;
}

struct admission_answer content_queue_file(struct request_context *context,
	const struct content_request *request, uint64_t bytes, struct content *content)
{
	struct content_nodes nodes;
	uint64_t age_ms;

	if (bytes < ADMISSION_FLOW_BYTES ||
		!read_number(request->query, DOWNLOAD_QUEUE_AGE, &age_ms))
		return (struct admission_answer){.verdict = ADMISSION_START};
	struct admission_request wish = describe(request, request->query, content);

	wish.bytes = bytes;
	wish.waited_ms = age_ms;
	wish.has_begun = true;
	(void)content_source_get_nodes(context->config.content, &nodes);
	memcpy(wish.peers, nodes.live, nodes.live_count * sizeof nodes.live[0]);
	return ask(context, &wish, true, content);
}

/* ---- scripts */

/* Where the machine reaches a member, preferably at a service address; 0: nowhere. */
static ipaddr address_of(
	const struct content_boot *boot, const struct content_nodes *nodes, uint64_t id)
{
	const Pxe__Settings *settings = boot->choice.settings;
	const Pxe__Member *member = model_member(boot->state->model, id);
	const char *interface = boot_client_interface(&boot->source, &boot->client);
	const bool is6 = boot_client_is6(&boot->client);

	if (member == NULL || member->removing || !content_node_is_live(nodes, id, interface) ||
		(boot->client.by_https && !boot_tls_is_ready(&nodes->tls, id)))
		return 0;
	for (size_t i = 0; settings != NULL && !nodes->isolated && i < settings->n_service_ip;
		i++) {
		const ProtobufCBinaryData service = settings->service_ip[i];
		const ipaddr ip = msg_ip_get(service);
		const Pxe__Place *place =
			boot->source.place(boot->source.records_ctx, service.data, service.len);

		if (place != NULL && place->holder == id && place->taken && ip_is6(ip) == is6 &&
			strcmp(boot_interface_of(&boot->source, ip), interface) == 0)
			return ip;
	}
	return msg_member_ip_on(member, interface, is6);
}

/* The address at which the request has arrived is known to work. */
ipaddr content_queue_server(const struct content_boot *boot)
{
	uint64_t since_ms;

	return read_number(boot->query, DOWNLOAD_QUEUE_SINCE, &since_ms) ? boot->request->local_ip
									 : 0;
}

/* Only the generated script for a kernel waits, and only before its boot is claimed. */
static bool can_wait(const struct content_boot *boot)
{
	const struct boot_choice *choice = &boot->choice;

	/* It was admitted before that claim. Another kind of claim only awaits the machine's record. */
	if (boot->request->claim_tried && (boot->request->was_held || choice->is_once ||
						  choice->wants_claim || choice->erases))
		return false;
	return choice->profile != NULL && !choice->local && choice->problem.text[0] == '\0' &&
	       boot_is_set(choice->profile->kernel) && !boot_is_set(choice->profile->script) &&
	       !boot_profile_has_menu(choice->profile) && boot->retry == 0 &&
	       !(choice->is_once &&
		       once_is_of_boot(choice->once, boot->client.boot, boot->client.now_ms));
}

static struct admission_request describe_boot(const struct content_boot *boot,
	const struct content_nodes *nodes, const struct content *content)
{
	struct admission_request wish = describe(boot->request, boot->query, content);
	const Pxe__Subnet *subnet = model_subnet_of(boot->state->model, wish.ip);
	const struct steer_advice advice = boot_service_advice(&boot->source, &boot->client);

	wish.bytes = boot_memory_need(&boot->source, boot->choice.profile, boot->choice.image)
			     .loaded_bytes;
	if (subnet != NULL) {
		wish.network_ip = msg_ip_get(subnet->network_ip);
		wish.prefix_len = subnet->prefix_len;
	}
	for (size_t i = 0; i < nodes->live_count; i++)
		if (steer_rating_of(&advice, nodes->live[i]).penalty == 0 &&
			address_of(boot, nodes, nodes->live[i]) != 0)
			wish.peers[i] = nodes->live[i];
	return wish;
}

/* The script tries `member` at `ip` first, and then the usual nodes. */
static char *write_script(const struct content_boot *boot, const struct boot_queued *queued,
	const Pxe__Member *member, ipaddr ip, const char *const *base_urls, size_t base_url_count)
{
	char first[BOOT_URL_BASE_BYTES] = "";
	const char *urls[URLS_MAX] = {first};
	size_t count = 0;

	if (member != NULL && ip != 0 && !(ip_is6(ip) && ip_is_link_local(ip))) {
		url_base("http", ip, member->http_port, first);
		count++;
	}
	for (size_t i = 0; i < base_url_count && count < URLS_MAX; i++)
		if (strcmp(base_urls[i], first) != 0)
			urls[count++] = base_urls[i];
	return boot_script_queued(&boot->source, &boot->client, queued, urls, count);
}

bool content_queue_script(const struct content_boot *boot, const char *const *base_urls,
	size_t base_url_count, struct content *content)
{
	const uint64_t now_ms = boot->client.now_ms;
	struct boot_queued queued = {.since_ms = now_ms};
	struct content_nodes nodes;

	if (base_url_count == 0 || !can_wait(boot))
		return false;
	(void)content_source_get_nodes(boot->owner->config.content, &nodes);
	content_boot_name(boot, content);
	/* iPXE does not repeat its first request if the node fails, so that one is never held. */
	const bool may_hold = read_number(boot->query, DOWNLOAD_QUEUE_SINCE, &queued.since_ms) &&
			      !boot->request->by_tftp;
	struct admission_request wish = describe_boot(boot, &nodes, content);

	wish.waited_ms = now_ms > queued.since_ms ? now_ms - queued.since_ms : 0;
	const struct admission_answer answer = ask(boot->owner, &wish, may_hold, content);

	if (answer.verdict == ADMISSION_START)
		return false;
	queued.pause_s = answer.pause_s;
	queued.ahead = answer.ahead;
	queued.is_moved = answer.verdict == ADMISSION_MOVE;
	const Pxe__Member *member =
		model_member(boot->state->model, queued.is_moved ? answer.peer : boot->owner->self);
	const ipaddr ip =
		queued.is_moved ? address_of(boot, &nodes, answer.peer) : boot->request->local_ip;

	content_set_text(content,
		write_script(boot, &queued, member, ip, base_urls, base_url_count),
		PXE__BOOT_STAGE__STAGE_FILE);
	content->is_unlogged = true;
	return true;
}
