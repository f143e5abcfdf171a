/* ctl/backup/seal.h: files that only who knows the passphrase can read. Blocks on the disk.
 *
 * All cryptography is libsodium's: Argon2id makes a key of the passphrase, secretstream
 * (XChaCha20-Poly1305) seals the bytes. A sealed file is
 *
 *   "pxecluster sealed 1\n"
 *   passes and KiB of memory of Argon2id, 4 bytes each, most significant first; its salt, 16 bytes
 *   header of the stream, 24 bytes
 *   an empty message, whose additional data is all of the above: it opens when the key is right
 *   messages of SEAL_CHUNK_BYTES each, the last one, tagged FINAL, of fewer
 *
 * so each file can be opened by itself. A file that was cut, altered or continued is refused. Files
 * of one key may be named by seal_name(), which tells nobody what is in them.
 */
#ifndef CTL_BACKUP_SEAL_H
#define CTL_BACKUP_SEAL_H

#include <sodium.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SEAL_CHUNK_BYTES 65536u

/* How a key is made of a passphrase; in the clear at the begin of each sealed file. */
struct seal_salt {
	uint32_t passes, memory_kib;
	uint8_t salt[crypto_pwhash_SALTBYTES];
};

struct seal_key {
	struct seal_salt of;
	uint8_t stream[crypto_secretstream_xchacha20poly1305_KEYBYTES];
	uint8_t names[crypto_generichash_KEYBYTES];
	/* A node encrypts the data key of the cluster's secrets for this pair. */
	uint8_t public_key[crypto_box_PUBLICKEYBYTES], secret_key[crypto_box_SECRETKEYBYTES];
};

/* A new salt at today's cost: 64 MiB for some tenths of a second. */
void seal_salt_new(struct seal_salt *ret_salt);
/* 0; -ENOMEM; -EBADMSG: nobody seals at such a cost. sodium_init() was called. */
int seal_key_make(const char *passphrase, const struct seal_salt *salt, struct seal_key *ret_key);
/* A name for what has this hash. */
void seal_name(const struct seal_key *key, const uint8_t sha256[32], uint8_t ret_name[32]);
/* Bytes of the sealed file of so many. */
uint64_t seal_file_bytes(uint64_t bytes);

/* ---- writing. The descriptor stays the caller's. key NULL: the bytes go out as they are. */
struct seal_writer;
/* 0 or negative errno, as all here. */
int seal_writer_open(int fd, const struct seal_key *key, struct seal_writer **ret_writer);
int seal_write(struct seal_writer *writer, const void *data, size_t bytes);
/* The last message. Frees the writer always; NULL is -EINVAL. */
int seal_writer_end(struct seal_writer *writer);
/* Frees it, and writes nothing. May be NULL. */
void seal_writer_drop(struct seal_writer *writer);

/* ---- reading, plain files too */
struct seal_reader;
/* Is it sealed, and how? *ret_sealed false: all comes as it is. -EBADMSG: it breaks off. */
int seal_reader_open(
	int fd, struct seal_reader **ret_reader, struct seal_salt *ret_salt, bool *ret_sealed);
/* Whatever it begins with: it is not sealed. */
int seal_reader_open_plain(int fd, struct seal_reader **ret_reader);
/* Of a sealed file, before the first byte is read. -EKEYREJECTED: not its key (or its begin was
 * altered); -EBADMSG. */
int seal_reader_unlock(struct seal_reader *reader, const struct seal_key *key);
/* 1 to `bytes` bytes; 0: that was all of it, unaltered; -EBADMSG: it was cut or altered. */
ssize_t seal_read(struct seal_reader *reader, void *ret_data, size_t bytes);
/* May be NULL. */
void seal_reader_close(struct seal_reader *reader);

#endif
