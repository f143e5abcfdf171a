#include "proto/msg/once_text.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <string.h>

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

static bool is_withdrawn_as(const Pxe__Once *once, const char *prefix)
{
	return once->withdrawn && once->state == PXE__ONCE_STATE__ONCE_FAILED &&
	       strncmp(once->text, prefix, strlen(prefix)) == 0;
}

const char *once_text_word(const Pxe__Once *once)
{
	if (is_withdrawn_as(once, ONCE_TEXT_DISARMED))
		return "disarmed";
	if (is_withdrawn_as(once, ONCE_TEXT_NOT_ARMED))
		return "not armed";
	return once_text_state(once->state, once->installation);
}

const char *once_text_reason(const Pxe__Once *once)
{
	if (is_withdrawn_as(once, ONCE_TEXT_DISARMED))
		return once->text + strlen(ONCE_TEXT_DISARMED);
	if (is_withdrawn_as(once, ONCE_TEXT_NOT_ARMED))
		return once->text + strlen(ONCE_TEXT_NOT_ARMED);
	return once->text;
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

char *once_text_erased(const Pxe__Erasure *erasure, char buffer[ONCE_TEXT_DISK_BYTES])
{
	const Pxe__Disk unnamed = PXE__DISK__INIT;

	return once_text_disk(erasure->disk != NULL ? erasure->disk : &unnamed, buffer);
}
