/* The table of object kinds agrees with the messages, and the field table with the defaults. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/rule/kind.h"

#include <stdlib.h>
#include <string.h>

static void every_kind_of_the_protocol_has_a_row(void **state)
{
	const ProtobufCEnumDescriptor *ids = &pxe__object_kind__descriptor;

	(void)state;
	assert_null(kind_of(KIND(NONE)));
	for (unsigned i = 1; i < ids->n_values; i++) {
		const struct kind *kind = kind_of((Pxe__ObjectKind)ids->values[i].value);
		assert_non_null(kind);
		assert_true(kind->id < KIND_MAX);
		assert_ptr_equal(kind_of_type(kind->type), kind);
		assert_ptr_equal(kind_of_noun(kind->noun), kind);
		assert_ptr_equal(kind_list_field(kind)->descriptor, kind->type);
		if (kind->section != NULL && kind->id != KIND(SETTINGS))
			assert_non_null(protobuf_c_message_descriptor_get_field_by_name(
				kind->type, "owner"));
	}
}

static void every_object_of_a_put_is_found_again(void **state)
{
	Pxe__Put put = PXE__PUT__INIT;

	(void)state;
	assert_null(kind_of_put(&put));
	assert_null(kind_put_object(&put));
	for (unsigned i = 0; i < pxe__put__descriptor.n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &pxe__put__descriptor.fields[i];
		if (field->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		ProtobufCMessage *object =
			protobuf_c_message_unpack(field->descriptor, NULL, 0, (const uint8_t *)"");
		kind_put_set(&put, object);
		assert_int_equal(put.object_case, field->id);
		assert_ptr_equal(kind_put_object(&put), object);
		assert_ptr_equal(kind_of_put(&put)->type, field->descriptor);
		assert_string_equal(kind_object_name(object), "");
		protobuf_c_message_free_unpacked(object, NULL);
	}
}

static void ignore(const struct rule *rule, const char *text)
{
	(void)rule;
	(void)text;
}

static void a_kind_without_a_function_is_checked_by_its_rows(void **state)
{
	char good[] = "debian12", bad[] = "a/b";
	struct rule rule = {.on_flaw = ignore};
	Pxe__Image image = PXE__IMAGE__INIT;

	(void)state;
	image.name = good;
	assert_true(kind_check(&rule, &image.base));
	image.name = bad;
	assert_false(kind_check(&rule, &image.base));
}

static void defaults_are_shown_as_they_are_written(void **state)
{
	static const char *const rows[][2] = {{"unknown-per-s", "2500"}, {"lease", "1h"},
		{"mclt", "10m"}, {"reserve", "50 %"}, {"known-percent", "10 %"}, {"probe", "yes"},
		{"syslog", "no"}, {"api-port", "7443"}};
	char text[FIELD_DEFAULT_BYTES];

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
		assert_string_equal(
			field_default(field_by_option(OF(SETTINGS), rows[i][0]), text), rows[i][1]);
	assert_null(field_default(field_by_option(OF(SETTINGS), "domain"), text));
}

/* A help text that ends in "; default X" names the row's value. */
static void defaults_are_within_limits_and_agree_with_the_help(void **state)
{
	char text[FIELD_DEFAULT_BYTES];

	(void)state;
	for (const struct field *field = NULL; (field = field_next(~0u, field)) != NULL;) {
		const char *value = field_default(field, text);
		const char *said = field->help != NULL ? strstr(field->help, "; default ") : NULL;
		if (field->type == FIELD_TOGGLE && field->of != OF_MATCH)
			assert_non_null(value);
		if (value == NULL)
			continue;
		assert_in_range(field->preset, field->min, field->max);
		if (said != NULL && strncmp(said + strlen("; default "), value, strlen(value)) != 0)
			fail_msg("the help of %s does not say %s", field->option, value);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_kind_of_the_protocol_has_a_row),
		cmocka_unit_test(every_object_of_a_put_is_found_again),
		cmocka_unit_test(a_kind_without_a_function_is_checked_by_its_rows),
		cmocka_unit_test(defaults_are_shown_as_they_are_written),
		cmocka_unit_test(defaults_are_within_limits_and_agree_with_the_help),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
