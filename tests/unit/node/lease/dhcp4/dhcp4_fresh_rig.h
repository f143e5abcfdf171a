/* tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h: a rig for each test, as rig_init() makes it. */
#ifndef TESTS_UNIT_NODE_LEASE_DHCP4_DHCP4_FRESH_RIG_H
#define TESTS_UNIT_NODE_LEASE_DHCP4_DHCP4_FRESH_RIG_H

#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

static inline int fresh_rig_setup(void **state)
{
	struct rig *rig = malloc(sizeof *rig);
	assert_non_null(rig);
	rig_init(rig);
	*state = rig;
	return 0;
}

static inline int fresh_rig_teardown(void **state)
{
	struct rig *rig = *state;
	rig_fini(rig);
	free(rig);
	return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fresh_rig_setup, fresh_rig_teardown)

#endif
