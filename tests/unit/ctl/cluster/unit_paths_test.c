/* The drop-in that lets the unit write where the state is. */
#include "ctl/cluster/unit_paths.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define DROP_IN "/etc/systemd/system/pxecluster.service.d/data.conf"

/* A machine's file system that has the unit, and what was told. */
struct machine {
	char root[32], *told;
	size_t told_bytes;
	struct ctl ctl;
};

static void make(const struct machine *m, const char *path)
{
	char text[256];

	snprintf(text, sizeof text, "%s%s", m->root, path);
	assert_int_equal(mkdir(text, 0755), 0);
}

static int setup(void **state)
{
	struct machine *m = calloc(1, sizeof *m);
	char unit[128];
	FILE *file;

	assert_non_null(m);
	snprintf(m->root, sizeof m->root, "/tmp/unit-paths-XXXXXX");
	assert_non_null(mkdtemp(m->root));
	make(m, "/etc");
	make(m, "/etc/systemd");
	make(m, "/etc/systemd/system");
	snprintf(unit, sizeof unit, "%s/etc/systemd/system/pxecluster.service", m->root);
	file = fopen(unit, "w");
	assert_non_null(file);
	fclose(file);
	m->ctl.err = open_memstream(&m->told, &m->told_bytes);
	*state = m;
	return 0;
}

static int teardown(void **state)
{
	struct machine *m = *state;
	char command[64];

	fclose(m->ctl.err);
	free(m->told);
	snprintf(command, sizeof command, "rm -rf %s", m->root);
	assert_int_equal(system(command), 0);
	free(m);
	return 0;
}

/* "": there is none. */
static const char *drop_in(const struct machine *m, char text[256])
{
	char path[128];
	size_t bytes = 0;
	FILE *file;

	snprintf(path, sizeof path, "%s" DROP_IN, m->root);
	file = fopen(path, "r");
	if (file != NULL) {
		bytes = fread(text, 1, 255, file);
		fclose(file);
	}
	text[bytes] = '\0';
	return text;
}

static void a_state_elsewhere_gets_its_drop_in(void **state)
{
	struct machine *m = *state;
	char text[256];

	unit_paths_write(&m->ctl, m->root, "/srv/100% pxe");
	assert_string_equal(drop_in(m, text), "[Service]\nReadWritePaths=\"-/srv/100%% pxe\"\n");
	fflush(m->ctl.err);
	assert_non_null(strstr(m->told, DROP_IN));
}

static void the_usual_place_needs_none(void **state)
{
	struct machine *m = *state;
	char text[256];

	unit_paths_write(&m->ctl, m->root, "/var/lib/pxecluster");
	unit_paths_write(&m->ctl, m->root, "/var/lib/pxecluster/a");
	assert_string_equal(drop_in(m, text), "");
	unit_paths_write(&m->ctl, m->root, "/var/lib/pxecluster2");
	assert_string_not_equal(drop_in(m, text), "");
}

static void what_the_unit_cannot_see_is_refused(void **state)
{
	struct machine *m = *state;
	char text[256];

	unit_paths_write(&m->ctl, m->root, "/home/pxe");
	assert_string_equal(drop_in(m, text), "");
	fflush(m->ctl.err);
	assert_non_null(strstr(m->told, "note: --data /home/pxe"));
	assert_int_equal(unit_paths_check(&m->ctl, "/homes/pxe"), CTL_OK);
	assert_int_equal(unit_paths_check(&m->ctl, "/home/pxe"), CTL_USAGE);
	fflush(m->ctl.err);
	assert_non_null(strstr(m->told, "cannot access /home; choose another directory"));
}

static void who_may_not_write_it_is_told_its_lines(void **state)
{
	struct machine *m = *state;
	char path[128];
	FILE *file;

	snprintf(path, sizeof path, "%s/etc/systemd/system/pxecluster.service.d", m->root);
	file = fopen(path, "w"); /* no directory can be there */
	assert_non_null(file);
	fclose(file);
	unit_paths_write(&m->ctl, m->root, "/srv/pxe");
	fflush(m->ctl.err);
	assert_non_null(strstr(m->told, DROP_IN));
	assert_non_null(strstr(m->told, "[Service]\nReadWritePaths=\"-/srv/pxe\"\n"));
	assert_non_null(strstr(m->told, "systemctl daemon-reload"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_state_elsewhere_gets_its_drop_in, setup, teardown),
		cmocka_unit_test_setup_teardown(the_usual_place_needs_none, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_the_unit_cannot_see_is_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_may_not_write_it_is_told_its_lines, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
