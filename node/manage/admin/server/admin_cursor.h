/* node/manage/admin/server/admin_cursor.h: the cursor of a list (ListQuery.cursor). It names a version of this
 * process's copy of the state (store/model/state/recent.h), so it means nothing to any other process. */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_CURSOR_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_CURSOR_H

#include "store/model/state/record.h"
#include "store/replica/replica.h"

#define ADMIN_CURSOR_BYTES 64

/* The cursor of the present state. Returns ret_text. */
char *admin_cursor_format(const struct replica *replica, char ret_text[ADMIN_CURSOR_BYTES]);
/* 0: the changes since that cursor are not known here. */
uint64_t admin_cursor_version(
	const struct replica *replica, enum record_kind kind, const char *cursor);

#endif
