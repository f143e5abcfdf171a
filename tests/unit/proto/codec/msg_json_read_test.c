/* JSON into messages: what msg_json() writes comes back, changes leave the rest alone, and every
 * refusal says where. */
#include "proto/codec/msg_json.h"
#include "proto/codec/msg_json_read.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/msg/msg_copy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static int read_text(const char *text, ProtobufCMessage *message, char error[400])
{
	json_t *json = json_loads(text, 0, NULL);
	int result;

	assert_non_null(json);
	error[0] = '\0';
	result = msg_json_read(json, message, error, 400);
	json_decref(json);
	return result;
}

static void expect_json(const ProtobufCMessage *message, const char *part)
{
	char *text = msg_json(message, false);

	if (strstr(text, part) == NULL)
		fail_msg("%s\n  lacks %s", text, part);
	free(text);
}

static void test_a_message_comes_back_as_it_was_written(void **state)
{
	static const char subnet[] =
		"{\"name\": \"lab\", \"network_ip\": \"10.20.0.0\", \"prefix_len\": 22, "
		"\"dns_ip\": [\"10.20.0.2\", \"2001:db8::1\"], "
		"\"options\": [{\"code\": 42, \"data\": \"0a14\", \"space\": \"OPTION_VENDOR\", "
		"\"always\": true}], \"dhcp\": \"SUBNET_DHCP_ON\", "
		"\"quirks\": {\"broadcast\": \"TOGGLE_YES\"}, \"vars\": [{\"name\": \"a\", "
		"\"value\": \"\\u00e9\\\"\"}]}";
	ProtobufCMessage *first = edit_new(&pxe__subnet__descriptor);
	ProtobufCMessage *second = edit_new(&pxe__subnet__descriptor);
	char error[400], *once, *again;

	(void)state;
	assert_int_equal(read_text(subnet, first, error), 0);
	once = msg_json(first, false);
	assert_int_equal(read_text(once, second, error), 0);
	again = msg_json(second, false);
	assert_string_equal(once, again);
	assert_non_null(strstr(once, "\"dns_ip\": [\"10.20.0.2\", \"2001:db8::1\"]"));
	assert_non_null(strstr(once, "\"data\": \"0a14\", \"space\": \"OPTION_VENDOR\""));
	free(once);
	free(again);
	protobuf_c_message_free_unpacked(first, NULL);
	protobuf_c_message_free_unpacked(second, NULL);
}

static void test_a_change_leaves_the_rest_alone_and_null_takes_away(void **state)
{
	ProtobufCMessage *host = edit_new(&pxe__host__descriptor);
	char error[400];

	(void)state;
	assert_int_equal(
		read_text("{\"name\": \"n07\", \"mac\": [\"52:54:00:aa:00:07\", "
			  "\"52:54:00:aa:00:08\"], \"ip\": \"10.20.0.7\", \"lease_s\": 60, "
			  "\"uuid\": \"4c4c4544-0051-3510-8052-b4c04f4d3132\", "
			  "\"quirks\": {\"overload\": \"TOGGLE_YES\"}, \"groups\": [\"a\", \"b\"]}",
			host, error),
		0);
	assert_int_equal(read_text("{\"mac\": [\"52:54:00:aa:00:09\"], \"ip\": null, "
				   "\"lease_s\": null, \"groups\": null, "
				   "\"quirks\": {\"broadcast\": \"TOGGLE_NO\"}}",
				 host, error),
		0);
	expect_json(host, "\"name\": \"n07\", \"mac\": [\"52:54:00:aa:00:09\"]");
	expect_json(host, "\"uuid\": \"4c4c4544005135108052b4c04f4d3132\", \"ip\": \"\"");
	expect_json(host, "\"groups\": [], \"lease_s\": 0");
	expect_json(host, "\"overload\": \"TOGGLE_YES\", \"broadcast\": \"TOGGLE_NO\"");
	assert_int_equal(read_text("{\"quirks\": null}", host, error), 0);
	assert_null(((Pxe__Host *)(void *)host)->quirks);
	protobuf_c_message_free_unpacked(host, NULL);
}

static void test_of_several_one_can_be_chosen(void **state)
{
	ProtobufCMessage *put = edit_new(&pxe__put__descriptor);
	char error[400];

	(void)state;
	assert_int_equal(
		read_text("{\"host\": {\"name\": \"n07\"}, \"pool\": null}", put, error), 0);
	assert_int_equal(((Pxe__Put *)(void *)put)->object_case, PXE__PUT__OBJECT_HOST);
	assert_int_not_equal(read_text("{\"pool\": {\"name\": \"p\"}}", put, error), 0);
	assert_non_null(strstr(error, "pool: conflicts with another field"));
	protobuf_c_message_free_unpacked(put, NULL);
}

static void test_each_refusal_says_where_and_what_to_write(void **state)
{
	static const struct {
		const char *json, *error;
	} cases[] = {
		{"[]", "expected an object"},
		{"{\"nmae\": \"x\"}", "there is no field 'nmae' in a Host"},
		{"{\"name\": 5}", "name: expected a string"},
		{"{\"mac\": \"52:54:00:aa:00:07\"}", "mac: expected a list"},
		{"{\"mac\": [\"52:54:00:aa:00:07\", \"xx\"]}", "mac[1]: expected a MAC address"},
		{"{\"ip\": \"10.0.0.300\"}", "ip: expected an address such as"},
		{"{\"uuid\": \"abc\"}", "uuid: expected hexadecimal digits"},
		{"{\"lease_s\": -1}", "lease_s: expected an integer from 0 to 4294967295"},
		{"{\"lease_s\": 4294967296}", "lease_s: expected an integer"},
		{"{\"lease_s\": 1.5}", "lease_s: expected an integer"},
		{"{\"ignore\": 1}", "ignore: expected true or false"},
		{"{\"options\": [{\"code\": 1}, {\"space\": \"X\"}]}",
			"options[1].space: expected one of OPTION_DHCP, OPTION_VENDOR"},
		{"{\"quirks\": {\"reply_delay_ms\": \"5\"}}", "quirks.reply_delay_ms: expected an"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ProtobufCMessage *host = edit_new(&pxe__host__descriptor);
		char error[400];
		assert_int_not_equal(read_text(cases[i].json, host, error), 0);
		if (strncmp(error, cases[i].error, strlen(cases[i].error)) != 0)
			fail_msg("%s: %s", cases[i].json, error);
		protobuf_c_message_free_unpacked(host, NULL);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_message_comes_back_as_it_was_written),
		cmocka_unit_test(test_a_change_leaves_the_rest_alone_and_null_takes_away),
		cmocka_unit_test(test_of_several_one_can_be_chosen),
		cmocka_unit_test(test_each_refusal_says_where_and_what_to_write),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
