#include "node/files/nfs/nfs_talk.h"

#include "proto/base/mem.h"
#include "store/blob/blob_watch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TALK_CALLS 32u /* of a turn */

struct nfs_talk *nfs_talk_new(int fd, const struct tcp_connection *ends)
{
	struct nfs_talk *talk = mem_calloc(1, sizeof *talk);
	talk->peer.watch = (struct nfs_watch){NFS_WATCH_TALK, fd};
	talk->peer.entry.ends = *ends;
	pthread_mutex_init(&talk->turn, NULL);
	return talk;
}

void nfs_talk_free(struct nfs_talk *talk)
{
	if (talk == NULL)
		return;
	nfs_held_close(&talk->held);
	close(talk->peer.watch.fd);
	pthread_mutex_destroy(&talk->turn);
	free(talk->head);
	free(talk);
}

/* ---- sending: 1 all is sent, 0 the client is to read first, or negative errno */

static int sent(ssize_t result)
{
	return result >= 0 || errno == EINTR ? 1 : errno == EAGAIN ? 0 : -errno;
}

/* *ret_sent: of `bytes`. */
static int send_bytes(
	const struct nfs_talk *talk, const uint8_t *data, size_t bytes, bool more, size_t *ret_sent)
{
	int result = 1;
	for (*ret_sent = 0; *ret_sent < bytes && result > 0;) {
		ssize_t got = send(talk->peer.watch.fd, data + *ret_sent, bytes - *ret_sent,
			MSG_NOSIGNAL | (more ? MSG_MORE : 0));
		*ret_sent += got > 0 ? (size_t)got : 0;
		result = sent(got);
	}
	return result;
}

static int send_body(struct nfs_talk *talk, struct nfs_desk *desk)
{
	static const uint8_t zeros[3];
	int result = 1;
	while (talk->body_bytes > 0 && result > 0) {
		off_t offset = (off_t)talk->body_offset;
		ssize_t got =
			blob_sendfile(talk->peer.watch.fd, talk->body, &offset, talk->body_bytes);
		if (got == 0 || (got < 0 && errno == EIO)) {
			content_suspect(desk->content, talk->body_sha256);
			return -EIO;
		}
		if (got > 0) {
			talk->body_offset += (uint64_t)got;
			talk->body_bytes -= (uint32_t)got;
			atomic_fetch_add(&desk->counters->bytes, (uint64_t)got);
		}
		result = sent(got);
	}
	if (result > 0 && talk->padding_bytes > 0) {
		size_t bytes;
		result = send_bytes(talk, zeros, talk->padding_bytes, false, &bytes);
		talk->padding_bytes -= (uint32_t)bytes;
	}
	return result;
}

/* What an earlier turn left. */
static int send_rest(struct nfs_talk *talk, struct nfs_desk *desk)
{
	size_t bytes;
	if (talk->head != NULL) {
		int result = send_bytes(
			talk, talk->head, talk->head_bytes, talk->body_bytes > 0, &bytes);
		talk->head_bytes -= bytes;
		if (result <= 0) {
			memmove(talk->head, talk->head + bytes, talk->head_bytes);
			return result;
		}
		free(talk->head);
		talk->head = NULL;
	}
	return send_body(talk, desk);
}

static int send_answer(
	struct nfs_talk *talk, struct nfs_desk *desk, const struct nfs_answer *answer)
{
	size_t bytes;
	talk->body_bytes = answer->body_bytes;
	talk->body_offset = answer->body_offset;
	talk->padding_bytes = nfs_answer_padding(answer);
	int result =
		send_bytes(talk, answer->head, answer->head_bytes, answer->body_bytes > 0, &bytes);
	if (result == 0) {
		talk->head_bytes = answer->head_bytes - bytes;
		talk->head = mem_dup(answer->head + bytes, talk->head_bytes);
	}
	return result > 0 ? send_body(talk, desk) : result;
}

/* ---- calls */

static bool has_body(struct nfs_talk *talk, struct nfs_desk *desk, const struct nfs_answer *answer)
{
	talk->body =
		nfs_held_get(&talk->held, desk->content, answer, atomic_load(&talk->peer.used_ms));
	memcpy(talk->body_sha256, answer->sha256, sizeof talk->body_sha256);
	return talk->body >= 0;
}

/* Is the call to be answered later? */
static bool rests(struct nfs_talk *talk, const struct nfs_answer *answer)
{
	uint64_t now_ms = atomic_load(&talk->peer.used_ms);
	if (answer->is_early && talk->early_ms == 0)
		talk->early_ms = now_ms;
	bool later = answer->is_early && now_ms < talk->early_ms + NFS_TALK_REST_MS;
	if (!later)
		talk->early_ms = 0;
	return later;
}

/* 1: go on, 0: the client is to read first, -EAGAIN: this call is to rest, or negative errno. */
static int answer_call(struct nfs_talk *talk, struct nfs_desk *desk, size_t call_bytes)
{
	struct nfs_answer *answer = &desk->answer;
	int result = nfs_answer(&desk->source, talk->peer.entry.ends.local_ip,
		talk->in + NFS_MARK_BYTES, call_bytes, answer);
	if (result < 0)
		return result;
	if (rests(talk, answer))
		return -EAGAIN;
	if (answer->use != NFS_USE_NONE && desk->readers != NULL)
		nfs_readers_note(desk->readers, talk->peer.entry.ends.client_ip,
			talk->peer.entry.ends.local_ip, answer->id, answer->use == NFS_USE_MOUNT);
	if (answer->status == NFS_STALE)
		nfs_held_close(&talk->held); /* the disk may want a removed image's room */
	if (answer->body_bytes > 0 && !has_body(talk, desk, answer))
		nfs_answer_fail(answer, NFS_JUKEBOX);
	if (answer->body_bytes > 0 && !(answer->ends_root ? talk->has_root : talk->has_read) &&
		desk->on_read != NULL) {
		talk->has_read = true;
		talk->has_root = answer->ends_root;
		desk->on_read(desk->ctx, talk->peer.entry.ends.client_ip, answer->ends_root);
	}
	atomic_fetch_add(&desk->counters->requests, 1);
	atomic_fetch_add(
		&desk->counters->errors, answer->status != NFS_OK && answer->status != NFS_NOENT);
	return send_answer(talk, desk, answer);
}

/* The next call if it is there; 1: go on, 0: nothing more came, or negative errno. */
static int take_call(struct nfs_talk *talk, struct nfs_desk *desk, bool *ret_blocked)
{
	size_t call_bytes, used;
	int result = nfs_rpc_record(talk->in, talk->in_bytes, &call_bytes, &used);
	if (result > 0) {
		result = answer_call(talk, desk, call_bytes);
		if (result == -EAGAIN)
			return result;
		*ret_blocked = result == 0;
		talk->in_bytes -= used;
		memmove(talk->in, talk->in + used, talk->in_bytes);
		return result < 0 ? result : 1;
	}
	if (result < 0)
		return result;
	ssize_t got = recv(talk->peer.watch.fd, talk->in + talk->in_bytes,
		sizeof talk->in - talk->in_bytes, MSG_DONTWAIT);
	if (got == 0) { /* it may still wait for what it asked for */
		const struct linger as_usual = {0, 0};
		(void)setsockopt(
			talk->peer.watch.fd, SOL_SOCKET, SO_LINGER, &as_usual, sizeof as_usual);
		return -ECONNRESET;
	}
	talk->in_bytes += got > 0 ? (size_t)got : 0;
	return sent(got);
}

enum nfs_talk_next nfs_talk_serve(struct nfs_talk *talk, struct nfs_desk *desk)
{
	int result = send_rest(talk, desk);
	if (result == 0)
		return NFS_TALK_WRITE;
	for (unsigned i = 0; i < TALK_CALLS && result > 0; i++) {
		bool blocked = false;
		result = take_call(talk, desk, &blocked);
		if (result > 0 && blocked)
			return NFS_TALK_WRITE;
	}
	if (result == -EAGAIN)
		return NFS_TALK_REST;
	if (result == -EBADMSG || result == -EMSGSIZE)
		atomic_fetch_add(&desk->counters->errors, 1);
	return result < 0 ? NFS_TALK_END : result == 0 ? NFS_TALK_READ : NFS_TALK_GO_ON;
}
