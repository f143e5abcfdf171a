/* The certificate authorities of the HTTP API and of HTTPS for machines: shown, replaced and imported. */
#include "node/manage/admin/cluster/admin_authority.h"

#include "node/keys/cert/cert_cluster.h"
#include "node/keys/cert/cert_machines.h"
#include "node/keys/vault/vault.h"
#include "node/log/log.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/field/https.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALLOW_MAX 12 /* the rest of the scope is for the cluster's own names */

/* Of a secret whose first part is nobody's business. False: there is none yet. */
static bool get_certificate(const struct admin *admin, char ret_pem[CERT_PEM_BYTES])
{
	uint8_t secret[VAULT_SECRET_MAX + 1];
	const char *certificate = NULL;
	size_t bytes = 0;

	if (admin->config.vault != NULL &&
		vault_open(admin->config.vault, CERT_SECRET, secret, &bytes) == 0) {
		secret[bytes] = '\0';
		certificate = cert_public((const char *)secret);
	}
	snprintf(ret_pem, CERT_PEM_BYTES, "%s", certificate != NULL ? certificate : "");
	sodium_memzero(secret, sizeof secret);
	return certificate != NULL;
}

/* The leader creates an authority as soon as it is due, which includes replacing one from a backup. */
static void reply_no_authority(struct admin *admin, const struct admin_client *client, bool is_due,
	const char *noun, const char *why_not_due)
{
	if (!is_due)
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND, CODE(authority_missing),
			"the cluster has no %s, because %s", noun, why_not_due);
	else if (!admin_view(admin).has_quorum)
		admin_reply_no_quorum(client);
	else
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO, CODE_ONLY(busy),
			"the cluster has no %s yet: the leader will create one in a moment", noun);
}

/* What an Authority message points to. */
struct coverage {
	struct cert_scope scope;
	struct cert_names missing;
	char *permitted[CERT_SCOPE_MAX], *not_permitted[CERT_NAMES_MAX];
};

static void add_missing(struct coverage *coverage, const char name[CERT_NAME_BYTES])
{
	struct cert_names *missing = &coverage->missing;

	if (missing->count == CERT_NAMES_MAX || cert_scope_permits(&coverage->scope, name) ||
		ARRAY_HAS_TEXT(coverage->not_permitted, missing->count, name))
		return;
	memcpy(missing->name[missing->count], name, CERT_NAME_BYTES);
	coverage->not_permitted[missing->count] = missing->name[missing->count];
	missing->count++;
}

/* False: the certificate is malformed. */
static bool find_missing(const Pxe__Settings *settings, const char *certificate,
	const Pxe__Member *const *members, size_t count, struct coverage *ret_coverage)
{
	struct cert_names names;

	ret_coverage->missing.count = 0;
	if (cert_get_scope(certificate, &ret_coverage->scope) != 0)
		return false;
	for (size_t i = 0; i < count; i++) {
		cert_cluster_names(settings, members[i], &names);
		for (size_t k = 0; k < names.count; k++)
			add_missing(ret_coverage, names.name[k]);
	}
	return true;
}

/* Appends the members' names that the authority cannot certify. Returns true if there are any. */
static bool list_missing(const struct admin *admin, const Pxe__Settings *settings,
	const Pxe__Member *const *members, size_t count, bool addresses_only, struct strbuf list)
{
	char pem[CERT_PEM_BYTES];
	struct coverage coverage;
	ipaddr ip;

	if (settings == NULL || !get_certificate(admin, pem) ||
		!find_missing(settings, pem, members, count, &coverage))
		return false;
	for (size_t i = 0; i < coverage.missing.count; i++)
		if (!addresses_only || text_ip_parse(coverage.missing.name[i], &ip) == 0)
			strbuf_item(&list, ", ", "%s", coverage.missing.name[i]);
	return list.bytes > 0;
}

static bool check_members(const struct admin *admin, const Pxe__Member *const *members,
	size_t count, bool addresses_only, char ret_text[ADMIN_TEXT_BYTES])
{
	char names[200];

	if (!list_missing(admin, model_settings(admin_model(admin)), members, count, addresses_only,
		    strbuf_over(names, sizeof names)))
		return false;
	snprintf(ret_text, ADMIN_TEXT_BYTES,
		"the HTTP API's authority cannot certify %s, so HTTPS clients cannot verify a node "
		"there; to replace the authority: pxectl cluster ca --new",
		names);
	return true;
}

bool admin_authority_check_member(
	const struct admin *admin, const Pxe__Member *member, char ret_text[ADMIN_TEXT_BYTES])
{
	return check_members(admin, &member, 1, false, ret_text);
}

bool admin_authority_check_addresses(const struct admin *admin, char ret_text[ADMIN_TEXT_BYTES])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];

	return check_members(admin, members, admin_members(admin, members), true, ret_text);
}

bool admin_authority_lacks(const struct admin *admin, const Pxe__Settings *settings,
	char ret_names[ADMIN_AUTHORITY_NAMES_BYTES])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];

	return list_missing(admin, settings, members, admin_members(admin, members), false,
		strbuf_over(ret_names, ADMIN_AUTHORITY_NAMES_BYTES));
}

static void describe_scope(
	const struct model *model, struct coverage *coverage, Pxe__Authority *authority)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);

	if (!find_missing(model_settings(model), authority->certificate, members, count, coverage))
		return;
	for (size_t i = 0; i < coverage->scope.count; i++)
		coverage->permitted[i] = coverage->scope.subtree[i].text;
	authority->unconstrained = coverage->scope.count == 0;
	authority->permitted = coverage->permitted;
	authority->n_permitted = coverage->scope.count;
	authority->not_permitted = coverage->not_permitted;
	authority->n_not_permitted = coverage->missing.count;
}

static void show_authority(struct admin *admin, const struct admin_client *client)
{
	const Pxe__Settings *settings = model_settings(admin_model(admin));
	Pxe__Authority authority = PXE__AUTHORITY__INIT;
	struct coverage coverage = {.missing.count = 0};
	char pem[CERT_PEM_BYTES];

	if (get_certificate(admin, pem)) {
		authority.certificate = pem;
		describe_scope(admin_model(admin), &coverage, &authority);
		admin_reply_body(client, &authority.base);
	} else {
		reply_no_authority(admin, client,
			(settings != NULL && toggle_is_on(settings->api, DEFAULT_API)) ||
				model_secret(admin_model(admin), CERT_SECRET) != NULL,
			"certificate",
			"its HTTP API was never enabled; to enable it: pxectl cluster set api=on");
	}
}

static void on_renewed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;

	if (admin_is_applied(pending, outcome, result, NULL)) {
		log_info("the HTTP API has a new certificate authority");
		show_authority(pending->admin, &pending->client);
	}
	admin_pending_free(pending);
}

/* The cluster's own scope, and what the request adds. False: the request was refused. */
static bool make_scope(struct admin *admin, const struct admin_client *client,
	const Pxe__AuthorityQuery *query, struct cert_scope *ret_scope)
{
	*ret_scope = (struct cert_scope){.count = 0};
	for (size_t i = 0; i < query->n_allow; i++) {
		int result = cert_scope_add(ret_scope, query->allow[i]);
		if (result != 0 || query->n_allow > ALLOW_MAX) {
			admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
				"--allow %.70s: give at most %d DNS names of up to 63 characters,"
				" such as lab.example, or networks, such as 10.20.0.0/16",
				query->allow[i], ALLOW_MAX);
			return false;
		}
	}
	if (model_settings(admin_model(admin)) != NULL)
		cert_cluster_scope(admin_model(admin), ret_scope);
	return true;
}

/* Returns NULL, after replying with the reason, if it cannot be created now. */
static Pxe__Command *new_authority(
	struct admin *admin, const struct admin_client *client, const struct cert_scope *scope)
{
	const Pxe__Settings *settings = model_settings(admin_model(admin));
	char pem[CERT_PEM_BYTES];
	Pxe__Command *command = NULL;
	int result = admin->config.vault == NULL || settings == NULL
			     ? -EAGAIN
			     : cert_make_authority(settings->cluster, scope,
				       replica_real_ms(admin->config.replica) / 1000, pem);

	if (result == 0)
		result = vault_seal(admin->config.vault, CERT_SECRET, pem, strlen(pem), &command);
	sodium_memzero(pem, sizeof pem);
	if (result == 0)
		return command;
	/* Soon after the node's start: the client is to try again. */
	admin_reply_text(client,
		result == -EAGAIN ? PXE__ADMIN_STATUS__ADMIN_NO : PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"cannot create a new certificate: %s", vault_error(result));
	return NULL;
}

static void renew_authority(struct admin *admin, const struct admin_client *client,
	const struct cert_scope *scope, const ProtobufCBinaryData *id)
{
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);
	Pxe__Command *command = pending != NULL ? new_authority(admin, client, scope) : NULL;
	Pxe__Command proposed;

	if (command == NULL) {
		if (pending != NULL)
			admin_pending_free(pending);
		return;
	}
	proposed = *command;
	proposed.request_id = *id;
	admin_submit(pending, proposed, "certificate authority replaced", on_renewed);
	pxe__command__free_unpacked(command, NULL);
}

/* ---- the authority of HTTPS for machines */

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

static void show_machine_authority(struct admin *admin, const struct admin_client *client)
{
	Pxe__Authority authority = PXE__AUTHORITY__INIT;
	struct cert_machines_public public;
	char sha256[2 * sizeof public.sha256 + 1];

	if (!admin_machine_authority_get(admin, &public)) {
		reply_no_authority(admin, client,
			https_port_of(model_settings(admin_model(admin))) != 0 ||
				model_secret(admin_model(admin), CERT_MACHINES_SECRET) != NULL,
			"machine authority",
			"HTTPS was never enabled; to enable it: pxectl cluster set https=on; to create only the authority, add --new");
		return;
	}
	authority.machines = authority.unconstrained = true;
	authority.certificate = public.pem;
	authority.sha256 =
		text_hex_format(public.sha256, sizeof public.sha256, sha256, sizeof sha256);
	admin_reply_body(client, &authority.base);
}

static void on_stored(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;

	if (admin_is_applied(pending, outcome, result, NULL))
		show_machine_authority(pending->admin, &pending->client);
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
		admin_reply_text(&pending->client,
			job->key != NULL ? PXE__ADMIN_STATUS__ADMIN_INVALID
					 : PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"%s", job->key != NULL ? job->error : "GnuTLS cannot generate an RSA key");
		return false;
	}
	err = vault_seal(admin->config.vault, CERT_MACHINES_SECRET, job->authority.data,
		job->authority.bytes, &command);
	if (err != 0) {
		admin_reply_unsealed(&pending->client, PXE__ADMIN_STATUS__ADMIN_REFUSED, err);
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

static void replace_machine_authority(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__AuthorityQuery *query = request->authority;
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);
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
	(void)uv_queue_work(admin->config.loop, &job->work, run, on_done);
}

/* Handles an AuthorityQuery that has `machines` set. */
static void admin_machine_authority_on_query(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const struct model *model = admin_model(admin);
	const Pxe__AuthorityQuery *query = request->authority;

	if (!query->renew)
		show_machine_authority(admin, client);
	else if (admin_is_left_behind(admin) || model_settings(model) == NULL ||
		 admin->config.vault == NULL)
		admin_reply_no_quorum(client);
	else
		replace_machine_authority(admin, client, request);
	explicit_bzero(query->import_certificate, strlen(query->import_certificate));
	explicit_bzero(query->import_key, strlen(query->import_key));
}

/* ---- the request */

void admin_on_authority(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	struct cert_scope scope;

	if (request->authority->machines)
		admin_machine_authority_on_query(admin, client, request);
	else if (!request->authority->renew)
		show_authority(admin, client);
	else if (admin_is_left_behind(admin))
		admin_reply_no_quorum(client);
	else if (make_scope(admin, client, request->authority, &scope))
		renew_authority(admin, client, &scope, &request->request_id);
}
