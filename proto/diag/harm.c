/* tests/checks/codes.py --write generates this file from proto/diag/codes. */
#include "proto/diag/harm.h"

#include <string.h>

/* clang-format off */
static const char *const harms[] = {
	"address_conflict",
	"address_dropped",
	"address_is_gateway",
	"answers_replaced",
	"arms_erasure",
	"boot_broken",
	"boot_file_lost",
	"card_taken",
	"cloud_init",
	"dns_missing",
	"drivers_removed",
	"erasing_profile",
	"files_unusable",
	"first_boot_invalid",
	"foreign_server",
	"gateway_reserved",
	"installer_needs_arming",
	"loader_removed",
	"lock_uncovered",
	"node_needs_own_dhcp",
	"option_hides_gateway",
	"rollout_erases_again",
	"root_in_use",
	"sbat_raised",
	"secrets_published",
	"seed_incomplete",
	"ssh_key_missing",
	"unlock",
	"uuid_shared",
	"variable_mistyped",
};
/* clang-format on */

bool harm_is_code(const char *code)
{
	for (size_t i = 0; code != NULL && i < sizeof harms / sizeof *harms; i++)
		if (strcmp(harms[i], code) == 0)
			return true;
	return false;
}
