#include "proto/msg/once_text.h"

const char *once_text_state(Pxe__OnceState state, bool is_installation)
{
	switch (state) {
	case PXE__ONCE_STATE__ONCE_ARMED: return "armed";
	case PXE__ONCE_STATE__ONCE_CLAIMED: return is_installation ? "installing" : "under way";
	case PXE__ONCE_STATE__ONCE_DONE: return is_installation ? "installed" : "done";
	case PXE__ONCE_STATE__ONCE_FAILED: return "failed";
	case PXE__ONCE_STATE__ONCE_NONE:
	case _PXE__ONCE_STATE_IS_INT_SIZE: break;
	}
	return "none";
}
