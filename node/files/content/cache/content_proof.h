/* node/files/content/cache/content_proof.h: are these the bytes that a SHA-256 stands for?
 *
 * Each file is proven by its hash once. Of its bytes a quick sum is kept, by which they are known
 * again: a disk that spoils them later is found out as surely, in a tenth of the time.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_PROOF_H
#define NODE_FILES_CONTENT_CONTENT_PROOF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct content_proof;

struct content_proof *content_proof_new(void);
void content_proof_free(struct content_proof *proof);
/* Any thread. */
bool content_proof_holds(
	struct content_proof *proof, const uint8_t sha256[32], const uint8_t *data, size_t bytes);

#endif
