/* The doors answer to a new key of the API, or stay as they were. */
#include "node/manage/admin/server/admin_impl.h"

#include "tests/unit/node/manage/admin/admin_rig.h"

#include <sodium.h>
#include <sys/resource.h>
#include <sys/socket.h>

/* Other descriptors come and go: a test beside this one may connect to a port that it had before. */
static unsigned count_listeners(void)
{
	unsigned count = 0;

	for (int fd = 0; fd < 256; fd++) {
		int listens = 0;

		getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
		count += listens != 0;
	}
	return count;
}

/* The process can open one more descriptor, and no second one. */
static struct rlimit leave_one_descriptor(void)
{
	struct rlimit before, now;
	int next = dup(0);

	assert_true(next >= 0);
	close(next);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	now = before;
	now.rlim_cur = (rlim_t)next + 1;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &now), 0);
	return before;
}

static void what_was_opened_for_half_a_key_is_closed(void **state)
{
	struct node *node = *state;
	struct admin *admin = node->admin;
	const struct cluster_key own = admin->config.api_key;
	const size_t key_count = admin->key_count;
	unsigned before = count_listeners();

	assert_int_equal(key_count, 1);
	crypto_box_keypair(admin->config.api_key.public_key, admin->config.api_key.secret_key);
	admin->key_count = 0; /* so that it takes this one */
	for (unsigned i = 0; i < 5; i++) {
		struct rlimit limit = leave_one_descriptor();
		int result = admin_keys_look(admin);
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
		assert_int_equal(result, -EMFILE);
		/* ZeroMQ closes them on a thread of its own. */
		for (unsigned wait = 0; count_listeners() > before && wait < WAIT_MS; wait++)
			usleep(500);
		assert_int_equal(count_listeners(), before);
	}
	admin->config.api_key = own;
	admin->key_count = key_count;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_opened_for_half_a_key_is_closed),
	};
	return cmocka_run_group_tests(tests, setup, teardown);
}
