#include "proto/base/sha256.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>

struct sha256 *sha256_new(void)
{
	gnutls_hash_hd_t handle;

	if (gnutls_hash_init(&handle, GNUTLS_DIG_SHA256) != 0)
		abort();
	return (struct sha256 *)handle;
}

void sha256_update(struct sha256 *hash, const void *data, size_t bytes)
{
	if (bytes > 0 && gnutls_hash((gnutls_hash_hd_t)hash, data, bytes) != 0)
		abort();
}

void sha256_finish(struct sha256 *hash, uint8_t *ret_digest)
{
	if (hash != NULL)
		gnutls_hash_deinit((gnutls_hash_hd_t)hash, ret_digest);
}

void sha256_of(const void *data, size_t bytes, uint8_t ret_digest[SHA256_BYTES])
{
	struct sha256 *hash = sha256_new();

	sha256_update(hash, data, bytes);
	sha256_finish(hash, ret_digest);
}
