/* node/manage/admin/requests/admin_files.h: what operators see of a diskless machine's files. No secret is shown. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_FILES_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_FILES_H

#include "node/boot/boot.h"
#include "node/keys/vault/host_key.h"
#include "node/manage/admin/server/admin_impl.h"

/* Adds the lines of `boot explain` about the machine's files and its system. */
void admin_files_explain(const struct admin *admin, const struct boot_source *source,
	const struct boot_client *client, Pxe__BootExplanation *explanation);
/* The file with this absolute path, or for "/" the list of all, on the heap. NULL: see ret_error. */
char *admin_files_render(const struct admin *admin, const struct boot_source *source,
	const struct boot_client *client, const char *path, struct diag *ret_error);
/* The host's public SSH key; "" if this node cannot derive it. */
char *admin_files_host_key(
	const struct admin *admin, const char *host, char ret_text[HOST_KEY_PUBLIC_BYTES]);

#endif
