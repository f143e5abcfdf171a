#include "ctl/cli/command.h"

#include "proto/base/arena.h"
#include "proto/base/array.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX (COMMAND_ARGS_MAX + 8)

static const struct {
	const char *word, *means;
} synonyms[] = {{"ls", "list"}, {"rm", "remove"}, {"delete", "remove"}};

static const char *synonym(const char *word)
{
	for (size_t i = 0; i < ARRAY_COUNT(synonyms); i++)
		if (strcmp(word, synonyms[i].word) == 0)
			return synonyms[i].means;
	return word;
}

/* ---- errors for unknown words on the command line, with a suggestion if a
 * known word is near. A destructive command or option is never suggested.
 *
 * Each function prints the error and returns CTL_USAGE. */

#define CANDIDATES_MAX 64

/* Verbs and options that delete something, interrupt machines, skip a safety check or cannot be
 * undone. A verb counts by its last word. */
static const char *const destructive[] = {"remove", "revoke", "release", "gc", "cancel", "off",
	"cycle", "drain", "demote", "step-down", "recover", "restore", "known", "upgrade",
	"rotate-key", "force", "yes", "prune", "replace", "partial", "keep", "new", "end-old",
	"power-cycle"};

#define TO_INSTALL "to install a host, which erases its disk, run: pxectl boot once HOST PROFILE"

/* Words that other tools have for jobs on a host. */
static const struct {
	const char *word, *advice;
} jobs[] = {
	{"install", TO_INSTALL},
	{"reinstall", TO_INSTALL},
	{"deploy", TO_INSTALL},
	{"provision", TO_INSTALL},
	{"reimage", TO_INSTALL},
	{"rebuild", TO_INSTALL},
	{"lock", "to protect a host's disks, run: pxectl host set HOST --locked yes"},
	{"unlock", "to allow installations again, run: pxectl host set HOST --locked no"},
	{"reboot", "to restart a host through its BMC, run: pxectl host power cycle HOST"},
};

/* `noun` is NULL if the word was typed in its place. Returns NULL if the word is no job. */
static const char *advice_for(const char *noun, const char *word)
{
	if (noun != NULL && strcmp(noun, "cluster") == 0 && strcmp(word, "update") == 0)
		return "to change a setting, run pxectl cluster set; see: pxectl help cluster";
	if (noun != NULL && strcmp(noun, "host") != 0 && strcmp(noun, "machine") != 0 &&
		strcmp(noun, "boot") != 0)
		return NULL;
	for (size_t i = 0; i < ARRAY_COUNT(jobs); i++)
		if (strcmp(word, jobs[i].word) == 0)
			return jobs[i].advice;
	return NULL;
}

/* NULL if the nearest candidate is destructive: the second best is unlikely to be meant. */
static const char *nearest_harmless(const char *word, const char *const *candidates, size_t count)
{
	const char *nearest = suggest_nearest(word, candidates, count);
	const char *blank = nearest != NULL ? strrchr(nearest, ' ') : NULL;

	if (nearest != NULL && ARRAY_HAS_TEXT(destructive, ARRAY_COUNT(destructive),
				       blank != NULL ? blank + 1 : nearest))
		return NULL;
	return nearest;
}

static int command_unknown_noun(
	const struct ctl *ctl, const struct command_table *table, const char *word)
{
	const char *nouns[CANDIDATES_MAX], *nearest, *advice = advice_for(NULL, word);
	size_t count = 0;

	if (advice != NULL)
		return ctl_fail(ctl, CTL_USAGE, "unknown command '%s'; %s", word, advice);
	for (size_t i = 0; i < table->count && count < CANDIDATES_MAX; i++) {
		/* The commands of a noun stand together. */
		if (i == 0 || strcmp(table->commands[i].noun, table->commands[i - 1].noun) != 0)
			nouns[count++] = table->commands[i].noun;
	}
	nearest = nearest_harmless(word, nouns, count);
	return nearest != NULL
		       ? ctl_fail(ctl, CTL_USAGE, "unknown command '%s'; did you mean 'pxectl %s'?",
				 word, nearest)
		       : ctl_fail(ctl, CTL_USAGE, "unknown command '%s'; see: pxectl help", word);
}

static int command_unknown_verb(const struct ctl *ctl, const struct command_table *table,
	const char *noun, const char *word)
{
	const char *verbs[CANDIDATES_MAX], *nearest, *advice = advice_for(noun, word);
	size_t count = 0;

	if (advice != NULL)
		return ctl_fail(ctl, CTL_USAGE, "unknown command '%s %s'; %s", noun, word, advice);
	for (size_t i = 0; i < table->count && count < CANDIDATES_MAX; i++)
		if (strcmp(table->commands[i].noun, noun) == 0)
			verbs[count++] = table->commands[i].verb;
	nearest = nearest_harmless(word, verbs, count);
	return nearest != NULL
		       ? ctl_fail(ctl, CTL_USAGE,
				 "unknown command '%s %s'; did you mean 'pxectl %s %s'?", noun,
				 word, noun, nearest)
		       : ctl_fail(ctl, CTL_USAGE, "unknown command '%s %s'; see: pxectl help %s",
				 noun, word, noun);
}

/* `word` as typed, with its dashes. `command` may be NULL. */
static int command_unknown_option(
	const struct ctl *ctl, const struct command *command, const char *word)
{
	const char *names[CANDIDATES_MAX], *nearest;
	char bare[SUGGEST_WORD_MAX + 1];
	struct command_option option;
	size_t count = 0;

	for (size_t i = 0;
		command != NULL && count < CANDIDATES_MAX && command_option_at(command, i, &option);
		i++)
		names[count++] = option.name;
	snprintf(bare, sizeof bare, "%.*s", (int)strcspn(word + 2, "="), word + 2);
	for (size_t i = 0; i < command_global_count && count < CANDIDATES_MAX; i++) {
		/* Do not suggest --node for --name: it would select another node. */
		if (strcmp(bare, "name") != 0 || strcmp(command_globals[i].name, "node") != 0)
			names[count++] = command_globals[i].name;
	}
	nearest = nearest_harmless(bare, names, count);
	if (nearest != NULL) {
		return ctl_fail(ctl, CTL_USAGE, "unknown option '--%s'; did you mean '--%s'?", bare,
			nearest);
	}
	return ctl_fail(ctl, CTL_USAGE, "unknown option '%s'; see: pxectl %s%s%s --help", word,
		command == NULL ? "" : command->noun,
		command == NULL || command->verb == NULL ? "" : " ",
		command == NULL || command->verb == NULL ? "" : command->verb);
}

/* ---- finding the command */

static bool is_noun(const struct command_table *table, const char *word)
{
	return ARRAY_FIND(table->commands, table->count, noun, word) != NULL;
}

/* How many of the words (after the noun) the verb takes; 0: it is another verb. "token create"
 * takes two. */
static size_t match_verb(const char *verb, const char *const *words, size_t count)
{
	size_t used = 0;

	while (*verb != '\0') {
		size_t length = strcspn(verb, " ");
		const char *word = used < count ? synonym(words[used]) : "";
		if (strlen(word) != length || strncmp(word, verb, length) != 0)
			return 0;
		used++;
		verb += length + (verb[length] == ' ');
	}
	return used;
}

static const struct command *find(
	const struct command_table *table, const char *const *words, size_t count, size_t *ret_used)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct command *command = &table->commands[i];
		size_t used;
		if (strcmp(command->noun, words[0]) != 0)
			continue;
		used = command->verb == NULL ? 0 : match_verb(command->verb, words + 1, count - 1);
		if (command->verb == NULL || used > 0) {
			*ret_used = 1 + used;
			return command;
		}
	}
	/* `get` is list without a name and show with one. */
	if (count > 1 && strcmp(words[1], "get") == 0) {
		const char *as[2] = {words[0], count > 2 ? "show" : "list"};
		return find(table, as, 2, ret_used);
	}
	return NULL;
}

/* ---- options */

static bool find_option(const struct command *command, const char *name, size_t length,
	struct command_option *ret_option)
{
	for (size_t i = 0; command_option_at(command, i, ret_option); i++)
		if (strlen(ret_option->name) == length &&
			strncmp(ret_option->name, name, length) == 0)
			return true;
	return false;
}

static int set_format(struct ctl *ctl, const char *value)
{
	static const char *const names[] = {"table", "wide", "json", "name"};

	for (size_t i = 0; i < 4; i++) {
		if (strcmp(value, names[i]) == 0) {
			ctl->format = (enum ctl_format)i;
			return CTL_OK;
		}
	}
	return ctl_fail(ctl, CTL_USAGE, "-o '%s': write table, wide, json or name", value);
}

static int set_timeout(struct ctl *ctl, const char *value)
{
	uint64_t ms;

	if (text_duration_parse(value, &ms) != 0 || ms == 0 || ms > 86400000) {
		return ctl_fail(
			ctl, CTL_USAGE, "--timeout '%s': write a time such as 10s or 2m", value);
	}
	ctl->timeout_ms = (unsigned)ms;
	return CTL_OK;
}

static int set_color(struct ctl *ctl, const char *value)
{
	if (strcmp(value, "always") == 0 || strcmp(value, "never") == 0) {
		ctl->color = value[0] == 'a';
		return CTL_OK;
	}
	return strcmp(value, "auto") == 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_USAGE, "--color '%s': write auto, always or never",
				 value);
}

static int add_endpoints(struct ctl *ctl, const char *value)
{
	if (ctl->endpoint_count == CTL_ENDPOINTS_MAX)
		return ctl_fail(ctl, CTL_USAGE, "--endpoint is given more than %d times",
			CTL_ENDPOINTS_MAX);
	ctl->endpoints[ctl->endpoint_count++] = value;
	return CTL_OK;
}

static int set_global(struct ctl *ctl, const char *name, const char *value, struct invocation *in)
{
	if (strcmp(name, "output") == 0)
		return set_format(ctl, value);
	if (strcmp(name, "node") == 0)
		ctl->node = value;
	else if (strcmp(name, "dir") == 0)
		ctl->directory = value;
	else if (strcmp(name, "socket") == 0)
		ctl->socket = value;
	else if (strcmp(name, "endpoint") == 0)
		return add_endpoints(ctl, value);
	else if (strcmp(name, "key") == 0)
		ctl->key = value;
	else if (strcmp(name, "context") == 0)
		ctl->context = value;
	else if (strcmp(name, "server-key") == 0)
		ctl->server_key = value;
	else if (strcmp(name, "report") == 0)
		ctl->report_path = value;
	else if (strcmp(name, "timeout") == 0)
		return set_timeout(ctl, value);
	else if (strcmp(name, "color") == 0)
		return set_color(ctl, value);
	else if (strcmp(name, "quiet") == 0)
		ctl->quiet = true;
	else if (strcmp(name, "yes") == 0)
		ctl->yes = true;
	else if (strcmp(name, "no-header") == 0)
		ctl->no_header = true;
	else if (strcmp(name, "help") == 0)
		in->help = true;
	else if (strcmp(name, "version") == 0)
		in->version = true;
	return CTL_OK;
}

/* "-o" and the like: the name of the long option, NULL: there is none. */
static const char *long_name(char letter)
{
	switch (letter) {
	case 'o': return "output";
	case 'f': return "file";
	case 'q': return "quiet";
	case 'y': return "yes";
	case 'h': return "help";
	default: return NULL;
	}
}

struct parse {
	struct ctl *ctl;
	const struct command_table *table;
	int argc, at;
	char **argv;
	struct invocation *in;
	const char *words[WORDS_MAX];
	size_t word_count;
};

/* The value of an option: behind '=', or the next word. NULL: there is none. */
static const char *take_value(struct parse *parse, const char *inline_value)
{
	if (inline_value != NULL)
		return inline_value;
	return parse->at + 1 < parse->argc ? parse->argv[++parse->at] : NULL;
}

static int keep_option(struct parse *parse, const struct command_option *option, const char *value)
{
	struct invocation *in = parse->in;

	if (!option->many && ARRAY_FIND(in->given, in->given_count, option, option->name) != NULL)
		return ctl_fail(parse->ctl, CTL_USAGE, "--%s is given twice", option->name);
	if (in->given_count == COMMAND_GIVEN_MAX)
		return ctl_fail(parse->ctl, CTL_USAGE, "more than %d options", COMMAND_GIVEN_MAX);
	in->given[in->given_count].option = option->name;
	in->given[in->given_count++].value = value;
	return CTL_OK;
}

static int take_option(
	struct parse *parse, const char *name, size_t length, const char *inline_value)
{
	const struct command *command = parse->in->command;
	struct command_option option;
	bool is_own = command != NULL && find_option(command, name, length, &option);
	const char *value = NULL;

	if (!is_own && !find_option(NULL, name, length, &option))
		return command_unknown_option(parse->ctl, command, parse->argv[parse->at]);
	if (option.value == NULL && inline_value != NULL)
		return ctl_fail(parse->ctl, CTL_USAGE, "--%s takes no value", option.name);
	if (option.value != NULL && (value = take_value(parse, inline_value)) == NULL) {
		return ctl_fail(parse->ctl, CTL_USAGE, "--%s needs a value: --%s %s", option.name,
			option.name, option.value);
	}
	return is_own ? keep_option(parse, &option, value)
		      : set_global(parse->ctl, option.name, value, parse->in);
}

static int take_word(struct parse *parse, bool *only_words)
{
	const char *word = parse->argv[parse->at];

	if (!*only_words && strcmp(word, "--") == 0) {
		*only_words = true;
		return CTL_OK;
	}
	if (!*only_words && strncmp(word, "--", 2) == 0) {
		size_t length = strcspn(word + 2, "=");
		return take_option(parse, word + 2, length,
			word[2 + length] == '=' ? word + 3 + length : NULL);
	}
	if (!*only_words && word[0] == '-' && word[1] != '\0') {
		const char *name = long_name(word[1]);
		if (name == NULL) {
			return ctl_fail(parse->ctl, CTL_USAGE,
				"unknown option '%s'; see: pxectl help", word);
		}
		return take_option(parse, name, strlen(name), word[2] != '\0' ? word + 2 : NULL);
	}
	if (parse->word_count == WORDS_MAX)
		return ctl_fail(parse->ctl, CTL_USAGE, "too many arguments");
	parse->words[parse->word_count++] = word;
	return CTL_OK;
}

/* The words before the first option that is no global one name the command; options may stand
 * anywhere after them. */
static int find_command(struct parse *parse, size_t *ret_used)
{
	const char *words[WORDS_MAX];
	size_t count = 0;
	int at = 1;

	for (; at < parse->argc && count < WORDS_MAX; at++) {
		const char *word = parse->argv[at], *name = word + 2;
		struct command_option global;
		size_t length;
		if (word[0] != '-' || word[1] == '\0') {
			words[count++] = word;
			continue;
		}
		length = strcspn(name, "=");
		if (word[1] != '-') {
			name = long_name(word[1]);
			length = name == NULL ? 0 : strlen(name);
		}
		if (name == NULL || !find_option(NULL, name, length, &global))
			break;
		if (global.value != NULL &&
			(word[1] == '-' ? name[length] != '=' : word[2] == '\0'))
			at++;
	}
	*ret_used = 0;
	if (count == 0 || strcmp(words[0], "help") == 0) {
		parse->in->help = true;
		parse->in->command =
			count > 1 ? find(parse->table, words + 1, count - 1, ret_used) : NULL;
		*ret_used = count > 1 && is_noun(parse->table, words[1]) ? 1 : 0;
		if (count > 1 && !is_noun(parse->table, words[1]) &&
			strcmp(words[1], COMMAND_HELP_OPTIONS) != 0)
			return command_unknown_noun(parse->ctl, parse->table, words[1]);
		return CTL_OK;
	}
	if (!is_noun(parse->table, words[0]))
		return command_unknown_noun(parse->ctl, parse->table, words[0]);
	parse->in->command = find(parse->table, words, count, ret_used);
	if (parse->in->command != NULL)
		return CTL_OK;
	if (count == 1 || strcmp(words[1], "help") == 0) {
		parse->in->help = true;
		return CTL_OK;
	}
	return command_unknown_verb(parse->ctl, parse->table, words[0], words[1]);
}

static int check_args(const struct ctl *ctl, const struct invocation *in)
{
	const struct command *command = in->command;
	char usage[512];

	if (in->arg_count >= command->args_min && in->arg_count <= command->args_max)
		return CTL_OK;
	snprintf(usage, sizeof usage, "pxectl %s%s%s%s%s", command->noun,
		command->verb == NULL ? "" : " ", command->verb == NULL ? "" : command->verb,
		command->args[0] == '\0' ? "" : " ", command->args);
	if (in->arg_count < command->args_min)
		return ctl_fail(ctl, CTL_USAGE, "missing argument; usage: %s", usage);
	return ctl_fail(ctl, CTL_USAGE, "unexpected argument '%s'; usage: %s; for options: --help",
		in->args[command->args_max], usage);
}

int command_parse(struct ctl *ctl, const struct command_table *table, int argc, char **argv,
	struct invocation *ret_in)
{
	struct parse parse = {.ctl = ctl, .table = table, .argc = argc, .argv = argv, .in = ret_in};
	bool only_words = false;
	size_t used;
	int result;

	memset(ret_in, 0, sizeof *ret_in);
	ret_in->table = table;
	result = find_command(&parse, &used);
	for (parse.at = 1; result == CTL_OK && parse.at < argc; parse.at++)
		result = take_word(&parse, &only_words);
	if (result != CTL_OK)
		return result;
	/* `image tag NAME --version 3` must not seem to have succeeded. */
	if (ret_in->version && !ret_in->help && parse.word_count > used)
		return ctl_fail(ctl, CTL_USAGE,
			"--version prints the version of pxectl and runs no command, so it cannot be combined with '%s'",
			parse.words[used]);
	if (ret_in->version) {
		ret_in->help = false;
		ret_in->command = find(table, COMMAND_WORDS("version"), 1, &used);
		return CTL_OK;
	}
	if (ret_in->help) {
		size_t noun = parse.word_count > 0 && strcmp(parse.words[0], "help") == 0 ? 1 : 0;
		ret_in->args[0] = parse.word_count > noun ? parse.words[noun] : NULL;
		return CTL_OK;
	}
	if (parse.word_count - used > COMMAND_ARGS_MAX)
		return ctl_fail(ctl, CTL_USAGE, "more than %d arguments", COMMAND_ARGS_MAX);
	for (size_t i = used; i < parse.word_count; i++)
		ret_in->args[ret_in->arg_count++] = parse.words[i];
	return check_args(ctl, ret_in);
}

int command_call(struct ctl *ctl, const struct invocation *caller, const char *const *words)
{
	struct arena arena = {0};
	struct invocation in;
	char **argv = NULL;
	size_t argc = 0;
	int result;

	ARRAY_PUSH(argv, argc, NULL); /* the program's name */
	for (; *words != NULL; words++)
		ARRAY_PUSH(argv, argc, arena_copy(&arena, *words, strlen(*words)));
	result = command_parse(ctl, caller->table, (int)argc, argv, &in);
	if (result == CTL_OK)
		result = in.help || in.version ? CTL_USAGE : in.command->run(ctl, &in);
	free(argv);
	arena_fini(&arena);
	return result;
}

/* ---- reading what was given */

const char *command_text(const struct invocation *in, const char *option)
{
	const char *value = NULL;

	for (size_t i = 0; i < in->given_count; i++)
		if (strcmp(in->given[i].option, option) == 0)
			value = in->given[i].value;
	return value;
}

bool command_flag(const struct invocation *in, const char *option)
{
	return ARRAY_FIND(in->given, in->given_count, option, option) != NULL;
}

int command_number(const struct ctl *ctl, const struct invocation *in, const char *option,
	uint64_t max, uint64_t *value)
{
	const char *text = command_text(in, option);

	if (text == NULL || (text_u64_parse(text, max, value) == 0 && *value > 0))
		return CTL_OK;
	return ctl_fail_field(ctl, option, CTL_USAGE,
		"--%s '%s': write a number from 1 to %" PRIu64, option, text, max);
}

const char *command_next(const struct invocation *in, const char *option, size_t *iterator)
{
	while (*iterator < in->given_count) {
		size_t i = (*iterator)++;
		if (strcmp(in->given[i].option, option) == 0)
			return in->given[i].value;
	}
	return NULL;
}
