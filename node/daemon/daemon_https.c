#include "node/daemon/daemon_https.h"

#include "node/keys/cert/cert_cluster.h"
#include "node/keys/cert/cert_machines.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/rule/field/https.h"
#include "store/model/state/record.h"
#include "store/transport/timer_grid.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_MS  1000
#define RETRY_MS 30000 /* after a certificate could not be set up */

_Static_assert(CERT_MACHINES_BYTES == VAULT_SECRET_MAX, "the authority is one secret");

/* What a node's certificate depends on. */
struct subject {
	uint8_t authority_sha256[32];
	struct cert_names names;
};

/* The worker's while `is_working`. */
struct job {
	uv_work_t work;
	char name[MODEL_NAME_MAX + 1]; /* of the cluster or of the node */
	uint64_t now_s;
	struct cert_machines authority;
	struct subject subject;
	char key[CERT_PEM_BYTES]; /* the node's; "" until the first certificate */
	char chain[CERT_MACHINES_CHAIN_BYTES];
	int result;
};

struct daemon_https {
	struct daemon_https_config config;
	uv_timer_t timer;
	bool is_open, has_timer, is_working, is_proposing; /* it is freed when all are false */
	struct job job;
	uint64_t vault_serial; /* at which the next two were read */
	bool has_authority;
	struct cert_machines_public authority;
	struct subject subject; /* of the last certificate, or of the last attempt */
	enum { CERT_NONE, CERT_VALID, CERT_FAILED } cert;
	uint64_t retry_ms;               /* loop time */
	uint16_t cluster_port, own_port; /* 0: HTTPS is not available there */
	Pxe__HttpsFault fault;
};

static void look(struct daemon_https *https);

static const struct model *model_of(const struct daemon_https *https)
{
	return replica_model(https->config.replica);
}

/* For callbacks. False: it is closed, and may be freed now. */
static bool stays_open(struct daemon_https *https)
{
	if (https->is_open)
		return true;
	if (!https->has_timer && !https->is_working && !https->is_proposing) {
		explicit_bzero(https, sizeof *https);
		free(https);
	}
	return false;
}

static void start_job(struct daemon_https *https, uv_work_cb run, uv_after_work_cb on_done)
{
	https->job.work.data = https;
	https->is_working = uv_queue_work(https->config.loop, &https->job.work, run, on_done) == 0;
}

/* ---- the authority */

static void on_stored(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon_https *https = ctx;

	https->is_proposing = false;
	if (stays_open(https) && outcome == REPLICA_APPLIED &&
		result->verdict == PXE__VERDICT__VERDICT_OK)
		events_printf(https->config.events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0,
			"created the machine authority for HTTPS; to enroll it in firmware: pxectl cluster ca --machines");
}

/* It never replaces one that an operator has set meanwhile. */
static void store_authority(struct daemon_https *https, const struct cert_machines *authority)
{
	const Pxe__Secret *old = model_secret(model_of(https), CERT_MACHINES_SECRET);
	Pxe__Command *command;

	if ((old != NULL && !vault_is_lost(https->config.vault, CERT_MACHINES_SECRET)) ||
		vault_seal(https->config.vault, CERT_MACHINES_SECRET, authority->data,
			authority->bytes, &command) != 0)
		return;
	command->secret_put->only_new = old == NULL;
	command->secret_put->only_generation = old != NULL ? old->generation : 0;
	https->is_proposing = replica_propose(https->config.replica, command, 0, on_stored,
				      https) == REPLICA_APPLIED;
	pxe__command__free_unpacked(command, NULL);
}

static void run_create(uv_work_t *work)
{
	struct job *job = &((struct daemon_https *)work->data)->job;

	job->result = cert_machines_create(job->name, job->now_s, &job->authority);
}

static void on_created(uv_work_t *work, int status)
{
	struct daemon_https *https = work->data;

	https->is_working = false;
	if (!stays_open(https))
		return;
	if (status == 0 && https->job.result == 0)
		store_authority(https, &https->job.authority);
	explicit_bzero(&https->job.authority, sizeof https->job.authority);
}

/* After a restore also while HTTPS is off: unlike other secrets, no operator has a copy. */
static void create_authority_if_due(struct daemon_https *https, bool is_on)
{
	const struct model *model = model_of(https);
	bool exists = model_secret(model, CERT_MACHINES_SECRET) != NULL;
	struct replica_view view;

	if (https->is_working || https->is_proposing ||
		!(exists ? vault_is_lost(https->config.vault, CERT_MACHINES_SECRET) : is_on))
		return;
	replica_get_view(https->config.replica, &view);
	if (!view.is_leader || !view.has_quorum)
		return;
	snprintf(https->job.name, sizeof https->job.name, "%s", model_settings(model)->cluster);
	https->job.now_s = replica_real_ms(https->config.replica) / 1000;
	start_job(https, run_create, on_created);
}

static int open_authority(const struct daemon_https *https, struct cert_machines *ret_authority)
{
	return vault_open(https->config.vault, CERT_MACHINES_SECRET, ret_authority->data,
		&ret_authority->bytes);
}

static void read_authority(struct daemon_https *https)
{
	uint64_t serial = vault_serial(https->config.vault);
	struct cert_machines authority;

	if (https->has_authority && serial == https->vault_serial)
		return;
	https->vault_serial = serial;
	https->has_authority = open_authority(https, &authority) == 0 &&
			       cert_machines_get_public(&authority, &https->authority) == 0;
	explicit_bzero(&authority, sizeof authority);
}

/* ---- the node's certificate */

static void run_issue(uv_work_t *work)
{
	struct job *job = &((struct daemon_https *)work->data)->job;

	job->result = job->key[0] == '\0' ? cert_machines_create_key(job->key) : 0;
	if (job->result == 0)
		job->result = cert_machines_issue(
			&job->authority, job->key, job->name, &job->subject.names, job->chain);
	explicit_bzero(&job->authority, sizeof job->authority);
}

static void on_issued(uv_work_t *work, int status)
{
	struct daemon_https *https = work->data;
	const struct job *job = &https->job;
	int err = job->result;

	https->is_working = false;
	if (!stays_open(https) || status != 0)
		return;
	if (err == 0)
		err = http_server_certify(https->config.http, job->chain, job->key);
	if (err != 0)
		log_error(
			"HTTPS: cannot set up this node's certificate: %s; check the system's GnuTLS policy, or replace the authority: pxectl cluster ca --machines --new",
			strerror(-err));
	https->subject = job->subject;
	https->cert = err == 0 ? CERT_VALID : CERT_FAILED;
	https->retry_ms = uv_now(https->config.loop) + RETRY_MS;
	look(https);
}

static void renew_if_due(struct daemon_https *https)
{
	const Pxe__Member *self = model_member(model_of(https), https->config.self);
	bool retries = https->cert == CERT_FAILED && uv_now(https->config.loop) >= https->retry_ms;
	struct job *job = &https->job;

	if (https->is_working || self == NULL)
		return;
	memcpy(job->subject.authority_sha256, https->authority.sha256, 32);
	cert_cluster_addresses(model_settings(model_of(https)), self, &job->subject.names);
	if ((!retries && memcmp(&job->subject, &https->subject, sizeof job->subject) == 0) ||
		open_authority(https, &job->authority) != 0)
		return;
	snprintf(job->name, sizeof job->name, "%s", self->name);
	start_job(https, run_issue, on_issued);
}

/* ---- the port */

/* port 0: HTTPS is off, or there is no usable authority. */
static void listen_on(struct daemon_https *https, uint16_t port)
{
	bool was_failing = https->fault == PXE__HTTPS_FAULT__HTTPS_FAULT_PORT;
	uint16_t wanted = https->cert == CERT_VALID ? port : 0, before = https->own_port;
	char error[300];
	/* Explaining an error searches /proc, so only the first one is explained. */
	int err = http_server_set_tls(
		https->config.http, wanted, was_failing ? NULL : error, sizeof error);

	https->own_port = err == 0 ? wanted : 0;
	if (err != 0)
		https->fault = PXE__HTTPS_FAULT__HTTPS_FAULT_PORT;
	else if (port != 0 && https->cert == CERT_FAILED)
		https->fault = PXE__HTTPS_FAULT__HTTPS_FAULT_CERTIFICATE;
	else
		https->fault = PXE__HTTPS_FAULT__HTTPS_FAULT_NONE;
	if (err != 0 && !was_failing)
		log_warn("%s; retrying every second", error);
	if (https->own_port != before && https->own_port != 0)
		log_info("HTTPS: serving on port %u", https->own_port);
	else if (https->own_port != before)
		log_info("HTTPS: stopped listening on port %u", before);
}

static void look(struct daemon_https *https)
{
	const Pxe__Settings *settings = model_settings(model_of(https));
	uint16_t port = https_port_of(settings);
	uint64_t now_s = replica_real_ms(https->config.replica) / 1000;
	uint16_t cluster_port = https->cluster_port, own_port = https->own_port;
	uint64_t serial = https->vault_serial;

	if (settings == NULL)
		return;
	create_authority_if_due(https, port != 0);
	if (port != 0)
		read_authority(https);
	/* Clients reject an expired authority, so machines are sent to HTTP instead. */
	if (!https->has_authority || now_s >= https->authority.expires_s)
		port = 0;
	https->cluster_port = port;
	if (https->config.http != NULL) {
		if (port != 0)
			renew_if_due(https);
		listen_on(https, port);
	}
	if (https->cluster_port != cluster_port || https->own_port != own_port ||
		(port != 0 && https->vault_serial != serial))
		https->config.on_change(https->config.ctx);
}

static void on_timer(uv_timer_t *timer)
{
	timer_grid_align(timer, on_timer);
	look(timer->data);
}

/* ---- the outside */

struct daemon_https *daemon_https_open(const struct daemon_https_config *config)
{
	struct daemon_https *https = mem_calloc(1, sizeof *https);

	https->config = *config;
	https->is_open = https->has_timer = true;
	uv_timer_init(config->loop, &https->timer);
	https->timer.data = https;
	uv_timer_start(&https->timer, on_timer, 0, LOOK_MS);
	return https;
}

void daemon_https_on_record(struct daemon_https *https, const uint8_t *key, size_t key_bytes)
{
	if (https != NULL && (key_bytes == 0 || key[0] == RECORD_SETTINGS ||
				     key[0] == RECORD_SECRET || key[0] == RECORD_MEMBER))
		uv_timer_start(&https->timer, on_timer, 0, LOOK_MS);
}

void daemon_https_fill_status(const struct daemon_https *https, Pxe__PeerStatus *status)
{
	if (https == NULL)
		return;
	status->https_port = https->own_port;
	status->https_fault = https->fault;
}

void daemon_https_get_tls(
	const struct daemon_https *https, const struct replica_view *view, struct boot_tls *ret_tls)
{
	*ret_tls = (struct boot_tls){.port = https != NULL ? https->cluster_port : 0};
	if (https == NULL || ret_tls->port == 0)
		return;
	memcpy(ret_tls->authority_sha256, https->authority.sha256, 32);
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		uint32_t port =
			member->id == view->self ? https->own_port : member->status.https_port;

		if (member->live && port == ret_tls->port)
			ret_tls->ready[ret_tls->ready_count++] = member->id;
	}
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct daemon_https *https = handle->data;

	https->has_timer = false;
	(void)stays_open(https);
}

void daemon_https_close(struct daemon_https *https)
{
	https->is_open = false;
	uv_close((uv_handle_t *)&https->timer, on_timer_closed);
}
