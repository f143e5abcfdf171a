#include "node/files/content/cache/content_proof.h"

#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "store/blob/blob.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define PROOF_FILES (1u << 18) /* 2 MiB; of two that share a place the later one is known */

struct content_proof {
	_Atomic uint64_t sum[PROOF_FILES];
};

struct content_proof *content_proof_new(void)
{
	return mem_calloc(1, sizeof(struct content_proof));
}

void content_proof_free(struct content_proof *proof)
{
	free(proof);
}

bool content_proof_holds(
	struct content_proof *proof, const uint8_t sha256[32], const uint8_t *data, size_t bytes)
{
	uint64_t key, sum;
	uint8_t actual[32];
	_Atomic uint64_t *known;

	assert(proof != NULL && sha256 != NULL && data != NULL);
	memcpy(&key, sha256, sizeof key);
	known = &proof->sum[key % PROOF_FILES];
	sum = blob_checksum(sha256, data, bytes);
	if (atomic_load_explicit(known, memory_order_relaxed) == sum)
		return true;
	sha256_of(data, bytes, actual);
	if (memcmp(actual, sha256, sizeof actual) != 0)
		return false;
	atomic_store_explicit(known, sum, memory_order_relaxed);
	return true;
}
