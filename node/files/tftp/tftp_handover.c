#include "node/files/tftp/tftp_handover.h"

#include "node/files/tftp/tftp_transfer.h"
#include "proto/base/hash.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/* So long the end of a transfer is remembered at least, if there is room. */
#define ENDED_MS 60000u

/* ---- messages */

void tftp_handover_encode(const struct tftp_handover *handover, uint64_t age_ms,
	struct tftp_handover_message *ret_message)
{
	Pxe__Transfer *transfer = &ret_message->transfer;
	pxe__transfer__init(transfer);
	transfer->client_ip = msg_ip_field(handover->client_ip, ret_message->client_ip);
	transfer->local_ip = msg_ip_field(handover->local_ip, ret_message->local_ip);
	transfer->client_port = handover->client_port;
	transfer->local_port = handover->local_port;
	if (handover->is_blob)
		transfer->sha256 = (ProtobufCBinaryData){32, (uint8_t *)handover->sha256};
	else if (!handover->ended && handover->file_bytes > 0)
		transfer->text = (ProtobufCBinaryData){
			(size_t)handover->file_bytes, (uint8_t *)handover->text};
	transfer->file_bytes = handover->file_bytes;
	transfer->options = handover->agreed.present;
	transfer->blksize = handover->agreed.blksize;
	transfer->windowsize = handover->agreed.windowsize;
	transfer->timeout = handover->agreed.timeout;
	transfer->acked = handover->acked;
	transfer->offered = handover->offered;
	transfer->ended = handover->ended;
	transfer->netascii = handover->netascii;
	transfer->request = handover->request;
	transfer->started_us = handover->started_us;
	transfer->generation = handover->generation;
	transfer->age_ms = age_ms < UINT32_MAX ? (uint32_t)age_ms : UINT32_MAX;
	transfer->path = (char *)handover->path;
	transfer->mac = (ProtobufCBinaryData){handover->mac_bytes, (uint8_t *)handover->mac};
	transfer->host = (char *)handover->host;
	transfer->profile = (char *)handover->profile;
	transfer->stage = handover->stage;
}

static bool options_are_sound(const Pxe__Transfer *transfer)
{
	unsigned known = TFTP_HAS_BLKSIZE | TFTP_HAS_TIMEOUT | TFTP_HAS_TSIZE | TFTP_HAS_WINDOWSIZE;
	if (transfer->options & ~known)
		return false;
	if (transfer->options & TFTP_HAS_BLKSIZE &&
		(transfer->blksize < TFTP_BLKSIZE_MIN || transfer->blksize > TFTP_BLKSIZE_MAX))
		return false;
	if (transfer->options & TFTP_HAS_WINDOWSIZE &&
		(transfer->windowsize < 1 || transfer->windowsize > TFTP_HANDOVER_WINDOW_MAX))
		return false;
	return !(transfer->options & TFTP_HAS_TIMEOUT) ||
	       (transfer->timeout >= 1 && transfer->timeout <= 255);
}

static bool is_sound(const Pxe__Transfer *transfer)
{
	if (!options_are_sound(transfer) || msg_ip_get(transfer->client_ip) == 0 ||
		msg_ip_get(transfer->local_ip) == 0 ||
		transfer->client_ip.len != transfer->local_ip.len)
		return false;
	if (transfer->client_port == 0 || transfer->client_port > UINT16_MAX ||
		transfer->local_port == 0 || transfer->local_port > UINT16_MAX)
		return false;
	if (transfer->sha256.len != 0 && transfer->sha256.len != 32)
		return false;
	/* The end of a text is told without it. */
	if (transfer->sha256.len == 0 && !transfer->ended &&
		(transfer->text.len != transfer->file_bytes ||
			transfer->text.len > TFTP_HANDOVER_TEXT_MAX_BYTES))
		return false;
	uint32_t blksize =
		transfer->options & TFTP_HAS_BLKSIZE ? transfer->blksize : TFTP_BLKSIZE_DEFAULT;
	return transfer->acked <= transfer->file_bytes / blksize + 1 &&
	       (transfer->ended || transfer->acked <= transfer->file_bytes / blksize);
}

bool tftp_handover_decode(const Pxe__Transfer *transfer, struct tftp_handover *ret_handover)
{
	if (!is_sound(transfer))
		return false;
	*ret_handover = (struct tftp_handover){
		.client_ip = msg_ip_get(transfer->client_ip),
		.local_ip = msg_ip_get(transfer->local_ip),
		.client_port = (uint16_t)transfer->client_port,
		.local_port = (uint16_t)transfer->local_port,
		.started_us = transfer->started_us,
		.generation = transfer->generation,
		.request = transfer->request,
		.is_blob = transfer->sha256.len == 32,
		.netascii = transfer->netascii,
		.text = transfer->text.data,
		.file_bytes = transfer->file_bytes,
		.agreed = {.present = transfer->options,
			.blksize = transfer->blksize,
			.timeout = transfer->timeout,
			.tsize = transfer->file_bytes,
			.windowsize = transfer->windowsize},
		.acked = transfer->acked,
		.offered = transfer->offered && transfer->acked == 0 && transfer->options != 0,
		.ended = transfer->ended,
	};
	if (ret_handover->is_blob)
		memcpy(ret_handover->sha256, transfer->sha256.data, 32);
	snprintf(ret_handover->path, sizeof ret_handover->path, "%s", transfer->path);
	snprintf(ret_handover->host, sizeof ret_handover->host, "%s", transfer->host);
	snprintf(ret_handover->profile, sizeof ret_handover->profile, "%s", transfer->profile);
	if (transfer->mac.len <= sizeof ret_handover->mac) {
		ret_handover->mac_bytes = (uint8_t)transfer->mac.len;
		if (transfer->mac.len > 0)
			memcpy(ret_handover->mac, transfer->mac.data, transfer->mac.len);
	}
	if (transfer->stage <= PXE__BOOT_STAGE__STAGE_SYSTEM)
		ret_handover->stage = (Pxe__BootStage)transfer->stage;
	return true;
}

/* ---- the table */

/* The lists of entries, each by the time of the last progress. What is missed least comes first. */
enum list { LIST_ENDED, LIST_BLOBS, LIST_TEXTS, LISTS };

struct entry {
	struct tftp_handover handover;
	uint8_t *text; /* what handover.text points to */
	uint64_t told_ms, progress_ms;
	enum list list;          /* LISTS: in none */
	TAILQ_ENTRY(entry) link; /* in its list, or among the unused ones */
	bool used, open;
};

TAILQ_HEAD(ages, entry);

struct tftp_handovers {
	struct entry entry[TFTP_HANDOVERS_MAX];
	struct hash_table by_ports; /* the entries in use */
	struct ages list[LISTS];    /* oldest first */
	struct ages unused;
	size_t touched; /* entries behind these were never used */
	size_t text_bytes;
};

struct tftp_handovers *tftp_handovers_new(void)
{
	struct tftp_handovers *table = mem_calloc(1, sizeof *table);
	for (size_t i = 0; i < LISTS; i++)
		TAILQ_INIT(&table->list[i]);
	TAILQ_INIT(&table->unused);
	return table;
}

void tftp_handovers_free(struct tftp_handovers *table)
{
	for (size_t i = 0; i < table->touched; i++)
		free(table->entry[i].text);
	hash_table_fini(&table->by_ports);
	free(table);
}

/* What came from another thread may have been told a moment after `now_ms` was read. */
static uint64_t age_of(const struct entry *entry, uint64_t now_ms)
{
	return now_ms > entry->told_ms ? now_ms - entry->told_ms : 0;
}

static uint32_t hash_of(const struct tftp_handover *handover)
{
	const uint32_t key[] = {ip_hash(handover->client_ip), ip_hash(handover->local_ip),
		(uint32_t)handover->client_port << 16 | handover->local_port};
	return (uint32_t)hash_mixed(key, sizeof key, 0);
}

static bool is_between_same(const struct tftp_handover *a, const struct tftp_handover *b)
{
	return a->client_ip == b->client_ip && a->client_port == b->client_port &&
	       a->local_ip == b->local_ip && a->local_port == b->local_port;
}

static struct entry *find(struct tftp_handovers *table, const struct tftp_handover *handover)
{
	uint32_t hash = hash_of(handover);
	struct entry *entry;
	size_t cursor = 0;
	while ((entry = hash_table_next(&table->by_ports, hash, &cursor)) != NULL)
		if (is_between_same(&entry->handover, handover))
			return entry;
	return NULL;
}

static void list_remove(struct tftp_handovers *table, struct entry *entry)
{
	if (entry->list != LISTS)
		TAILQ_REMOVE(&table->list[entry->list], entry, link);
	entry->list = LISTS;
}

/* Where it belongs now. Only what was told second hand is older than the newest. */
static void list_put(struct tftp_handovers *table, struct entry *entry)
{
	list_remove(table, entry);
	if (entry->handover.ended)
		entry->list = LIST_ENDED;
	else
		entry->list = entry->text != NULL ? LIST_TEXTS : LIST_BLOBS;
	struct ages *list = &table->list[entry->list];
	struct entry *older = TAILQ_LAST(list, ages);
	while (older != NULL && older->progress_ms > entry->progress_ms)
		older = TAILQ_PREV(older, ages, link);
	if (older != NULL)
		TAILQ_INSERT_AFTER(list, older, entry, link);
	else
		TAILQ_INSERT_HEAD(list, entry, link);
}

static void drop_text(struct tftp_handovers *table, struct entry *entry)
{
	if (entry->text != NULL) {
		table->text_bytes -= (size_t)entry->handover.file_bytes;
		explicit_bzero(
			entry->text, (size_t)entry->handover.file_bytes); /* it may be a seed */
	}
	free(entry->text);
	entry->text = NULL;
	entry->handover.text = NULL;
}

static void forget(struct tftp_handovers *table, struct entry *entry)
{
	hash_table_remove(&table->by_ports, hash_of(&entry->handover), entry);
	list_remove(table, entry);
	drop_text(table, entry);
	entry->used = false;
	TAILQ_INSERT_HEAD(&table->unused, entry, link);
}

/* The one that is missed least. */
static struct entry *least(const struct tftp_handovers *table)
{
	struct entry *blob = TAILQ_FIRST(&table->list[LIST_BLOBS]),
		     *text = TAILQ_FIRST(&table->list[LIST_TEXTS]);
	if (TAILQ_FIRST(&table->list[LIST_ENDED]) != NULL)
		return TAILQ_FIRST(&table->list[LIST_ENDED]);
	if (blob == NULL || text == NULL)
		return blob != NULL ? blob : text;
	return text->progress_ms < blob->progress_ms ? text : blob;
}

/* In no list yet. */
static struct entry *make(struct tftp_handovers *table, const struct tftp_handover *handover)
{
	if (table->by_ports.count == TFTP_HANDOVERS_MAX)
		forget(table, least(table));
	struct entry *entry = TAILQ_FIRST(&table->unused);
	if (entry != NULL)
		TAILQ_REMOVE(&table->unused, entry, link);
	else
		entry = &table->entry[table->touched++];
	*entry = (struct entry){.used = true, .list = LISTS, .handover = *handover};
	entry->handover.text = NULL;
	hash_table_put(&table->by_ports, hash_of(handover), entry);
	return entry;
}

/* Of an entry that is in no list. false: no memory; the entry is gone. */
static bool keep_text(
	struct tftp_handovers *table, struct entry *entry, const struct tftp_handover *told)
{
	size_t bytes = (size_t)told->file_bytes;
	drop_text(table, entry);
	if (told->is_blob || told->ended || bytes == 0)
		return true;
	assert(bytes <= TFTP_HANDOVER_TEXT_MAX_BYTES);
	while (table->text_bytes + bytes > TFTP_HANDOVERS_TEXT_MAX_BYTES)
		forget(table, TAILQ_FIRST(&table->list[LIST_TEXTS]));
	entry->text = malloc(bytes);
	if (entry->text == NULL) {
		forget(table, entry);
		return false;
	}
	memcpy(entry->text, told->text, bytes);
	table->text_bytes += bytes;
	return true;
}

/* Is `a` word of a later server, or of a later transfer between the same ports? */
static int compare(const struct tftp_handover *a, const struct tftp_handover *b)
{
	if (a->started_us != b->started_us)
		return a->started_us < b->started_us ? -1 : 1;
	if (a->generation != b->generation)
		return a->generation < b->generation ? -1 : 1;
	return 0;
}

/* The same server told more about the same transfer. */
static void refresh(struct tftp_handovers *table, struct entry *entry,
	const struct tftp_handover *told, uint64_t told_ms)
{
	struct tftp_handover *known = &entry->handover;
	if (told->acked > known->acked || (known->offered && !told->offered)) {
		known->acked = told->acked > known->acked ? told->acked : known->acked;
		known->offered = known->offered && told->offered;
		entry->progress_ms = told_ms;
		list_put(table, entry);
	}
	if (told->ended && !known->ended) {
		drop_text(table, entry);
		known->ended = true;
		list_put(table, entry);
	}
	if (told_ms > entry->told_ms)
		entry->told_ms = told_ms;
}

void tftp_handovers_put(struct tftp_handovers *table, const struct tftp_handover *handover,
	bool open, uint64_t told_ms)
{
	struct entry *entry = find(table, handover);
	int order = entry != NULL ? compare(handover, &entry->handover) : 1;
	if (order < 0)
		return;
	if (order == 0) {
		refresh(table, entry, handover, told_ms);
		return;
	}
	if (entry == NULL)
		entry = make(table, handover);
	list_remove(table, entry);
	if (!keep_text(table, entry, handover))
		return;
	entry->handover = *handover;
	entry->handover.text = entry->text;
	entry->told_ms = entry->progress_ms = told_ms;
	entry->open = open;
	list_put(table, entry);
}

/* May the client be further than its answers could tell? */
static bool is_out_of_reach(const struct tftp_handover *handover, uint64_t age_ms)
{
	const struct tftp_options *agreed = &handover->agreed;
	uint32_t blksize =
		agreed->present & TFTP_HAS_BLKSIZE ? agreed->blksize : TFTP_BLKSIZE_DEFAULT;
	uint64_t left = handover->file_bytes / blksize + 1 - handover->acked;
	return age_ms >= TFTP_HANDOVER_FOLLOW_MS && left >= TFTP_TRANSFER_RESUME_BLOCKS;
}

const struct tftp_handover *tftp_handovers_take(
	struct tftp_handovers *table, ipaddr local_ip, size_t *iterator, uint64_t now_ms)
{
	while (*iterator < table->touched) {
		struct entry *entry = &table->entry[(*iterator)++];
		uint64_t age_ms = age_of(entry, now_ms);
		if (!entry->used || !entry->open || entry->handover.ended ||
			entry->handover.local_ip != local_ip || age_ms >= TFTP_HANDOVER_STALE_MS ||
			is_out_of_reach(&entry->handover, age_ms))
			continue;
		entry->open = false;
		return &entry->handover;
	}
	return NULL;
}

void tftp_handovers_put_back(struct tftp_handovers *table, const struct tftp_handover *handover)
{
	struct entry *entry = find(table, handover);
	if (entry != NULL && compare(handover, &entry->handover) == 0)
		entry->open = true;
}

void tftp_handovers_open(struct tftp_handovers *table, ipaddr local_ip)
{
	for (size_t i = 0; i < table->touched; i++)
		if (table->entry[i].used && table->entry[i].handover.local_ip == local_ip)
			table->entry[i].open = true;
}

const struct tftp_handover *tftp_handovers_next(
	const struct tftp_handovers *table, size_t *iterator, uint64_t now_ms, uint64_t *ret_age_ms)
{
	const struct entry *last = *iterator > 0 ? &table->entry[*iterator - 1] : NULL;
	const struct entry *entry =
		last != NULL ? TAILQ_NEXT(last, link) : TAILQ_FIRST(&table->list[0]);
	unsigned list = last != NULL ? last->list : 0;
	while (entry == NULL && ++list < LISTS)
		entry = TAILQ_FIRST(&table->list[list]);
	if (entry == NULL)
		return NULL;
	*iterator = (size_t)(entry - table->entry) + 1;
	*ret_age_ms = age_of(entry, now_ms);
	return &entry->handover;
}

void tftp_handovers_expire(struct tftp_handovers *table, uint64_t now_ms)
{
	for (size_t i = 0; i < table->touched; i++) {
		struct entry *entry = &table->entry[i];
		uint64_t keep_ms = entry->handover.ended ? ENDED_MS : TFTP_HANDOVER_KEEP_MS;
		if (entry->used && age_of(entry, now_ms) >= keep_ms)
			forget(table, entry);
	}
}

size_t tftp_handovers_count(const struct tftp_handovers *table)
{
	return table->by_ports.count;
}
