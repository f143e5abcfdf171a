#include "ctl/image/named/signature.h"

#include "ctl/cli/directory.h"
#include "ctl/cli/text_file.h"
#include "ctl/image/download/checksum.h"
#include "ctl/image/media/temp_tree.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/host/process.h"
#include "proto/wording/event_text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#define KEY_BYTES_MAX    (4u << 20)
#define STATUS_BYTES_MAX (1u << 20)
#define KEY_BEGIN        "-----BEGIN PGP PUBLIC KEY BLOCK-----"
#define INLINE_BEGIN     "-----BEGIN PGP SIGNED MESSAGE-----"

#define FAIL(...) error_set(CTL_REFUSED, ret_error, SIGNATURE_ERROR_BYTES, __VA_ARGS__)

bool signature_is_inline(const struct signature_data *text)
{
	return strncmp(text->data, INLINE_BEGIN, strlen(INLINE_BEGIN)) == 0;
}

/* ---- the keyring */

/* gpgv reads no armour (RFC 9580 §6.2) in a keyring. The data follows the first empty line of a block,
 * and ends before the checksum or the last line. */
static bool append_armoured(char *text, struct strbuf *keyring)
{
	bool has_key = false;

	while ((text = strstr(text, KEY_BEGIN)) != NULL && (text = strstr(text, "\n\n")) != NULL) {
		size_t digits = strcspn(text, "=-"), bytes;
		uint8_t *data = mem_alloc(digits);

		has_key = sodium_base642bin(data, digits, text, digits, " \t\n", &bytes, NULL,
				  sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0;
		if (has_key)
			strbuf_add_bytes(keyring, data, bytes);
		free(data);
		if (!has_key)
			break;
	}
	return has_key;
}

static int append_key(const char *path, struct strbuf *keyring, char *ret_error)
{
	char *data, why[200];
	size_t bytes;
	int error = file_read(path, KEY_BYTES_MAX, &data, &bytes);
	bool is_key = true;

	if (error != 0)
		return FAIL("cannot read the key %.500s: %s", path, strerror(-error));
	/* The first byte of a public-key packet, in the old and the new format (RFC 9580 §4.2). */
	if (((uint8_t)data[0] & 0xfc) == 0x98 || (uint8_t)data[0] == 0xc6)
		strbuf_add_bytes(keyring, data, bytes);
	else if (text_file_decode(data, bytes, &data, &bytes, why, sizeof why) != 0)
		return FAIL("%.500s is not an OpenPGP public key: %s", path, why);
	else
		is_key = append_armoured(data, keyring);
	free(data);
	return is_key ? CTL_OK : FAIL("%.500s is not an OpenPGP public key", path);
}

static int write_file(const char *path, const char *data, size_t bytes, char *ret_error)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = fd < 0 ? -errno : file_write_all(fd, data, bytes);

	if (fd >= 0)
		close(fd);
	return error == 0 ? CTL_OK : FAIL("cannot write %s: %s", path, strerror(-error));
}

static int write_keyring(const char *path, const struct recipe_texts *keys, char *ret_error)
{
	struct strbuf keyring = {0};
	int result = CTL_OK;

	for (size_t i = 0; i < keys->count && result == CTL_OK; i++)
		result = append_key(keys->text[i], &keyring, ret_error);
	if (result == CTL_OK)
		result = write_file(path, keyring.text, keyring.bytes, ret_error);
	free(keyring.text);
	return result;
}

/* ---- the status lines of gpgv, which the file DETAILS of GnuPG describes */

/* In order of precedence. A file may have further signatures, by keys that are unknown or have expired. */
enum finding { BAD, GOOD, REVOKED, EXPIRED_KEY, EXPIRED_SIGNATURE, UNKNOWN_KEY, OTHER, UNSIGNED };

struct verdict {
	enum finding finding;
	struct signature_signer signer; /* `key` is the key's ID until VALIDSIG follows */
	bool is_confirmed;              /* by VALIDSIG */
};

static void read_status_line(char *line, struct verdict *verdict)
{
	static const struct {
		const char *word;
		enum finding finding;
	} words[] = {{"BADSIG", BAD}, {"ERROR", BAD}, {"GOODSIG", GOOD}, {"REVKEYSIG", REVOKED},
		{"EXPKEYSIG", EXPIRED_KEY}, {"EXPSIG", EXPIRED_SIGNATURE},
		{"NO_PUBKEY", UNKNOWN_KEY}, {"ERRSIG", OTHER}};
	const char *prefix = strsep(&line, " "), *word = strsep(&line, " ");

	if (line == NULL || strcmp(prefix, "[GNUPG:]") != 0)
		return;
	if (strcmp(word, "VALIDSIG") == 0 && verdict->finding == GOOD && !verdict->is_confirmed) {
		const char *last = strrchr(line, ' ');

		snprintf(verdict->signer.key, sizeof verdict->signer.key, "%s",
			last != NULL ? last + 1 : line);
		verdict->is_confirmed = true;
	}
	for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
		if (strcmp(word, words[i].word) != 0 || words[i].finding >= verdict->finding)
			continue;
		verdict->finding = words[i].finding;
		event_text_clean(
			strsep(&line, " "), verdict->signer.key, sizeof verdict->signer.key);
		event_text_clean(line != NULL ? line : "", verdict->signer.name,
			sizeof verdict->signer.name);
		return;
	}
}

/* The last line of what gpgv has printed for people. */
static void read_complaint(const struct temp_tree *tree, char *ret_text, size_t text_bytes)
{
	char *text, *line;
	size_t bytes;

	ret_text[0] = '\0';
	if (file_read(TEMP_PATH(tree, "messages"), STATUS_BYTES_MAX, &text, &bytes) != 0)
		return;
	while (bytes > 0 && text[bytes - 1] == '\n')
		text[--bytes] = '\0';
	line = strrchr(text, '\n');
	event_text_clean(line != NULL ? line + 1 : text, ret_text, text_bytes);
	free(text);
}

static int explain(const struct temp_tree *tree, const struct verdict *verdict,
	const struct recipe_texts *keys, char *ret_error)
{
	const struct signature_signer *signer = &verdict->signer;
	char complaint[200];

	switch (verdict->finding) {
	case BAD:
		return FAIL("the signature is wrong, so the file was changed after it was signed. "
			    "Try again later, or use another mirror");
	case REVOKED: return FAIL("the signing key %s (%s) was revoked", signer->key, signer->name);
	case EXPIRED_KEY:
		return FAIL(
			"the signing key %s (%s) has expired. Check this host's clock. Otherwise "
			"upgrade pxecluster, or install the publisher's current key in place of %.400s",
			signer->key, signer->name, keys->text[0]);
	case EXPIRED_SIGNATURE:
		return FAIL("the signature of %s has expired. Check this host's clock, or use a "
			    "current mirror",
			signer->name);
	case UNKNOWN_KEY:
		return FAIL("it is signed by the unknown key %s, which is not in %.400s. Upgrade "
			    "pxecluster if the publisher has a new key, or else use another mirror",
			signer->key, keys->text[0]);
	case GOOD:
	case OTHER:
	case UNSIGNED: break;
	}
	read_complaint(tree, complaint, sizeof complaint);
	return FAIL("it has no valid signature (%s)", complaint);
}

/* ---- gpgv */

/* Its exit code is not the result: it is 2 if only one of several keys is unknown. */
static int run_gpgv(const struct temp_tree *tree, bool is_detached, char *ret_error)
{
	char shipped[PATH_MAX];

	directory_find_shipped("lib/pxecluster/gpgv", shipped);
	const char *gpgv = access(shipped, X_OK) == 0 ? shipped : "gpgv";
	const char *text = TEMP_PATH(tree, "text"), *keyring = TEMP_PATH(tree, "keyring.gpg");
	const char *const detached_words[] = {gpgv, "--homedir", tree->path, "--keyring", keyring,
		"--status-fd", "1", TEMP_PATH(tree, "signature"), text, NULL};
	const char *const inline_words[] = {gpgv, "--homedir", tree->path, "--keyring", keyring,
		"--status-fd", "1", "--output", TEMP_PATH(tree, "signed"), text, NULL};
	int status = open(TEMP_PATH(tree, "status"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	int messages = open(TEMP_PATH(tree, "messages"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	pid_t pid = 0;
	int code = status < 0 || messages < 0
			   ? -EIO
			   : process_start(is_detached ? detached_words : inline_words, NULL,
				     PROCESS_NULL, status, messages, &pid);

	if (code == 0)
		code = process_wait(pid);
	if (status >= 0)
		close(status);
	if (messages >= 0)
		close(messages);
	if (code == -ENOENT)
		return FAIL("its signature cannot be verified without gpgv; install that program");
	if (code < 0)
		return FAIL("cannot run gpgv: %s", strerror(-code));
	return code <= 2 ? CTL_OK : FAIL("gpgv ended with the exit code %d", code);
}

static int read_verdict(const struct temp_tree *tree, const struct recipe_texts *keys,
	struct signature_signer *ret_signer, char *ret_error)
{
	struct verdict verdict = {.finding = UNSIGNED};
	char *status, *rest;
	size_t bytes;
	int error = file_read(TEMP_PATH(tree, "status"), STATUS_BYTES_MAX, &status, &bytes);

	if (error != 0)
		return FAIL("cannot read the result of gpgv: %s", strerror(-error));
	rest = status;
	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
		read_status_line(line, &verdict);
	free(status);
	if (verdict.finding != GOOD || !verdict.is_confirmed)
		return explain(tree, &verdict, keys, ret_error);
	*ret_signer = verdict.signer;
	return CTL_OK;
}

static int keep_signed_part(
	const struct temp_tree *tree, struct signature_data *text, char *ret_error)
{
	struct signature_data part;
	int error = file_read(
		TEMP_PATH(tree, "signed"), CHECKSUM_LIST_BYTES_MAX, &part.data, &part.bytes);

	if (error != 0)
		return FAIL("cannot read the signed text from gpgv: %s", strerror(-error));
	free(text->data);
	*text = part;
	return CTL_OK;
}

int signature_verify(const struct ctl *ctl, const struct recipe_texts *keys,
	struct signature_data *text, const struct signature_data *detached,
	struct signature_signer *ret_signer, char ret_error[SIGNATURE_ERROR_BYTES])
{
	const bool is_detached = detached->data != NULL;
	struct temp_tree tree;

	if (temp_tree_open(ctl, &tree) != CTL_OK)
		return FAIL("its signature cannot be verified without a temporary directory");
	int result = write_keyring(TEMP_PATH(&tree, "keyring.gpg"), keys, ret_error);

	if (result == CTL_OK)
		result = write_file(TEMP_PATH(&tree, "text"), text->data, text->bytes, ret_error);
	if (result == CTL_OK && is_detached)
		result = write_file(
			TEMP_PATH(&tree, "signature"), detached->data, detached->bytes, ret_error);
	if (result == CTL_OK)
		result = run_gpgv(&tree, is_detached, ret_error);
	if (result == CTL_OK)
		result = read_verdict(&tree, keys, ret_signer, ret_error);
	if (result == CTL_OK && !is_detached)
		result = keep_signed_part(&tree, text, ret_error);
	temp_tree_close(&tree);
	return result;
}
