#include "node/keys/vault/host_key.h"

#include "proto/base/mem.h"
#include "proto/wire/cursor.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define TYPE               "ssh-ed25519"
#define PUBLIC_BLOB_BYTES  (4 + sizeof TYPE - 1 + 4 + crypto_sign_PUBLICKEYBYTES)
#define PRIVATE_PART_BYTES 136 /* with its padding to a multiple of 8 */

void host_key_derive(const uint8_t cluster_key[BOOT_TICKET_KEY_BYTES], const char *name,
	const uint8_t *seed, size_t seed_bytes, struct host_key *ret_key)
{
	static const uint8_t purpose[] = "ssh host key";
	uint8_t derived[crypto_sign_SEEDBYTES], public_key[crypto_sign_PUBLICKEYBYTES];
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, cluster_key, BOOT_TICKET_KEY_BYTES, sizeof derived);
	crypto_generichash_update(&hash, purpose, sizeof purpose);
	crypto_generichash_update(&hash, (const uint8_t *)name, strlen(name) + 1);
	crypto_generichash_update(&hash, seed, seed_bytes);
	crypto_generichash_final(&hash, derived, sizeof derived);
	crypto_sign_seed_keypair(public_key, ret_key->pair, derived);
	sodium_memzero(derived, sizeof derived);
}

/* RFC 4251 §5 */
static void put_string(struct cursor_writer *out, const void *data, size_t bytes)
{
	cursor_put_u32(out, (uint32_t)bytes);
	cursor_put_bytes(out, data, bytes);
}

static void put_public(struct cursor_writer *out, const struct host_key *key)
{
	put_string(out, TYPE, strlen(TYPE));
	put_string(out, key->pair + crypto_sign_SEEDBYTES, crypto_sign_PUBLICKEYBYTES);
}

char *host_key_public(const struct host_key *key, char ret_text[HOST_KEY_PUBLIC_BYTES])
{
	uint8_t blob[PUBLIC_BLOB_BYTES];
	struct cursor_writer out;

	cursor_writer_init(&out, blob, sizeof blob);
	put_public(&out, key);
	strcpy(ret_text, TYPE " ");
	sodium_bin2base64(ret_text + sizeof TYPE, HOST_KEY_PUBLIC_BYTES - sizeof TYPE, blob,
		sizeof blob, sodium_base64_VARIANT_ORIGINAL);
	return ret_text;
}

char *host_key_private(const struct host_key *key)
{
	/* The magic, no cipher, no key derivation and no options for it, and one key. */
	static const char head[] = "openssh-key-v1\0\0\0\0\4none\0\0\0\4none\0\0\0\0\0\0\0\1";
	uint8_t blob[sizeof head - 1 + 4 + PUBLIC_BLOB_BYTES + 4 + PRIVATE_PART_BYTES];
	char base64[sodium_base64_ENCODED_LEN(sizeof blob, sodium_base64_VARIANT_ORIGINAL)];
	struct cursor_writer out;

	cursor_writer_init(&out, blob, sizeof blob);
	cursor_put_bytes(&out, head, sizeof head - 1);
	cursor_put_u32(&out, PUBLIC_BLOB_BYTES);
	put_public(&out, key);
	cursor_put_u32(&out, PRIVATE_PART_BYTES);
	cursor_put_bytes(&out, "samesame", 8); /* two check numbers, which must be equal */
	put_public(&out, key);
	put_string(&out, key->pair, sizeof key->pair);
	cursor_put_bytes(&out, "\0\0\0\0\1\2\3\4\5", 9); /* no comment, and the padding */
	sodium_bin2base64(base64, sizeof base64, blob, sizeof blob, sodium_base64_VARIANT_ORIGINAL);
	char *text = mem_printf("-----BEGIN OPENSSH PRIVATE KEY-----\n%s\n"
				"-----END OPENSSH PRIVATE KEY-----\n",
		base64);

	sodium_memzero(blob, sizeof blob);
	sodium_memzero(base64, sizeof base64);
	return text;
}
