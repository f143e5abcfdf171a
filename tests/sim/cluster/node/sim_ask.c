/* sim_ask.c: a node asks the link whether anybody uses an address, and clients
 * answer, as node/lease/dhcp/dhcp_probe.c and a client's kernel do.
 *
 * Who has a lease that runs answers, unless it is off. It is asked twice, 80 ms apart, and question
 * and answer are as late as any packet of the segment. One exchange may be lost, the second one is
 * not: that a machine does not answer at all is as with one that is off, and nobody promises
 * anything then. In most modes nobody can be asked. Behind a relay, a client answers an echo request
 * only while its address is configured, and the reply does not show its MAC address.
 */
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/lease/dhcp/dhcp_probe.h"

#include <stdlib.h>

struct sim_question {
	ipaddr ip;
	uint64_t ticket;
	uint64_t since_us;
	bool is_echo;
	bool again; /* it was asked twice */
};

static void post(struct sim_node *node, const struct sim_question *question, uint64_t after_us)
{
	struct sim_question *copy = malloc(sizeof *copy);

	if (copy == NULL)
		abort();
	*copy = *question;
	sim_post(node->sim, after_us,
		&(struct sim_event){.kind = SIM_EVENT_ASK,
			.node = (uint16_t)node->at,
			.life = node->life,
			.data = copy});
}

static bool answers(const struct sim_client *client, const struct sim_question *question)
{
	if (!question->is_echo)
		return client->state != SIM_CLIENT_OFF && !client->relayed;
	return client->state == SIM_CLIENT_BOUND || client->state == SIM_CLIENT_RENEW ||
	       client->state == SIM_CLIENT_REBIND;
}

static const struct sim_client *who_has(
	const struct sim_node *node, const struct sim_question *question)
{
	const struct sim *sim = node->sim;

	for (unsigned i = 0; i < sim->client_count; i++) {
		const struct sim_client *client = &sim->client[i];

		if (client->ip == question->ip && client->expires_us > sim->now_us &&
			answers(client, question) && sim_net_hears(sim, client, node))
			return client;
	}
	return NULL;
}

bool sim_ask(void *ctx, ipaddr ip, uint64_t ticket, const char *echo_interface)
{
	struct sim_node *node = ctx;
	struct sim *sim = node->sim;
	struct sim_question question = {.ip = ip,
		.ticket = ticket,
		.since_us = sim->now_us,
		.is_echo = echo_interface != NULL};

	if (!sim->link_answers)
		return false;
	question.again = sim_chance(sim, 2 * sim->chaos.segment_loss_permille);
	uint64_t late_us = 2 * sim_random(sim, sim->chaos.segment_delay_ms * SIM_MS);
	post(node, &question, late_us + (question.again ? DHCP_PROBE_AGAIN_MS * SIM_MS : 1));
	return true;
}

void sim_ask_on_event(struct sim_node *node, const struct sim_event *event)
{
	static const uint8_t unknown_mac[6] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
	struct sim_question question = *(const struct sim_question *)event->data;
	const struct sim_client *client = who_has(node, &question);
	uint64_t passed_us = node->sim->now_us - question.since_us;

	if (node->service == NULL)
		return;
	if (client == NULL && passed_us < DHCP_PROBE_SILENCE_MS * SIM_MS) {
		post(node, &question, DHCP_PROBE_SILENCE_MS * SIM_MS - passed_us);
		return;
	}
	sim_trace(node->sim, SIM_TRACE_ASK, (int)node->at, client == NULL ? -1 : (int)client->at,
		question.ip, 0, client == NULL ? "nobody has it" : "has it");
	const uint8_t *mac = client == NULL ? NULL : question.is_echo ? unknown_mac : client->mac;

	(void)dhcp_service_on_probe(node->service, question.ticket, mac);
}
