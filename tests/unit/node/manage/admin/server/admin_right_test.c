/* Who may ask what. */
#include "node/manage/admin/server/admin_right.h"

#include "proto/rule/kind.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

/* Fields of the oneof by this name that a table gives no right. */
static unsigned count_missing(
	const ProtobufCMessageDescriptor *type, const char *first, enum admin_right (*right)(int))
{
	const ProtobufCFieldDescriptor *one =
		protobuf_c_message_descriptor_get_field_by_name(type, first);
	unsigned missing = 0;

	assert_non_null(one);
	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		if (field->quantifier_offset != one->quantifier_offset ||
			(field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
			right((int)field->id) != ADMIN_RIGHT_NONE)
			continue;
		print_error("%s.%s has no row in admin_requests.h or admin_right.c\n",
			type->short_name, field->name);
		missing++;
	}
	return missing;
}

static enum admin_right of_body(int id)
{
	return admin_right_of_body((Pxe__AdminRequest__BodyCase)id);
}

static enum admin_right of_op(int id)
{
	return admin_right_of_op((Pxe__Command__OpCase)id);
}

static enum admin_right of_object(int id)
{
	const Pxe__Put put = {.object_case = (Pxe__Put__ObjectCase)id};
	const struct kind *kind = kind_of_put(&put);

	return kind != NULL ? admin_right_of_kind(kind->id) : ADMIN_RIGHT_NONE;
}

static void test_every_request_command_and_object_has_a_right(void **state)
{
	const ProtobufCEnumDescriptor *kinds = &pxe__object_kind__descriptor;

	(void)state;
	assert_int_equal(count_missing(&pxe__admin_request__descriptor, "status", of_body), 0);
	assert_int_equal(count_missing(&pxe__command__descriptor, "offer", of_op), 0);
	assert_int_equal(count_missing(&pxe__put__descriptor, "subnet", of_object), 0);
	for (unsigned i = 0; i < kinds->n_values; i++) {
		Pxe__ObjectKind kind = (Pxe__ObjectKind)kinds->values[i].value;
		if (kind != PXE__OBJECT_KIND__OBJECT_NONE &&
			admin_right_of_kind(kind) == ADMIN_RIGHT_NONE)
			fail_msg("%s has no row in kind.c", kinds->values[i].name);
	}
}

static void test_roles_include_those_below_them(void **state)
{
	(void)state;
	for (int right = ADMIN_RIGHT_VIEWER; right <= ADMIN_RIGHT_ADMIN; right++) {
		enum admin_right needed = (enum admin_right)right;
		assert_true(admin_right_has(PXE__KEY_ROLE__KEY_ADMIN, needed));
		assert_int_equal(admin_right_has(PXE__KEY_ROLE__KEY_OPERATOR, needed),
			needed != ADMIN_RIGHT_ADMIN);
		assert_int_equal(admin_right_has(PXE__KEY_ROLE__KEY_VIEWER, needed),
			needed == ADMIN_RIGHT_VIEWER);
	}
	/* Of a newer version. */
	assert_false(admin_right_has((Pxe__KeyRole)77, ADMIN_RIGHT_VIEWER));
}

static void test_a_request_needs_what_its_changes_need(void **state)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Changes changes = PXE__CHANGES__INIT;
	Pxe__Command host = PXE__COMMAND__INIT, settings = host, gone = host;
	Pxe__Command *commands[] = {&host, &settings, &gone};
	Pxe__Put put_host = PXE__PUT__INIT, put_settings = PXE__PUT__INIT;

	(void)state;
	put_host.object_case = PXE__PUT__OBJECT_HOST;
	put_settings.object_case = PXE__PUT__OBJECT_SETTINGS;
	host.op_case = settings.op_case = PXE__COMMAND__OP_PUT;
	host.put = &put_host;
	settings.put = &put_settings;
	gone.op_case = PXE__COMMAND__OP_MEMBER_GONE;
	changes.commands = commands;
	changes.n_commands = 1;
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGES;
	request.changes = &changes;
	assert_int_equal(admin_right_of(&request), ADMIN_RIGHT_OPERATOR);
	changes.n_commands = 2;
	assert_int_equal(admin_right_of(&request), ADMIN_RIGHT_ADMIN);
	commands[1] = &gone; /* nobody's: admins are told */
	assert_int_equal(admin_right_of(&request), ADMIN_RIGHT_ADMIN);
	request.body_case = PXE__ADMIN_REQUEST__BODY__NOT_SET;
	assert_int_equal(admin_right_of(&request), ADMIN_RIGHT_ADMIN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_request_command_and_object_has_a_right),
		cmocka_unit_test(test_roles_include_those_below_them),
		cmocka_unit_test(test_a_request_needs_what_its_changes_need),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
