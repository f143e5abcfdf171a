#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"

#include <stdlib.h>
#include <string.h>

/* Machines and the versions that they read from now, by address. To be freed. */
static struct nfs_reader *readers_now(const struct admin *admin, size_t *ret_count)
{
	struct nfs_reader *list = mem_calloc(NFS_READERS_MAX, sizeof *list);
	const struct admin_config *config = &admin->config;

	*ret_count = config->readers != NULL
			     ? nfs_readers_now(list, config->readers(config->ctx, list))
			     : 0;
	return list;
}

/* ---- how many */

struct current {
	const uint8_t *id;
	bool found;
};

static bool is_current(void *ctx, const void *object)
{
	struct current *current = ctx;
	const Pxe__Image *image = object;

	current->found = image->current_digest.len >= NFS_ID_BYTES &&
			 memcmp(image->current_digest.data, current->id, NFS_ID_BYTES) == 0;
	return !current->found;
}

void admin_readers_count(const struct model *model, const struct nfs_reader *list, size_t count,
	Pxe__Status *ret_status)
{
	struct current current = {NULL, false};
	bool is_replaced = false; /* a version of this machine is */

	for (size_t i = 0; i < count; i++) {
		bool is_new = i == 0 || list[i].ip != list[i - 1].ip;
		/* Most read from the same version as the one before. */
		if (current.id == NULL || memcmp(list[i].id, current.id, NFS_ID_BYTES) != 0) {
			current = (struct current){list[i].id, false};
			model_each(model, PXE__OBJECT_KIND__OBJECT_IMAGE, is_current, &current);
		}
		is_replaced = is_replaced && !is_new;
		ret_status->readers += is_new;
		ret_status->readers_replaced += !current.found && !is_replaced;
		is_replaced = is_replaced || !current.found;
	}
}

void admin_readers_fill(const struct admin *admin, Pxe__Status *status)
{
	size_t count;
	struct nfs_reader *list = readers_now(admin, &count);

	admin_readers_count(admin_model(admin), list, count, status);
	free(list);
}

/* ---- who */

struct entry {
	Pxe__ImageReader message;
	uint8_t ip[IP_BYTES_MAX];
	struct lease lease;
};

struct made {
	struct admin_readers readers; /* first: admin_readers_new() gives it out */
	const struct admin *admin;
	struct nfs_reader *now; /* by version */
	size_t now_count;
	struct entry *entries;
};

static int compare_ids(const void *a, const void *b)
{
	return memcmp(((const struct nfs_reader *)a)->id, ((const struct nfs_reader *)b)->id,
		NFS_ID_BYTES);
}

/* The first reader of a version, or where it would be. */
static size_t first_of(const struct made *made, const uint8_t *id)
{
	size_t first = 0, end = made->now_count;

	while (first < end) {
		size_t middle = first + (end - first) / 2;
		if (memcmp(made->now[middle].id, id, NFS_ID_BYTES) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	return first;
}

static void name_machine(const struct admin *admin, ipaddr ip, struct entry *entry)
{
	const struct model *model = admin_model(admin);
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	const Pxe__Host *host = model_host_of_ip(model, ip);

	if (model_lease_of_ip(model, ip, &entry->lease) && entry->lease.since_ms != 0 &&
		entry->lease.state == PXE__LEASE_STATE__LEASE_BOUND) {
		who.client = (ProtobufCBinaryData){entry->lease.client_len, entry->lease.client};
		who.mac = (ProtobufCBinaryData){entry->lease.mac_len, entry->lease.mac};
		entry->message.mac = who.mac;
		host = model_host_of_lessee(model, &who);
	} else if (host != NULL && host->n_mac > 0) {
		entry->message.mac = host->mac[0];
	}
	if (host != NULL)
		entry->message.host = host->name;
}

static void add(struct made *made, const Pxe__ImageVersion *version, struct nfs_reader *reader)
{
	struct entry *entry = &made->entries[made->readers.count];

	pxe__image_reader__init(&entry->message);
	entry->message.digest = version->digest;
	entry->message.ip = msg_ip_field(reader->ip, entry->ip);
	entry->message.mounted_ms = (uint64_t)reader->mounted_s * 1000;
	entry->message.read_ms = (uint64_t)reader->read_s * 1000;
	name_machine(made->admin, reader->ip, entry);
	made->readers.list[made->readers.count++] = &entry->message;
	reader->ip = 0; /* images may share a version: once is enough */
}

static bool add_version(void *ctx, const void *object)
{
	struct made *made = ctx;
	const Pxe__ImageVersion *version = object;

	if (version->digest.len < NFS_ID_BYTES)
		return true;
	for (size_t i = first_of(made, version->digest.data); i < made->now_count; i++) {
		struct nfs_reader *reader = &made->now[i];
		if (memcmp(version->digest.data, reader->id, NFS_ID_BYTES) != 0)
			break;
		if (reader->ip != 0)
			add(made, version, reader);
	}
	return true;
}

static int compare(const void *a, const void *b)
{
	const Pxe__ImageReader *x = *(Pxe__ImageReader *const *)a;
	const Pxe__ImageReader *y = *(Pxe__ImageReader *const *)b;

	if (x->read_ms != y->read_ms)
		return x->read_ms > y->read_ms ? -1 : 1;
	return memcmp(x->ip.data, y->ip.data, 4);
}

struct admin_readers *admin_readers_new(const struct admin *admin)
{
	struct made *made = mem_calloc(1, sizeof *made);

	made->admin = admin;
	made->now = readers_now(admin, &made->now_count);
	ARRAY_SORT(made->now, made->now_count, compare_ids);
	made->entries = mem_calloc(made->now_count + 1, sizeof *made->entries);
	made->readers.list = mem_calloc(made->now_count + 1, sizeof *made->readers.list);
	model_each(admin_model(admin), PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION, add_version, made);
	qsort(made->readers.list, made->readers.count, sizeof made->readers.list[0], compare);
	return &made->readers;
}

void admin_readers_free(struct admin_readers *readers)
{
	struct made *made = (struct made *)readers;

	free(made->now);
	free(made->entries);
	free(made->readers.list);
	free(made);
}
