#include "ctl/image/root/root_image.h"

#include "ctl/cli/charset.h"
#include "ctl/image/media/key_scan.h"
#include "ctl/image/root/root_added.h"
#include "ctl/image/root/root_firmware.h"
#include "ctl/image/root/root_initrd.h"
#include "ctl/image/root/root_pack.h"
#include "ctl/image/transfer/image_push.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/host/process.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define IMAGE_PATH_BYTES   512
#define IMAGE_BUFFER_BYTES (256 * 1024)

struct making {
	const struct ctl *ctl;
	const char *name;   /* of the source, in messages */
	const char *source; /* what is read: the spooled file of a pipe */
	const char *directory;
	const struct root_wanted *wanted;
	struct root_survey survey;
	const char *kernel, *initrd; /* where they are now */
	char version[ROOT_VERSION_BYTES];
	enum root_system system;
	bool is_packed; /* a finished squashfs */
	const char *spool, *packed, *facts, *unpacked_kernel;
};

/* ---- a finished squashfs file as the source of a root image: only its kernels, firmware,
 * what each machine should have for itself, and signs of its network manager are taken out, by
 * Debian's unsquashfs. Blocks on the disk and on that program.
 */

#define SUPERBLOCK_BYTES 96
#define USED_BYTES_AT    40 /* 64 bits, little end first */
#define LISTED_TOP       " squashfs-root"
#define BATCH_WORDS      4 /* of the command, before the names */
#define BATCH_FILES      1000
#define BATCH_BYTES      (16u << 20)

/* False if the file is not a squashfs. *ret_is_whole: it is as long as its superblock says. */
static bool read_superblock(const char *path, bool *ret_is_whole)
{
	uint8_t block[SUPERBLOCK_BYTES];
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	bool done = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		    pread(fd, block, sizeof block, 0) == SUPERBLOCK_BYTES &&
		    memcmp(block, "hsqs", 4) == 0;

	if (fd >= 0)
		close(fd);
	*ret_is_whole = done && little_endian_64(block + USED_BYTES_AT) <= (uint64_t)st.st_size;
	return done;
}

/* Into `folder`, which is made, with the paths of the tree; there may be none. CTL_OK, or an exit
 * code after telling. */
static int root_squashfs_parts(const struct ctl *ctl, const char *path, const char *folder)
{
	const char *const words[] = {"unsquashfs", "-no-progress", "-no-xattrs", "-quiet", "-d",
		folder, path, "boot", "usr/lib/modules/*/vmlinuz", "usr/lib/modules/*/initr*",
		"lib/modules/*/vmlinuz", "lib/modules/*/initr*", "etc/ssh/ssh_host_*key",
		"etc/machine-id", "lib/systemd/system/networking.service",
		"usr/lib/systemd/system/networking.service",
		"etc/systemd/system/multi-user.target.wants/systemd-networkd.service",
		"etc/netplan", (ROOT_NETWORK_GENERATOR), ROOT_FIRMWARE_FOLDERS, NULL};
	int error;
	pid_t pid;

	error = process_start(words, NULL, PROCESS_NULL, PROCESS_NULL, PROCESS_INHERITED, &pid);
	if (error != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot start unsquashfs: %s", strerror(-error));
	int code = process_wait(pid);
	/* The folder is made even when nothing in the file has these names. */
	return code >= 0 && code < 128 && access(folder, R_OK | X_OK) == 0
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_USAGE, "%s cannot be read as squashfs", path);
}

/* ---- private keys */

/* Small files whose contents one run of unsquashfs prints in a row. */
struct batch {
	const char *words[BATCH_WORDS + BATCH_FILES + 1];
	size_t sizes[BATCH_FILES];
	size_t count, bytes;
};

static void scan_batch(struct batch *batch, struct key_scan *scan)
{
	char *data = NULL;
	size_t bytes = 0;

	if (batch->count == 0)
		return;
	batch->words[BATCH_WORDS + batch->count] = NULL;
	const bool is_read =
		process_run(batch->words, NULL, &data, &bytes) == 0 && bytes == batch->bytes;

	scan->is_incomplete |= !is_read;
	for (size_t i = 0, at = 0; i < batch->count; at += batch->sizes[i++])
		key_scan_add(scan, batch->words[BATCH_WORDS + i] + 1, is_read ? data + at : NULL,
			is_read ? batch->sizes[i] : 0);
	free(data);
	batch->count = batch->bytes = 0;
}

/* "-rw------- 0/0   411 2026-01-31 12:00 squashfs-root/root/.ssh/id_ed25519" */
static void scan_line(const char *line, struct batch *batch, struct key_scan *scan)
{
	const char *name = strstr(line, LISTED_TOP "/"), *owner = strchr(line, '/');

	if (line[0] != '-' || name == NULL || owner == NULL)
		return;
	const uint64_t bytes = strtoull(owner + strcspn(owner, " "), NULL, 10);

	name += strlen(LISTED_TOP);
	if (bytes > KEY_SCAN_FILE_BYTES) {
		key_scan_add(scan, name + 1, NULL, 0);
	} else if (bytes > 0) {
		batch->words[BATCH_WORDS + batch->count] = name;
		batch->sizes[batch->count++] = (size_t)bytes;
		batch->bytes += (size_t)bytes;
	}
	if (batch->count == BATCH_FILES || batch->bytes >= BATCH_BYTES)
		scan_batch(batch, scan);
}

/* Checks all of its files, without unpacking them to the disk. */
static void root_squashfs_scan(const char *path, struct key_scan *ret_scan)
{
	struct batch batch = {.words = {"unsquashfs", "-no-wildcards", "-cat", path}};
	char *listing = NULL;

	memset(ret_scan, 0, sizeof *ret_scan);
	if (process_run(PROCESS_WORDS("unsquashfs", "-lln", path), NULL, &listing, NULL) != 0) {
		ret_scan->is_incomplete = true;
		return;
	}
	for (char *rest = listing; rest != NULL;)
		scan_line(strsep(&rest, "\n"), &batch, ret_scan);
	scan_batch(&batch, ret_scan);
	free(listing);
}

/* ---- a pipe */

static int spool(struct making *making)
{
	char *buffer = mem_alloc(IMAGE_BUFFER_BYTES);
	int fd = open(making->spool, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600),
	    result = CTL_OK;
	ssize_t got = 0;

	while (fd >= 0 && (got = read(STDIN_FILENO, buffer, IMAGE_BUFFER_BYTES)) > 0 &&
		file_write_all(fd, buffer, (size_t)got) == 0) {
	}
	if (fd < 0 || got != 0) {
		result = ctl_fail(making->ctl, CTL_REFUSED,
			"cannot store the piped input in %s: %s; choose another directory with "
			"TMPDIR=DIR",
			making->directory, strerror(errno));
	} else if (lseek(fd, 0, SEEK_CUR) == 0) {
		result = ctl_fail(making->ctl, CTL_USAGE, "the piped input is empty");
	}
	if (fd >= 0)
		close(fd);
	free(buffer);
	return result;
}

static int open_source(struct making *making)
{
	if (strcmp(making->name, "-") != 0)
		return CTL_OK;
	if (isatty(STDIN_FILENO)) {
		return ctl_fail(making->ctl, CTL_USAGE,
			"- reads a tar archive from a pipe, for example: podman export CONTAINER "
			"| pxectl image push NAME - --root");
	}
	making->name = "the piped input";
	making->source = making->spool;
	return spool(making);
}

/* ---- is it a root, and which kernel does it start with? */

static int check_tree(const struct making *making)
{
	const struct root_survey *survey = &making->survey;

	if (!survey->has_etc || (!survey->has_init && survey->file_count == 0)) {
		return ctl_fail(making->ctl, CTL_USAGE,
			"%s is not the top of a root file system: it lacks etc/ or an init program. "
			"For a container, use the output of docker export, not of docker save",
			making->name);
	}
	return survey->has_init
		       ? CTL_OK
		       : ctl_fail(making->ctl, CTL_USAGE,
				 "%s has no init program, so it cannot boot. In the tree, run: %s "
				 "install systemd%s",
				 making->name, survey->has_apt ? "apt" : "dnf",
				 survey->has_apt ? "-sysv" : "");
}

/* A name of the tree's, or else a file of this machine. */
static int find_named(const struct making *making, const char *option, const char *name,
	const char **ret_path, char *ret_version)
{
	const struct root_file *file = root_survey_named(&making->survey, name);

	if (file == NULL && access(name, R_OK) != 0) {
		return ctl_fail(making->ctl, CTL_USAGE,
			"--%s %s: no such file in the tree or on this host", option, name);
	}
	*ret_path = file != NULL ? file->copy : name;
	if (ret_version != NULL)
		snprintf(ret_version, ROOT_VERSION_BYTES, "%s", file != NULL ? file->version : "");
	return CTL_OK;
}

static int refuse_no_kernel(const struct making *making)
{
	const struct root_survey *survey = &making->survey;

	if (making->is_packed) {
		return ctl_fail(making->ctl, CTL_USAGE,
			"%s has no kernel with a matching initrd in boot/; specify both with "
			"--kernel FILE --initrd FILE",
			making->name);
	}
	return ctl_fail(making->ctl, CTL_USAGE,
		"%s has no kernel with a matching initrd. In the tree, run: %s", making->name,
		survey->has_apt ? "apt install linux-image-amd64 live-boot"
				: "dnf install kernel dracut-live dracut-network nfs-utils");
}

static int choose_kernel(struct making *making)
{
	const struct root_wanted *wanted = making->wanted;
	const struct root_file *newest = root_survey_newest(&making->survey), *initrd;
	int result = CTL_OK;

	if (wanted->kernel != NULL) {
		result = find_named(
			making, "kernel", wanted->kernel, &making->kernel, making->version);
	} else if (newest != NULL) {
		making->kernel = newest->copy;
		snprintf(making->version, sizeof making->version, "%s", newest->version);
	} else {
		return refuse_no_kernel(making);
	}
	if (result != CTL_OK)
		return result;
	if (wanted->initrd != NULL)
		return find_named(making, "initrd", wanted->initrd, &making->initrd, NULL);
	initrd = root_survey_part(&making->survey, ROOT_INITRD, making->version);
	if (initrd == NULL) {
		return ctl_fail_field(making->ctl, "kernel", CTL_USAGE,
			"--kernel %s: the tree has no initrd for this version; specify one with "
			"--initrd",
			wanted->kernel);
	}
	making->initrd = initrd->copy;
	return CTL_OK;
}

/* A finished squashfs is pushed as it is, and everybody on the network can read it. */
static void note_identity(const struct making *making)
{
	if (making->survey.has_machine_id) {
		ctl_hint(making->ctl,
			"%s contains a machine ID, which all machines would share. Before "
			"packing it, run: truncate -s 0 etc/machine-id",
			making->name);
	}
	if (making->survey.has_host_keys)
		ctl_hint(making->ctl,
			"%s contains private SSH host keys. To have each machine generate its own, unpack the file "
			"and push the directory: unsquashfs -d DIR FILE",
			making->name);
}

static void note_network(const struct making *making)
{
	if (making->survey.drops_network && !making->survey.keeps_network) {
		ctl_hint(making->ctl,
			"%s has ifupdown or systemd-networkd, so machines that read it by NFS "
			"may hang at reboot and poweroff. Use --in-memory in their profile, or unpack "
			"it and push the directory: unsquashfs -d DIR FILE",
			making->name);
	}
}

static int refuse_initrd(const struct making *making)
{
	const struct root_survey *survey = &making->survey;
	const char *kernel = making->version[0] != '\0' ? making->version : making->wanted->kernel;

	if (survey->has_apt && !survey->has_dracut) {
		return ctl_fail(making->ctl, CTL_USAGE,
			"the initrd of kernel %s cannot mount a root by NFS. In the tree, run: "
			"apt install live-boot",
			kernel);
	}
	return ctl_fail(making->ctl, CTL_USAGE,
		"the initrd of kernel %s cannot mount a root by NFS. In the tree, run: %s && "
		"dracut -f -N --add \"%slivenet dmsquash-live nfs\" --kver %s",
		kernel,
		survey->has_apt ? "apt install dracut-live dracut-network isc-dhcp-client procps "
				  "nfs-common netbase curl"
				: "dnf install dracut-live dracut-network nfs-utils",
		survey->has_apt ? "network-legacy " : "",
		making->version[0] != '\0' ? making->version : "VERSION");
}

/* Can the initrd mount what the image will hold? */
static int check_initrd(struct making *making)
{
	char error[200];

	if (root_initrd_read(making->initrd, &making->system, error, sizeof error) != 0) {
		return ctl_fail(making->ctl, CTL_USAGE, "the initrd of %s is corrupt: %s",
			making->name, error);
	}
	return making->system != ROOT_SYSTEM_NONE ? CTL_OK : refuse_initrd(making);
}

/* ---- the files */

/* Does the kernel's configuration have this line? */
static bool has_line(const struct root_file *config, const char *wanted)
{
	char line[256];
	bool found = false;
	FILE *file = config != NULL ? fopen(config->copy, "re") : NULL;

	while (file != NULL && !found && fgets(line, sizeof line, file) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		found = strcmp(line, wanted) == 0;
	}
	if (file != NULL)
		fclose(file);
	return found;
}

/* A finished squashfs is pushed unchanged. */
static bool has_client(const struct making *making)
{
	return !making->is_packed && making->survey.has_systemd && making->survey.can_fetch;
}

static int pack(struct making *making)
{
	const struct root_survey *survey = &making->survey;
	const struct root_pack pack = {.out = making->packed,
		.zstd = has_line(root_survey_part(survey, ROOT_CONFIG, making->version),
			"CONFIG_SQUASHFS_ZSTD=y"),
		.makes_keys = survey->has_sshd && survey->has_systemd,
		.has_systemd = survey->has_systemd,
		.has_client = has_client(making),
		.newest_s = survey->newest_s,
		.bytes = survey->bytes};
	struct root_source *source;
	int result = root_source_open(making->ctl, making->source, making->name, &source);

	if (result == CTL_OK) {
		result = root_pack(making->ctl, source, &pack);
		root_source_close(source);
	}
	return result;
}

static int write_facts(const struct making *making)
{
	FILE *file = fopen(making->facts, "we");

	if (file != NULL) {
		fprintf(file, "format: 3\nsystem: %s\n", root_system_name(making->system));
		if (making->version[0] != '\0')
			fprintf(file, "kernel: \"%s\"\n", making->version);
	}
	return file != NULL && fclose(file) == 0
		       ? CTL_OK
		       : ctl_fail(making->ctl, CTL_REFUSED, "cannot write %s: %s", making->facts,
				 strerror(errno));
}

static int list_files(const struct making *making, struct root_image *image)
{
	const struct {
		const char *path, *source;
	} files[] = {
		{ROOT_IMAGE_INITRD, making->initrd},
		{ROOT_IMAGE_TREE, making->is_packed ? making->source : making->packed},
		{root_system_file(making->system), making->facts},
		{ROOT_IMAGE_FACTS, making->facts},
		{ROOT_IMAGE_KERNEL, making->kernel},
		{ROOT_IMAGE_CLIENT, making->facts},
	};

	for (size_t i = 0; i < ARRAY_COUNT(files) - !has_client(making); i++) {
		struct stat st;
		if (stat(files[i].source, &st) != 0 || !S_ISREG(st.st_mode)) {
			return ctl_fail(making->ctl, CTL_USAGE, "cannot read %s as a file",
				files[i].source);
		}
		image_files_add(&image->files, &image->file_count, files[i].path, files[i].source,
			(uint64_t)st.st_size);
	}
	return CTL_OK;
}

static int list_secrets(const struct making *making, struct root_image *image)
{
	char path[64], source[IMAGE_PATH_BYTES + 32], text[320], error[IMAGE_PATH_BYTES + 160];

	for (size_t i = 0; i < making->survey.keys.count; i++) {
		const struct key_found *found = &making->survey.keys.found[i];

		snprintf(path, sizeof path, IMAGE_SECRETS_NOTE "%016" PRIx64,
			hash_mixed(found->path, strlen(found->path), 0));
		snprintf(source, sizeof source, "%s/%s", making->directory, basename(path));
		snprintf(text, sizeof text, "%s\n%s\n", found->path, found->kind);
		/* An archive may have a path twice. */
		if (access(source, F_OK) == 0)
			continue;
		if (file_replace_text(source, 0600, text, error, sizeof error) != 0)
			return ctl_fail(making->ctl, CTL_REFUSED, "%s", error);
		image_files_add(&image->files, &image->file_count, path, source, strlen(text));
	}
	return CTL_OK;
}

/* ---- all of it */

static int survey(struct making *making)
{
	char folder[IMAGE_PATH_BYTES + 16];
	const char *from = making->source;
	struct root_source *source;
	int result = CTL_OK;
	bool is_whole;

	making->is_packed = read_superblock(making->source, &is_whole);
	if (making->is_packed && !is_whole)
		return ctl_fail(
			making->ctl, CTL_USAGE, "%s is truncated; nothing was pushed", from);
	if (making->is_packed) {
		snprintf(folder, sizeof folder, "%s/parts", making->directory);
		result = root_squashfs_parts(making->ctl, making->source, folder);
		from = folder;
	}
	if (result == CTL_OK)
		result = root_source_open(making->ctl, from, making->name, &source);
	if (result == CTL_OK) {
		result = root_survey(
			making->ctl, source, making->directory, making->wanted, &making->survey);
		root_source_close(source);
	}
	if (result == CTL_OK && making->is_packed)
		root_squashfs_scan(making->source, &making->survey.keys);
	return result;
}

static int add_firmware(struct making *making, struct root_image *image)
{
	enum root_cpu cpu;
	int result =
		root_kernel_prepare(making->ctl, &making->kernel, making->unpacked_kernel, &cpu);

	return result == CTL_OK ? root_firmware_add(
					  making->ctl, &making->survey, making->version, cpu, image)
				: result;
}

static int make(struct making *making, struct root_image *image)
{
	int result = root_pack_check(making->ctl);

	if (result == CTL_OK)
		result = open_source(making);
	if (result == CTL_OK)
		result = survey(making);
	if (result == CTL_OK)
		key_scan_warn(making->ctl, &making->survey.keys);
	if (result == CTL_OK && making->is_packed)
		note_identity(making);
	else if (result == CTL_OK)
		result = check_tree(making);
	if (result == CTL_OK)
		result = choose_kernel(making);
	if (result == CTL_OK)
		result = check_initrd(making);
	if (result == CTL_OK)
		result = add_firmware(making, image);
	if (result == CTL_OK && making->is_packed)
		note_network(making);
	if (result == CTL_OK && !making->is_packed)
		result = pack(making);
	if (result == CTL_OK)
		result = write_facts(making);
	if (result == CTL_OK)
		result = list_secrets(making, image);
	if (result == CTL_OK)
		result = list_files(making, image);
	image_files_sort(image->files, image->file_count);
	return result;
}

int root_image_make(const struct ctl *ctl, const char *source, const struct root_wanted *wanted,
	struct root_image *ret_image)
{
	struct making making = {.ctl = ctl,
		.name = source,
		.source = source,
		.directory = ret_image->tree.path,
		.wanted = wanted};
	/* libarchive converts names to the locale's character set: the same everywhere. */
	locale_t before = uselocale(charset_utf8_locale());
	int result;

	assert(source != NULL && wanted != NULL && ret_image != NULL);
	memset(ret_image, 0, sizeof *ret_image);
	result = temp_tree_open(ctl, &ret_image->tree);
	if (result == CTL_OK) {
		making.spool = TEMP_PATH(&ret_image->tree, "pipe.tar");
		making.packed = TEMP_PATH(&ret_image->tree, "tree.squashfs");
		making.facts = TEMP_PATH(&ret_image->tree, "root.yaml");
		making.unpacked_kernel = TEMP_PATH(&ret_image->tree, "kernel");
		result = make(&making, ret_image);
	}
	root_survey_fini(&making.survey);
	uselocale(before);
	return result;
}

void root_image_fini(struct root_image *image)
{
	image_files_free_list(image->files, image->file_count);
	temp_tree_close(&image->tree);
	memset(image, 0, sizeof *image);
}
