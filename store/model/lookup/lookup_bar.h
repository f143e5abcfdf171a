/* store/model/lookup/lookup_bar.h: when a machine's identifiers bar erasure [P10]. Pure.
 *
 * Harmless boots follow the precedence of model_client_of(). An erasure needs more: no identifier may
 * point to another machine, and no lock of another host may cover this one. A machine is barred if
 *
 * - its host declares another UUID, or its card has left the machine of the host's other cards;
 * - its client identifier, UUID or switch port is that of another host;
 * - its circuit ID or client identifier was seen on another machine that the host matches as well;
 * - its UUID was seen with a locked host, or, if its card has been moved, with any other host;
 * - it was bound to a locked host before, or a locked host's inventory lists its MAC address.
 *
 * Cheap boards share a UUID. A UUID is therefore ignored if it is a well-known placeholder, if very many
 * MAC addresses have sent it, or if the host's own MAC address had sent it, and no other, before the
 * host was armed. That does not apply to a locked host that is declared by its UUID alone.
 *
 * A model without machine records, such as that of the file servers, finds only what the machine's own
 * record shows. The claim and the permit are judged with all records.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_BAR_H
#define STORE_MODEL_LOOKUP_LOOKUP_BAR_H

#include "store/model/lookup/lookup_binding.h"

#define MODEL_BAR_BYTES 240

/* Is the machine barred as `host`, which is NULL for an unknown machine? The lock of `host` itself is
 * not examined. `once` is the one-time boot that would erase, or NULL. ret_reason gets the cause and
 * the remedy, as a clause. */
bool model_bars(const struct model *model, const Pxe__Host *host, const Pxe__Machine *machine,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES]);
/* The same for a MAC address, with its stored record if it has one. */
bool model_bars_mac(const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac,
	const Pxe__Once *once, char ret_reason[MODEL_BAR_BYTES]);

/* Does only the lock of another host keep the one-time boot of `host` from erasing this card's
 * machine? Such a boot must be stopped, or unlocking would erase the machine. */
bool model_bars_only_by_lock(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, char ret_reason[MODEL_BAR_BYTES]);
/* Has the card sent another UUID before its current one? */
bool model_card_has_moved(const Pxe__Machine *machine);
/* Was the card in the machine of `other` before, and is it in another one now? */
bool model_card_has_left(const Pxe__Machine *card, const Pxe__Machine *other);
/* Is it in the first machine that it was seen in? */
bool model_card_is_at_home(const Pxe__Machine *card);

/* Would a lock of the host bar the card even as another host, because the host's inventory lists it? */
bool model_inventory_covers(
	const struct model *model, const Pxe__Host *host, ProtobufCBinaryData mac);

/* Is Machine.host a locked host? Such a name stays in the record. */
bool model_names_locked_host(const struct model *model, const Pxe__Machine *machine);

/* Would arming the host lift a bar, because its UUID then counts as one that boards share? */
bool model_arming_lifts_bar(const struct model *model, const Pxe__Host *host);

/* The host of the machine, if that would be barred although it is armed; otherwise NULL. */
const Pxe__Host *model_bar_finding(
	const struct model *model, const Pxe__Machine *machine, char ret_reason[MODEL_BAR_BYTES]);

/* model_binding_draft(), and Binding.contradicts by model_bar_finding(). */
void model_bar_identify(const struct model *model, const Pxe__Machine *stored,
	const Pxe__Identify *sent, struct binding_draft *ret_draft);

#endif
