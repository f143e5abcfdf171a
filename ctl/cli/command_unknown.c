#include "ctl/cli/command_unknown.h"

#include "proto/base/array.h"
#include "proto/base/suggest.h"

#include <stdio.h>
#include <string.h>

#define WORDS_MAX 64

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

	for (size_t i = 0; nearest != NULL && i < ARRAY_COUNT(destructive); i++)
		if (strcmp(blank != NULL ? blank + 1 : nearest, destructive[i]) == 0)
			return NULL;
	return nearest;
}

int command_unknown_noun(const struct ctl *ctl, const struct command_table *table, const char *word)
{
	const char *nouns[WORDS_MAX], *nearest, *advice = advice_for(NULL, word);
	size_t count = 0;

	if (advice != NULL)
		return ctl_fail(ctl, CTL_USAGE, "unknown command '%s'; %s", word, advice);
	for (size_t i = 0; i < table->count && count < WORDS_MAX; i++) {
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

int command_unknown_verb(const struct ctl *ctl, const struct command_table *table, const char *noun,
	const char *word)
{
	const char *verbs[WORDS_MAX], *nearest, *advice = advice_for(noun, word);
	size_t count = 0;

	if (advice != NULL)
		return ctl_fail(ctl, CTL_USAGE, "unknown command '%s %s'; %s", noun, word, advice);
	for (size_t i = 0; i < table->count && count < WORDS_MAX; i++)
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

int command_unknown_option(const struct ctl *ctl, const struct command *command, const char *word)
{
	const char *names[WORDS_MAX], *nearest;
	char bare[SUGGEST_WORD_MAX + 1];
	struct command_option option;
	size_t count = 0;

	for (size_t i = 0;
		command != NULL && count < WORDS_MAX && command_option_at(command, i, &option); i++)
		names[count++] = option.name;
	snprintf(bare, sizeof bare, "%.*s", (int)strcspn(word + 2, "="), word + 2);
	for (size_t i = 0; i < command_global_count && count < WORDS_MAX; i++) {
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
