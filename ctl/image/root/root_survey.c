#include "ctl/image/root/root_survey.h"

#include "ctl/image/root/root_added.h"
#include "ctl/image/root/root_firmware.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <archive.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define SURVEY_BUFFER_BYTES (256 * 1024)
#define MACHINE_ID_DIGITS   32 /* shorter: none yet */

static bool is_named(const char *path, const char *name)
{
	char plain[PATH_MAX];

	return name != NULL &&
	       (strcmp(basename(path), name) == 0 ||
		       (root_path_plain(name, plain, sizeof plain) && strcmp(plain, path) == 0));
}

/* ---- copies */

static int write_copy(const struct ctl *ctl, struct root_source *source, const char *copy)
{
	char *buffer = mem_alloc(SURVEY_BUFFER_BYTES);
	int fd = open(copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = fd < 0 ? -errno : 0;
	ssize_t got = 0;

	while (error == 0 && (got = root_source_read(source, buffer, SURVEY_BUFFER_BYTES)) > 0)
		error = file_write_all(fd, buffer, (size_t)got);
	if (fd >= 0)
		close(fd);
	free(buffer);
	if (error == 0)
		return got < 0 ? CTL_USAGE : CTL_OK;
	return ctl_fail(ctl, CTL_REFUSED,
		"cannot write %s: %s; choose another directory with TMPDIR=DIR", copy,
		strerror(-error));
}

static int keep_file(const struct ctl *ctl, struct root_source *source, const char *directory,
	struct archive_entry *entry, struct root_survey *survey)
{
	const char *path = archive_entry_pathname(entry);
	struct root_file *file = ARRAY_APPEND(survey->files, survey->file_count);

	root_path_part(path, &file->part, file->version);
	file->path = mem_strdup(path);
	file->bytes = (uint64_t)archive_entry_size(entry);
	file->copy = mem_printf("%s/part-%zu", directory, survey->file_count - 1);
	return write_copy(ctl, source, file->copy);
}

/* ---- the tree */

static int scan_file(struct root_source *source, struct archive_entry *entry, struct key_scan *scan)
{
	const size_t size = archive_entry_size(entry) <= KEY_SCAN_FILE_BYTES
				    ? (size_t)archive_entry_size(entry)
				    : 0;
	char *data = mem_alloc(size + 1);
	size_t bytes = 0;
	ssize_t got = 0;

	while (bytes < size && (got = root_source_read(source, data + bytes, size - bytes)) > 0)
		bytes += (size_t)got;
	key_scan_add(scan, archive_entry_pathname(entry), data, bytes);
	free(data);
	return got < 0 ? CTL_USAGE : CTL_OK;
}

/* Marks of what the tree is; links and folders count as files do. */
static void look_at(const char *path, struct root_survey *survey)
{
	const struct {
		const char *path;
		bool *mark;
	} marks[] = {
		{"etc", &survey->has_etc},
		{"sbin/init", &survey->has_init},
		{"usr/sbin/init", &survey->has_init},
		{"usr/bin/init", &survey->has_init},
		{"usr/lib/systemd/systemd", &survey->has_systemd},
		{"lib/systemd/systemd", &survey->has_systemd},
		{"usr/sbin/sshd", &survey->has_sshd},
		{"usr/bin/sshd", &survey->has_sshd},
		{"usr/bin/curl", &survey->can_fetch},
		{"usr/bin/perl", &survey->can_fetch},
		{"usr/bin/dracut", &survey->has_dracut},
		{"usr/bin/apt-get", &survey->has_apt},
		{"lib/systemd/system/networking.service", &survey->drops_network},
		{"usr/lib/systemd/system/networking.service", &survey->drops_network},
		{"etc/systemd/system/multi-user.target.wants/systemd-networkd.service",
			&survey->drops_network},
		{"etc/netplan", &survey->drops_network},
		{ROOT_NETWORK_GENERATOR, &survey->keeps_network},
	};

	for (size_t i = 0; i < ARRAY_COUNT(marks); i++)
		*marks[i].mark |= strcmp(marks[i].path, path) == 0;
	survey->has_init |= survey->has_systemd;
}

static int take_entry(const struct ctl *ctl, struct root_source *source, const char *directory,
	const struct root_wanted *wanted, struct archive_entry *entry, struct root_survey *survey)
{
	const char *path = archive_entry_pathname(entry);
	bool is_file =
		archive_entry_filetype(entry) == AE_IFREG && archive_entry_hardlink(entry) == NULL;
	bool is_kept = root_path_fate(path, archive_entry_filetype(entry) == AE_IFDIR) == ROOT_KEPT;
	char version[ROOT_VERSION_BYTES];
	enum root_part part;

	look_at(path, survey);
	if (is_kept && archive_entry_mtime(entry) > (time_t)survey->newest_s)
		survey->newest_s = (uint64_t)archive_entry_mtime(entry);
	if (is_kept && archive_entry_hardlink(entry) != NULL)
		key_scan_add(&survey->keys, path, NULL, 0);
	if (!is_file || archive_entry_size(entry) <= 0)
		return CTL_OK;
	survey->has_host_keys |= root_path_fate(path, false) == ROOT_SECRET;
	survey->has_machine_id |= strcmp(path, "etc/machine-id") == 0 &&
				  archive_entry_size(entry) >= MACHINE_ID_DIGITS;
	survey->bytes +=
		is_kept ? (uint64_t)archive_entry_size(entry) / archive_entry_nlink(entry) : 0;
	if (root_path_part(path, &part, version) || is_named(path, wanted->kernel) ||
		is_named(path, wanted->initrd) || root_firmware_is_wanted(path))
		return keep_file(ctl, source, directory, entry, survey);
	return is_kept ? scan_file(source, entry, &survey->keys) : CTL_OK;
}

int root_survey(const struct ctl *ctl, struct root_source *source, const char *directory,
	const struct root_wanted *wanted, struct root_survey *ret_survey)
{
	struct archive_entry *entry;
	int result = CTL_OK;

	assert(source != NULL && directory != NULL && wanted != NULL && ret_survey != NULL);
	memset(ret_survey, 0, sizeof *ret_survey);
	while (result == CTL_OK && (result = root_source_next(source, &entry)) == CTL_OK &&
		entry != NULL)
		result = take_entry(ctl, source, directory, wanted, entry, ret_survey);
	return result;
}

void root_survey_fini(struct root_survey *survey)
{
	for (size_t i = 0; i < survey->file_count; i++) {
		free(survey->files[i].path);
		free(survey->files[i].copy);
	}
	free(survey->files);
	key_scan_fini(&survey->keys);
	memset(survey, 0, sizeof *survey);
}

/* ---- which kernel */

const struct root_file *root_survey_named(const struct root_survey *survey, const char *name)
{
	for (size_t i = 0; i < survey->file_count; i++)
		if (is_named(survey->files[i].path, name))
			return &survey->files[i];
	return NULL;
}

const struct root_file *root_survey_part(
	const struct root_survey *survey, enum root_part part, const char *version)
{
	for (size_t i = 0; i < survey->file_count; i++) {
		const struct root_file *file = &survey->files[i];
		if (file->part == part && version[0] != '\0' && strcmp(file->version, version) == 0)
			return file;
	}
	return NULL;
}

const struct root_file *root_survey_newest(const struct root_survey *survey)
{
	const struct root_file *newest = NULL;

	for (size_t i = 0; i < survey->file_count; i++) {
		const struct root_file *file = &survey->files[i];
		if (file->part == ROOT_KERNEL && file->version[0] != '\0' &&
			root_survey_part(survey, ROOT_INITRD, file->version) != NULL &&
			(newest == NULL || strverscmp(file->version, newest->version) > 0))
			newest = file;
	}
	return newest;
}

#define HEAD_BYTES     64
#define BLOCK_BYTES    65536
#define ARM32_MAGIC_AT 36 /* of a zImage */
#define ARM64_MAGIC_AT 56 /* of an Image */

static enum root_cpu cpu_of(const char head[HEAD_BYTES])
{
	if (memcmp(head + ARM64_MAGIC_AT, "ARM\x64", 4) == 0)
		return ROOT_CPU_ARM64;
	return memcmp(head + ARM32_MAGIC_AT, "\x18\x28\x6f\x01", 4) == 0 ? ROOT_CPU_ARM32
									 : ROOT_CPU_OTHER;
}

static int unpack(
	const struct ctl *ctl, struct archive *archive, const char *head, const char *path)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int err = fd < 0 ? -errno : file_write_all(fd, head, HEAD_BYTES);
	char *block = mem_alloc(BLOCK_BYTES);
	la_ssize_t got = 0;

	while (err == 0 && (got = archive_read_data(archive, block, BLOCK_BYTES)) > 0)
		err = file_write_all(fd, block, (size_t)got);
	free(block);
	if (fd >= 0)
		close(fd);
	if (err != 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"cannot write %s: %s; choose another directory with TMPDIR=DIR", path,
			strerror(-err));
	return got == 0 ? CTL_OK
			: ctl_fail(ctl, CTL_USAGE,
				  "the kernel is a corrupt gzip file; install it again");
}

int root_kernel_prepare(
	const struct ctl *ctl, const char **path, const char *unpacked, enum root_cpu *ret_cpu)
{
	struct archive *archive = mem_check(archive_read_new());
	struct archive_entry *entry;
	char head[HEAD_BYTES];
	int result = CTL_OK;

	archive_read_support_filter_gzip(archive);
	archive_read_support_format_raw(archive);
	*ret_cpu = ROOT_CPU_OTHER;
	if (archive_read_open_filename(archive, *path, BLOCK_BYTES) == ARCHIVE_OK &&
		archive_read_next_header(archive, &entry) == ARCHIVE_OK &&
		archive_read_data(archive, head, sizeof head) == HEAD_BYTES)
		*ret_cpu = cpu_of(head);
	if (*ret_cpu == ROOT_CPU_ARM64 && archive_filter_code(archive, 0) == ARCHIVE_FILTER_GZIP) {
		result = unpack(ctl, archive, head, unpacked);
		*path = unpacked;
	}
	archive_read_free(archive);
	return result;
}
