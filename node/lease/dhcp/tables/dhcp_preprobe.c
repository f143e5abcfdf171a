#include "node/lease/dhcp/tables/dhcp_preprobe.h"

static struct dhcp_preprobe_result *slot_of(struct dhcp_preprobe *preprobe, uint32_t ip)
{
	return &preprobe->result[ip & (DHCP_PREPROBE_RESULTS - 1)];
}

/* NULL: the address has not been probed lately. */
static struct dhcp_preprobe_result *result_of(
	struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip)
{
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	bool is_valid =
		result->ip == ip && view->boot_ms - result->probed_ms < DHCP_PREPROBE_VALID_MS;
	return is_valid ? result : NULL;
}

static uint32_t pop(struct dhcp_preprobe *preprobe)
{
	uint32_t ip = preprobe->queue[preprobe->first];
	preprobe->first = (preprobe->first + 1) % DHCP_PREPROBE_MAX;
	preprobe->count--;
	return ip;
}

static void drop_unusable(struct dhcp_preprobe *preprobe, const struct dhcp_view *view)
{
	while (preprobe->count > 0) {
		uint32_t ip = preprobe->queue[preprobe->first];
		const struct dhcp_preprobe_result *result = result_of(preprobe, view, ip);
		if (result != NULL && result->state != DHCP_PREPROBE_SPENT &&
			model_is_free(view->model, ip))
			return;
		(void)pop(preprobe);
	}
}

uint32_t dhcp_preprobe_next(
	struct dhcp_preprobe *preprobe, struct dhcp_stripes *stripes, const struct dhcp_view *view)
{
	const Pxe__Subnet *subnet = model_subnet_of(view->model, view->serve_ip);
	size_t wanted =
		view->boot_ms < preprobe->burst_until_ms ? DHCP_PREPROBE_MAX : DHCP_PREPROBE_MIN;
	drop_unusable(preprobe, view);
	if (subnet == NULL || view->boot_ms < preprobe->paused_until_ms ||
		preprobe->count >= wanted)
		return 0;
	uint64_t free_count, held;
	model_reserve_usage(view->model, subnet, 0, &free_count, &held);
	uint32_t ip =
		free_count > DHCP_PREPROBE_FREE_MIN ? dhcp_stripe_next(stripes, view, subnet) : 0;
	if (ip == 0)
		preprobe->paused_until_ms = view->boot_ms + DHCP_PREPROBE_NONE_MS;
	if (ip == 0 || result_of(preprobe, view, ip) != NULL)
		return 0;
	*slot_of(preprobe, ip) = (struct dhcp_preprobe_result){
		.ip = ip, .state = DHCP_PREPROBE_PROBING, .probed_ms = view->boot_ms};
	preprobe->queue[(preprobe->first + preprobe->count++) % DHCP_PREPROBE_MAX] = ip;
	return ip;
}

void dhcp_preprobe_on_result(struct dhcp_preprobe *preprobe, const struct dhcp_view *view,
	uint32_t ip, bool sent, bool in_use)
{
	struct dhcp_preprobe_result *result = result_of(preprobe, view, ip);
	if (!sent)
		preprobe->paused_until_ms = view->boot_ms + DHCP_PREPROBE_PAUSE_MS;
	if (result != NULL && result->state == DHCP_PREPROBE_PROBING)
		result->state = sent && !in_use ? DHCP_PREPROBE_SILENT : DHCP_PREPROBE_SPENT;
}

void dhcp_preprobe_cancel(struct dhcp_preprobe *preprobe, uint32_t ip)
{
	struct dhcp_preprobe_result *result = slot_of(preprobe, ip);
	if (result->ip == ip)
		result->state = DHCP_PREPROBE_SPENT;
}

static void note_taken(struct dhcp_preprobe *preprobe, const struct dhcp_view *view)
{
	if (view->boot_ms - preprobe->taking_ms >= DHCP_PREPROBE_BURST_MS) {
		preprobe->taking_ms = view->boot_ms;
		preprobe->taken = 0;
	}
	if (++preprobe->taken >= DHCP_PREPROBE_MIN / 8)
		preprobe->burst_until_ms = view->boot_ms + DHCP_PREPROBE_CALM_MS;
}

uint32_t dhcp_preprobe_take(struct dhcp_preprobe *preprobe, const struct dhcp_view *view)
{
	drop_unusable(preprobe, view);
	if (preprobe->count == 0)
		return 0;
	note_taken(preprobe, view);
	return pop(preprobe);
}

bool dhcp_preprobe_spend(struct dhcp_preprobe *preprobe, const struct dhcp_view *view, uint32_t ip)
{
	struct dhcp_preprobe_result *result = result_of(preprobe, view, ip);
	bool is_silent = result != NULL && result->state == DHCP_PREPROBE_SILENT;
	if (result != NULL)
		result->state = DHCP_PREPROBE_SPENT;
	return is_silent;
}
