#include "ctl/cluster/node_setup.h"

#include "ctl/cli/directory.h"
#include "ctl/client/client.h"
#include "ctl/cluster/node_interface.h"
#include "ctl/cluster/offline.h"
#include "ctl/cluster/unit_paths.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/text.h"
#include "proto/diag/codes/doctor.h"
#include "proto/finding/node_state.h"
#include "proto/host/process.h"
#include "proto/msg/msg_ip.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#define DAEMON_USER   "pxecluster"
#define DAEMON_UNIT   "pxecluster.service"
#define WAIT_MS       120000u
#define WAIT_STEP_MS  250u
#define WAIT_QUERY_MS 1000u
#define WAIT_CHECK_MS 6000u /* between two calls of node_wait.is_blocked */
#define WAIT_QUIET_MS 15000u
#define WAIT_NOTE_MS  10000u

#define OPEN_DIRECTORIES_MAX 16

/* ---- options */

static int set_port(
	const struct ctl *ctl, const struct invocation *in, const char *option, uint16_t *field)
{
	uint64_t port = *field;
	int result = command_number(ctl, in, option, UINT16_MAX, &port);

	*field = (uint16_t)port;
	return result;
}

/* Relative paths are made absolute: the daemon starts elsewhere. */
static int set_path(
	const struct ctl *ctl, const char *option, const char *text, char *field, size_t bytes)
{
	char here[512] = "";
	int length;

	if (text == NULL)
		return CTL_OK;
	if (text[0] != '/' && getcwd(here, sizeof here) == NULL) {
		return ctl_fail(ctl, CTL_REFUSED, "cannot determine the current directory: %s",
			strerror(errno));
	}
	length = snprintf(field, bytes, "%s%s%s", here, here[0] == '\0' ? "" : "/", text);
	if (length < 0 || (size_t)length >= bytes) {
		return ctl_fail(ctl, CTL_USAGE, "%s '%s': the path is longer than %zu bytes",
			option, text, bytes - 1);
	}
	return CTL_OK;
}

static bool has_service(const struct ctl *ctl)
{
	return unit_paths_has_unit("") && access("/run/systemd/system", F_OK) == 0 &&
	       strcmp(ctl->directory, NODE_CONF_DIRECTORY) == 0;
}

bool node_setup_will_start(const struct ctl *ctl, const struct invocation *in)
{
	return !command_flag(in, "no-start") && has_service(ctl);
}

/* Before anything is written or the cluster is asked. */
static int check_user(const struct ctl *ctl, const struct invocation *in)
{
	if (geteuid() == 0 && node_setup_will_start(ctl, in) && getpwnam(DAEMON_USER) == NULL) {
		return ctl_fail(ctl, CTL_REFUSED,
			"there is no user '%s' to run pxed as; create it with: systemd-sysusers",
			DAEMON_USER);
	}
	return CTL_OK;
}

static int read_options(const struct ctl *ctl, const struct invocation *in, struct node_conf *conf)
{
	char directory[200];
	int result = check_user(ctl, in);

	if (result == CTL_OK) {
		result = set_path(ctl, "--data", command_text(in, "data"), conf->data_dir,
			sizeof conf->data_dir);
	}
	if (result == CTL_OK && node_setup_will_start(ctl, in))
		result = unit_paths_check(ctl, conf->data_dir);
	if (result == CTL_OK) {
		result = set_path(
			ctl, "--socket", ctl->socket, conf->socket_path, sizeof conf->socket_path);
	}
	if (result == CTL_OK) {
		result = set_path(ctl, "--dir", ctl->directory, directory, sizeof directory);
		snprintf(conf->keys_dir, sizeof conf->keys_dir, "%s/keys", directory);
	}
	if (result == CTL_OK)
		result = set_port(ctl, in, "http-port", &conf->http_port);
	if (result == CTL_OK)
		result = set_port(ctl, in, "tftp-port", &conf->tftp_port);
	node_conf_default_addresses(conf);
	return result;
}

/* ---- is it free? */

static int check_no_node(const struct ctl *ctl)
{
	struct node_conf old;
	char error[NODE_CONF_ERROR_BYTES], id[33];
	int result = node_conf_load(ctl->directory, &old, error, sizeof error);

	if (result == 0) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"this host is already a node: %s of cluster %s (%s/%s).\n"
			"  To set it up again: pxectl node remove %s (unless it is the only node), "
			"stop pxed, and move %s and %s away",
			old.name, text_hex_format(old.cluster_id, 16, id, sizeof id),
			ctl->directory, NODE_CONF_FILE, old.name, ctl->directory, old.data_dir);
	}
	if (result != -ENOENT) {
		return ctl_fail(
			ctl, result == -EACCES ? CTL_NOT_ALLOWED : CTL_CONFLICT, "%s", error);
	}
	return CTL_OK;
}

static int check_free(const struct ctl *ctl, const struct node_conf *conf)
{
	int result = check_no_node(ctl);

	if (result != CTL_OK)
		return result;
	if (!directory_is_empty_or_missing(conf->data_dir)) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"%s is not empty: it may contain the state of an earlier node; move it "
			"away first",
			conf->data_dir);
	}
	return CTL_OK;
}

/* With --no-start the files may be meant for a pxed elsewhere, such as in a container. */
static int check_installed(const struct ctl *ctl, const struct invocation *in)
{
	static const char text[] =
		"pxed is not installed on this host: install the package pxecluster-node";
	char path[OFFLINE_PATH_BYTES];

	if (offline_find_program(path))
		return CTL_OK;
	if (!command_flag(in, "no-start"))
		return ctl_fail(ctl, CTL_REFUSED, "%s first. Nothing was changed", text);
	ctl_warn(ctl, NULL, CODE(pxed_not_installed), "%s", text);
	return CTL_OK;
}

int node_setup_prepare(const struct ctl *ctl, const struct invocation *in, ipaddr towards,
	struct node_conf *ret_conf)
{
	int result = check_installed(ctl, in);

	node_conf_init(ctl->directory, ret_conf);
	if (result == CTL_OK) {
		result = node_interface_find(ctl, command_text(in, "interface"),
			command_text(in, "address"), towards, ret_conf);
	}
	if (result == CTL_OK)
		result = read_options(ctl, in, ret_conf);
	return result == CTL_OK ? check_free(ctl, ret_conf) : result;
}

int node_setup_check(const struct ctl *ctl, const struct invocation *in, struct node_conf *ret_conf)
{
	int result = check_installed(ctl, in);

	node_conf_init(ctl->directory, ret_conf);
	if (result == CTL_OK)
		result = read_options(ctl, in, ret_conf);
	return result == CTL_OK ? check_free(ctl, ret_conf) : result;
}

/* ---- files */

/* The daemon does not run as root: what it reads and writes must be its own. */
static void give_to_daemon(const char *path)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam(DAEMON_USER) : NULL;

	if (user != NULL && chown(path, user->pw_uid, user->pw_gid) != 0)
		return; /* the daemon's own start says what it cannot read */
}

static int fail_file(const struct ctl *ctl, int error, const char *text)
{
	return ctl_fail(ctl, error == -EACCES || error == -EPERM ? CTL_NOT_ALLOWED : CTL_REFUSED,
		"%s", text);
}

int node_setup_key(const struct ctl *ctl, const struct node_conf *conf, struct keyfile *ret_key)
{
	char path[NODE_CONF_PATH_BYTES + 16], error[400];
	int result = directory_make(ctl, ctl->directory, 0755, 0755);

	if (result == CTL_OK)
		result = directory_make(ctl, conf->keys_dir, 0755, 0700);
	if (result != CTL_OK)
		return result;
	snprintf(path, sizeof path, "%s/node.key", conf->keys_dir);
	result = keyfile_load_secret(path, ret_key, error, sizeof error);
	if (result == 0)
		return CTL_OK; /* of a join that was broken off: the cluster may know it already */
	if (result != -ENOENT)
		return fail_file(ctl, result, error);
	if (keyfile_generate("node", ret_key) != 0)
		return ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	result = keyfile_save(path, ret_key, error, sizeof error);
	return result == 0 ? CTL_OK : fail_file(ctl, result, error);
}

static const char *const key_files[] = {"node.key", "node.key_secret", "api.key", "api.key_secret"};

static void give_all(const struct ctl *ctl, const struct node_conf *conf)
{
	char path[NODE_CONF_PATH_BYTES + 32];

	for (size_t i = 0; i < ARRAY_COUNT(key_files); i++) {
		snprintf(path, sizeof path, "%s/%s", conf->keys_dir, key_files[i]);
		give_to_daemon(path);
	}
	snprintf(path, sizeof path, "%.200s/%s", ctl->directory, NODE_START_FILE);
	give_to_daemon(path);
	snprintf(path, sizeof path, "%.200s/%s", ctl->directory, NODE_CONF_FILE);
	give_to_daemon(path);
	give_to_daemon(conf->keys_dir);
	give_to_daemon(conf->data_dir);
	give_to_daemon(ctl->directory);
}

int node_setup_write(const struct ctl *ctl, const struct node_conf *conf, const struct keyfile *api,
	const struct node_start *start)
{
	char path[NODE_CONF_PATH_BYTES + 16], run[NODE_CONF_PATH_BYTES],
		error[NODE_CONF_ERROR_BYTES], *slash;
	int result = directory_make(ctl, conf->data_dir, 0755, 0750);

	snprintf(run, sizeof run, "%s", conf->socket_path);
	slash = strrchr(run, '/');
	if (result == CTL_OK && slash != NULL && slash != run) {
		*slash = '\0';
		result = directory_make(ctl, run, 0755, 0755);
		if (directory_is_empty_or_missing(run)) /* not a shared one, such as /tmp */
			give_to_daemon(run);
	}
	if (result != CTL_OK)
		return result;
	snprintf(path, sizeof path, "%s/api.key", conf->keys_dir);
	result = keyfile_save(path, api, error, sizeof error);
	if (result == 0 && start != NULL)
		result = node_start_save(ctl->directory, start, error, sizeof error);
	if (result == 0)
		result = node_conf_save(ctl->directory, conf, error, sizeof error);
	if (result != 0)
		return fail_file(ctl, result, error);
	give_all(ctl, conf);
	if (strcmp(ctl->directory, NODE_CONF_DIRECTORY) == 0)
		unit_paths_write(ctl, "", conf->data_dir);
	return CTL_OK;
}

void node_setup_member(struct node_conf *conf, struct keyfile *key, uint8_t ip[IP_BYTES_MAX],
	Pxe__Member *ret_member)
{
	pxe__member__init(ret_member);
	ret_member->name = conf->name;
	ret_member->peer_address = conf->peer_address;
	ret_member->api_address = conf->api_address;
	ret_member->join_address = conf->join_address;
	ret_member->serve_ip = msg_ip_field(conf->serve_ip, ip);
	ret_member->http_port = conf->http_port;
	ret_member->public_key = (ProtobufCBinaryData){32, key->public_key};
}

/* ---- a node from another directory */

static int give_entry(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	(void)st;
	(void)at;
	if (kind != FTW_SL)
		give_to_daemon(path);
	return 0;
}

void node_setup_give_state(const struct node_conf *conf)
{
	nftw(conf->data_dir, give_entry, OPEN_DIRECTORIES_MAX, FTW_PHYS);
}

static int copy_key(const struct ctl *ctl, const char *from, const char *to, const char *name,
	struct keyfile *ret_key)
{
	char path[NODE_CONF_PATH_BYTES + 16], error[400];
	int result;

	snprintf(path, sizeof path, "%s/%s", from, name);
	result = keyfile_load_secret(path, ret_key, error, sizeof error);
	snprintf(path, sizeof path, "%s/%s", to, name);
	if (result == 0)
		result = keyfile_save(path, ret_key, error, sizeof error);
	return result == 0 ? CTL_OK : fail_file(ctl, result, error);
}

/* So that the node cannot be started a second time from its old directory. */
static void remove_identity(const char *directory, const struct node_conf *conf)
{
	char path[NODE_CONF_PATH_BYTES + 32];

	snprintf(path, sizeof path, "%.200s/%s", directory, NODE_CONF_FILE);
	unlink(path);
	for (size_t i = 0; i < ARRAY_COUNT(key_files); i++) {
		snprintf(path, sizeof path, "%s/%s", conf->keys_dir, key_files[i]);
		unlink(path);
	}
	rmdir(conf->keys_dir);
}

/* Fails if the state is in use or was never created. */
static int check_state(const struct ctl *ctl, const char *directory, const struct node_conf *conf)
{
	char error[NODE_CONF_ERROR_BYTES];
	struct offline_info info;
	struct ctl there = *ctl;
	int result =
		node_conf_save(directory, conf, error, sizeof error); /* it may have been moved */

	there.directory = directory;
	return result == 0 ? offline_ask(&there, "--offline-info", NULL, -1, &info)
			   : fail_file(ctl, result, error);
}

int node_setup_adopt(const struct ctl *ctl, const struct invocation *in, const char *directory,
	const struct node_conf *old)
{
	struct node_conf conf = *old;
	struct keyfile key;
	int result = check_no_node(ctl);

	snprintf(conf.socket_path, sizeof conf.socket_path, NODE_CONF_SOCKET);
	if (result == CTL_OK)
		result = read_options(ctl, in, &conf);
	if (result == CTL_OK) {
		/* First, because pxed opens the state as the owner of its directory. */
		give_to_daemon(directory);
		node_setup_give_state(&conf);
		result = check_state(ctl, directory, old);
	}
	if (result == CTL_OK)
		result = directory_make(ctl, conf.keys_dir, 0755, 0700);
	if (result == CTL_OK)
		result = copy_key(ctl, old->keys_dir, conf.keys_dir, "node.key", &key);
	if (result == CTL_OK)
		result = copy_key(ctl, old->keys_dir, conf.keys_dir, "api.key", &key);
	if (result == CTL_OK)
		result = node_setup_write(ctl, &conf, &key, NULL);
	if (result == CTL_OK)
		remove_identity(directory, old);
	keyfile_wipe(&key);
	return result;
}

/* ---- the daemon */

struct node_wait node_setup_begin_wait(void)
{
	return (struct node_wait){.note_due_ms = clock_now_ms() + WAIT_QUIET_MS};
}

void node_setup_show_progress(const struct ctl *ctl, struct node_wait *wait, const char *text)
{
	if (clock_now_ms() < wait->note_due_ms)
		return;
	wait->note_due_ms = clock_now_ms() + WAIT_NOTE_MS;
	ctl_note(ctl, "  not finished yet: %s", text);
}

enum node_stage { STAGE_NO_LEADER, STAGE_LEARNER, STAGE_VOTER };

static enum node_stage find_stage(struct ctl *ctl, const char *name, char *ret_line, size_t bytes)
{
	const Pxe__Status *status;
	const Pxe__NodeStatus *node;

	snprintf(ret_line, bytes, "waiting for pxed");
	if (client_try_status(ctl, NULL, WAIT_QUERY_MS, &status) != CTL_OK)
		return STAGE_NO_LEADER;
	node = client_status_node(status, name);
	if (node == NULL) {
		snprintf(ret_line, bytes, "waiting for the leader to send the state");
		return STAGE_NO_LEADER;
	}
	snprintf(ret_line, bytes,
		"state %" PRIu64 " entries, %" PRIu64 " to go, images %" PRIu32 "/%" PRIu32 ", %s",
		node->applied, node->behind, node->images_held, node->images, node->raft_role);
	if (status->leader[0] == '\0' || node_is(node, NODE_DOWN))
		return STAGE_NO_LEADER;
	return !node_votes(node) ? STAGE_LEARNER : STAGE_VOTER;
}

static int wait_for_vote(struct ctl *ctl, const char *name, struct node_wait *wait)
{
	const uint64_t end_ms = clock_now_ms() + (ctl->timeout_ms != 0 ? ctl->timeout_ms : WAIT_MS);
	const bool is_live = isatty(fileno(ctl->err)) && !ctl->quiet;
	uint64_t check_due_ms = clock_now_ms() + WAIT_CHECK_MS;
	enum node_stage stage = STAGE_NO_LEADER;
	char line[256] = "";
	bool is_blocked = false;

	for (bool is_last = false; !is_blocked && !is_last;) {
		is_last = clock_now_ms() >= end_ms;
		stage = find_stage(ctl, name, line, sizeof line);
		if (is_live) {
			fprintf(ctl->err, "\r  %-76s", line);
			fflush(ctl->err);
		}
		if (stage == STAGE_VOTER)
			break;
		if (!is_live)
			node_setup_show_progress(ctl, wait, line);
		if (stage == STAGE_NO_LEADER && wait->is_blocked != NULL &&
			clock_now_ms() >= check_due_ms) {
			is_blocked = wait->is_blocked(wait->ctx, wait->obstacle);
			check_due_ms = clock_now_ms() + WAIT_CHECK_MS;
		}
		client_close(ctl->client); /* so that the local node is tried first again */
		ctl->client = NULL;
		clock_sleep_ms(WAIT_STEP_MS);
	}
	if (is_live)
		fputc('\n', ctl->err);
	else if (stage == STAGE_VOTER)
		ctl_note(ctl, "  %s", line);
	if (stage == STAGE_NO_LEADER && wait->obstacle[0] != '\0')
		return ctl_fail(ctl, CTL_NO, "%s is not a voter yet: %s", name, wait->obstacle);
	return stage == STAGE_VOTER
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_NO,
				 "%s is not a voter yet (%s); it continues to catch up, see: pxectl "
				 "status",
				 name, line);
}

int node_setup_start(
	struct ctl *ctl, const struct invocation *in, const char *name, bool *ret_started)
{
	struct node_wait wait = node_setup_begin_wait();

	return node_setup_start_with(ctl, in, name, &wait, ret_started);
}

int node_setup_start_with(struct ctl *ctl, const struct invocation *in, const char *name,
	struct node_wait *wait, bool *ret_started)
{
	bool starts = node_setup_will_start(ctl, in);

	if (ret_started != NULL)
		*ret_started = starts;
	if (!starts) {
		if (has_service(ctl))
			ctl_note(ctl, "Start the node with:  systemctl enable --now " DAEMON_UNIT);
		else
			ctl_note(ctl, "Start the node with:  pxed --dir %s", ctl->directory);
		return CTL_OK;
	}
	if (process_run(PROCESS_WORDS("systemctl", "enable", "--now", "--quiet", DAEMON_UNIT), NULL,
		    NULL, NULL) == 0)
		return wait_for_vote(ctl, name, wait);
	return ctl_fail(ctl, CTL_REFUSED,
		"the files are written, but %s did not start; see: journalctl -u %s", DAEMON_UNIT,
		DAEMON_UNIT);
}
