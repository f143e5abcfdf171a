/* ctl/image/root/root_survey.h: what a root file system holds, before it is packed: is it one, which kernels
 * does it have, how large is it? root_survey() blocks on the disk, the rest is pure.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_SURVEY_H
#define CTL_IMAGE_ROOT_ROOT_SURVEY_H

#include "ctl/cli/ctl.h"
#include "ctl/image/media/key_scan.h"
#include "ctl/image/root/root_path.h"
#include "ctl/image/root/root_source.h"

/* A kernel, initial RAM disk, configuration or file of root_firmware.h, copied out of the tree. */
struct root_file {
	enum root_part part;
	char version[ROOT_VERSION_BYTES]; /* "" unknown */
	char *path;                       /* in the tree */
	char *copy;
	uint64_t bytes;
};

struct root_survey {
	uint64_t newest_s; /* time of the file that was changed last */
	uint64_t bytes;    /* of files that are packed */
	bool has_etc, has_init, has_systemd, has_sshd, has_dracut, has_apt;
	bool can_fetch;                     /* it has a program that the client can use */
	bool drops_network, keeps_network;  /* needs, and has, the files of root_added.h */
	bool has_host_keys, has_machine_id; /* which each machine must make itself */
	struct root_file *files;
	size_t file_count;
	struct key_scan keys; /* among the files that are packed */
};

/* Which kernel is wanted; NULL: the newest. A path in the tree, or the last name of one. */
struct root_wanted {
	const char *kernel, *initrd;
};

/* Reads the source to its end; copies go to `directory`. CTL_OK, or an exit code after telling;
 * root_survey_fini() in both cases. */
int root_survey(const struct ctl *ctl, struct root_source *source, const char *directory,
	const struct root_wanted *wanted, struct root_survey *ret_survey);
void root_survey_fini(struct root_survey *survey);

/* The file that is wanted, or NULL. */
const struct root_file *root_survey_named(const struct root_survey *survey, const char *name);
/* The newest kernel that has an initial RAM disk; NULL: none has. */
const struct root_file *root_survey_newest(const struct root_survey *survey);
/* What belongs to a kernel's version; NULL: nothing does. */
const struct root_file *root_survey_part(
	const struct root_survey *survey, enum root_part part, const char *version);

/* The format of a root file system's kernel. Blocks on the disk. */

enum root_cpu { ROOT_CPU_OTHER, ROOT_CPU_ARM32, ROOT_CPU_ARM64 };

/* Some distributions compress their ARM64 kernel with gzip, and UEFI cannot start that. Such a kernel
 * is unpacked into the new file `unpacked`, which *path then names. Returns CTL_OK, or an exit code
 * after printing the error. */
int root_kernel_prepare(
	const struct ctl *ctl, const char **path, const char *unpacked, enum root_cpu *ret_cpu);

#endif
