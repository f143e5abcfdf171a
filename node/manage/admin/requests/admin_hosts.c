#include "node/manage/admin/requests/admin_hosts.h"

#include "proto/rule/rule_level.h"

static const char *check_plan(const Pxe__HostsPlan *plan)
{
	if (plan->id.len != 16 || plan->revision == 0)
		return "the plan lacks its id or its revision";
	if (plan->n_hosts == 0 || plan->n_hosts > MODEL_SET_MAX)
		return "the plan has no hosts, or too many for one request";
	return NULL;
}

/* Returns NULL, or what is wrong. */
static const char *check_change(const Pxe__HostsChange *change)
{
	const bool is_set = change->action == HOSTS_ACTION(SET);
	struct state_level_flaw flaw;

	/* A field that this node would ignore might restrict the change. */
	if (change->action == HOSTS_ACTION(NONE) ||
		!state_level_admits(&state_level_table, rule_level_max(), &change->base, &flaw))
		return "this node does not know that change; is pxectl newer than the node?";
	if (is_set && change->n_patch == 0)
		return "no setting to change was given";
	if (change->n_patch > (is_set ? PATCH_ITEMS_MAX : 0))
		return "the request has too many settings";
	if ((change->select == NULL) == (change->plan == NULL))
		return "the request needs either selectors or a plan";
	if (change->plan != NULL)
		return is_set ? check_plan(change->plan) : "only a change of settings takes a plan";
	if (change->select->use != PXE__SELECT_FOR__SELECT_CHANGE &&
		change->select->use != PXE__SELECT_FOR__SELECT_INTERRUPT)
		return "the selectors are not those of a change";
	return NULL;
}

void admin_on_hosts_change(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__HostsChange *change = request->hosts_change;
	struct admin_client sender = *client;

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_INVALID, check_change(change)))
		return;
	sender.is_change = change->plan != NULL;
	admin_when_newest(
		admin, &sender, request, change->plan == NULL ? admin_hosts_plan : admin_hosts_set);
}
