#include "node/failover/reset/tcp_search.h"

#include <sys/param.h>

#define ROUND_MS     130   /* Linux answers one probe in 500 ms, so the fifth comes just in time */
#define QUICK_ROUNDS 16u   /* later rounds take twice as long */
#define PLAIN_ROUNDS 5u    /* most clients have replied by then, and never see a SYN */
#define SWEEP_ROUNDS 4u    /* at least, from the start of one sweep to the next */
#define BEHIND_BYTES 4096u /* more than the head of a response, which the client may lack */
#define OWN_WINDOW   512u
#define WINDOW_MIN   4096u

struct tcp_segment tcp_search_probe(const struct tcp_connection *ends, bool has_syn)
{
	return (struct tcp_segment){.ends = *ends,
		.sequence = ends->numbers.sequence - BEHIND_BYTES,
		.acknowledged = ends->numbers.client_sequence,
		.flags = has_syn ? TCP_SEGMENT_SYN | TCP_SEGMENT_ACK : TCP_SEGMENT_ACK,
		.window = OWN_WINDOW};
}

/* Segments that were lost behind the firewall leave less than a window of numbers that both pass and
 * cause a reply. Each sweep therefore tries other numbers. */
static uint32_t stride_of(const struct tcp_search *search, uint32_t window)
{
	return MAX(window, WINDOW_MIN) / 64 * (32 - search->sweeps % 16);
}

/* Each sweep is eight times as long as the last, because the client is most often near. */
static void begin_sweep(struct tcp_search *search, uint32_t window, uint32_t reach)
{
	search->sweeps++;
	search->next = 0;
	search->count = MIN(MAX(8 * search->count, 4), reach / stride_of(search, window) + 1);
}

size_t tcp_search_step(struct tcp_search *search, const struct tcp_connection *ends, uint32_t reach,
	int64_t now_ms, struct tcp_segment ret_probes[TCP_SEARCH_BURST])
{
	const struct tcp_numbers *numbers = &ends->numbers;
	size_t count = 0;

	if (now_ms >= search->due_ms) {
		unsigned round = search->rounds++;
		search->due_ms = now_ms + (round < QUICK_ROUNDS ? ROUND_MS : 2 * ROUND_MS);
		ret_probes[count++] =
			tcp_search_probe(ends, round >= PLAIN_ROUNDS && round % 3 != 1);
		if (reach > 0 && round % SWEEP_ROUNDS == 1 && search->next == search->count)
			begin_sweep(search, numbers->window, reach);
	}
	for (; reach > 0 && count < TCP_SEARCH_BURST && search->next < search->count; count++) {
		ret_probes[count] = tcp_search_probe(ends, false);
		ret_probes[count].sequence =
			numbers->sequence - 1 + search->next++ * stride_of(search, numbers->window);
	}
	return count;
}
