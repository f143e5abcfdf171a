#include "store/model/target/last_disk.h"

#include "proto/base/hash.h"
#include "proto/template/template.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/target/disk.h"

uint64_t last_disk_hash_rule(const char *rule)
{
	if (!template_is_true(rule))
		rule = "";
	if (strncmp(rule, "/dev/", strlen("/dev/")) == 0)
		rule += strlen("/dev/");
	return hash_fnv64(HASH_FNV64_START, rule, strlen(rule)) | 1;
}

const Pxe__LastDisk *last_disk_of_host(const struct model *model, const Pxe__Host *host)
{
	const Pxe__LastDisk *newest = NULL;

	for (size_t i = 0; i == 0 || i < host->n_mac; i++) {
		const Pxe__Machine *card =
			host->n_mac == 0
				? model_machine_bound_to(model, host)
				: model_machine_seen(model, host->mac[i].data, host->mac[i].len);
		const Pxe__LastDisk *last = card != NULL ? card->last_disk : NULL;

		if (last != NULL && last->disk != NULL &&
			(newest == NULL || last->permitted_ms > newest->permitted_ms))
			newest = last;
	}
	return newest;
}

const Pxe__LastDisk *last_disk_for_rule(
	const struct model *model, const Pxe__Host *host, const char *rule)
{
	const Pxe__LastDisk *last = last_disk_of_host(model, host);

	if (last == NULL || last->rule != last_disk_hash_rule(rule))
		return NULL;
	const Pxe__Hardware *hardware = model_host_inventory(model, host);

	if (hardware != NULL && hardware->reported_ms > last->permitted_ms &&
		disk_count_alike(hardware->disks, hardware->n_disks, last->disk) == 0)
		return NULL;
	return last;
}

const Pxe__Disk *last_disk_plan(const Pxe__LastDisk *last, const Pxe__Hardware *hardware)
{
	const Pxe__Disk *found = last->disk;

	for (size_t i = 0; hardware != NULL && i < hardware->n_disks; i++) {
		if (!disk_looks_like(hardware->disks[i], last->disk))
			continue;
		if (found != last->disk)
			return NULL;
		found = hardware->disks[i];
	}
	return found;
}

/* Only links of one kind distinguish disks that agree in size and serial number. Without them, the loss of
 * one such disk leaves it open which one remains. */
static bool may_be_twin(const Pxe__LastDisk *last, const Pxe__BootPermit *permit)
{
	const Pxe__Disk *asked = permit->disk, *erased = last->disk;
	const size_t before = disk_count_alike(last->present, last->n_present, erased);
	const size_t now = disk_count_alike(permit->present, permit->n_present, erased);

	if ((before <= 1 && now <= 1) || disk_is_path_to_volume(asked, erased))
		return false;
	if (asked->path[0] != '\0' && erased->path[0] != '\0' &&
		disk_has_id_link(asked) == disk_has_id_link(erased))
		return strcmp(asked->path, erased->path) != 0;
	return now > 0 && now < before;
}

/* This installer may read other serial numbers than the last one did. */
static bool has_size_of_missing_disk(const Pxe__LastDisk *last, const Pxe__BootPermit *permit)
{
	for (size_t i = 0; i < last->n_present; i++)
		if (last->present[i]->bytes == permit->disk->bytes &&
			disk_count_alike(permit->present, permit->n_present, last->present[i]) == 0)
			return permit->disk->bytes != last->disk->bytes;
	return false;
}

/* A size alone identifies nothing in a recreated virtual machine. */
static size_t count_same(
	Pxe__Disk *const *disks, size_t count, const Pxe__Disk *disk, bool is_same_machine)
{
	size_t same = 0;

	for (size_t i = 0; i < count; i++)
		same += disk_looks_like(disks[i], disk) &&
			(is_same_machine || disk_shares_serial(disks[i], disk));
	return same;
}

static bool has_serial(Pxe__Disk *const *disks, size_t count, const Pxe__Disk *disk)
{
	for (size_t i = 0; i < count; i++)
		if (disk_shares_serial(disks[i], disk))
			return true;
	return false;
}

bool last_disk_admits(
	const Pxe__LastDisk *last, const Pxe__BootPermit *permit, ProtobufCBinaryData uuid)
{
	const Pxe__Disk *asked = permit->disk, *erased = last->disk;
	const bool is_same_machine = !model_uuids_differ(last->uuid, uuid);
	const size_t before = count_same(last->present, last->n_present, asked, is_same_machine);

	if (disk_looks_like(asked, erased))
		return !is_same_machine || !may_be_twin(last, permit);
	/* Either disk may have been resized. */
	if (!disk_shares_serial(asked, erased) &&
		(has_serial(permit->present, permit->n_present, erased) ||
			has_serial(last->present, last->n_present, asked) ||
			permit->has_more_disks))
		return false;
	if ((asked->removable && !erased->removable) ||
		(is_same_machine && has_size_of_missing_disk(last, permit)))
		return false;
	const size_t remaining =
		count_same(permit->present, permit->n_present, erased, is_same_machine);
	const bool is_gone =
		remaining == 0 ||
		remaining < count_same(last->present, last->n_present, erased, is_same_machine);

	return is_gone && (before == 0 || count_same(permit->present, permit->n_present, asked,
						  is_same_machine) > before);
}
