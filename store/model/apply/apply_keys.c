#include "store/model/apply/apply_keys.h"

#include "store/model/update/mutate.h"

void apply_keys_on_loss(struct apply *a)
{
	const Pxe__Operator *stored;
	const Pxe__Token *token;

	for (size_t i = 0; (stored = internal_at(a->model, RECORD_OPERATOR, i)) != NULL; i++) {
		Pxe__Operator *key = msg_copy(&stored->base);

		key->suspended = true;
		mutate_put(a, RECORD_OPERATOR, &key->base);
	}
	while ((token = internal_at(a->model, RECORD_TOKEN, 0)) != NULL)
		mutate_remove_same(a, RECORD_TOKEN, &token->base);
}
