/* Forms come from the network, so every field must survive a value of every shape. */
#include "node/manage/api/route/api_build.h"
#include "node/manage/api/route/api_form.h"
#include "proto/value/edit_message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const char shapes[] =
	"[null, 1, true, \"\", \"none\", \"a\", \"1\", \"10.0.0.1\", [], {}, [\"\"], [\"a\", \"a\"], [[]], [{}], [null], "
	"[[[[[[\"a\"]]]]]], {\"\": \"\"}, {\"a\": []}, {\"bios\": {}}, {\"a\": {\"text\": \"b\"}}, {\"3\": [\"10.0.0.1\"]}, {\"3\": [[]]}, {\"6\": {}}, "
	"[{\"text\": [], \"server\": [{}], \"type\": {}}]]";

static void check_value(const struct kind *kind, const char *name, json_t *value)
{
	ProtobufCMessage *object = edit_new(kind->type);
	struct api_answer answer = {0};
	struct api_auto_ip auto_ip;
	json_t *form = json_pack("{s:s, s:O}", "name", "a", name, value);
	json_t *flaws = api_form_read(form, object, &auto_ip);

	if (json_is_null(value) || json_is_number(value))
		assert_int_equal(json_array_size(flaws), json_is_number(value));
	if (json_array_size(flaws) == 0 && api_build_judge(object, &answer))
		free(api_form_text(object));
	api_answer_fini(&answer);
	json_decref(flaws);
	json_decref(form);
	protobuf_c_message_free_unpacked(object, NULL);
}

static const char *text_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static void check_field(const struct kind *kind, const json_t *field, const json_t *values)
{
	const json_t *inner = json_object_get(field, "fields");

	for (size_t i = 0; i < json_array_size(values); i++) {
		check_value(kind, text_of(field, "name"), json_array_get(values, i));
		for (size_t k = 0; k < json_array_size(inner); k++) {
			json_t *record =
				json_pack("{s:O}", text_of(json_array_get(inner, k), "name"),
					json_array_get(values, i));
			check_value(kind, text_of(field, "name"), record);
			json_decref(record);
		}
	}
}

static void test_every_field_accepts_or_refuses_every_shape(void **state)
{
	json_t *table = api_form_fields(), *values = json_loads(shapes, 0, NULL);
	const json_t *kinds = json_object_get(table, "kinds");

	(void)state;
	assert_true(json_array_size(kinds) >= 5 && json_array_size(values) > 20);
	for (size_t i = 0; i < json_array_size(kinds); i++) {
		const json_t *kind = json_array_get(kinds, i),
			     *fields = json_object_get(kind, "fields");
		for (size_t k = 0; k < json_array_size(fields); k++)
			check_field(kind_of_noun(text_of(kind, "noun")), json_array_get(fields, k),
				values);
	}
	json_decref(values);
	json_decref(table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_field_accepts_or_refuses_every_shape)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
