#include "ctl/backup/passphrase.h"

#include "ctl/cli/hidden_line.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PASSPHRASE_VARIABLE "PXECTL_PASSPHRASE"

int passphrase_begin(
	const struct ctl *ctl, const struct invocation *in, struct passphrase *ret_passphrase)
{
	*ret_passphrase =
		(struct passphrase){.ctl = ctl, .file = command_text(in, "passphrase-file")};
	return sodium_init() >= 0 ? CTL_OK : ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
}

void passphrase_end(struct passphrase *passphrase)
{
	sodium_memzero(passphrase, sizeof *passphrase);
}

/* ---- where it comes from */

/* The first line of a text. */
static int take_line(struct passphrase *passphrase, const char *text, const char *whence)
{
	size_t bytes = strcspn(text, "\r\n");

	if (bytes == 0)
		return ctl_fail(passphrase->ctl, CTL_USAGE, "%s: the passphrase is empty", whence);
	if (bytes >= sizeof passphrase->text) {
		return ctl_fail(passphrase->ctl, CTL_USAGE,
			"%s: the passphrase is longer than %zu bytes", whence,
			sizeof passphrase->text - 1);
	}
	memcpy(passphrase->text, text, bytes);
	passphrase->text[bytes] = '\0';
	passphrase->has_text = true;
	return CTL_OK;
}

static int take_file(struct passphrase *passphrase)
{
	char *text;
	int result = hidden_file(passphrase->ctl, passphrase->file, &text);

	if (result != CTL_OK)
		return result;
	result = take_line(passphrase, text, passphrase->file);
	sodium_memzero(text, strlen(text));
	free(text);
	return result;
}

static int ask_terminal(struct passphrase *passphrase, bool is_new)
{
	char line[PASSPHRASE_BYTES + 1] = "", again[PASSPHRASE_BYTES + 1] = "";
	FILE *terminal = fopen("/dev/tty", "r+e");
	int result;

	if (terminal == NULL) {
		return ctl_fail(passphrase->ctl, CTL_USAGE,
			"the backup needs a passphrase, but there is no terminal to prompt on: "
			"give --passphrase-file FILE, or set " PASSPHRASE_VARIABLE);
	}
	hidden_line(terminal, is_new ? "New passphrase of the backup" : "Passphrase of the backup",
		line, sizeof line);
	if (is_new)
		hidden_line(terminal, "Repeat the passphrase", again, sizeof again);
	result = is_new && strcmp(line, again) != 0
			 ? ctl_fail(passphrase->ctl, CTL_USAGE, "the passphrases do not match")
			 : take_line(passphrase, line, "terminal");
	sodium_memzero(line, sizeof line);
	sodium_memzero(again, sizeof again);
	fclose(terminal);
	return result;
}

static int get(struct passphrase *passphrase, bool is_new)
{
	const char *variable = getenv(PASSPHRASE_VARIABLE);

	if (passphrase->has_text)
		return CTL_OK;
	if (passphrase->file != NULL)
		return take_file(passphrase);
	return variable != NULL ? take_line(passphrase, variable, PASSPHRASE_VARIABLE)
				: ask_terminal(passphrase, is_new);
}

bool passphrase_is_given(const struct passphrase *passphrase)
{
	return passphrase->has_text || passphrase->file != NULL ||
	       getenv(PASSPHRASE_VARIABLE) != NULL;
}

/* ---- keys */

static bool same_salt(const struct seal_salt *a, const struct seal_salt *b)
{
	return a->passes == b->passes && a->memory_kib == b->memory_kib &&
	       memcmp(a->salt, b->salt, sizeof a->salt) == 0;
}

static int make_key(struct passphrase *passphrase, const struct seal_salt *salt,
	const struct seal_key **ret_key)
{
	struct seal_key *key;
	int result;

	if (passphrase->key_count == PASSPHRASE_KEYS_MAX)
		passphrase->key_count--;
	key = &passphrase->key[passphrase->key_count];
	result = seal_key_make(passphrase->text, salt, key);
	if (result != 0) {
		return ctl_fail(passphrase->ctl, result == -ENOMEM ? CTL_REFUSED : CTL_USAGE,
			result == -ENOMEM
				? "not enough memory to derive a key from the passphrase: that "
				  "requires %u MiB"
				: "the backup is not usable: its header is "
				  "corrupt",
			(unsigned)(salt->memory_kib / 1024));
	}
	passphrase->key_count++;
	*ret_key = key;
	return CTL_OK;
}

/* The key of the passphrase with this salt; it is the passphrase's. An exit code, told unless
 * CTL_OK. */
static int passphrase_key(struct passphrase *passphrase, const struct seal_salt *salt,
	const struct seal_key **ret_key)
{
	int result;

	for (size_t i = 0; i < passphrase->key_count; i++) {
		if (same_salt(&passphrase->key[i].of, salt)) {
			*ret_key = &passphrase->key[i];
			return CTL_OK;
		}
	}
	result = get(passphrase, false);
	return result == CTL_OK ? make_key(passphrase, salt, ret_key) : result;
}

int passphrase_new_key(struct passphrase *passphrase, const struct seal_key **ret_key)
{
	struct seal_salt salt;
	int result = get(passphrase, true);

	seal_salt_new(&salt);
	return result == CTL_OK ? make_key(passphrase, &salt, ret_key) : result;
}

/* ---- files */

static int unlock(struct passphrase *passphrase, const char *name, const struct seal_salt *salt,
	struct seal_reader *reader, const struct seal_key **ret_key)
{
	int result = passphrase_key(passphrase, salt, ret_key);

	if (result != CTL_OK)
		return result;
	result = seal_reader_unlock(reader, *ret_key);
	if (result == -EKEYREJECTED) {
		return ctl_fail(passphrase->ctl, CTL_NOT_ALLOWED,
			"%s is encrypted with a different passphrase", name);
	}
	return result == 0 ? CTL_OK
			   : ctl_fail(passphrase->ctl, CTL_USAGE,
				     "%s is not a usable backup: it is corrupt", name);
}

int passphrase_open(struct passphrase *passphrase, int fd, const char *name,
	struct seal_reader **ret_reader, const struct seal_key **ret_key)
{
	const struct seal_key *key = NULL;
	struct seal_reader *reader;
	struct seal_salt salt;
	bool is_sealed;
	int result = seal_reader_open(fd, &reader, &salt, &is_sealed);

	if (result != 0) {
		return ctl_fail(passphrase->ctl, result == -EBADMSG ? CTL_USAGE : CTL_REFUSED,
			"cannot read %s: %s", name,
			result == -EBADMSG ? "it is truncated" : strerror(-result));
	}
	result = is_sealed ? unlock(passphrase, name, &salt, reader, &key) : CTL_OK;
	if (result != CTL_OK) {
		seal_reader_close(reader);
		return result;
	}
	if (ret_key != NULL)
		*ret_key = key;
	*ret_reader = reader;
	return CTL_OK;
}
