#include "node/lease/dhcp/tables/dhcp_preprobe.h"

#include "proto/msg/msg_ip.h"
#include <stdio.h>

/* Fibonacci hashing, which spreads the evenly spaced subnets of a site. */
static uint32_t scatter(uint32_t number, uint32_t range)
{
	return (uint32_t)((uint64_t)(uint32_t)(number * 0x9e3779b1u) * range >> 32);
}

/* Neighbouring addresses get neighbouring slots, so that those of one subnet rarely collide. */
static struct dhcp_preprobe_result *slot_of(struct dhcp_preprobe *preprobe, uint32_t ip)
{
	const uint32_t offset = scatter(ip / DHCP_PREPROBE_RESULTS, DHCP_PREPROBE_RESULTS);
	return &preprobe->result[(ip + offset) % DHCP_PREPROBE_RESULTS];
}

static bool is_recent(const struct dhcp_preprobe_result *result, const struct dhcp_view *view)
{
	return view->boot_ms - result->probed_ms < DHCP_PREPROBE_VALID_MS;
}

/* NULL: the address has not been probed lately. */
static struct dhcp_preprobe_result *result_of(
	struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip)
{
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	return result->ip == ip && is_recent(result, view) ? result : NULL;
}

/* ---- the queue of a subnet */

/* Removes the first address. If its result has expired and was replaced, the rest is lost too. */
static uint32_t pop(struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue)
{
	const uint32_t ip = queue->first_ip;
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	if (result->ip != ip) {
		queue->count = 0;
		return 0;
	}
	result->is_queued = false;
	queue->first_ip = result->next_ip;
	queue->count--;
	return ip;
}

static void drop_unusable(struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue,
	const struct dhcp_view *view)
{
	while (queue->count > 0) {
		const struct dhcp_preprobe_result *result =
			result_of(preprobe, view, queue->first_ip);
		if (result != NULL && result->state != DHCP_PREPROBE_SPENT &&
			model_is_free(view->model, result->ip))
			return;
		(void)pop(preprobe, queue);
	}
}

/* Returns false if the address was probed lately, or another queued address has its slot. */
static bool push(struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue,
	const struct dhcp_view *view, uint32_t ip)
{
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	if ((result->ip == ip || result->is_queued) && is_recent(result, view))
		return false;
	*result = (struct dhcp_preprobe_result){.ip = ip,
		.state = DHCP_PREPROBE_PROBING,
		.is_queued = true,
		.probed_ms = view->boot_ms};
	if (queue->count++ == 0)
		queue->first_ip = ip;
	else
		slot_of(preprobe, queue->last_ip)->next_ip = ip;
	queue->last_ip = ip;
	return true;
}

/* ---- demand */

static void advance_period(struct dhcp_preprobe_queue *queue, const struct dhcp_view *view)
{
	const uint64_t period = view->boot_ms / DHCP_PREPROBE_PERIOD_MS;
	if (period == queue->period)
		return;
	queue->machines_before = period == queue->period + 1 ? queue->machines : 0;
	queue->machines = 0;
	queue->period = period;
}

static void count_machine(struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue,
	const struct dhcp_view *view)
{
	advance_period(queue, view);
	queue->machines++;
	if (view->boot_ms - preprobe->taking_ms >= DHCP_PREPROBE_BURST_MS) {
		preprobe->taking_ms = view->boot_ms;
		preprobe->taken = 0;
	}
	if (++preprobe->taken >= DHCP_PREPROBE_BURST)
		preprobe->burst_until_ms = view->boot_ms + DHCP_PREPROBE_PERIOD_MS;
}

static bool is_short(const struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue,
	const struct dhcp_view *view)
{
	advance_period(queue, view);
	const uint32_t machines = queue->machines + queue->machines_before;
	if (queue->count == DHCP_PREPROBE_MAX)
		return false;
	return view->boot_ms < preprobe->burst_until_ms
		       ? queue->count / DHCP_PREPROBE_BURST_FACTOR < machines
		       : queue->count + 1 < machines;
}

/* Returns the address that it has added to the queue, or 0. */
static uint32_t refill(struct dhcp_preprobe *preprobe, struct dhcp_preprobe_queue *queue,
	struct dhcp_stripes *stripes, const struct dhcp_view *view)
{
	const Pxe__Subnet *subnet = model_subnet_of(view->model, queue->network_ip);
	uint64_t free_count, held;
	drop_unusable(preprobe, queue, view);
	if (subnet == NULL || !is_short(preprobe, queue, view))
		return 0;
	model_reserve_usage(view->model, subnet, 0, &free_count, &held);
	const uint32_t ip =
		free_count > DHCP_PREPROBE_FREE_MIN ? dhcp_stripe_next(stripes, view, subnet) : 0;
	return ip != 0 && push(preprobe, queue, view, ip) ? ip : 0;
}

static void end_refill(struct dhcp_preprobe *preprobe)
{
	preprobe->queue[preprobe->due[--preprobe->due_count]].is_due = false;
}

uint32_t dhcp_preprobe_next(struct dhcp_preprobe *preprobe, struct dhcp_stripes *stripes,
	const struct dhcp_view *view, const char **ret_echo_interface)
{
	for (; preprobe->due_count > 0; end_refill(preprobe)) {
		struct dhcp_preprobe_queue *queue =
			&preprobe->queue[preprobe->due[preprobe->due_count - 1]];
		const uint32_t ip = refill(preprobe, queue, stripes, view);
		if (ip == 0)
			continue;
		*ret_echo_interface = queue->is_echo ? queue->echo_interface : NULL;
		return ip;
	}
	return 0;
}

void dhcp_preprobe_on_result(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	uint32_t ip, bool sent, bool in_use)
{
	struct dhcp_preprobe_result *result = result_of(preprobe, view, ip);
	if (!sent && preprobe->due_count > 0) /* this result follows dhcp_preprobe_next() at once */
		end_refill(preprobe);
	if (result != NULL && result->state == DHCP_PREPROBE_PROBING)
		result->state = sent && !in_use ? DHCP_PREPROBE_SILENT : DHCP_PREPROBE_SPENT;
}

void dhcp_preprobe_cancel(struct dhcp_preprobe *preprobe, uint32_t ip)
{
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	if (result->ip == ip)
		result->state = DHCP_PREPROBE_SPENT;
}

uint32_t dhcp_preprobe_take(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	const Pxe__Subnet *subnet, const char *echo_interface)
{
	const uint32_t network_ip = ip_v4(msg_ip_get(subnet->network_ip));
	const uint16_t index = (uint16_t)scatter(network_ip, DHCP_PREPROBE_QUEUES);
	struct dhcp_preprobe_queue *queue = &preprobe->queue[index];
	if (!queue->is_due)
		preprobe->due[preprobe->due_count++] = index;
	if (queue->network_ip != network_ip)
		*queue = (struct dhcp_preprobe_queue){.network_ip = network_ip};
	queue->is_due = true;
	queue->is_echo = echo_interface != NULL;
	if (queue->is_echo)
		snprintf(queue->echo_interface, sizeof queue->echo_interface, "%s", echo_interface);
	count_machine(preprobe, queue, view);
	drop_unusable(preprobe, queue, view);
	return queue->count > 0 ? pop(preprobe, queue) : 0;
}

bool dhcp_preprobe_spend(struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip)
{
	struct dhcp_preprobe_result *result = result_of(preprobe, view, ip);
	bool is_silent = result != NULL && result->state == DHCP_PREPROBE_SILENT;
	if (result != NULL)
		result->state = DHCP_PREPROBE_SPENT;
	return is_silent;
}
