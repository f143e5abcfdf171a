/* cluster recover: the last survivor goes on alone, with all that its copy holds.
 *
 *   look (pxed --offline-info) -> does another node run? -> show -> the cluster's name is typed
 *        -> copy of the database -> pxed --recover -> next steps
 */
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/cluster/offline.h"
#include "ctl/object/objects.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/cred/node_conf.h"
#include "proto/finding/node_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RECOVER_PATH_BYTES  600
#define RECOVER_LOOK_MS     2000
#define RECOVER_CHUNK_BYTES (256u << 10)

static void show(const struct ctl *ctl, const struct offline_info *info)
{
	char when[SHOW_BYTES];

	show_clock(info->stamp_ms, when);
	fprintf(ctl->err,
		"cluster %s, as stored on node %s: entry %" PRIu64 " of %s, %" PRIu64
		" leases, epoch %" PRIu64 "\n",
		info->cluster, info->node, info->applied, when, info->leases, info->epoch);
	for (size_t i = 0; i < info->member_count; i++) {
		const struct offline_member *member = &info->member[i];
		fprintf(ctl->err, "  %-12s %-8s %-18s %s\n", member->name, member->role,
			member->address,
			member->id == info->self ? "continues as the only node"
						 : "is removed, and cannot return with its "
						   "current data");
	}
	fprintf(ctl->err,
		"All other nodes must be permanently off, and recover must run on one surviving "
		"node only: two recovered nodes\n"
		"would give the same addresses to different machines. If another node can be "
		"started instead, do that.\n");
	if (info->rolled_back)
		fprintf(ctl->err,
			"This node or another one was rolled back, so other nodes have changes that this one lacks.\n");
	if (info->lossless) {
		fprintf(ctl->err,
			"This node took part in every change of the pair, so none is lost unless its disk "
			"is an old copy.\n" OFFLINE_PAIR_BOOTS "\n");
		return;
	}
	fprintf(ctl->err,
		"Changes that the others committed after that entry are lost. For %s, machines "
		"that this copy does not know\n"
		"must wait, or get an address from this node's fallback pool.\n",
		TEXT_DURATION_SHORT(info->unknown_s * 1000));
}

/* Another running node has newer state, or would lease the same addresses. */
static int look_for_others(struct ctl *ctl)
{
	char text[RECOVER_PATH_BYTES];
	struct strbuf names = strbuf_over(text, sizeof text);
	const Pxe__Status *status;

	ctl->reads_old_state = true;
	/* A fenced node serves nothing. */
	if (client_try_status(ctl, NULL, RECOVER_LOOK_MS, &status) != CTL_OK || status->left_behind)
		return CTL_OK;
	for (size_t i = 0; i < status->n_nodes; i++)
		if (status->nodes[i]->silent_ms == 0)
			strbuf_item(&names, ", ", "%s", status->nodes[i]->name);
	if (!cluster_is(status, CLUSTER_NO_QUORUM)) {
		return ctl_fail(ctl, CTL_REFUSED,
			"the cluster is running and has a quorum (%s). Start this node:  "
			"systemctl start pxecluster\n"
			"  If a recovery has fenced it, it reports that and what to do",
			text);
	}
	return ctl_fail(ctl, CTL_REFUSED,
		"%s %s still running. Start this node: together they may have a quorum. If "
		"not, stop pxecluster on all nodes but one, and recover there",
		text, strchr(text, ',') != NULL ? "are" : "is");
}

/* The cluster's name, typed. */
static int ask(const struct ctl *ctl, const struct offline_info *info)
{
	char answer[OFFLINE_NAME_BYTES + 2] = "";

	if (ctl->yes)
		return CTL_OK;
	if (!isatty(STDIN_FILENO)) {
		return ctl_fail(ctl, CTL_USAGE,
			"this requires typing the cluster's name: run it in a terminal, or with "
			"--yes");
	}
	fprintf(ctl->err, "Type the cluster's name to continue: ");
	fflush(ctl->err);
	if (fgets(answer, sizeof answer, stdin) == NULL)
		answer[0] = '\0';
	answer[strcspn(answer, "\n")] = '\0';
	if (strcmp(answer, info->cluster) == 0)
		return CTL_OK;
	fprintf(ctl->err, "nothing was changed\n");
	return CTL_NO;
}

/* ---- the copy */

static int copy_bytes(int from, int to)
{
	uint8_t *chunk = mem_alloc(RECOVER_CHUNK_BYTES);
	ssize_t got;
	int result = 0;

	while (result == 0 && (got = read(from, chunk, RECOVER_CHUNK_BYTES)) != 0)
		result = got < 0 ? -errno : file_write_all(to, chunk, (size_t)got);
	free(chunk);
	return result == 0 && fsync(to) != 0 ? -errno : result;
}

static int copy_file(int from_dir, int to_dir, const char *name)
{
	int from = openat(from_dir, name, O_RDONLY | O_CLOEXEC);
	int to =
		from < 0 ? -1 : openat(to_dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int result = to < 0 ? -errno : copy_bytes(from, to);

	if (from >= 0)
		close(from);
	if (to >= 0 && close(to) != 0 && result == 0)
		result = -errno;
	return result;
}

/* All regular files of a directory, into a new one beside. 0 or negative errno. */
static int copy_directory(const char *from, const char *to)
{
	DIR *list = opendir(from);
	int to_dir = list == NULL || mkdir(to, 0700) != 0
			     ? -1
			     : open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int result = to_dir < 0 ? -errno : 0;
	const struct dirent *entry;
	struct stat info;

	while (result == 0 && (entry = readdir(list)) != NULL)
		if (fstatat(dirfd(list), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
			S_ISREG(info.st_mode))
			result = copy_file(dirfd(list), to_dir, entry->d_name);
	if (result == 0 && fsync(to_dir) != 0)
		result = -errno;
	if (to_dir >= 0)
		close(to_dir);
	if (list != NULL)
		closedir(list);
	return result;
}

static int keep_copy(const struct ctl *ctl, const char *data)
{
	char from[RECOVER_PATH_BYTES], to[RECOVER_PATH_BYTES], when[32] = "";
	time_t now = time(NULL);
	struct tm tm;
	int result;

	if (localtime_r(&now, &tm) != NULL)
		strftime(when, sizeof when, "%Y%m%d-%H%M%S", &tm);
	snprintf(from, sizeof from, "%s/state.mdb", data);
	snprintf(to, sizeof to, "%s/state.mdb.before-recover-%s", data, when);
	result = copy_directory(from, to);
	if (result != 0) {
		return ctl_fail(ctl, result == -EACCES ? CTL_NOT_ALLOWED : CTL_REFUSED,
			"cannot copy %s to %s: %s%s; nothing was changed", from, to,
			strerror(-result), result == -EACCES ? " (use sudo)" : "");
	}
	ctl_note(ctl, "  the previous database is kept in %s", to);
	return CTL_OK;
}

/* ---- the command */

static void tell_next(struct ctl *ctl, const struct offline_info *info)
{
	offline_record(ctl, info, info->node);
	fprintf(ctl->out, "cluster %s continues with only node %s (epoch %" PRIu64 ")\n",
		info->cluster, info->node, info->epoch);
	fflush(ctl->out);
	ctl_note(ctl,
		"Next:  systemctl start pxecluster\n"
		"  On each other node, before it comes back: stop pxed, move its configuration "
		"and data away, and\n"
		"  join it again:  pxectl cluster token create  (here),  pxectl cluster join "
		"TOKEN  (there).");
	if (info->lossless)
		return;
	offline_tell_steps(ctl);
	ctl_note(ctl,
		"  Machines that this copy does not know wait for up to %s; see: pxectl status",
		TEXT_DURATION_SHORT(info->unknown_s * 1000));
}

static int cmd_cluster_recover(struct ctl *ctl, const struct invocation *in)
{
	struct offline_info info;
	struct node_conf conf;
	char error[NODE_CONF_ERROR_BYTES];
	int result = node_conf_load(ctl->directory, &conf, error, sizeof error);

	(void)in;
	if (result != 0) {
		return ctl_fail(ctl, result == -EACCES ? CTL_NOT_ALLOWED : CTL_NOT_FOUND,
			"%s%s\n  Run this on the node that survived", error,
			result == -EACCES ? " (use sudo)" : "");
	}
	result = offline_ask(ctl, "--offline-info", NULL, -1, &info);
	if (result != CTL_OK)
		return result;
	if (info.member_count == 1 && info.member[0].id == info.self && !info.rolled_back) {
		return ctl_fail(ctl, CTL_REFUSED,
			"node %s is the only node of cluster %s: there is nothing to recover from; "
			"start it:  systemctl start pxecluster",
			info.node, info.cluster);
	}
	result = look_for_others(ctl);
	if (result != CTL_OK)
		return result;
	show(ctl, &info);
	result = ask(ctl, &info);
	if (result == CTL_OK)
		result = keep_copy(ctl, conf.data_dir);
	if (result == CTL_OK)
		result = offline_ask(ctl, "--recover", NULL, -1, &info);
	if (result == CTL_OK)
		tell_next(ctl, &info);
	return result;
}

/* ---- cluster known: ends the time after a recovery in which new machines wait */

static int cmd_cluster_known(struct ctl *ctl, const struct invocation *in)
{
	Pxe__LeasesKnown known = PXE__LEASES_KNOWN__INIT;
	const Pxe__Status *status;
	char question[640];
	int result = client_status(ctl, &status);

	(void)in;
	if (result != CTL_OK)
		return result;
	if (status->unknown_until_ms <= status->cluster_ms) {
		return objects_print_done(ctl, "cluster", status->cluster, "knows all leases",
			status->revision, "nothing to do");
	}
	snprintf(question, sizeof question,
		"For another %s, leases that cluster %s does not know may still be active: those "
		"granted by the lost nodes.\n"
		"Continue only if none is: every machine is off, or its address is shown by: "
		"pxectl lease list\n"
		"A running machine that is not listed may end up sharing its address with "
		"another.",
		TEXT_DURATION_SHORT(
			(status->unknown_until_ms - status->cluster_ms + 999) / 1000 * 1000),
		status->cluster);
	result = (int)ctl_confirm(ctl, question);
	if (result != CTL_OK)
		return result;
	known.until_ms = status->unknown_until_ms;
	return objects_change(ctl, &known.base, "cluster", status->cluster,
		"gives addresses to new machines again");
}

const struct command recover_commands[] = {
	{"cluster", "recover", "", 0, 0,
		"continue with only this node after the others are permanently lost; stop pxed "
		"first",
		"The other nodes must be off, and have to join again. Changes that they "
		"committed without this node are lost; a pair has no such changes. A copy of the database is kept.",
		"  sudo systemctl stop pxecluster && sudo pxectl cluster recover", NO_OPTIONS,
		cmd_cluster_recover},
	{"cluster", "known", "", 0, 0,
		"after recover or restore: confirm that all active leases are listed; asks first",
		"New machines then no longer have to wait for an address (see: pxectl status). "
		"Use it when all machines are off, or when 'pxectl lease list' shows every "
		"running machine. If a machine uses an address that is not listed, another "
		"machine may be given the same address.",
		"  sudo pxectl cluster known --yes", NO_OPTIONS, cmd_cluster_known},
	{0},
};
