#include "proto/cred/token.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define TOKEN_PREFIX      "pxe1."
#define TOKEN_PREFIX_IP6  "pxe2."
#define TOKEN_PREFIX_LEN  5
#define TOKEN_VERSION     1
#define TOKEN_VERSION_IP6 2
#define TOKEN_CHECK_BYTES 5
#define TOKEN_HEAD_BYTES  79 /* up to and including the number of addresses */
#define TOKEN_BYTES_MAX   (TOKEN_HEAD_BYTES + 18 * TOKEN_ADDRESSES_MAX + TOKEN_CHECK_BYTES)
#define TOKEN_DIGITS_MAX  ((TOKEN_BYTES_MAX * 8 + 4) / 5)

_Static_assert(TOKEN_PREFIX_LEN + TOKEN_DIGITS_MAX < TOKEN_TEXT_BYTES, "the longest token fits");

static const uint8_t mapped_prefix[12] = {[10] = 0xff, [11] = 0xff};
static const char base32_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static size_t base32_encode(const uint8_t *data, size_t size, char *ret_text)
{
	uint32_t held = 0;
	unsigned bits = 0;
	size_t length = 0;

	for (size_t i = 0; i < size; i++) {
		held = (held << 8 | data[i]) & 0xffffu;
		for (bits += 8; bits >= 5; bits -= 5)
			ret_text[length++] = base32_digits[held >> (bits - 5) & 31u];
	}
	if (bits > 0)
		ret_text[length++] = base32_digits[held << (5 - bits) & 31u];
	ret_text[length] = '\0';
	return length;
}

static int base32_value(char c)
{
	if (c >= 'a' && c <= 'z')
		return c - 'a';
	if (c >= 'A' && c <= 'Z')
		return c - 'A';
	return c >= '2' && c <= '7' ? c - '2' + 26 : -1;
}

/* Decode at most TOKEN_BYTES_MAX bytes; false: a foreign character, or bits left over that are not
 * zero. */
static bool base32_decode(const char *text, size_t length, uint8_t *ret_data, size_t *ret_size)
{
	uint32_t held = 0;
	unsigned bits = 0;
	size_t size = 0;

	for (size_t i = 0; i < length; i++) {
		int value = base32_value(text[i]);
		if (value < 0 || size == TOKEN_BYTES_MAX)
			return false;
		held = (held << 5 | (uint32_t)value) & 0xfffu;
		bits += 5;
		if (bits >= 8) {
			bits -= 8;
			ret_data[size++] = (uint8_t)(held >> bits);
		}
	}
	*ret_size = size;
	return bits < 5 && (held & ((1u << bits) - 1u)) == 0;
}

static void check_digits(const uint8_t *data, size_t size, uint8_t ret_check[TOKEN_CHECK_BYTES])
{
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash(hash, sizeof hash, data, size, NULL, 0);
	memcpy(ret_check, hash, TOKEN_CHECK_BYTES);
}

static uint8_t version_of(const struct token *token)
{
	for (size_t i = 0; i < token->address_count; i++)
		if (ip_is6(token->address[i].ip))
			return TOKEN_VERSION_IP6;
	return TOKEN_VERSION;
}

static size_t ip_bytes(uint8_t version)
{
	return version == TOKEN_VERSION_IP6 ? IP_BYTES_MAX : 4;
}

static uint8_t *write_address(const struct token_address *address, uint8_t version, uint8_t *at)
{
	if (version == TOKEN_VERSION_IP6 && !ip_is6(address->ip))
		at = (uint8_t *)memcpy(at, mapped_prefix, sizeof mapped_prefix) +
		     sizeof mapped_prefix;
	at += ip_write(address->ip, at);
	*at++ = (uint8_t)(address->port >> 8);
	*at++ = (uint8_t)address->port;
	return at;
}

static const uint8_t *read_address(
	const uint8_t *at, uint8_t version, struct token_address *ret_address)
{
	size_t bytes = ip_bytes(version);
	bool is_mapped = bytes > 4 && memcmp(at, mapped_prefix, sizeof mapped_prefix) == 0;

	ret_address->ip = is_mapped ? ip_read(at + sizeof mapped_prefix, 4) : ip_read(at, bytes);
	ret_address->port = (uint16_t)(at[bytes] << 8 | at[bytes + 1]);
	return at + bytes + 2;
}

char *token_format(const struct token *token, char ret_text[TOKEN_TEXT_BYTES])
{
	uint8_t data[TOKEN_BYTES_MAX];
	uint8_t *at = data;

	assert(token != NULL && token->address_count <= TOKEN_ADDRESSES_MAX);
	assert(token->expires_s <= UINT32_MAX);
	*at++ = version_of(token);
	*at++ = token->kind;
	at = (uint8_t *)memcpy(at, token->cluster_id, 16) + 16;
	at = (uint8_t *)memcpy(at, token->api_public_key, 32) + 32;
	at = (uint8_t *)memcpy(at, token->id, TOKEN_ID_BYTES) + TOKEN_ID_BYTES;
	at = (uint8_t *)memcpy(at, token->secret, TOKEN_SECRET_BYTES) + TOKEN_SECRET_BYTES;
	for (int shift = 24; shift >= 0; shift -= 8)
		*at++ = (uint8_t)(token->expires_s >> shift);
	*at++ = (uint8_t)token->address_count;
	for (size_t i = 0; i < token->address_count; i++)
		at = write_address(&token->address[i], data[0], at);
	check_digits(data, (size_t)(at - data), at);
	at += TOKEN_CHECK_BYTES;
	memcpy(ret_text, data[0] == TOKEN_VERSION ? TOKEN_PREFIX : TOKEN_PREFIX_IP6,
		TOKEN_PREFIX_LEN);
	base32_encode(data, (size_t)(at - data), ret_text + TOKEN_PREFIX_LEN);
	sodium_memzero(data, sizeof data);
	return ret_text;
}

static void read_fields(const uint8_t *at, struct token *ret_token)
{
	uint8_t version = at[0];

	memset(ret_token, 0, sizeof *ret_token);
	ret_token->kind = at[1];
	memcpy(ret_token->cluster_id, at + 2, 16);
	memcpy(ret_token->api_public_key, at + 18, 32);
	memcpy(ret_token->id, at + 50, TOKEN_ID_BYTES);
	memcpy(ret_token->secret, at + 58, TOKEN_SECRET_BYTES);
	for (size_t i = 0; i < 4; i++)
		ret_token->expires_s = ret_token->expires_s << 8 | at[74 + i];
	ret_token->address_count = at[78];
	at += TOKEN_HEAD_BYTES;
	for (size_t i = 0; i < ret_token->address_count; i++)
		at = read_address(at, version, &ret_token->address[i]);
}

static enum token_problem check_prefix(const char *text)
{
	if (strncmp(text, "pxe", 3) != 0 && strncmp(text, "PXE", 3) != 0)
		return TOKEN_NOT_A_TOKEN;
	if (text[3] < '0' || text[3] > '9')
		return TOKEN_NOT_A_TOKEN;
	if ((text[3] != '1' && text[3] != '2') || (text[4] >= '0' && text[4] <= '9'))
		return TOKEN_OTHER_VERSION;
	if (text[4] == '\0')
		return TOKEN_TRUNCATED;
	return text[4] == '.' ? TOKEN_OK : TOKEN_NOT_A_TOKEN;
}

/* Which complaint fits text whose characters are fine but whose end or check digits are not. */
static enum token_problem check_data(const uint8_t *data, size_t size, uint8_t version)
{
	uint8_t check[TOKEN_CHECK_BYTES];
	size_t expected;

	if (size < TOKEN_HEAD_BYTES)
		return TOKEN_TRUNCATED;
	if (data[78] > TOKEN_ADDRESSES_MAX)
		return TOKEN_MISTYPED;
	expected = TOKEN_HEAD_BYTES + (ip_bytes(version) + 2) * data[78] + TOKEN_CHECK_BYTES;
	if (size != expected)
		return size < expected ? TOKEN_TRUNCATED : TOKEN_MISTYPED;
	check_digits(data, size - TOKEN_CHECK_BYTES, check);
	if (memcmp(check, data + size - TOKEN_CHECK_BYTES, sizeof check) != 0)
		return TOKEN_MISTYPED;
	return data[0] == version ? TOKEN_OK : TOKEN_OTHER_VERSION;
}

enum token_problem token_parse(const char *text, uint64_t now_s, struct token *ret_token)
{
	uint8_t data[TOKEN_BYTES_MAX];
	enum token_problem problem;
	size_t length, size = 0;
	bool whole;

	assert(text != NULL && ret_token != NULL);
	text += strspn(text, " \t\r\n");
	problem = check_prefix(text);
	if (problem != TOKEN_OK)
		return problem;
	uint8_t version = (uint8_t)(text[3] - '0');
	text += TOKEN_PREFIX_LEN;
	length = strcspn(text, " \t\r\n");
	if (text[length + strspn(text + length, " \t\r\n")] != '\0')
		return TOKEN_MISTYPED; /* words after it */
	for (size_t i = 0; i < length; i++)
		if (base32_value(text[i]) < 0)
			return TOKEN_MISTYPED;
	if (length > TOKEN_DIGITS_MAX)
		return TOKEN_MISTYPED;
	whole = base32_decode(text, length, data, &size);
	problem = check_data(data, size, version);
	if (problem == TOKEN_OK && !whole)
		problem = TOKEN_MISTYPED;
	if (problem == TOKEN_OK) {
		read_fields(data, ret_token);
		if (now_s != 0 && now_s >= ret_token->expires_s)
			problem = TOKEN_EXPIRED;
	}
	sodium_memzero(data, sizeof data);
	return problem;
}

const char *token_problem_text(enum token_problem problem)
{
	switch (problem) {
	case TOKEN_OK: return "the token is valid";
	case TOKEN_NOT_A_TOKEN:
		return "this is not a join token (tokens begin with 'pxe1.' or 'pxe2.'); create "
		       "one on a node: pxectl cluster token create";
	case TOKEN_OTHER_VERSION:
		return "the token was created by another version of pxecluster; install the "
		       "cluster's version on this host first";
	case TOKEN_MISTYPED:
		return "the token is mistyped: its checksum does not match; copy the whole token"
		       " again";
	case TOKEN_TRUNCATED:
		return "the token is truncated: its end is missing; copy the whole token again";
	case TOKEN_EXPIRED:
		return "the token has expired; create a new one on a node: pxectl cluster token "
		       "create";
	}
	return "the token is not valid";
}

void token_hash_secret(const uint8_t secret[TOKEN_SECRET_BYTES], uint8_t ret_hash[32])
{
	crypto_generichash(ret_hash, 32, secret, TOKEN_SECRET_BYTES, NULL, 0);
}

bool token_key(const struct token *token, struct keyfile *ret_key)
{
	static const char purpose[] = "pxe key";
	uint8_t seed[sizeof purpose + TOKEN_ID_BYTES + TOKEN_SECRET_BYTES];
	int result;

	memset(ret_key, 0, sizeof *ret_key);
	if (sodium_is_zero(token->secret, TOKEN_SECRET_BYTES))
		return false;
	memcpy(seed, purpose, sizeof purpose);
	memcpy(seed + sizeof purpose, token->id, TOKEN_ID_BYTES);
	memcpy(seed + sizeof purpose + TOKEN_ID_BYTES, token->secret, TOKEN_SECRET_BYTES);
	crypto_generichash(ret_key->secret_key, 32, seed, sizeof seed, NULL, 0);
	result = crypto_scalarmult_base(ret_key->public_key, ret_key->secret_key);
	assert(result == 0);
	(void)result;
	ret_key->has_secret = true;
	sodium_memzero(seed, sizeof seed);
	return true;
}
