/* UEFI 2.10, sections 3.1.3 (load options) and 10.3.5 (device paths). Variables are little-endian, as
 * are the supported processors. */
#include "node/agent/uefi.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/host/process.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/disk/efi_fat.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#define VARIABLES    "/sys/firmware/efi/efivars"
#define VARIABLE     VARIABLES "/%s-8be4df61-93ca-11d2-aa0d-00e098032b8c"
#define PERSISTENT   7 /* non-volatile, with access at boot time and at run time */
#define LABEL        u"Installed by pxecluster"
#define LABEL_OFFSET 6
#define LOADER_BYTES 128

/* As efivarfs reads and writes it. */
struct variable {
	uint32_t attributes;
	uint16_t data[2048];
};

/* Returns the size of its data; 0 if it does not exist. */
static size_t get(const char *name, struct variable *ret_variable)
{
	char path[PATH_MAX];

	*ret_variable = (struct variable){0};
	snprintf(path, sizeof path, VARIABLE, name);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	ssize_t bytes = read(fd, ret_variable, sizeof *ret_variable - sizeof(uint16_t));
	close(fd);
	return bytes > 4 ? (size_t)bytes - 4 : 0;
}

static void set(struct job *job, const char *name, const void *data, size_t bytes)
{
	struct variable variable = {.attributes = PERSISTENT};
	char path[PATH_MAX];

	memcpy(variable.data, data, bytes);
	snprintf(path, sizeof path, VARIABLE, name);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, &variable, 4 + bytes) != (ssize_t)(4 + bytes))
		job_fail(job, "the firmware refuses the UEFI variable %s: %s", name,
			strerror(errno));
	close(fd);
}

const char *uefi_mode(void)
{
	struct variable secure;

	if (access("/sys/firmware/efi", F_OK) != 0)
		return "bios";
	return get("SecureBoot", &secure) == 1 && secure.data[0] == 1 ? "uefi-secure" : "uefi";
}

static bool is_arm64(void)
{
	struct utsname system;

	uname(&system);
	return strcmp(system.machine, "aarch64") == 0;
}

/* Searches the file system at `offset` of `path`. A distribution's shim comes before the default
 * loader, which may rewrite the boot order. */
static void find_loader(
	struct job *job, const char *path, uint64_t offset, char ret_path[LOADER_BYTES])
{
	static const char *const names[] = {"*/shim", "BOOT/BOOT", "*/grub", "*/systemd-boot"};
	char image[PATH_MAX], pattern[64], *files = NULL;
	size_t best = ARRAY_COUNT(names);
	const char *arch = is_arm64() ? "aa64" : "x64";

	snprintf(image, sizeof image, "%s@@%" PRIu64, path, offset);
	process_run(PROCESS_WORDS("mdir", "-/", "-a", "-b", "-i", image, "::"),
		PROCESS_WORDS("MTOOLS_SKIP_CHECK=1"), &files, NULL);
	for (char *rest = files, *file; (file = strsep(&rest, "\n")) != NULL;) {
		for (size_t i = 0; i < best; i++) {
			snprintf(pattern, sizeof pattern, "::/EFI/%s%s.efi", names[i], arch);
			if (strlen(file) < LOADER_BYTES &&
				fnmatch(pattern, file, FNM_CASEFOLD | FNM_PATHNAME) == 0) {
				snprintf(ret_path, LOADER_BYTES, "%s", file + strlen("::"));
				best = i;
			}
		}
	}
	free(files);
	if (best == ARRAY_COUNT(names))
		job_fail(job, "the image's EFI system partition has no boot loader for %s",
			is_arm64() ? "aarch64" : "x86_64");
}

static struct strbuf load_option(const struct layout *layout, const char *loader)
{
	const uint16_t file_bytes = (uint16_t)(4 + 2 * (strlen(loader) + 1)),
		       path_bytes = (uint16_t)(42 + file_bytes + 4);
	struct strbuf option = {0};

	strbuf_add_bytes(&option, "\1\0\0\0", 4); /* active */
	strbuf_add_bytes(&option, &path_bytes, 2);
	strbuf_add_bytes(&option, LABEL, sizeof LABEL);
	strbuf_add_bytes(&option, "\4\1\x2a\0", 4); /* hard drive */
	strbuf_add_bytes(&option, &layout->esp.number, 4);
	strbuf_add_bytes(&option, &layout->esp.start, 8);
	strbuf_add_bytes(&option, &layout->esp.size, 8);
	strbuf_add_bytes(&option, layout->esp.signature, 16);
	strbuf_add_bytes(&option, layout->is_gpt ? "\2\2" : "\1\1", 2);
	strbuf_add_bytes(&option, "\4\4", 2); /* file path */
	strbuf_add_bytes(&option, &file_bytes, 2);
	for (size_t i = 0; i <= strlen(loader); i++)
		strbuf_add_bytes(
			&option, &(uint16_t){loader[i] == '/' ? '\\' : (uint8_t)loader[i]}, 2);
	strbuf_add_bytes(&option, "\x7f\xff\4\0", 4); /* end */
	return option;
}

static bool is_ours(const struct variable *entry)
{
	return memcmp((const char *)entry->data + LABEL_OFFSET, LABEL, sizeof LABEL) == 0;
}

/* The entry of an earlier installation, or else the lowest free one. */
static uint16_t choose_number(struct job *job)
{
	struct variable entry;
	char name[16];
	int unused = -1;

	for (int number = 0xfff; number >= 0; number--) {
		snprintf(name, sizeof name, "Boot%04X", (unsigned)number);
		if (get(name, &entry) == 0)
			unused = number;
		else if (is_ours(&entry))
			return (uint16_t)number;
	}
	if (unused < 0)
		job_fail(job, "the firmware has no free boot entry");
	return (uint16_t)unused;
}

/* How many entries stay before the disk: those up to the one that started the agent, if all are network
 * cards. Any other entry might start an old system. */
static size_t count_network_entries(const uint16_t *order, size_t count)
{
	static const uint8_t mac_node[] = {3, 11, 37, 0};
	struct variable current, entry;
	char name[16];

	if (get("BootCurrent", &current) != 2)
		return 0;
	for (size_t i = 0; i < count; i++) {
		snprintf(name, sizeof name, "Boot%04X", order[i]);
		size_t bytes = get(name, &entry);
		if (order[i] == current.data[0] && !is_ours(&entry))
			return i + 1;
		if (memmem(entry.data, bytes, mac_node, sizeof mac_node) == NULL)
			break;
	}
	return 0;
}

static void put_in_order(struct job *job, uint16_t number)
{
	struct variable old;
	size_t old_count = get("BootOrder", &old) / 2,
	       kept = count_network_entries(old.data, old_count), count = kept;
	struct variable order = old;

	order.data[count++] = number;
	for (size_t i = kept; i < old_count; i++)
		if (old.data[i] != number)
			order.data[count++] = old.data[i];
	set(job, "BootOrder", order.data, 2 * count);
}

static bool read_volume(void *ctx, uint64_t offset, void *ret_data, size_t bytes)
{
	return volume_read(ctx, offset, ret_data, bytes);
}

/* Most images have a default loader, which is found without a download of the whole partition. */
static void check_loader(struct job *job, struct volume esp)
{
	const uint32_t wanted =
		efi_fat_arch_bit(is_arm64() ? DHCP4_ARCH_UEFI_ARM64 : DHCP4_ARCH_UEFI_X64);
	char path[64], loader[LOADER_BYTES];

	if (efi_fat_read(&(struct efi_fat_input){read_volume, &esp}, 0).archs & wanted)
		return;
	volume_load(&esp, 0, esp.bytes);
	snprintf(path, sizeof path, "/proc/%d/fd/%d", getpid(), esp.fd);
	find_loader(job, path, esp.offset, loader);
}

void uefi_check(struct job *job, const struct layout *layout, const struct volume *image)
{
	if (layout->esp.number == 0)
		job_fail(job,
			"the machine boots by UEFI, but the image has no EFI system partition");
	if (access(VARIABLES, W_OK) != 0)
		job_fail(job,
			"no boot entry can be added, because the UEFI variables are not writable");
	check_loader(job, volume_part(image, layout->esp.start * image->sector_bytes,
				  layout->esp.size * image->sector_bytes));
}

void uefi_add_entry(const struct target *target, const struct layout *layout)
{
	char loader[LOADER_BYTES] = "", name[16];
	uint16_t number = choose_number(target->job);

	find_loader(target->job, target->path, layout->esp.start * target->sector_bytes, loader);
	struct strbuf option = load_option(layout, loader);
	snprintf(name, sizeof name, "Boot%04X", number);
	set(target->job, name, option.text, option.bytes);
	free(option.text);
	put_in_order(target->job, number);
	job_log(target->job, "UEFI entry %s starts %s", name, loader);
}
