/* tests/unit/node/support/tftp_client.h: a TFTP client (RFC 1350, 7440) that can lose packets, and
 * drive many transfers at once. It checks each byte: files are made of tftp_client_pattern(). */
#ifndef TESTS_UNIT_NODE_SUPPORT_TFTP_CLIENT_H
#define TESTS_UNIT_NODE_SUPPORT_TFTP_CLIENT_H

#include "proto/wire/service/tftp.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TFTP_CLIENT_PATIENCE_MS 60000 /* only a hung test gets there */

struct tftp_client {
	int fd;
	struct sockaddr_in peer; /* the server's port, then the transfer's */
	bool connected;
	uint32_t blksize, windowsize;
	uint64_t expected_bytes;
	uint64_t received, blocks;
	uint32_t in_window;
	struct tftp_options oack;
	bool got_oack, finished, gap_told;
	int error_code; /* -1: none */
	unsigned loss_percent, seed;
	uint64_t heard_ms;
	bool patient;            /* says nothing of its own accord */
	bool has_others;         /* transfers that it does not want: it passes over their packets */
	in_port_t left_port;     /* has_others: of the one that it left, network order */
	const uint8_t *expected; /* NULL: the pattern */
	enum tftp_mode mode;
	uint8_t request[512];
	size_t request_bytes;
	uint64_t dropped;
};

uint8_t tftp_client_pattern(uint64_t offset);
uint64_t tftp_client_clock_ms(void);

void tftp_client_open(struct tftp_client *client, uint32_t server_ip, uint16_t port);
void tftp_client_send(struct tftp_client *client, const void *bytes, size_t size);
void tftp_client_request(
	struct tftp_client *client, const char *name, const struct tftp_options *options);
void tftp_client_ack(struct tftp_client *client);
/* Take one packet if there is one. */
bool tftp_client_read(struct tftp_client *client);
bool tftp_client_over(const struct tftp_client *client);
/* Until all are over. */
void tftp_clients_run(struct tftp_client *clients, size_t count);
void tftp_client_expect_file(const struct tftp_client *client, uint64_t bytes);

#endif
