/* proto/base/remedy_mark.h: puts the REMEDY mark back into a message that was taken apart. Pure. */
#ifndef PROTO_BASE_REMEDY_MARK_H
#define PROTO_BASE_REMEDY_MARK_H

/* Returns a copy of `message` with a mark before `remedy`; the caller frees it. The copy has no mark
 * unless `remedy` is a proper end of the message. `remedy` may be NULL. */
char *remedy_mark(const char *message, const char *remedy);

#endif
