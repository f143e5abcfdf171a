#include "store/transport/handles.h"

#include "proto/base/mem.h"

#include <stdarg.h>
#include <uv.h>

struct closing {
	void (*release)(void *owner);
	void *owner;
	unsigned count; /* of the handles that are not closed yet */
};

static void on_closed(uv_handle_t *handle)
{
	struct closing *closing = handle->data;

	if (--closing->count > 0)
		return;
	closing->release(closing->owner);
	free(closing);
}

void handles_close(void (*release)(void *owner), void *owner, ...)
{
	struct closing *closing = mem_alloc(sizeof *closing);
	va_list handles;

	*closing = (struct closing){release, owner, 0};
	va_start(handles, owner);
	for (uv_handle_t *handle; (handle = va_arg(handles, void *)) != NULL; closing->count++) {
		handle->data = closing;
		uv_close(handle, on_closed);
	}
	va_end(handles);
}
