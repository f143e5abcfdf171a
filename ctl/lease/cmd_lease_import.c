/* lease import: another server's leases. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/text_file.h"
#include "ctl/client/client.h"
#include "ctl/import/common/import.h"
#include "ctl/lease/lease_send.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/site.h"
#include "proto/rule/field/rule.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define FILE_BYTES_MAX ((size_t)1 << 30)

/* ---- which files hold the leases, and in which order
 *
 * Kea's periodic cleanup renames NAME to NAME.1, merges NAME.2 and NAME.1 into NAME.completed, and
 * renames that to NAME.2. When Kea starts, it reads NAME.completed if that exists, else NAME.2 and
 * NAME.1, and then NAME. Later entries replace earlier ones.
 *
 * dnsmasq and dhcpd keep all leases in one file. dhcpd's NAME~ is the version before its last
 * rewrite, and dhcpd does not read it.
 */

#define LEASE_FILES_MAX 3

/* All strings are the import's memory. */
struct lease_files {
	const char *path[LEASE_FILES_MAX]; /* oldest first */
	size_t count;                      /* at least 1; if it is 1, the file may not exist */
	const char *note;                  /* for the operator; NULL: none */
};

/* A file that cannot be examined counts as present, so that reading it reports the error. */
static bool exists(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 || errno != ENOENT;
}

static bool has_content(const char *path)
{
	struct stat status;

	if (stat(path, &status) != 0)
		return exists(path);
	return !S_ISREG(status.st_mode) || status.st_size > 0;
}

/* The name of the current file of the set that `path` belongs to. */
static const char *kea_current(struct import *im, const char *path)
{
	static const char *const suffixes[] = {".1", ".2", ".completed"};

	for (size_t i = 0; i < ARRAY_COUNT(suffixes); i++) {
		if (!text_ends_with(path, suffixes[i]) || !exists(path))
			continue;
		const char *current = import_copy(im, path, strlen(path) - strlen(suffixes[i]));
		if (text_ends_with(current, ".csv") || exists(current))
			return current;
	}
	return path;
}

static void add_if_any(struct lease_files *files, const char *path)
{
	if (has_content(path))
		files->path[files->count++] = path;
}

static const char *kea_note(struct import *im, const char *current, const struct lease_files *files)
{
	const char *text = files->path[0];

	if (files->count == 1 && files->path[0] == current)
		return import_text(im,
			"only %s is read. Kea's cleanup moves older leases to files that end in "
			".2, .1 or .completed: if the old server has any, copy them beside it and run "
			"this again",
			current);
	for (size_t i = 1; i < files->count; i++)
		text = import_text(im, "%s, then %s", text, files->path[i]);
	if (!exists(current))
		return import_text(im,
			"only %s is read. Kea's newest leases are in %s, which is missing", text,
			current);
	return import_text(im, "reading %s", text);
}

/* `path` may be any file of the set. */
static void lease_files_of_kea(struct import *im, const char *path, struct lease_files *ret_files)
{
	const char *current = kea_current(im, path);
	const char *completed = import_text(im, "%s.completed", current);

	*ret_files = (struct lease_files){.count = 0};
	if (exists(completed)) {
		add_if_any(ret_files, completed);
	} else {
		add_if_any(ret_files, import_text(im, "%s.2", current));
		add_if_any(ret_files, import_text(im, "%s.1", current));
	}
	/* The file that was named must be readable. */
	if (ret_files->count == 0 || has_content(current) || !exists(path))
		ret_files->path[ret_files->count++] = current;
	if (exists(path) || strcmp(path, "-") == 0)
		ret_files->note = kea_note(im, current, ret_files);
}

static void lease_files_of_dhcpd(struct import *im, const char *path, struct lease_files *ret_files)
{
	const char *backup = import_text(im, "%s~", path);

	*ret_files = (struct lease_files){.path = {path}, .count = 1};
	if (text_ends_with(path, "~"))
		ret_files->note = import_text(im,
			"%s is dhcpd's backup and lacks the newest leases; they are in the file "
			"without the ~",
			path);
	else if (!has_content(path) && has_content(backup))
		ret_files->note = import_text(im,
			"if dhcpd was stopped while it rewrote its file, the leases are in %s",
			backup);
}

/* ---- the command */

static const struct server {
	const char *name;
	/* NULL: the named file has all leases. */
	void (*find)(struct import *im, const char *path, struct lease_files *ret_files);
	void (*read)(
		struct import *im, const char *path, const char *text, struct lease_list *ret_list);
} servers[] = {
	{"dnsmasq", NULL, lease_import_dnsmasq},
	{"dhcpd", lease_files_of_dhcpd, lease_import_dhcpd},
	{"kea", lease_files_of_kea, lease_import_kea},
};

static int refuse_size(const struct ctl *ctl, const char *path, size_t running, bool is_cut)
{
	if (is_cut)
		return ctl_fail(ctl, CTL_USAGE,
			"%s has more than %u entries; nothing was imported. Let the old server "
			"rewrite it (dhcpd and Kea then drop expired leases), or split it",
			path, LEASE_IMPORT_MAX);
	return ctl_fail(ctl, CTL_USAGE,
		"%s has %zu active leases, but a cluster stores at most %d; nothing was imported",
		path, running, RULE_LEASES_MAX);
}

/* "; refused: 8 in no subnet, 3 another machine's, 1 for another reason", as far as nodes say it. */
static void report_refused(const struct ctl *ctl, const struct lease_sent *sent)
{
	size_t others = sent->refused - sent->no_subnet - sent->in_use;
	char text[160];
	struct strbuf list = strbuf_over(text, sizeof text);

	if (sent->no_subnet > 0)
		strbuf_item(&list, ", ", "%zu in no subnet", sent->no_subnet);
	if (sent->in_use > 0)
		strbuf_item(&list, ", ", "%zu in use by another machine", sent->in_use);
	if (others > 0)
		strbuf_item(&list, ", ", "%zu for another reason", others);
	if (sent->no_subnet + sent->in_use > 0)
		fprintf(ctl->out, "; refused: %s", text);
}

static void report(const struct ctl *ctl, const struct lease_list *list, uint64_t now_s,
	const struct lease_sent *sent, size_t bad, bool dry_run)
{
	size_t expired = 0, inactive = 0, without_mac = 0, taken = sent->taken + sent->known;

	for (size_t i = 0; i < list->count; i++) {
		const struct lease_entry *entry = &list->entry[i];
		inactive += !entry->superseded && !entry->active;
		expired += !entry->superseded && entry->active && entry->expires_s <= now_s;
		without_mac += lease_entry_runs(entry, now_s) && entry->mac_size == 0;
	}
	ctl_record(
		ctl, json_pack("{s:b, s:{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}}",
			     "dry_run", dry_run, "counts", "imported", (json_int_t)taken,
			     "already_present", (json_int_t)sent->known, "refused",
			     (json_int_t)sent->refused, "no_subnet", (json_int_t)sent->no_subnet,
			     "in_use", (json_int_t)sent->in_use, "expired", (json_int_t)expired,
			     "inactive", (json_int_t)inactive, "superseded",
			     (json_int_t)sent->older, "not_understood", (json_int_t)bad, "not_sent",
			     (json_int_t)sent->left, "remembered", (json_int_t)sent->remembered));
	fprintf(ctl->out, "%zu %s %s, %zu refused, %zu had expired, %zu not in use", taken,
		taken == 1 ? "lease" : "leases", dry_run ? "would be imported" : "imported",
		sent->refused, expired, inactive);
	if (bad > 0)
		fprintf(ctl->out, ", %zu not understood", bad);
	if (sent->older > 0)
		fprintf(ctl->out, ", %zu superseded by a newer lease", sent->older);
	if (sent->known > 0)
		fprintf(ctl->out, "; %zu %s already present", sent->known,
			sent->known == 1 ? "was" : "were");
	if (sent->remembered > 0)
		fprintf(ctl->out, "; %zu previous %s remembered", sent->remembered,
			sent->remembered == 1 ? "address" : "addresses");
	report_refused(ctl, sent);
	fputc('\n', ctl->out);
	fflush(ctl->out); /* what held the signals may end the program next */
	if (without_mac > 0)
		ctl_hint(ctl,
			"the MAC address of %zu DHCPv6 %s is not certain. Such a client may"
			" get a new address when it renews; its old one is not reused before the "
			"lease ends",
			without_mac, without_mac == 1 ? "client" : "clients");
	if (sent->no_subnet > 0)
		ctl_note(ctl,
			"a lease needs its subnet first: pxectl apply -f site.yaml, or pxectl "
			"subnet add; then run this again");
	if (sent->left > 0)
		fprintf(ctl->err, "stopped with %zu %s left; run it again to continue\n",
			sent->left, sent->left == 1 ? "lease" : "leases");
}

/* Without the cluster it is open which of them count, and which it has or refuses. */
static void note_alone(
	const struct ctl *ctl, const struct lease_list *list, uint64_t now_s, const char *why)
{
	const struct lease_subnet families[] = {
		{0, UINT32_MAX, false}, {(ipaddr)UINT32_MAX + 1, ~(ipaddr)0, false}};
	size_t older = lease_import_choose(list, families, ARRAY_COUNT(families), now_s);

	if (older > 0)
		ctl_note(ctl,
			"%zu of them %s for machines that have a newer lease, and will be "
			"skipped if both are in the same subnet",
			older, older == 1 ? "is" : "are");
	ctl_note(ctl,
		"counted from the file only; it is unknown which leases the cluster already has "
		"or would refuse%s%s",
		why[0] != '\0' ? ": " : "", why);
}

static int take(
	struct ctl *ctl, struct import *im, struct lease_list *list, const char *path, bool dry_run)
{
	uint64_t now_s = (uint64_t)time(NULL);
	struct lease_sent sent = {0};
	size_t running = 0, bad = import_remark_count(im);
	Pxe__InfoQuery info = PXE__INFO_QUERY__INIT;
	sigset_t before;
	int result = CTL_OK;

	for (size_t i = 0; i < list->count; i++)
		running += lease_entry_runs(&list->entry[i], now_s);
	if (list->is_cut || running > RULE_LEASES_MAX)
		return refuse_size(ctl, path, running, list->is_cut);
	bool is_alone = dry_run && running > 0 &&
			client_try_request(ctl, &info.base, CLIENT_ANY_REPLY, NULL) != CTL_OK;
	/* Who breaks it off is told how far it came. */
	ctl_hold_signals(&before);
	if (is_alone)
		sent.taken = running;
	else if (running > 0 || (!dry_run && list->count > 0))
		result = lease_send(ctl, im, list, now_s, dry_run, &sent);
	report(ctl, list, now_s, &sent, bad, dry_run);
	ctl_release_signals(ctl, &before);
	if (is_alone)
		note_alone(ctl, list, now_s, client_error(ctl));
	/* A trial that says what would be refused has done its work. */
	return result == CTL_OK && (dry_run ? 0 : sent.refused) + bad > 0 ? CTL_NO : result;
}

/* All files of the server, or none: a part of a journal would bring back leases that have ended. */
static int read_files(struct ctl *ctl, struct import *im, const struct server *server,
	const char *path, struct lease_list *ret_list)
{
	struct lease_files files = {.path = {path}, .count = 1};

	if (server->find != NULL)
		server->find(im, path, &files);
	if (files.note != NULL)
		ctl_hint(ctl, "%s", files.note);
	*ret_list = (struct lease_list){.count = 0};
	for (size_t i = 0; i < files.count; i++) {
		struct lease_list part;
		char why[128], *text;
		size_t bytes;

		if (text_file_read(files.path[i], FILE_BYTES_MAX, &text, &bytes, why, sizeof why) !=
			0)
			return ctl_fail(
				ctl, CTL_USAGE, "%s cannot be read: %s", files.path[i], why);
		server->read(im, files.path[i], text, &part);
		free(text);
		lease_import_append(ret_list, &part);
	}
	return CTL_OK;
}

static void note_left_out(const struct ctl *ctl, struct import *im, const struct server *server,
	const char *path, const struct lease_list *list)
{
	for (size_t i = 0; i < import_remark_count(im) && i < LEASE_TOLD_MAX; i++) {
		const struct import_remark *remark = import_remark_at(im, i);

		fprintf(ctl->err, "%s:%u: %s\n", remark->at.file, remark->at.line, remark->text);
		ctl_record_remark(ctl, "errors",
			&(struct report_remark){.kind = "file",
				.advice = CODE(file_invalid),
				.text = remark->text,
				.file = remark->at.file,
				.line = remark->at.line});
	}
	if (import_remark_count(im) > LEASE_TOLD_MAX)
		ctl_note(ctl, "and %zu more that cannot be read",
			import_remark_count(im) - LEASE_TOLD_MAX);
	if (list->unsupported > 0)
		ctl_hint(ctl,
			"%zu DHCPv6 %s left out: the cluster assigns no temporary addresses and delegates no prefixes",
			list->unsupported, list->unsupported == 1 ? "entry is" : "entries are");
	if (list->count == 0 && import_remark_count(im) > 0)
		ctl_note(ctl, "%s contains no %s leases; is it from a different server?", path,
			server->name);
	else if (list->count == 0)
		ctl_note(ctl, "there are no leases in %s", path);
}

static int import_file(struct ctl *ctl, const struct invocation *in, const struct server *server)
{
	struct import *im = import_new();
	struct lease_list list;
	const char *path = in->args[0];
	int result = read_files(ctl, im, server, path, &list);

	if (result == CTL_OK) {
		note_left_out(ctl, im, server, path, &list);
		result = take(ctl, im, &list, path, command_flag(in, "dry-run"));
	}
	free(list.entry);
	import_free(im);
	return result;
}

static int cmd_lease_import(struct ctl *ctl, const struct invocation *in)
{
	const char *from = command_text(in, "from");
	const struct server *server =
		ARRAY_FIND(servers, ARRAY_COUNT(servers), name, from != NULL ? from : "");

	return server != NULL ? import_file(ctl, in, server)
			      : ctl_fail(ctl, CTL_USAGE, "--from: write dnsmasq, dhcpd or kea");
}

static const struct command_option lease_import_options[] = {
	{"from", "SERVER", false, "dnsmasq, dhcpd or kea (required)"},
	{"dry-run", NULL, false, "show what would happen to each lease, change nothing"},
};

const struct command lease_import_commands[] = {
	{"lease", "import", "FILE", 1, 1, "import the leases of another DHCP server",
		"Stop the other server first, and import before you set dhcp=on. Refused leases "
		"are reported with their line. It is safe to run this again. Kea's older leases are "
		"read from FILE.2, FILE.1 or FILE.completed, so keep these beside FILE.",
		"  pxectl lease import --from dnsmasq /var/lib/misc/dnsmasq.leases",
		OPTIONS(lease_import_options), cmd_lease_import},
	{0},
};
