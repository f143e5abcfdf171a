/* Files, and lists of files, that are published and not on this node. */
#include "node/files/content/cache/content_cache.h"

#include "node/boot/boot_url.h"
#include "node/files/content/content_impl.h"
#include "node/files/images/fetch/plan.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lookup/lookup_interface.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* ---- the nodes that can serve files, as the loop last reported them */

void content_source_set_nodes(struct content_source *source, const struct content_nodes *nodes)
{
	assert(source != NULL && nodes->live_count <= MODEL_MEMBERS_MAX);
	pthread_mutex_lock(&source->nodes_lock);
	source->nodes = *nodes;
	source->nodes_told = true;
	pthread_mutex_unlock(&source->nodes_lock);
}

bool content_source_get_nodes(struct content_source *source, struct content_nodes *ret_nodes)
{
	bool told;

	pthread_mutex_lock(&source->nodes_lock);
	told = source->nodes_told;
	*ret_nodes = source->nodes;
	pthread_mutex_unlock(&source->nodes_lock);
	return told;
}

bool content_node_is_live(const struct content_nodes *nodes, uint64_t id, const char *interface)
{
	uint32_t absent = 0;

	for (size_t i = 0; interface[0] != '\0' && i < MSG_INTERFACES_MAX; i++)
		if (strcmp(nodes->interfaces[i].name, interface) == 0)
			absent = nodes->interfaces[i].absent;
	for (size_t i = 0; i < nodes->live_count; i++)
		if (nodes->live[i] == id)
			return (absent >> i & 1) == 0;
	return false;
}

/* ---- who has it */

struct holders {
	size_t count; /* members that hold the version, but for this one */
	/* One that lives, another one for each client, so that a rack spreads its load; "": none. */
	char base_url[BOOT_URL_BASE_BYTES];
};

static size_t peers_of(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, struct plan_peer peers[MODEL_MEMBERS_MAX])
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(state->model, members, MODEL_MEMBERS_MAX);
	struct content_nodes nodes;
	bool told = content_source_get_nodes(source, &nodes);

	for (size_t i = 0; i < count; i++) {
		const Pxe__Member *member = members[i];
		peers[i] = (struct plan_peer){
			.id = member->id,
			.ip = msg_ip_get(member->serve_ip),
			.port = (uint16_t)member->http_port,
			.live = !told || content_node_is_live(&nodes, member->id, ""),
			.full = msg_member_serves(member),
		};
		for (size_t k = 0; version != NULL && k < version->n_holders; k++)
			peers[i].holds = peers[i].holds || version->holders[k] == member->id;
	}
	return count;
}

/* A client that came by HTTPS is never redirected to HTTP: ret_url stays as it is then. */
static void base_url_of(struct content_source *source, const struct plan_peer *peer, ipaddr ip,
	bool by_https, char ret_url[BOOT_URL_BASE_BYTES])
{
	struct content_nodes nodes;

	if (!by_https)
		url_base("http", ip, peer->port, ret_url);
	else if (content_source_get_nodes(source, &nodes) &&
		 boot_tls_is_ready(&nodes.tls, peer->id))
		url_base("https", ip, nodes.tls.port, ret_url);
}

/* Fills in the sources of ret_want, whose hash is known. `version` and `want` may be NULL. */
static void find_members(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, const struct content_want *want,
	struct relay_want *ret_want, struct holders *ret_holders)
{
	struct plan_peer peers[MODEL_MEMBERS_MAX];
	size_t count = peers_of(source, state, version, peers);
	uint64_t self = source->config.self;
	ipaddr client_ip = want != NULL ? want->client_ip : 0;
	const char *interface = model_interface_of(state->model, want != NULL ? want->local_ip : 0);
	struct content_nodes nodes;
	bool told = content_source_get_nodes(source, &nodes);

	ret_want->base_url_count = plan_sources(
		peers, count, self, ret_want->sha256, ret_want->base_urls, RELAY_SOURCES_MAX);
	*ret_holders = (struct holders){.count = 0};
	for (size_t i = 0; i < count; i++) {
		const struct plan_peer *peer = &peers[(i + ip_hash(client_ip)) % count];
		if (!peer->holds || !peer->full || peer->id == self)
			continue;
		ret_holders->count++;
		ipaddr ip = msg_member_ip_on(
			model_member(state->model, peer->id), interface, ip_is6(client_ip));
		if ((!told || content_node_is_live(&nodes, peer->id, interface)) && ip != 0 &&
			ret_holders->base_url[0] == '\0')
			base_url_of(source, peer, ip, want != NULL && want->by_https,
				ret_holders->base_url);
	}
}

size_t content_find_sources(struct content_source *source, struct relay_want *ret_want)
{
	struct plan_peer peers[MODEL_MEMBERS_MAX];
	struct content_kv state;
	uint64_t self = source->config.self;
	size_t live_count = 0;

	ret_want->base_url_count = 0;
	if (content_kv_init(&state, source->config.kv, source->settings, source->records) != 0)
		return 0;
	size_t count = peers_of(source, &state, NULL, peers);
	content_kv_fini(&state);
	ret_want->base_url_count = plan_sources(
		peers, count, self, ret_want->sha256, ret_want->base_urls, RELAY_SOURCES_MAX);
	for (size_t i = 0; i < count; i++)
		live_count += peers[i].live && peers[i].full && peers[i].id != self;
	return live_count < ret_want->base_url_count ? live_count : ret_want->base_url_count;
}

/* ---- files */

static int redirect(const char *base, const struct content_want *want, struct content_file *file)
{
	const char *name = basename(want->file);
	char digits[65];
	int bytes;

	text_hex_format(file->sha256, 32, digits, sizeof digits);
	if (name[strspn(name,
		    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._")] != '\0')
		name = "file";
	bytes = snprintf(
		file->redirect_url, sizeof file->redirect_url, "%s/blob/%s/%s", base, digits, name);
	if (base[0] == '\0' || bytes < 0 || (size_t)bytes >= sizeof file->redirect_url)
		return -EIO;
	file->location = CONTENT_AT_OTHER_NODE;
	return 0;
}

int content_open_elsewhere(struct content_source *source, struct content_kv *state,
	const struct content_want *want, struct content_file *file)
{
	const Pxe__ImageVersion *version = content_kv_version(state, want->image, file->digest);
	struct relay_want blob = {.bytes = file->bytes};
	struct holders holders;

	memcpy(blob.sha256, file->sha256, 32);
	find_members(source, state, version, want, &blob, &holders);
	if (holders.count == 0)
		return -EIO;
	if (source->config.relays != NULL && !file->damaged)
		file->relay = relay_open(source->config.relays, &blob);
	if (file->relay != NULL) {
		file->location = CONTENT_AT_RELAY;
		return 0;
	}
	return redirect(holders.base_url, want, file);
}

/* Any other member may have it: those that lack it say so. Not for nodes that fetch: they would go
 * round in circles. */
int content_open_blob_elsewhere(struct content_source *source, struct content_kv *state,
	uint64_t bytes, struct content_file *file)
{
	struct relay_want blob = {.bytes = bytes};
	struct holders holders;

	if (bytes == 0 || source->config.relays == NULL)
		return -ENOENT;
	memcpy(blob.sha256, file->sha256, 32);
	find_members(source, state, NULL, NULL, &blob, &holders);
	if (blob.base_url_count > 0)
		file->relay = relay_open(source->config.relays, &blob);
	if (file->relay == NULL)
		return -EIO;
	file->location = CONTENT_AT_RELAY;
	file->bytes = bytes;
	return 0;
}

/* ---- lists of files */

int content_fetch_list(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, struct relay **ret_relay)
{
	struct relay_want blob = {.bytes = version->list_bytes};
	struct relay *relay = NULL;
	struct holders holders;
	int result = content_cache_add_list(source->cache, source->config.blobs, version);

	if (result != -ENOENT)
		return result == 0 ? 0 : -EIO;
	memcpy(blob.sha256, version->digest.data, 32);
	find_members(source, state, version, NULL, &blob, &holders);
	if (holders.count > 0 && source->config.relays != NULL)
		relay = relay_open(source->config.relays, &blob);
	if (relay == NULL)
		return -EIO;
	content_cache_await_list(source->cache, version->digest.data, relay);
	*ret_relay = relay;
	return -EINPROGRESS;
}

/* A member that lives knows the files of the version. */
static int send_elsewhere(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, const struct content_want *want,
	struct content_file *file)
{
	struct relay_want blob = {.bytes = 0};
	struct holders holders;
	char digits[65];
	struct strbuf url = strbuf_over(file->redirect_url, sizeof file->redirect_url);

	find_members(source, state, version, want, &blob, &holders);
	if (holders.base_url[0] == '\0')
		return -EIO;
	strbuf_printf(&url, "%s/%s@%s/", holders.base_url, want->image,
		text_hex_format(version->digest.data, 32, digits, sizeof digits));
	url_add_encoded(&url, want->file, "/");
	if (url.overflowed)
		return -EIO;
	file->location = CONTENT_AT_OTHER_NODE;
	return 0;
}

int content_know_list(struct content_source *source, struct content_kv *state,
	const Pxe__ImageVersion *version, const struct content_want *want,
	struct content_file *file)
{
	int result = content_fetch_list(source, state, version, &file->relay);

	if (result == 0)
		return 0;
	if (result == -EINPROGRESS && !want->list_awaited) {
		file->location = CONTENT_AT_UNKNOWN;
		return 0;
	}
	relay_close(file->relay);
	file->relay = NULL;
	return send_elsewhere(source, state, version, want, file);
}
