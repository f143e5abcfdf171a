/* A node's certificate is good for its names, by the cluster's authority and no other one. */
#include "node/keys/cert/cert.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

static const struct cert_names names = {3, {"pxe1", "10.20.0.11", "localhost"}};

static void load(const char *pem, gnutls_x509_crt_t *ret_cert)
{
	const gnutls_datum_t text = {(unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem)};

	assert_int_equal(gnutls_x509_crt_init(ret_cert), 0);
	assert_int_equal(gnutls_x509_crt_import(*ret_cert, &text, GNUTLS_X509_FMT_PEM), 0);
}

/* As a client does that trusts this authority alone. */
static bool is_trusted(const char *authority, const char *pem, const char *name)
{
	gnutls_x509_trust_list_t list;
	gnutls_x509_crt_t issuer, cert;
	gnutls_typed_vdata_st wanted = {
		GNUTLS_DT_DNS_HOSTNAME, (unsigned char *)(uintptr_t)name, 0};
	unsigned status = 0;

	load(cert_public(authority), &issuer);
	load(pem, &cert);
	assert_int_equal(gnutls_x509_trust_list_init(&list, 0), 0);
	assert_int_equal(gnutls_x509_trust_list_add_cas(list, &issuer, 1, 0), 1);
	assert_int_equal(
		gnutls_x509_trust_list_verify_crt2(list, &cert, 1, &wanted, 1, 0, &status, NULL),
		0);
	gnutls_x509_crt_deinit(cert);
	gnutls_x509_trust_list_deinit(list, 1);
	return status == 0;
}

static void test_a_certificate_is_for_its_names_by_its_own_authority(void **state)
{
	char first[CERT_PEM_BYTES], second[CERT_PEM_BYTES], cert[CERT_PEM_BYTES],
		key[CERT_PEM_BYTES];
	uint64_t now_s = (uint64_t)time(NULL);

	(void)state;
	assert_int_equal(cert_make_authority("lab", NULL, now_s, first), 0);
	assert_int_equal(cert_make_authority("lab", NULL, now_s, second), 0);
	assert_int_equal(cert_issue(first, &names, now_s, cert, key), 0);
	assert_non_null(strstr(key, "PRIVATE KEY"));
	assert_null(strstr(cert, "PRIVATE KEY"));
	assert_true(is_trusted(first, cert, "pxe1"));
	assert_true(is_trusted(first, cert, "10.20.0.11"));
	assert_false(is_trusted(first, cert, "10.20.0.12"));
	assert_false(is_trusted(second, cert, "pxe1"));
	/* One that has ended. */
	assert_int_equal(cert_issue(first, &names, now_s - (CERT_DAYS + 1) * 86400u, cert, key), 0);
	assert_false(is_trusted(first, cert, "pxe1"));
}

static void test_of_an_authority_only_its_certificate_is_public(void **state)
{
	char authority[CERT_PEM_BYTES], cert[CERT_PEM_BYTES], key[CERT_PEM_BYTES];

	(void)state;
	assert_int_equal(cert_make_authority("lab", NULL, (uint64_t)time(NULL), authority), 0);
	assert_non_null(strstr(authority, "PRIVATE KEY"));
	assert_null(strstr(cert_public(authority), "PRIVATE KEY"));
	assert_null(cert_public("nothing"));
	assert_int_not_equal(
		cert_issue(cert_public(authority), &names, (uint64_t)time(NULL), cert, key), 0);
	assert_int_not_equal(cert_issue("nothing", &names, (uint64_t)time(NULL), cert, key), 0);
}

static void test_names_outside_the_constraints_are_left_out(void **state)
{
	static const struct cert_names wanted = {
		5, {"late", "pxe1.lab.example", "pxe1.otherlab.example", "10.20.3.9", "10.20.4.9"}};
	static const struct cert_names foreign = {1, {"www.example.com"}};
	char authority[CERT_PEM_BYTES], cert[CERT_PEM_BYTES], key[CERT_PEM_BYTES];
	uint64_t now_s = (uint64_t)time(NULL);
	struct cert_scope scope = {.count = 0};

	(void)state;
	assert_int_equal(cert_scope_add(&scope, "Lab.Example"), 0);
	assert_int_equal(cert_scope_add(&scope, "10.20.0.11/22"), 0);
	assert_int_equal(cert_make_authority("lab", &scope, now_s, authority), 0);
	assert_int_equal(cert_issue(authority, &wanted, now_s, cert, key), 0);
	for (size_t i = 0; i < wanted.count; i++)
		assert_int_equal(is_trusted(authority, cert, wanted.name[i]), i == 1 || i == 3);
	assert_int_equal(cert_issue(authority, &foreign, now_s, cert, key), -EIO);
	assert_int_equal(cert_get_scope(cert_public(authority), &scope), 0);
	assert_int_equal(scope.count, 2);
	assert_string_equal(scope.subtree[0].text, "lab.example");
	assert_string_equal(scope.subtree[1].text, "10.20.0.0/22");
}

static void test_malformed_constraints_are_refused(void **state)
{
	static const char *const wrong[] = {"", ".lab", "lab.", "a..b", "*.lab", "-a", "a-.b",
		"a b", "10.20.0", "42", "0.0.0.0/0", "10.0.0.0/33", "::/0", "fd00::/129"};
	struct cert_scope scope = {.count = 0};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(cert_scope_add(&scope, wrong[i]), -EINVAL);
}

static void test_an_authority_with_a_full_scope_fits_into_the_vault(void **state)
{
	char authority[CERT_PEM_BYTES], name[CERT_NAME_BYTES];
	struct cert_scope scope = {.count = 0};
	unsigned number = 0;

	(void)state;
	do
		snprintf(name, sizeof name, "n%045u", number++);
	while (cert_scope_add(&scope, name) == 0);
	assert_int_equal(scope.der_bytes, CERT_SCOPE_DER_BYTES);
	memset(name, 'c', sizeof name - 1);
	name[sizeof name - 1] = '\0';
	assert_int_equal(cert_make_authority(name, &scope, (uint64_t)time(NULL), authority), 0);
}

static void test_each_address_family_has_its_own_constraints(void **state)
{
	static const struct cert_names wanted = {
		4, {"pxe1", "10.20.0.11", "2001:db8:20::11", "2001:db8:21::11"}};
	static const char *const networks[] = {"10.20.0.0/24", "2001:db8:20::5/64"};
	char authority[CERT_PEM_BYTES], cert[CERT_PEM_BYTES], key[CERT_PEM_BYTES];
	uint64_t now_s = (uint64_t)time(NULL);
	struct cert_scope scope;

	(void)state;
	for (unsigned families = 1; families <= 3; families++) {
		scope = (struct cert_scope){.count = 0};
		assert_int_equal(cert_scope_add(&scope, "pxe1"), 0);
		for (unsigned i = 0; i < 2; i++)
			if (families >> i & 1)
				assert_int_equal(cert_scope_add(&scope, networks[i]), 0);
		assert_int_equal(cert_make_authority("lab", &scope, now_s, authority), 0);
		assert_int_equal(cert_issue(authority, &wanted, now_s, cert, key), 0);
		assert_true(is_trusted(authority, cert, "pxe1"));
		assert_int_equal(is_trusted(authority, cert, wanted.name[1]), families & 1);
		assert_int_equal(is_trusted(authority, cert, wanted.name[2]), families >> 1);
		assert_false(is_trusted(authority, cert, wanted.name[3]));
	}
	assert_int_equal(cert_get_scope(cert_public(authority), &scope), 0);
	assert_int_equal(scope.count, 3);
	assert_string_equal(scope.subtree[2].text, "2001:db8:20::/64");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_address_family_has_its_own_constraints),
		cmocka_unit_test(test_a_certificate_is_for_its_names_by_its_own_authority),
		cmocka_unit_test(test_of_an_authority_only_its_certificate_is_public),
		cmocka_unit_test(test_names_outside_the_constraints_are_left_out),
		cmocka_unit_test(test_malformed_constraints_are_refused),
		cmocka_unit_test(test_an_authority_with_a_full_scope_fits_into_the_vault),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
