#include "node/daemon/daemon_offline.h"

#include "node/boot/check/boot_survey.h"
#include "node/files/content/cache/content_inspector.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/backup.h"
#include "proto/cred/node_conf.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_settings.h"
#include "store/kv/kv.h"
#include "store/migrate/migrate.h"
#include "store/model/state/record.h"
#include "store/model/state_level.h"
#include "store/replica/replica.h"
#include "store/replica/replica_offline.h"

#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#define OFFLINE_CHUNK_BYTES (256u << 10)
#define OFFLINE_MCLT_S      600u /* where the settings say nothing */

uint32_t daemon_offline_unknown_s(
	uint32_t longest_lease_s, uint32_t mclt_s, uint64_t known_ms, uint64_t now_ms)
{
	uint64_t all_s = (uint64_t)longest_lease_s + mclt_s;
	uint64_t passed_s = now_ms > known_ms ? (now_ms - known_ms) / 1000 : 0;
	uint64_t left_s = passed_s < all_s ? all_s - passed_s : 0;

	left_s = left_s < mclt_s ? mclt_s : left_s;
	return left_s > UINT32_MAX ? UINT32_MAX : (uint32_t)left_s;
}

/* ---- the longest lease that any scope allows */

struct longest {
	uint32_t lease_s, mclt_s;
};

/* Returns 0 if the message has no such field. */
static uint32_t seconds_in(const ProtobufCMessage *message, const char *name)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
	uint32_t seconds = 0;

	if (field != NULL)
		memcpy(&seconds, (const char *)message + field->offset, sizeof seconds);
	return seconds;
}

static void raise_to(uint32_t *seconds, uint32_t value)
{
	*seconds = value > *seconds ? value : *seconds;
}

static void look_at_record(struct longest *longest, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t bytes)
{
	static const uint8_t scopes[] = {
		RECORD_SETTINGS, RECORD_SUBNET, RECORD_POOL, RECORD_GROUP, RECORD_HOST};

	if (key_bytes == 0 || memchr(scopes, key[0], sizeof scopes) == NULL)
		return;
	ProtobufCMessage *scope =
		protobuf_c_message_unpack(record_type_of(key[0]).descriptor, NULL, bytes, value);

	if (scope == NULL)
		return;
	raise_to(&longest->lease_s, seconds_in(scope, "lease_s"));
	raise_to(&longest->lease_s, seconds_in(scope, "lease_max_s"));
	raise_to(&longest->mclt_s, seconds_in(scope, "mclt_s"));
	protobuf_c_message_free_unpacked(scope, NULL);
}

/* ---- this node's disk */

struct offline {
	struct node_conf conf;
	uv_loop_t loop;
	struct kv *kv;
	struct longest longest;
	struct replica_offline_info info;
	char *address[MODEL_MEMBERS_MAX]; /* of info.member, heap */
};

static void on_durable(void *ctx, uint64_t ticket)
{
	(void)ctx;
	(void)ticket;
}

static void on_fatal(void *ctx, const char *text)
{
	(void)ctx;
	fprintf(stderr, "pxed: %s\n", text);
	_exit(EXIT_FAILURE);
}

int daemon_offline_owner(const char *directory, char *ret_error, size_t error_bytes)
{
	struct stat info;

	if (geteuid() != 0 || stat(directory, &info) != 0 || info.st_uid == 0)
		return 0;
	if (setgroups(0, NULL) != 0 || setgid(info.st_gid) != 0 || setuid(info.st_uid) != 0)
		return error_set(-errno, ret_error, error_bytes,
			"cannot switch to the user that owns %s: %s", directory, strerror(errno));
	return 0;
}

static int open_disk(struct offline *offline, char *ret_error, size_t error_bytes)
{
	char path[NODE_CONF_PATH_BYTES + 16];
	struct kv_config config = {.loop = &offline->loop,
		.directory = path,
		.on_durable = on_durable,
		.on_fatal = on_fatal};
	int result = daemon_offline_owner(offline->conf.data_dir, ret_error, error_bytes);

	if (result != 0)
		return result;
	snprintf(path, sizeof path, "%s/state.mdb", offline->conf.data_dir);
	uv_loop_init(&offline->loop);
	result = kv_open(&config, &offline->kv, ret_error, error_bytes);
	if (result != 0)
		uv_loop_close(&offline->loop);
	return result;
}

static void close_disk(struct offline *offline)
{
	kv_close(offline->kv);
	offline->kv = NULL;
	uv_run(&offline->loop, UV_RUN_DEFAULT);
	uv_loop_close(&offline->loop);
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++)
		free(offline->address[i]);
}

static bool look_at_stored(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct offline *offline = ctx;
	Pxe__Member *member;

	look_at_record(&offline->longest, key, key_bytes, value, value_bytes);
	if (key_bytes == 0 || key[0] != RECORD_MEMBER)
		return true;
	member = pxe__member__unpack(NULL, value_bytes, value);
	for (unsigned i = 0; member != NULL && i < offline->info.member_count; i++)
		if (offline->info.member[i].id == member->id && offline->address[i] == NULL)
			offline->address[i] = mem_strdup(member->peer_address);
	pxe__member__free_unpacked(member, NULL);
	return true;
}

/* Member records' addresses and the longest lease, beside what the replica tells. */
static int read_info(struct offline *offline, char *ret_error, size_t error_bytes)
{
	int result = replica_offline_info(offline->kv, &offline->info, ret_error, error_bytes);

	if (result != 0)
		return result;
	kv_state_each(offline->kv, look_at_stored, offline);
	if (offline->longest.mclt_s == 0)
		offline->longest.mclt_s = OFFLINE_MCLT_S;
	return 0;
}

/* A clock that is ahead would end leases early, so one that is not synchronised gives 0. */
static uint64_t trusted_wall_ms(void)
{
	const struct replica_env *env = replica_env_system();

	return env->wall_synchronised(env->ctx) ? clock_wall_ms() : 0;
}

static uint32_t unknown_s(const struct offline *offline, uint64_t known_ms, uint64_t wall_ms)
{
	return daemon_offline_unknown_s(
		offline->longest.lease_s, offline->longest.mclt_s, known_ms, wall_ms);
}

static void print_info(const struct offline *offline, uint32_t unknown, FILE *out)
{
	const struct replica_offline_info *info = &offline->info;

	fprintf(out,
		"cluster %s\nnode %s\nself %" PRIu64 "\nepoch %" PRIu64 "\napplied %" PRIu64
		"\nlast %" PRIu64 "\nstamp_ms %" PRIu64 "\nleases %zu\nunknown_s %" PRIu32 "\n",
		info->cluster, info->name[0] != '\0' ? info->name : offline->conf.name, info->self,
		info->epoch, info->applied, info->last, info->stamp_ms, info->lease_count, unknown);
	for (unsigned i = 0; i < info->member_count; i++) {
		const struct replica_offline_member *member = &info->member[i];
		fprintf(out, "member %" PRIu64 " %s %s %s\n", member->id, member->name,
			member->witness ? "witness"
			: member->voter ? "voter"
					: "standby",
			offline->address[i] != NULL && offline->address[i][0] != '\0'
				? offline->address[i]
				: "-");
	}
}

/* ---- info and recover */

static int open_node(
	const char *directory, struct offline *offline, char *ret_error, size_t error_bytes)
{
	int result;

	memset(offline, 0, sizeof *offline);
	result = node_conf_load(directory, &offline->conf, ret_error, error_bytes);
	return result != 0 ? result : open_disk(offline, ret_error, error_bytes);
}

int daemon_offline_info(
	const char *directory, bool recover, FILE *out, char *ret_error, size_t error_bytes)
{
	struct offline offline;
	int result = open_node(directory, &offline, ret_error, error_bytes);

	if (result != 0)
		return result;
	result = read_info(&offline, ret_error, error_bytes);
	uint64_t wall_ms = trusted_wall_ms();
	const bool lossless = offline.info.lossless;
	uint32_t unknown = lossless ? 0 : unknown_s(&offline, offline.info.stamp_ms, wall_ms);

	if (result == 0 && recover)
		result = replica_offline_recover(
			offline.kv, replica_env_system(), wall_ms, unknown, ret_error, error_bytes);
	if (result == 0 && recover)
		result = replica_offline_info(offline.kv, &offline.info, ret_error, error_bytes);
	if (result == 0) {
		print_info(&offline, unknown, out);
		fprintf(out, "lossless %d\n", lossless);
		fprintf(out, "rolled_back %d\n", offline.info.rolled_back);
	}
	close_disk(&offline);
	return result;
}

/* ---- restore */

struct restoring {
	struct longest longest;
	const Pxe__Settings *settings;    /* take the place of the backup's */
	const Pxe__VaultCopy *vault_copy; /* is added to the backup's, unless it is NULL */
	struct replica_offline_record *record;
	size_t count;
	bool silent; /* see struct node_start */
	bool failed; /* a record could not be unpacked */
};

static void keep_record(struct restoring *restoring, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	ARRAY_PUSH(restoring->record, restoring->count,
		(struct replica_offline_record){.key = mem_dup(key, key_bytes),
			.key_bytes = key_bytes,
			.value = mem_dup(value, value_bytes),
			.value_bytes = value_bytes});
}

static void keep_message(struct restoring *restoring, const uint8_t *key, size_t key_bytes,
	const ProtobufCMessage *message)
{
	const ProtobufCBinaryData packed = msg_pack(message);

	keep_record(restoring, key, key_bytes, packed.data, packed.len);
	free(packed.data);
}

/* A subnet that answers whatever the cluster's settings say waits for them; one that another server
 * gives the addresses of is off. So is an IPv6 subnet, which does not follow those settings. */
static bool keep_silent(struct restoring *restoring, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	Pxe__Subnet *subnet = pxe__subnet__unpack(NULL, value_bytes, value);

	if (subnet == NULL) {
		restoring->failed = true;
		return false;
	}
	if (msg_subnet_is6(subnet) || subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY)
		subnet->dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
	else if (subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON)
		subnet->dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER;
	keep_message(restoring, key, key_bytes, &subnet->base);
	pxe__subnet__free_unpacked(subnet, NULL);
	return true;
}

/* The copies of the former members stay, so the restored cluster replaces the data key. */
static bool keep_vault(struct restoring *restoring, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	Pxe__Vault *vault = pxe__vault__unpack(NULL, value_bytes, value);

	if (vault == NULL) {
		restoring->failed = true;
		return false;
	}
	ARRAY_PUSH(vault->copies, vault->n_copies, msg_copy(&restoring->vault_copy->base));
	keep_message(restoring, key, key_bytes, &vault->base);
	pxe__vault__free_unpacked(vault, NULL);
	return true;
}

static bool on_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct restoring *restoring = ctx;

	look_at_record(&restoring->longest, key, key_bytes, value, value_bytes);
	if (key_bytes == 1 && key[0] == RECORD_SETTINGS)
		keep_message(restoring, key, key_bytes, &restoring->settings->base);
	else if (restoring->vault_copy != NULL && key_bytes == 1 && key[0] == RECORD_VAULT)
		return keep_vault(restoring, key, key_bytes, value, value_bytes);
	else if (restoring->silent && key_bytes > 1 && key[0] == RECORD_SUBNET)
		return keep_silent(restoring, key, key_bytes, value, value_bytes);
	else
		keep_record(restoring, key, key_bytes, value, value_bytes);
	return true;
}

static int read_backup(
	struct restoring *restoring, FILE *input, char *ret_error, size_t error_bytes)
{
	struct backup_reader reader = {.ctx = restoring, .on_record = on_record};
	uint8_t *chunk = mem_alloc(OFFLINE_CHUNK_BYTES);
	size_t got = 1;
	int result = 0;

	backup_read_begin(&reader);
	while (result == 0 && got > 0) {
		got = fread(chunk, 1, OFFLINE_CHUNK_BYTES, input);
		result = backup_read(&reader, chunk, got);
	}
	free(chunk);
	if (backup_read_end(&reader) != 0)
		return error_set(-EBADMSG, ret_error, error_bytes, "the backup is invalid: %s",
			reader.error);
	if (result != 0 || restoring->failed || ferror(input))
		return error_set(-EIO, ret_error, error_bytes, "cannot read the backup: %s",
			ferror(input) ? strerror(EIO) : strerror(ENOMEM));
	return 0;
}

static void free_records(struct restoring *restoring)
{
	for (size_t i = 0; i < restoring->count; i++) {
		free((void *)(uintptr_t)restoring->record[i].key);
		free((void *)(uintptr_t)restoring->record[i].value);
	}
	free(restoring->record);
}

static void on_finding(void *count, enum warning_kind kind, const struct diag *warning)
{
	if (kind != WARNING_ERASING_PROFILE)
		return;
	fprintf(stderr, "  In this backup, %.*s.\n", (int)warning->fact_bytes, warning->text);
	++*(size_t *)count;
}

/* Names the usual profiles that erase, or whose files are missing, and returns their number. The restore
 * itself reports a record that cannot be loaded. */
static size_t list_installers(const struct restoring *restoring, struct blob_store *blobs)
{
	struct boot_inspector *inspector = content_inspector_new(blobs);
	struct boot_survey *survey = boot_survey_new((struct boot_survey_options){
		.lists.inspector = inspector, .doubts = true, .has_every_boot = true});
	struct model *model = model_new();
	size_t count = 0;
	int err = 0;

	for (size_t i = 0; err == 0 && i < restoring->count; i++) {
		const struct replica_offline_record *record = &restoring->record[i];

		err = model_load(
			model, record->key, record->key_bytes, record->value, record->value_bytes);
	}
	if (err == 0 && migrate_is_needed(model))
		(void)migrate_state(model, state_level_max(), NULL);
	if (err == 0) {
		boot_survey_add_all(survey, model);
		boot_survey_report(survey, NULL, on_finding, &count);
	}
	model_free(model);
	boot_survey_free(survey);
	content_inspector_free(inspector);
	return count;
}

/* Their machines may have been installed and locked since the backup was made [P10]. */
static void hold_installers(struct restoring *restoring)
{
	Pxe__Settings settings = *restoring->settings;

	settings.hold_installers = true;
	for (size_t i = 0; i < restoring->count; i++) {
		struct replica_offline_record *record = &restoring->record[i];

		if (record->key_bytes != 1 || record->key[0] != RECORD_SETTINGS)
			continue;
		const ProtobufCBinaryData packed = msg_pack(&settings.base);

		free((void *)(uintptr_t)record->value);
		record->value = packed.data;
		record->value_bytes = packed.len;
	}
}

static int check_installers(const struct offline *offline, struct restoring *restoring, FILE *out,
	char *ret_error, size_t error_bytes)
{
	char *directory = mem_printf("%s/blobs", offline->conf.data_dir);
	struct blob_store *blobs;
	const int err = blob_store_open(directory, &blobs, ret_error, error_bytes);

	free(directory);
	if (err != 0)
		return err;
	const size_t count = list_installers(restoring, blobs);

	blob_store_close(blobs);
	if (count > 0)
		hold_installers(restoring);
	fprintf(out, "installers %zu\n", count);
	return 0;
}

static int restore_into(struct offline *offline, struct restoring *restoring,
	const Pxe__Member *self, FILE *out, char *ret_error, size_t error_bytes)
{
	uint64_t id = 0, wall_ms = trusted_wall_ms();
	uint32_t unknown;
	int result = check_installers(offline, restoring, out, ret_error, error_bytes);

	if (result != 0)
		return result;
	offline->longest = restoring->longest;
	if (offline->longest.mclt_s == 0)
		offline->longest.mclt_s = OFFLINE_MCLT_S;
	/* The cluster may have granted leases until now, however old the backup is. */
	unknown = unknown_s(offline, wall_ms, wall_ms);
	result = replica_offline_restore(offline->kv, restoring->record, restoring->count, self,
		wall_ms, unknown, &id, ret_error, error_bytes);
	if (result == 0 && id != self->id)
		result = error_set(-EINVAL, ret_error, error_bytes,
			"the next member ID in the backup is %" PRIu64 ", not %" PRIu64, id,
			self->id);
	if (result == 0)
		result = replica_offline_info(offline->kv, &offline->info, ret_error, error_bytes);
	if (result == 0)
		print_info(offline, unknown, out);
	return result;
}

int daemon_offline_start(
	const char *directory, struct node_start *ret_start, char *ret_error, size_t error_bytes)
{
	int result = node_start_load(directory, ret_start, ret_error, error_bytes);

	if (result == 0 && ret_start->kind != NODE_START_RESTORE) {
		node_start_fini(ret_start);
		result = error_set(-EINVAL, ret_error, error_bytes,
			"%s/%s does not name a node to restore: use pxectl backup restore",
			directory, NODE_START_FILE);
	}
	return result;
}

int daemon_offline_restore(
	const char *directory, FILE *input, FILE *out, char *ret_error, size_t error_bytes)
{
	struct restoring restoring = {.count = 0};
	struct offline offline;
	struct node_start start;
	int result = daemon_offline_start(directory, &start, ret_error, error_bytes);

	if (result != 0)
		return result;
	restoring.settings = start.settings;
	restoring.silent = start.silent;
	restoring.vault_copy = start.vault_copy;
	result = read_backup(&restoring, input, ret_error, error_bytes);
	if (result == 0)
		result = open_node(directory, &offline, ret_error, error_bytes);
	if (result == 0) {
		result =
			restore_into(&offline, &restoring, start.self, out, ret_error, error_bytes);
		close_disk(&offline);
	}
	if (result == 0 && (result = node_start_done(directory)) != 0)
		(void)error_set(result, ret_error, error_bytes, "cannot rename %s/%s: %s",
			directory, NODE_START_FILE, strerror(-result));
	free_records(&restoring);
	node_start_fini(&start);
	return result;
}
