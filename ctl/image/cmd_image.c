/* image list, show. */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/efi/efi_report.h"
#include "ctl/image/named/origin.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_copy.h"

#include <inttypes.h>
#include <string.h>

#define READERS_SHOWN   10u                        /* of each version; the others as a number */
#define READERS_REST_MS (UINT64_C(10) * 60 * 1000) /* who has not read for so long is told so */

static const struct table_column image_columns[] = {{"NAME", false, false},
	{"CURRENT", false, false}, {"SIZE", true, false}, {"FILES", true, false},
	{"NODES", false, false}, {"STATE", false, false}, {"PREVIOUS", false, true}};

static const Pxe__ImageVersion *find_version(
	const Pxe__ObjectList *versions, const char *image, const ProtobufCBinaryData *digest)
{
	for (size_t i = 0; i < versions->n_image_versions; i++)
		if (strcmp(versions->image_versions[i]->image, image) == 0 &&
			msg_data_is_same(versions->image_versions[i]->digest, *digest))
			return versions->image_versions[i];
	return NULL;
}

/* Versions that stay for machines that boot them. */
static size_t count_replaced(const Pxe__ObjectList *versions, const char *image)
{
	size_t count = 0;

	for (size_t i = 0; i < versions->n_image_versions; i++) {
		count += versions->image_versions[i]->until_ms != 0 &&
			 strcmp(versions->image_versions[i]->image, image) == 0;
	}
	return count;
}

static void names_of(const Pxe__ObjectList *members, const uint64_t *ids, size_t count,
	char *ret_text, size_t bytes)
{
	struct strbuf names = strbuf_over(ret_text, bytes);

	for (size_t i = 0; i < count; i++)
		for (size_t m = 0; m < members->n_members; m++)
			if (members->members[m]->id == ids[i])
				strbuf_item(&names, ",", "%s", members->members[m]->name);
}

static void image_row(struct table *table, const Pxe__Image *image, const Pxe__ObjectList *versions,
	const Pxe__ObjectList *members)
{
	const Pxe__ImageVersion *current =
		find_version(versions, image->name, &image->current_digest);
	const Pxe__ImageVersion *staged =
		find_version(versions, image->name, &image->staged_digest);
	const Pxe__ImageVersion *shown = current != NULL ? current : staged;
	char text[SHOW_BYTES], names[SHOW_BYTES], older[SHOW_BYTES] = "";
	size_t replaced = count_replaced(versions, image->name);

	if (replaced > 0)
		snprintf(older, sizeof older, ", %zu replaced", replaced);
	table_cell(table, image->name);
	table_cell(table, show_digest(&image->current_digest, text));
	table_cell(table, shown == NULL ? "" : show_size(shown->bytes, text));
	table_cellf(table, "%zu", shown == NULL ? 0 : manifest_file_count(shown));
	names_of(members, shown == NULL ? NULL : shown->holders,
		shown == NULL ? 0 : shown->n_holders, names, sizeof names);
	table_cell(table, names);
	table_cellf(table, "%s%s",
		staged != NULL && current != NULL ? "published, next version being copied"
		: current != NULL                 ? "published"
						  : "being copied",
		older);
	table_cell(table, show_digest(&image->previous_digest, text));
}

static int list_all(struct ctl *ctl, const char *pattern, enum client_detail detail,
	const Pxe__ObjectList **ret_images, const Pxe__ObjectList **ret_versions,
	const Pxe__ObjectList **ret_members)
{
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE, pattern, ret_images);

	if (result == CTL_OK)
		result = client_objects_with(
			ctl, PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, "", detail, ret_versions);
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, "", ret_members);
	return result;
}

static int cmd_image_list(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *images = NULL, *versions = NULL, *members = NULL;
	int result = list_all(ctl, in->arg_count > 0 ? in->args[0] : "", CLIENT_FULL, &images,
		&versions, &members);

	if (result == CTL_OK && ctl->format == CTL_JSON) {
		result = objects_print_json(ctl, images, PXE__OBJECT_KIND__OBJECT_IMAGE);
	} else if (result == CTL_OK && ctl->format == CTL_NAME) {
		for (size_t i = 0; i < images->n_images; i++)
			fprintf(ctl->out, "%s\n", images->images[i]->name);
	} else if (result == CTL_OK) {
		struct table *table = table_new(image_columns, ARRAY_COUNT(image_columns));
		for (size_t i = 0; i < images->n_images; i++)
			image_row(table, images->images[i], versions, members);
		result = show_table(ctl, table);
		if (images->n_images == 0) {
			ctl_note(ctl, "there are no images yet; push one: pxectl image push "
				      "NAME DIR");
		}
	}
	return result;
}

/* "n07  10.20.2.7  mounted 3h ago" */
static void show_reader(const struct ctl *ctl, const Pxe__ImageReader *reader, uint64_t now_ms)
{
	char name[SHOW_BYTES], ip[SHOW_BYTES], mounted[SHOW_BYTES], read[SHOW_BYTES];
	bool rests = reader->mounted_ms == 0 || now_ms > reader->read_ms + READERS_REST_MS;

	fprintf(ctl->out, "    %s%s%s%s%s%s%s\n",
		reader->host[0] != '\0' ? reader->host : show_mac(&reader->mac, name),
		reader->host[0] != '\0' || reader->mac.len > 0 ? "  " : "",
		show_ip(&reader->ip, ip), reader->mounted_ms == 0 ? "" : "  mounted ",
		show_when(reader->mounted_ms, now_ms, mounted), rests ? "  last read " : "",
		rests ? show_when(reader->read_ms, now_ms, read) : "");
}

static void show_readers(
	const struct ctl *ctl, const Pxe__ImageVersion *version, const Pxe__ObjectList *versions)
{
	uint64_t now_ms = client_list_now_ms(versions);
	size_t count = 0, shown = 0;

	for (size_t i = 0; i < versions->n_readers; i++)
		count += msg_data_is_same(versions->readers[i]->digest, version->digest);
	if (count == 0)
		return;
	fprintf(ctl->out, "  %zu machine%s it by NFS:\n", count, count == 1 ? " reads" : "s read");
	for (size_t i = 0; i < versions->n_readers; i++) {
		if (msg_data_is_same(versions->readers[i]->digest, version->digest) &&
			(shown < READERS_SHOWN || ctl->format == CTL_WIDE)) {
			show_reader(ctl, versions->readers[i], now_ms);
			shown++;
		}
	}
	if (shown < count)
		fprintf(ctl->out, "    and %zu more: -o wide lists all\n", count - shown);
}

/* Moves the image's versions to the front, in their order, and returns their number. */
static size_t keep_versions(const Pxe__ObjectList *versions, const char *image)
{
	size_t kept = 0;

	for (size_t i = 0; i < versions->n_image_versions; i++) {
		Pxe__ImageVersion *version = versions->image_versions[i];
		if (strcmp(version->image, image) == 0) {
			versions->image_versions[i] = versions->image_versions[kept];
			versions->image_versions[kept++] = version;
		}
	}
	return kept;
}

/* Those who read from one of the first `count` versions come first: how many they are. */
static size_t keep_readers(const Pxe__ObjectList *versions, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < versions->n_readers; i++) {
		Pxe__ImageReader *reader = versions->readers[i];
		bool found = false;
		for (size_t v = 0; v < count && !found; v++)
			found = msg_data_is_same(
				reader->digest, versions->image_versions[v]->digest);
		if (found) {
			versions->readers[i] = versions->readers[kept];
			versions->readers[kept++] = reader;
		}
	}
	return kept;
}

static void show_version(struct ctl *ctl, const Pxe__Image *image, const Pxe__ImageVersion *version,
	const Pxe__ObjectList *versions, const Pxe__ObjectList *members)
{
	uint64_t now_ms = client_list_now_ms(members);
	const char *role = msg_data_is_same(version->digest, image->current_digest)    ? "current"
			   : msg_data_is_same(version->digest, image->previous_digest) ? "previous"
			   : msg_data_is_same(version->digest, image->staged_digest)
				   ? "being copied"
			   : msg_data_is_same(version->digest, image->fallback_digest) ? "fallback"
										       : "kept";
	char text[SHOW_BYTES], when[SHOW_BYTES], size[SHOW_BYTES], names[SHOW_BYTES];
	char replaced[2 * SHOW_BYTES], full[SHOW_BYTES];

	if (version->until_ms != 0) {
		snprintf(replaced, sizeof replaced, "replaced, expires %s (machines %s)",
			show_when(version->until_ms, now_ms, when),
			version->read_ms != 0 ? "read from it" : "may still boot it");
		role = replaced;
	}
	names_of(members, version->holders, version->n_holders, names, sizeof names);
	names_of(members, version->no_room, version->n_no_room, full, sizeof full);
	fprintf(ctl->out, "%s@%s  %s  pushed %s  %s in %zu file%s  on %s%s%s\n", image->name,
		show_digest(&version->digest, text), role,
		show_when(version->created_ms, now_ms, when), show_size(version->bytes, size),
		version->n_files, version->n_files == 1 ? "" : "s",
		names[0] == '\0' ? "no node" : names, full[0] == '\0' ? "" : "  no disk space on ",
		full);
	origin_print(version->origin, ctl->out);
	show_readers(ctl, version, versions);
	for (size_t i = 0; i < version->n_files; i++) {
		char digest[SHOW_BYTES];
		fprintf(ctl->out, "  %12" PRIu64 "  %s  %s\n", version->files[i]->bytes,
			show_digest(&version->files[i]->sha256, digest), version->files[i]->path);
	}
}

/* The boot loaders of the current version. */
static void fetch_loaders(const struct ctl *ctl, const Pxe__Image *image,
	const Pxe__ObjectList *versions, const Pxe__ObjectList *members, struct efi_set *set)
{
	const struct efi_image current = {.ctl = ctl,
		.members = members,
		.version = find_version(versions, image->name, &image->current_digest),
		.name = image->name};

	if (current.version != NULL)
		efi_set_fetch_all(set, &current);
	if (set->error[0] != '\0')
		ctl_hint(ctl, "signers are not shown: %s", set->error);
	else if (set->skipped > 0)
		ctl_hint(ctl, "signers are shown for only the first %d of %zu EFI programs",
			EFI_LOADERS_MAX, EFI_LOADERS_MAX + set->skipped);
}

static void show_loaders(const struct ctl *ctl, const struct efi_set *set)
{
	struct findings list = {0};

	efi_report_loaders(set, &list);
	if (list.count > 0)
		fputs("\nEFI programs of the current version (" EFI_REPORT_CAVEAT "):\n", ctl->out);
	for (size_t i = 0; i < list.count; i++) {
		fprintf(ctl->out, "  %s%s\n", list.item[i].level == FINDING_WARN ? "warning: " : "",
			list.item[i].diag.text);
	}
	finding_clear(&list);
}

static int show_json(const struct ctl *ctl, const Pxe__ObjectList *images,
	const Pxe__ObjectList *versions, size_t count, const struct efi_set *set)
{
	Pxe__ObjectList both = PXE__OBJECT_LIST__INIT;
	char *loaders = efi_report_json(set);
	int result;

	both.n_images = images->n_images;
	both.images = images->images;
	both.n_image_versions = count;
	both.image_versions = versions->image_versions;
	both.n_readers = keep_readers(versions, count);
	both.readers = versions->readers;
	both.revision = images->revision;
	both.stale = images->stale;
	both.as_of_ms = images->as_of_ms;
	result = ctl_print_json_with(ctl, &both.base, "efi_programs", loaders);
	free(loaders);
	return result;
}

static int cmd_image_show(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *images = NULL, *versions = NULL, *members = NULL;
	struct efi_set set = {0};
	int result = list_all(ctl, in->args[0], CLIENT_READERS, &images, &versions, &members);

	if (result != CTL_OK)
		return result;
	if (images->n_images != 1)
		return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
			"there is no image '%s'", in->args[0]);
	size_t count = keep_versions(versions, images->images[0]->name);
	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = image_list_fill(ctl, members, versions->image_versions[i]);
	if (result != CTL_OK)
		return result;
	fetch_loaders(ctl, images->images[0], versions, members, &set);
	if (ctl->format == CTL_JSON) {
		result = show_json(ctl, images, versions, count, &set);
	} else {
		for (size_t i = 0; i < count; i++)
			show_version(ctl, images->images[0], versions->image_versions[i], versions,
				members);
		show_loaders(ctl, &set);
	}
	efi_set_fini(&set);
	return result;
}

const struct command image_commands[] = {
	{"image", "list", "[PATTERN]", 0, 1, "list images and the nodes that store them", NULL,
		NULL, NO_OPTIONS, cmd_image_list},
	{"image", "show", "NAME", 1, 1, "show versions and files of an image",
		"For the EFI programs of the current version, it also shows signers and SBAT generations, and which machines with Secure Boot will refuse them. It downloads these files by HTTP, and does not verify signatures.",
		NULL, NO_OPTIONS, cmd_image_show},
	{0},
};
