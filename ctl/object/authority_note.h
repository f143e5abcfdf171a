/* ctl/object/authority_note.h: a warning after a change of the cluster's names or addresses. */
#ifndef CTL_OBJECT_AUTHORITY_NOTE_H
#define CTL_OBJECT_AUTHORITY_NOTE_H

#include "ctl/talk/ctl.h"

/* Asks the cluster which of its names and addresses the HTTP API's certificate authority cannot
 * certify, and warns about them. Prints nothing if there is no authority or no answer. */
void authority_note(struct ctl *ctl);

#endif
