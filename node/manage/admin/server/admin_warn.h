/* node/manage/admin/server/admin_warn.h: the warnings in the reply to a change.
 *
 * The reply's message has one on each line. For pxectl a line is the warning's message. For the HTTP
 * API it is the JSON of warning_json(), with the additional member "message".
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_WARN_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_WARN_H

#include "node/boot/boot.h"
#include "proto/base/strbuf.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/rule/warning/warning.h"
#include "store/model/model.h"

struct admin_warnings {
	Pxe__Diagnostic **items; /* set by admin_warnings_finish() */
	size_t count;
	struct strbuf lines; /* as for the HTTP API, until admin_warnings_finish() */
	bool is_for_web;
};

/* Returns the lines for the reply, and gives `reply` their diagnostics. All of these belong to
 * `warnings`, to which nothing more may be added. */
char *admin_warnings_finish(struct admin_warnings *warnings, Pxe__AdminReply *reply);
void admin_warnings_fini(struct admin_warnings *warnings);

/* A check that appends to `warnings`, for warning_add(). */
struct warning_check admin_warn_into(struct admin_warnings *warnings);

struct admin;

/* Returns a survey of all machines, which is valid until the next call. If `may_lag`, that of a large
 * cluster may lack the changes of the last seconds. */
struct boot_survey *admin_warn_survey(struct admin *admin, bool may_lag);

#endif
