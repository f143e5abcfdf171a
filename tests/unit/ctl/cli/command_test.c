/* The command line: what is taken, what is refused, what is suggested; and the table itself. */
#include "ctl/commands.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ARGS_MAX 24

struct line {
	struct ctl ctl;
	struct invocation in;
	int result;
	char *told, *help;
	size_t told_bytes, help_bytes;
	char *argv[ARGS_MAX];
	char text[512];
};

/* Parse a line; words are separated by blanks. */
static void parse(struct line *line, const char *text)
{
	char *save = NULL;
	int argc = 0;

	memset(line, 0, sizeof *line);
	line->ctl.directory = "/etc/pxecluster";
	line->ctl.err = open_memstream(&line->told, &line->told_bytes);
	line->ctl.out = open_memstream(&line->help, &line->help_bytes);
	strcpy(line->text, text);
	for (char *word = strtok_r(line->text, " ", &save); word != NULL;
		word = strtok_r(NULL, " ", &save))
		line->argv[argc++] = word;
	line->result = command_parse(&line->ctl, commands_table(), argc, line->argv, &line->in);
	if (line->result == CTL_OK && line->in.help)
		command_help(line->ctl.out, commands_table(), line->in.args[0], line->in.command);
	fclose(line->ctl.err);
	fclose(line->ctl.out);
}

static void done(struct line *line)
{
	free(line->told);
	free(line->help);
}

static void test_words_options_and_globals_in_any_order(void **state)
{
	(void)state;
	static const char *const lines[] = {
		"pxectl host add n07 --mac 52:54:00:00:00:07 --mac 52:54:00:00:00:08 -o json "
		"--ip=10.0.0.7",
		"pxectl -o json host add --mac 52:54:00:00:00:07 n07 --ip 10.0.0.7 "
		"--mac=52:54:00:00:00:08",
		"pxectl --output=json host --dir /x add n07 --mac 52:54:00:00:00:07 --ip 10.0.0.7 "
		"--mac 52:54:00:00:00:08",
		"pxectl -ojson host add --ip 10.0.0.7 --mac 52:54:00:00:00:07 --mac "
		"52:54:00:00:00:08 -- n07"};
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		struct line line;
		size_t iterator = 0;
		parse(&line, lines[i]);
		assert_int_equal(line.result, CTL_OK);
		assert_string_equal(line.in.command->noun, "host");
		assert_string_equal(line.in.command->verb, "add");
		assert_int_equal(line.in.arg_count, 1);
		assert_string_equal(line.in.args[0], "n07");
		assert_string_equal(command_text(&line.in, "ip"), "10.0.0.7");
		assert_string_equal(command_next(&line.in, "mac", &iterator), "52:54:00:00:00:07");
		assert_string_equal(command_next(&line.in, "mac", &iterator), "52:54:00:00:00:08");
		assert_null(command_next(&line.in, "mac", &iterator));
		assert_null(command_text(&line.in, "uuid"));
		assert_int_equal(line.ctl.format, CTL_JSON);
		done(&line);
	}
}

static void test_synonyms_and_two_word_verbs(void **state)
{
	(void)state;
	static const struct {
		const char *text, *noun, *verb;
	} cases[] = {{"pxectl host ls", "host", "list"}, {"pxectl host rm n07", "host", "remove"},
		{"pxectl host get", "host", "list"}, {"pxectl host get n07", "host", "show"},
		{"pxectl cluster token create --for pxe2", "cluster", "token create"},
		{"pxectl status", "status", NULL}};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct line line;
		parse(&line, cases[i].text);
		assert_int_equal(line.result, CTL_OK);
		assert_string_equal(line.in.command->noun, cases[i].noun);
		if (cases[i].verb != NULL)
			assert_string_equal(line.in.command->verb, cases[i].verb);
		done(&line);
	}
}

static void test_what_is_wrong_is_told_with_a_suggestion(void **state)
{
	(void)state;
	static const struct {
		const char *text, *told;
	} cases[] = {
		{"pxectl host lsit",
			"unknown command 'host lsit'; did you mean 'pxectl host list'?"},
		{"pxectl host remane a b", "did you mean 'pxectl host rename'?"},
		{"pxectl hots list", "did you mean 'pxectl host'?"},
		{"pxectl frobnicate", "see: pxectl help"},
		{"pxectl host add n07 --maac x", "unknown option '--maac'; did you mean '--mac'?"},
		{"pxectl host add n07 -x", "unknown option '-x'"},
		{"pxectl host add", "usage: pxectl host add NAME"},
		{"pxectl host show a b", "unexpected argument 'b'; usage: pxectl host show NAME"},
		{"pxectl host add n07 --mac", "--mac needs a value: --mac MAC"},
		{"pxectl status --quiet=yes", "--quiet takes no value"},
		{"pxectl host add n07 --hostname a --hostname b", "--hostname is given twice"},
		{"pxectl status -o xml", "-o 'xml': write table, wide, json or name"},
		{"pxectl status --timeout soon", "--timeout 'soon'"},
		{"pxectl cluster tokn create", "did you mean"},
		{"pxectl host add n07 --name n08", "unknown option '--name'; see: pxectl host add"},
		{"pxectl help hots", "did you mean 'pxectl host'?"},
		{"pxectl verson", "did you mean 'pxectl version'?"},
		{"pxectl gruop list", "did you mean 'pxectl group'?"},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct line line;
		parse(&line, cases[i].text);
		assert_int_equal(line.result, CTL_USAGE);
		if (strstr(line.told, cases[i].told) == NULL) {
			fail_msg("'%s': expected '%s' in '%s'", cases[i].text, cases[i].told,
				line.told);
		}
		done(&line);
	}
}

static void test_nothing_destructive_is_suggested(void **state)
{
	(void)state;
	static const char *const lines[] = {"pxectl group rename a b", "pxectl profile rename a b",
		"pxectl image rename a b", "pxectl node rename a b", "pxectl host move a b",
		"pxectl host remov a", "pxectl key renew a", "pxectl key remove a",
		"pxectl lease reserve a", "pxectl lease renew a", "pxectl image cp a b",
		"pxectl cluster restore", "pxectl cluster update", "pxectl backup rest a",
		"pxectl host remove a --for", "pxectl apply --print", "pxectl host add a --yet",
		"pxectl boot once a b --power", "pxectl host power login a --remote"};
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		struct line line;
		parse(&line, lines[i]);
		assert_int_equal(line.result, CTL_USAGE);
		if (strstr(line.told, "did you mean") != NULL || strstr(line.told, "help") == NULL)
			fail_msg("'%s': %s", lines[i], line.told);
		done(&line);
	}
}

static void test_help_of_everything_a_noun_and_a_command(void **state)
{
	(void)state;
	static const struct {
		const char *text, *shown;
	} cases[] = {{"pxectl", "usage: pxectl COMMAND"}, {"pxectl help", "\n  subnet, pool  "},
		{"pxectl --help", "\n  boot, rollout  "}, {"pxectl help host", "host add NAME"},
		{"pxectl help options", "-o, --output FORMAT"},
		{"pxectl help status", "usage: pxectl status\n"},
		{"pxectl help cluster set", "option.NAME=VALUE"}, {"pxectl host", "host add NAME"},
		{"pxectl host help", "host add NAME"}, {"pxectl host add --help", "--mac MAC ..."},
		{"pxectl help host add", "example:"},
		{"pxectl cluster token create -h", "--witness"}};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct line line;
		parse(&line, cases[i].text);
		assert_int_equal(line.result, CTL_OK);
		if (strstr(line.help, cases[i].shown) == NULL) {
			fail_msg("'%s': expected '%s' in '%s'", cases[i].text, cases[i].shown,
				line.help);
		}
		done(&line);
	}
}

/* How many lines a text has; none is wider than a terminal. */
static size_t lines_of(const char *text)
{
	size_t count = 0;

	for (size_t length; *text != '\0'; text += length + 1, count++) {
		length = strcspn(text, "\n");
		if (length > 80)
			fail_msg("wider than 80 columns: %.*s", (int)length, text);
	}
	return count;
}

static void test_the_first_help_is_a_screen_with_every_noun(void **state)
{
	(void)state;
	struct line line;

	parse(&line, "pxectl help");
	assert_true(lines_of(line.help) < 24); /* the prompt needs one, too */
	for (size_t i = 0; i < commands_table()->count; i++) {
		const char *noun = commands_table()->commands[i].noun;
		size_t found = 0;
		for (size_t topic = 0; topic < commands_table()->topic_count; topic++) {
			const char *at = commands_table()->topics[topic].nouns;
			for (size_t length; *at != '\0'; at += length, at += strspn(at, ", ")) {
				length = strcspn(at, ", ");
				found += length == strlen(noun) && strncmp(at, noun, length) == 0;
			}
		}
		if (found != 1)
			fail_msg("'%s' is %zu times in command_topics", noun, found);
	}
	done(&line);
}

static void test_help_of_nouns_and_options_is_no_wider_than_a_terminal(void **state)
{
	(void)state;
	struct line line;
	char text[64];

	parse(&line, "pxectl help options");
	assert_true(lines_of(line.help) > command_global_count);
	done(&line);
	for (size_t i = 0; i < commands_table()->count; i++) {
		if (commands_table()->commands[i].verb == NULL)
			continue;
		snprintf(text, sizeof text, "pxectl help %s", commands_table()->commands[i].noun);
		parse(&line, text);
		assert_true(lines_of(line.help) > 2);
		done(&line);
	}
}

static void test_help_of_commands_fits_and_groups_many_options(void **state)
{
	(void)state;
	for (size_t i = 0; i < commands_table()->count; i++) {
		const struct command *command = &commands_table()->commands[i];
		struct command_option option;
		struct line line;
		char text[64];

		snprintf(text, sizeof text, "pxectl help %s %s", command->noun,
			command->verb != NULL ? command->verb : "");
		parse(&line, text);
		assert_true(lines_of(line.help) > 2);
		if (command_option_at(command, 12, &option) &&
			strstr(line.help, "\noptions:\n") != NULL)
			fail_msg("%s: group its options in `sections` of ctl/commands.c", text);
		for (size_t o = 0; command_option_at(command, o, &option); o++) {
			snprintf(text, sizeof text, "\n  --%s", option.name);
			assert_non_null(strstr(line.help, text));
		}
		done(&line);
	}
}

static void test_the_option_version_replaces_any_command(void **state)
{
	static const char *const cases[] = {"pxectl --version", "pxectl --dir /x --version -o json",
		"pxectl host --version", "pxectl host remove --version"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct line line;

		parse(&line, cases[i]);
		assert_int_equal(line.result, CTL_OK);
		assert_false(line.in.help);
		assert_string_equal(line.in.command->noun, "version");
		done(&line);
	}
}

static void test_the_option_version_is_refused_beside_arguments(void **state)
{
	static const char *const cases[] = {
		"pxectl host remove n1 --version", "pxectl cluster upgrade --version 5"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct line line;

		parse(&line, cases[i]);
		assert_int_equal(line.result, CTL_USAGE);
		done(&line);
	}
}

static void test_every_entry_of_the_table_is_whole(void **state)
{
	(void)state;
	for (size_t i = 0; i < commands_table()->count; i++) {
		const struct command *command = &commands_table()->commands[i];
		assert_non_null(command->run);
		assert_true(command->help[0] != '\0');
		assert_true(command->args_min <= command->args_max &&
			    command->args_max <= COMMAND_ARGS_MAX);
		for (size_t j = i + 1; j < commands_table()->count; j++) {
			assert_false(
				strcmp(command->noun, commands_table()->commands[j].noun) == 0 &&
				(command->verb == NULL ||
					commands_table()->commands[j].verb == NULL ||
					strcmp(command->verb, commands_table()->commands[j].verb) ==
						0));
		}
		struct command_option option;
		for (size_t o = 0; command_option_at(command, o, &option); o++) {
			assert_true(option.help != NULL && option.help[0] != '\0');
			for (size_t g = 0; g < command_global_count; g++)
				assert_string_not_equal(option.name, command_globals[g].name);
		}
	}
}

static void test_exit_codes_of_answers(void **state)
{
	(void)state;
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_OK), 0);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_NO), 1);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_INVALID), 2);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_NO_QUORUM), 4);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED), 5);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_NOT_FOUND), 6);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_CONFLICT), 7);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME), 8);
	assert_int_equal(ctl_exit_of(PXE__ADMIN_STATUS__ADMIN_REFUSED), 9);
	assert_int_equal(ctl_exit_of((Pxe__AdminStatus)55), 9);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_words_options_and_globals_in_any_order),
		cmocka_unit_test(test_synonyms_and_two_word_verbs),
		cmocka_unit_test(test_what_is_wrong_is_told_with_a_suggestion),
		cmocka_unit_test(test_nothing_destructive_is_suggested),
		cmocka_unit_test(test_help_of_everything_a_noun_and_a_command),
		cmocka_unit_test(test_the_first_help_is_a_screen_with_every_noun),
		cmocka_unit_test(test_help_of_nouns_and_options_is_no_wider_than_a_terminal),
		cmocka_unit_test(test_help_of_commands_fits_and_groups_many_options),
		cmocka_unit_test(test_the_option_version_replaces_any_command),
		cmocka_unit_test(test_the_option_version_is_refused_beside_arguments),
		cmocka_unit_test(test_every_entry_of_the_table_is_whole),
		cmocka_unit_test(test_exit_codes_of_answers),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
