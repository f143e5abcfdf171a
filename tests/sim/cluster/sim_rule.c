#include "tests/sim/cluster/sim.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

static const char *const names[SIM_RULES] = {
	[SIM_RULE_NONE] = "",
	[SIM_RULE_LOCK_DECLARED] = "identity/lock-declared",
	[SIM_RULE_LOCK_OTHER_PORT] = "identity/lock-other-port",
	[SIM_RULE_LOCK_FOREIGN_CARD] = "identity/lock-foreign-card",
	[SIM_RULE_LOCK_KERNEL_ARGUMENTS] = "identity/lock-kernel-arguments",
	[SIM_RULE_CALLED_HARMLESS] = "identity/called-harmless",
	[SIM_RULE_TAKEN_FOR_UNKNOWN] = "identity/taken-for-unknown",
	[SIM_RULE_CONTRADICTION] = "identity/contradiction",
	[SIM_RULE_CIRCUIT_OTHER_SWITCH] = "identity/circuit-other-switch",
	[SIM_RULE_CIRCUIT_AMBIGUOUS] = "identity/circuit-ambiguous",
	[SIM_RULE_SECOND_MACHINE] = "identity/second-machine",
	[SIM_RULE_NEVER_ARMED] = "identity/never-armed",
	[SIM_RULE_NOT_USUAL] = "identity/not-usual",
	[SIM_RULE_NOT_INSTALLED] = "identity/not-installed",
	[SIM_RULE_RESERVATION_LOST] = "identity/reservation-lost",
	[SIM_RULE_NAME_LOST] = "identity/name-lost",
	[SIM_RULE_RENEWAL] = "identity/renewal",
	[SIM_RULE_ARMED_HARMLESS] = "state/armed-harmless",
	[SIM_RULE_TOO_MANY_TRIES] = "state/too-many-tries",
	[SIM_RULE_AFTER_CANCEL] = "state/after-cancel",
	[SIM_RULE_AFTER_NOT_ARMED] = "state/after-not-armed",
	[SIM_RULE_AFTER_LOCK] = "state/after-lock",
	[SIM_RULE_AFTER_REMOVAL] = "state/after-removal",
	[SIM_RULE_AFTER_REPLACEMENT] = "state/after-replacement",
	[SIM_RULE_AFTER_ROLLOUT_STOP] = "state/after-rollout-stop",
	[SIM_RULE_AFTER_DISASTER] = "state/after-disaster",
	[SIM_RULE_AFTER_END] = "state/after-end",
	[SIM_RULE_AFTER_SUCCESS] = "state/after-success",
	[SIM_RULE_SUCCESS_DISCARDED] = "state/success-discarded",
	[SIM_RULE_FALSE_IN_TIME] = "state/false-in-time",
	[SIM_RULE_INSTALLED_INHERITED] = "state/installed-inherited",
	[SIM_RULE_INSTALLED_UNWRITTEN] = "state/installed-unwritten",
	[SIM_RULE_INSTALLED_INCOMPLETE] = "state/installed-incomplete",
	[SIM_RULE_CANCELLED_IS_DONE] = "state/cancelled-is-done",
	[SIM_RULE_MENU_LOOPS] = "state/menu-loops",
};

void sim_rule_violate(
	struct sim *sim, enum sim_rule rule, unsigned machine, const char *format, ...)
{
	struct sim_rule_count *count = &sim->rules.counts[rule];
	char text[400];
	va_list args;

	sim_trace(sim, SIM_TRACE_ALARM, -1, (int)machine, 0, 0, names[rule]);
	if (!sim->rules.is_tolerated[rule]) {
		va_start(args, format);
		vsnprintf(text, sizeof text, format, args);
		va_end(args);
		sim->failed_client = (int)machine;
		sim_fail(sim, SIM_RULE, "%s: machine %u %s", names[rule], machine, text);
	}
	if (!sim->rules.is_violated[rule] && count->runs++ == 0) {
		count->first_mode = sim->options.mode;
		count->first_seed = sim->options.seed;
	}
	sim->rules.is_violated[rule] = true;
}

void sim_rule_print_counts(const struct sim *sim)
{
	for (unsigned rule = 0; rule < SIM_RULES; rule++) {
		const struct sim_rule_count *count = &sim->rules.counts[rule];

		if (count->runs > 0)
			printf("known violation in %" PRIu64 " seeds, first: %s %s %" PRIu64 "\n",
				count->runs, names[rule], sim_mode_name(count->first_mode),
				count->first_seed);
	}
}

/* ---- known.txt */

struct known {
	enum sim_rule rule;
	unsigned mode;
	uint64_t seed;
};

static FILE *open_known(const char *path)
{
	FILE *file = fopen(path, "r");

	if (file == NULL) {
		perror(path);
		exit(66);
	}
	return file;
}

/* Returns false at the end of the file. */
static bool read_known(FILE *file, const char *path, struct known *ret_known)
{
	char line[400], rule[48] = "", mode[32] = "";

	do {
		if (fgets(line, sizeof line, file) == NULL)
			return false;
	} while (line[0] == '#' || line[0] == '\n');
	int count = sscanf(line, "%47s %31s %" SCNu64, rule, mode, &ret_known->seed);
	ret_known->mode = sim_mode_named(mode);
	ret_known->rule = SIM_RULE_NONE;
	while (ret_known->rule < SIM_RULES && strcmp(names[ret_known->rule], rule) != 0)
		ret_known->rule++;
	if (count != 3 || ret_known->rule == SIM_RULES || ret_known->mode == sim_mode_count()) {
		fprintf(stderr, "%s: expected a rule, a mode and a seed: %s", path, line);
		exit(65);
	}
	return true;
}

static bool has_prefix(enum sim_rule rule, const char *prefix)
{
	return prefix != NULL && strncmp(names[rule], prefix, strlen(prefix)) == 0;
}

void sim_rule_tolerate(struct sim *sim, const char *path, const char *strict)
{
	FILE *file = open_known(path);
	bool is_valid = strict == NULL;
	struct known known;

	while (read_known(file, path, &known))
		sim->rules.is_tolerated[known.rule] = !has_prefix(known.rule, strict);
	fclose(file);
	for (unsigned rule = 0; rule < SIM_RULES; rule++)
		is_valid = is_valid || has_prefix(rule, strict);
	if (!is_valid) {
		fprintf(stderr, "--strict: no rule begins with '%s': see checks.md\n", strict);
		exit(64);
	}
}

bool sim_rule_run_known(struct sim *sim, const char *path)
{
	FILE *file = open_known(path);
	bool is_good = true;
	struct known known;

	while (read_known(file, path, &known)) {
		enum sim_failure failure = sim_run(sim, known.mode, known.seed, false);

		if (failure == SIM_OK && sim->rules.is_violated[known.rule])
			continue;
		is_good = false;
		printf("FAIL mode %s seed %" PRIu64 ": ", sim_mode_name(known.mode), known.seed);
		if (failure != SIM_OK)
			printf("%s: %s\n", sim_failure_name(failure), sim->message);
		else
			printf("%s is not violated any more. Run 2000 seeds of the mode: if the summary "
			       "lists the rule, use the seed that it names; otherwise move the line to "
			       "seeds.txt\n",
				names[known.rule]);
	}
	fclose(file);
	return is_good;
}
