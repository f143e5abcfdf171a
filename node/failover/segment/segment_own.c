#include "node/failover/segment/segment_own.h"

enum merit { MERIT_NONE, MERIT_DYNAMIC, MERIT_STATIC, MERIT_PUBLISHED };

static enum merit merit_of(
	const struct segment_own_choice *choice, const struct address_found *found)
{
	uint8_t bytes[IP_BYTES_MAX];

	if (!found->is_here || ip_is6(found->ip) == choice->is4 || found->is_tentative ||
		model_subnet_of(choice->model, found->ip) == NULL ||
		model_place(choice->model, bytes, ip_write(found->ip, bytes)) != NULL)
		return MERIT_NONE;
	if (found->ip == choice->published)
		return MERIT_PUBLISHED;
	/* A former service address is one or the other. */
	if (found->is_transient || (choice->is4 && found->prefix_bits == 32))
		return MERIT_NONE;
	return found->is_dynamic ? MERIT_DYNAMIC : MERIT_STATIC;
}

void segment_own_consider(void *ctx, const struct address_found *found)
{
	struct segment_own_choice *choice = ctx;
	enum merit merit = merit_of(choice, found);

	if (merit > choice->merit || (merit == choice->merit && found->ip < choice->best)) {
		choice->best = found->ip;
		choice->merit = merit;
	}
}

bool segment_own_step(
	struct segment_own *own, const struct segment_own_choice *choice, uint64_t now_ms)
{
	if (choice->best != own->wanted || choice->best == choice->published || own->since_ms == 0)
		own->since_ms = now_ms;
	own->wanted = choice->best;
	if (choice->best == choice->published ||
		(own->is_decided && own->decided == choice->best &&
			own->decided_revision == model_revision(choice->model)))
		return false;
	return choice->published == 0 || now_ms - own->since_ms >= SEGMENT_OWN_GRACE_MS;
}
