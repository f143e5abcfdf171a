/* [P5] A transfer goes on at the next holder of its address: two servers on loopback addresses, one
 * of which stops in the middle, and clients that must not notice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/files/tftp/tftp_server.h"
#include "proto/base/text.h"
#include "tests/unit/node/support/tftp_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#define SERVICE_IP 0x7f000909u /* 127.0.9.9 */
#define OTHER_IP   0x7f00090au
#define FILE_BYTES 3000007u
#define TEXT_BYTES 40000u

/* ---- two nodes */

struct node {
	struct fixture *fixture;
	struct node *other;
	struct tftp_server *server;
	_Atomic bool mute;       /* what it tells gets nowhere: it is dead, or cut off */
	_Atomic bool unheard;    /* what it tells is not answered */
	_Atomic uint64_t number; /* told last */
	_Atomic unsigned events[64];
	_Atomic uint64_t taken_over_at; /* by EVENT_TFTP_START; UINT64_MAX: none */
	uint8_t filling;                /* of the texts that it makes */
};

struct fixture {
	char directory[64];
	struct node node[2];
	pthread_mutex_t lock; /* of both `server` */
	bool single_port;
	uint16_t port;
};

/* "size-N": a file of the pattern; "text-N": made anew by each node, and by each otherwise;
 * "lines": a file of lines. */
static int open_content(
	void *source, const struct content_request *request, struct content *ret_content)
{
	struct node *node = source;
	char path[256], name[128];
	unsigned long long bytes;
	*ret_content = (struct content){.file.fd = -1, .media_type = "application/octet-stream"};
	snprintf(name, sizeof name, "%s", request->path + (request->path[0] == '/'));
	ret_content->stage = PXE__BOOT_STAGE__STAGE_KERNEL;
	ret_content->mac_bytes = 6;
	ret_content->mac[5] = 7;
	snprintf(ret_content->host, sizeof ret_content->host, "rack7");
	if (sscanf(name, "text-%llu", &bytes) == 1) {
		ret_content->kind = CONTENT_TEXT;
		ret_content->text = malloc(bytes + 1);
		assert_non_null(ret_content->text);
		for (size_t i = 0; i < bytes; i++)
			ret_content->text[i] = (char)(tftp_client_pattern(i) + node->filling);
		ret_content->bytes = bytes;
		return 0;
	}
	if (strncmp(name, "blob/", 5) == 0) { /* by hash: the name stands for it */
		uint8_t hash[32];
		size_t hash_bytes;
		assert_int_equal(text_hex_parse(name + 5, hash, sizeof hash, &hash_bytes), 0);
		snprintf(name, sizeof name, "%.31s", (const char *)hash);
	}
	snprintf(path, sizeof path, "%s/%s", node->fixture->directory, name);
	ret_content->file.fd = open(path, O_RDONLY | O_CLOEXEC);
	if (ret_content->file.fd < 0)
		return -errno;
	ret_content->kind = CONTENT_FILE;
	ret_content->bytes = (uint64_t)lseek(ret_content->file.fd, 0, SEEK_END);
	snprintf((char *)ret_content->sha256, sizeof ret_content->sha256, "%.31s", name);
	return 0;
}

static void fini_content(struct content *content)
{
	if (content->file.fd >= 0)
		close(content->file.fd);
	free(content->text);
}

static void on_event(void *ctx, const struct event *event)
{
	struct node *node = ctx;
	const char *at = strstr(event->text, ": taken over at block ");
	if (event->kind == PXE__EVENT_KIND__EVENT_TFTP_START && at != NULL) {
		assert_int_equal(event->stage, PXE__BOOT_STAGE__STAGE_KERNEL);
		assert_string_equal(event->host, "rack7");
		assert_true(event->mac_bytes == 6 && event->mac[5] == 7);
		node->taken_over_at = strtoull(at + 22, NULL, 10);
	}
	atomic_fetch_add(&node->events[event->kind], 1);
}

static void tell(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	struct node *node = ctx;
	assert_true(number == 0 || number > node->number);
	if (node->mute)
		return;
	Pxe__Transfers *transfers = pxe__transfers__unpack(NULL, size, packed);
	assert_non_null(transfers);
	pthread_mutex_lock(&node->fixture->lock);
	if (node->other->server != NULL)
		tftp_server_on_transfers(node->other->server, transfers);
	if (node->server != NULL && !node->unheard)
		tftp_server_on_heard(node->server, number);
	pthread_mutex_unlock(&node->fixture->lock);
	pxe__transfers__free_unpacked(transfers, NULL);
	if (number != 0)
		node->number = number;
}

static void start(struct node *node, ipaddr address, uint16_t port)
{
	char error[256] = "";
	struct tftp_server_config config = {
		.content = {.source = node, .open = open_content, .fini = fini_content},
		.address = address,
		.port = port,
		.ctx = node,
		.on_event = on_event,
		.tell_ctx = node,
		.tell = tell,
		.single_port = node->fixture->single_port,
	};
	struct tftp_server *server;
	if (tftp_server_open(&config, &server, error, sizeof error) != 0)
		fail_msg("%s", error);
	pthread_mutex_lock(&node->fixture->lock);
	node->server = server;
	pthread_mutex_unlock(&node->fixture->lock);
}

static void make_file(const struct fixture *fixture, const char *name, uint64_t bytes, bool lines)
{
	char path[128];
	snprintf(path, sizeof path, "%s/%s", fixture->directory, name);
	FILE *file = fopen(path, "w");
	assert_non_null(file);
	for (uint64_t i = 0; i < bytes; i++)
		putc(lines && i % 50 == 0 ? '\n' : tftp_client_pattern(i), file);
	assert_int_equal(fclose(file), 0);
}

static int setup_with(void **state, bool single_port)
{
	struct fixture *fixture = calloc(1, sizeof *fixture);
	assert_non_null(fixture);
	pthread_mutex_init(&fixture->lock, NULL);
	fixture->single_port = single_port;
	strcpy(fixture->directory, "/tmp/tftp-takeover-test-XXXXXX");
	assert_non_null(mkdtemp(fixture->directory));
	for (unsigned i = 0; i < 2; i++) {
		fixture->node[i].fixture = fixture;
		fixture->node[i].other = &fixture->node[1 - i];
		fixture->node[i].filling = (uint8_t)(100 * i);
		fixture->node[i].taken_over_at = UINT64_MAX;
	}
	start(&fixture->node[1], OTHER_IP, 0);
	start(&fixture->node[0], SERVICE_IP, tftp_server_port(fixture->node[1].server));
	fixture->port = tftp_server_port(fixture->node[0].server);
	tftp_server_on_held(fixture->node[0].server, SERVICE_IP);
	make_file(fixture, "size", FILE_BYTES, false);
	*state = fixture;
	return 0;
}

static int setup(void **state)
{
	return setup_with(state, false);
}

static int setup_single_port(void **state)
{
	return setup_with(state, true);
}

/* Without a word to anybody. */
static void kill_node(struct node *node)
{
	node->mute = true;
	pthread_mutex_lock(&node->fixture->lock);
	struct tftp_server *server = node->server;
	node->server = NULL;
	pthread_mutex_unlock(&node->fixture->lock);
	tftp_server_close(server);
}

static int teardown(void **state)
{
	struct fixture *fixture = *state;
	char command[128];
	for (unsigned i = 0; i < 2; i++)
		if (fixture->node[i].server != NULL)
			kill_node(&fixture->node[i]);
	snprintf(command, sizeof command, "rm -r '%s'", fixture->directory);
	assert_int_equal(system(command), 0);
	free(fixture);
	return 0;
}

static void renew(void **state)
{
	bool single_port = ((struct fixture *)*state)->single_port;
	assert_int_equal(teardown(state), 0);
	assert_int_equal(setup_with(state, single_port), 0);
}

static struct tftp_server_stats stats_of(const struct node *node)
{
	struct tftp_server_stats stats;
	tftp_server_get_stats(node->server, &stats);
	return stats;
}

#define WAIT_UNTIL(condition)                                                                      \
	do {                                                                                       \
		uint64_t wait_start_ms = tftp_client_clock_ms();                                   \
		while (!(condition)) {                                                             \
			assert_true(                                                               \
				tftp_client_clock_ms() - wait_start_ms < TFTP_CLIENT_PATIENCE_MS); \
			usleep(1000);                                                              \
		}                                                                                  \
	} while (0)

/* What a node knows of transfers that run. */
struct known {
	unsigned running, offered;
};

static void count_known(void *ctx, uint64_t number, const uint8_t *packed, size_t size)
{
	struct known *known = ctx;
	Pxe__Transfers *transfers = pxe__transfers__unpack(NULL, size, packed);
	assert_non_null(transfers);
	assert_true(number == 0);
	for (size_t i = 0; i < transfers->n_transfer; i++) {
		known->running += !transfers->transfer[i]->ended;
		known->offered += transfers->transfer[i]->offered && !transfers->transfer[i]->ended;
	}
	pxe__transfers__free_unpacked(transfers, NULL);
}

static struct known known_to(const struct node *node)
{
	struct known known = {0};
	tftp_server_tell_all(node->server, &known, count_known);
	return known;
}

/* Has the other been told of all, and of so many that their OACK is not answered? */
static bool is_all_known(const struct fixture *fixture, unsigned offered)
{
	struct known known = known_to(&fixture->node[1]);
	return known.running > 0 && known.running >= stats_of(&fixture->node[0]).active &&
	       known.offered == offered;
}

static void take_over_offered(struct fixture *fixture, unsigned offered)
{
	WAIT_UNTIL(is_all_known(fixture, offered));
	kill_node(&fixture->node[0]);
	tftp_server_on_held(fixture->node[1].server, SERVICE_IP);
}

static void take_over(struct fixture *fixture)
{
	take_over_offered(fixture, 0);
}

static void begin(struct fixture *fixture, struct tftp_client *client, const char *name,
	const struct tftp_options *options)
{
	uint32_t loss = client->loss_percent;
	bool patient = client->patient;
	enum tftp_mode mode = client->mode;
	tftp_client_open(client, SERVICE_IP, fixture->port);
	client->loss_percent = loss;
	client->patient = patient;
	client->mode = mode;
	client->seed = 42;
	tftp_client_request(client, name, options);
}

static void run_to(struct tftp_client *client, uint64_t blocks)
{
	uint64_t start_ms = tftp_client_clock_ms();
	while (client->blocks < blocks) {
		struct pollfd poll_fd = {.fd = client->fd, .events = POLLIN};
		int ready = poll(&poll_fd, 1, 1000);
		assert_true(tftp_client_clock_ms() - start_ms < TFTP_CLIENT_PATIENCE_MS);
		if (ready == 0 && !client->connected)
			tftp_client_send(client, client->request, client->request_bytes);
		else if (ready == 0 && !client->patient)
			tftp_client_ack(client);
		while (client->blocks < blocks && tftp_client_read(client))
			;
	}
}

static void finish(struct tftp_client *client, uint64_t bytes)
{
	tftp_clients_run(client, 1); /* asserts: all from one address and port */
	tftp_client_expect_file(client, bytes);
	close(client->fd);
}

static struct tftp_options options_of(uint32_t blksize, uint32_t windowsize)
{
	struct tftp_options options = {.blksize = blksize, .windowsize = windowsize};
	if (blksize != 512)
		options.present |= TFTP_HAS_BLKSIZE | TFTP_HAS_TSIZE;
	if (windowsize != 1)
		options.present |= TFTP_HAS_WINDOWSIZE;
	return options;
}

/* ---- tests */

/* At any block, with any block and window size; clients that never repeat themselves, too. */
static void a_transfer_goes_on_at_the_next_holder(void **state)
{
	static const uint32_t blksizes[] = {512, 1024, 1468, 8000};
	static const uint32_t windows[] = {1, 4, 16, 64};
	static const uint64_t stops[] = {1, 65, 333};
	unsigned number = 0;
	for (size_t i = 0; i < 4; i++) {
		for (size_t j = 0; j < 4; j++, number++) {
			struct fixture *fixture = *state;
			struct node *heir = &fixture->node[1];
			struct tftp_options options = options_of(blksizes[i], windows[j]);
			struct tftp_client client = {.patient = true};
			begin(fixture, &client, "size", &options);
			run_to(&client, stops[number % 3]);
			take_over(fixture);
			finish(&client, FILE_BYTES);
			WAIT_UNTIL(stats_of(heir).done == 1);
			assert_int_equal(stats_of(heir).adopted, 1);
			assert_int_equal(stats_of(heir).failed, 0);
			WAIT_UNTIL(heir->events[PXE__EVENT_KIND__EVENT_TFTP_DONE] == 1);
			assert_int_equal(heir->events[PXE__EVENT_KIND__EVENT_TFTP_START], 1);
			assert_true(heir->taken_over_at <= client.blocks);
			WAIT_UNTIL(stats_of(heir).active_service == 0);
			renew(state);
		}
	}
}

/* A client that was answered is bound to a port that only those know who were told of it. A node
 * that does not answer for it holds nobody up for long. */
static void nobody_is_answered_before_another_node_knows(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client = {0};
	struct pollfd poll_fd;
	/* The manual promises 0.2 s, and both clocks round to whole milliseconds. */
	const uint64_t earliest_ms = tftp_client_clock_ms() + 200 - 2;
	fixture->node[0].unheard = true;
	begin(fixture, &client, "size", &none);
	tftp_client_send(&client, client.request, client.request_bytes);
	poll_fd = (struct pollfd){.fd = client.fd, .events = POLLIN};
	assert_int_equal(poll(&poll_fd, 1, TFTP_CLIENT_PATIENCE_MS), 1);
	assert_true(tftp_client_clock_ms() >= earliest_ms);
	fixture->node[0].unheard = false;
	finish(&client, FILE_BYTES);
}

/* What was told last is old: the client has got on by 600 blocks since. */
static void a_client_that_is_further_than_told_is_found(void **state)
{
	static const uint32_t windows[] = {1, 8};
	for (size_t i = 0; i < 2; i++) {
		struct fixture *fixture = *state;
		struct tftp_options options = options_of(512, windows[i]);
		struct tftp_client client = {.patient = true};
		begin(fixture, &client, "size", &options);
		run_to(&client, 100);
		WAIT_UNTIL(is_all_known(fixture, 0));
		fixture->node[0].mute = true;
		run_to(&client, 700);
		take_over(fixture);
		finish(&client, FILE_BYTES);
		assert_true(fixture->node[1].taken_over_at >= 700);
		renew(state);
	}
}

/* FIELD 51: before, over and behind the end of the 16-bit numbers. */
static void block_numbers_that_rolled_over_are_gone_on_with(void **state)
{
	static const uint64_t stops[] = {61000, 65500, 65534, 65536, 66500};
	for (size_t i = 0; i < sizeof stops / sizeof stops[0]; i++) {
		struct fixture *fixture = *state;
		struct tftp_options options = options_of(8, 32);
		struct tftp_client client = {0};
		make_file(fixture, "long", 8 * 70000 + 3, false);
		begin(fixture, &client, "long", &options);
		run_to(&client, stops[i]);
		take_over(fixture);
		finish(&client, 8 * 70000 + 3);
		assert_int_equal(stats_of(&fixture->node[1]).adopted, 1);
		renew(state);
	}
}

/* FIELD 53: it writes to flash, say. */
static void a_client_that_pauses_is_waited_for(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client = {.patient = true};
	begin(fixture, &client, "size", &none);
	run_to(&client, 50);
	usleep(1500000);
	take_over(fixture);
	usleep(1500000);
	run_to(&client, 60);
	finish(&client, FILE_BYTES);
	assert_int_equal(stats_of(&fixture->node[1]).failed, 0);
}

static void lost_packets_are_repaired_on_both_sides_of_a_take_over(void **state)
{
	static const uint32_t windows[] = {1, 16};
	for (size_t i = 0; i < 2; i++) {
		struct fixture *fixture = *state;
		struct tftp_options options = options_of(1468, windows[i]);
		struct tftp_client client = {.loss_percent = 5};
		make_file(fixture, "small", 700001, false);
		begin(fixture, &client, "small", &options);
		run_to(&client, 200);
		take_over(fixture);
		finish(&client, 700001);
		assert_true(client.dropped > 0);
		renew(state);
	}
}

static ssize_t receive(struct tftp_client *client, uint8_t *bytes, size_t capacity, uint16_t *port)
{
	struct sockaddr_in from = {0};
	socklen_t from_bytes = sizeof from;
	struct pollfd poll_fd = {.fd = client->fd, .events = POLLIN};
	assert_int_equal(poll(&poll_fd, 1, TFTP_CLIENT_PATIENCE_MS), 1);
	ssize_t size =
		recvfrom(client->fd, bytes, capacity, 0, (struct sockaddr *)&from, &from_bytes);
	assert_int_equal(from.sin_addr.s_addr, htonl(SERVICE_IP));
	*port = from.sin_port;
	return size;
}

/* The OACK comes once more, byte by byte, and from the same port; a request that is repeated has no
 * second transfer. */
static void an_oack_that_was_not_answered_is_repeated(void **state)
{
	struct fixture *fixture = *state;
	struct tftp_options options = options_of(1000, 4);
	struct tftp_client client = {0};
	uint8_t first[600], second[600];
	uint16_t first_port, second_port;
	options.present |= TFTP_HAS_TIMEOUT;
	options.timeout = 7;
	begin(fixture, &client, "size", &options);
	ssize_t size = receive(&client, first, sizeof first, &first_port);
	assert_true(size > 0 && first[1] == TFTP_OACK);
	assert_int_equal(stats_of(&fixture->node[0]).active_service, 1);
	take_over_offered(fixture, 1);
	WAIT_UNTIL(stats_of(&fixture->node[1]).adopted == 1);
	assert_int_equal(receive(&client, second, sizeof second, &second_port), size);
	assert_memory_equal(first, second, (size_t)size);
	assert_int_equal(first_port, second_port);
	/* To the next holder's port: here that is at another address, which makes no difference to
	 * it. */
	client.peer.sin_addr.s_addr = htonl(OTHER_IP);
	tftp_client_send(&client, client.request, client.request_bytes);
	assert_int_equal(receive(&client, second, sizeof second, &second_port), size);
	assert_memory_equal(first, second, (size_t)size);
	assert_int_equal(first_port, second_port);
	assert_int_equal(stats_of(&fixture->node[1]).started, 1);
	client.peer.sin_addr.s_addr = htonl(SERVICE_IP);
	client.peer.sin_port = second_port;
	client.connected = true;
	client.blksize = 1000;
	client.windowsize = 4;
	tftp_client_ack(&client);
	finish(&client, FILE_BYTES);
	assert_int_equal(fixture->node[1].events[PXE__EVENT_KIND__EVENT_TFTP_START], 1);
}

/* What was made for a machine is never made anew in the middle: the other node would make it
 * otherwise. */
static void a_text_goes_on_with_the_same_bytes(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client = {.patient = true};
	begin(fixture, &client, "text-40000", &none);
	run_to(&client, 30);
	take_over(fixture);
	finish(&client, TEXT_BYTES);
	assert_int_equal(stats_of(&fixture->node[1]).adopted, 1);
}

/* FIELD 60: a file in netascii is converted anew, and a text goes along as it was sent. */
static void netascii_goes_on(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	uint8_t *expected = malloc(2 * 200000);
	size_t bytes = 0;
	assert_non_null(expected);
	make_file(fixture, "lines", 200000, true);
	for (uint64_t i = 0; i < 200000; i++) {
		uint8_t byte = i % 50 == 0 ? '\n' : tftp_client_pattern(i);
		if (byte == '\n')
			expected[bytes++] = '\r';
		expected[bytes++] = byte;
		if (byte == '\r')
			expected[bytes++] = 0;
	}
	struct tftp_client client = {.patient = true, .mode = TFTP_NETASCII};
	begin(fixture, &client, "lines", &none);
	client.expected = expected;
	run_to(&client, 100);
	take_over(fixture);
	finish(&client, bytes);
	assert_int_equal(stats_of(&fixture->node[1]).adopted, 1);
	free(expected);
}

/* It moves back and forth in good order: nobody is told of failures, and nobody else waits. */
static void an_address_may_move_back_and_forth(void **state)
{
	struct fixture *fixture = *state;
	struct tftp_options options = options_of(1024, 4);
	struct tftp_client client = {.patient = true};
	unsigned holder = 0;
	begin(fixture, &client, "size", &options);
	for (unsigned move = 1; move <= 6; move++) {
		run_to(&client, 200 * move);
		tftp_server_on_left(fixture->node[holder].server, SERVICE_IP);
		WAIT_UNTIL(stats_of(&fixture->node[holder]).active == 0);
		assert_true(stats_of(&fixture->node[holder]).left == (move + 1) / 2);
		holder = 1 - holder;
		tftp_server_on_held(fixture->node[holder].server, SERVICE_IP);
	}
	finish(&client, FILE_BYTES);
	for (unsigned i = 0; i < 2; i++) {
		assert_true(stats_of(&fixture->node[i]).adopted == 3);
		assert_int_equal(fixture->node[i].events[PXE__EVENT_KIND__EVENT_TFTP_FAILED], 0);
	}
}

/* A node begins anew and has its address at once: it asks, and goes on as it hears. */
static void what_is_heard_of_later_is_gone_on_with(void **state)
{
	struct fixture *fixture = *state;
	struct node *node = &fixture->node[0];
	static const struct tftp_options none = {0};
	struct tftp_client client = {.patient = true};
	begin(fixture, &client, "size", &none);
	run_to(&client, 100);
	kill_node(node);
	node->mute = false;
	node->number = 0;
	start(node, SERVICE_IP, fixture->port);
	tftp_server_on_held(node->server, SERVICE_IP);
	tftp_server_tell_all(fixture->node[1].server, &fixture->node[1], tell);
	finish(&client, FILE_BYTES);
	assert_int_equal(stats_of(node).adopted, 1);
	/* It is over: nobody goes on with it. */
	WAIT_UNTIL(known_to(&fixture->node[1]).running == 0);
	assert_int_equal(stats_of(node).done, 1);
	kill_node(node);
	node->mute = false;
	node->number = 0;
	start(node, SERVICE_IP, fixture->port);
	tftp_server_on_held(node->server, SERVICE_IP);
	tftp_server_tell_all(fixture->node[1].server, &fixture->node[1], tell);
	begin(fixture, &client, "size", &none);
	finish(&client, FILE_BYTES);
	assert_int_equal(stats_of(node).adopted, 0);
}

/* Whoever is cut off from the others does not get further than they can follow. */
static void a_server_that_is_not_heard_gets_no_further(void **state)
{
	struct fixture *fixture = *state;
	struct node *node = &fixture->node[0];
	struct tftp_options options = options_of(8, 64);
	struct tftp_client client = {0};
	make_file(fixture, "long", 8 * 60000, false);
	node->unheard = true;
	begin(fixture, &client, "long", &options);
	run_to(&client, 28672);
	usleep(300000);
	assert_false(tftp_client_read(&client));
	tftp_server_on_heard(node->server, node->number);
	node->unheard = false;
	finish(&client, 8 * 60000);
}

/* A program of the next holder has the port for a moment. */
static void a_port_that_is_taken_is_waited_for(void **state)
{
	struct fixture *fixture = *state;
	struct tftp_client client = {.patient = true};
	static const struct tftp_options none = {0};
	int on = 1, fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	begin(fixture, &client, "size", &none);
	run_to(&client, 100);
	struct sockaddr_in taken = client.peer;
	WAIT_UNTIL(fixture->node[0].number > 0);
	kill_node(&fixture->node[0]);
	assert_int_equal(setsockopt(fd, SOL_IP, IP_FREEBIND, &on, sizeof on), 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&taken, sizeof taken), 0);
	tftp_server_on_held(fixture->node[1].server, SERVICE_IP);
	usleep(300000);
	assert_int_equal(stats_of(&fixture->node[1]).adopted, 0);
	close(fd);
	finish(&client, FILE_BYTES);
	assert_int_equal(stats_of(&fixture->node[1]).adopted, 1);
}

/* It left a transfer without a word and asked for another file from the same port. */
static void the_newest_transfer_of_a_client_goes_on(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client = {.patient = true};
	make_file(fixture, "other", 100000, false);
	begin(fixture, &client, "size", &none);
	run_to(&client, 300);
	client.has_others = true;
	client.left_port = client.peer.sin_port;
	client.peer.sin_port = htons(fixture->port);
	client.connected = false;
	client.received = client.blocks = 0;
	tftp_client_request(&client, "other", &none);
	run_to(&client, 20);
	assert_int_equal(stats_of(&fixture->node[0]).active_service, 2);
	take_over(fixture);
	finish(&client, 100000);
	WAIT_UNTIL(stats_of(&fixture->node[1]).active == 0);
}

/* The network brought the request twice: nobody wants the second transfer. */
static void a_late_copy_of_a_request_takes_nothing_away(void **state)
{
	struct fixture *fixture = *state;
	struct tftp_options options = options_of(1000, 1);
	struct tftp_client client = {.patient = true};
	begin(fixture, &client, "size", &options);
	run_to(&client, 300);
	client.has_others = true;
	struct sockaddr_in transfer = client.peer;
	client.peer.sin_port = htons(fixture->port);
	tftp_client_send(&client, client.request, client.request_bytes);
	client.peer = transfer;
	WAIT_UNTIL(stats_of(&fixture->node[0]).active_service == 2);
	take_over_offered(fixture, 1);
	finish(&client, FILE_BYTES);
}

/* Other addresses are this node's own: nobody goes on there, nobody is told. */
static void transfers_from_own_addresses_are_not_told(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client;
	tftp_client_open(&client, OTHER_IP, fixture->port);
	tftp_client_request(&client, "size", &none);
	run_to(&client, 10);
	assert_int_equal(stats_of(&fixture->node[1]).active, 1);
	assert_int_equal(stats_of(&fixture->node[1]).active_service, 0);
	tftp_server_on_left(fixture->node[1].server, SERVICE_IP);
	finish(&client, FILE_BYTES);
	assert_true(fixture->node[1].number == 0);
}

/* Those that were under way when the address came are told from then on. */
static void transfers_that_began_before_the_address_is_known_are_told(void **state)
{
	struct fixture *fixture = *state;
	static const struct tftp_options none = {0};
	struct tftp_client client = {.patient = true};
	tftp_server_on_left(fixture->node[0].server, SERVICE_IP);
	begin(fixture, &client, "size", &none);
	run_to(&client, 10);
	assert_int_equal(stats_of(&fixture->node[0]).active_service, 0);
	tftp_server_on_held(fixture->node[0].server, SERVICE_IP);
	WAIT_UNTIL(stats_of(&fixture->node[0]).active_service == 1);
	take_over(fixture);
	finish(&client, FILE_BYTES);
	assert_int_equal(stats_of(&fixture->node[1]).adopted, 1);
}

static void many_transfers_go_on(void **state)
{
	enum { COUNT = 60 };
	struct fixture *fixture = *state;
	struct tftp_client clients[COUNT];
	for (unsigned i = 0; i < COUNT; i++) {
		struct tftp_options options = options_of(1024, 1 + i % 5);
		clients[i] = (struct tftp_client){.patient = true};
		begin(fixture, &clients[i], "size", &options);
	}
	for (unsigned i = 0; i < COUNT; i++)
		run_to(&clients[i], 5 + i);
	take_over(fixture);
	tftp_clients_run(clients, COUNT);
	for (unsigned i = 0; i < COUNT; i++) {
		tftp_client_expect_file(&clients[i], FILE_BYTES);
		close(clients[i].fd);
	}
	assert_int_equal(stats_of(&fixture->node[1]).adopted, COUNT);
	assert_int_equal(stats_of(&fixture->node[1]).failed, 0);
}

#define TAKEOVER_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define SINGLE_TEST(name)                                                                          \
	{                                                                                          \
#name " at a single port", name, setup_single_port, teardown, NULL                 \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TAKEOVER_TEST(a_transfer_goes_on_at_the_next_holder),
		TAKEOVER_TEST(nobody_is_answered_before_another_node_knows),
		TAKEOVER_TEST(a_client_that_is_further_than_told_is_found),
		TAKEOVER_TEST(block_numbers_that_rolled_over_are_gone_on_with),
		TAKEOVER_TEST(a_client_that_pauses_is_waited_for),
		TAKEOVER_TEST(lost_packets_are_repaired_on_both_sides_of_a_take_over),
		TAKEOVER_TEST(an_oack_that_was_not_answered_is_repeated),
		TAKEOVER_TEST(a_text_goes_on_with_the_same_bytes),
		TAKEOVER_TEST(netascii_goes_on),
		TAKEOVER_TEST(an_address_may_move_back_and_forth),
		TAKEOVER_TEST(what_is_heard_of_later_is_gone_on_with),
		TAKEOVER_TEST(a_server_that_is_not_heard_gets_no_further),
		TAKEOVER_TEST(a_port_that_is_taken_is_waited_for),
		TAKEOVER_TEST(the_newest_transfer_of_a_client_goes_on),
		TAKEOVER_TEST(a_late_copy_of_a_request_takes_nothing_away),
		TAKEOVER_TEST(transfers_from_own_addresses_are_not_told),
		TAKEOVER_TEST(transfers_that_began_before_the_address_is_known_are_told),
		TAKEOVER_TEST(many_transfers_go_on),
		SINGLE_TEST(a_transfer_goes_on_at_the_next_holder),
		SINGLE_TEST(a_client_that_is_further_than_told_is_found),
		SINGLE_TEST(an_address_may_move_back_and_forth),
		SINGLE_TEST(many_transfers_go_on),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
