/* Contexts on the disk, and which cluster is asked. */
#include "ctl/client/context.h"
#include "ctl/client/endpoints.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct home {
	char path[64];
	struct ctl ctl;
	char *told;
	size_t told_bytes;
	struct keyfile own, api;
};

static int setup(void **state)
{
	struct home *home = calloc(1, sizeof *home);

	assert_non_null(home);
	strcpy(home->path, "/tmp/context-test-XXXXXX");
	assert_non_null(mkdtemp(home->path));
	assert_int_equal(setenv("XDG_CONFIG_HOME", home->path, 1), 0);
	home->ctl.directory = "/nonexistent";
	home->ctl.out = home->ctl.err = open_memstream(&home->told, &home->told_bytes);
	assert_int_equal(keyfile_generate("own", &home->own), 0);
	assert_int_equal(keyfile_generate("api", &home->api), 0);
	*state = home;
	return 0;
}

static int teardown(void **state)
{
	struct home *home = *state;
	char command[96];

	fclose(home->ctl.err);
	free(home->told);
	snprintf(command, sizeof command, "rm -rf '%s'", home->path);
	assert_int_equal(system(command), 0);
	free(home);
	return 0;
}

static int add(struct home *home, const char *name, const char *endpoints)
{
	return context_add(&home->ctl, name, &home->own, &home->api, endpoints);
}

static void test_the_first_is_in_use_until_another_is_chosen(void **state)
{
	struct home *home = *state;
	char current[CONTEXT_NAME_MAX + 1], **names;

	assert_int_equal(add(home, "lab", ""), CTL_OK);
	assert_int_equal(add(home, "attic", ""), CTL_OK);
	context_current(current);
	assert_string_equal(current, "lab");
	assert_int_equal(context_use(&home->ctl, "attic"), CTL_OK);
	context_current(current);
	assert_string_equal(current, "attic");
	assert_int_equal(context_list(&names), 2);
	assert_string_equal(names[0], "attic");
	assert_string_equal(names[1], "lab");
	free(names[0]);
	free(names[1]);
	free(names);
	assert_int_equal(context_remove(&home->ctl, "attic"), CTL_OK);
	context_current(current);
	assert_string_equal(current, "");
}

static void test_names_that_are_paths_are_refused(void **state)
{
	struct home *home = *state;

	assert_int_equal(add(home, "../lab", ""), CTL_USAGE);
	assert_int_equal(add(home, "a/b", ""), CTL_USAGE);
	assert_int_equal(add(home, "", ""), CTL_USAGE);
	assert_int_equal(add(home, "current", ""), CTL_USAGE);
	assert_int_equal(context_use(&home->ctl, "nosuch"), CTL_NOT_FOUND);
	assert_int_equal(context_remove(&home->ctl, ".."), CTL_NOT_FOUND);
	assert_int_equal(add(home, "lab", ""), CTL_OK);
	assert_int_equal(add(home, "lab", ""), CTL_CONFLICT);
}

static void test_the_secret_is_its_owners_alone(void **state)
{
	struct home *home = *state;
	char path[160];
	struct stat st;

	assert_int_equal(add(home, "lab", ""), CTL_OK);
	snprintf(path, sizeof path, "%s/pxectl/lab", home->path);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700);
	snprintf(path, sizeof path, "%s/pxectl/lab/own.key_secret", home->path);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
}

static void test_keys_and_nodes_come_from_the_context(void **state)
{
	struct home *home = *state;
	struct endpoints endpoints;
	const char *other = "127.0.0.9";

	assert_int_equal(endpoints_find(&home->ctl, &endpoints), CTL_UNREACHABLE);
	assert_int_equal(add(home, "lab", "pxe1 10.0.0.1:7441\npxe2 10.0.0.2:7441\n"), CTL_OK);
	assert_int_equal(endpoints_find(&home->ctl, &endpoints), CTL_OK);
	assert_true(endpoints.have_keys);
	assert_memory_equal(endpoints.keys.server_key, home->api.public_key, 32);
	assert_memory_equal(endpoints.keys.secret_key, home->own.secret_key, 32);
	assert_int_equal(endpoints.count, 2);
	assert_string_equal(endpoints.list[1].url, "tcp://10.0.0.2:7441");
	/* Another address, without a port: the same keys. */
	home->ctl.endpoints[home->ctl.endpoint_count++] = other;
	assert_int_equal(endpoints_find(&home->ctl, &endpoints), CTL_OK);
	assert_int_equal(endpoints.count, 1);
	assert_string_equal(endpoints.list[0].url, "tcp://127.0.0.9:7441");
	assert_memory_equal(endpoints.keys.server_key, home->api.public_key, 32);
	/* A name that nobody can have, and nobody is asked for: its first part is too long. */
	home->ctl.endpoints[0] =
		"a123456789b123456789c123456789d123456789e123456789f123456789g123.x";
	assert_int_equal(endpoints_find(&home->ctl, &endpoints), CTL_UNREACHABLE);
	home->ctl.endpoint_count = 0;
	home->ctl.context = "nosuch";
	assert_int_equal(endpoints_find(&home->ctl, &endpoints), CTL_NOT_FOUND);
}

static void test_the_own_key_is_made_once(void **state)
{
	struct home *home = *state;
	struct keyfile first, again;

	assert_int_equal(context_own_key(&home->ctl, &first), CTL_OK);
	assert_int_equal(context_own_key(&home->ctl, &again), CTL_OK);
	assert_memory_equal(first.secret_key, again.secret_key, 32);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_the_first_is_in_use_until_another_is_chosen, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_names_that_are_paths_are_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_secret_is_its_owners_alone, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_keys_and_nodes_come_from_the_context, setup, teardown),
		cmocka_unit_test_setup_teardown(test_the_own_key_is_made_once, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
