#include "store/model/host/put_cards.h"

#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_cards.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/update/check.h"

#include <string.h>

static const ProtobufCBinaryData no_mac = {0, NULL};

const Pxe__Host *put_cards_owner(const struct apply *a, const Pxe__Host *host, size_t index)
{
	const Pxe__Host *owner =
		model_host_of_mac(a->model, host->mac[index].data, host->mac[index].len);

	return owner != NULL && strcmp(owner->name, host->name) != 0 ? owner : NULL;
}

Pxe__Host *put_cards_rest(const Pxe__Host *owner, const Pxe__Host *host)
{
	Pxe__Host *rest = msg_copy(&owner->base);

	for (size_t i = owner->n_mac; i-- > 0;)
		if (msg_cards_is_from_inventory(owner, owner->mac[i]) &&
			internal_has_bytes(host->mac, host->n_mac, owner->mac[i]))
			msg_cards_remove(rest, i);
	return rest;
}

/* After the move, a lock reaches the card only through the inventory, and a group that matched only
 * this card no longer locks the other ones [P10]. */
static bool escapes_lock(
	const struct apply *a, const Pxe__Host *owner, const Pxe__Host *host, size_t index)
{
	char lock[MODEL_LOCK_BYTES];

	if (!model_is_locked(a->model, owner, no_mac, lock))
		return false;
	Pxe__Host *rest = put_cards_rest(owner, host);
	const bool stays_covered = model_is_locked(a->model, rest, no_mac, lock) &&
				   model_inventory_covers(a->model, rest, host->mac[index]);

	pxe__host__free_unpacked(rest, NULL);
	return !stays_covered;
}

static Pxe__Verdict check_card(
	struct apply *a, const Pxe__Host *owner, const Pxe__Host *host, size_t index)
{
	const ProtobufCBinaryData mac = host->mac[index];

	if (!msg_cards_is_from_inventory(owner, mac) || msg_cards_is_from_inventory(host, mac)) {
		internal_refuse_as(a, CONFLICT, CODE(mac_in_use, owner->name),
			"mac %s belongs to host %s", TEXT_HWADDR(mac.data, mac.len), owner->name);
		return check_unique(a, "mac", index,
			check_cause(a, REFUSAL(CLASH), KIND(HOST), owner->name, CONFLICT));
	}
	if (!escapes_lock(a, owner, host, index))
		return OK;
	internal_refuse_as(a, CONFLICT, CODE(mac_locked),
		"mac %s belongs to the locked host %s, whose lock would no longer cover the whole machine",
		TEXT_HWADDR(mac.data, mac.len), owner->name);
	return check_item(
		a, "mac", index, check_cause(a, REFUSAL(CLASH), KIND(HOST), owner->name, CONFLICT));
}

Pxe__Verdict put_cards_check(struct apply *a, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		const Pxe__Host *owner = put_cards_owner(a, host, i);
		const Pxe__Verdict verdict = owner != NULL ? check_card(a, owner, host, i) : OK;

		if (verdict != OK)
			return verdict;
	}
	return OK;
}
