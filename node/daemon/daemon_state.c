#include "node/daemon/daemon_impl.h"
#include "node/failover/clone/clone_watch.h"
#include "node/log/log.h"
#include "proto/base/strbuf.h"
#include "store/model/state/record.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

static void on_durable(void *ctx, uint64_t ticket)
{
	struct daemon *daemon = ctx;

	if (daemon->replica != NULL)
		replica_on_durable(daemon->replica, ticket);
}

/* The disk failed under the writer thread: nothing may be acknowledged any more, so the process
 * ends at once and the service manager starts it again from what is durable. */
static void on_fatal(void *ctx, const char *text)
{
	daemon_end(ctx, text,
		"stopping immediately; all acknowledged changes are stored on a majority of the "
		"nodes");
}

static void on_damage(void *ctx, const char *text)
{
	struct daemon *daemon = ctx;

	atomic_store(&daemon->is_damaged, true);
	daemon_end(daemon, text, "stopping immediately");
}

/* As above: what was applied is on its way to the disk, and comes again when it was not. */
static void on_unfit(void *ctx, const char *text)
{
	daemon_end(ctx, text, "stopping; after the upgrade this node resumes where it stopped");
}

static void on_level(void *ctx, uint32_t level)
{
	struct daemon *daemon = ctx;

	if (daemon->replica != NULL && model_settings(replica_model(daemon->replica)) != NULL)
		daemon_backup_before_level(
			&daemon->loop, daemon->replica, daemon->conf.data_dir, level);
}

static void on_record(void *ctx, const uint8_t *key, size_t key_bytes)
{
	struct daemon *daemon = ctx;

	if (daemon->vault != NULL)
		vault_on_record(daemon->vault, key, key_bytes);
	if (daemon->dhcp != NULL && key_bytes > 0 && key[0] == RECORD_PROFILE)
		daemon_vault_tick_soon(daemon);
	if (daemon->machines != NULL)
		machines_on_record(daemon->machines);
	if (daemon->puller != NULL)
		image_puller_on_record(daemon->puller, key, key_bytes);
	if (daemon->admin != NULL)
		admin_on_record(daemon->admin, key, key_bytes);
	if (daemon->api != NULL)
		api_on_record(daemon->api, key, key_bytes);
	daemon_network_on_record(daemon, key, key_bytes);
	daemon_https_on_record(daemon->https, key, key_bytes);
	if (daemon->dns != NULL)
		dns_service_on_record(daemon->dns, key, key_bytes);
	if (daemon->dns_hosts != NULL)
		dns_hosts_on_record(daemon->dns_hosts, key, key_bytes);
	/* One that drains says at once whether answers from its service addresses are on their way.
	 */
	if (daemon->dhcp != NULL && (key_bytes == 0 || key[0] == RECORD_MEMBER))
		daemon_status_send(daemon);
}

static void on_transfers(void *ctx, uint64_t from, const Pxe__Transfers *transfers)
{
	struct daemon *daemon = ctx;

	daemon_transfers_on_transfers(daemon->transfers, from, transfers);
}

static void on_hooks(void *ctx, uint64_t from, const Pxe__Hooks *hooks)
{
	struct daemon *daemon = ctx;

	if (daemon->hooks != NULL)
		hook_service_on_told(daemon->hooks, from, hooks);
}

static void on_word(void *ctx)
{
	struct daemon *daemon = ctx;

	if (daemon->dhcp != NULL)
		dhcp_service_on_word(dhcp_server_service(daemon->dhcp));
	if (daemon->admin != NULL)
		admin_on_word(daemon->admin);
}

static void on_journal(void *ctx, uint64_t number)
{
	struct daemon *daemon = ctx;

	if (daemon->dhcp != NULL)
		dhcp_service_on_journal(dhcp_server_service(daemon->dhcp), number);
	if (daemon->machines != NULL)
		machines_on_journal(daemon->machines, number);
}

static void on_connections(void *ctx, uint64_t from, const Pxe__Connections *connections)
{
	struct daemon *daemon = ctx;

	if (daemon->tickle != NULL)
		address_tickle_on_connections(daemon->tickle, from, connections);
}

static void on_continuations(void *ctx, uint64_t from, const Pxe__Continuations *message)
{
	struct daemon *daemon = ctx;

	if (daemon->takeover != NULL)
		takeover_on_message(daemon->takeover, from, message);
}

static int load_keys(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES + 32];
	int rc;

	snprintf(path, sizeof path, "%s/node.key", daemon->conf.keys_dir);
	rc = keyfile_load_secret(path, &daemon->node_key, ret_error, error_bytes);
	if (rc < 0)
		return rc;
	snprintf(path, sizeof path, "%s/api.key", daemon->conf.keys_dir);
	return keyfile_load_secret(path, &daemon->api_key, ret_error, error_bytes);
}

/* How a node that has lost its state comes back. The size of its cluster was in that state, so the
 * text covers every size. The configuration must go too, because it makes the host a node. */
static void make_remedy(struct daemon *daemon)
{
	const char *name = daemon->conf.name;

	snprintf(daemon->remedy, sizeof daemon->remedy,
		"stop pxecluster on %s, and move %s and %s away. If it was the only serving node, "
		"run 'pxectl backup restore'. Otherwise, on another node run 'pxectl node "
		"remove %s --force' (if 3 or more nodes have no quorum: 'pxectl cluster recover') and 'pxectl "
		"cluster token create', then on %s 'pxectl cluster join TOKEN'",
		name, daemon->directory, daemon->conf.data_dir, name, name);
}

static int open_database(struct daemon *daemon, bool rescues, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES + 32], socket_path[NODE_CONF_PATH_BYTES];
	struct kv_config config = {.loop = &daemon->loop,
		.directory = path,
		.remedy = daemon->remedy,
		.rescues = rescues,
		.ctx = daemon,
		.on_durable = on_durable,
		.on_fatal = on_fatal,
		.on_damage = on_damage};

	snprintf(path, sizeof path, "%s/state.mdb", daemon->conf.data_dir);
	snprintf(socket_path, sizeof socket_path, "%s", daemon->conf.socket_path);
	config.run_directory = dirname(socket_path);
	return kv_open(&config, &daemon->kv, ret_error, error_bytes);
}

/* A damaged database is replaced by an empty one if other nodes can fill it [P12]. */
static int replace_database(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	char damage[NODE_CONF_ERROR_BYTES];

	snprintf(damage, sizeof damage, "%s", ret_error);
	const int rc = open_database(daemon, true, ret_error, error_bytes);

	if (rc == -ENOENT) {
		struct strbuf text = strbuf_over(ret_error, error_bytes);

		strbuf_add(&text, damage);
		daemon_damage_name_backup(daemon, &text);
		return -EBADMSG;
	}
	log_error("%s", damage);
	if (rc == 0)
		log_warn("starting with an empty database; the damaged one is kept as "
			 "%s/state.mdb/data.mdb" KV_DAMAGED_SUFFIX,
			daemon->conf.data_dir);
	return rc;
}

static int open_blobs(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES + 32];

	snprintf(path, sizeof path, "%s/blobs", daemon->conf.data_dir);
	return blob_store_open(path, &daemon->blobs, ret_error, error_bytes);
}

static int open_replica(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct replica_config config = {.loop = &daemon->loop,
		.kv = daemon->kv,
		.self = daemon->conf.id,
		.address = daemon->conf.peer_address,
		.secret_key = daemon->node_key.secret_key,
		.ctx = daemon,
		.on_record = on_record,
		.on_view = daemon_news_on_view,
		.on_events = daemon_events_on_batch,
		.on_connections = on_connections,
		.on_continuations = on_continuations,
		.on_readers = daemon_readers_on_told,
		.on_hooks = on_hooks,
		.on_transfers = on_transfers,
		.on_journal = on_journal,
		.on_word = on_word,
		.on_level = on_level,
		.on_unfit = on_unfit,
		.on_alarm = daemon_news_on_alarm};
	struct replica_bootstrap bootstrap = {.settings = daemon->start.kind == NODE_START_BOOTSTRAP
								  ? daemon->start.settings
								  : NULL,
		.self = daemon->start.self,
		.seed = daemon->start.members,
		.seed_count = daemon->start.member_count,
		.epoch = daemon->start.settings != NULL ? daemon->start.settings->epoch : 0};
	const struct replica_bootstrap *first =
		daemon->start.kind == NODE_START_NONE ? NULL : &bootstrap;
	int rc = replica_open(&config, first, &daemon->replica, ret_error, error_bytes);

	if (rc == -EBADMSG) {
		char what[256];

		snprintf(what, sizeof what, "%s", ret_error);
		kv_damage_text(daemon->kv, "cannot use", what, ret_error, error_bytes);
	}
	if (rc == -ENOENT) {
		struct strbuf text = strbuf_over(ret_error, error_bytes);

		strbuf_printf(&text,
			"%s contains no state of cluster node '%s'. If its disk is not mounted, "
			"mount it and start pxecluster. If the disk was lost or wiped, %s (pxed "
			"never creates a new cluster automatically)",
			daemon->conf.data_dir, daemon->conf.name, daemon->remedy);
		daemon_damage_name_backup(daemon, &text);
	}
	return rc;
}

static int open_state(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	make_remedy(daemon);
	int rc = open_database(daemon, false, ret_error, error_bytes);

	if (rc == 0)
		rc = open_replica(daemon, ret_error, error_bytes);
	if (rc != -EBADMSG)
		return rc;
	if (daemon->kv != NULL)
		kv_close(daemon->kv);
	daemon->kv = NULL;
	rc = replace_database(daemon, ret_error, error_bytes);
	return rc != 0 ? rc : open_replica(daemon, ret_error, error_bytes);
}

static int open_peers(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	struct transport_config config = {.loop = &daemon->loop,
		.zmq_context = daemon->zmq_context,
		.zap = daemon->zap,
		.self = daemon->conf.id,
		.bind_address = daemon->conf.peer_address,
		.epoch = replica_epoch(daemon->replica),
		.ctx = daemon->replica,
		.on_message = replica_on_message,
		.on_other_epoch = replica_on_other_epoch};
	int rc;

	memcpy(config.cluster_id, daemon->conf.cluster_id, sizeof config.cluster_id);
	memcpy(config.public_key, daemon->node_key.public_key, sizeof config.public_key);
	memcpy(config.secret_key, daemon->node_key.secret_key, sizeof config.secret_key);
	rc = transport_open(&config, &daemon->transport, ret_error, error_bytes);
	explicit_bzero(config.secret_key, sizeof config.secret_key);
	if (rc == 0)
		replica_connect(daemon->replica, daemon->transport);
	return rc;
}

int daemon_state_open(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	int rc = load_keys(daemon, ret_error, error_bytes);

	if (rc == 0)
		rc = open_state(daemon, ret_error, error_bytes);
	if (rc == 0)
		rc = open_blobs(daemon, ret_error, error_bytes);
	if (rc != 0)
		return rc;
	daemon_vault_open(daemon);
	rc = zap_open(&daemon->loop, daemon->zmq_context, &daemon->zap);
	if (rc < 0)
		return error_set(rc, ret_error, error_bytes,
			"cannot set up ZeroMQ authentication: %s", strerror(-rc));
	rc = clone_watch_open(&daemon->loop, daemon->replica, &daemon->conf,
		daemon->node_key.secret_key, &daemon->clones);
	if (rc < 0)
		return error_set(rc, ret_error, error_bytes, "cannot watch interface %s: %s",
			daemon->conf.interface, strerror(-rc));
	return open_peers(daemon, ret_error, error_bytes);
}

void daemon_state_close(struct daemon *daemon)
{
	clone_watch_close(daemon->clones);
	daemon->clones = NULL;
	if (daemon->replica != NULL) {
		replica_close(daemon->replica);
		daemon->replica = NULL;
	}
	if (daemon->transport != NULL)
		transport_close(daemon->transport);
	if (daemon->zap != NULL)
		zap_close(daemon->zap);
	if (daemon->kv != NULL)
		kv_close(daemon->kv);
	blob_store_close(daemon->blobs);
	vault_free(daemon->vault);
	daemon->vault = NULL;
	keyfile_wipe(&daemon->node_key);
	keyfile_wipe(&daemon->api_key);
}
