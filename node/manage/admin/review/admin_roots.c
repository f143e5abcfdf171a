#include "node/manage/admin/review/admin_roots.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/diag/codes/review.h"
#include "proto/filter/filter_notes.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/kind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct search {
	const struct model *model;
	/* What is taken away. If neither is set, that is all of NFS. */
	const char *image; /* NAME, or NAME@DIGITS */
	ipaddr service_ip;

	/* Also those that have mounted another image since, which may have left their root mounted. */
	struct nfs_reader *readers;
	size_t reader_count;
	const Pxe__ImageVersion *version; /* that is being examined */
	struct text_set machines;
	bool has_idle; /* machines that have read nothing for a day, and so have no name here */
};

static bool has_restarted(const struct model *model, const struct nfs_reader *reader)
{
	struct lease lease;
	const Pxe__Machine *machine = model_lease_of_ip(model, reader->ip, &lease)
					      ? model_machine_seen(model, lease.mac, lease.mac_len)
					      : NULL;

	/* The time of a read is that of the last tick, which may be two seconds earlier. */
	return machine != NULL && machine->boot_ms / 1000 > (uint64_t)reader->read_s + 2;
}

static bool uses_address(const struct nfs_reader *reader, ipaddr ip)
{
	return ip_same_family(reader->ip, ip) &&
	       (reader->server == 0 || reader->server == (uint32_t)ip);
}

/* Machines read a version by its digest, so another image with the same one keeps their files. */
static bool lacks_copy(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Image *image = object;

	if (strcmp(image->name, search->version->image) != 0 &&
		model_image_version(search->model, image->name, search->version->digest.data) !=
			NULL)
		search->version = NULL;
	return search->version != NULL;
}

static bool is_removed(struct search *search, const Pxe__ImageVersion *version)
{
	const size_t bytes = strcspn(search->image, "@");
	const char *digits = search->image + bytes + (search->image[bytes] == '@');
	char digest[2 * 32 + 1] = "";

	text_hex_format(version->digest.data, version->digest.len, digest, sizeof digest);
	if (strlen(version->image) != bytes || strncmp(version->image, search->image, bytes) != 0 ||
		strncasecmp(digest, digits, strlen(digits)) != 0)
		return false;
	search->version = version;
	model_each(search->model, KIND(IMAGE), lacks_copy, search);
	return search->version != NULL;
}

static bool add_readers(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__ImageVersion *version = object;
	bool is_listed = false;

	if (search->image != NULL && !is_removed(search, version))
		return true;
	for (size_t i = 0; i < search->reader_count; i++) {
		const struct nfs_reader *reader = &search->readers[i];

		if (memcmp(reader->id, version->digest.data, NFS_ID_BYTES) != 0)
			continue;
		is_listed = true;
		if ((search->service_ip != 0 && !uses_address(reader, search->service_ip)) ||
			has_restarted(search->model, reader))
			continue;
		const Pxe__Host *host = model_host_of_ip(search->model, reader->ip);

		text_set_add(&search->machines, host != NULL ? host->name : TEXT_IP(reader->ip));
	}
	search->has_idle |= !is_listed && model_version_is_mounted(search->model, version);
	return true;
}

static void warn_of_readers(const struct admin *admin, struct search search, const char *source,
	const struct warning_check *check)
{
	const struct diag_advice advice =
		search.service_ip != 0 ? CODE(root_in_use__address) : CODE(root_in_use);
	char names[FILTER_NAMES_BYTES];

	search.readers = mem_calloc(NFS_READERS_MAX, sizeof *search.readers);
	search.reader_count = admin->config.readers(admin->config.ctx, search.readers);
	model_each(search.model, KIND(IMAGE_VERSION), add_readers, &search);
	if (search.machines.count > 0)
		warning_add(check, WARNING_ROOT_IN_USE, "", 0, advice,
			"machines that read from %s will fail if it is their root file system: %s",
			source,
			filter_notes_names(search.machines.texts, search.machines.count,
				search.machines.count, names));
	else if (search.has_idle && search.service_ip == 0) /* their address is not known */
		warning_add(check, WARNING_ROOT_IN_USE, "", 0, advice,
			"idle machines that still have a lease may have their root file system on %s, and would fail",
			source);
	text_set_fini(&search.machines);
	free(search.readers);
}

static void check_settings(const struct admin *admin, const struct model *model,
	const Pxe__Settings *after, const struct warning_check *check)
{
	const Pxe__Settings *before = model_settings(model);
	char source[64];

	if (!toggle_is_on(before->nfs, DEFAULT_NFS))
		return;
	if (!toggle_is_on(after->nfs, DEFAULT_NFS)) {
		warn_of_readers(
			admin, (struct search){.model = model}, "the cluster's NFS service", check);
		return;
	}
	for (size_t i = 0; i < before->n_service_ip; i++) {
		const ipaddr ip = msg_ip_get(before->service_ip[i]);

		snprintf(source, sizeof source, "service address %s", TEXT_IP(ip));
		if (!msg_is_service_ip(after, ip))
			warn_of_readers(admin, (struct search){.model = model, .service_ip = ip},
				source, check);
	}
}

void admin_roots_check(const struct admin *admin, const struct model *model,
	const Pxe__Command *command, size_t index, struct review_list *list)
{
	if (admin->config.readers == NULL)
		return;
	if (command->op_case == PXE__COMMAND__OP_PUT &&
		command->put->object_case == PXE__PUT__OBJECT_SETTINGS) {
		const struct warning_check check =
			review_list_about(list, (struct review_subject){KIND(SETTINGS), "", index});

		check_settings(admin, model, command->put->settings, &check);
	} else if (command->op_case == PXE__COMMAND__OP_REMOVE &&
		   (command->remove->kind == KIND(IMAGE) ||
			   command->remove->kind == KIND(IMAGE_VERSION))) {
		const char *name = command->remove->name;
		const struct warning_check check =
			review_list_about(list, (struct review_subject){KIND(IMAGE), name, index});
		char source[96];

		snprintf(source, sizeof source, "image %.*s", (int)strcspn(name, "@") + 13, name);
		warn_of_readers(
			admin, (struct search){.model = model, .image = name}, source, &check);
	}
}
