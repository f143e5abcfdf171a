/* The configuration as the threads see it follows the durable state, whatever became of that. */
#include "node/files/content/cache/content_config.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void put_state(struct fixture *f, uint64_t revision, const char *domain)
{
	Pxe__Clock clock = PXE__CLOCK__INIT;
	Pxe__Settings settings = PXE__SETTINGS__INIT;

	clock.revision = revision;
	clock.stamp_ms = 1;
	settings.domain = fixture_text(domain);
	fixture_put(f, RECORD_CLOCK, NULL, 0, &clock.base);
	fixture_put(f, RECORD_SETTINGS, NULL, 0, &settings.base);
	fixture_sync(f);
}

static void expect_domain(struct content_config *config, const char *domain)
{
	const struct content_snapshot *snapshot;

	/* Again: nothing was written since. */
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(content_config_acquire(config, &snapshot), 0);
		assert_string_equal(
			model_settings(content_snapshot_model(snapshot))->domain, domain);
		content_config_release(config, snapshot);
	}
}

/* A node whose state is found to differ gets that of another, which has the same revision; a copy of
 * another history may have a lower one. */
static void test_a_state_that_was_replaced_is_loaded_whatever_its_revision(void **state)
{
	(void)state;
	struct fixture *f = fixture_open(1);
	struct content_config *config = content_config_new(f->kv);

	put_state(f, 7, "old.example");
	expect_domain(config, "old.example");
	kv_state_clear(f->kv);
	put_state(f, 7, "same.example");
	expect_domain(config, "same.example");
	kv_state_clear(f->kv);
	put_state(f, 3, "lower.example");
	expect_domain(config, "lower.example");
	put_state(f, 4, "next.example");
	expect_domain(config, "next.example");
	content_config_free(config);
	fixture_close(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_state_that_was_replaced_is_loaded_whatever_its_revision),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
