#include "node/agent/lldp.h"

#include "proto/base/mem.h"
#include "proto/value/edit_message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void test_a_frame_counts_only_if_it_ends_between_its_fields(void **state)
{
	static const char frame[] = "\2\7\4\2\0\0\0\0\1"
				    "\4\5\5swp1"
				    "\6\2\0\170"
				    "\12\4leaf";

	(void)state;
	for (size_t bytes = 0; bytes < sizeof frame; bytes++) {
		Pxe__Nic *nic = edit_new(&pxe__nic__descriptor);
		uint8_t *data = mem_dup(frame, bytes);
		bool lacks_name = bytes / 2 == 8 || bytes / 2 == 10,
		     is_whole = bytes == sizeof frame - 1;

		lldp_decode(data, bytes, nic);
		assert_string_equal(nic->switch_name, is_whole     ? "leaf"
						      : lacks_name ? "02:00:00:00:00:01"
								   : "");
		assert_string_equal(nic->switch_port, is_whole || lacks_name ? "swp1" : "");
		free(data);
		pxe__nic__free_unpacked(nic, NULL);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_frame_counts_only_if_it_ends_between_its_fields),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
