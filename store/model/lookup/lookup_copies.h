/* store/model/lookup/lookup_copies.h: what the cluster would lose with one member [P7]. Pure. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_COPIES_H
#define STORE_MODEL_LOOKUP_LOOKUP_COPIES_H

#include "store/model/model.h"

/* The members whose copies count, unless they are being removed. The caller leaves out those that are
 * down or faulty, because they may never return. */
struct model_keepers {
	size_t count;
	uint64_t id[MODEL_MEMBERS_MAX];
};

struct model_keepers model_all_keepers(const struct model *model);
/* A version that the member holds and no other keeper does, if possible a published one; or NULL. A
 * version whose push has failed, because other nodes cannot store it, does not count. */
const Pxe__ImageVersion *model_sole_image(
	const struct model *model, uint64_t member, const struct model_keepers *keepers);
/* The same question for the key of the secrets. */
bool model_has_sole_key(
	const struct model *model, const Pxe__Member *member, const struct model_keepers *keepers);
/* Is there another member that stores images and is not being removed? */
bool model_has_other_store(const struct model *model, uint64_t member);

/* The copies of a version on the servers that are not being removed. */
struct model_copies {
	size_t servers, holders;
	size_t awaited; /* the servers that lack it and have not reported a full disk */
};

/* The servers in `down` are not counted. */
struct model_copies model_count_copies(const struct model *model, const Pxe__ImageVersion *version,
	const uint64_t *down, size_t down_count);

static inline bool model_copies_are_majority(struct model_copies copies)
{
	return 2 * copies.holders > copies.servers;
}

/* Does the version have enough copies to be published while the servers in `down` are down? */
bool model_copies_suffice(const struct model *model, const Pxe__ImageVersion *version,
	const uint64_t *down, size_t down_count);
/* May machines get the image's fallback version? Not if a one-time boot or a profile that erases
 * names the image, because the new version may have been pushed to correct what is installed [P10]. */
bool model_image_may_fall_back(const struct model *model, const Pxe__Image *image);

#endif
