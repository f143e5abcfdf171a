/* The limit against a model of a port, with an endless queue of machines. */
#include "node/files/admission/admission_limit.h"
#include "node/files/admission/admission_pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define TICK_MS 250
#define MBIT    125000.0

struct port {
	struct admission_limit limit;
	double port_mbit, machine_mbit, file_mb;
	unsigned loss_percent;
	bool is_closed; /* the machines that wait do not return */
	uint32_t running, most_running, chance;
	double unfinished_bytes;
};

/* Returns the use of the port in percent. The measurements are off by up to 3 %. */
static unsigned run(struct port *port, unsigned seconds)
{
	double sum = 0;

	port->most_running = 0;
	for (unsigned ms = 0; ms < seconds * 1000; ms += TICK_MS) {
		for (; !port->is_closed &&
			(port->running < port->limit.slots || port->limit.trial.offered > 0);
			port->running++)
			admission_limit_on_start(&port->limit, port->running < port->limit.slots);
		if (port->most_running < port->running)
			port->most_running = port->running;
		const double wanted = port->running * port->machine_mbit;
		const double bytes = (wanted < port->port_mbit ? wanted : port->port_mbit) * MBIT *
				     TICK_MS / 1000;

		port->chance = port->chance * 1103515245 + 12345;
		admission_limit_step(&port->limit,
			&(struct admission_sample){
				.bytes = (uint64_t)(bytes * (97 + (port->chance >> 16) % 7) / 100),
				.retransmitted_bytes = (uint64_t)(bytes * port->loss_percent / 100),
				.elapsed_ms = TICK_MS,
				.used = port->running,
				.pressing = port->running,
				.has_waiting = true});
		sum += bytes;
		port->unfinished_bytes += bytes;
		for (; port->running > 0 && port->unfinished_bytes >= port->file_mb * 1e6;
			port->running--)
			port->unfinished_bytes -= port->file_mb * 1e6;
	}
	return (unsigned)(100 * sum / (port->port_mbit * MBIT * seconds) + 0.5);
}

static struct port port_of(double port_mbit, double machine_mbit, double file_mb)
{
	struct port port = {
		.port_mbit = port_mbit, .machine_mbit = machine_mbit, .file_mb = file_mb};

	admission_limit_init(&port.limit);
	return port;
}

static void any_port_is_filled_by_few_more_machines_than_it_needs(void **state)
{
	static const double ports[] = {10, 100, 1000, 25000}, machines[] = {20, 100, 1000},
			    files[] = {3, 100, 3000};

	(void)state;
	for (unsigned i = 0; i < 4 * 3 * 3; i++) {
		struct port port = port_of(ports[i % 4], machines[i / 4 % 3], files[i / 12]);
		const double needed =
			port.port_mbit / (port.machine_mbit < 100 ? port.machine_mbit : 100);
		/* Trials add downloads only where these end seconds apart. */
		const double apart_s = 8 * port.file_mb / port.port_mbit;
		const unsigned trials = apart_s < 2 ? 0 : apart_s < 10 ? 8 : 24;

		assert_in_range(run(&port, 600), 93, 100);
		assert_in_range(port.most_running, 1, (unsigned)(3 * needed) + 9 + trials);
		assert_true(port.limit.is_saturated);
	}
}

static void the_limit_follows_slower_machines_and_a_faster_port(void **state)
{
	struct port port = port_of(100, 1000, 10);

	(void)state;
	(void)run(&port, 60);
	port.machine_mbit = 2;
	assert_in_range(run(&port, 300), 90, 100);
	port.port_mbit = 1000;
	assert_in_range(run(&port, 300), 90, 100);
}

static void loss_elsewhere_does_not_leave_the_port_idle(void **state)
{
	struct port port = port_of(1000, 10, 100);

	(void)state;
	port.loss_percent = 5;
	assert_in_range(run(&port, 600), 85, 100);
}

static void a_steady_rate_of_slow_machines_keeps_no_machine_waiting(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 12; i++) {
		struct port port = port_of(10000, 2, 3000);
		const uint32_t before = 4u << i / 2;

		port.loss_percent = i % 2 * 5;
		port.running = before;
		port.is_closed = true;
		for (unsigned s = 0; s < 30; s++) {
			port.limit.slots = before - 1;
			(void)run(&port, 1);
		}
		assert_true(port.limit.is_saturated);
		port.is_closed = false;
		(void)run(&port, 1);
		assert_true(port.running > before);
		(void)run(&port, 10);
		assert_true(port.running > 2 * before);
	}
}

static void a_port_that_passes_nothing_or_is_idle_is_not_saturated(void **state)
{
	struct port port = port_of(100, 1000, 10);

	(void)state;
	(void)run(&port, 60);
	struct admission_limit idle = port.limit;

	admission_limit_step(&idle, &(struct admission_sample){.elapsed_ms = 30000});
	assert_false(idle.is_saturated || idle.capacity_bytes_per_s != 0);
	port.port_mbit = 0.01;
	port.loss_percent = 100;
	(void)run(&port, 5);
	assert_false(port.limit.is_saturated || port.limit.capacity_bytes_per_s != 0);
}

/* A hundred downloads on a port of 6 MB/s. Returns the sum of their rates at the end; 0: no limit. */
static uint64_t pace_crowd(enum admission_replication replication, unsigned faulty_percent)
{
	const uint64_t port = 6000000;
	struct admission_pace pace = {0};
	uint64_t sum = 0;

	for (unsigned tick = 0; tick < 400; tick++) {
		const uint64_t sent = sum != 0 ? sum : port * 3 / 2,
			       passed = sent < port ? sent : port;
		const struct admission_sample sample = {.bytes = passed / 4,
			.retransmitted_bytes = (sent - passed + sent * faulty_percent / 100) / 4,
			.elapsed_ms = TICK_MS,
			.pressing = 100};

		sum = 100 * admission_pace_step(&pace, &sample, replication);
	}
	return sum;
}

static void a_crowd_is_paced_to_the_port_only_if_replication_suffers(void **state)
{
	(void)state;
	assert_in_range(pace_crowd(ADMISSION_REPLICATION_LOSES, 0), 5700000, 6300000);
	assert_in_range(pace_crowd(ADMISSION_REPLICATION_LOSES, 5), 3000000, 6000000);
	assert_in_range(pace_crowd(ADMISSION_REPLICATION_LAGS, 0), 1500000, 4000000);
	assert_int_equal(pace_crowd(ADMISSION_REPLICATION_SOUND, 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_port_is_filled_by_few_more_machines_than_it_needs),
		cmocka_unit_test(the_limit_follows_slower_machines_and_a_faster_port),
		cmocka_unit_test(loss_elsewhere_does_not_leave_the_port_idle),
		cmocka_unit_test(a_steady_rate_of_slow_machines_keeps_no_machine_waiting),
		cmocka_unit_test(a_crowd_is_paced_to_the_port_only_if_replication_suffers),
		cmocka_unit_test(a_port_that_passes_nothing_or_is_idle_is_not_saturated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
