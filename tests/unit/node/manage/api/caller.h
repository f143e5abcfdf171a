/* A client of the API's port that checks certificates, as tools and browsers do. */
#ifndef TESTS_UNIT_NODE_MANAGE_API_CALLER_H
#define TESTS_UNIT_NODE_MANAGE_API_CALLER_H

#include "node/keys/cert/cert.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>
#include <gnutls/gnutls.h>

#define CALLER_PATIENCE_MS 60000 /* only a hung test gets there */

struct caller {
	int fd;
	gnutls_session_t session;
	gnutls_certificate_credentials_t trusted;
};

static inline bool caller_connect(uint16_t port, int *ret_fd)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	*ret_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (connect(*ret_fd, (struct sockaddr *)&address, sizeof address) == 0)
		return true;
	close(*ret_fd);
	return false;
}

/* The port must be open. The node is to be `name` by this authority: if not, *ret_error says so. */
static inline struct caller *caller_open(
	uint16_t port, const char *authority, const char *name, int *ret_error)
{
	struct caller *caller = calloc(1, sizeof *caller);
	char pem[CERT_PEM_BYTES];
	gnutls_datum_t public = {(unsigned char *)pem, 0};

	assert_non_null(caller);
	snprintf(pem, sizeof pem, "%s", cert_public(authority));
	public.size = (unsigned)strlen(pem);
	assert_true(caller_connect(port, &caller->fd));
	gnutls_certificate_allocate_credentials(&caller->trusted);
	assert_int_equal(gnutls_certificate_set_x509_trust_mem(
				 caller->trusted, &public, GNUTLS_X509_FMT_PEM),
		1);
	gnutls_init(&caller->session, GNUTLS_CLIENT);
	gnutls_set_default_priority(caller->session);
	gnutls_credentials_set(caller->session, GNUTLS_CRD_CERTIFICATE, caller->trusted);
	gnutls_session_set_verify_cert(caller->session, name, 0);
	gnutls_transport_set_int(caller->session, caller->fd);
	gnutls_handshake_set_timeout(caller->session, CALLER_PATIENCE_MS);
	do
		*ret_error = gnutls_handshake(caller->session);
	while (*ret_error < 0 && !gnutls_error_is_fatal(*ret_error));
	return caller;
}

static inline void caller_close(struct caller *caller)
{
	gnutls_deinit(caller->session);
	gnutls_certificate_free_credentials(caller->trusted);
	close(caller->fd);
	free(caller);
}

static inline bool caller_trusts(uint16_t port, const char *authority, const char *name)
{
	int error;

	caller_close(caller_open(port, authority, name, &error));
	assert_true(error == 0 || error == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR);
	return error == 0;
}

#endif
