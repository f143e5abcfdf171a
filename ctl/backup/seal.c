#include "ctl/backup/seal.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STREAM_HEADER_BYTES crypto_secretstream_xchacha20poly1305_HEADERBYTES
#define STREAM_EXTRA_BYTES  crypto_secretstream_xchacha20poly1305_ABYTES
#define STREAM_MESSAGE      crypto_secretstream_xchacha20poly1305_TAG_MESSAGE
#define STREAM_FINAL        crypto_secretstream_xchacha20poly1305_TAG_FINAL
#define SEALED_CHUNK_BYTES  (SEAL_CHUNK_BYTES + STREAM_EXTRA_BYTES)

/* What RFC 9106 §4 recommends where memory is dear, as on a node that serves meanwhile. */
#define SEAL_PASSES         3u
#define SEAL_MEMORY_KIB     (64u << 10)
#define SEAL_PASSES_MAX     16u /* a file may come from anywhere */
#define SEAL_MEMORY_KIB_MAX (1u << 20)

static const char seal_magic[] = "pxecluster sealed 1\n";
#define MAGIC_BYTES (sizeof seal_magic - 1)
#define SALT_AT     (MAGIC_BYTES + 8)
#define STREAM_AT   (SALT_AT + crypto_pwhash_SALTBYTES)
#define HEAD_BYTES  (STREAM_AT + STREAM_HEADER_BYTES)

/* ---- keys */

void seal_salt_new(struct seal_salt *ret_salt)
{
	ret_salt->passes = SEAL_PASSES;
	ret_salt->memory_kib = SEAL_MEMORY_KIB;
	randombytes_buf(ret_salt->salt, sizeof ret_salt->salt);
}

int seal_key_make(const char *passphrase, const struct seal_salt *salt, struct seal_key *ret_key)
{
	static const char context[crypto_kdf_CONTEXTBYTES + 1] = "pxbackup";
	uint8_t master[crypto_kdf_KEYBYTES];

	if (salt->passes < crypto_pwhash_OPSLIMIT_MIN || salt->passes > SEAL_PASSES_MAX ||
		salt->memory_kib < crypto_pwhash_MEMLIMIT_MIN / 1024 ||
		salt->memory_kib > SEAL_MEMORY_KIB_MAX)
		return -EBADMSG;
	if (crypto_pwhash(master, sizeof master, passphrase, strlen(passphrase), salt->salt,
		    salt->passes, (size_t)salt->memory_kib * 1024,
		    crypto_pwhash_ALG_ARGON2ID13) != 0)
		return -ENOMEM;
	ret_key->of = *salt;
	crypto_kdf_derive_from_key(ret_key->stream, sizeof ret_key->stream, 1, context, master);
	crypto_kdf_derive_from_key(ret_key->names, sizeof ret_key->names, 2, context, master);
	crypto_kdf_derive_from_key(
		ret_key->secret_key, sizeof ret_key->secret_key, 3, context, master);
	crypto_scalarmult_base(ret_key->public_key, ret_key->secret_key);
	sodium_memzero(master, sizeof master);
	return 0;
}

void seal_name(const struct seal_key *key, const uint8_t sha256[32], uint8_t ret_name[32])
{
	crypto_generichash(ret_name, 32, sha256, 32, key->names, sizeof key->names);
}

uint64_t seal_file_bytes(uint64_t bytes)
{
	return HEAD_BYTES + STREAM_EXTRA_BYTES + bytes +
	       (bytes / SEAL_CHUNK_BYTES + 1) * STREAM_EXTRA_BYTES;
}

/* ---- writing */

struct seal_writer {
	int fd;
	bool is_sealed;
	crypto_secretstream_xchacha20poly1305_state state;
	size_t used; /* of clear */
	uint8_t clear[SEAL_CHUNK_BYTES], sealed[SEALED_CHUNK_BYTES];
};

static int write_message(struct seal_writer *writer, uint8_t tag)
{
	unsigned long long bytes;

	crypto_secretstream_xchacha20poly1305_push(
		&writer->state, writer->sealed, &bytes, writer->clear, writer->used, NULL, 0, tag);
	writer->used = 0;
	return file_write_all(writer->fd, writer->sealed, (size_t)bytes);
}

static int write_head(struct seal_writer *writer, const struct seal_key *key)
{
	const uint32_t costs[2] = {htonl(key->of.passes), htonl(key->of.memory_kib)};
	uint8_t head[HEAD_BYTES + STREAM_EXTRA_BYTES];

	memcpy(head, seal_magic, MAGIC_BYTES);
	memcpy(head + MAGIC_BYTES, costs, sizeof costs);
	memcpy(head + SALT_AT, key->of.salt, sizeof key->of.salt);
	crypto_secretstream_xchacha20poly1305_init_push(
		&writer->state, head + STREAM_AT, key->stream);
	crypto_secretstream_xchacha20poly1305_push(
		&writer->state, head + HEAD_BYTES, NULL, NULL, 0, head, HEAD_BYTES, STREAM_MESSAGE);
	return file_write_all(writer->fd, head, sizeof head);
}

int seal_writer_open(int fd, const struct seal_key *key, struct seal_writer **ret_writer)
{
	struct seal_writer *writer = mem_alloc(sizeof *writer);
	int result;

	writer->fd = fd;
	writer->is_sealed = key != NULL;
	writer->used = 0;
	result = key == NULL ? 0 : write_head(writer, key);
	if (result != 0) {
		seal_writer_drop(writer);
		return result;
	}
	*ret_writer = writer;
	return 0;
}

int seal_write(struct seal_writer *writer, const void *data, size_t bytes)
{
	const uint8_t *from = data;
	int result = 0;

	if (!writer->is_sealed)
		return file_write_all(writer->fd, data, bytes);
	while (bytes > 0 && result == 0) {
		size_t room = SEAL_CHUNK_BYTES - writer->used;
		size_t step = bytes < room ? bytes : room;
		memcpy(writer->clear + writer->used, from, step);
		writer->used += step;
		from += step;
		bytes -= step;
		if (writer->used == SEAL_CHUNK_BYTES)
			result = write_message(writer, STREAM_MESSAGE);
	}
	return result;
}

int seal_writer_end(struct seal_writer *writer)
{
	int result;

	if (writer == NULL)
		return -EINVAL;
	result = writer->is_sealed ? write_message(writer, STREAM_FINAL) : 0;
	seal_writer_drop(writer);
	return result;
}

void seal_writer_drop(struct seal_writer *writer)
{
	if (writer != NULL)
		sodium_memzero(writer, offsetof(struct seal_writer, sealed));
	free(writer);
}

/* ---- reading */

struct seal_reader {
	int fd;
	bool is_sealed, is_unlocked, has_ended;
	crypto_secretstream_xchacha20poly1305_state state;
	size_t at, used; /* clear bytes that are still to be given are between them */
	uint8_t head[HEAD_BYTES], clear[SEAL_CHUNK_BYTES], sealed[SEALED_CHUNK_BYTES];
};

/* As many as there are, up to `bytes`. */
static ssize_t read_up_to(int fd, uint8_t *data, size_t bytes)
{
	size_t used = 0;

	while (used < bytes) {
		ssize_t got = read(fd, data + used, bytes - used);
		if (got < 0 && errno != EINTR)
			return -errno;
		if (got == 0)
			break;
		used += got > 0 ? (size_t)got : 0;
	}
	return (ssize_t)used;
}

/* Not sealed: what was looked at is the begin of what is read. */
static int read_head(struct seal_reader *reader, struct seal_salt *ret_salt)
{
	ssize_t got = read_up_to(reader->fd, reader->head, MAGIC_BYTES);
	uint32_t costs[2];

	if (got < 0)
		return (int)got;
	reader->is_sealed =
		got == MAGIC_BYTES && memcmp(reader->head, seal_magic, MAGIC_BYTES) == 0;
	if (!reader->is_sealed) {
		memcpy(reader->clear, reader->head, (size_t)got);
		reader->used = (size_t)got;
		return 0;
	}
	got = read_up_to(reader->fd, reader->head + MAGIC_BYTES, HEAD_BYTES - MAGIC_BYTES);
	if (got != HEAD_BYTES - MAGIC_BYTES)
		return got < 0 ? (int)got : -EBADMSG;
	memcpy(costs, reader->head + MAGIC_BYTES, sizeof costs);
	ret_salt->passes = ntohl(costs[0]);
	ret_salt->memory_kib = ntohl(costs[1]);
	memcpy(ret_salt->salt, reader->head + SALT_AT, sizeof ret_salt->salt);
	return 0;
}

int seal_reader_open_plain(int fd, struct seal_reader **ret_reader)
{
	struct seal_reader *reader = mem_alloc(sizeof *reader);

	reader->fd = fd;
	reader->is_sealed = reader->is_unlocked = reader->has_ended = false;
	reader->at = reader->used = 0;
	*ret_reader = reader;
	return 0;
}

int seal_reader_open(
	int fd, struct seal_reader **ret_reader, struct seal_salt *ret_salt, bool *ret_sealed)
{
	struct seal_reader *reader;
	int result = seal_reader_open_plain(fd, &reader);

	if (result != 0)
		return result;
	result = read_head(reader, ret_salt);
	if (result != 0) {
		free(reader);
		return result;
	}
	*ret_sealed = reader->is_sealed;
	*ret_reader = reader;
	return 0;
}

int seal_reader_unlock(struct seal_reader *reader, const struct seal_key *key)
{
	uint8_t first[STREAM_EXTRA_BYTES], tag;
	ssize_t got = read_up_to(reader->fd, first, sizeof first);

	assert(reader->is_sealed && !reader->is_unlocked);
	if (got != sizeof first)
		return got < 0 ? (int)got : -EBADMSG;
	if (crypto_secretstream_xchacha20poly1305_init_pull(
		    &reader->state, reader->head + STREAM_AT, key->stream) != 0 ||
		crypto_secretstream_xchacha20poly1305_pull(&reader->state, reader->clear, NULL,
			&tag, first, sizeof first, reader->head, HEAD_BYTES) != 0)
		return -EKEYREJECTED;
	reader->is_unlocked = true;
	return 0;
}

/* The next message, into `clear`. */
static int read_message(struct seal_reader *reader)
{
	ssize_t got = read_up_to(reader->fd, reader->sealed, sizeof reader->sealed);
	unsigned long long bytes;
	uint8_t tag;

	if (got < 0)
		return (int)got;
	if (got < (ssize_t)STREAM_EXTRA_BYTES ||
		crypto_secretstream_xchacha20poly1305_pull(&reader->state, reader->clear, &bytes,
			&tag, reader->sealed, (size_t)got, NULL, 0) != 0)
		return -EBADMSG;
	reader->at = 0;
	reader->used = (size_t)bytes;
	reader->has_ended = tag == STREAM_FINAL;
	if (reader->has_ended != (bytes < SEAL_CHUNK_BYTES) ||
		(reader->has_ended && read_up_to(reader->fd, reader->sealed, 1) != 0))
		return -EBADMSG;
	return 0;
}

ssize_t seal_read(struct seal_reader *reader, void *ret_data, size_t bytes)
{
	size_t have;

	assert(bytes > 0 && (!reader->is_sealed || reader->is_unlocked));
	if (reader->at == reader->used && !reader->is_sealed) {
		ssize_t got;
		do {
			got = read(reader->fd, ret_data, bytes);
		} while (got < 0 && errno == EINTR);
		return got < 0 ? -errno : got;
	}
	if (reader->at == reader->used) {
		int result = reader->has_ended ? 0 : read_message(reader);
		if (result != 0)
			return result;
	}
	have = reader->used - reader->at;
	have = have < bytes ? have : bytes;
	memcpy(ret_data, reader->clear + reader->at, have);
	reader->at += have;
	return (ssize_t)have;
}

void seal_reader_close(struct seal_reader *reader)
{
	if (reader != NULL)
		sodium_memzero(reader, offsetof(struct seal_reader, sealed));
	free(reader);
}
