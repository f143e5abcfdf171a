/* backup restore: a backup becomes a cluster of one node, this machine, that was none.
 *
 *   file whole? -> does the cluster live still? -> node.yaml, keys, start.yaml ("restore") ->
 *   pxed --restore-files takes the files of images, --restore the state -> start
 *
 * With --silent nobody is looked for: the new cluster answers no DHCP and takes no service address.
 *
 * The restored cluster has a new epoch, a new member for this machine and a new API key; the old
 * members are strangers to it. pxed does not start while start.yaml says "restore": until then all is
 * taken back when something fails, or by the next restore when this one was killed. */
#include "ctl/backup/backup_images.h"
#include "ctl/backup/passphrase.h"
#include "ctl/cli/command.h"
#include "ctl/cli/progress.h"
#include "ctl/cli/show.h"
#include "ctl/cluster/node_setup.h"
#include "ctl/cluster/offline.h"
#include "ctl/cluster/others_ask.h"
#include "ctl/image/media/temp_tree.h"
#include "ctl/object/edit.h"
#include "proto/codec/restore_files.h"
#include "proto/host/dhcp_ask.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/rule.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The files of images from a directory of backups into the store of this
 * machine, which is to be a node. Blocks on the disk. */

struct restore_files {
	const struct ctl *ctl;
	const char *folder; /* "": the backup is without */
	const struct seal_key *key;
	bool is_partial; /* go on without what is missing or damaged */
	struct backup_needs needs;
	size_t missed;
};

#define RESTORE_TOLD_MAX 5

static void tell_missed(
	struct restore_files *files, const struct backup_need *need, const char *what)
{
	char path[PATH_MAX];

	if (files->missed++ < RESTORE_TOLD_MAX) {
		ctl_note(files->ctl, "%s, of image %s, is %s",
			backup_folder_file(files->folder, files->key, need->blob.sha256, path),
			need->version->image, what);
	}
}

static int judge_missed(const struct restore_files *files, enum ctl_exit code)
{
	if (files->missed == 0 || files->is_partial)
		return CTL_OK;
	return ctl_fail(files->ctl, code,
		"the backup lacks image files; nothing was changed. To restore everything else: "
		"--partial");
}

/* What the state needs. CTL_OK, or CTL_NOT_FOUND after telling: some are missing. */
static int restore_files_begin(struct restore_files *files, const struct backup_content *content)
{
	size_t used = 0;

	if (files->folder[0] == '\0')
		return CTL_OK;
	backup_needs_begin(content, &files->needs);
	backup_needs_lists(files->folder, files->key, content, false, &files->needs);
	files->needs.bytes = 0;
	for (size_t i = 0; i < files->needs.count; i++) {
		if (!backup_folder_has(files->folder, files->key, &files->needs.at[i].blob)) {
			tell_missed(files, &files->needs.at[i], "missing");
			continue;
		}
		files->needs.bytes += files->needs.at[i].blob.bytes;
		files->needs.at[used++] = files->needs.at[i];
	}
	files->needs.count = used;
	return judge_missed(files, CTL_NOT_FOUND);
}

/* ---- to pxed */

struct feeding {
	int fd;
	uint64_t left; /* of the file that was announced */
	struct progress progress;
};

static int feed(void *ctx, const void *data, size_t bytes)
{
	struct feeding *feeding = ctx;
	size_t step = bytes < feeding->left ? bytes : (size_t)feeding->left;

	if (ctl_is_ending())
		return -EINTR;
	feeding->left -= step;
	progress_add(&feeding->progress, step);
	return file_write_all(feeding->fd, data, step);
}

/* What was announced is sent, whatever came: pxed sees that it is not right. */
static int fill_up(struct feeding *feeding)
{
	static const uint8_t zeros[4096];
	int result = 0;

	while (feeding->left > 0 && result == 0)
		result = feed(feeding, zeros, sizeof zeros);
	return result;
}

static int feed_one(
	struct restore_files *files, struct feeding *feeding, const struct backup_need *need)
{
	uint8_t head[RESTORE_FILES_HEAD_BYTES];
	bool is_right = false;
	int result;

	restore_files_put(need->blob.sha256, need->blob.bytes, head);
	result = file_write_all(feeding->fd, head, sizeof head);
	if (result != 0)
		return result;
	feeding->left = need->blob.bytes;
	result = backup_blob_read(files->folder, files->key, &need->blob, feed, feeding, &is_right);
	if (result == -EPIPE || result == -EINTR)
		return result;
	if (is_right)
		return 0;
	tell_missed(files, need, "corrupt");
	return files->is_partial ? fill_up(feeding) : -EBADMSG;
}

static int feed_all(struct restore_files *files, struct feeding *feeding)
{
	uint8_t end[RESTORE_FILES_HEAD_BYTES] = {0};
	int result = 0;

	progress_start(&feeding->progress, files->ctl, "images", files->needs.bytes);
	for (size_t i = 0; i < files->needs.count && result == 0; i++)
		result = feed_one(files, feeding, &files->needs.at[i]);
	if (result != 0)
		return result;
	progress_end(&feeding->progress);
	return file_write_all(feeding->fd, end, sizeof end);
}

static int check_room(const struct restore_files *files, const char *data)
{
	uint64_t room = temp_tree_room(data);
	char needed[SHOW_BYTES], there[SHOW_BYTES];

	return files->needs.bytes <= room
		       ? CTL_OK
		       : ctl_fail(files->ctl, CTL_REFUSED,
				 "the image files need %s, but only %s is available in %s; "
				 "nothing was changed",
				 show_size(files->needs.bytes, needed), show_size(room, there),
				 data);
}

/* Before the state is restored: start.yaml says "restore". data: the node's directory. An exit code,
 * told unless CTL_OK; what is there by then is to be removed. */
static int restore_files_run(struct restore_files *files, const char *data)
{
	struct offline_process process;
	struct feeding feeding;
	int result, error;

	if (files->needs.count == 0)
		return CTL_OK;
	result = check_room(files, data);
	if (result == CTL_OK)
		result = offline_feed(files->ctl, "--restore-files", &process);
	if (result != CTL_OK)
		return result;
	feeding.fd = process.input;
	error = feed_all(files, &feeding);
	if (error != 0 && error != -EPIPE) {
		offline_feed_stop(&process);
		return error == -EBADMSG ? judge_missed(files, CTL_USAGE)
		       : error == -EINTR
			       ? ctl_fail(files->ctl, CTL_NO, "interrupted; nothing was changed")
			       : ctl_fail(files->ctl, CTL_REFUSED, "cannot read %s: %s",
					 files->folder, strerror(-error));
	}
	return offline_feed_end(files->ctl, &process);
}

#define RESTORE_DHCP_WAIT_MS 3000 /* a node asks the link for a second before it offers */

static const char *node_name(const struct invocation *in)
{
	const char *name = command_text(in, "node-name");

	return name == NULL ? "pxe1" : name;
}

static int prepare(struct ctl *ctl, const struct invocation *in,
	const struct backup_content *content, struct node_conf *conf)
{
	int result = edit_check_name(ctl, "node", node_name(in));

	if (result == CTL_OK)
		result = node_setup_prepare(ctl, in, 0, conf);
	if (result == CTL_CONFLICT)
		ctl_note(ctl,
			"  To restore one of this node's own backups with its secrets, then copy %s/keys back",
			ctl->directory);
	if (result != CTL_OK)
		return result;
	snprintf(conf->name, sizeof conf->name, "%s", node_name(in));
	conf->id = content->settings->next_member_id;
	memcpy(conf->cluster_id, content->settings->cluster_id.data, sizeof conf->cluster_id);
	return CTL_OK;
}

/* ---- the cluster that the backup is of */

static int refuse_second(const struct ctl *ctl, const Pxe__Settings *settings, const char *who)
{
	return ctl_fail(ctl, CTL_REFUSED,
		"%s: cluster %s is running. A second one would give the same addresses to "
		"different machines; nothing was changed.\n"
		"  To replace a lost node, join a new one: pxectl cluster token create (without a "
		"quorum, first: pxectl cluster recover)\n"
		"  To replace the whole cluster, first stop its nodes permanently: systemctl "
		"disable --now pxecluster\n"
		"  To test the backup alongside it: --silent",
		who, settings->cluster);
}

static bool is_identifier(const Pxe__Settings *settings, ipaddr ip)
{
	return msg_is_service_ip(settings, ip) || msg_ip_get(settings->server_ip) == ip;
}

/* CTL_OK: nobody of it is in sight. */
static int look_for_others(
	const struct ctl *ctl, const struct node_conf *conf, const struct backup_content *content)
{
	const Pxe__Member *member = others_ask(
		content->member, content->member_count, conf->serve_ip, OTHERS_ASK_WAIT_MS);
	struct dhcp_answer answers[DHCP_ASK_MAX];
	char who[192];
	int count;

	if (member != NULL) {
		snprintf(who, sizeof who, "node %.63s answers at %.63s", member->name,
			member->peer_address);
		return refuse_second(ctl, content->settings, who);
	}
	count = dhcp_ask(conf->interface, RESTORE_DHCP_WAIT_MS, answers);
	if (count < 0) {
		ctl_note(ctl, "  could not look for other DHCP servers on %s: %s", conf->interface,
			strerror(-count));
	}
	for (int i = 0; i < count; i++) {
		if (is_identifier(content->settings, answers[i].server_ip)) {
			snprintf(who, sizeof who, "%s answers DHCP as %s, the cluster's identifier",
				TEXT_MAC(answers[i].mac), TEXT_IP(answers[i].server_ip));
			return refuse_second(ctl, content->settings, who);
		}
	}
	return CTL_OK;
}

/* ---- this machine */

/* Returns the data key of the secrets, encrypted for this node. It is NULL if the backup has no such key
 * for `key`, which may be NULL. The caller frees it. */
static Pxe__VaultCopy *copy_data_key(const struct backup_content *content,
	const struct seal_key *key, const struct keyfile *node_key)
{
	const ProtobufCBinaryData saved = content->header->vault_box;
	uint8_t data_key[32], box[sizeof data_key + crypto_box_SEALBYTES];

	if (key == NULL || saved.len != sizeof box ||
		crypto_box_seal_open(
			data_key, saved.data, saved.len, key->public_key, key->secret_key) != 0)
		return NULL;
	Pxe__VaultCopy *copy = mem_alloc(sizeof *copy);

	crypto_box_seal(box, data_key, sizeof data_key, node_key->public_key);
	sodium_memzero(data_key, sizeof data_key);
	pxe__vault_copy__init(copy);
	edit_set_bytes(&copy->public_key, node_key->public_key, 32);
	edit_set_bytes(&copy->box, box, sizeof box);
	return copy;
}

static bool is_vault_for(const Pxe__Vault *vault, const struct keyfile *node_key)
{
	for (size_t i = 0; vault != NULL && i < vault->n_copies; i++)
		if (vault->copies[i]->public_key.len == 32 &&
			memcmp(vault->copies[i]->public_key.data, node_key->public_key, 32) == 0)
			return true;
	return false;
}

static int write_files(struct ctl *ctl, struct node_conf *conf, struct backup_content *content,
	const struct seal_key *key, bool silent)
{
	struct keyfile node_key, api_key;
	Pxe__Member self;
	struct node_start start = {.kind = NODE_START_RESTORE,
		.settings = content->settings,
		.self = &self,
		.silent = silent};
	uint8_t ip[IP_BYTES_MAX];
	int result = node_setup_key(ctl, conf, &node_key);

	if (result == CTL_OK && keyfile_generate("api", &api_key) != 0)
		result = ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	if (result != CTL_OK)
		return result;
	node_setup_member(conf, &node_key, ip, &self);
	self.id = conf->id;
	edit_set_bytes(&content->settings->api_public_key, api_key.public_key, 32);
	start.vault_copy = copy_data_key(content, key, &node_key);
	content->restores_secrets =
		start.vault_copy != NULL || is_vault_for(content->vault, &node_key);
	result = node_setup_write(ctl, conf, &api_key, &start);
	pxe__vault_copy__free_unpacked(start.vault_copy, NULL);
	keyfile_wipe(&node_key);
	keyfile_wipe(&api_key);
	return result;
}

/* Undone, so that the machine is no node with nothing in it. Its data directory was empty before. */
static void take_back(const struct ctl *ctl, const struct node_conf *conf)
{
	static const char *const files[] = {NODE_CONF_FILE, NODE_START_FILE};
	static const char *const trees[] = {"state.mdb", "blobs"};
	char path[NODE_CONF_PATH_BYTES + 32];

	for (size_t i = 0; i < ARRAY_COUNT(trees); i++) {
		snprintf(path, sizeof path, "%s/%s", conf->data_dir, trees[i]);
		file_remove_tree(path);
	}
	for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
		snprintf(path, sizeof path, "%.200s/%s", ctl->directory, files[i]);
		(void)unlink(path);
	}
}

/* A restore that was killed left a node that has no state yet, and never had: it goes. */
static void clear_unfinished(const struct ctl *ctl)
{
	char error[NODE_CONF_ERROR_BYTES];
	struct node_conf conf;
	struct node_start start;

	if (node_conf_load(ctl->directory, &conf, error, sizeof error) != 0 ||
		node_start_load(ctl->directory, &start, error, sizeof error) != 0)
		return;
	if (start.kind == NODE_START_RESTORE) {
		ctl_note(ctl, "an earlier restore was interrupted; starting again");
		take_back(ctl, &conf);
	}
	node_start_fini(&start);
}

/* services: of the backup, "" if it has none. */
static void tell_silent(
	struct ctl *ctl, const struct backup_content *content, const char *services, ipaddr dns_ip)
{
	bool has = services[0] != '\0';

	ctl_note(ctl,
		"  The cluster answers no DHCP%s%s%s. When no node of the old cluster is running "
		"any more:\n"
		"      pxectl cluster set %s%s%sdhcp=on",
		has ? " and does not claim the service addresses (" : "", services, has ? ")" : "",
		has ? "service=" : "", services, has ? " " : "");
	if (dns_ip != 0)
		ctl_note(ctl,
			"  DNS updates are off, too; also run: pxectl cluster set dns-update=%s",
			TEXT_IP(dns_ip));
	if (content->proxied > 0) {
		ctl_note(ctl,
			"  Proxy DHCP is off, too; for subnets where another server assigns the "
			"addresses, also run: pxectl subnet set NAME --dhcp proxy");
	}
	if (content->subnets6 > 0) {
		ctl_note(ctl,
			"  DHCPv6 and router advertisements are off, too; for each IPv6 subnet that "
			"the cluster served, also run: pxectl subnet set NAME --dhcp on");
	}
}

/* images: what to say of them. */
static void tell(struct ctl *ctl, const struct node_conf *conf,
	const struct backup_content *content, const struct offline_info *info, const char *images)
{
	offline_record(ctl, info, conf->name);
	fprintf(ctl->out,
		"cluster '%s' restored on node %s: %" PRIu64 " lease%s, epoch %" PRIu64 "\n",
		info->cluster, conf->name, info->leases, info->leases == 1 ? "" : "s", info->epoch);
	fflush(ctl->out);
	ctl_note(ctl,
		"  Leases granted since the backup are unknown. So for %s, machines that are not "
		"in the backup get no new address.\n"
		"  They keep an address that they renew if it is free; known machines keep "
		"theirs if no other device answers ARP for it.\n"
		"  ARP probes do not cross relays: behind a relay, only machines that renew an "
		"address get one.\n"
		"  The old nodes do not belong to this cluster: wipe them, then join them with a "
		"token. %s\n"
		"  Remote users of pxectl need a new token, even if their key is confirmed: pxectl key revoke NAME, then "
		"pxectl key add NAME --role ROLE",
		TEXT_DURATION_SHORT(info->unknown_s * 1000), images);
	offline_tell_steps(ctl);
	if (info->installers > 0)
		ctl_warn(ctl, NULL, CODE(installers_held),
			"usual profiles that erase a disk are withheld, because the backup may lack locks");
	if (content->restores_secrets) {
		ctl_note(ctl,
			"  Secrets, BMC logins, webhooks, the DNS key and the certificate authorities are restored.");
		return;
	}
	if (content->has_cert) {
		ctl_note(ctl, "  Tools and browsers that use the HTTP API need its new "
			      "certificate, once this node runs: pxectl cluster ca");
	}
	if (content->has_machine_cert) {
		ctl_note(ctl,
			"  The machine authority for HTTPS is new as well. Enroll it in firmware again, "
			"or import your own again: pxectl cluster ca --machines [--import FILE]");
	}
}

/* Without service addresses it is an old node's. */
static void tell_server_ip(
	struct ctl *ctl, const struct node_conf *conf, const Pxe__Settings *settings)
{
	char ip[SHOW_BYTES];

	if (msg_ip_get(settings->server_ip) != conf->serve_ip) {
		ctl_note(ctl,
			"  The DHCP server identifier is still %s; to change it: pxectl cluster set "
			"server-id=IP",
			show_ip(&settings->server_ip, ip));
	}
}

static char *images_text(const struct restore_files *files, char *ret_text, size_t bytes)
{
	char size[SHOW_BYTES];

	if (files->folder[0] == '\0')
		snprintf(ret_text, bytes, "Images have to be pushed again.");
	else
		snprintf(ret_text, bytes, "Image files restored: %zu, %s.%s", files->needs.count,
			show_size(files->needs.bytes, size),
			files->missed == 0 ? "" : " Some have to be pushed again: pxectl status");
	return ret_text;
}

/* Whoever interrupts it gets the machine back as it was. */
static int fill_node(struct ctl *ctl, struct node_conf *conf, struct backup_content *content,
	struct restore_files *files, int fd, bool silent, struct offline_info *ret_info)
{
	sigset_t before;
	int result;

	ctl_hold_signals(&before);
	(void)signal(SIGPIPE, SIG_IGN);
	result = write_files(ctl, conf, content, files->key, silent);
	if (result == CTL_OK)
		result = restore_files_run(files, conf->data_dir);
	if (result == CTL_OK && lseek(fd, 0, SEEK_SET) != 0)
		result = ctl_fail(
			ctl, CTL_REFUSED, "cannot read the backup again: %s", strerror(errno));
	if (result == CTL_OK)
		result = offline_ask(ctl, "--restore", "-", fd, ret_info);
	if (result != CTL_OK)
		take_back(ctl, conf);
	ctl_release_signals(ctl, &before);
	return result;
}

static int make_node(struct ctl *ctl, const struct invocation *in, struct backup_content *content,
	struct restore_files *files, int fd)
{
	Pxe__Settings *settings = content->settings;
	struct node_conf conf;
	struct offline_info info;
	char services[SHOW_BYTES], images[SHOW_BYTES + 128];
	const ipaddr dns_ip = msg_ip_get(settings->dns_update_ip);
	bool silent = command_flag(in, "silent");
	int result = prepare(ctl, in, content, &conf);

	if (result == CTL_OK && !silent)
		result = look_for_others(ctl, &conf, content);
	if (result != CTL_OK)
		return result;
	show_ips(settings->service_ip, settings->n_service_ip, services);
	if (silent) {
		settings->dhcp = PXE__DHCP_MODE__DHCP_OFF;
		edit_clear_bytes(&settings->service_ip, &settings->n_service_ip);
		edit_set_bytes(&settings->dns_update_ip, NULL, 0);
	}
	result = fill_node(ctl, &conf, content, files, fd, silent, &info);
	if (result != CTL_OK)
		return result;
	tell(ctl, &conf, content, &info, images_text(files, images, sizeof images));
	if (services[0] == '\0' && settings->server_ip.len > 0 && !ip_is6(conf.serve_ip))
		tell_server_ip(ctl, &conf, settings);
	if (silent)
		tell_silent(ctl, content, services, dns_ip);
	return node_setup_start(ctl, in, conf.name, NULL);
}

/* Nothing is written before all that can be known of the backup is known. */
static int restore(struct ctl *ctl, const struct invocation *in, const struct backup_source *source,
	struct passphrase *passphrase)
{
	struct restore_files files = {.ctl = ctl,
		.folder = source->folder,
		.is_partial = command_flag(in, "partial") || source->omits_images};
	struct backup_content content = {.header = NULL};
	int fd, result = backup_file_open(passphrase, source->path, &fd, &files.key);

	if (result != CTL_OK)
		return result;
	/* Who can write where backups are could put one there that boots what he likes. */
	if (files.key == NULL && passphrase->file != NULL) {
		close(fd);
		return ctl_fail(ctl, CTL_NOT_ALLOWED,
			"%s is not encrypted, so it was not created with your passphrase. If you "
			"trust it anyway, leave out --passphrase-file",
			source->path);
	}
	result = backup_file_read(ctl, fd, source->path, &content);
	if (result == CTL_OK && content.settings->next_member_id == 0)
		result = ctl_fail(ctl, CTL_USAGE, "%s contains no cluster", source->path);
	if (result == CTL_OK)
		result = restore_files_begin(&files, &content);
	if (result == CTL_OK) {
		clear_unfinished(ctl);
		result = make_node(ctl, in, &content, &files, fd);
	}
	close(fd);
	backup_needs_fini(&files.needs);
	backup_content_fini(&content);
	return result;
}

static int cmd_backup_restore(struct ctl *ctl, const struct invocation *in)
{
	struct passphrase passphrase;
	struct backup_source source;
	int result;

	if (strcmp(in->args[0], "-") == 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"cannot restore from standard input, because the backup is verified "
			"first; give a file");
	}
	if (command_text(in, "interface") == NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"backup restore needs --interface IF, the network interface where "
			"machines boot");
	}
	result = backup_source_find(ctl, in->args[0], &source);
	if (result == CTL_OK)
		result = passphrase_begin(ctl, in, &passphrase);
	if (result != CTL_OK)
		return result;
	if (strcmp(source.path, in->args[0]) != 0)
		ctl_note(ctl, "restoring the newest backup: %s", source.path);
	result = restore(ctl, in, &source, &passphrase);
	passphrase_end(&passphrase);
	return result;
}

static const struct command_option restore_options[] = {
	{"interface", "IF", false,
		"network interface on the segment where machines boot (required)"},
	{"address", "IP", false, "address of this node, if the interface has several"},
	{"node-name", "NAME", false, "name of this node (default pxe1)"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"silent", NULL, false,
		"test the backup while the old cluster may still run: no DHCP and no service "
		"addresses until you turn them on"},
	{"partial", NULL, false, "continue if image files are missing or corrupt"},
	PASSPHRASE_FILE_OPTION,
	{"no-start", NULL, false, "restore, but do not start pxed"},
};

const struct command restore_commands[] = {
	{"backup", "restore", "FILE|DIR", 1, 1,
		"create a new first node from a backup, when all nodes are lost",
		"This host, which must not be a node yet, becomes the only node of the cluster. "
		"From a directory, the newest backup is restored, with its image files. Leases "
		"granted after the backup are unknown: until they have expired, machines that "
		"are not in the backup may have to wait for an address. Run it as root.\n\n"
		"The restore is refused while a node of the cluster responds, because two "
		"clusters would give the same addresses to different machines. To test a backup, "
		"use --silent.",
		"  sudo pxectl backup restore lab.pxb --interface eth1\n"
		"  sudo pxectl backup restore /srv/backups/lab --interface eth1 --silent",
		OPTIONS(restore_options), cmd_backup_restore},
	{0},
};
