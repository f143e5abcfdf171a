/* ctl/cli/command.h: the shape of a command, and the parser that reads command lines by the table of
 * commands.
 *
 * Pure but for the messages that it prints. One table drives the parser, the help and the
 * suggestions for mistyped words.
 */
#ifndef CTL_CLI_COMMAND_H
#define CTL_CLI_COMMAND_H

#include "ctl/cli/ctl.h"
#include "proto/base/array.h"
#include "proto/rule/field/field.h"

#include <jansson.h>

#define COMMAND_ARGS_MAX  10004 /* the names of SELECT_MAX hosts, and a few more words */
#define COMMAND_GIVEN_MAX 128

struct command_option {
	const char *name;  /* "gateway" for --gateway */
	const char *value; /* "IP"; NULL: a flag */
	bool many;         /* may be given several times */
	const char *help;
};

struct invocation;
struct image_lists;
typedef int command_run(struct ctl *ctl, const struct invocation *in);

/* What a command that makes a profile needs of images. */
struct command_profile {
	/* What else its options make of the profile. `args_before`: its arguments without this
	 * command's --args. */
	int (*edit)(struct ctl *ctl, const struct invocation *in, const char *args_before,
		Pxe__Profile *profile);
	/* The files of a version that has too many for its record, into it; tells nothing. */
	void (*fill)(
		const struct ctl *ctl, struct image_lists *lists, const Pxe__ImageVersion *version);
	/* Checks the edited profile against the content of its files, and may complete it. */
	int (*inspect)(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile);
};

struct command {
	const char *noun;
	const char *verb; /* "add", "token create"; NULL: the noun alone */
	const char *args; /* "NAME CIDR", for the help */
	size_t args_min, args_max;
	const char *help;    /* one line */
	const char *more;    /* what else to know, in paragraphs; may be NULL */
	const char *example; /* lines; may be NULL */
	const struct command_option *options;
	size_t option_count;
	/* Of what it takes the fields, too (OF() bits): as options; those of the cluster as
	 * KEY=VALUE. */
	unsigned fields;
	const struct command_profile *profile; /* NULL: it makes none */
	command_run *run;
};

/* For rows of commands: the members from `options` to `profile`. */
#define OPTIONS(array) array, ARRAY_COUNT(array), 0, NULL
#define FIELDS(of)     NULL, 0, (of), NULL
#define NO_OPTIONS     NULL, 0, 0, NULL

/* A line of the first help: nouns that belong together. */
struct command_topic {
	const char *nouns; /* "subnet, pool" */
	const char *help;
};

/* A heading in the help of commands with many options. Unlisted options come last, as "other". */
struct command_section {
	const char *commands; /* "host add, host set", or COMMAND_HELP_OPTIONS */
	const char *title;    /* one word */
	const char *options;  /* "mac, uuid" */
};

/* A parsed command line. Texts are those of argv. */
struct invocation {
	const struct command_table *table;
	const struct command *command;
	const char *args[COMMAND_ARGS_MAX];
	size_t arg_count;
	struct {
		const char *option; /* its name */
		const char *value;  /* NULL for a flag */
	} given[COMMAND_GIVEN_MAX];
	size_t given_count;
	bool help;
	bool version; /* --version was given, so `command` is `version` */
};

struct command_table {
	struct command *commands; /* those of a noun are adjacent */
	size_t count;
	const struct command_topic *topics;
	size_t topic_count;
	const struct command_section *sections;
	size_t section_count;
};

/* --force, for the commands that remove objects. */
extern const struct command_option command_force_options[1];
extern const struct command_option command_globals[];
extern const size_t command_global_count;

/* The options of a command by number, those of its fields behind its own; NULL: those of all
 * commands. False: there are no more. */
bool command_option_at(
	const struct command *command, size_t index, struct command_option *ret_option);

/* Read argv[1...]: global options into *ctl, the rest into *ret_in. CTL_OK, or CTL_USAGE after
 * telling on ctl->err. Without words, or for `help`, `pxectl NOUN help` and --help, ret_in->help is
 * true; ret_in->command may then be NULL and args[0] the noun. */
int command_parse(struct ctl *ctl, const struct command_table *table, int argc, char **argv,
	struct invocation *ret_in);

/* Runs another command of the caller's table, and returns its exit code. `words` ends with NULL. */
int command_call(struct ctl *ctl, const struct invocation *caller, const char *const *words);
#define COMMAND_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Value of an option, NULL when not given (the last one counts). */
const char *command_text(const struct invocation *in, const char *option);
bool command_flag(const struct invocation *in, const char *option);
/* An option whose value is a number from 1 to `max`; *value is unchanged if it is not given. Returns
 * CTL_OK, or CTL_USAGE after printing the error. */
int command_number(const struct ctl *ctl, const struct invocation *in, const char *option,
	uint64_t max, uint64_t *value);
/* The values of an option that may be given several times; *iterator starts as 0. NULL: no more. */
const char *command_next(const struct invocation *in, const char *option, size_t *iterator);

/* Help on a command; else, as it is NULL, on a noun: its verbs, or for COMMAND_HELP_OPTIONS what all
 * commands take; else, as both are NULL, all nouns on one screen. */
#define COMMAND_HELP_OPTIONS "options"
void command_help(FILE *out, const struct command_table *table, const char *noun,
	const struct command *command);

/* {"commands": [...], "options": [...]}: the commands that command_help() would describe for the same
 * arguments, and the options of all commands. */
json_t *command_json(
	const struct command_table *table, const char *noun, const struct command *command);

#endif
