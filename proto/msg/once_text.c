#include "proto/msg/once_text.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"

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

char *once_text_disk(const Pxe__Disk *disk, char buffer[ONCE_TEXT_DISK_BYTES])
{
	char text[ONCE_TEXT_DISK_BYTES];
	struct strbuf facts = strbuf_over(text, sizeof text);
	struct strbuf out = strbuf_over(buffer, ONCE_TEXT_DISK_BYTES);

	if (disk->bytes != 0)
		strbuf_add(&facts, TEXT_SIZE(disk->bytes));
	if (disk->model[0] != '\0')
		strbuf_item(&facts, ", ", "%s", disk->model);
	if (disk->serial[0] != '\0')
		strbuf_item(&facts, ", ", "serial %s", disk->serial);
	strbuf_add(&out, disk->name[0] != '\0' ? disk->name : "an unnamed disk");
	if (facts.bytes > 0)
		strbuf_printf(&out, " (%s)", text);
	return buffer;
}
