/* A directory that goes with the command that made it, however and whenever that ends. */
#include "ctl/image/media/temp_tree.h"

#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define ROUNDS 100

static void test_the_tree_is_removed_when_its_process_is_killed(void **state)
{
	char path[300] = "";
	int ends[2], status;
	pid_t child;

	(void)state;
	assert_int_equal(pipe(ends), 0);
	child = fork();
	if (child == 0) {
		struct ctl ctl = {.err = stderr, .out = stdout};
		struct temp_tree tree;
		char file[400];
		if (temp_tree_open(&ctl, &tree) != CTL_OK)
			_exit(1);
		snprintf(file, sizeof file, "%s/a", tree.path);
		mkdir(file, 0700);
		snprintf(file, sizeof file, "%s/a/b", tree.path);
		close(open(file, O_WRONLY | O_CREAT, 0600));
		if (write(ends[1], tree.path, sizeof tree.path) < 0)
			_exit(1);
		for (;;)
			pause();
	}
	assert_true(read(ends[0], path, sizeof path) > 0);
	assert_int_equal(access(path, F_OK), 0);
	kill(child, SIGKILL);
	waitpid(child, &status, 0);
	for (int i = 0; i < 1000 && access(path, F_OK) == 0; i++)
		usleep(10000);
	assert_int_not_equal(access(path, F_OK), 0);
	close(ends[0]);
	close(ends[1]);
}

static bool has_tree(const char *pattern)
{
	glob_t found;
	bool has = glob(pattern, 0, NULL, &found) == 0;

	if (has)
		globfree(&found);
	return has;
}

/* Ctrl-C reaches all processes of the terminal. */
static void test_ctrl_c_leaves_nothing_as_soon_as_there_is_a_tree(void **state)
{
	char directory[] = "/tmp/temp_tree_test.XXXXXX", pattern[60];

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(pattern, sizeof pattern, "%s/pxectl-*", directory);
	setenv("TMPDIR", directory, 1);
	for (int round = 0; round < ROUNDS; round++) {
		pid_t child = fork();
		if (child == 0) {
			struct ctl ctl = {.err = stderr, .out = stdout};
			struct temp_tree tree;
			setpgid(0, 0);
			temp_tree_open(&ctl, &tree);
			for (;;)
				pause();
		}
		while (!has_tree(pattern)) {
		}
		kill(-child, SIGINT);
		waitpid(child, NULL, 0);
		for (int i = 0; i < 1000 && has_tree(pattern); i++)
			usleep(10000);
		assert_false(has_tree(pattern));
	}
	unsetenv("TMPDIR");
	assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_tree_is_removed_when_its_process_is_killed),
		cmocka_unit_test(test_ctrl_c_leaves_nothing_as_soon_as_there_is_a_tree),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
