#include "node/api/api_cert.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

struct api_cert {
	gnutls_certificate_credentials_t credentials;
	size_t users; /* sessions, and one more while it is the newest */
};

void api_certs_init(struct api_certs *certs)
{
	certs->newest = NULL;
	if (pthread_mutex_init(&certs->lock, NULL) != 0)
		abort();
}

static void leave(struct api_cert *cert)
{
	assert(cert->users > 0);
	if (--cert->users > 0)
		return;
	gnutls_certificate_free_credentials(cert->credentials);
	free(cert);
}

void api_certs_fini(struct api_certs *certs)
{
	assert(certs->newest == NULL || certs->newest->users == 1);
	if (certs->newest != NULL)
		leave(certs->newest);
	pthread_mutex_destroy(&certs->lock);
}

static struct api_cert *cert_of(char *pem, char *key_pem)
{
	const gnutls_datum_t public = {(unsigned char *)pem, (unsigned)strlen(pem)};
	const gnutls_datum_t secret = {(unsigned char *)key_pem, (unsigned)strlen(key_pem)};
	struct api_cert *cert = mem_alloc(sizeof *cert);

	/* A certificate that was just made is none only for lack of memory. */
	if (gnutls_certificate_allocate_credentials(&cert->credentials) != 0 ||
		gnutls_certificate_set_x509_key_mem(
			cert->credentials, &public, &secret, GNUTLS_X509_FMT_PEM) != 0)
		abort();
	cert->users = 1;
	return cert;
}

bool api_certs_renew(struct api_certs *certs, const char *authority, const struct cert_names *names,
	uint64_t now_s)
{
	char pem[CERT_PEM_BYTES], key[CERT_PEM_BYTES];
	struct api_cert *before, *cert;

	if (cert_issue(authority, names, now_s, pem, key) != 0)
		return false;
	cert = cert_of(pem, key);
	sodium_memzero(key, sizeof key);
	pthread_mutex_lock(&certs->lock);
	before = certs->newest;
	certs->newest = cert;
	if (before != NULL)
		leave(before);
	pthread_mutex_unlock(&certs->lock);
	return true;
}

struct api_cert *api_certs_use(struct api_certs *certs, gnutls_session_t session)
{
	struct api_cert *cert;

	pthread_mutex_lock(&certs->lock);
	cert = certs->newest;
	assert(cert != NULL);
	cert->users++;
	pthread_mutex_unlock(&certs->lock);
	/* In place of what the session had; no memory: it keeps that. */
	(void)gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, cert->credentials);
	return cert;
}

void api_certs_leave(struct api_certs *certs, struct api_cert *cert)
{
	pthread_mutex_lock(&certs->lock);
	leave(cert);
	pthread_mutex_unlock(&certs->lock);
}
