/* node/boot/installed/system_files.h: the files that an installation puts into the new system as its last
 * step, and the two forms in which they get there. Pure, but uses the heap.
 */
#ifndef NODE_BOOT_INSTALLED_SYSTEM_FILES_H
#define NODE_BOOT_INSTALLED_SYSTEM_FILES_H

#include <stdbool.h>
#include <stddef.h>

enum system_use {
	SYSTEM_ALWAYS,
	SYSTEM_UNIT, /* in /etc/systemd/system, wanted by multi-user.target; it is also enabled */
	/* Only for a system with this network manager: */
	SYSTEM_NETPLAN,
	SYSTEM_NETWORK_MANAGER,
	SYSTEM_NETWORKD,
	SYSTEM_RESOLVER, /* only if no service maintains resolv.conf */
};

struct system_file {
	enum system_use use;
	unsigned mode;
	char *path;
	char *text;
};

/* All zero is an empty list. */
struct system_files {
	struct system_file *items;
	size_t count;
};

/* `path` is absolute, has only letters, digits and "/._-", and is copied. Keep it below /etc or /var,
 * because Flatcar's /usr is read-only. The list takes `text`, which is on the heap. */
void system_files_add(struct system_files *files, enum system_use use, const char *path,
	unsigned mode, char *text);
void system_files_fini(struct system_files *files);

/* The files of one use as text for a person, each after a comment with its path. Heap. */
char *system_files_show(const struct system_files *files, enum system_use use);

/* A POSIX shell script whose argument is the new system's root. It selects the network manager that the
 * system has, and disables the configuration of the installer and of cloud-init. If the root is "/", it
 * also starts the units. After an error it prints "Error: ..." and exits with 1.
 *
 * The script is ASCII, has no line that begins with '%', and works as the body of a subshell. A file
 * always ends with a line end. Heap. */
char *system_files_script(const struct system_files *files);

/* An Ignition config. Ignition cannot select, so it has the files for both NetworkManager and networkd;
 * Fedora CoreOS and Flatcar each have only one of them. Heap. */
char *system_files_ignition(const struct system_files *files);

#endif
