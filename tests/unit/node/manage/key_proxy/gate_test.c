/* Clients that expect different server keys come to one port, and each gets the one that it knows. */
#include "node/manage/key_proxy/gate.h"

#include "tests/unit/free_port.h"
#include "tests/unit/store/model/model_kit.h"

#include "node/manage/key_proxy/gate_hello.h"
#include "node/manage/key_proxy/gate_seats.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

#define PATIENCE_MS 60000 /* only an end to waiting for what never comes */

struct site {
	void *zmq, *router;
	struct gate *gate;
	char address[32];
	uint8_t public_key[2][32], secret_key[2][32], own_public[32], own_secret[32];
	struct gate_key keys[2];
	char endpoint[2][64];
};

static void set_int(void *socket, int option, int value)
{
	assert_int_equal(zmq_setsockopt(socket, option, &value, sizeof(value)), 0);
}

/* One socket with an address for each key. */
static void open_site(struct site *site)
{
	*site = (struct site){.zmq = zmq_ctx_new()};
	site->router = zmq_socket(site->zmq, ZMQ_ROUTER);
	set_int(site->router, ZMQ_CURVE_SERVER, 1);
	set_int(site->router, ZMQ_RCVTIMEO, PATIENCE_MS);
	set_int(site->router, ZMQ_LINGER, 0);
	crypto_box_keypair(site->own_public, site->own_secret);
	for (unsigned i = 0; i < 2; i++) {
		size_t bytes = sizeof(site->endpoint[i]);
		crypto_box_keypair(site->public_key[i], site->secret_key[i]);
		zmq_setsockopt(site->router, ZMQ_CURVE_SECRETKEY, site->secret_key[i], 32);
		assert_int_equal(zmq_bind(site->router, "tcp://127.0.0.1:*"), 0);
		zmq_getsockopt(site->router, ZMQ_LAST_ENDPOINT, site->endpoint[i], &bytes);
		memcpy(site->keys[i].secret_key, site->secret_key[i], 32);
		site->keys[i].port[0] = (uint16_t)atoi(strrchr(site->endpoint[i], ':') + 1);
	}
	snprintf(site->address, sizeof(site->address), "127.0.0.1:%d", free_port());
	site->gate = gate_new();
	assert_non_null(site->gate);
	assert_int_equal(gate_listen(site->gate, 0, site->address), 0);
	gate_set_keys(site->gate, site->keys, 2);
	assert_int_equal(gate_start(site->gate), 0);
}

static void close_site(struct site *site)
{
	gate_close(site->gate);
	zmq_close(site->router);
	zmq_ctx_term(site->zmq);
}

static void *dial(struct site *site, const uint8_t server_key[32])
{
	char endpoint[64];
	void *socket = zmq_socket(site->zmq, ZMQ_DEALER);
	set_int(socket, ZMQ_LINGER, 0);
	set_int(socket, ZMQ_RCVTIMEO, PATIENCE_MS);
	zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, server_key, 32);
	zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, site->own_public, 32);
	zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, site->own_secret, 32);
	snprintf(endpoint, sizeof(endpoint), "tcp://%s", site->address);
	assert_int_equal(zmq_connect(socket, endpoint), 0);
	return socket;
}

/* A message there and back, whole; whom the server takes the client for is in ret_from. */
static void talk(struct site *site, void *client, size_t bytes, char ret_from[32])
{
	uint8_t *data = malloc(bytes), identity[256];
	zmq_msg_t body;
	randombytes_buf(data, bytes);
	assert_int_equal(zmq_send(client, data, bytes, 0), bytes);
	int identity_bytes = zmq_recv(site->router, identity, sizeof(identity), 0);
	assert_true(identity_bytes > 0);
	zmq_msg_init(&body);
	assert_int_equal(zmq_msg_recv(&body, site->router, 0), bytes);
	assert_memory_equal(zmq_msg_data(&body), data, bytes);
	assert_true(gate_client(site->gate, zmq_msg_gets(&body, "Peer-Address"), ret_from, 32));
	zmq_send(site->router, identity, (size_t)identity_bytes, ZMQ_SNDMORE);
	zmq_msg_send(&body, site->router, 0);
	zmq_msg_init(&body);
	assert_int_equal(zmq_msg_recv(&body, client, 0), bytes);
	assert_memory_equal(zmq_msg_data(&body), data, bytes);
	zmq_msg_close(&body);
	free(data);
}

static void each_client_gets_the_key_that_it_knows(void **state)
{
	(void)state;
	struct site site;
	char from[32] = "";
	open_site(&site);
	for (unsigned i = 0; i < 2; i++) {
		void *client = dial(&site, site.public_key[i]);
		talk(&site, client, 5, from);
		assert_string_equal(from, "127.0.0.1");
		talk(&site, client, 8u << 20, from); /* more than any buffer holds */
		zmq_close(client);
	}
	close_site(&site);
}

static void a_key_that_ended_opens_nothing(void **state)
{
	(void)state;
	struct site site;
	char from[32];
	open_site(&site);
	void *old = dial(&site, site.public_key[0]), *other = dial(&site, site.public_key[1]);
	talk(&site, old, 5, from);
	talk(&site, other, 5, from);
	gate_set_keys(site.gate, &site.keys[1], 1);
	assert_int_equal(zmq_unbind(site.router, site.endpoint[0]), 0);
	set_int(site.router, ZMQ_RCVTIMEO, 300);
	zmq_send(old, "x", 1, ZMQ_DONTWAIT);
	assert_int_equal(zmq_recv(site.router, from, sizeof(from), 0), -1);
	talk(&site, other, 5, from);
	zmq_close(old);
	zmq_close(other);
	close_site(&site);
}

static int dial_plain(const struct site *site)
{
	struct sockaddr_in to = {.sin_family = AF_INET};
	struct timeval wait = {.tv_sec = PATIENCE_MS / 1000};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	to.sin_port = htons((uint16_t)atoi(strrchr(site->address, ':') + 1));
	to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait));
	return fd;
}

/* Reads the greeting, then the end. */
static void expect_end(int fd)
{
	uint8_t data[GATE_GREETING_BYTES + 1];
	assert_int_equal(recv(fd, data, GATE_GREETING_BYTES, MSG_WAITALL), GATE_GREETING_BYTES);
	assert_true(recv(fd, data, 1, 0) <= 0);
	assert_int_not_equal(errno, EAGAIN);
	close(fd);
}

static void who_says_nothing_or_nonsense_is_sent_away(void **state)
{
	(void)state;
	struct site site;
	char from[32];
	open_site(&site);
	int silent = dial_plain(&site), http = dial_plain(&site);
	assert_int_equal(send(http, "GET / HTTP/1.1\r\n", 16, 0), 16);
	errno = 0;
	expect_end(http);
	errno = 0;
	expect_end(silent);
	void *client = dial(&site, site.public_key[0]);
	talk(&site, client, 5, from);
	zmq_close(client);
	close_site(&site);
}

static bool is_greeted(const struct site *site, int direct)
{
	uint8_t greeting[GATE_GREETING_BYTES];
	int fd = dial_plain(site), taken = -1;
	for (unsigned i = 0; i < 20 && taken < 0; i++) {
		taken = accept(direct, NULL, NULL);
		usleep(taken < 0 ? 1000 : 0);
	}
	bool is =
		taken < 0 && recv(fd, greeting, sizeof(greeting), MSG_WAITALL) == sizeof(greeting);
	assert_true(is || taken >= 0);
	close(taken);
	close(fd);
	return is;
}

static void new_connections_go_where_they_are_steered(void **state)
{
	(void)state;
	struct site site;
	open_site(&site);
	int direct = gate_direct(site.gate, 0);
	assert_true(direct >= 0);
	for (unsigned round = 0; round < 3; round++) {
		assert_true(gate_steer(site.gate, 0, true));
		for (unsigned i = 0; i < 10; i++)
			assert_false(is_greeted(&site, direct));
		assert_true(gate_steer(site.gate, 0, false));
		for (unsigned i = 0; i < 10; i++)
			assert_true(is_greeted(&site, direct));
	}
	/* Nobody is there any more: the gate is. */
	assert_true(gate_steer(site.gate, 0, true));
	close(direct);
	assert_true(is_greeted(&site, -1));
	close_site(&site);
}

static void idle_connections_hinder_nobody(void **state)
{
	(void)state;
	struct site site;
	char from[32];
	int idle[300];
	open_site(&site);
	void *client = dial(&site, site.public_key[0]);
	talk(&site, client, 5, from);
	for (unsigned i = 0; i < 300; i++)
		idle[i] = dial_plain(&site);
	talk(&site, client, 5, from);
	void *another = dial(&site, site.public_key[1]);
	talk(&site, another, 5, from);
	for (unsigned i = 0; i < 300; i++)
		close(idle[i]);
	zmq_close(client);
	zmq_close(another);
	close_site(&site);
}

static void a_place_is_known_until_others_have_it(void **state)
{
	(void)state;
	struct gate_seats *seats = calloc(1, sizeof(*seats));
	uint32_t first = gate_seats_take(seats, 7), second = gate_seats_take(seats, IP6(1, 8));
	assert_true(gate_seats_find(seats, first) == 7);
	gate_seats_leave(seats, first);
	assert_true(gate_seats_find(seats, first) == 7); /* its last words are under way */
	for (unsigned i = 0; i < GATE_SEATS - 1; i++)
		assert_int_not_equal(gate_seats_take(seats, 9), 0);
	assert_true(gate_seats_find(seats, first) == 0);
	assert_true(gate_seats_find(seats, second) == IP6(1, 8));
	assert_int_equal(gate_seats_take(seats, 10), 0); /* all are taken */
	assert_true(gate_seats_find(seats, 0x7f000001) == 0);
	free(seats);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_client_gets_the_key_that_it_knows),
		cmocka_unit_test(a_key_that_ended_opens_nothing),
		cmocka_unit_test(who_says_nothing_or_nonsense_is_sent_away),
		cmocka_unit_test(new_connections_go_where_they_are_steered),
		cmocka_unit_test(idle_connections_hinder_nobody),
		cmocka_unit_test(a_place_is_known_until_others_have_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
