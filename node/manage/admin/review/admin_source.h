/* node/manage/admin/review/admin_source.h: a model as the source of a review. Pure, except through `files`. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_SOURCE_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_SOURCE_H

#include "node/boot/boot.h"
#include "proto/rule/review/review.h"
#include "store/model/model.h"

struct admin_source {
	struct review_source source;
	const struct model *model;
	struct boot_lists files;
	uint64_t now_ms;
	struct text_set host_variables;
};

/* Call it before the model changes. `now_ms` is the cluster time. */
void admin_source_init(struct admin_source *source, const struct model *model,
	struct boot_lists files, uint64_t now_ms);
void admin_source_fini(struct admin_source *source);
/* Call it once, after the last change. The result borrows from the model. */
const struct review_source *admin_source_read(struct admin_source *source);

#endif
