#include "node/keys/cert/cert_holder.h"

#include "node/keys/cert/cert_impl.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

struct cert_held {
	gnutls_certificate_credentials_t credentials;
	size_t users; /* sessions, and one more while it is the newest */
};

void cert_holder_init(struct cert_holder *holder)
{
	holder->newest = NULL;
	if (pthread_mutex_init(&holder->lock, NULL) != 0)
		abort();
}

static void leave(struct cert_held *cert)
{
	assert(cert->users > 0);
	if (--cert->users > 0)
		return;
	gnutls_certificate_free_credentials(cert->credentials);
	free(cert);
}

void cert_holder_fini(struct cert_holder *holder)
{
	assert(holder->newest == NULL || holder->newest->users == 1);
	if (holder->newest != NULL)
		leave(holder->newest);
	pthread_mutex_destroy(&holder->lock);
}

/* NULL: GnuTLS rejects them. */
static struct cert_held *cert_of(const char *pem, const char *key_pem)
{
	const gnutls_datum_t public = cert_datum(pem, strlen(pem));
	const gnutls_datum_t secret = cert_datum(key_pem, strlen(key_pem));
	struct cert_held *cert = mem_alloc(sizeof *cert);

	if (gnutls_certificate_allocate_credentials(&cert->credentials) != 0)
		abort(); /* no memory */
	cert->users = 1;
	if (gnutls_certificate_set_x509_key_mem(
		    cert->credentials, &public, &secret, GNUTLS_X509_FMT_PEM) == 0)
		return cert;
	leave(cert);
	return NULL;
}

bool cert_holder_set(struct cert_holder *holder, const char *chain, const char *key)
{
	struct cert_held *before, *cert = cert_of(chain, key);

	if (cert == NULL)
		return false;
	pthread_mutex_lock(&holder->lock);
	before = holder->newest;
	holder->newest = cert;
	if (before != NULL)
		leave(before);
	pthread_mutex_unlock(&holder->lock);
	return true;
}

bool cert_holder_renew(struct cert_holder *holder, const char *authority,
	const struct cert_names *names, uint64_t now_s)
{
	char pem[CERT_PEM_BYTES], key[CERT_PEM_BYTES];
	bool good = cert_issue(authority, names, now_s, pem, key) == 0 &&
		    cert_holder_set(holder, pem, key);

	sodium_memzero(key, sizeof key);
	return good;
}

struct cert_held *cert_holder_use(struct cert_holder *holder, gnutls_session_t session)
{
	struct cert_held *cert;

	pthread_mutex_lock(&holder->lock);
	cert = holder->newest;
	assert(cert != NULL);
	cert->users++;
	pthread_mutex_unlock(&holder->lock);
	/* In place of what the session had; no memory: it keeps that. */
	(void)gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, cert->credentials);
	return cert;
}

void cert_holder_leave(struct cert_holder *holder, struct cert_held *cert)
{
	pthread_mutex_lock(&holder->lock);
	leave(cert);
	pthread_mutex_unlock(&holder->lock);
}
