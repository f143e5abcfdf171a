/* node/manage/admin/server/admin_requests.h: the table of requests, one row for each member of AdminRequest.body.
 *
 * To add a request, add it to proto/msg/admin.proto, add its row here and write its handler. The row
 * declares the handler (admin_impl.h), sets its role (admin_right.c) and routes to it
 * (admin_request.c). The test of admin_right.c fails if a request has no row.
 *
 *   body     the name of the member, in capitals
 *   handler  sends exactly one final reply, now or later; it borrows the request
 *   role     the lowest role that may send the request. admin_right_of() refines it by the content
 *   quorum   QUORUM: a fenced node refuses the request, because fenced nodes may still form a
 *            majority among themselves, and what they commit is lost. LOCAL: every node accepts it
 *
 * Feature levels apply to the commands that a handler proposes: see admin_level_refuse().
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_REQUESTS_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_REQUESTS_H

/* clang-format off */
#define ADMIN_REQUESTS(ROW) \
	ROW(STATUS,         admin_on_status,         VIEWER,   LOCAL) \
	ROW(INFO,           admin_on_info,           VIEWER,   LOCAL) \
	ROW(LIST,           admin_on_list,           VIEWER,   LOCAL) \
	ROW(WATCH,          admin_on_watch,          VIEWER,   LOCAL) \
	ROW(AUDIT,          admin_on_audit,          VIEWER,   LOCAL) \
	ROW(BOOT_EXPLAIN,   admin_on_boot_explain,   VIEWER,   LOCAL) \
	ROW(BOOT_HISTORY,   admin_on_boot_history,   VIEWER,   LOCAL) \
	ROW(BOOT_LOG,       admin_on_boot_log,       VIEWER,   LOCAL) \
	ROW(LEASE_JUDGE,    admin_on_lease_judge,    VIEWER,   LOCAL) \
	ROW(DNS,            admin_on_dns,            VIEWER,   LOCAL) \
	ROW(SECRETS,        admin_on_secrets,        VIEWER,   LOCAL) /* has no values */ \
	ROW(ROLLOUTS,       admin_on_rollouts,       VIEWER,   LOCAL) \
	ROW(AUTHORITY,      admin_on_authority,      VIEWER,   LOCAL) /* renew: ADMIN, QUORUM */ \
	ROW(BACKUP,         admin_on_backup,         VIEWER,   QUORUM) /* has only what lists show */ \
	ROW(CHANGE,         admin_on_change,         OPERATOR, QUORUM) \
	ROW(CHANGES,        admin_on_changes,        OPERATOR, QUORUM) \
	ROW(TRIAL,          admin_on_trial,          OPERATOR, QUORUM) \
	ROW(PUSH_BEGIN,     admin_on_push_begin,     OPERATOR, QUORUM) \
	ROW(PUSH_DATA,      admin_on_push_data,      OPERATOR, LOCAL) \
	ROW(PUSH_FILES,     admin_on_push_files,     OPERATOR, LOCAL) \
	ROW(PUSH_COMMIT,    admin_on_push_commit,    OPERATOR, QUORUM) \
	ROW(IMAGE_VERIFY,   admin_on_image_verify,   OPERATOR, LOCAL) /* moves corrupt files aside */ \
	ROW(POWER,          admin_on_power,          OPERATOR, QUORUM) /* status: VIEWER */ \
	ROW(POWER_LOGIN,    admin_on_power_login,    OPERATOR, QUORUM) \
	ROW(ROLLOUT_START,  admin_on_rollout_start,  OPERATOR, QUORUM) \
	ROW(SECRET_SET,     admin_on_secret_set,     OPERATOR, QUORUM) \
	ROW(TOKEN_CREATE,   admin_on_token_create,   ADMIN,    QUORUM) \
	ROW(ROTATE_KEY,     admin_on_rotate_key,     ADMIN,    QUORUM) \
	ROW(DNS_KEY,        admin_on_dns_key,        ADMIN,    QUORUM) \
	ROW(WEBHOOKS,       admin_on_webhooks,       ADMIN,    LOCAL) /* many URLs contain a token */ \
	ROW(WEBHOOK_ADD,    admin_on_webhook_add,    ADMIN,    QUORUM) \
	ROW(WEBHOOK_REMOVE, admin_on_webhook_remove, ADMIN,    QUORUM) \
	ROW(WEBHOOK_TEST,   admin_on_webhook_test,   ADMIN,    LOCAL) \
	ROW(NODE_MOVE,      admin_on_node_move,      ADMIN,    QUORUM) /* needs none, but no fence */ \
	ROW(STEP_DOWN,      admin_on_step_down,      ADMIN,    LOCAL)
/* clang-format on */

#endif
