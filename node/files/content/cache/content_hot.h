/* node/files/content/cache/content_hot.h: small files, whole in memory: read, and compared with their SHA-256.
 *
 * Those that are asked for again and again stay there. Who is asked for a second time comes in, if
 * another file was not asked for meanwhile, which goes out: files that are read in a row, however
 * many, leave those in that are hot. It pays with the thousands of small files of an installer, too:
 * one from memory costs two thirds of one that is opened, read and checked.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_HOT_H
#define NODE_FILES_CONTENT_CONTENT_HOT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Are these the bytes that a SHA-256 stands for?
 *
 * Each file is proven by its hash once. Of its bytes a quick sum is kept, by which they are known
 * again: a disk that spoils them later is found out as surely, in a tenth of the time. */

struct content_proof;

struct content_proof *content_proof_new(void);
void content_proof_free(struct content_proof *proof);
/* Any thread. */
bool content_proof_holds(
	struct content_proof *proof, const uint8_t sha256[32], const uint8_t *data, size_t bytes);

#define CONTENT_HOT_BYTES     (96u << 10) /* larger ones are not small */
#define CONTENT_HOT_ALL_BYTES (64u << 20) /* of all that stay */

/* A file's bytes, which do not change. They are freed with their last share. */
struct content_bytes {
	atomic_uint shares;
	size_t bytes;
	uint8_t data[];
};

/* All of the file that `fd` reads. 0; -EIO: it is damaged. */
int content_bytes_read(struct content_proof *proof, const uint8_t sha256[32], int fd, size_t length,
	struct content_bytes **ret_bytes);
struct content_bytes *content_bytes_share(struct content_bytes *bytes);
void content_bytes_free(struct content_bytes *bytes); /* a share; NULL: nothing */

/* Any thread. */
struct content_hot;
struct content_hot *content_hot_new(size_t max_bytes);
void content_hot_free(struct content_hot *hot);
/* A share; NULL: it is not in, or has not so many bytes. */
struct content_bytes *content_hot_find(
	struct content_hot *hot, const uint8_t sha256[32], size_t bytes);
/* The file was not in, and was asked for: these are its bytes, of which it takes a share if they come
 * in. */
void content_hot_offer(
	struct content_hot *hot, const uint8_t sha256[32], struct content_bytes *bytes);

#endif
