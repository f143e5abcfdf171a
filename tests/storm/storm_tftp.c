#include "tests/storm/storm_tftp.h"

#include "proto/wire/service/tftp.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TFTP_TRIES        6
#define TFTP_EDK2_WAIT_MS 4000
#define TFTP_IPXE_WAIT_MS 250
#define TFTP_EDK2_BLKSIZE 1468
#define TFTP_EDK2_WINDOW  4
#define TFTP_IPXE_BLKSIZE 1432

struct storm_tftp {
	struct storm_fetch fetch;
	enum storm_tftp_manner manner;
	uv_udp_t udp;
	uv_timer_t timer;
	unsigned handles; /* that are not closed yet */
	bool size_only;   /* of the two requests of EDK2 the first */
	bool is_over;
	bool again; /* the second request follows when the handles are closed */

	uint8_t sent[TFTP_REQUEST_MAX_BYTES]; /* the last packet, to be sent again */
	size_t sent_bytes;
	unsigned tries;
	uint16_t server_port; /* 0: not known yet */
	uint32_t blksize, window, in_window;
	uint16_t expected; /* number of the next block */
	uint64_t received; /* bytes */
	char *body;        /* what is collected; NULL if it is compared */
	struct storm_meter meter;
	struct storm_result result;
	uint8_t buffer[2048];
};

static void open_transfer(struct storm_tftp *tftp, bool size_only);

static void on_closed(uv_handle_t *handle)
{
	struct storm_tftp *tftp = handle->data;

	tftp->handles--;
	if (tftp->handles > 0)
		return;
	if (tftp->again) {
		tftp->again = false;
		open_transfer(tftp, false);
		return;
	}
	free(tftp->body);
	free(tftp);
}

static void close_handles(struct storm_tftp *tftp)
{
	uv_close((uv_handle_t *)&tftp->udp, on_closed);
	uv_close((uv_handle_t *)&tftp->timer, on_closed);
}

/* `why` NULL: all of it came. */
static void finish(struct storm_tftp *tftp, const char *why)
{
	uint64_t now_ms = uv_now(tftp->fetch.loop);

	assert(!tftp->is_over);
	tftp->is_over = true;
	storm_meter_progress(&tftp->meter, now_ms, tftp->received);
	tftp->result.ok = why == NULL;
	tftp->result.body = tftp->body;
	tftp->result.bytes = tftp->received;
	tftp->result.pause_ms = tftp->meter.longest_ms;
	tftp->result.pause_bytes = tftp->meter.longest_bytes;
	tftp->result.spent_ms = now_ms - tftp->meter.began_ms;
	if (why != NULL)
		snprintf(tftp->result.why, sizeof tftp->result.why, "%s", why);
	close_handles(tftp);
	tftp->fetch.on_done(tftp->fetch.ctx, &tftp->result);
}

static void send_now(struct storm_tftp *tftp)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
		.sin_port = htons(tftp->server_port != 0 ? tftp->server_port : TFTP_PORT),
		.sin_addr.s_addr = htonl(tftp->fetch.server_ip)};
	uv_buf_t data = uv_buf_init((char *)tftp->sent, (unsigned)tftp->sent_bytes);

	/* What cannot be sent counts as lost. */
	(void)uv_udp_try_send(&tftp->udp, &data, 1, (const struct sockaddr *)&to);
}

static void on_timer(uv_timer_t *timer);

static void wait_for_answer(struct storm_tftp *tftp)
{
	uint64_t wait_ms = tftp->manner == STORM_TFTP_EDK2
				   ? TFTP_EDK2_WAIT_MS
				   : (uint64_t)TFTP_IPXE_WAIT_MS << tftp->tries;

	(void)uv_timer_start(&tftp->timer, on_timer, wait_ms, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct storm_tftp *tftp = timer->data;
	char why[STORM_WHY_BYTES];

	if (++tftp->tries >= TFTP_TRIES) {
		snprintf(why, sizeof why, "TFTP: no answer after %u tries, %llu bytes came",
			tftp->tries, (unsigned long long)tftp->received);
		finish(tftp, why);
		return;
	}
	tftp->result.retries++;
	send_now(tftp);
	wait_for_answer(tftp);
}

static void send_ack(struct storm_tftp *tftp)
{
	tftp->sent_bytes =
		tftp_encode_ack((uint16_t)(tftp->expected - 1), tftp->sent, sizeof tftp->sent);
	assert(tftp->sent_bytes > 0);
	tftp->in_window = 0;
	send_now(tftp);
}

static void progress(struct storm_tftp *tftp)
{
	storm_meter_progress(&tftp->meter, uv_now(tftp->fetch.loop), tftp->received);
	tftp->tries = 0;
	wait_for_answer(tftp);
}

static void on_oack(struct storm_tftp *tftp, const struct tftp_packet *packet)
{
	uint8_t error[64];
	size_t bytes;

	if (tftp->manner == STORM_TFTP_PLAIN || tftp->expected != 1 || tftp->received > 0)
		return;
	progress(tftp);
	if (tftp->size_only) {
		if (packet->options.tsize != tftp->fetch.expect->size) {
			finish(tftp, "TFTP: tsize is not the file's size");
			return;
		}
		bytes = tftp_encode_error(TFTP_EOPTION, "User aborted", error, sizeof error);
		memcpy(tftp->sent, error, bytes);
		tftp->sent_bytes = bytes;
		send_now(tftp);
		tftp->again = true;
		close_handles(tftp);
		return;
	}
	tftp->blksize = packet->options.blksize != 0 ? packet->options.blksize : tftp->blksize;
	tftp->window = packet->options.windowsize != 0 ? packet->options.windowsize : 1;
	send_ack(tftp);
}

/* false: not what the file has there, or too much. */
static bool take_bytes(struct storm_tftp *tftp, const uint8_t *bytes, size_t size)
{
	const struct storm_file *file = tftp->fetch.expect;

	if (file != NULL) {
		return size <= file->size - tftp->received &&
		       memcmp(bytes, file->bytes + tftp->received, size) == 0;
	}
	if (size >= STORM_BODY_BYTES - tftp->received)
		return false;
	memcpy(tftp->body + tftp->received, bytes, size);
	return true;
}

static void on_data(struct storm_tftp *tftp, const struct tftp_packet *packet)
{
	const struct storm_file *file = tftp->fetch.expect;

	if (packet->block != tftp->expected) {
		send_ack(tftp);
		return;
	}
	if (packet->data_bytes > tftp->blksize ||
		!take_bytes(tftp, packet->data, packet->data_bytes)) {
		finish(tftp, "TFTP: wrong bytes");
		return;
	}
	progress(tftp);
	tftp->received += packet->data_bytes;
	tftp->expected++;
	tftp->in_window++;
	if (packet->data_bytes < tftp->blksize) {
		send_ack(tftp);
		finish(tftp, file == NULL || tftp->received == file->size
				     ? NULL
				     : "TFTP: the file is too short");
	} else if (tftp->in_window >= tftp->window) {
		send_ack(tftp);
	}
}

static void on_packet(struct storm_tftp *tftp, const uint8_t *bytes, size_t size)
{
	struct tftp_packet packet;
	char why[STORM_WHY_BYTES];

	if (tftp_decode(bytes, size, &packet) != TFTP_OK) {
		finish(tftp, "TFTP: a packet that cannot be read");
		return;
	}
	switch (packet.opcode) {
	case TFTP_OACK: on_oack(tftp, &packet); break;
	case TFTP_DATA: on_data(tftp, &packet); break;
	case TFTP_ERROR:
		snprintf(why, sizeof why, "TFTP: error %u: %.80s", packet.error_code,
			packet.error_text);
		finish(tftp, why);
		break;
	case TFTP_RRQ:
	case TFTP_WRQ:
	case TFTP_ACK: break;
	}
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
	struct storm_tftp *tftp = handle->data;

	(void)suggested;
	*ret_buffer = uv_buf_init((char *)tftp->buffer, sizeof tftp->buffer);
}

static void on_receive(uv_udp_t *udp, ssize_t size, const uv_buf_t *buffer,
	const struct sockaddr *from, unsigned flags)
{
	struct storm_tftp *tftp = udp->data;
	struct sockaddr_in source;

	(void)buffer;
	(void)flags;
	if (tftp->is_over || tftp->again)
		return;
	if (size < 0) {
		if (size == UV_ECONNREFUSED && tftp->manner == STORM_TFTP_EDK2)
			finish(tftp, "TFTP: port unreachable");
		return;
	}
	if (from == NULL || from->sa_family != AF_INET)
		return;
	memcpy(&source, from, sizeof source);
	if (ntohl(source.sin_addr.s_addr) != tftp->fetch.server_ip ||
		(tftp->server_port != 0 && ntohs(source.sin_port) != tftp->server_port))
		return;
	tftp->server_port = ntohs(source.sin_port);
	on_packet(tftp, tftp->buffer, (size_t)size);
}

static void put_request(struct storm_tftp *tftp)
{
	bool is_edk2 = tftp->manner == STORM_TFTP_EDK2;
	struct tftp_options options = {.blksize = is_edk2 ? TFTP_EDK2_BLKSIZE : TFTP_IPXE_BLKSIZE,
		.windowsize = TFTP_EDK2_WINDOW,
		.present = TFTP_HAS_BLKSIZE};

	options.present |= is_edk2 ? TFTP_HAS_WINDOWSIZE : TFTP_HAS_TSIZE;
	options.present |= tftp->size_only ? TFTP_HAS_TSIZE : 0;
	options.present = tftp->manner == STORM_TFTP_PLAIN ? 0 : options.present;
	tftp->sent_bytes = tftp_encode_request(
		TFTP_RRQ, tftp->fetch.path, TFTP_OCTET, &options, tftp->sent, sizeof tftp->sent);
	assert(tftp->sent_bytes > 0);
}

/* Each request has a port of its own. */
static void open_transfer(struct storm_tftp *tftp, bool size_only)
{
	struct sockaddr_in own = {
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(tftp->fetch.source_ip)};
	unsigned flags = tftp->manner == STORM_TFTP_EDK2 ? UV_UDP_LINUX_RECVERR : 0;
	int err = uv_udp_init(tftp->fetch.loop, &tftp->udp);

	assert(err == 0);
	err = uv_timer_init(tftp->fetch.loop, &tftp->timer);
	assert(err == 0);
	tftp->udp.data = tftp->timer.data = tftp;
	tftp->handles = 2;
	tftp->size_only = size_only;
	tftp->server_port = 0;
	tftp->tries = 0;
	tftp->expected = 1;
	tftp->blksize = TFTP_BLKSIZE_DEFAULT;
	tftp->window = 1;
	err = uv_udp_bind(&tftp->udp, (const struct sockaddr *)&own, flags);
	err = err != 0 ? err : uv_udp_recv_start(&tftp->udp, on_alloc, on_receive);
	if (err != 0) {
		finish(tftp, uv_strerror(err));
		return;
	}
	put_request(tftp);
	send_now(tftp);
	wait_for_answer(tftp);
}

void storm_tftp_start(const struct storm_fetch *fetch, enum storm_tftp_manner manner)
{
	struct storm_tftp *tftp = calloc(1, sizeof *tftp);

	assert(fetch != NULL && fetch->on_done != NULL);
	assert(fetch->expect != NULL || manner != STORM_TFTP_EDK2);
	if (tftp == NULL)
		abort();
	tftp->fetch = *fetch;
	tftp->manner = manner;
	if (fetch->expect == NULL) {
		tftp->body = calloc(1, STORM_BODY_BYTES);
		if (tftp->body == NULL)
			abort();
	}
	storm_meter_start(&tftp->meter, uv_now(fetch->loop));
	open_transfer(tftp, manner == STORM_TFTP_EDK2);
}
