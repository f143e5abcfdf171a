#include "proto/rule/variable/ssh_key_blob.h"

#include "proto/base/array.h"

#include <gnutls/abstract.h>
#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#define BLOB_BYTES_MAX 4096
#define RSA_BITS_MIN   1024
#define RSA_BITS_MAX   16384
#define ED25519_BYTES  32

static const char damaged[] = "has a key that is cut off, wrapped or damaged";

static const struct key_type {
	const char *name;
	enum { KEY_RSA, KEY_ED25519, KEY_ECDSA } algorithm;
	bool has_application; /* it is a FIDO key */
	const char *curve_name;
	gnutls_ecc_curve_t curve;
} types[] = {
	{.name = "ssh-rsa", KEY_RSA},
	{.name = "ssh-ed25519", KEY_ED25519},
	{.name = "sk-ssh-ed25519@openssh.com", KEY_ED25519, true},
	{"ecdsa-sha2-nistp256", KEY_ECDSA, false, "nistp256", GNUTLS_ECC_CURVE_SECP256R1},
	{"ecdsa-sha2-nistp384", KEY_ECDSA, false, "nistp384", GNUTLS_ECC_CURVE_SECP384R1},
	{"ecdsa-sha2-nistp521", KEY_ECDSA, false, "nistp521", GNUTLS_ECC_CURVE_SECP521R1},
	{"sk-ecdsa-sha2-nistp256@openssh.com", KEY_ECDSA, true, "nistp256",
		GNUTLS_ECC_CURVE_SECP256R1},
};

/* Takes a string of RFC 4251 §5 from the front of `rest`. Its data is NULL if it is incomplete. */
static gnutls_datum_t take_string(gnutls_datum_t *rest)
{
	gnutls_datum_t string = {NULL, 0};
	unsigned bytes = 0;

	if (rest->size < 4)
		return string;
	for (size_t i = 0; i < 4; i++)
		bytes = bytes << 8 | rest->data[i];
	if (bytes > rest->size - 4)
		return string;
	string = (gnutls_datum_t){rest->data + 4, bytes};
	*rest = (gnutls_datum_t){string.data + bytes, rest->size - 4 - bytes};
	return string;
}

static bool is_text(gnutls_datum_t string, const char *text)
{
	return string.size == strlen(text) && memcmp(string.data, text, string.size) == 0;
}

/* Returns 0 unless the integer is positive. */
static size_t bits_of(gnutls_datum_t integer)
{
	if (integer.size == 0 || integer.data[0] >= 0x80)
		return 0;
	for (size_t bit = 0; bit < 8 * (size_t)integer.size; bit++)
		if ((integer.data[bit / 8] & 0x80 >> bit % 8) != 0)
			return 8 * (size_t)integer.size - bit;
	return 0;
}

static const char *check_rsa(gnutls_datum_t *rest)
{
	const size_t exponent_bits = bits_of(take_string(rest));
	const size_t bits = bits_of(take_string(rest));

	if (exponent_bits == 0 || bits == 0 || bits > RSA_BITS_MAX)
		return damaged;
	return bits < RSA_BITS_MIN ? "has an RSA key of fewer than 1024 bits" : NULL;
}

static bool is_on_curve(gnutls_ecc_curve_t curve, gnutls_datum_t point)
{
	const unsigned bytes = (unsigned)gnutls_ecc_curve_get_size(curve);
	gnutls_pubkey_t key;

	if (point.size != 1 + 2 * bytes || point.data[0] != 4 || gnutls_pubkey_init(&key) != 0)
		return false;
	const gnutls_datum_t x = {point.data + 1, bytes}, y = {point.data + 1 + bytes, bytes};
	const bool is_valid = gnutls_pubkey_import_ecc_raw(key, curve, &x, &y) == 0 &&
			      gnutls_pubkey_verify_params(key) == 0;

	gnutls_pubkey_deinit(key);
	return is_valid;
}

static const char *check_fields(const struct key_type *type, gnutls_datum_t rest)
{
	const char *flaw = NULL;

	if (type->algorithm == KEY_RSA)
		flaw = check_rsa(&rest);
	else if (type->algorithm == KEY_ED25519)
		flaw = take_string(&rest).size == ED25519_BYTES ? NULL : damaged;
	else if (!is_text(take_string(&rest), type->curve_name) ||
		 !is_on_curve(type->curve, take_string(&rest)))
		flaw = damaged;
	if ((type->has_application && take_string(&rest).data == NULL) || rest.size != 0)
		return damaged;
	return flaw;
}

const char *ssh_key_blob_check(const char *base64, size_t base64_bytes, const char **ret_type)
{
	unsigned char blob[BLOB_BYTES_MAX];
	size_t bytes;

	if (sodium_base642bin(blob, sizeof blob, base64, base64_bytes, NULL, &bytes, NULL,
		    sodium_base64_VARIANT_ORIGINAL) != 0)
		return damaged;
	gnutls_datum_t rest = {blob, (unsigned)bytes};
	const gnutls_datum_t name = take_string(&rest);

	for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
		if (is_text(name, types[i].name)) {
			*ret_type = types[i].name;
			return check_fields(&types[i], rest);
		}
	}
	if (is_text(name, "ssh-dss"))
		return "has a DSA key, which sshd no longer accepts";
	if (name.size > 0 && memmem(name.data, name.size, "-cert-", strlen("-cert-")) != NULL)
		return "has a certificate instead of a key";
	return damaged;
}
