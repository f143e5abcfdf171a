/* Wrapping a message in a oneof, where its type alone selects the member. */
#include "proto/msg/msg_oneof.h"

#include "proto/msg/admin.pb-c.h"
#include "proto/msg/peer.pb-c.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Fails if two members of the oneof have the same type, because the second could not be set.
 * `by_hand` is the number of a member that its sender sets without the helper, or 0. */
static void check_members(const ProtobufCMessageDescriptor *type, uint32_t by_hand)
{
	ProtobufCMessage *message = malloc(type->sizeof_message);
	size_t members = 0;

	assert_non_null(message);
	for (size_t i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		const ProtobufCMessage body = {.descriptor = field->descriptor};
		const void *member = NULL;
		uint32_t selected = 0;

		if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 || field->id == by_hand)
			continue;
		protobuf_c_message_init(type, message);
		msg_oneof_set(message, &body);
		memcpy(&selected, (char *)message + field->quantifier_offset, sizeof selected);
		memcpy(&member, (char *)message + field->offset, sizeof(void *));
		if (selected != field->id)
			fail_msg("%s.%s has the type of field %u", type->name, field->name,
				selected);
		assert_ptr_equal(member, &body);
		members++;
	}
	assert_true(members > 0);
	free(message);
}

static void each_member_is_selected_by_its_type(void **state)
{
	(void)state;
	check_members(&pxe__command__descriptor, 0);
	check_members(&pxe__admin_request__descriptor, 0);
	check_members(&pxe__admin_reply__descriptor, 0);
	check_members(&pxe__envelope__descriptor, PXE__ENVELOPE__BODY_INTRODUCTION);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_member_is_selected_by_its_type),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
