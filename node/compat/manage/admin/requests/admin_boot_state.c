/* The state of a boot for a pxectl that does not know the later ones. Pure. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/compat/features.h"

Pxe__BootState admin_boot_state(Pxe__BootState state, uint32_t level)
{
	return state == PXE__BOOT_STATE__BOOT_TO_DISK && level < 2 ? PXE__BOOT_STATE__BOOT_RUNNING
								   : state;
}
