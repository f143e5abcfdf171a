#include "node/link/observed/sighting.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_copy.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define WAYS 8 /* entries that a key can occupy */
#define SETS 4096
/* A boot without a quorum may request its templates this long after its DHCP request. */
#define IDENTIFIERS_KEEP_MS (UINT64_C(60) * 60 * 1000)

struct key {
	uint8_t is_ip, bytes;
	uint8_t data[16];
};

struct entry {
	struct key key; /* 0 bytes: unused */
	struct sighting sighting;
	ProtobufCBinaryData identifiers; /* a packed Identify, on the heap; may be empty */
};

struct sightings {
	pthread_mutex_t lock;
	struct entry entry[SETS][WAYS];
};

struct sightings *sightings_new(void)
{
	struct sightings *sightings = mem_calloc(1, sizeof *sightings);

	pthread_mutex_init(&sightings->lock, NULL);
	return sightings;
}

void sightings_free(struct sightings *sightings)
{
	if (sightings == NULL)
		return;
	for (size_t set = 0; set < SETS; set++)
		for (size_t i = 0; i < WAYS; i++)
			free(sightings->entry[set][i].identifiers.data);
	pthread_mutex_destroy(&sightings->lock);
	free(sightings);
}

static struct key key_of_mac(const uint8_t *mac, size_t mac_bytes)
{
	struct key key = {.bytes = (uint8_t)mac_bytes};

	assert(mac_bytes > 0 && mac_bytes <= sizeof key.data);
	memcpy(key.data, mac, mac_bytes);
	return key;
}

static struct key key_of_ip(ipaddr ip)
{
	struct key key = {.is_ip = true};

	key.bytes = (uint8_t)ip_write(ip, key.data);
	return key;
}

static bool has_key(const struct entry *entry, const struct key *key)
{
	return memcmp(&entry->key, key, sizeof *key) == 0;
}

/* The entry of the key, or else the oldest one of its set. */
static struct entry *find(struct sightings *sightings, const struct key *key)
{
	uint32_t hash = hash_fnv32(HASH_FNV32_START, key->data, key->bytes);
	struct entry *set = sightings->entry[(hash ^ hash >> 15) % SETS], *oldest = set;

	for (size_t i = 0; i < WAYS; i++) {
		if (has_key(&set[i], key))
			return &set[i];
		if (set[i].sighting.at_ms < oldest->sighting.at_ms)
			oldest = &set[i];
	}
	return oldest;
}

/* An iPXE that was loaded may be of another architecture than the firmware. */
static bool adds_nothing(const struct sighting *news, const struct sighting *old)
{
	return old->arch != UINT16_MAX &&
	       (news->arch == UINT16_MAX ||
		       (news->is_ipxe && !old->is_ipxe && sighting_is_fresh(old, news->at_ms)));
}

static void put(struct sightings *sightings, struct key key, const struct sighting *sighting)
{
	pthread_mutex_lock(&sightings->lock);
	struct entry *entry = find(sightings, &key);

	if (!has_key(entry, &key)) {
		free(entry->identifiers.data);
		*entry = (struct entry){.key = key, .sighting = *sighting};
	} else if (!adds_nothing(sighting, &entry->sighting)) {
		entry->sighting = *sighting;
	}
	pthread_mutex_unlock(&sightings->lock);
}

static bool get(struct sightings *sightings, struct key key, struct sighting *ret_sighting)
{
	pthread_mutex_lock(&sightings->lock);
	const struct entry *entry = find(sightings, &key);
	bool is_found = has_key(entry, &key);

	if (is_found)
		*ret_sighting = entry->sighting;
	pthread_mutex_unlock(&sightings->lock);
	return is_found;
}

void sighting_note(struct sightings *sightings, const struct sighting *sighting)
{
	if (sightings != NULL && sighting->mac_bytes > 0)
		put(sightings, key_of_mac(sighting->mac, sighting->mac_bytes), sighting);
}

bool sighting_of_mac(struct sightings *sightings, const uint8_t *mac, size_t mac_bytes,
	struct sighting *ret_sighting)
{
	return sightings != NULL && mac_bytes > 0 &&
	       get(sightings, key_of_mac(mac, mac_bytes), ret_sighting);
}

/* The entry is that of sighting_note(), which the same request has just called. */
void sighting_note_identifiers(struct sightings *sightings, const Pxe__Identify *sent)
{
	if (sightings == NULL)
		return;
	const struct key key = key_of_mac(sent->mac.data, sent->mac.len);

	pthread_mutex_lock(&sightings->lock);
	struct entry *entry = find(sightings, &key);

	if (has_key(entry, &key)) {
		free(entry->identifiers.data);
		entry->identifiers = msg_pack(&sent->base);
	}
	pthread_mutex_unlock(&sightings->lock);
}

Pxe__Identify *sighting_identifiers(
	struct sightings *sightings, const uint8_t *mac, size_t mac_bytes, uint64_t now_ms)
{
	Pxe__Identify *sent = NULL;

	if (sightings == NULL || mac_bytes == 0)
		return NULL;
	const struct key key = key_of_mac(mac, mac_bytes);

	pthread_mutex_lock(&sightings->lock);
	const struct entry *entry = find(sightings, &key);

	if (has_key(entry, &key) && entry->identifiers.len > 0)
		sent = pxe__identify__unpack(NULL, entry->identifiers.len, entry->identifiers.data);
	pthread_mutex_unlock(&sightings->lock);
	if (sent == NULL || now_ms < sent->received_ms + IDENTIFIERS_KEEP_MS)
		return sent;
	pxe__identify__free_unpacked(sent, NULL);
	return NULL;
}

void sighting_note_ip(struct sightings *sightings, ipaddr ip, const uint8_t *mac, size_t mac_bytes,
	uint64_t now_ms)
{
	struct sighting sighting = {
		.at_ms = now_ms, .mac_bytes = (uint8_t)mac_bytes, .arch = UINT16_MAX};

	assert(mac_bytes <= sizeof sighting.mac);
	if (mac_bytes > 0)
		memcpy(sighting.mac, mac, mac_bytes);
	if (sightings != NULL && ip != 0)
		put(sightings, key_of_ip(ip), &sighting);
}

bool sighting_of_ip(struct sightings *sightings, ipaddr ip, struct sighting *ret_sighting)
{
	return sightings != NULL && ip != 0 && get(sightings, key_of_ip(ip), ret_sighting);
}
