/* Real time in replies, and cluster time in requests. */
#include "node/manage/admin/server/admin_time.h"
#include "proto/msg/msg_copy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CLUSTER_MS UINT64_C(1700000000000)

static void check_fields(const ProtobufCMessageDescriptor *type)
{
	static const char times[] =
		" armed as_of at boot changed claimed client_id cluster created deadline ended "
		"expires first first_drop last_drop from held_until lapses sending to "
		"followed_until given joined last level_at mounted newest next now permitted power "
		"previous problem promised published read released removing repaired reported serials_lost "
		"runs_until seen served since stamp started state superseded system unknown_until "
		"tenure until uuid ";

	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		char word[80];

		if (field->type == PROTOBUF_C_TYPE_MESSAGE)
			check_fields(field->descriptor);
		if (!admin_time_is_converted(type, field))
			continue;
		snprintf(word, sizeof word, " %.*s ", (int)strlen(field->name) - 3, field->name);
		if (strstr(times, word) == NULL || field->label == PROTOBUF_C_LABEL_REPEATED)
			fail_msg(
				"add %s.%s to this test if it is a cluster time, or else to admin_time.c",
				type->short_name, field->name);
	}
}

static void only_cluster_times_are_converted(void **state)
{
	(void)state;
	check_fields(&pxe__admin_reply__descriptor);
}

/* The offsets make the numbers, and with them the enclosing messages, shorter and longer. */
static void a_reply_changes_only_in_its_times(void **state)
{
	static const int64_t offsets_ms[] = {
		5000, 1000 - (int64_t)CLUSTER_MS, 100 * (int64_t)CLUSTER_MS};
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ObjectList list = PXE__OBJECT_LIST__INIT;
	Pxe__Lease lease = PXE__LEASE__INIT, *leases[] = {&lease, &lease};
	Pxe__Operator key = PXE__OPERATOR__INIT, *keys[] = {&key};
	char name[140];

	(void)state;
	key.expires_ms = CLUSTER_MS;
	lease.hostname = name;
	list.leases = leases;
	list.n_leases = 2;
	list.operators = keys;
	list.n_operators = 1;
	reply.body_case = PXE__ADMIN_REPLY__BODY_OBJECTS;
	reply.objects = &list;
	for (size_t i = 0; i < 3 * sizeof name; i++) {
		struct real_time time = {0};

		real_time_correct(&time, 1, offsets_ms[i % 3]);
		memset(name, 'a', i / 3);
		name[i / 3] = '\0';
		lease.expires_ms = list.now_ms = CLUSTER_MS;
		ProtobufCBinaryData packed = msg_pack(&reply.base);
		ProtobufCBinaryData converted =
			admin_time_convert_reply(&time, packed.data, packed.len);

		lease.expires_ms = list.now_ms = CLUSTER_MS + (uint64_t)offsets_ms[i % 3];
		ProtobufCBinaryData expected = msg_pack(&reply.base);

		assert_int_equal(converted.len, expected.len);
		assert_memory_equal(converted.data, expected.data, expected.len);
		free(packed.data);
		free(converted.data);
		free(expected.data);
	}
}

static void an_imported_lease_ends_in_cluster_time(void **state)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Change change = PXE__CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LeaseImport import = PXE__LEASE_IMPORT__INIT;
	Pxe__Lease lease = PXE__LEASE__INIT, *leases[] = {&lease};
	struct real_time time = {0};

	(void)state;
	real_time_correct(&time, 1, -7000);
	lease.expires_ms = CLUSTER_MS;
	import.leases = leases;
	import.n_leases = 1;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &import;
	change.command = &command;
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
	request.change = &change;
	admin_time_convert_request(&time, CLUSTER_MS, &request);
	assert_int_equal(lease.expires_ms, CLUSTER_MS + 7000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_cluster_times_are_converted),
		cmocka_unit_test(a_reply_changes_only_in_its_times),
		cmocka_unit_test(an_imported_lease_ends_in_cluster_time),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
