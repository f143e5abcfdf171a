#include "ctl/cluster/offline.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OFFLINE_OUTPUT_MAX (64u << 10)
#define OFFLINE_WORDS_MAX  6
#define OFFLINE_NOT_DONE   75 /* EX_TEMPFAIL of pxed: another process has the state open */

/* ---- what pxed says */

static size_t split(char *line, char *ret_words[OFFLINE_WORDS_MAX])
{
	size_t count = 0;
	char *save = NULL;

	for (char *word = strtok_r(line, " ", &save); word != NULL && count < OFFLINE_WORDS_MAX;
		word = strtok_r(NULL, " ", &save))
		ret_words[count++] = word;
	return count;
}

static int read_member(char *const *words, size_t count, struct offline_info *info)
{
	struct offline_member *member = &info->member[info->member_count];

	if (count != 5 || info->member_count == OFFLINE_MEMBERS_MAX ||
		text_u64_parse(words[1], UINT64_MAX, &member->id) != 0)
		return -EINVAL;
	snprintf(member->name, sizeof member->name, "%s", words[2]);
	snprintf(member->role, sizeof member->role, "%s", words[3]);
	snprintf(member->address, sizeof member->address, "%s", words[4]);
	info->member_count++;
	return 0;
}

static int read_words(char *const *words, size_t count, struct offline_info *info)
{
	const struct {
		const char *key;
		uint64_t *number;
	} numbers[] = {{"self", &info->self}, {"epoch", &info->epoch}, {"applied", &info->applied},
		{"last", &info->last}, {"stamp_ms", &info->stamp_ms}, {"leases", &info->leases},
		{"unknown_s", &info->unknown_s}, {"installers", &info->installers},
		{"lossless", &info->lossless}, {"rolled_back", &info->rolled_back}};
	const struct {
		const char *key;
		char *text;
		size_t bytes;
	} texts[] = {{"cluster", info->cluster, sizeof info->cluster},
		{"node", info->node, sizeof info->node}};

	if (strcmp(words[0], "member") == 0)
		return read_member(words, count, info);
	for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
		if (strcmp(words[0], numbers[i].key) == 0) {
			return count == 2 ? text_u64_parse(words[1], UINT64_MAX, numbers[i].number)
					  : -EINVAL;
		}
	}
	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		if (strcmp(words[0], texts[i].key) == 0 && count == 2)
			snprintf(texts[i].text, texts[i].bytes, "%s", words[1]);
	return 0;
}

int offline_parse(const char *text, struct offline_info *ret_info)
{
	struct offline_info info = {.self = 0};
	char *copy = mem_strdup(text), *save = NULL, *words[OFFLINE_WORDS_MAX];
	int result = 0;

	for (char *line = strtok_r(copy, "\n", &save); line != NULL && result == 0;
		line = strtok_r(NULL, "\n", &save)) {
		size_t count = split(line, words);
		if (count > 0 && read_words(words, count, &info) != 0)
			result = -EINVAL;
	}
	free(copy);
	if (result == 0 && info.cluster[0] == '\0')
		result = -EINVAL;
	if (result == 0)
		*ret_info = info;
	return result;
}

/* ---- running it */

static bool find_in_path(const char *directories, char ret_path[OFFLINE_PATH_BYTES])
{
	for (const char *at = directories; at != NULL && *at != '\0'; at += strspn(at, ":")) {
		size_t length = strcspn(at, ":");
		snprintf(ret_path, OFFLINE_PATH_BYTES, "%.*s/pxed", (int)length, at);
		if (length > 0 && access(ret_path, X_OK) == 0)
			return true;
		at += length;
	}
	return false;
}

bool offline_find_program(char ret_path[OFFLINE_PATH_BYTES])
{
	static const char *const places[] = {"pxed", "../sbin/pxed", "../node/pxed"};
	char own[OFFLINE_PATH_BYTES - 32];
	ssize_t length = readlink("/proc/self/exe", own, sizeof own - 1);
	char *slash;

	own[length > 0 ? length : 0] = '\0';
	slash = strrchr(own, '/');
	for (size_t i = 0; slash != NULL && i < ARRAY_COUNT(places); i++) {
		snprintf(ret_path, OFFLINE_PATH_BYTES, "%.*s/%s", (int)(slash - own), own,
			places[i]);
		if (access(ret_path, X_OK) == 0)
			return true;
	}
	if (find_in_path(getenv("PATH"), ret_path) ||
		find_in_path("/usr/local/sbin:/usr/sbin", ret_path))
		return true;
	snprintf(ret_path, OFFLINE_PATH_BYTES, "pxed");
	return false;
}

static char *read_all(int fd)
{
	char *text = mem_calloc(1, OFFLINE_OUTPUT_MAX + 1);
	size_t used = 0;
	ssize_t got;

	while (used < OFFLINE_OUTPUT_MAX &&
		((got = read(fd, text + used, OFFLINE_OUTPUT_MAX - used)) > 0 ||
			(got < 0 && errno == EINTR)))
		used += got > 0 ? (size_t)got : 0;
	return text;
}

static int finish(const struct ctl *ctl, const struct offline_process *process)
{
	int code = process_wait(process->pid);

	if (code == 0)
		return CTL_OK;
	if (code == OFFLINE_NOT_DONE) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"pxed is still running on this node; stop it first: systemctl stop "
			"pxecluster");
	}
	if (code == 127) {
		return ctl_fail(ctl, CTL_REFUSED,
			"cannot run %s: this command requires pxed; install the package "
			"pxecluster-node",
			process->program);
	}
	return ctl_fail(ctl, CTL_REFUSED, "pxed %s failed; nothing else was done", process->mode);
}

/* `input` and `output` stay the caller's. */
static int start(const struct ctl *ctl, const char *mode, const char *argument, int input,
	int output, struct offline_process *ret_process)
{
	int result;

	ret_process->mode = mode;
	(void)offline_find_program(ret_process->program);
	result = process_start(
		PROCESS_WORDS(ret_process->program, "--dir", ctl->directory, mode, argument), NULL,
		input >= 0 ? input : PROCESS_NULL, output, PROCESS_INHERITED, &ret_process->pid);
	return result == 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_REFUSED, "cannot run %s: %s; this command requires pxed",
				 ret_process->program, strerror(-result));
}

int offline_feed(const struct ctl *ctl, const char *mode, struct offline_process *ret_process)
{
	int ends[2], result;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot create a pipe: %s", strerror(errno));
	result = start(ctl, mode, NULL, ends[0], STDERR_FILENO, ret_process);
	close(ends[0]);
	ret_process->input = ends[1];
	if (result != CTL_OK)
		close(ends[1]);
	return result;
}

int offline_feed_end(const struct ctl *ctl, struct offline_process *process)
{
	close(process->input);
	return finish(ctl, process);
}

void offline_feed_stop(struct offline_process *process)
{
	(void)kill(process->pid, SIGKILL);
	close(process->input);
	(void)process_wait(process->pid);
}

int offline_ask(const struct ctl *ctl, const char *mode, const char *argument, int input,
	struct offline_info *ret_info)
{
	struct offline_process process;
	int ends[2], result;
	char *text;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot create a pipe: %s", strerror(errno));
	result = start(ctl, mode, argument, input, ends[1], &process);
	close(ends[1]);
	text = result == CTL_OK ? read_all(ends[0]) : NULL;
	close(ends[0]);
	if (result == CTL_OK)
		result = finish(ctl, &process);
	if (result == CTL_OK && offline_parse(text, ret_info) != 0) {
		result = ctl_fail(ctl, CTL_REFUSED,
			"cannot parse the output of pxed; is it a different version?");
	}
	free(text);
	return result;
}

void offline_record(const struct ctl *ctl, const struct offline_info *info, const char *node)
{
	ctl_record(ctl, json_pack("{s:o, s:o, s:I, s:I}", "cluster", msg_json_text(info->cluster),
				"node", msg_json_text(node), "epoch", (json_int_t)info->epoch,
				"leases", (json_int_t)info->leases));
}

void offline_tell_steps(struct ctl *ctl)
{
	ctl_note(ctl,
		"  Join tokens are void, and all keys are refused, because some may have been revoked since.\n"
		"  On this node, check pxectl key list, then run pxectl key confirm NAME or pxectl key revoke NAME.");
}
