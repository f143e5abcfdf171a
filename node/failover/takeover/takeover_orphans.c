/* If all daemons crash together, the records are lost, and the clients have been sent no FIN. Only the
 * kernel's orphaned sockets still name them. Each is prompted to send a segment, which the present owner
 * of the address answers with a reset. A connection that is being served takes no harm from that. */
#include "node/failover/takeover/takeover_impl.h"

#include "proto/base/mem.h"
#include "proto/base/net.h"

#include <sys/socket.h>
#include <unistd.h>

#define ORPHANS_MAX 8192u
#define STEP_MAX    64u
/* The peers have sent their records before the first round. The address may have no owner for longer. */
#define ROUND_MS 3000
#define ROUNDS   20u

struct takeover_orphans {
	int64_t due_ms;
	unsigned rounds;
	size_t count, next;
	struct tcp_connection ends[ORPHANS_MAX];
};

void takeover_orphans_open(struct takeover *takeover)
{
	struct takeover_orphans *orphans = takeover->orphans = mem_calloc(1, sizeof *orphans);

	orphans->count = takeover_stale_list_orphans(orphans->ends, ORPHANS_MAX);
	orphans->due_ms = takeover_now_ms() + ROUND_MS;
}

static void prompt(const struct tcp_connection *ends)
{
	union net_address client = net_address(ends->client_ip, 0);
	int fd = socket(net_family(ends->client_ip), SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
	uint8_t packet[TCP_ACK_BYTES_MAX];
	size_t bytes = tcp_ack_encode(ends, packet);

	if (fd < 0)
		return;
	(void)sendto(fd, packet, bytes, MSG_DONTWAIT, &client.any, net_address_bytes(&client));
	close(fd);
}

void takeover_orphans_step(struct takeover *takeover, int64_t now_ms)
{
	struct takeover_orphans *orphans = takeover->orphans;

	if (orphans == NULL || now_ms < orphans->due_ms)
		return;
	for (unsigned i = 0; i < STEP_MAX && orphans->next < orphans->count; i++) {
		struct tcp_connection *ends = &orphans->ends[orphans->next];
		if (takeover_table_find(takeover, ends) != NULL) {
			*ends = orphans->ends[--orphans->count];
			continue;
		}
		(void)takeover_stale_remove_orphan(&takeover->stale, ends, true);
		prompt(ends);
		orphans->next++;
	}
	if (orphans->next < orphans->count)
		return;
	orphans->next = 0;
	orphans->due_ms = now_ms + ROUND_MS;
	if (++orphans->rounds == ROUNDS || orphans->count == 0)
		takeover_orphans_close(takeover);
}

void takeover_orphans_close(struct takeover *takeover)
{
	free(takeover->orphans);
	takeover->orphans = NULL;
}
