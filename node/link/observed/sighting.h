/* node/link/observed/sighting.h: what this node itself has just learned about a machine.
 *
 * A boot loader can request its configuration milliseconds after its ACK. The machine's record and
 * lease may not be on this node's disk by then, and without a quorum they are not replicated at all.
 * Every node therefore notes here what it receives by DHCP, whichever node answers.
 *
 * Bounded: the oldest entries are replaced. Any thread.
 */
#ifndef NODE_LINK_OBSERVED_SIGHTING_H
#define NODE_LINK_OBSERVED_SIGHTING_H

#include "proto/base/ip.h"
#include "proto/msg/command.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* For this long, a sighting is newer than whatever the replicated state says. */
#define SIGHTING_FRESH_MS 60000

struct observed;
struct sightings;

struct sighting {
	uint64_t at_ms; /* cluster time */
	uint8_t mac[16];
	uint8_t mac_bytes; /* 0 only in the entry of an address: no machine is known to have it */
	bool is_ipxe;      /* the architecture is that of an iPXE, not of the firmware */
	bool has_uuid;
	uint16_t arch; /* UINT16_MAX: not sent */
	uint8_t uuid[16];
	char vendor_class[64];
};

struct sightings *sightings_new(void);
void sightings_free(struct sightings *sightings);
/* Borrowed. Returns NULL if `observed` is NULL. */
struct sightings *observed_sightings(struct observed *observed);

/* What firmware has sent is not replaced by a later request that lacks it. */
void sighting_note(struct sightings *sightings, const struct sighting *sighting);
bool sighting_of_mac(struct sightings *sightings, const uint8_t *mac, size_t mac_bytes,
	struct sighting *ret_sighting);

/* The identifiers of a machine's newest request, for as long as its binding may not be committed. */
void sighting_note_identifiers(struct sightings *sightings, const Pxe__Identify *sent);
/* Returns a copy on the heap, or NULL. */
Pxe__Identify *sighting_identifiers(
	struct sightings *sightings, const uint8_t *mac, size_t mac_bytes, uint64_t now_ms);

/* The entry of an address has only `at_ms` and the MAC address. mac_bytes may be 0. */
void sighting_note_ip(struct sightings *sightings, ipaddr ip, const uint8_t *mac, size_t mac_bytes,
	uint64_t now_ms);
bool sighting_of_ip(struct sightings *sightings, ipaddr ip, struct sighting *ret_sighting);

static inline bool sighting_is_fresh(const struct sighting *sighting, uint64_t now_ms)
{
	return now_ms < sighting->at_ms + SIGHTING_FRESH_MS;
}

#endif
