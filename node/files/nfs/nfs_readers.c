#include "node/files/nfs/nfs_readers.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"
#include "proto/wire/cursor.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct nfs_readers {
	pthread_mutex_t lock; /* of all that follows */
	uint32_t now_s;
	uint32_t oldest_s; /* in a full list nobody read longer ago; 0: not known */
	size_t count;
	struct nfs_reader list[NFS_READERS_MAX]; /* by address and version */
};

struct nfs_readers *nfs_readers_new(void)
{
	struct nfs_readers *readers = mem_calloc(1, sizeof *readers);
	pthread_mutex_init(&readers->lock, NULL);
	return readers;
}

void nfs_readers_free(struct nfs_readers *readers)
{
	if (readers == NULL)
		return;
	pthread_mutex_destroy(&readers->lock);
	free(readers);
}

/* ---- under the lock */

static int compare(const struct nfs_reader *reader, ipaddr ip, const uint8_t id[NFS_ID_BYTES])
{
	if (reader->ip != ip)
		return reader->ip < ip ? -1 : 1;
	return memcmp(reader->id, id, NFS_ID_BYTES);
}

/* Where it is, or belongs. */
static size_t find(const struct nfs_readers *readers, ipaddr ip, const uint8_t id[NFS_ID_BYTES])
{
	size_t first = 0, end = readers->count;
	while (first < end) {
		size_t middle = first + (end - first) / 2;
		if (compare(&readers->list[middle], ip, id) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	return first;
}

static void drop_oldest(struct nfs_readers *readers)
{
	size_t oldest = 0;
	uint32_t next_s = UINT32_MAX;
	for (size_t i = 1; i < readers->count; i++) {
		uint32_t read_s = readers->list[i].read_s;
		if (read_s < readers->list[oldest].read_s) {
			next_s = readers->list[oldest].read_s;
			oldest = i;
		} else if (read_s < next_s) {
			next_s = read_s;
		}
	}
	readers->oldest_s = next_s;
	ARRAY_REMOVE(readers->list, readers->count, oldest);
}

static bool is_known(const struct nfs_readers *readers, ipaddr ip, const uint8_t id[NFS_ID_BYTES])
{
	size_t at = find(readers, ip, id);
	return at < readers->count && compare(&readers->list[at], ip, id) == 0;
}

static struct nfs_reader *take(
	struct nfs_readers *readers, ipaddr ip, const uint8_t id[NFS_ID_BYTES])
{
	size_t at = find(readers, ip, id);
	if (at < readers->count && compare(&readers->list[at], ip, id) == 0)
		return &readers->list[at];
	if (readers->count == NFS_READERS_MAX) {
		drop_oldest(readers);
		at = find(readers, ip, id);
	}
	struct nfs_reader *reader = &readers->list[at];
	memmove(reader + 1, reader, (readers->count - at) * sizeof *reader);
	readers->count++;
	*reader = (struct nfs_reader){.ip = ip};
	memcpy(reader->id, id, NFS_ID_BYTES);
	return reader;
}

static bool is_forgotten(const struct nfs_readers *readers, uint32_t read_s)
{
	return readers->now_s > read_s && readers->now_s - read_s > NFS_READERS_KEPT_S;
}

/* ---- from outside */

void nfs_readers_set_time(struct nfs_readers *readers, uint32_t now_s)
{
	pthread_mutex_lock(&readers->lock);
	readers->now_s = now_s;
	pthread_mutex_unlock(&readers->lock);
}

void nfs_readers_note(struct nfs_readers *readers, ipaddr ip, ipaddr here_ip,
	const uint8_t id[NFS_ID_BYTES], bool mounted)
{
	pthread_mutex_lock(&readers->lock);
	if (readers->now_s != 0) {
		struct nfs_reader *reader = take(readers, ip, id);
		reader->read_s = reader->here_s = readers->now_s;
		reader->here_ip = here_ip;
		reader->server = (uint32_t)here_ip;
		reader->has_read = true;
		if (mounted)
			reader->mounted_s = readers->now_s;
	}
	pthread_mutex_unlock(&readers->lock);
}

void nfs_readers_set_renewed(struct nfs_readers *readers, ipaddr ip)
{
	static const uint8_t lowest[NFS_ID_BYTES];
	pthread_mutex_lock(&readers->lock);
	for (size_t i = find(readers, ip, lowest); i < readers->count && readers->list[i].ip == ip;
		i++) {
		readers->list[i].renewed_s = readers->now_s;
		readers->list[i].has_read = false;
	}
	pthread_mutex_unlock(&readers->lock);
}

static ProtobufCBinaryData pack_family(
	const struct nfs_reader *list, size_t count, bool is6, struct cursor_writer *servers)
{
	uint8_t *data = mem_calloc(count + 1, NFS_READER6_BYTES);
	struct cursor_writer out;
	cursor_writer_init(&out, data, count * NFS_READER6_BYTES);
	for (size_t i = 0; i < count; i++) {
		uint8_t ip[IP_BYTES_MAX];
		if (ip_is6(list[i].ip) != is6)
			continue;
		cursor_put_bytes(&out, ip, ip_write(list[i].ip, ip));
		cursor_put_bytes(&out, list[i].id, NFS_ID_BYTES);
		cursor_put_u32(&out, list[i].mounted_s);
		cursor_put_u32(&out, list[i].read_s);
		cursor_put_u32(servers, list[i].server);
	}
	assert(!out.failed);
	return (ProtobufCBinaryData){out.size, data};
}

Pxe__Readers *nfs_readers_pack(const struct nfs_reader *list, size_t count)
{
	Pxe__Readers *message = edit_new(&pxe__readers__descriptor);
	struct cursor_writer servers;

	message->servers.len = count * sizeof list->server;
	message->servers.data = mem_alloc(message->servers.len + 1);
	cursor_writer_init(&servers, message->servers.data, message->servers.len);
	message->ip4 = pack_family(list, count, false, &servers);
	message->ip6 = pack_family(list, count, true, &servers);
	return message;
}

/* Under the lock. Another node's clock may be ahead of ours by a little; what is to come would
 * never be over. */
static void merge(struct nfs_readers *readers, const struct nfs_reader *told)
{
	uint32_t read_s = MIN(told->read_s, readers->now_s);
	if (read_s == 0 || is_forgotten(readers, read_s))
		return;
	/* Else two full lists would push out of each other what they know, again and again. */
	if (readers->count == NFS_READERS_MAX && read_s <= readers->oldest_s &&
		!is_known(readers, told->ip, told->id))
		return;
	struct nfs_reader *reader = take(readers, told->ip, told->id);
	if (read_s > reader->read_s || (read_s == reader->read_s && reader->server == 0))
		reader->server = told->server;
	reader->read_s = MAX(reader->read_s, read_s);
	reader->mounted_s = MAX(reader->mounted_s, MIN(told->mounted_s, read_s));
}

static void merge_family(struct nfs_readers *readers, bool is6, ProtobufCBinaryData data,
	struct cursor_reader *servers)
{
	uint8_t ip[IP_BYTES_MAX];
	size_t ip_bytes = is6 ? sizeof ip : 4;
	struct cursor_reader in;
	cursor_reader_init(&in, data.data, data.len);
	while (cursor_left(&in) >= (is6 ? NFS_READER6_BYTES : NFS_READER_BYTES)) {
		cursor_copy(&in, ip, ip_bytes);
		struct nfs_reader told = {.ip = ip_read(ip, ip_bytes)};
		cursor_copy(&in, told.id, sizeof told.id);
		told.mounted_s = cursor_u32(&in);
		told.read_s = cursor_u32(&in);
		told.server = cursor_u32(servers);
		merge(readers, &told);
	}
}

void nfs_readers_on_told(struct nfs_readers *readers, const Pxe__Readers *message)
{
	struct cursor_reader servers;

	cursor_reader_init(&servers, message->servers.data, message->servers.len);
	pthread_mutex_lock(&readers->lock);
	merge_family(readers, false, message->ip4, &servers);
	merge_family(readers, true, message->ip6, &servers);
	pthread_mutex_unlock(&readers->lock);
}

size_t nfs_readers_get(struct nfs_readers *readers, struct nfs_reader ret_list[NFS_READERS_MAX])
{
	size_t kept = 0;
	pthread_mutex_lock(&readers->lock);
	for (size_t i = 0; i < readers->count; i++)
		if (!is_forgotten(readers, readers->list[i].read_s))
			readers->list[kept++] = readers->list[i];
	readers->oldest_s = kept < readers->count ? 0 : readers->oldest_s;
	readers->count = kept;
	memcpy(ret_list, readers->list, kept * sizeof ret_list[0]);
	pthread_mutex_unlock(&readers->lock);
	return kept;
}

size_t nfs_readers_count(struct nfs_readers *readers)
{
	pthread_mutex_lock(&readers->lock);
	size_t count = readers->count;
	pthread_mutex_unlock(&readers->lock);
	return count;
}

/* The newest time at which the machine of list[first] mounted any version; *ret_end: where the next
 * machine begins. */
static uint32_t last_mount(
	const struct nfs_reader *list, size_t count, size_t first, size_t *ret_end)
{
	uint32_t last_s = 0;
	size_t end = first;
	for (; end < count && list[end].ip == list[first].ip; end++)
		last_s = MAX(last_s, list[end].mounted_s);
	*ret_end = end;
	return last_s;
}

size_t nfs_readers_now(struct nfs_reader *list, size_t count)
{
	size_t kept = 0;
	for (size_t i = 0, end; i < count; i = end) {
		uint32_t mounted_s = last_mount(list, count, i, &end);
		for (size_t j = i; j < end; j++)
			if (list[j].read_s > mounted_s || list[j].mounted_s == mounted_s)
				list[kept++] = list[j];
	}
	assert(kept <= count);
	return kept;
}
