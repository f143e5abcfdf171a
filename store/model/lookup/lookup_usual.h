/* store/model/lookup/lookup_usual.h: the reason for a permit outside a one-time boot [P10]. Pure, but
 * uses the heap.
 *
 * The machine must have loaded an erasing profile, and must still be offered it: as its usual profile
 * or through a menu. A site's own script may also request any profile by name. Such a profile counts as
 * offered until the machine's usual profile changes. Unless the site's own menu or script has offered it,
 * the profile also needs Profile.every_boot (proto/rule/profile/erases.h). */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_USUAL_H
#define STORE_MODEL_LOOKUP_LOOKUP_USUAL_H

#include "store/model/lookup/lookup_bar.h"

/* Can the machine, whose usual profile is `usual`, get `wanted` from the site's own menu, script or boot
 * loader? `host` may be NULL. */
bool model_usual_site_offers(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, ProtobufCBinaryData ip, const char *usual, const char *wanted);
/* The record of a claim with a usual profile. It borrows from the model and the claim. `host` may be NULL. */
Pxe__UsualClaim model_usual_claim(const struct model *model, const Pxe__Host *host,
	const Pxe__BootClaim *claim, uint64_t now_ms);
/* The name of the profile that justifies the permit, or NULL with the cause and the remedy in
 * ret_reason. `host` may be NULL. Locks and bars are not examined. */
const char *model_usual_installer(const struct model *model, const Pxe__Host *host,
	const Pxe__BootPermit *permit, char ret_reason[MODEL_BAR_BYTES]);

/* The host's card at `index`, if it has a usual claim; otherwise NULL. A host without MAC addresses has its
 * bound machine at index 0. */
const Pxe__Machine *model_usual_claimant(
	const struct model *model, const Pxe__Host *host, size_t index);

/* The installer that the host has started outside a one-time boot and may still be running, or NULL. */
const char *model_usual_writer(const struct model *model, const Pxe__Host *host, uint64_t now_ms);

/* Does a network boot through this card load no system, unless the host is armed? */
bool model_usual_is_disk(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac);

/* The guard of every reset: may an installer be writing this host's disk? */
bool model_may_be_writing(const struct model *model, const char *host, uint64_t now_ms);

#endif
