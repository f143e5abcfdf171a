/* store/transport/handles.h: closes the libuv handles that are members of a struct. libuv uses a handle
 * until its close callback, so the struct has to outlive the last of these callbacks. */
#ifndef STORE_TRANSPORT_HANDLES_H
#define STORE_TRANSPORT_HANDLES_H

/* Closes the handles, whose list ends with NULL, and overwrites their `data`. The loop then calls
 * release(owner). */
__attribute__((sentinel)) void handles_close(void (*release)(void *owner), void *owner, ...);

#endif
