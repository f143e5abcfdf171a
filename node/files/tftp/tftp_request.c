/* Answers a packet at the server's port: a read request with a transfer, others with an ERROR. */
#include "node/files/tftp/tftp_server_impl.h"

#include "node/events/event_facts.h"
#include "node/files/tftp/tftp_name.h"
#include "node/files/tftp/tftp_socket.h"
#include "node/link/confine/confine.h"
#include "proto/base/clock.h"
#include "proto/base/hash.h"
#include "proto/base/net.h"
#include "proto/host/packet_info.h"
#include "proto/wire/service/fetch_probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void count(struct tftp_server *server, unsigned which)
{
	tftp_count_add(&server->counts, which, 1);
}

/* Send `packet` back from the address that was asked. Lost if the socket is full: the client asks
 * again. */
static void reply(const struct tftp_arrival *arrival, const void *packet, size_t size)
{
	union net_address client =
		tftp_socket_address(arrival->client_ip, arrival->client_port, arrival->scope);
	_Alignas(struct cmsghdr) char control[PACKET_INFO_BYTES];
	struct iovec iov = {.iov_len = size};
	memcpy(&iov.iov_base, &packet, sizeof iov.iov_base); /* sendmsg() does not write to it */
	struct msghdr message = {.msg_name = &client,
		.msg_namelen = net_address_bytes(&client),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control};
	packet_info_set_source(&message, arrival->local_ip);
	(void)sendmsg(arrival->listener->fd, &message, MSG_DONTWAIT);
}

static void reply_error(
	const struct tftp_arrival *arrival, enum tftp_error_code code, const char *text)
{
	uint8_t packet[TFTP_CONTROL_MAX_BYTES];
	reply(arrival, packet, tftp_encode_error((uint16_t)code, text, packet, sizeof packet));
}

/* What needs a claim is opened again once that was tried; CONTENT_CLAIM: it is under way. */
static int open_claimed(
	struct tftp_server *server, struct content_request *request, struct content *ret_content)
{
	struct content_outcome outcome = {.secrets = NULL};
	int status = server->content.open(server->content.source, request, ret_content);
	if (status != 0 || ret_content->kind != CONTENT_CLAIM ||
		tftp_claim_ask(&server->claims, &ret_content->claim, &outcome) == TFTP_CLAIM_WAITS)
		return status;
	server->content.fini(ret_content);
	request->claim_tried = true;
	request->outcome = &outcome;
	status = server->content.open(server->content.source, request, ret_content);
	request->outcome = NULL;
	content_outcome_fini(&outcome);
	return status;
}

/* Try what the client may have meant, in turn: bytes that ROMs read past the end of a name are in
 * no path. */
static int open_content(struct tftp_server *server, const struct tftp_arrival *arrival,
	const struct tftp_packet *packet, char name[TFTP_NAME_MAX], struct content *ret_content)
{
	int status = -ENOENT;
	for (unsigned attempt = 0;
		attempt < TFTP_NAME_GUESSES && (status == -ENOENT || status == -EINVAL);
		attempt++) {
		if (!tftp_name_guess(packet->filename, packet->filename_bytes, attempt, name))
			break;
		struct content_request request = {.path = name,
			.client_ip = arrival->client_ip,
			.local_ip = arrival->local_ip,
			.by_tftp = true};
		status = open_claimed(server, &request, ret_content);
	}
	return status;
}

static void start_job(struct tftp_server *server, const struct tftp_arrival *arrival,
	const char *name, const struct tftp_packet *packet, const struct content *content,
	struct tftp_file *file)
{
	struct tftp_handover handover = {.client_ip = arrival->client_ip,
		.local_ip = arrival->local_ip,
		.client_port = arrival->client_port,
		.local_port = server->jobs.single_port,
		.scope = arrival->scope,
		.started_us = clock_read_us(CLOCK_REALTIME),
		.request = hash_fnv64(HASH_FNV64_START, arrival->bytes, arrival->size),
		.is_blob = content->kind == CONTENT_FILE || content->kind == CONTENT_RELAY,
		.netascii = packet->mode == TFTP_NETASCII,
		.file_bytes = file->bytes,
		.mac_bytes = content->mac_bytes,
		.stage = content->stage};
	struct tftp_options asked = packet->options;

	if (handover.is_blob)
		memcpy(handover.sha256, content->sha256, sizeof handover.sha256);
	memcpy(handover.mac, content->mac, sizeof handover.mac);
	tftp_name_printable(name, handover.path, sizeof handover.path);
	snprintf(handover.host, sizeof handover.host, "%s", content->host);
	snprintf(handover.profile, sizeof handover.profile, "%s", content->profile);
	/* The size after conversion would be no use to the client, and windows of text are not
	 * worth the trouble (FIELD 48, 60). */
	if (packet->mode == TFTP_NETASCII)
		asked.present &= ~(TFTP_HAS_TSIZE | TFTP_HAS_WINDOWSIZE);
	if (tftp_job_start(&server->jobs, &handover, file, &asked, content->blksize_max) != 0)
		count(server, TFTP_COUNT_LIMITED); /* no socket or memory; the client retries */
}

/* GRUB reports a kernel that did not start. Other reports count only by HTTP. */
static void post_failure(struct tftp_server *server, const struct tftp_arrival *arrival,
	const struct content *content)
{
	struct event event =
		content_event(content, PXE__EVENT_KIND__EVENT_PHONE_HOME, arrival->client_ip);

	event.failed = true;
	event.detail_at = content->detail_at;
	snprintf(event.text, sizeof event.text, "%s", content->report);
	if (server->jobs.on_event != NULL)
		server->jobs.on_event(server->jobs.ctx, &event);
}

static void serve_content(struct tftp_server *server, const struct tftp_arrival *arrival,
	const char *name, const struct tftp_packet *packet, const struct content *content)
{
	struct tftp_file *file = NULL;
	if (content->kind == CONTENT_ELSEWHERE && content->file.damaged)
		return; /* the client asks again: then it may be healed */
	if (content->kind == CONTENT_ELSEWHERE ||
		(content->kind == CONTENT_RELAY && packet->mode == TFTP_NETASCII)) {
		count(server, TFTP_COUNT_ELSEWHERE);
		reply_error(arrival, TFTP_EUNDEF, "this server does not have the file yet");
		return;
	}
	if (content->kind == CONTENT_CLAIM || content->kind == CONTENT_AWAITED)
		return; /* the client asks again */
	if (content->kind == CONTENT_REFUSED) {
		char text[128];
		snprintf(text, sizeof text, "%.*s", (int)strcspn(content->text, "\n"),
			content->text);
		count(server, TFTP_COUNT_REFUSED);
		reply_error(arrival, TFTP_EACCESS, text);
		return;
	}
	if (content->kind == CONTENT_UNSOUND) {
		struct event event = content_event(
			content, PXE__EVENT_KIND__EVENT_TEMPLATE_FAILED, arrival->client_ip);
		char text[128];
		snprintf(text, sizeof text, "%.127s", event.text);
		count(server, TFTP_COUNT_FAILED);
		if (server->jobs.on_event != NULL)
			server->jobs.on_event(server->jobs.ctx, &event);
		reply_error(arrival, TFTP_EUNDEF, text);
		return;
	}
	if (content->phone_home && content->failed)
		post_failure(server, arrival, content);
	int status =
		tftp_file_open(&server->jobs.files, content, packet->mode == TFTP_NETASCII, &file);
	if (status == 0) {
		start_job(server, arrival, name, packet, content, file);
	} else {
		count(server, TFTP_COUNT_FAILED);
		reply_error(arrival, TFTP_EUNDEF,
			status == -EFBIG ? "too large for netascii: use octet mode"
					 : "the server cannot read the file");
	}
}

static bool is_probe(const struct tftp_packet *packet)
{
	return packet->filename_bytes == FETCH_PROBE_NAME_BYTES &&
	       strncmp(packet->filename, FETCH_PROBE_PATH, strlen(FETCH_PROBE_PATH)) == 0;
}

/* The block leaves by the same kind of socket as those of a transfer. */
static void answer_probe(
	const struct tftp_server *server, const struct tftp_arrival *arrival, uint32_t blksize)
{
	const uint16_t port = server->jobs.single_port;
	const union net_address local = tftp_socket_address(
		arrival->local_ip, port != 0 ? port : FETCH_PROBE_DATA_PORT, arrival->scope);
	const union net_address client =
		tftp_socket_address(arrival->client_ip, arrival->client_port, arrival->scope);
	uint8_t block[TFTP_HEADER_BYTES + FETCH_PROBE_BLKSIZE] = {0};
	struct tftp_socket out;
	const int status = tftp_socket_open(&local, &client, port != 0, &out);
	if (status == -EADDRINUSE)
		reply_error(arrival, TFTP_EUNDEF, "the port for probes is in use");
	if (status != 0)
		return;
	blksize = blksize < FETCH_PROBE_BLKSIZE ? blksize : FETCH_PROBE_BLKSIZE;
	blksize = blksize < out.blksize_max ? blksize : out.blksize_max;
	(void)tftp_socket_send(&out, block, tftp_encode_data_header(1, block) + blksize);
	close(out.fd);
}

static void on_read_request(struct tftp_server *server, const struct tftp_arrival *arrival,
	const struct tftp_packet *packet)
{
	char name[TFTP_NAME_MAX] = "";
	struct content content = {.file.fd = -1};
	if (is_probe(packet)) {
		answer_probe(server, arrival, packet->options.blksize);
		return;
	}
	count(server, TFTP_COUNT_REQUESTS);
	if (!arrival->is_admitted && !confine_admits(server->confine, CONFINE_TFTP, arrival->scope,
					     arrival->client_ip, arrival->local_ip)) {
		reply_error(arrival, TFTP_EACCESS, CONFINE_REFUSAL);
		return;
	}
	uint64_t digest = hash_fnv64(HASH_FNV64_START, arrival->bytes, arrival->size);
	enum tftp_job_again again = tftp_job_meets_request(
		&server->jobs, arrival->client_ip, arrival->client_port, digest);
	if (again != TFTP_JOB_NEW) {
		if (again == TFTP_JOB_LIMITED)
			count(server, TFTP_COUNT_LIMITED);
		return;
	}
	int status = open_content(server, arrival, packet, name, &content);
	if (status == 0) {
		serve_content(server, arrival, name, packet, &content);
		server->content.fini(&content);
	} else if (status == -ENOENT) {
		const struct event event = content_missing_event(name, arrival->client_ip);
		count(server, TFTP_COUNT_NOT_FOUND);
		if (server->jobs.on_event != NULL)
			server->jobs.on_event(server->jobs.ctx, &event);
		reply_error(arrival, TFTP_ENOTFOUND, NULL);
	} else if (status == -EINVAL) {
		count(server, TFTP_COUNT_REFUSED);
		reply_error(arrival, TFTP_EACCESS, NULL);
	} else {
		count(server, TFTP_COUNT_FAILED);
		/* Firmware gives up after an error, but retransmits until the node has caught up. */
		if (status != -EAGAIN)
			reply_error(arrival, TFTP_EUNDEF, "the server cannot read the file");
	}
}

/* The event has the stage of a running system, because a refused upload does not fail a boot. */
static void refuse_upload(struct tftp_server *server, const struct tftp_arrival *arrival,
	const struct tftp_packet *packet)
{
	static const char remark[] = ": upload refused; this server is read-only";
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_TFTP_FAILED,
		.stage = PXE__BOOT_STAGE__STAGE_SYSTEM,
		.ip = arrival->client_ip};
	char name[TFTP_NAME_MAX] = "";

	count(server, TFTP_COUNT_REFUSED);
	(void)tftp_name_guess(packet->filename, packet->filename_bytes, 0, name);
	event_facts_set_file(&event, name);
	event_facts_add_remark(&event, sizeof event.text - sizeof remark, "%s", remark);
	if (server->jobs.on_event != NULL &&
		(arrival->is_admitted ||
			confine_admits(server->confine, CONFINE_TFTP, arrival->scope,
				arrival->client_ip, arrival->local_ip)))
		server->jobs.on_event(server->jobs.ctx, &event);
	reply_error(arrival, TFTP_EACCESS, "this server is read-only");
}

void tftp_request_on_packet(struct tftp_server *server, const struct tftp_arrival *arrival)
{
	struct tftp_packet packet;
	enum tftp_reason reason = tftp_decode(arrival->bytes, arrival->size, &packet);
	if (reason != TFTP_OK) {
		tftp_count_add(&server->counts, TFTP_COUNT_MALFORMED + (unsigned)reason, 1);
		if (reason == TFTP_BAD_MODE)
			reply_error(arrival, TFTP_EBADOP, "unknown mode: use octet or netascii");
		return;
	}
	switch (packet.opcode) {
	case TFTP_RRQ: on_read_request(server, arrival, &packet); break;
	case TFTP_WRQ: refuse_upload(server, arrival, &packet); break;
	case TFTP_DATA:
	case TFTP_ACK:
	case TFTP_OACK:
		count(server, TFTP_COUNT_STRAYS);
		/* At a single port it may be the second copy of a transfer's last ACK, and no
		 * client deserves an error for that. */
		if (server->jobs.single_port == 0)
			reply_error(arrival, TFTP_EBADID, NULL);
		break;
	case TFTP_ERROR:
	default:
		/* Never answered, or two servers would answer each other endlessly. */
		count(server, TFTP_COUNT_STRAYS);
	}
}
