#include "proto/rule/variable/first_boot.h"

#include "proto/diag/codes/variable.h"
#include "proto/rule/variable/shell_syntax.h"

#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define BLANKS        " \t\r\n"
#define LINE_BYTES    256
#define PATTERNS(...) ((const char *const[]){__VA_ARGS__, NULL})

static bool matches(const char *text, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
		if (fnmatch(*patterns, text, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + strspn(line, BLANKS);
}

static bool has_command(const char *script)
{
	while (*script == '#')
		script = next_line(script);
	return *script != '\0';
}

/* Judges a script of one line by the file that it starts. Overwrites `line`. */
static const char *command_flaw(char *line)
{
	if (matches(line, PATTERNS("$(cat *)", "\"$(cat *)\"", "`cat *`", "$(<*)", "< *")))
		return "reads a file that the installed system will not have";
	char *rest;
	const char *word = strtok_r(line, BLANKS ";", &rest);

	while (word != NULL && matches(word, PATTERNS("sudo", "sh", "bash", "/bin/sh", "/bin/bash",
						     "python3", "source", ".")))
		word = strtok_r(NULL, BLANKS ";", &rest);
	if (word == NULL)
		return NULL;
	if (matches(word, PATTERNS("http://*", "https://*")))
		return "is a URL, which the installed system does not download";
	if (matches(word, PATTERNS("*[=>(|]*", "/bin/*", "/sbin/*", "/usr/*", "/opt/*", "/snap/*")))
		return NULL;
	if (word[0] == '/')
		return "names a file, which is not copied to the installed system. If the system has "
		       "that file, put exec before its name";
	if (matches(word, PATTERNS("*/*", "[@<]*", "*.sh", "*.bash", "*.py", "*.pl", "*.ps1",
				  "*.txt", "*.yml", "*.yaml")))
		return "names a file that the installed system will not have";
	return NULL;
}

/* Returns "sh" or "bash" for the first line of a script, or NULL for another interpreter. */
static const char *shell_of(const char *line)
{
	char program[64] = "", argument[64] = "";

	if (sscanf(line, "#!%63s %63s", program, argument) < 1)
		return "sh";
	const char *name = strcmp(basename(program), "env") == 0 ? argument : basename(program);

	return strcmp(name, "sh") == 0 ? "sh" : strcmp(name, "bash") == 0 ? "bash" : NULL;
}

static bool syntax_flaw(const char *value, const char *shell, struct diag *ret_flaw)
{
	const char *script = first_boot_start(value);
	const bool is_bash = strcmp(shell, "bash") == 0;
	unsigned line = shell_syntax_error_line(script, is_bash ? SHELL_BASH : SHELL_POSIX);

	if (line == 0)
		return false;
	for (; value < script; value++)
		line += *value == '\n';
	if (!is_bash && shell_syntax_error_line(script, SHELL_BASH) == 0)
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid__interpreter),
			"is run by sh, but line %u has syntax that needs bash", line);
	return diag_fail(true, ret_flaw, CODE(first_boot_invalid__syntax, shell),
		"has a syntax error for %s near line %u", shell, line);
}

const char *first_boot_start(const char *value)
{
	static const char mark[] = "\xef\xbb\xbf";

	if (strncmp(value, mark, strlen(mark)) == 0)
		value += strlen(mark);
	return value + strspn(value, BLANKS);
}

bool first_boot_flaw(const char *value, struct diag *ret_flaw)
{
	const char *script = first_boot_start(value);
	char line[LINE_BYTES];

	if (value[0] == '\0')
		return false;
	snprintf(line, sizeof line, "%.*s", (int)strcspn(script, "\r\n"), script);
	if (matches(line, PATTERNS("#cloud-config*", "# cloud-config", "#include", "## template:*",
				  "content-type:*", "mime-version:*", "runcmd:*", "packages:*",
				  "write_files:*")))
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid__cloud_init),
			"is data for cloud-init, but would be run as a shell script");
	if (matches(line, PATTERNS("---*", "- *", "{\"*", "variant:*", "<[?]xml*", "%post*",
				  "@echo *", "#ps1*", "ssh-* AAAA*")))
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid),
			"is not a shell script, and has no #! line that names an interpreter");
	if (!has_command(script))
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid),
			"has no command, perhaps because its line breaks were lost");
	if (strncmp(line, "#!", 2) == 0 && line[2 + strspn(line + 2, BLANKS)] != '/')
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid__interpreter),
			"has a #! line without an absolute path");
	const char *shell = shell_of(line);
	const char *flaw = *next_line(script) == '\0' ? command_flaw(line) : NULL;

	if (flaw != NULL)
		return diag_fail(true, ret_flaw, CODE(first_boot_invalid), "%s", flaw);
	return shell != NULL && syntax_flaw(value, shell, ret_flaw);
}
