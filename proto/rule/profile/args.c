#include "proto/rule/profile/args.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define ARGS_WORD_MAX 40 /* bytes of a word that is quoted in an error */

static const char *const program_names[] = {[ARGS_IPXE] = "iPXE",
	[ARGS_GRUB] = "GRUB",
	[ARGS_PXELINUX] = "PXELINUX",
	[ARGS_UBOOT] = "U-Boot"};

/* GRUB puts a backslash before each of these (grub-core/lib/cmdline.c); U-Boot reads them as its
 * shell's (cli_simple.c). */
static const struct {
	enum args_program program;
	char character;
	const char *name;
} refused[] = {
	{ARGS_GRUB, '\\', "a backslash"},
	{ARGS_GRUB, '\'', "a single quote"},
	{ARGS_UBOOT, '$', "a dollar sign"},
	{ARGS_UBOOT, '\\', "a backslash"},
	{ARGS_UBOOT, '\'', "a single quote"},
};

static bool refuse(enum args_program program, const char *what, char *ret_error, size_t error_bytes)
{
	return error_set(false, ret_error, error_bytes,
		"kernel arguments contain %s, which %s cannot pass on", what,
		program_names[program]);
}

/* iPXE ends a command at a word ";", "&&" or "||", and at one that begins with '#'. */
static bool ends_command(const char *word, size_t bytes)
{
	return word[0] == '#' || (bytes == 1 && word[0] == ';') ||
	       (bytes == 2 && (memcmp(word, "&&", 2) == 0 || memcmp(word, "||", 2) == 0));
}

static bool check_words(const char *args, char *ret_error, size_t error_bytes)
{
	char quoted[ARGS_WORD_MAX + 3];

	for (const char *word = args + strspn(args, " "); *word != '\0';) {
		size_t bytes = strcspn(word, " ");
		if (ends_command(word, bytes)) {
			snprintf(quoted, sizeof quoted, "'%.*s'",
				(int)(bytes < ARGS_WORD_MAX ? bytes : ARGS_WORD_MAX), word);
			return refuse(ARGS_IPXE, quoted, ret_error, error_bytes);
		}
		word += bytes;
		word += strspn(word, " ");
	}
	return true;
}

bool args_check(enum args_program program, const char *args, char *ret_error, size_t error_bytes)
{
	size_t quotes = 0;

	assert(args != NULL && ret_error != NULL && error_bytes > 0);
	if (program == ARGS_IPXE)
		return check_words(args, ret_error, error_bytes);
	for (const char *c = args; *c != '\0'; c++) {
		quotes += *c == '"';
		for (size_t i = 0; i < ARRAY_COUNT(refused); i++)
			if (refused[i].program == program && refused[i].character == *c)
				return refuse(program, refused[i].name, ret_error, error_bytes);
	}
	if (program == ARGS_GRUB && quotes % 2 != 0)
		return error_set(false, ret_error, error_bytes,
			"a double quote in the kernel arguments is not closed");
	return true;
}

enum args_program args_program_of(Pxe__Chain chain)
{
	return chain == PXE__CHAIN__CHAIN_GRUB || chain == PXE__CHAIN__CHAIN_SHIM ? ARGS_GRUB
	       : chain == PXE__CHAIN__CHAIN_PXELINUX                              ? ARGS_PXELINUX
										  : ARGS_IPXE;
}
