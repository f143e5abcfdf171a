/* import: another server's configuration as a site file on stdout, judged as `apply` will judge it;
 * nothing is changed. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/import/common/import_boot.h"
#include "ctl/import/compare/import_compare.h"
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/kea/import_kea.h"
#include "ctl/import/source/old_load.h"
#include "ctl/site/export/site_json.h"
#include "ctl/site/read/site.h"
#include "proto/diag/codes/site.h"

#include <string.h>
#include <unistd.h>

/* The value that an error is about: of a key, what stands behind it. */
static struct yaml_node *value_of(const struct yaml_node *node)
{
	struct yaml_node *child = node->parent != NULL ? node->parent->first : NULL;

	while (child != NULL && child != node && child->key != node)
		child = child->next;
	return child != NULL ? child : node->parent;
}

/* What the cluster would refuse gets a remark at its place, with the line that it comes from. */
static void judge(struct import *im)
{
	struct site *site = site_of_tree(import_root(im));
	const struct yaml_node *node;
	const char *text;
	size_t index = 0;

	site_check(site, NULL);
	while (site_next_error(site, &index, &node, &text)) {
		const struct import_at at = {
			node != NULL && node->file != NULL ? node->file : "site",
			node != NULL ? node->line : 0};

		import_remark(im, IMPORT_TODO, at, node != NULL ? value_of(node) : NULL,
			"the cluster would reject this: %s", text);
	}
	if (site_errors(site) > SITE_ERRORS_MAX)
		import_remark(im, IMPORT_TODO, (struct import_at){"site", 0}, NULL,
			"and %zu more errors; pxectl validate -f lists them",
			site_errors(site) - SITE_ERRORS_MAX);
	site_close(site);
}

/* Machines to compare are words that are no paths. */
static size_t take_machines(const struct invocation *in, struct import_source *sources,
	size_t *ret_sources, const char **machines)
{
	size_t count = 0;

	*ret_sources = 0;
	for (size_t i = 0; i < in->arg_count; i++) {
		const char *word = in->args[i];

		if (command_flag(in, "compare") && access(word, F_OK) != 0 &&
			strchr(word, '/') == NULL)
			machines[count++] = word;
		else
			sources[(*ret_sources)++].path = word;
	}
	return count;
}

static int compare(struct ctl *ctl, struct import *im, const char *const *machines, size_t count)
{
	const size_t lost = import_count(im, IMPORT_LEFT_OUT);
	const int result = import_compare(ctl, old_of(im), machines, count);
	const struct old_todo *unevaluated = old_of(im)->unevaluated;

	if (result != CTL_OK && result != CTL_NO)
		return result;
	for (const struct old_todo *at = unevaluated; at != NULL; at = at->next)
		ctl_note(ctl, "%s:%u: not compared: %s", at->at.file, at->at.line, at->text);
	if (unevaluated != NULL)
		ctl_note(ctl,
			"rewrite these lines in a copy of the configuration, or check their effect "
			"yourself and remove them from the copy. Then compare again");
	else if (lost > 0)
		ctl_note(ctl,
			"not imported, and therefore not compared: %zu %s of the configuration; "
			"run the import without --compare for details",
			lost, lost == 1 ? "line" : "lines");
	if (result == CTL_OK && unevaluated == NULL && import_count(im, IMPORT_TODO) > 0)
		ctl_note(ctl,
			"the comparison makes the same assumptions as the import, so it does not settle the import's TODOs");
	return unevaluated != NULL ? CTL_NO : result;
}

static void report(const struct ctl *ctl, struct import *im, bool has_failed)
{
	static const char *const kinds[] = {
		[IMPORT_NOTE] = "file", [IMPORT_TODO] = "todo", [IMPORT_LEFT_OUT] = "not_imported"};

	import_report(im, ctl->err);
	for (size_t i = 0; i < import_remark_count(im); i++) {
		const struct import_remark *remark = import_remark_at(im, i);
		const char *list = has_failed ? "errors" : "warnings";

		ctl_record_remark(ctl, remark->kind == IMPORT_NOTE ? "notes" : list,
			&(struct report_remark){.kind = kinds[remark->kind],
				.advice = remark->kind == IMPORT_NOTE   ? NO_CODE
					  : strcmp(list, "errors") == 0 ? CODE(file_invalid)
									: CODE(import_incomplete),
				.text = remark->text,
				.file = remark->at.file,
				.line = remark->at.line});
	}
}

static int write_site(
	const struct ctl *ctl, struct import *im, const char *server, const char *path)
{
	const struct old *old = old_of(im);

	if (old->first[OLD_SUBNET] == NULL &&
		(old->ip6 == NULL || old->ip6->first[OLD_SUBNET] == NULL))
		import_remark(im, IMPORT_TODO, (struct import_at){path, 0}, NULL,
			"the configuration defines no subnet or address range. If these are in "
			"other files, such as in /etc/dnsmasq.d, import all files in one command");
	judge(im);
	if (ctl->format == CTL_JSON && site_json_print(ctl, import_root(im)) != CTL_OK)
		return CTL_REFUSED;
	if (ctl->format != CTL_JSON && import_write(im, server, ctl->out) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot write the site file");
	report(ctl, im, false);
	return import_count(im, IMPORT_LEFT_OUT) + import_count(im, IMPORT_TODO) > 0 ? CTL_NO
										     : CTL_OK;
}

static int cmd_import(struct ctl *ctl, const struct invocation *in)
{
	struct import_source sources[COMMAND_ARGS_MAX] = {0};
	const char *machines[COMMAND_ARGS_MAX], *server = in->command->verb;
	size_t count, machine_count = take_machines(in, sources, &count, machines);

	if (count == 0)
		return ctl_fail(ctl, CTL_USAGE,
			"file '%s' not found; specify the old server's configuration file",
			machines[0]);
	struct import *im = import_new();
	if (command_text(in, "tftp-server") != NULL)
		old_load_set_server(im, command_text(in, "tftp-server"));
	if (command_text(in, "tftp-root") != NULL)
		import_boot_set_directory(im, command_text(in, "tftp-root"));
	int result = strcmp(server, "dnsmasq") == 0 ? import_dnsmasq(im, sources, count)
		     : strcmp(server, "dhcpd") == 0 ? import_dhcpd(im, sources, count)
						    : import_kea(im, sources, count);
	if (result != 0) {
		report(ctl, im, true);
		result = ctl_fail(ctl, CTL_USAGE, "not imported: see above");
	} else if (command_flag(in, "compare")) {
		result = compare(ctl, im, machines, machine_count);
	} else {
		result = write_site(ctl, im, server, sources[0].path);
	}
	import_free(im);
	return result;
}

static const struct command_option import_options[] = {
	{"compare", NULL, false,
		"instead, show where the cluster's DHCPv4 replies and boot files would differ from "
		"the old server's; "
		"for all details of one machine, add its MAC address, client identifier or name "
		"after the files"},
	{"tftp-server", "ADDRESS", false,
		"the next-server whose files the cluster takes over, or none; other next-servers "
		"are kept (default: the old server, if its address is known, else a guess)"},
	{"tftp-root", "DIR", false,
		"the directory on this host that has the old TFTP server's files (default: "
		"dnsmasq's tftp-root)"},
};

const struct command import_commands[] = {
	{"import", "dnsmasq", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print dnsmasq's configuration as a site file; changes nothing",
		"Accepts files and directories; included files are read, too. Unsupported "
		"statements are reported with file and line. Exit code 1 if something needs your "
		"attention.",
		"  pxectl import dnsmasq /etc/dnsmasq.conf /etc/dnsmasq.d > site.yaml\n"
		"  pxectl import dnsmasq /etc/dnsmasq.conf --compare\n"
		"  pxectl import dnsmasq /etc/dnsmasq.conf --compare 52:54:00:aa:00:02",
		OPTIONS(import_options), cmd_import},
	{"import", "dhcpd", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print ISC dhcpd's configuration as a site file; changes nothing",
		"Unsupported statements are reported with file and line. Exit code 1 if "
		"something needs your attention.",
		"  pxectl import dhcpd /etc/dhcp/dhcpd.conf > site.yaml\n"
		"  pxectl import dhcpd dhcpd.conf dhcpd6.conf > site.yaml",
		OPTIONS(import_options), cmd_import},
	{"import", "kea", "PATH ...", 1, COMMAND_ARGS_MAX,
		"print Kea's configuration as a site file; changes nothing",
		"Unsupported statements are reported with file and line. Exit code 1 if "
		"something needs your attention.",
		"  pxectl import kea /etc/kea/kea-dhcp4.conf > site.yaml\n"
		"  pxectl import kea kea-dhcp4.conf kea-dhcp6.conf > site.yaml",
		OPTIONS(import_options), cmd_import},
	{0},
};
