#include "proto/rule/profile/memory_need.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/rule/profile/initrd.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PATH_BYTES 512
/* Less than this in files fits into any machine. */
#define SMALL_BYTES MEMORY_MIB(128)
/* Programs and modules unpack to three times their size. What an initrd has beyond this much is
 * usually a file system image, which does not grow. */
#define COMPRESSED_BYTES MEMORY_MIB(128)
/* The firmware, the kernel and the programs of the initramfs take this, and a sixteenth of the rest. */
#define SYSTEM_BYTES MEMORY_MIB(256)
/* iPXE holds the initrds, and the kernel's EFI stub may join them by copying all that it has read to
 * a larger buffer. Each of these three copies must be contiguous, which can waste the room of a fourth.
 * A second buffer of a GiB may not be available in any machine, so such a file must come last. */
#define UEFI_COPIES         4
#define UEFI_RECOPIED_BYTES MEMORY_MIB(1024)

enum place {
	PLACE_MEMORY,    /* a file system that may fill the memory */
	PLACE_INITRAMFS, /* beside the files of the initrds */
	PLACE_HALF,      /* a tmpfs of the default size */
	PLACE_FIFTH,     /* dracut's /run */
};

/* A kernel argument that makes the system copy a file into memory. */
struct copy_rule {
	const char *key; /* its value says where the medium is */
	const char
		*below; /* the file below that, or the first of "a|b" that exists; "": the value */
	unsigned copies;
	enum place place;
	const char *with, *without; /* another argument; may be NULL */
	const char *directory_key;  /* its value comes before `below`; may be NULL */
};

#define AIROOTFS "x86_64/airootfs.sfs|x86_64/airootfs.erofs|i686/airootfs.sfs"
#define STAGE2   "images/install.img|LiveOS/squashfs.img"

/* The first rule that finds its file applies. */
static const struct copy_rule rules[] = {
	/* archiso downloads into one tmpfs, and always copies from there to another. */
	{"archiso_http_srv=", AIROOTFS, 2, PLACE_MEMORY, .directory_key = "archisobasedir="},
	{"archiso_nfs_srv=", AIROOTFS, 1, PLACE_MEMORY, .without = "copytoram=n",
		.directory_key = "archisobasedir="},
	/* live-boot and casper */
	{"fetch=", "", 1, .place = PLACE_MEMORY},
	{"nfsroot=", "live/filesystem.squashfs|casper/filesystem.squashfs", 1, PLACE_MEMORY,
		.with = "toram"},
	{"url=", "", 1, .place = PLACE_INITRAMFS},
	{"iso-url=", "", 1, .place = PLACE_INITRAMFS},
	/* dracut, and the installers that use it */
	{"root=live:nfs:", "", 1, PLACE_FIFTH, .with = "rd.live.ram=1"},
	{"root=live:", "", 1, PLACE_INITRAMFS, .without = "root=live:nfs:"},
	{"inst.stage2=", STAGE2, 1, .place = PLACE_INITRAMFS},
	{"inst.repo=", STAGE2, 1, .place = PLACE_INITRAMFS},
	{"coreos.live.rootfs_url=", "", 1, .place = PLACE_INITRAMFS},
	/* linuxrc of SUSE, and Alpine */
	{"install=", "boot/x86_64/root", 1, .place = PLACE_MEMORY},
	{"modloop=", "", 1, .place = PLACE_HALF},
};

struct image {
	const Pxe__Profile *profile;
	memory_file_bytes *file_bytes;
	const void *ctx;
};

struct file {
	char path[PATH_BYTES];
	uint64_t bytes;
};

/* ---- kernel arguments */

/* What follows the last argument that begins with `key`, or NULL. An argument may also begin after
 * the tag of a section. */
static const char *find_argument(const char *args, const char *key)
{
	const char *value = NULL;

	for (const char *at = strstr(args, key); at != NULL; at = strstr(at + 1, key))
		if (at == args || at[-1] == ' ' || at[-1] == '}')
			value = at + strlen(key);
	return value;
}

/* Is the argument in a section, so that some machines do not get it? `key` may be NULL. */
static bool is_conditional(const char *args, const char *key)
{
	const char *end = key != NULL ? find_argument(args, key) : NULL;
	int depth = 0;

	for (const char *at = args; end != NULL && at < end; at++)
		if (at[0] == '{' && at[1] == '{')
			depth += (at[2] == '#' || at[2] == '^') - (at[2] == '/');
	return depth > 0;
}

/* What follows `tag` in the word that begins at `value`, or NULL. */
static const char *after_tag(const char *value, const char *tag)
{
	const char *at = memmem(value, strcspn(value, " "), tag, strlen(tag));

	return at != NULL ? at + strlen(tag) : NULL;
}

/* Appends the path in the image that a URL or an NFS export names. False: it is somewhere else. */
static bool put_path(const Pxe__Profile *profile, const char *value, struct strbuf *out)
{
	const char *at = after_tag(value, "{{image_url}}");

	if (after_tag(value, "{{iso_url}}") != NULL) {
		strbuf_add(out, profile->iso);
		return true;
	}
	if (at == NULL && (at = after_tag(value, "/{{image}}")) == NULL)
		return false;
	for (at += strspn(at, "/"); strchr(" {", *at) == NULL; at++) {
		if (at[0] == '%' && isxdigit((unsigned char)at[1]) &&
			isxdigit((unsigned char)at[2])) {
			strbuf_add_char(out, (char)strtoul((char[]){at[1], at[2], '\0'}, NULL, 16));
			at += 2;
		} else {
			strbuf_add_char(out, *at);
		}
	}
	return true;
}

static void put_component(struct strbuf *out, const char *name, size_t bytes)
{
	if (bytes > 0 && out->bytes > 0 && out->text[out->bytes - 1] != '/')
		strbuf_add_char(out, '/');
	strbuf_add_bytes(out, name, bytes);
}

static bool find_copied_file(
	const struct image *image, const struct copy_rule *rule, struct file *ret_file)
{
	const char *args = image->profile->args, *value = find_argument(args, rule->key);
	const char *directory = "";

	if (value == NULL || (rule->with != NULL && find_argument(args, rule->with) == NULL) ||
		(rule->without != NULL && find_argument(args, rule->without) != NULL))
		return false;
	if (rule->directory_key != NULL &&
		(directory = find_argument(args, rule->directory_key)) == NULL)
		directory = "arch";
	for (const char *name = rule->below, *end;; name = end + 1) {
		struct strbuf path = strbuf_over(ret_file->path, sizeof ret_file->path);

		end = strchrnul(name, '|');
		if (!put_path(image->profile, value, &path))
			return false;
		put_component(&path, directory, strcspn(directory, " "));
		put_component(&path, name, (size_t)(end - name));
		ret_file->bytes =
			path.bytes > 0 ? image->file_bytes(image->ctx, ret_file->path) : 0;
		if (ret_file->bytes > 0 || *end == '\0')
			return ret_file->bytes > 0;
	}
}

/* NULL, and an empty file: the system copies nothing that the image has. */
static const struct copy_rule *find_rule(const struct image *image, struct file *ret_file)
{
	for (size_t i = 0; i < ARRAY_COUNT(rules); i++)
		if (find_copied_file(image, &rules[i], ret_file))
			return &rules[i];
	*ret_file = (struct file){.bytes = 0};
	return NULL;
}

/* Linux makes its initramfs a tmpfs, which may take half of the memory, unless the arguments name a
 * root or another type of file system. */
static unsigned initramfs_factor(const char *args)
{
	const char *type = find_argument(args, "rootfstype=");

	if (type != NULL)
		return after_tag(type, "tmpfs") != NULL ? 2 : 1;
	return find_argument(args, "root=") == NULL ? 2 : 1;
}

bool memory_need_relies_on_nfs(const Pxe__Profile *profile)
{
	const char *value = find_argument(profile->args, "archiso_nfs_srv=");

	return value != NULL && after_tag(value, ":/{{image}}") != NULL &&
	       (after_tag(value, "{{server}}") != NULL ||
		       after_tag(value, "{{root_server}}") != NULL);
}

/* ---- what the boot loader loads */

struct loaded {
	uint64_t kernel_bytes;
	uint64_t archive_bytes, named_bytes; /* ordinary initrds, and entries PATH=NAME */
	struct file largest;
	bool is_recopied; /* a huge initrd is followed by another */
};

static uint64_t load(const struct image *image, const char *path, struct loaded *loaded)
{
	uint64_t bytes = image->file_bytes(image->ctx, path);

	if (bytes > loaded->largest.bytes) {
		loaded->largest.bytes = bytes;
		snprintf(loaded->largest.path, sizeof loaded->largest.path, "%s", path);
	}
	return bytes;
}

static void load_all(const struct image *image, struct loaded *ret_loaded)
{
	const Pxe__Profile *profile = image->profile;

	*ret_loaded = (struct loaded){.kernel_bytes = 0};
	ret_loaded->kernel_bytes = load(image, profile->kernel, ret_loaded);
	for (size_t i = 0; i < profile->n_initrd; i++) {
		ret_loaded->is_recopied =
			ret_loaded->archive_bytes + ret_loaded->named_bytes >= UEFI_RECOPIED_BYTES;
		uint64_t bytes = load(image, profile->initrd[i], ret_loaded);
		struct initrd_entry entry;

		ret_loaded->archive_bytes += bytes;
		if (bytes == 0 && initrd_split(profile->initrd[i], &entry))
			ret_loaded->named_bytes += load(image, entry.path, ret_loaded);
	}
}

static uint64_t unpacked_bytes(uint64_t archive_bytes)
{
	return archive_bytes +
	       2 * (archive_bytes < COMPRESSED_BYTES ? archive_bytes : COMPRESSED_BYTES);
}

/* ---- the need */

static uint64_t with_system(uint64_t bytes)
{
	return bytes + bytes / 16 + SYSTEM_BYTES;
}

/* The most that Linux occupies until it has unpacked its initrds, which it frees only then. */
static uint64_t linux_peak(const Pxe__Profile *profile, uint64_t loaded_bytes, uint64_t unpacked)
{
	return MAX(loaded_bytes + initramfs_factor(profile->args) * unpacked,
		UEFI_COPIES * loaded_bytes);
}

/* The most that a boot occupies while the system copies its file. */
static uint64_t copy_peak(const Pxe__Profile *profile, const struct copy_rule *rule, uint64_t bytes,
	uint64_t unpacked)
{
	switch (rule->place) {
	case PLACE_INITRAMFS: return initramfs_factor(profile->args) * (unpacked + bytes);
	case PLACE_HALF: return MAX(2 * bytes, unpacked + bytes);
	case PLACE_FIFTH: return MAX(5 * bytes, unpacked + bytes);
	case PLACE_MEMORY: break;
	}
	return unpacked + rule->copies * bytes;
}

static void describe(const struct loaded *loaded, const struct copy_rule *rule,
	const struct file *copied, struct memory_need *need)
{
	struct strbuf out = strbuf_over(need->reason, sizeof need->reason);

	if (rule != NULL && copied->bytes >= loaded->largest.bytes)
		strbuf_printf(&out, "it holds %.120s (%s) in memory%s", copied->path,
			TEXT_SIZE(copied->bytes), rule->copies > 1 ? " twice" : "");
	else
		strbuf_printf(&out, "it loads %.120s (%s) into memory and unpacks it there",
			loaded->largest.path, TEXT_SIZE(loaded->largest.bytes));
	if (loaded->archive_bytes + loaded->named_bytes >= MEMORY_BIOS_INITRD_BYTES)
		strbuf_add(&out, "; only UEFI machines can load initrds of 2 GiB or more");
	else if (loaded->is_recopied)
		strbuf_add(&out, "; UEFI machines may fail unless it is the last initrd");
}

static struct memory_need need_of_kernel(const struct image *image)
{
	const Pxe__Profile *profile = image->profile;
	const bool is_linux = profile->chain != PXE__CHAIN__CHAIN_WIMBOOT;
	struct memory_need need = {0};
	struct loaded loaded;
	struct file copied;
	const struct copy_rule *rule = find_rule(image, &copied);

	load_all(image, &loaded);
	need.loaded_bytes = loaded.kernel_bytes + loaded.archive_bytes + loaded.named_bytes;
	if (need.loaded_bytes + copied.bytes < SMALL_BYTES)
		return need;
	/* A unified kernel image contains its initrd. */
	const uint64_t archives = profile->uki ? loaded.kernel_bytes : loaded.archive_bytes;
	const uint64_t unpacked = unpacked_bytes(archives) + loaded.named_bytes;
	uint64_t peak =
		is_linux ? linux_peak(profile, need.loaded_bytes, unpacked)
			 : 2 * need.loaded_bytes; /* Windows copies its image to a RAM disk */

	need.least_bytes = need.loaded_bytes + (is_linux ? loaded.named_bytes : 0);
	if (rule != NULL) {
		peak = MAX(peak, copy_peak(profile, rule, copied.bytes, unpacked));
		if (!is_conditional(profile->args, rule->key) &&
			!is_conditional(profile->args, rule->with))
			need.least_bytes = MAX(need.least_bytes, rule->copies * copied.bytes);
	}
	/* The running system keeps the copy, and half of its usual minimum for itself. */
	need.bytes = MAX(with_system(peak), copied.bytes + MEMORY_MIB(profile->memory_mib) / 2);
	describe(&loaded, rule, &copied, &need);
	return need;
}

/* iPXE reads most ISOs on demand, so no amount of memory is certainly too little. */
static struct memory_need need_of_iso(const struct image *image)
{
	const uint64_t bytes = image->file_bytes(image->ctx, image->profile->iso);
	struct memory_need need = {.loaded_bytes = bytes};

	if (bytes < SMALL_BYTES)
		return need;
	need.bytes = with_system(bytes);
	snprintf(need.reason, sizeof need.reason,
		"UEFI HTTP Boot and MEMDISK load all of %.100s (%s) into memory; iPXE's virtual "
		"disc does not",
		image->profile->iso, TEXT_SIZE(bytes));
	return need;
}

struct memory_need memory_need_of(
	const Pxe__Profile *profile, memory_file_bytes *file_bytes, const void *ctx)
{
	const struct image image = {profile, file_bytes, ctx};
	struct memory_need need = {0};

	/* What a script loads is not known. */
	if (!profile->local && profile->script[0] == '\0' && profile->kernel[0] != '\0')
		need = need_of_kernel(&image);
	else if (!profile->local && profile->script[0] == '\0' && profile->iso[0] != '\0')
		need = need_of_iso(&image);
	const uint64_t step = MEMORY_MIB(need.bytes <= MEMORY_MIB(1024) ? 256 : 512);

	need.bytes = MAX((need.bytes + step - 1) / step * step, MEMORY_MIB(profile->memory_mib));
	return need;
}

char *memory_size_format(uint64_t bytes, char buffer[MEMORY_SIZE_BYTES])
{
	const uint64_t mib = bytes >> 20, tenths = (mib * 10 + 512) / 1024;

	if (mib < 1024)
		snprintf(buffer, MEMORY_SIZE_BYTES, "%" PRIu64 "M", mib);
	else if (tenths % 10 == 0)
		snprintf(buffer, MEMORY_SIZE_BYTES, "%" PRIu64 "G", tenths / 10);
	else
		snprintf(buffer, MEMORY_SIZE_BYTES, "%" PRIu64 ".%uG", tenths / 10,
			(unsigned)(tenths % 10));
	return buffer;
}
