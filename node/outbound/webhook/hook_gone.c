#include "node/outbound/webhook/hook_gone.h"
#include "store/model/state/secret_map.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define GONE_KIND       "webhook-gone/"
#define GONE_NAME_BYTES (sizeof GONE_KIND + 16)

static const char *name_of(uint64_t target, char ret_name[GONE_NAME_BYTES])
{
	snprintf(ret_name, GONE_NAME_BYTES, GONE_KIND "%016" PRIx64, target);
	return ret_name;
}

bool hook_gone_is_recorded(const struct model *model, uint64_t target)
{
	char name[GONE_NAME_BYTES];

	return model_secret(model, name_of(target, name)) != NULL;
}

/* A proposal that fails is made again, because the state still differs from the box. */
static void propose_record(struct replica *replica, struct vault *vault, const struct hook *hook)
{
	char name[GONE_NAME_BYTES];
	Pxe__Command *command;

	if (vault_seal(vault, name_of(hook->target, name), hook->name, strlen(hook->name),
		    &command) != 0)
		return;
	(void)replica_propose(replica, command, 0, NULL, NULL);
	pxe__command__free_unpacked(command, NULL);
}

struct search {
	const struct hook_box *box;
	char *obsolete; /* name of a record; borrowed from the state */
};

static bool find_obsolete(void *ctx, const Pxe__Secret *secret)
{
	struct search *search = ctx;
	char name[GONE_NAME_BYTES];

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++)
		if (strcmp(secret->name, name_of(search->box->hook[i].target, name)) == 0)
			return true;
	search->obsolete = secret->name;
	return false;
}

bool hook_gone_record(struct replica *replica, struct vault *vault, const struct hook_box *box)
{
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	struct search search = {box, NULL};

	for (size_t i = 0; i < HOOK_BOX_HOOKS; i++) {
		const struct hook *hook = &box->hook[i];
		if (hook->is_gone && !hook_gone_is_recorded(replica_model(replica), hook->target)) {
			propose_record(replica, vault, hook);
			return true;
		}
	}
	secret_map_each(replica_model(replica), GONE_KIND, find_obsolete, &search);
	if (search.obsolete == NULL)
		return false;
	removal.name = search.obsolete;
	(void)replica_propose_op(replica, &removal.base, NULL, NULL);
	return true;
}
