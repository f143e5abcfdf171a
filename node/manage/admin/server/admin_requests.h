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
 *   reply    SERVED: the request may change the replicated state, so admin_reply() holds its final
 *            reply until the nodes serve the result, unless a viewer may send it. AT_ONCE: it does not
 *
 * Feature levels apply to the commands that a handler proposes: see admin_level_refuse().
 */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_REQUESTS_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_REQUESTS_H

/* clang-format off */
#define ADMIN_REQUESTS(ROW) \
	ROW(STATUS,         admin_on_status,         VIEWER,   LOCAL,  AT_ONCE) \
	ROW(INFO,           admin_on_info,           VIEWER,   LOCAL,  AT_ONCE) \
	ROW(LIST,           admin_on_list,           VIEWER,   LOCAL,  AT_ONCE) \
	ROW(INVENTORY,      admin_on_inventory,      VIEWER,   LOCAL,  AT_ONCE) \
	ROW(WATCH,          admin_on_watch,          VIEWER,   LOCAL,  AT_ONCE) \
	ROW(AUDIT,          admin_on_audit,          VIEWER,   LOCAL,  AT_ONCE) \
	ROW(BOOT_EXPLAIN,   admin_on_boot_explain,   VIEWER,   LOCAL,  AT_ONCE) \
	ROW(BOOT_HISTORY,   admin_on_boot_history,   VIEWER,   LOCAL,  AT_ONCE) \
	ROW(BOOT_LOG,       admin_on_boot_log,       VIEWER,   LOCAL,  AT_ONCE) \
	ROW(LEASE_JUDGE,    admin_on_lease_judge,    VIEWER,   LOCAL,  AT_ONCE) \
	ROW(DNS,            admin_on_dns,            VIEWER,   LOCAL,  AT_ONCE) \
	ROW(SECRETS,        admin_on_secrets,        VIEWER,   LOCAL,  AT_ONCE) /* has no values */ \
	ROW(ROLLOUTS,       admin_on_rollouts,       VIEWER,   LOCAL,  AT_ONCE) \
	ROW(AUTHORITY,      admin_on_authority,      VIEWER,   LOCAL,  SERVED) /* renew: ADMIN, QUORUM */ \
	ROW(BACKUP,         admin_on_backup,         VIEWER,   QUORUM, AT_ONCE) /* secrets: ADMIN */ \
	ROW(CHANGE,         admin_on_change,         OPERATOR, QUORUM, SERVED) \
	ROW(CHANGES,        admin_on_changes,        OPERATOR, QUORUM, SERVED) \
	ROW(HOSTS_CHANGE,   admin_on_hosts_change,   OPERATOR, QUORUM, SERVED) \
	ROW(TRIAL,          admin_on_trial,          OPERATOR, QUORUM, AT_ONCE) \
	ROW(PROBE,          admin_on_probe,          OPERATOR, QUORUM, AT_ONCE) \
	ROW(PUSH_BEGIN,     admin_on_push_begin,     OPERATOR, QUORUM, AT_ONCE) \
	ROW(PUSH_DATA,      admin_on_push_data,      OPERATOR, LOCAL,  AT_ONCE) \
	ROW(PUSH_FILES,     admin_on_push_files,     OPERATOR, LOCAL,  AT_ONCE) \
	ROW(PUSH_COMMIT,    admin_on_push_commit,    OPERATOR, QUORUM, SERVED) \
	ROW(IMAGE_VERIFY,   admin_on_image_verify,   OPERATOR, LOCAL,  AT_ONCE) /* moves corrupt files aside */ \
	ROW(POWER,          admin_on_power,          OPERATOR, QUORUM, SERVED) /* status: VIEWER */ \
	ROW(POWER_LOGIN,    admin_on_power_login,    OPERATOR, QUORUM, SERVED) \
	ROW(ROLLOUT_START,  admin_on_rollout_start,  OPERATOR, QUORUM, SERVED) \
	ROW(SECRET_SET,     admin_on_secret_set,     OPERATOR, QUORUM, SERVED) \
	ROW(TOKEN_CREATE,   admin_on_token_create,   ADMIN,    QUORUM, SERVED) \
	ROW(ROTATE_KEY,     admin_on_rotate_key,     ADMIN,    QUORUM, SERVED) \
	ROW(DNS_KEY,        admin_on_dns_key,        ADMIN,    QUORUM, SERVED) \
	ROW(WEBHOOKS,       admin_on_webhooks,       ADMIN,    LOCAL,  AT_ONCE) /* many URLs contain a token */ \
	ROW(WEBHOOK_ADD,    admin_on_webhook_add,    ADMIN,    QUORUM, SERVED) \
	ROW(WEBHOOK_REMOVE, admin_on_webhook_remove, ADMIN,    QUORUM, SERVED) \
	ROW(WEBHOOK_TEST,   admin_on_webhook_test,   ADMIN,    LOCAL,  AT_ONCE) \
	ROW(NODE_MOVE,      admin_on_node_move,      ADMIN,    QUORUM, AT_ONCE) /* needs none, but no fence */ \
	ROW(STEP_DOWN,      admin_on_step_down,      ADMIN,    LOCAL,  AT_ONCE)
/* clang-format on */

#endif
