#include "node/link/observed/sighting.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define WAYS 8 /* entries that a key can occupy */
#define SETS 4096

struct key {
	uint8_t is_ip, bytes;
	uint8_t data[16];
};

struct entry {
	struct key key; /* 0 bytes: unused */
	struct sighting sighting;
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
	if (sightings != NULL)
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

	if (!has_key(entry, &key) || !adds_nothing(sighting, &entry->sighting))
		*entry = (struct entry){key, *sighting};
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
