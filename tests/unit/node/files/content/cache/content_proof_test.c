/* Bytes are known again once they were proven, and only as long as they are right. */
#include "node/files/content/cache/content_hot.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BYTES 200u

static void fill(uint8_t *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(i * 7 + 1);
}

static void any_byte_that_changes_is_found(void **state)
{
	struct content_proof *proof = content_proof_new();
	uint8_t data[BYTES], sha256[32];

	(void)state;
	fill(data, BYTES);
	for (size_t bytes = 0; bytes < BYTES; bytes++) {
		fixture_sha(data, bytes, sha256);
		for (unsigned round = 0; round < 2; round++) {
			for (size_t i = 0; i < bytes; i++) {
				data[i] ^= 0x10;
				assert_false(content_proof_holds(proof, sha256, data, bytes));
				data[i] ^= 0x10;
			}
			assert_true(content_proof_holds(proof, sha256, data, bytes));
		}
		assert_false(content_proof_holds(proof, sha256, data, bytes + 1));
	}
	content_proof_free(proof);
}

/* Their hashes begin alike, as those of many files do in their first bits. */
static void bytes_of_one_file_are_not_those_of_another(void **state)
{
	struct content_proof *proof = content_proof_new();
	uint8_t data[BYTES], sha256[32], other[32];

	(void)state;
	fill(data, BYTES);
	fixture_sha(data, BYTES, sha256);
	memcpy(other, sha256, sizeof other);
	for (size_t i = 8; i < sizeof other; i++) {
		other[i] ^= 1;
		assert_true(content_proof_holds(proof, sha256, data, BYTES));
		assert_false(content_proof_holds(proof, other, data, BYTES));
	}
	content_proof_free(proof);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_byte_that_changes_is_found),
		cmocka_unit_test(bytes_of_one_file_are_not_those_of_another),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
