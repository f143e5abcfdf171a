/* proto/diag/remedy.h: advice that is only a remedy, for a function whose callers choose the code. Pure. */
#ifndef PROTO_DIAG_REMEDY_H
#define PROTO_DIAG_REMEDY_H

#include "proto/diag/diag.h"

/* The text begins with the punctuation that joins it to the fact. */
#define REMEDY(text) ((struct diag_advice){.tail = (text)})

#endif
