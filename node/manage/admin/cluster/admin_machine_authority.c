#include "node/manage/admin/cluster/admin_machine_authority.h"

#include "node/keys/cert/cert_machines.h"
#include "node/keys/vault/vault.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/field/https.h"
#include "proto/rule/field/rule.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A new or imported authority, while a worker generates or checks its key. */
struct job {
	uv_work_t work;
	struct admin_pending *pending; /* the loop's */
	char cluster[MODEL_NAME_MAX + 1];
	uint64_t now_s;
	char *certificate, *key; /* to import; NULL: generate them */
	struct cert_machines authority;
	int result;
	char error[300];
};

bool admin_machine_authority_get(const struct admin *admin, struct cert_machines_public *ret_public)
{
	struct cert_machines authority;
	bool found = admin->config.vault != NULL &&
		     vault_open(admin->config.vault, CERT_MACHINES_SECRET, authority.data,
			     &authority.bytes) == 0 &&
		     cert_machines_get_public(&authority, ret_public) == 0;

	explicit_bzero(&authority, sizeof authority);
	return found;
}

static void reply_none(struct admin *admin, const struct admin_client *client)
{
	const struct model *model = admin_model(admin);
	struct replica_view view;

	replica_get_view(admin->config.replica, &view);
	if (https_port_of(model_settings(model)) == 0 &&
		model_secret(model, CERT_MACHINES_SECRET) == NULL) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE(authority_missing),
			"the cluster has no machine authority, because HTTPS was never enabled; to enable it: pxectl cluster set https=on; to create only the authority, add --new");
	} else if (!view.has_quorum) {
		admin_reply_no_quorum(admin, client);
	} else {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NO, CODE_ONLY(busy),
			"the cluster has no machine authority yet: the leader will create one in a moment");
	}
}

static void show(struct admin *admin, const struct admin_client *client)
{
	Pxe__Authority authority = PXE__AUTHORITY__INIT;
	struct cert_machines_public public;
	char sha256[2 * sizeof public.sha256 + 1];

	if (!admin_machine_authority_get(admin, &public)) {
		reply_none(admin, client);
		return;
	}
	authority.machines = authority.unconstrained = true;
	authority.certificate = public.pem;
	authority.sha256 =
		text_hex_format(public.sha256, sizeof public.sha256, sha256, sizeof sha256);
	admin_reply_body(admin, client, &authority.base);
}

static void on_stored(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;

	if (admin_is_applied(pending, outcome, result, NULL))
		show(pending->admin, &pending->client);
	admin_pending_free(pending);
}

/* False: the client has the reason, and the pending request is still the caller's. */
static bool store(const struct job *job)
{
	struct admin_pending *pending = job->pending;
	struct admin *admin = pending->admin;
	Pxe__Command *command, proposed;
	int err;

	if (job->result != 0) {
		admin_reply_text(admin, &pending->client,
			job->key != NULL ? PXE__ADMIN_STATUS__ADMIN_INVALID
					 : PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"%s", job->key != NULL ? job->error : "GnuTLS cannot generate an RSA key");
		return false;
	}
	err = vault_seal(admin->config.vault, CERT_MACHINES_SECRET, job->authority.data,
		job->authority.bytes, &command);
	if (err != 0) {
		admin_reply_unsealed(
			admin, &pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED, err);
		return false;
	}
	proposed = *command;
	if (pending->has_request_id)
		proposed.request_id =
			(ProtobufCBinaryData){sizeof pending->request_id, pending->request_id};
	admin_submit(pending, proposed,
		job->key != NULL ? "machine authority imported" : "machine authority replaced",
		on_stored);
	pxe__command__free_unpacked(command, NULL);
	return true;
}

static void run(uv_work_t *work)
{
	struct job *job = work->data;

	job->result = job->key == NULL
			      ? cert_machines_create(job->cluster, job->now_s, &job->authority)
			      : cert_machines_import(job->certificate, job->key, job->now_s,
					&job->authority, job->error, sizeof job->error);
}

/* Either text may hold the key. */
static void free_text(char *text)
{
	if (text != NULL)
		explicit_bzero(text, strlen(text));
	free(text);
}

static void on_done(uv_work_t *work, int status)
{
	struct job *job = work->data;

	if (status != 0 || job->pending->admin == NULL || !store(job))
		admin_pending_free(job->pending);
	free_text(job->certificate);
	free_text(job->key);
	explicit_bzero(job, sizeof *job);
	free(job);
}

static void replace(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__AuthorityQuery *query = request->authority;
	struct admin_pending *pending = admin_pending_new(admin, client, ADMIN_PENDING_CHANGE);
	struct job *job;

	if (pending == NULL)
		return;
	pending->has_request_id = request->request_id.len == sizeof pending->request_id;
	if (pending->has_request_id)
		memcpy(pending->request_id, request->request_id.data, sizeof pending->request_id);
	job = mem_calloc(1, sizeof *job);
	job->work.data = job;
	job->pending = pending;
	snprintf(job->cluster, sizeof job->cluster, "%s",
		model_settings(admin_model(admin))->cluster);
	job->now_s = replica_real_ms(admin->config.replica) / 1000;
	if (query->import_certificate[0] != '\0' || query->import_key[0] != '\0') {
		job->certificate = mem_strdup(query->import_certificate);
		job->key = mem_strdup(query->import_key);
	}
	if (uv_queue_work(admin->config.loop, &job->work, run, on_done) != 0)
		abort(); /* it refuses only a missing function */
}

void admin_machine_authority_on_query(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const struct model *model = admin_model(admin);
	const Pxe__AuthorityQuery *query = request->authority;

	if (!query->renew)
		show(admin, client);
	else if (admin_is_left_behind(admin) || model_settings(model) == NULL ||
		 admin->config.vault == NULL)
		admin_reply_no_quorum(admin, client);
	else
		replace(admin, client, request);
	explicit_bzero(query->import_certificate, strlen(query->import_certificate));
	explicit_bzero(query->import_key, strlen(query->import_key));
}
