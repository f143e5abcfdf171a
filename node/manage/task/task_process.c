#include "node/manage/task/task_process.h"

#include "node/manage/task/task_words.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"
#include "proto/diag/codes/general.h"
#include "proto/host/task_child.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define KEY_FD    3
#define REPORT_FD 4
#define WORDS_FD  5 /* TASK_CHILD_WORDS */

/* The pxectl that was installed or built with this pxed, else the one in PATH. On the heap. */
static char *find_program(void)
{
	static const char *const places[] = {"pxectl", "../bin/pxectl", "../ctl/pxectl"};
	char own[PATH_MAX] = "";
	const char *slash =
		readlink("/proc/self/exe", own, sizeof own - 1) > 0 ? strrchr(own, '/') : NULL;

	for (size_t i = 0; slash != NULL && i < ARRAY_COUNT(places); i++) {
		char *path = mem_printf("%.*s/%s", (int)(slash - own), own, places[i]);
		if (access(path, X_OK) == 0)
			return path;
		free(path);
	}
	return mem_strdup("pxectl");
}

static struct task_words environment_of(const char *scratch, const char *origin)
{
	static const char *const inherited[] = {"PATH", "http_proxy", "https_proxy", "HTTPS_PROXY",
		"all_proxy", "ALL_PROXY", "no_proxy", "NO_PROXY", "SSL_CERT_FILE", "ASAN_OPTIONS"};
	struct task_words words = {0};

	task_words_add(&words, mem_printf("TMPDIR=%s", scratch));
	task_words_add(&words, mem_printf("XDG_CACHE_HOME=%s", scratch));
	task_words_add(&words, mem_printf(TASK_CHILD_VARIABLE "=%d", TASK_MEMORY_MIB));
	task_words_add(&words, mem_printf(TASK_CHILD_ORIGIN "=%s", origin));
	for (size_t i = 0; i < ARRAY_COUNT(inherited); i++) {
		const char *value = getenv(inherited[i]);
		if (value != NULL)
			task_words_add(&words, mem_printf("%s=%s", inherited[i], value));
	}
	return words;
}

/* Frees the environment. */
static int spawn(struct task_process *process, int words_fd, int key_fd, const char *directory,
	struct task_words environment)
{
	static char name[] = "pxectl", words[] = TASK_CHILD_WORDS;
	char *program = find_program(), *args[] = {name, words, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t signals;
	int err;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, process->output, STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&actions, process->messages, STDERR_FILENO);
	posix_spawn_file_actions_adddup2(&actions, key_fd, KEY_FD);
	posix_spawn_file_actions_adddup2(&actions, process->report, REPORT_FD);
	posix_spawn_file_actions_adddup2(&actions, words_fd, WORDS_FD);
	posix_spawn_file_actions_addclosefrom_np(&actions, WORDS_FD + 1);
	posix_spawn_file_actions_addchdir_np(&actions, directory);
	posix_spawnattr_init(&attributes);
	sigemptyset(&signals);
	posix_spawnattr_setsigmask(&attributes, &signals);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	(void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); /* of this thread */
	err = -posix_spawnp(&process->pid, program, &actions, &attributes, args, environment.word);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	task_words_fini(&environment);
	free(program);
	return err;
}

static int write_key(int fd, const struct keyfile *key)
{
	char text[KEYFILE_TEXT_MAX];
	int bytes = keyfile_format(key, true, text, sizeof text);
	int err = bytes < 0 ? bytes : file_write_all(fd, text, (size_t)bytes);

	explicit_bzero(text, sizeof text);
	return err;
}

/* It cannot shrink, so task_result() can map it safely. Returns -1 on failure. */
static int create_report(void)
{
	int fd = memfd_create("report", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0 || fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK) == 0)
		return fd;
	close(fd);
	return -1;
}

int task_process_start(char *const *args, const struct keyfile *key, const char *origin,
	const char *directory, const char *scratch, struct task_process *ret_process)
{
	struct task_process process = {.output = memfd_create("output", MFD_CLOEXEC),
		.messages = memfd_create("messages", MFD_CLOEXEC),
		.report = create_report()};
	const int key_fd = memfd_create("key", MFD_CLOEXEC),
		  words_fd = memfd_create("words", MFD_CLOEXEC);
	int err = process.output < 0 || process.messages < 0 || process.report < 0 || key_fd < 0 ||
				  words_fd < 0
			  ? -EMFILE
			  : write_key(key_fd, key);

	for (; err == 0 && *args != NULL; args++)
		err = file_write_all(words_fd, *args, strlen(*args) + 1);
	if (err == 0)
		err = spawn(&process, words_fd, key_fd, directory, environment_of(scratch, origin));
	if (words_fd >= 0)
		close(words_fd);
	if (key_fd >= 0)
		close(key_fd);
	if (err == 0)
		*ret_process = process;
	else
		task_process_fini(&process);
	return err;
}

/* The line begins with a newline, because the process may have been killed within one of its own. */
static void report_error(const struct task_process *process, const char *text)
{
	json_t *part = json_pack("{s:[{s:s, s:s, s:o}]}", "errors", "kind", "unknown", "code",
		CODE_NAME(unknown), "text", msg_json_text(text));
	char *line = mem_check(json_dumps(part, JSON_COMPACT));

	if (lseek(process->report, 0, SEEK_END) >= 0)
		dprintf(process->report, "\n%s\n", line);
	free(line);
	json_decref(part);
}

/* pxectl aborts when an allocation fails, and the kernel's OOM killer sends SIGKILL. */
static char *explain_signal(const struct task_process *process, int number)
{
	static const char remains[] = "the changes made until then remain";

	if (number == SIGKILL && !process->is_stopped)
		return mem_printf(
			"ended by signal %d, possibly because this node is out of memory; %s",
			number, remains);
	if (number == SIGABRT)
		return mem_printf(
			"ended by signal %d, probably because it needs more than the %d MiB of memory that a task may use; %s. Divide the work, or use pxectl on your own computer",
			number, TASK_MEMORY_MIB, remains);
	return mem_printf("ended by signal %d; %s", number, remains);
}

void task_process_poll(struct task_process *process)
{
	int status;

	if (process->pid == 0 || waitpid(process->pid, &status, WNOHANG) <= 0)
		return;
	process->pid = 0;
	process->code = WIFEXITED(status) ? WEXITSTATUS(status) : TASK_PROCESS_KILLED;
	if (!WIFEXITED(status)) {
		char *text = explain_signal(process, WTERMSIG(status));
		dprintf(process->messages, "%s\n", text);
		report_error(process, text);
		free(text);
	}
}

void task_process_kill(struct task_process *process, const char *why)
{
	if (process->is_stopped || process->pid == 0 || kill(process->pid, SIGKILL) != 0)
		return;
	process->is_stopped = true;
	dprintf(process->messages, "%s\n", why);
	report_error(process, why);
}

uint64_t task_process_output_bytes(const struct task_process *process)
{
	const int fds[] = {process->output, process->messages, process->report};
	uint64_t bytes = 0;
	struct stat st;

	for (size_t i = 0; i < ARRAY_COUNT(fds); i++)
		bytes += fstat(fds[i], &st) == 0 ? (uint64_t)st.st_size : 0;
	return bytes;
}

char *task_process_text(int fd)
{
	static const char note[] = "(the beginning is omitted)\n";
	struct stat st;
	uint64_t total = fstat(fd, &st) == 0 ? (uint64_t)st.st_size : 0;
	size_t bytes = total < TASK_PROCESS_TEXT_MAX ? (size_t)total : TASK_PROCESS_TEXT_MAX;
	char *text = mem_calloc(bytes + sizeof note, 1);

	(void)file_read_at(fd, total - bytes, bytes < total ? stpcpy(text, note) : text, bytes);
	return text;
}

void task_process_fini(struct task_process *process)
{
	while (process->pid != 0 && waitpid(process->pid, NULL, 0) < 0 && errno == EINTR) {
	}
	if (process->output >= 0)
		close(process->output);
	if (process->messages >= 0)
		close(process->messages);
	if (process->report >= 0)
		close(process->report);
}
