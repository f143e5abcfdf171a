#include "proto/rule/variable/ssh_key.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <gnutls/abstract.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BLANKS      " \t"
#define LINE_ENDS   "\r\n"
#define BOM         "\xef\xbb\xbf"
#define BLOCK_BEGIN "---- BEGIN SSH2 PUBLIC KEY ----"
#define BLOCK_END   "---- END SSH2 PUBLIC KEY ----"

/* ---- The binary form of a public SSH key (RFC 4253 §6.6, RFC 5656 §3.1,
 * RFC 8709 §4, and OpenSSH's PROTOCOL.u2f). */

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

/* Checks the base64 text of a key. Returns NULL and sets *ret_type to a constant if the key is
 * usable. Otherwise it returns a phrase that follows "line N". */
static const char *ssh_key_blob_check(
	const char *base64, size_t base64_bytes, const char **ret_type)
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

/* ---- Lines of authorized_keys */

static const char no_key[] = "is not a public key";

static bool is_word(const char *text, size_t bytes, const char *word)
{
	return strlen(word) == bytes && strncasecmp(text, word, bytes) == 0;
}

/* ---- one line of authorized_keys. The checks return NULL, or a phrase that follows "line N". */

/* "TYPE BASE64 COMMENT" */
static const char *check_key(const char *text)
{
	const size_t type_bytes = strcspn(text, BLANKS);
	const char *base64 = text + type_bytes + strspn(text + type_bytes, BLANKS);
	const char *type;

	/* Every key begins with the length of its type's name. */
	if (!text_begins_with(base64, "AAAA"))
		return no_key;
	const char *flaw = ssh_key_blob_check(base64, strcspn(base64, BLANKS), &type);

	if (flaw != NULL || (strlen(type) == type_bytes && text_begins_with(text, type)))
		return flaw;
	if (strcmp(type, "ssh-rsa") == 0 && type_bytes == strlen("rsa-sha2-256") &&
		(text_begins_with(text, "rsa-sha2-256") || text_begins_with(text, "rsa-sha2-512")))
		return NULL;
	return "does not name the type of its key correctly";
}

static bool is_flag(const char *text, size_t bytes)
{
	static const char *const negatable[] = {"agent-forwarding", "port-forwarding", "pty",
		"touch-required", "user-rc", "verify-required", "x11-forwarding"};
	const size_t skip = strncasecmp(text, "no-", 3) == 0 ? 3 : 0;

	for (size_t i = 0; i < ARRAY_COUNT(negatable); i++)
		if (is_word(text + skip, bytes - skip, negatable[i]))
			return true;
	return is_word(text, bytes, "restrict") || is_word(text, bytes, "cert-authority");
}

static bool takes_value(const char *text, size_t bytes)
{
	static const char *const names[] = {"command", "environment", "expiry-time", "from",
		"permitlisten", "permitopen", "principals", "tunnel"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (is_word(text, bytes, names[i]))
			return true;
	return false;
}

/* Returns what follows the option, which may be empty, or NULL if sshd does not know it. Values are
 * not examined. */
static const char *skip_option(const char *text)
{
	const size_t bytes = strcspn(text, "=," BLANKS);

	if (*text == ',' || is_flag(text, bytes))
		return text + bytes;
	if (!takes_value(text, bytes) || !text_begins_with(text + bytes, "=\""))
		return NULL;
	for (text += bytes + 2; *text != '"'; text += text_begins_with(text, "\\\"") ? 2 : 1)
		if (*text == '\0')
			return NULL;
	return text + 1;
}

static const char *check_line(const char *line)
{
	const char *at = line + strspn(line, BLANKS);
	const char *rest = skip_option(at);

	if (rest == NULL) {
		const char *flaw = check_key(at);

		return flaw == no_key && strstr(at, " AAAA") != NULL
			       ? "has text before its key that is not an option of sshd"
			       : flaw;
	}
	while (rest != NULL && *rest == ',')
		rest = strspn(rest + 1, BLANKS) > 0 ? rest + 1 : skip_option(rest + 1);
	if (rest == NULL || strspn(rest, BLANKS) == 0)
		return "has an option that sshd does not accept";
	return check_key(rest + strspn(rest, BLANKS));
}

/* ---- quotes. Mail programs and word processors replace them with typographic ones. */

static const char *const quotes[] = {"\"", "'", "\u201c", "\u201d", "\u201e", "\u2018", "\u2019"};

static bool remove_opening_quote(char *line)
{
	const char *at = line + strspn(line, BLANKS);

	for (size_t i = 0; i < ARRAY_COUNT(quotes); i++) {
		if (text_begins_with(at, quotes[i])) {
			at += strlen(quotes[i]);
			memmove(line, at, strlen(at) + 1);
			return true;
		}
	}
	return false;
}

static bool remove_closing_quote(char *line)
{
	size_t bytes = strlen(line);

	while (bytes > 0 && strchr(BLANKS, line[bytes - 1]) != NULL)
		bytes--;
	for (size_t i = 0; i < ARRAY_COUNT(quotes); i++) {
		const size_t quote_bytes = strlen(quotes[i]);

		if (bytes >= quote_bytes &&
			text_begins_with(line + bytes - quote_bytes, quotes[i])) {
			line[bytes - quote_bytes] = '\0';
			return true;
		}
	}
	return false;
}

static bool is_bare_tag(const char *at)
{
	static const char name[] = "vars." SSH_KEY_VARIABLE;

	if (!text_begins_with(at, "{{"))
		return false;
	at += 2 + strspn(at + 2, BLANKS);
	if (!text_begins_with(at, name))
		return false;
	at += strlen(name);
	return at[strspn(at, BLANKS)] == '}';
}

static bool line_needs_quotes(const char *line)
{
	const bool is_command = text_begins_with(line, "sshkey ");
	char quote = '\0', previous = ' ';

	for (const char *at = line; *at != '\0' && *at != '\n'; at++) {
		if (quote == '\0' && is_bare_tag(at) &&
			(is_command || strchr("=:[,", previous) != NULL))
			return true;
		if (*at == quote)
			quote = '\0';
		else if (quote == '\0' && (*at == '"' || *at == '\''))
			quote = *at;
		if (strchr(BLANKS, *at) == NULL)
			previous = *at;
	}
	return false;
}

bool ssh_key_needs_quotes(const char *value, const char *template)
{
	if (strspn(value, "\"'") == 0 || strstr(value, BLOCK_BEGIN) != NULL)
		return false;
	for (const char *line = template; *line != '\0'; line += strcspn(line, "\n")) {
		line += strspn(line, BLANKS LINE_ENDS);
		if (line[0] != '#' && line_needs_quotes(line))
			return true;
	}
	return false;
}

/* ---- RFC 4716 */

static size_t line_end_bytes(const char *at)
{
	return text_begins_with(at, "\r\n") ? 2 : *at != '\0';
}

/* Reads the header at `at` with its continuation lines, and returns what follows it. A form field of
 * one line drops the line ends, so a header also ends with its closing quote before the key. */
static const char *read_header(const char *at, const char *end, struct strbuf *comment)
{
	const bool is_comment = strncasecmp(at, "Comment:", strlen("Comment:")) == 0;

	at = strchr(at, ':') + 1;
	for (at += strspn(at, BLANKS); at < end && strchr(LINE_ENDS, *at) == NULL; at++)
		if (*at == '\\' && strchr(LINE_ENDS, at[1]) != NULL)
			at += line_end_bytes(at + 1);
		else if (text_begins_with(at, "\"AAAA") || text_begins_with(at, "\" AAAA"))
			return at + 1;
		else if (is_comment && *at != '"')
			strbuf_add_char(comment, *at);
	return at;
}

/* The text between the markers as a line of authorized_keys. Heap. */
static char *line_of_block(const char *at, const char *end)
{
	struct strbuf comment = {0}, base64 = {0}, line = {0};
	const char *type = "ssh-unknown";

	while ((at += strspn(at, BLANKS LINE_ENDS)) < end) {
		size_t bytes = strcspn(at, ":" BLANKS LINE_ENDS);

		bytes = at + bytes < end ? bytes : (size_t)(end - at);
		if (at[bytes] == ':') {
			at = read_header(at, end, &comment);
		} else {
			strbuf_add_bytes(&base64, at, bytes);
			at += bytes;
		}
	}
	char *key = strbuf_take(&base64);

	(void)ssh_key_blob_check(key, strlen(key), &type);
	strbuf_printf(&line, "%s %s", type, key);
	if (comment.bytes > 0)
		strbuf_printf(&line, " %s", comment.text);
	free(key);
	free(comment.text);
	return strbuf_take(&line);
}

/* ---- the whole text */

struct reader {
	const char *at;
	unsigned line; /* of `at` */
	bool is_in_quotes;
};

/* The next line without its end, or the next block as one line. Heap. */
static char *read_line(struct reader *reader)
{
	const char *at = reader->at + (text_begins_with(reader->at, BOM) ? strlen(BOM) : 0);
	const char *end = at + strcspn(at, LINE_ENDS);
	const char *block = memmem(at, (size_t)(end - at), BLOCK_BEGIN, strlen(BLOCK_BEGIN));
	const char *block_end = block != NULL && at[strspn(at, BLANKS)] != '#'
					? strstr(block + strlen(BLOCK_BEGIN), BLOCK_END)
					: NULL;
	char *line;

	if (block_end != NULL) {
		line = line_of_block(block + strlen(BLOCK_BEGIN), block_end);
		end = block_end + strcspn(block_end, LINE_ENDS);
	} else {
		line = mem_strndup(at, (size_t)(end - at));
		if (remove_opening_quote(line) || reader->is_in_quotes)
			reader->is_in_quotes = !remove_closing_quote(line);
	}
	for (reader->at = end + line_end_bytes(end); at < reader->at; at++)
		reader->line += *at == '\n' || (*at == '\r' && at[1] != '\n');
	return line;
}

static bool has_line(const struct strbuf *text, const char *line)
{
	const size_t bytes = strlen(line);

	for (const char *at = text->text; at != NULL && *at != '\0'; at = strchr(at, '\n') + 1)
		if (strncmp(at, line, bytes) == 0 && at[bytes] == '\n')
			return true;
	return false;
}

char *ssh_key_convert(const char *text, struct ssh_key_summary *ret_summary)
{
	struct reader reader = {.at = text, .line = 1};
	struct ssh_key_summary summary = {0};
	struct strbuf out = {0};

	while (*reader.at != '\0') {
		const unsigned number = reader.line;
		char *line = read_line(&reader);
		const bool is_key = strchr("#", line[strspn(line, BLANKS)]) == NULL;
		const char *flaw = is_key ? check_line(line) : NULL;

		if (flaw != NULL && summary.flaw == NULL) {
			summary.flawed_line = number;
			summary.flaw = flaw;
		}
		/* Ignition rejects a configuration that has a key twice. */
		if (!is_key || !has_line(&out, line)) {
			summary.usable_count += is_key && flaw == NULL;
			strbuf_printf(&out, "%s\n", line);
		}
		free(line);
	}
	if (ret_summary != NULL)
		*ret_summary = summary;
	if (summary.usable_count == 0) {
		free(out.text);
		return mem_strdup(text);
	}
	if (reader.at[-1] != '\n')
		out.text[--out.bytes] = '\0';
	return strbuf_take(&out);
}

struct ssh_key_summary ssh_key_summarise(const char *text)
{
	struct ssh_key_summary summary;

	free(ssh_key_convert(text, &summary));
	return summary;
}
