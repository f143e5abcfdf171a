#include "proto/rule/profile/answer_report.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/report_status.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_CHARS      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define PRESEED_COMMAND "_command string "
#define QUOTING         " \t\"'\\"

/* What the commands of one file do. */
struct scan {
	Pxe__Template *const *templates;
	size_t template_count;
	char variable[64]; /* the shell variable that holds the URL; "": none */
	bool has_hook;     /* cloud-init or the installer requests the next "url" itself */
	bool mentions_url, requests_url, passes_url, has_success, runs_script, names_script;
};

static bool is_name_char(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

/* The text with one shell command on each line, and without comment lines. Heap. */
static char *split_commands(const char *answers)
{
	struct strbuf out = {0};

	for (const char *line = answers; *line != '\0'; line += strcspn(line, "\n")) {
		line += strspn(line, " \t\r\n");
		size_t bytes = *line == '#' ? 0 : strcspn(line, "\r\n");
		bool continues = bytes > 0 && line[bytes - 1] == '\\';
		strbuf_add_bytes(&out, line, bytes - continues);
		strbuf_add_char(&out, continues ? ' ' : '\n');
	}
	char *text = strbuf_take(&out);

	for (char *at = text; *at != '\0'; at++)
		if (*at == ';' || strncmp(at, "&&", 2) == 0 || strncmp(at, "| ", 2) == 0)
			*at = '\n';
	return text;
}

/* ---- the status */

/* `after` follows the word "status". A value that is computed may be a success, unless it is only
 * assigned to a shell variable or is an exit status. */
static bool is_success(const char *after, bool begins_command)
{
	const char *separator = after + strspn(after, QUOTING), *value;
	char word[16];

	if (*separator != '=' && *separator != ':')
		return false;
	value = separator + 1 + strspn(separator + 1, QUOTING);
	if (!isalpha((unsigned char)*value))
		return !begins_command && !isdigit((unsigned char)*value) &&
		       strncmp(value, "$?", 2) != 0;
	snprintf(word, sizeof word, "%.*s", (int)strspn(value, NAME_CHARS), value);
	if (report_status_of(word) == REPORT_FAILED)
		return false;
	/* In {"status": result} and dict(status=result), the word is a variable. */
	return report_status_of(word) == REPORT_OK || strspn(value + strlen(word), ",)}") > 0;
}

/* A message for a log or a file, unless it is the text of a script that reports. */
static bool only_prints(const char *command)
{
	static const char *const printers[] = {"echo ", "printf ", "logger "};
	static const char *const signs[] = {
		"wget", "curl", "urlopen", "phone", "?status", "&status"};

	command += strspn(command, "-" QUOTING); /* an item of a YAML list */
	return text_begins_with_any(command, printers, ARRAY_COUNT(printers)) &&
	       !text_contains_any(command, signs, ARRAY_COUNT(signs));
}

static bool has_success(const char *command)
{
	if (strstr(command, "report ok") != NULL) /* the function of install.sh */
		return true;
	if (only_prints(command))
		return false;
	for (const char *at = command; (at = strstr(at, "status")) != NULL; at++)
		if ((at == command || !is_name_char(at[-1])) &&
			is_success(at + strlen("status"), at == command))
			return true;
	return false;
}

/* ---- the URL */

/* cloud-init's own key "phone_home:" does not count: it may name any server. */
static bool has_url(const char *command)
{
	static const char *const signs[] = {"phone_home}}", "phone_home }}", "phone_home|",
		"phone_home%>", "phone_home %>", "/phone-home/"};

	return text_contains_any(command, signs, ARRAY_COUNT(signs));
}

static bool uses_variable(const char *command, const char *name)
{
	for (const char *at = command; name[0] != '\0' && (at = strchr(at, '$')) != NULL; at++) {
		const char *used = at + (at[1] == '{' ? 2 : 1);
		if (strncmp(used, name, strlen(name)) == 0 && !is_name_char(used[strlen(name)]))
			return true;
	}
	return false;
}

/* Does a whole query or body come from a file or a variable? */
static bool has_hidden_content(const char *command)
{
	static const char *const leads[] = {"?", " -d", "--data", "--data-binary", "--data-raw",
		"--data-urlencode", "--json", "--post-data"};
	static const char *const signs[] = {
		"--post-file", "--body-file", "--upload-file", "phone_home}}$", "phone_home}}{{"};

	if (strstr(command, "curl") != NULL && strstr(command, " -T") != NULL)
		return true;
	for (size_t i = 0; i < ARRAY_COUNT(leads); i++) {
		for (const char *at = command; (at = strstr(at, leads[i])) != NULL; at++) {
			const char *value = at + strlen(leads[i]);
			value += strspn(value, "=" QUOTING);
			if (strspn(value, "$@`") > 0 || strncmp(value, "{{vars.", 7) == 0)
				return true;
		}
	}
	return text_contains_any(command, signs, ARRAY_COUNT(signs));
}

static bool is_request(const struct scan *scan, const char *command)
{
	static const char *const clients[] = {"wget", "curl", "urlopen"};
	static const char *const keys[] = {"url:", "url =", "endpoint:"};

	if (has_hidden_content(command) || strstr(command, "phone_home|url") != NULL)
		return false;
	return text_contains_any(command, clients, ARRAY_COUNT(clients)) ||
	       (scan->has_hook && text_contains_any(command, keys, ARRAY_COUNT(keys)));
}

/* Can another program find the report URL in its environment, or build it from the base URL? */
static bool shares_url(const struct scan *scan, const char *command)
{
	const char *base = strstr(command, "{{base_url}}");

	if (base != NULL && base[strlen("{{base_url}}")] != '/')
		return true;
	return scan->variable[0] != '\0' && strncmp(command, "export ", strlen("export ")) == 0 &&
	       strstr(command, scan->variable) != NULL;
}

static void scan_url(struct scan *scan, const char *command)
{
	size_t name_bytes = strspn(command, NAME_CHARS);

	scan->passes_url |= shares_url(scan, command);
	if (!has_url(command) && !uses_variable(command, scan->variable))
		return;
	scan->mentions_url = true;
	if (is_request(scan, command))
		scan->requests_url = true;
	else if (scan->variable[0] == '\0' && name_bytes > 0 && command[name_bytes] == '=' &&
		 command[strcspn(command, " ")] == '\0')
		snprintf(scan->variable, sizeof scan->variable, "%.*s", (int)name_bytes, command);
	else
		scan->passes_url = true;
}

/* A script is fetched by its URL, or by a name that is relative to the answer file. Except in
 * preseed/run, such a name may also be that of an unrelated file. */
static void scan_scripts(struct scan *scan, const char *command)
{
	bool is_url = strstr(command, "/t/") != NULL;
	char word[128];

	scan->runs_script |= strstr(command, "}}/install.sh") != NULL;
	for (size_t i = 0; i < scan->template_count; i++) {
		if (strstr(command, scan->templates[i]->name) == NULL ||
			!text_ends_with(scan->templates[i]->name, ".sh"))
			continue;
		snprintf(word, sizeof word, "%c%s", is_url ? '/' : ' ', scan->templates[i]->name);
		if (strstr(command, word) == NULL)
			continue;
		scan->names_script = true;
		scan->runs_script |= is_url || strstr(command, "preseed/run") != NULL;
	}
}

enum answer_report answer_report_of(
	const char *answers, Pxe__Template *const *templates, size_t template_count)
{
	static const char *const hooks[] = {"phone_home:", "webhook"};
	struct scan scan = {.templates = templates, .template_count = template_count};
	char *commands = split_commands(answers), *rest = NULL;

	for (char *command = strtok_r(commands, "\n", &rest); command != NULL;
		command = strtok_r(NULL, "\n", &rest)) {
		const char *key = strstr(command, PRESEED_COMMAND);
		if (key != NULL)
			command += (size_t)(key - command) + strlen(PRESEED_COMMAND);
		command += strspn(command, " \t&");
		scan.has_hook |= text_contains_any(command, hooks, ARRAY_COUNT(hooks));
		scan.has_success |= has_success(command);
		scan_url(&scan, command);
		scan_scripts(&scan, command);
	}
	free(commands);
	if (scan.runs_script || (scan.has_success && (scan.mentions_url || scan.names_script)))
		return ANSWER_RESULT;
	if (scan.requests_url && !scan.passes_url)
		return ANSWER_BARE;
	return scan.mentions_url || scan.names_script ? ANSWER_UNCLEAR : ANSWER_SILENT;
}

/* ---- whole profiles */

/* A recipe's scripts and their URL file do nothing unless an answer file fetches them. */
static const Pxe__Template *find(const Pxe__Profile *profile, enum answer_report report)
{
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *template = profile->templates[i];
		if ((text_ends_with(template->name, ".sh") &&
			    strstr(profile->args, template->name) == NULL) ||
			strcmp(template->name, "phone-home.url") == 0)
			continue;
		if (answer_report_of(template->text, profile->templates, profile->n_templates) ==
			report)
			return template;
	}
	return NULL;
}

bool answer_report_has_result(const Pxe__Profile *profile)
{
	return find(profile, ANSWER_RESULT) != NULL;
}

const Pxe__Template *answer_report_find_bare(const Pxe__Profile *profile)
{
	/* The agent reports for a disk image, and so may a program that gets the URL as an argument. */
	if (profile->ends != PXE__ENDS__ENDS_REPORT || profile->disk_image[0] != '\0' ||
		has_url(profile->args) || answer_report_has_result(profile) ||
		find(profile, ANSWER_UNCLEAR) != NULL)
		return NULL;
	return find(profile, ANSWER_BARE);
}
