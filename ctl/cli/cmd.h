/* ctl/cli/cmd.h: the commands that are not of objects.h; each runs one entry of the table in
 * commands.c. */
#ifndef CTL_CLI_CMD_H
#define CTL_CLI_CMD_H

#include "ctl/cli/command.h"

/* cmd_cluster.c */
int cmd_cluster_token_create(struct ctl *ctl, const struct invocation *in);
int cmd_cluster_info(struct ctl *ctl, const struct invocation *in);
int cmd_cluster_ca(struct ctl *ctl, const struct invocation *in);
/* cmd_init.c, cmd_join.c */
int cmd_cluster_init(struct ctl *ctl, const struct invocation *in);
int cmd_cluster_join(struct ctl *ctl, const struct invocation *in);
/* cmd_health.c */
int cmd_health(struct ctl *ctl, const struct invocation *in);
/* cmd_doctor.c */
int cmd_doctor(struct ctl *ctl, const struct invocation *in);
/* cmd_status.c */
int cmd_status(struct ctl *ctl, const struct invocation *in);
int cmd_node_list(struct ctl *ctl, const struct invocation *in);
/* The status; the exit code, told unless CTL_OK. */
int cmd_status_get(struct ctl *ctl, Pxe__AdminReply **ret_reply);
/* The status without a word on err: of `node`, or (NULL) as ctl->node says. NULL: no answer within
 * timeout_ms. To be freed. */
Pxe__AdminReply *cmd_status_try(struct ctl *ctl, const char *node, unsigned timeout_ms);
/* "ok", "down for 4m 12s". */
char *cmd_status_state(const Pxe__NodeStatus *node, char *ret_text, size_t bytes);
/* "on pxe2 for 3m 12s", "pxe2 takes it over from pxe1". Pure. */
char *cmd_status_service(const Pxe__Status *status, const Pxe__ServiceAddress *address,
	char *ret_text, size_t bytes);
/* cmd_node.c, cmd_drain.c, cmd_remove.c */
const Pxe__NodeStatus *cmd_node_find(const Pxe__Status *status, const char *name);
/* That node and no other; CTL_NOT_FOUND is told. */
int cmd_node_check(const struct ctl *ctl, const Pxe__Status *status, const char *name);
int cmd_node_remove(struct ctl *ctl, const struct invocation *in);
int cmd_node_promote(struct ctl *ctl, const struct invocation *in);
int cmd_node_demote(struct ctl *ctl, const struct invocation *in);
int cmd_node_set(struct ctl *ctl, const struct invocation *in); /* cmd_node_set.c */
int cmd_node_step_down(struct ctl *ctl, const struct invocation *in);
int cmd_node_set_mode(struct ctl *ctl, const char *name, Pxe__MemberMode mode);
int cmd_node_drain(struct ctl *ctl, const struct invocation *in);
int cmd_node_undrain(struct ctl *ctl, const struct invocation *in);
/* cmd_upgrade.c */
int cmd_cluster_upgrade(struct ctl *ctl, const struct invocation *in);
/* What there is to say of the state's level: "level 1; level 2 by itself in 21h ..."; "": nothing.
 * Pure. */
char *cmd_upgrade_text(const Pxe__Status *status, char *ret_text, size_t bytes);
/* cmd_set.c */
int cmd_cluster_set(struct ctl *ctl, const struct invocation *in);
/* cmd_backup.c, cmd_restore.c, cmd_recover.c */
int cmd_backup_create(struct ctl *ctl, const struct invocation *in);
int cmd_backup_list(struct ctl *ctl, const struct invocation *in);
int cmd_backup_inspect(struct ctl *ctl, const struct invocation *in);
int cmd_backup_restore(struct ctl *ctl, const struct invocation *in);
int cmd_cluster_recover(struct ctl *ctl, const struct invocation *in);
int cmd_cluster_known(struct ctl *ctl, const struct invocation *in);      /* cmd_known.c */
int cmd_cluster_rotate_key(struct ctl *ctl, const struct invocation *in); /* cmd_rotate.c */
/* cmd_lease.c */
int cmd_lease_list(struct ctl *ctl, const struct invocation *in);
int cmd_lease_show(struct ctl *ctl, const struct invocation *in);
int cmd_lease_release(struct ctl *ctl, const struct invocation *in);
/* cmd_import.c, cmd_lease_import.c */
int cmd_import_dnsmasq(struct ctl *ctl, const struct invocation *in);
int cmd_import_dhcpd(struct ctl *ctl, const struct invocation *in);
int cmd_import_kea(struct ctl *ctl, const struct invocation *in);
int cmd_lease_import(struct ctl *ctl, const struct invocation *in);
/* cmd_image.c, cmd_push.c, cmd_image_add.c, cmd_image_version.c, cmd_pull.c, cmd_loaders.c,
 * cmd_add_os.c */
int cmd_image_list(struct ctl *ctl, const struct invocation *in);
int cmd_image_show(struct ctl *ctl, const struct invocation *in);
int cmd_image_remove(struct ctl *ctl, const struct invocation *in);
/* Shared by image push and image add: validate the name and the options; push `paths`, one for each
 * argument after the name. by_content: also unpack archives whose name does not say what they are. */
int cmd_push_check(const struct ctl *ctl, const struct invocation *in);
int cmd_push_paths(
	struct ctl *ctl, const struct invocation *in, const char *const *paths, bool by_content);
int cmd_profile_add_os(struct ctl *ctl, const struct invocation *in);
int cmd_image_tag(struct ctl *ctl, const struct invocation *in);
int cmd_image_diff(struct ctl *ctl, const struct invocation *in);
int cmd_image_gc(struct ctl *ctl, const struct invocation *in);
int cmd_image_verify(struct ctl *ctl, const struct invocation *in);
int cmd_image_pull(struct ctl *ctl, const struct invocation *in);
int cmd_image_add_loaders(struct ctl *ctl, const struct invocation *in);
int cmd_image_add(struct ctl *ctl, const struct invocation *in);
int cmd_image_push(struct ctl *ctl, const struct invocation *in);
/* cmd_watch.c */
int cmd_watch(struct ctl *ctl, const struct invocation *in);
int cmd_boot_explain(struct ctl *ctl, const struct invocation *in);
int cmd_top(struct ctl *ctl, const struct invocation *in); /* cmd_top.c */
/* cmd_once.c, cmd_boot.c */
int cmd_boot_once(struct ctl *ctl, const struct invocation *in);
int cmd_boot_cancel(struct ctl *ctl, const struct invocation *in);
int cmd_boot_show(struct ctl *ctl, const struct invocation *in);
int cmd_boot_history(struct ctl *ctl, const struct invocation *in);
int cmd_boot_log(struct ctl *ctl, const struct invocation *in);
/* cmd_power.c */
int cmd_power_status(struct ctl *ctl, const struct invocation *in);
int cmd_power_on(struct ctl *ctl, const struct invocation *in);
int cmd_power_off(struct ctl *ctl, const struct invocation *in);
int cmd_power_cycle(struct ctl *ctl, const struct invocation *in);
int cmd_power_login(struct ctl *ctl, const struct invocation *in);
/* cmd_host.c, cmd_host_set.c */
int cmd_host_list(struct ctl *ctl, const struct invocation *in);
int cmd_host_rename(struct ctl *ctl, const struct invocation *in);
int cmd_host_set(struct ctl *ctl, const struct invocation *in);
/* cmd_group.c */
int cmd_group_show(struct ctl *ctl, const struct invocation *in);
/* cmd_machine.c */
int cmd_machine_list(struct ctl *ctl, const struct invocation *in);
int cmd_machine_show(struct ctl *ctl, const struct invocation *in);
int cmd_machine_remove(struct ctl *ctl, const struct invocation *in);
int cmd_host_adopt(struct ctl *ctl, const struct invocation *in);
/* cmd_site.c */
int cmd_validate(struct ctl *ctl, const struct invocation *in);
int cmd_diff(struct ctl *ctl, const struct invocation *in);
int cmd_apply(struct ctl *ctl, const struct invocation *in);
int cmd_export(struct ctl *ctl, const struct invocation *in);
/* cmd_key.c, cmd_context.c, cmd_audit.c */
int cmd_key_list(struct ctl *ctl, const struct invocation *in);
int cmd_key_show(struct ctl *ctl, const struct invocation *in);
int cmd_key_add(struct ctl *ctl, const struct invocation *in);
int cmd_key_set(struct ctl *ctl, const struct invocation *in);
int cmd_key_revoke(struct ctl *ctl, const struct invocation *in);
int cmd_context_list(struct ctl *ctl, const struct invocation *in);
int cmd_context_use(struct ctl *ctl, const struct invocation *in);
int cmd_context_add(struct ctl *ctl, const struct invocation *in);
int cmd_context_remove(struct ctl *ctl, const struct invocation *in);
int cmd_context_key(struct ctl *ctl, const struct invocation *in);
int cmd_audit_list(struct ctl *ctl, const struct invocation *in);
/* cmd_dns.c */
int cmd_dns_status(struct ctl *ctl, const struct invocation *in);
int cmd_dns_key_set(struct ctl *ctl, const struct invocation *in);
int cmd_dns_key_remove(struct ctl *ctl, const struct invocation *in);
int cmd_webhook_list(struct ctl *ctl, const struct invocation *in);
int cmd_webhook_show(struct ctl *ctl, const struct invocation *in);
int cmd_webhook_add(struct ctl *ctl, const struct invocation *in);
int cmd_webhook_remove(struct ctl *ctl, const struct invocation *in);
int cmd_webhook_test(struct ctl *ctl, const struct invocation *in);
/* cmd_option.c */
int cmd_option_list(struct ctl *ctl, const struct invocation *in);
int cmd_version(struct ctl *ctl, const struct invocation *in);
int cmd_help(struct ctl *ctl, const struct invocation *in);

#endif
