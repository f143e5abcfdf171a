#include "ctl/image/media/temp_tree.h"

#include "proto/base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define TEMP_TREE_KEEP (64u << 20) /* bytes that are left to others */

/* In the child: its session is its own, so that the terminal's Ctrl-C does not end it. */
__attribute__((noreturn)) static void keep(const char *path, int ended_fd)
{
	int null_fd = open("/dev/null", O_RDWR);
	char byte;

	setsid();
	for (int fd = 0; null_fd >= 0 && fd <= 2; fd++)
		dup2(null_fd, fd);
	while (read(ended_fd, &byte, 1) < 0 && errno == EINTR) {
	}
	file_remove_tree(path);
	_exit(0);
}

static int make_with_keeper(const struct ctl *ctl, struct temp_tree *ret_tree)
{
	const char *parent = getenv("TMPDIR");
	int ends[2] = {-1, -1};

	parent = parent == NULL || parent[0] == '\0' ? "/var/tmp" : parent;
	ret_tree->alive_fd = -1;
	if (snprintf(ret_tree->path, sizeof ret_tree->path, "%s/pxectl-XXXXXX", parent) >=
		(int)sizeof ret_tree->path)
		return ctl_fail(ctl, CTL_REFUSED, "TMPDIR is too long: %s", parent);
	if (mkdtemp(ret_tree->path) == NULL)
		return ctl_fail(ctl, CTL_REFUSED,
			"cannot create a directory in %s: %s; choose another with TMPDIR=DIR",
			parent, strerror(errno));
	fflush(NULL); /* the child must not write what is buffered here */
	if (pipe2(ends, O_CLOEXEC) == 0) {
		ret_tree->keeper = fork();
		if (ret_tree->keeper == 0) {
			close(ends[1]);
			keep(ret_tree->path, ends[0]);
		}
		close(ends[0]);
		ret_tree->alive_fd = ends[1];
	}
	if (ends[0] < 0 || ret_tree->keeper < 0) {
		int error = errno;
		rmdir(ret_tree->path);
		if (ends[1] >= 0)
			close(ends[1]);
		return ctl_fail(ctl, CTL_REFUSED, "cannot start a process: %s", strerror(error));
	}
	return CTL_OK;
}

int temp_tree_open(const struct ctl *ctl, struct temp_tree *ret_tree)
{
	sigset_t before;
	int result;

	/* Whoever is told to end between making the directory and having a keeper would leave it.
	 * The keeper inherits that, and ends with its parent only. */
	ctl_hold_signals(&before);
	result = make_with_keeper(ctl, ret_tree);
	if (result != CTL_OK)
		ret_tree->path[0] = '\0';
	sigprocmask(SIG_SETMASK, &before, NULL);
	return result;
}

void temp_tree_close(struct temp_tree *tree)
{
	if (tree->path[0] == '\0')
		return;
	close(tree->alive_fd);
	while (waitpid(tree->keeper, NULL, 0) < 0 && errno == EINTR) {
	}
	tree->path[0] = '\0';
}

const char *temp_tree_path(
	const struct temp_tree *tree, const char *name, char ret_path[TEMP_TREE_PATH_BYTES])
{
	snprintf(ret_path, TEMP_TREE_PATH_BYTES, "%s/%.14s", tree->path, name);
	return ret_path;
}

uint64_t temp_tree_room(const char *path)
{
	uint64_t room = file_free_bytes(path);

	if (room == UINT64_MAX)
		return room;
	return room > TEMP_TREE_KEEP ? room - TEMP_TREE_KEEP : 0;
}
