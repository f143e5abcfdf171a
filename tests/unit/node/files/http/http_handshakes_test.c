/* The queue of TLS handshakes: its order, its limit, and the priority of its threads. */
#include "node/files/http/http_handshakes.h"

#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#define STEPS_MAX (HTTP_HANDSHAKES_WAITING_MAX + 10)
#define FLOODER   0x0a000001u
#define MACHINE   0x0a000002u

struct step {
	struct http_handshake handshake;
	struct rig *rig;
	size_t turn; /* from 1; 0: it has not run */
	bool is_dropped;
};

/* One thread, which is held in the first step until the test has added the others. */
struct rig {
	struct http_handshakes *handshakes;
	sem_t held, released, done;
	struct step step[STEPS_MAX];
	size_t count, turns;
	int nice;
};

static void on_run(void *ctx)
{
	struct step *step = ctx;
	struct rig *rig = step->rig;

	if (step == &rig->step[0]) {
		rig->nice = getpriority(PRIO_PROCESS, (id_t)gettid());
		sem_post(&rig->held);
		sem_wait(&rig->released);
		return;
	}
	step->turn = ++rig->turns;
	sem_post(&rig->done);
}

static void on_drop(void *ctx)
{
	struct step *step = ctx;

	step->is_dropped = true;
	sem_post(&step->rig->done);
}

static const struct step *add(struct rig *rig, ipaddr client_ip, bool is_begun)
{
	struct step *step = &rig->step[rig->count++];

	step->rig = rig;
	step->handshake = (struct http_handshake){.client_ip = client_ip,
		.is_begun = is_begun,
		.ctx = step,
		.run = on_run,
		.drop = on_drop};
	http_handshakes_add(rig->handshakes, &step->handshake);
	return step;
}

static void run_all(struct rig *rig)
{
	sem_post(&rig->released);
	for (size_t i = 1; i < rig->count; i++)
		sem_wait(&rig->done);
}

static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);

	sem_init(&rig->held, 0, 0);
	sem_init(&rig->released, 0, 0);
	sem_init(&rig->done, 0, 0);
	assert_int_equal(http_handshakes_start(1, &rig->handshakes), 0);
	add(rig, FLOODER, false);
	sem_wait(&rig->held);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct rig *rig = *state;

	sem_post(&rig->released);
	http_handshakes_free(rig->handshakes);
	free(rig);
	return 0;
}

static void test_a_flood_delays_another_client_by_one_step(void **state)
{
	struct rig *rig = *state;

	for (size_t i = 0; i < 500; i++)
		add(rig, FLOODER, false);
	const struct step *step = add(rig, MACHINE, false);

	run_all(rig);
	assert_in_range(step->turn, 1, 2);
	assert_int_equal(rig->turns, 501);
}

static void test_a_begun_handshake_precedes_new_ones(void **state)
{
	struct rig *rig = *state;
	const struct step *first = add(rig, MACHINE, false), *second = add(rig, MACHINE, false);
	const struct step *begun = add(rig, MACHINE, true);

	run_all(rig);
	assert_int_equal(begun->turn, 1);
	assert_int_equal(first->turn, 2);
	assert_int_equal(second->turn, 3);
}

static void test_a_full_queue_drops_the_newest_of_the_busiest_client(void **state)
{
	struct rig *rig = *state;
	const struct step *newest = NULL;

	for (size_t i = 0; i < HTTP_HANDSHAKES_WAITING_MAX; i++)
		newest = add(rig, FLOODER, false);
	const struct step *step = add(rig, MACHINE, false);

	run_all(rig);
	assert_true(newest->is_dropped && newest->turn == 0);
	assert_false(step->is_dropped);
	assert_int_equal(rig->turns, HTTP_HANDSHAKES_WAITING_MAX);
}

static void test_the_thread_has_a_lower_priority(void **state)
{
	const struct rig *rig = *state;
	int own = getpriority(PRIO_PROCESS, (id_t)gettid());

	assert_int_equal(rig->nice, own + 5 < 19 ? own + 5 : 19);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_a_flood_delays_another_client_by_one_step),
		TEST(test_a_begun_handshake_precedes_new_ones),
		TEST(test_a_full_queue_drops_the_newest_of_the_busiest_client),
		TEST(test_the_thread_has_a_lower_priority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
