#include "ctl/client/each.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

void each_print(const struct ctl *ctl, const char *label, const char *const *names, size_t count)
{
	if (count == 0)
		return;
	fprintf(ctl->err, "  %s:", label);
	for (size_t i = 0; i < count; i++)
		fprintf(ctl->err, " %s", names[i]);
	fputc('\n', ctl->err);
}

/* In the order of the lists. */
enum outcome {
	OUTCOME_DONE,
	OUTCOME_SKIPPED,
	OUTCOME_FAILED,
	OUTCOME_UNKNOWN,
	OUTCOME_NOT_STARTED,
	OUTCOME_COUNT
};

struct outcomes {
	const char *const *names;
	enum outcome *of;
	size_t count;
};

static enum outcome outcome_of(int result)
{
	if (result == CTL_OK || result == EACH_SKIPPED)
		return result == CTL_OK ? OUTCOME_DONE : OUTCOME_SKIPPED;
	return result == CTL_UNKNOWN ? OUTCOME_UNKNOWN : OUTCOME_FAILED;
}

const char *each_outcome(int result)
{
	static const char *const words[] = {
		REPORT_DONE, REPORT_SKIPPED, REPORT_FAILED, REPORT_UNKNOWN};

	return words[outcome_of(result)];
}

static size_t count_outcome(const struct outcomes *all, enum outcome outcome)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		count += all->of[i] == outcome;
	return count;
}

/* A name that was given twice stays done when its second step fails. */
static void record(const struct ctl *ctl, const struct outcomes *all, size_t index, int result)
{
	for (size_t i = 0; outcome_of(result) == OUTCOME_FAILED && i < index; i++)
		if (all->of[i] == OUTCOME_DONE && strcmp(all->names[i], all->names[index]) == 0)
			result = CTL_OK;
	ctl_record_result(ctl, all->names[index], each_outcome(result), NULL);
}

static int run_step(struct ctl *ctl, const char *name, const struct each_job *job)
{
	size_t mark = client_mark(ctl);
	int result;

	ctl_record_result(ctl, name, REPORT_RUNNING, NULL);
	ctl_record_subject(ctl, name);
	result = job->step(ctl, name, job->ctx);
	ctl_record_subject(ctl, NULL);
	fflush(ctl->out); /* the output is complete even if the program is killed */
	client_release(ctl, mark);
	return result;
}

/* The next name would get a failure of the cluster or of the key too. */
static bool may_continue(const struct each_job *job, int result)
{
	if (result == CTL_OK || result == EACH_SKIPPED)
		return true;
	return job->continues && result != CTL_UNKNOWN && result != CTL_UNREACHABLE &&
	       result != CTL_NO_QUORUM && result != CTL_NOT_ALLOWED;
}

static void print_lists(
	const struct ctl *ctl, const struct each_job *job, const struct outcomes *all)
{
	const char *const labels[] = {
		job->done, "needed no change", "failed", "unknown", "not attempted"};
	const char **names = mem_calloc(all->count, sizeof *names);

	(void)ctl_fail(ctl, CTL_NO, "%s%zu of %zu %s were %s",
		count_outcome(all, OUTCOME_UNKNOWN) > 0 ? "at least " : "",
		count_outcome(all, OUTCOME_DONE), all->count, job->plural, job->done);
	for (enum outcome outcome = OUTCOME_DONE; outcome < OUTCOME_COUNT; outcome++) {
		size_t count = 0;

		for (size_t i = 0; i < all->count; i++)
			if (all->of[i] == outcome)
				names[count++] = all->names[i];
		each_print(ctl, labels[outcome], names, count);
	}
	free(names);
}

/* As ctl_hold_signals(), but `pxectl ... | head` cannot end the program between two names either. */
static void hold_signals(sigset_t *ret_before)
{
	sigset_t broken_pipe;

	ctl_hold_signals(ret_before);
	sigemptyset(&broken_pipe);
	sigaddset(&broken_pipe, SIGPIPE);
	sigprocmask(SIG_BLOCK, &broken_pipe, NULL);
}

int each_run(struct ctl *ctl, const char *const *names, size_t count, const struct each_job *job)
{
	const struct outcomes all = {names, mem_calloc(count, sizeof *all.of), count};
	int exit_code = CTL_OK, result = CTL_OK;
	size_t next = 0;
	sigset_t before;

	if (count > 1)
		hold_signals(&before);
	ctl_record_results(ctl, names, count, REPORT_NOT_STARTED);
	for (; next < count && may_continue(job, result) && !ctl_is_ending(); next++) {
		result = run_step(ctl, names[next], job);
		all.of[next] = outcome_of(result);
		record(ctl, &all, next, result);
		if (result == CTL_UNKNOWN || (exit_code == CTL_OK && result != EACH_SKIPPED))
			exit_code = result;
	}
	if (exit_code == CTL_OK && next < count)
		exit_code = ctl_fail(ctl, CTL_NO, "interrupted");
	while (next < count)
		all.of[next++] = OUTCOME_NOT_STARTED;
	if (exit_code != CTL_OK && count > 1)
		print_lists(ctl, job, &all);
	if (job->ret_done != NULL)
		*job->ret_done = count_outcome(&all, OUTCOME_DONE);
	free(all.of);
	if (count > 1)
		ctl_release_signals(ctl, &before);
	return exit_code;
}
