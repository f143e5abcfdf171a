/* Applies a patch to the hosts of a plan. The commit requires the plan's revision, so it overwrites no
 * other change, and the warnings that the operator has confirmed still hold. */
#include "node/manage/admin/requests/admin_hosts.h"

#include "proto/diag/codes/object.h"
#include "proto/rule/variable/private_key.h"

static void refuse_patch(const void *ctx, const char *option, const char *text)
{
	const struct admin_client *client = ctx;

	admin_reply_as(
		client, PXE__ADMIN_STATUS__ADMIN_INVALID, diag_field(option, NO_CODE), "%s", text);
}

void admin_hosts_patch_init(
	struct patch *patch, const struct admin_client *client, const Pxe__HostsChange *change)
{
	*patch = (struct patch){
		.io = {.ctx = client, .fail = refuse_patch}, .count = change->n_patch};
	for (size_t i = 0; i < change->n_patch; i++)
		patch->items[i] =
			(struct patch_item){change->patch[i]->option, change->patch[i]->value};
}

bool admin_hosts_set_add(struct patch_set *set, const char *name)
{
	const struct admin_client *client = set->patch->io.ctx;
	const Pxe__Host *host = model_host(admin_model(client->door->admin), name);

	if (host == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			ABOUT("host", name, CODE_ONLY(object_not_found)),
			"there is no host '%.80s'; nothing was changed", name);
		return false;
	}
	/* Patch the host as a client reads it, so that a stored private key blocks no change. */
	ProtobufCMessage *hidden = private_key_hide(&host->base);
	const bool is_added = patch_set_add(set, hidden != NULL ? (const Pxe__Host *)hidden : host);

	protobuf_c_message_free_unpacked(hidden, NULL);
	return is_added;
}

/* A retry only gets the remembered outcome, so it must not fail because of what the hosts are now. */
static void add_for_retry(struct patch_set *set, const struct model *model, char *name)
{
	const Pxe__Host *host = model_host(model, name);
	Pxe__Host removed = PXE__HOST__INIT;

	removed.name = name;
	(void)patch_set_add_copy(set, host != NULL ? host : &removed);
}

/* One host by its name is an ordinary change, with the audit entry and the event of one. */
static void propose(struct admin *admin, const struct admin_client *client,
	Pxe__AdminRequest request, Pxe__Changes *changes)
{
	const Pxe__HostsPlan *plan = request.hosts_change->plan;
	Pxe__Change single = PXE__CHANGE__INIT;

	request.request_id = plan->id;
	if (plan->n_hosts == 1 && plan->hosts[0]->is_named) {
		single.command = changes->commands[0];
		single.command->put->if_revision = plan->revision;
		request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
		request.change = &single;
		admin_on_change(admin, client, &request);
	} else {
		request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGES;
		request.changes = changes;
		admin_on_changes(admin, client, &request);
	}
}

void admin_hosts_set(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const struct model *model = admin_model(admin);
	const Pxe__HostsPlan *plan = request->hosts_change->plan;
	const bool is_retry = model_request(model, plan->id.data) != NULL;
	struct patch patch;
	struct patch_set set;
	bool is_valid = true;

	if (!is_retry && plan->revision != model_revision(model)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT, CODE(revision_changed),
			"the configuration has changed since the hosts were selected");
		return;
	}
	admin_hosts_patch_init(&patch, client, request->hosts_change);
	patch_set_init(&set, &patch, plan->n_hosts, plan->revision, plan->id.data);
	for (size_t i = 0; i < plan->n_hosts && is_valid; i++)
		if (is_retry)
			add_for_retry(&set, model, plan->hosts[i]->name);
		else
			is_valid = admin_hosts_set_add(&set, plan->hosts[i]->name);
	if (is_valid)
		propose(admin, client, *request, set.changes);
	patch_set_fini(&set);
}
