#include "node/manage/admin/server/admin_cursor.h"

#include "store/model/state/recent.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char *format(
	const struct replica *replica, uint64_t version, char ret_text[ADMIN_CURSOR_BYTES])
{
	struct replica_view view;

	replica_get_view(replica, &view);
	snprintf(ret_text, ADMIN_CURSOR_BYTES, "%" PRIx64 "-%" PRIx64 "-%" PRIx64, version,
		view.self, replica_incarnation(replica));
	return ret_text;
}

char *admin_cursor_format(const struct replica *replica, char ret_text[ADMIN_CURSOR_BYTES])
{
	return format(replica, model_version(replica_model(replica)), ret_text);
}

uint64_t admin_cursor_version(
	const struct replica *replica, enum record_kind kind, const char *cursor)
{
	const uint64_t version = strtoull(cursor, NULL, 16);
	char own[ADMIN_CURSOR_BYTES];

	return version != 0 && model_knows_version(replica_model(replica), kind, version) &&
			       strcmp(cursor, format(replica, version, own)) == 0
		       ? version
		       : 0;
}
