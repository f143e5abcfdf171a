/* proto/diag/harm.h: which diagnostic codes are harms, and which are advice. Pure. */
#ifndef PROTO_DIAG_HARM_H
#define PROTO_DIAG_HARM_H

#include <stdbool.h>

/* Returns true if the code's row is a DIAG_HARM. `code` may be NULL. */
bool harm_is_code(const char *code);

#endif
