/* node/files/request/system/host_files.h: the files of one diskless machine, rendered for it. Any thread; reads
 * the disk.
 *
 * Its SSH host key and the settings of its further cards come first. Then come the images that its scopes
 * name, from the cluster to the host, and a later file replaces an earlier one of the same path. Nothing that is
 * rendered depends on the node, so a machine gets the same version from each.
 */
#ifndef NODE_FILES_REQUEST_SYSTEM_HOST_FILES_H
#define NODE_FILES_REQUEST_SYSTEM_HOST_FILES_H

#include "node/boot/vars/boot_vars.h"
#include "node/files/request/common/request_context.h"
#include "proto/codec/file_modes.h"

struct host_file {
	struct file_mode entry;       /* its path has no suffix of a template */
	const char *image;            /* "": the cluster generates it */
	const Pxe__ImageFile *source; /* NULL: it is generated, a link or a directory */
	bool is_template;
	size_t precedence;
	char *data; /* the content, or the target of a link, and then a NUL; heap */
	size_t bytes;
};

struct host_files {
	/* The caller sets these. */
	struct request_context *context;
	struct content_kv *state;
	bool hides_secrets; /* for an operator */

	/* In the order of installation: the files that name the owners, and then all by path. */
	struct host_file *items;
	size_t count;
	uint8_t key[BOOT_TICKET_KEY_BYTES];
	struct diag problem;

	struct boot_vars vars;
	struct host_value { /* that a template has used; heap */
		char *name, *data;
		size_t bytes;
	} * values;
	size_t value_count;
	int value_error; /* why a value was withheld, as for host_files_make(); `problem` is set too */
};

/* Returns 0; -EINVAL if the configuration has a fault; or -EAGAIN if this node cannot tell now. `problem` has the
 * reason. Call host_files_fini() in any case. */
int host_files_make(struct host_files *files, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice);
/* Wipes and frees. */
void host_files_fini(struct host_files *files);

#endif
