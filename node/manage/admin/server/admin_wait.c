#include "node/manage/admin/server/admin_wait.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/image.h"
#include "store/model/lookup/lookup_wait.h"

#include <stdio.h>

struct admin_waits admin_waits_of(
	const struct model *model, const struct replica_view *view, uint64_t now_ms)
{
	struct admin_waits waits = {.model = model, .now_ms = now_ms};

	for (unsigned i = 0; view->has_quorum && i < view->member_count; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__Member *member = model_member(model, seen->id);

		if (member != NULL && member->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			!member->forced && seen->id != view->self &&
			(!seen->live || seen->status.isolated))
			waits.down[waits.down_count++] = member;
	}
	return waits;
}

static const Pxe__Member *wait_find_down(const struct admin_waits *waits, uint64_t id)
{
	for (size_t i = 0; i < waits->down_count; i++)
		if (waits->down[i]->id == id)
			return waits->down[i];
	return NULL;
}

bool admin_wait_of_reservation(
	const struct admin_waits *waits, const Pxe__Host *host, ipaddr ip, struct diag *ret_diag)
{
	const struct model_wait wait = model_wait_of(waits->model, host, ip);
	const Pxe__Member *down =
		wait.for_all && waits->down_count > 0
			? waits->down[0]
			: wait_find_down(waits, wait.absent != 0 ? wait.absent : wait.owner);
	char then[96];

	if (down != NULL) {
		snprintf(then, sizeof then, " (which frees the address after %s at the earliest)",
			TEXT_DURATION_SHORT(model_mclt_bound_ms(waits->model)));
		diag_set(ret_diag,
			ABOUT("host", host->name, CODE(waits_for_node, down->name, then)),
			"host %s waits for its reserved address %s, because %s is down and %s",
			host->name, TEXT_IP(ip), down->name,
			wait.for_all || wait.absent != 0
				? "may still lease it to the former machine"
				: "has it in its fallback pool");
		return true;
	}
	if (wait.until_ms <= waits->now_ms)
		return false;
	diag_set(ret_diag, ABOUT("host", host->name, CODE(address_waits)),
		"host %s waits for its reserved address %s for at least %s, because a node that "
		"was removed or lost may have leased it to another machine",
		host->name, TEXT_IP(ip),
		TEXT_DURATION_SHORT((wait.until_ms - waits->now_ms + 999) / 1000 * 1000));
	return true;
}

bool admin_wait_of_version(const struct admin_waits *waits, const Pxe__ImageVersion *version,
	const char *effect, struct diag *ret_diag)
{
	const Pxe__Member *down = NULL;
	char digits[65];

	for (size_t i = 0; version != NULL && i < version->n_holders; i++) {
		down = wait_find_down(waits, version->holders[i]);
		if (down == NULL)
			return false;
	}
	if (down == NULL)
		return false;
	diag_set(ret_diag,
		ABOUT("image", version->image, CODE(image_unavailable, down->name, version->image)),
		"no running node has version %.12s of image %s, because %s is down: %s",
		text_hex_format(version->digest.data, version->digest.len, digits, sizeof digits),
		version->image, down->name, effect);
	return true;
}
