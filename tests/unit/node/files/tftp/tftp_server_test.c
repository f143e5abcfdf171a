/* The TFTP server over loopback: a client written here, that can lose packets and drive many
 * transfers at once, and the clients of others where they are installed. */
#include "tests/unit/node/files/tftp/tftp_server_fixture.h"

static void files_of_every_size_arrive(void **state)
{
	struct fixture *fixture = *state;
	static const uint64_t sizes[] = {0, 1, 511, 512, 513, 1468, 2936, 100000};
	static const struct tftp_options options[] = {
		{0},
		{.present = TFTP_HAS_BLKSIZE, .blksize = 1468},
		{.present = TFTP_HAS_BLKSIZE | TFTP_HAS_TSIZE | TFTP_HAS_WINDOWSIZE,
			.blksize = 1468,
			.windowsize = 4},
		{.present = TFTP_HAS_WINDOWSIZE | TFTP_HAS_TIMEOUT, .windowsize = 64, .timeout = 3},
		{.present = TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE,
			.blksize = 8,
			.windowsize = 100},
		{.present = TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE,
			.blksize = 65464,
			.windowsize = 64},
	};
	unsigned transfers = 0;
	for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
		char name[64];
		make_file(fixture, sizes[i]);
		snprintf(name, sizeof name, "size-%llu", (unsigned long long)sizes[i]);
		for (size_t j = 0; j < sizeof options / sizeof options[0]; j++, transfers++) {
			struct tftp_client client = fetch(fixture, name, &options[j], 0);
			tftp_client_expect_file(&client, sizes[i]);
			assert_int_equal(client.got_oack, options[j].present != 0);
			assert_int_equal(client.oack.present, options[j].present);
			assert_true(
				client.blksize <= options[j].blksize || options[j].blksize == 0);
			if (options[j].present & TFTP_HAS_TSIZE)
				assert_true(
					client.oack.tsize == sizes[i]); /* FIELD 48, for 0 too */
		}
	}
	WAIT_UNTIL(stats_of(fixture).done == transfers);
	assert_int_equal(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_START], transfers);
	WAIT_UNTIL(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_DONE] == transfers);
	WAIT_UNTIL(stats_of(fixture).active == 0);
}

static void two_hundred_transfers_at_once(void **state)
{
	struct fixture *fixture = *state;
	enum { COUNT = 200, BYTES = 300000 };
	struct tftp_client *clients = calloc(COUNT, sizeof *clients);
	assert_non_null(clients);
	make_file(fixture, BYTES);
	for (unsigned i = 0; i < COUNT; i++) {
		struct tftp_options options = {
			.present = i % 3 ? TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE : 0,
			.blksize = 1468,
			.windowsize = 1 + i % 8};
		tftp_client_open(&clients[i], LOOPBACK, fixture->port);
		/* As from several machines, or the bound of one client would hold some back. */
		struct sockaddr_in from = {
			.sin_family = AF_INET, .sin_addr.s_addr = htonl(LOOPBACK + 1 + i % 8)};
		assert_int_equal(bind(clients[i].fd, (struct sockaddr *)&from, sizeof from), 0);
		/* On a busy host, a retransmitted request would start a second transfer. */
		clients[i].patient = true;
		tftp_client_request(&clients[i], "size-300000", &options);
		/* At a single port, a request is dropped if it arrives while another transfer's
		 * socket is bound but not yet connected. The reply stays unread until all have one. */
		struct pollfd reply = {.fd = clients[i].fd, .events = POLLIN};
		assert_int_equal(poll(&reply, 1, TFTP_CLIENT_PATIENCE_MS), 1);
	}
	tftp_clients_run(clients, COUNT);
	for (unsigned i = 0; i < COUNT; i++) {
		tftp_client_expect_file(&clients[i], BYTES);
		close(clients[i].fd);
	}
	free(clients);
	WAIT_UNTIL(stats_of(fixture).done == COUNT);
	assert_int_equal(stats_of(fixture).failed, 0);
}

static void lost_packets_are_repaired(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options options[] = {
		{.present = TFTP_HAS_BLKSIZE, .blksize = 1468},
		{.present = TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE,
			.blksize = 1468,
			.windowsize = 16},
	};
	make_file(fixture, 300000);
	for (size_t i = 0; i < 2; i++) {
		struct tftp_client client = fetch(fixture, "size-300000", &options[i], 5);
		tftp_client_expect_file(&client, 300000);
		assert_true(client.dropped > 0);
	}
	/* A last ACK may be among what was lost; then the transfer ends by the closed port. */
	WAIT_UNTIL(stats_of(fixture).done == 2);
	assert_true(stats_of(fixture).resent_blocks > 0);
}

/* FIELD 51: the number rolls over, and the event says that this is not for every firmware. */
static void more_than_65535_blocks(void **state)
{
	struct fixture *fixture = *state;
	struct tftp_options options = {
		.present = TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE, .blksize = 8, .windowsize = 32};
	make_file(fixture, 8 * 66000 + 5);
	struct tftp_client client = fetch(fixture, "size-528005", &options, 0);
	tftp_client_expect_file(&client, 528005);
	assert_true(client.blocks == 66001);
	WAIT_UNTIL(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_DONE] == 1);
	assert_non_null(strstr(fixture->done_text, "size-528005: 66001 blocks of 8 bytes"));
	options.blksize = 16;
	client = fetch(fixture, "size-528005", &options, 0);
	tftp_client_expect_file(&client, 528005);
	WAIT_UNTIL(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_DONE] == 2);
	assert_string_equal(fixture->done_text, "size-528005");
}

/* FIELD 47: EDK2 asks the size, drops the transfer, and asks again, at times from the same port. */
static void a_size_probe_is_no_failure(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options ask = {.present = TFTP_HAS_TSIZE};
	static const struct tftp_options real = {
		.present = TFTP_HAS_TSIZE | TFTP_HAS_BLKSIZE, .blksize = 1024};
	make_file(fixture, 5000);
	struct tftp_client client;
	for (int with_error = 0; with_error < 2; with_error++) {
		tftp_client_open(&client, LOOPBACK, fixture->port);
		tftp_client_request(&client, "size-5000", &ask);
		uint8_t answer[600];
		struct pollfd poll_fd = {.fd = client.fd, .events = POLLIN};
		struct sockaddr_in from;
		socklen_t from_bytes = sizeof from;
		assert_int_equal(poll(&poll_fd, 1, TFTP_CLIENT_PATIENCE_MS), 1);
		assert_true(recvfrom(client.fd, answer, sizeof answer, 0, (struct sockaddr *)&from,
				    &from_bytes) > 0);
		assert_memory_equal(answer,
			"\0\6tsize\0"
			"5000",
			13);
		if (with_error)
			sendto(client.fd, "\0\5\0\10\0", 5, 0, (struct sockaddr *)&from,
				sizeof from);
		tftp_client_request(&client, "size-5000", &real);
		tftp_clients_run(&client, 1);
		tftp_client_expect_file(&client, 5000);
		close(client.fd);
	}
	WAIT_UNTIL(stats_of(fixture).done == 2 && stats_of(fixture).probed == 2);
	assert_int_equal(stats_of(fixture).failed, 0);
	assert_int_equal(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_START], 2);
}

/* FIELD 49, FIELD 50: the blocks fit the link, whatever is asked; nobody gets larger ones than it
 * asked for, and odd sizes are granted as they are. */
static void blocks_are_no_longer_than_asked_and_fit_the_link(void **state)
{
	struct fixture *fixture = *state;
	static const uint32_t asked[] = {512, 1024, 1408, 1428, 1463, 1468, 65464};
	make_file(fixture, 100000);
	for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
		struct tftp_options options = {.present = TFTP_HAS_BLKSIZE, .blksize = asked[i]};
		struct tftp_client client = fetch(fixture, "size-100000", &options, 0);
		tftp_client_expect_file(&client, 100000);
		if (asked[i] < 1500)
			assert_int_equal(client.blksize, asked[i]);
		else /* the loopback interface carries 65536 bytes */
			assert_in_range(client.blksize, 1468, 65536 - 32);
	}
}

/* FIELD 61 */
static void all_leaves_from_one_port_where_that_is_wanted(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	static const struct tftp_options window = {
		.present = TFTP_HAS_BLKSIZE | TFTP_HAS_WINDOWSIZE,
		.blksize = 1024,
		.windowsize = 8};
	make_file(fixture, 100000);
	struct tftp_client all[3];
	for (size_t i = 0; i < 3; i++) {
		tftp_client_open(&all[i], LOOPBACK, fixture->port);
		tftp_client_request(&all[i], "size-100000", i == 0 ? &none : &window);
	}
	tftp_clients_run(all, 3);
	for (size_t i = 0; i < 3; i++) {
		tftp_client_expect_file(&all[i], 100000);
		assert_int_equal(all[i].peer.sin_port, htons(fixture->port));
		close(all[i].fd);
	}
	WAIT_UNTIL(stats_of(fixture).done == 3 && stats_of(fixture).active == 0);
	assert_int_equal(stats_of(fixture).strays, 0);
}

/* FIELD 61: with one port there is one transfer for each port of a client; what comes right behind
 * the first block is a copy from the network, another name is a client that has moved on. */
static void a_client_that_begins_anew_at_the_single_port_is_heard(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	make_file(fixture, 100000);
	make_file(fixture, 513);
	struct tftp_client client;
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-100000", &none);
	while (client.blocks < 20) {
		struct pollfd poll_fd = {.fd = client.fd, .events = POLLIN};
		assert_int_equal(poll(&poll_fd, 1, TFTP_CLIENT_PATIENCE_MS), 1);
		tftp_client_read(&client);
	}
	tftp_client_send(&client, client.request, client.request_bytes);
	WAIT_UNTIL(stats_of(fixture).requests == 2);
	assert_int_equal(stats_of(fixture).active, 1);
	assert_int_equal(stats_of(fixture).started, 1);

	client.received = client.blocks = 0;
	tftp_client_request(&client, "size-513", &none);
	WAIT_UNTIL(stats_of(fixture).requests == 3);
	assert_int_equal(stats_of(fixture).failed, 1);
	/* Blocks of the first file may still be on their way: they are taken for nothing else, as
	 * both files begin alike. */
	WAIT_UNTIL(stats_of(fixture).started == 2);
	tftp_clients_run(&client, 1);
	assert_true(client.finished);
	close(client.fd);
	WAIT_UNTIL(stats_of(fixture).done == 1 && stats_of(fixture).active == 0);
}

/* The last block is sent again when its ACK is late, and so the last ACK comes twice: at a single
 * port the second finds no transfer any more. */
static void a_late_ack_at_the_single_port_is_no_error(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	make_file(fixture, 5000);
	struct tftp_client client;
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-5000", &none);
	tftp_clients_run(&client, 1);
	tftp_client_expect_file(&client, 5000);
	WAIT_UNTIL(stats_of(fixture).done == 1 && stats_of(fixture).active == 0);
	/* The ended transfer's own socket, which takes no notice, may be there for a moment yet. */
	WAIT_UNTIL((tftp_client_ack(&client), stats_of(fixture).strays > 0));
	/* What is asked next is answered behind what the ACK was answered. */
	tftp_client_send(&client, client.request, client.request_bytes);
	WAIT_UNTIL(stats_of(fixture).started == 2);
	struct pollfd poll_fd = {.fd = client.fd, .events = POLLIN};
	assert_int_equal(poll(&poll_fd, 1, TFTP_CLIENT_PATIENCE_MS), 1);
	while (tftp_client_read(&client))
		;
	assert_int_equal(client.error_code, -1);
	close(client.fd);
}

static void a_repeated_request_has_one_transfer(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options options = {.present = TFTP_HAS_BLKSIZE, .blksize = 1024};
	make_file(fixture, 5000);
	struct tftp_client client;
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-5000", &options);
	tftp_client_send(&client, client.request, client.request_bytes);
	tftp_clients_run(&client, 1); /* asserts that all comes from one port */
	tftp_client_expect_file(&client, 5000);
	assert_int_equal(stats_of(fixture).started, 1);
	close(client.fd);
}

static void replies_leave_from_the_address_that_was_asked(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	make_file(fixture, 5000);
	for (uint32_t ip = LOOPBACK; ip < LOOPBACK + 3; ip++) {
		struct tftp_client client;
		tftp_client_open(&client, ip, fixture->port);
		tftp_client_request(&client, "size-5000", &none);
		tftp_clients_run(&client, 1); /* tftp_client_read() asserts the source */
		tftp_client_expect_file(&client, 5000);
		tftp_client_open(&client, ip, fixture->port);
		tftp_client_request(&client, "missing", &none);
		tftp_clients_run(&client, 1);
		assert_int_equal(client.error_code, TFTP_ENOTFOUND);
	}
}

static void one_client_has_a_bounded_share(void **state)
{
	struct fixture *fixture = *state;
	enum { COUNT = TFTP_SERVER_CLIENT_MAX + 5 };
	static const struct tftp_options none = {0};
	struct tftp_client clients[COUNT];
	make_file(fixture, 5000);
	for (unsigned i = 0; i < COUNT; i++) {
		tftp_client_open(&clients[i], LOOPBACK, fixture->port);
		tftp_client_request(&clients[i], "size-5000", &none);
	}
	WAIT_UNTIL(stats_of(fixture).limited == 5);
	assert_int_equal(stats_of(fixture).active, TFTP_SERVER_CLIENT_MAX);
	tftp_clients_run(
		clients, COUNT); /* those that were dropped ask again, and get their file */
	for (unsigned i = 0; i < COUNT; i++) {
		tftp_client_expect_file(&clients[i], 5000);
		close(clients[i].fd);
	}
}

/* Requests that nobody stands behind fill the client's share, as others could do in its name. */
static void unanswered_transfers_give_way(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client silent[TFTP_SERVER_CLIENT_MAX], client;
	make_file(fixture, 5000);
	for (unsigned i = 0; i < TFTP_SERVER_CLIENT_MAX; i++) {
		tftp_client_open(&silent[i], LOOPBACK, fixture->port);
		tftp_client_request(&silent[i], "size-5000", &none);
	}
	WAIT_UNTIL(stats_of(fixture).active == TFTP_SERVER_CLIENT_MAX);
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-5000", &none);
	tftp_clients_run(&client, 1); /* asks until it is served */
	tftp_client_expect_file(&client, 5000);
	close(client.fd);
	assert_int_equal(stats_of(fixture).failed, 0); /* none had to time out first */
	assert_true(stats_of(fixture).limited >= 1);
	for (unsigned i = 0; i < TFTP_SERVER_CLIENT_MAX; i++)
		close(silent[i].fd);
}

/* Blobs are never cut; if a disk fails all the same, the transfer fails and not the server. */
static void a_file_cut_short_fails_one_transfer_only(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client;
	char path[128];
	make_file(fixture, 100000);
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-100000", &none);
	WAIT_UNTIL(stats_of(fixture).active == 1);
	snprintf(path, sizeof path, "%s/size-100000", fixture->directory);
	assert_int_equal(truncate(path, 0), 0);
	tftp_clients_run(&client, 1);
	assert_int_equal(client.error_code, TFTP_EUNDEF);
	close(client.fd);
	make_file(fixture, 513);
	client = fetch(fixture, "size-513", &none, 0);
	tftp_client_expect_file(&client, 513);
	assert_int_equal(stats_of(fixture).failed, 1);
	WAIT_UNTIL(fixture->events[PXE__EVENT_KIND__EVENT_TFTP_FAILED] == 1);
}

static void a_client_that_vanishes_is_noticed(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client;
	make_file(fixture, 100000);
	tftp_client_open(&client, LOOPBACK, fixture->port);
	tftp_client_request(&client, "size-100000", &none);
	WAIT_UNTIL(stats_of(fixture).active == 1);
	close(client.fd); /* the next block meets a closed port */
	WAIT_UNTIL(stats_of(fixture).active == 0);
	assert_int_equal(stats_of(fixture).failed, 1);
}

static void a_server_with_transfers_closes(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options options = {.present = TFTP_HAS_BLKSIZE, .blksize = 1024};
	struct tftp_client clients[8];
	make_file(fixture, 100000);
	for (unsigned i = 0; i < 8; i++) {
		tftp_client_open(&clients[i], LOOPBACK, fixture->port);
		tftp_client_request(&clients[i], "size-100000", &options);
		/* At a single port, the socket of a new transfer could swallow the next request. */
		struct pollfd reply = {.fd = clients[i].fd, .events = POLLIN};
		assert_int_equal(poll(&reply, 1, TFTP_CLIENT_PATIENCE_MS), 1);
	}
	WAIT_UNTIL(stats_of(fixture).active == 8);
	assert_int_equal(teardown(state), 0);
	assert_int_equal(setup(state), 0);
	for (unsigned i = 0; i < 8; i++)
		close(clients[i].fd);
}

static void a_taken_port_is_named(void **state)
{
	struct fixture *fixture = *state;
	static const ipaddr address = LOOPBACK;
	struct tftp_server *second = NULL;
	char error[256] = "";
	struct tftp_server_config config = {
		.content = {.source = fixture, .open = open_content, .fini = fini_content},
		.address = address,
		.port = fixture->port,
	};
	assert_int_equal(tftp_server_open(&config, &second, error, sizeof error), -EADDRINUSE);
	assert_non_null(strstr(error, "127.0.0.1 port "));
}

static void run_and_compare(
	const struct fixture *fixture, const char *program, const char *arguments)
{
	char command[1024];
	snprintf(command, sizeof command, "command -v %s >/dev/null", program);
	if (system(command) != 0)
		skip();
	snprintf(command, sizeof command,
		"cd '%s' && rm -f got && H=127.0.0.1 P=%u && %s %s >/dev/null 2>err </dev/null; "
		"cmp got size-1000003 || { cat err; exit 1; }",
		fixture->directory, fixture->port, program, arguments);
	make_file(fixture, 1000003);
	assert_int_equal(system(command), 0);
	/* Some of them send no last ACK: their closed port ends it. */
	WAIT_UNTIL(stats_of(fixture).done == 1);
}

static void tftp_hpa_gets_the_same_bytes(void **state)
{
	run_and_compare(*state, "tftp", "-m octet $H $P -c get size-1000003 got");
}

static void atftp_with_a_window_gets_the_same_bytes(void **state)
{
	run_and_compare(*state, "atftp",
		"--option 'blksize 1428' --option 'windowsize 8' --option 'tsize 0' -g -r "
		"size-1000003 -l got $H $P");
}

static void curl_gets_the_same_bytes(void **state)
{
	run_and_compare(*state, "curl", "-s -o got tftp://$H:$P/size-1000003");
}

static void busybox_gets_the_same_bytes(void **state)
{
	run_and_compare(*state, "busybox", "tftp -g -b 1024 -r size-1000003 -l got $H $P");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SERVER_TEST(files_of_every_size_arrive),
		SERVER_TEST(two_hundred_transfers_at_once),
		SERVER_TEST(lost_packets_are_repaired),
		SERVER_TEST(more_than_65535_blocks),
		SERVER_TEST(a_size_probe_is_no_failure),
		SERVER_TEST(blocks_are_no_longer_than_asked_and_fit_the_link),
		SERVER_TEST(a_repeated_request_has_one_transfer),
		SERVER_TEST(replies_leave_from_the_address_that_was_asked),
		SERVER_TEST(one_client_has_a_bounded_share),
		SERVER_TEST(unanswered_transfers_give_way),
		SERVER_TEST(a_file_cut_short_fails_one_transfer_only),
		SERVER_TEST(a_client_that_vanishes_is_noticed),
		SERVER_TEST(a_server_with_transfers_closes),
		SERVER_TEST(a_taken_port_is_named),
		SERVER_TEST(tftp_hpa_gets_the_same_bytes),
		SERVER_TEST(atftp_with_a_window_gets_the_same_bytes),
		SERVER_TEST(curl_gets_the_same_bytes),
		SERVER_TEST(busybox_gets_the_same_bytes),
		SINGLE_TEST(all_leaves_from_one_port_where_that_is_wanted),
		SINGLE_TEST(a_client_that_begins_anew_at_the_single_port_is_heard),
		SINGLE_TEST(a_late_ack_at_the_single_port_is_no_error),
		SINGLE_TEST(files_of_every_size_arrive),
		SINGLE_TEST(two_hundred_transfers_at_once),
		SINGLE_TEST(lost_packets_are_repaired),
		SINGLE_TEST(a_size_probe_is_no_failure),
		SINGLE_TEST(a_repeated_request_has_one_transfer),
		SINGLE_TEST(replies_leave_from_the_address_that_was_asked),
		SINGLE_TEST(a_client_that_vanishes_is_noticed),
		SINGLE_TEST(a_server_with_transfers_closes),
		SINGLE_TEST(a_taken_port_is_named),
		SINGLE_TEST(tftp_hpa_gets_the_same_bytes),
		SINGLE_TEST(atftp_with_a_window_gets_the_same_bytes),
		SINGLE_TEST(curl_gets_the_same_bytes),
		SINGLE_TEST(busybox_gets_the_same_bytes),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
