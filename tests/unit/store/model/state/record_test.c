/* The key letters of the table of object kinds agree with those that the model uses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/array.h"
#include "proto/rule/kind.h"
#include "store/model/state/record.h"

static void each_kind_has_a_letter_of_its_own(void **state)
{
	(void)state;
	for (const struct kind *kind = kind_next(NULL); kind != NULL; kind = kind_next(kind)) {
		enum record_kind letter = record_kind_of_object(kind->id);

		assert_in_range(letter, 1, RECORD_KINDS - 1);
		assert_ptr_equal(record_type_of(letter).descriptor, kind->type);
		assert_int_equal(record_type_of(letter).object, kind->id);
	}
	assert_int_equal(record_type_of(0).form, RECORD_KEY_UNKNOWN);
	assert_int_equal(record_type_of('?').form, RECORD_KEY_UNKNOWN);
}

static void the_constants_name_the_same_letters(void **state)
{
	static const struct {
		Pxe__ObjectKind id;
		enum record_kind letter;
	} named[] = {{KIND(SUBNET), RECORD_SUBNET}, {KIND(POOL), RECORD_POOL},
		{KIND(HOST), RECORD_HOST}, {KIND(GROUP), RECORD_GROUP},
		{KIND(PROFILE), RECORD_PROFILE}, {KIND(IMAGE), RECORD_IMAGE},
		{KIND(OPERATOR), RECORD_OPERATOR}};
	(void)state;

	for (size_t i = 0; i < ARRAY_COUNT(named); i++)
		assert_int_equal(record_kind_of_object(named[i].id), named[i].letter);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kind_has_a_letter_of_its_own),
		cmocka_unit_test(the_constants_name_the_same_letters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
