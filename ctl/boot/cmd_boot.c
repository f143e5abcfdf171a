/* boot history, boot log, boot explain, watch. */
#include "ctl/boot/cmd_boot.h"

#include "ctl/boot/boot_merge.h"
#include "ctl/boot/machine_word.h"
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "proto/value/value.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/msg_json.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ASK_NODE_MS       3000
#define HISTORY_LIMIT     100
#define HISTORY_LIMIT_MAX 8192 /* as many boots as a node keeps */
#define LOG_LIMIT         1000
#define LOG_PAGE          1900 /* the most lines that a node returns at a time */
#define ADVICE_MAX        5

/* ---- asking all nodes */

/* Sends requests to one node. Returns an exit code, without printing the error. */
typedef int query_cb(struct ctl *ctl, void *ctx);

/* Query each node that serves machines; at least one must respond. */
static int query_all(struct ctl *ctl, query_cb *query, void *ctx)
{
	const Pxe__ObjectList *members;
	char text[256];
	struct strbuf missing = strbuf_over(text, sizeof text);
	size_t answered = 0;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, "", &members);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; ctl->node == NULL && i < members->n_members; i++) {
		struct ctl one = *ctl;
		if (members->members[i]->role == PXE__MEMBER_ROLE__MEMBER_WITNESS)
			continue;
		one.node = members->members[i]->name;
		one.client = NULL;
		one.timeout_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : ASK_NODE_MS;
		if (query(&one, ctx) == CTL_OK)
			answered++;
		else
			strbuf_item(&missing, ", ", "%.40s", one.node);
		client_close(one.client);
	}
	if (answered == 0) /* --node is given, or only the current connection works */
		return client_report(ctl, query(ctl, ctx));
	if (missing.bytes > 0)
		ctl_note(
			ctl, "%s did not respond; events that no other node saw are missing", text);
	return CTL_OK;
}

/* ---- history */

static bool take_boots(void *ctx, const Pxe__AdminReply *reply)
{
	Pxe__BootHistory *all = ctx;

	if (reply->body_case == PXE__ADMIN_REPLY__BODY_BOOT_HISTORY)
		boot_merge(all, reply->boot_history);
	return true;
}

struct history {
	Pxe__BootHistoryQuery query;
	Pxe__BootHistory *all;
};

static int query_history(struct ctl *ctl, void *ctx)
{
	struct history *history = ctx;

	return client_try_stream(ctl, &history->query.base,
		&(struct client_call){.on_reply = take_boots, .ctx = history->all});
}

static const char *boot_state(Pxe__BootState state)
{
	switch (state) {
	case PXE__BOOT_STATE__BOOT_RUNNING: return "running";
	case PXE__BOOT_STATE__BOOT_STALLED: return "STALLED";
	case PXE__BOOT_STATE__BOOT_UP: return "up";
	case PXE__BOOT_STATE__BOOT_REPORTED: return "reported";
	case PXE__BOOT_STATE__BOOT_FAILED: return "FAILED";
	case PXE__BOOT_STATE__BOOT_REPLACED: return "began again";
	case PXE__BOOT_STATE__BOOT_TO_DISK: return "to its disk";
	case PXE__BOOT_STATE__BOOT_INSTALLING: return "installing";
	case PXE__BOOT_STATE__BOOT_INSTALLED: return "installed";
	case PXE__BOOT_STATE__BOOT_NOTHING: return "nothing to boot";
	case PXE__BOOT_STATE__BOOT_HANDED_OVER: return "handed over";
	case PXE__BOOT_STATE__BOOT_UNKNOWN: return "unknown";
	case PXE__BOOT_STATE__BOOT_STATE_NONE:
	case _PXE__BOOT_STATE_IS_INT_SIZE: break;
	}
	return "?";
}

static char *nodes_of(const Pxe__Boot *boot, char ret_text[SHOW_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, SHOW_BYTES);

	for (size_t i = 0; i < boot->n_nodes; i++)
		strbuf_item(&text, ",", "%s", boot->nodes[i]);
	return ret_text;
}

static const struct table_column history_columns[] = {{"WHEN", false, false},
	{"HOST", false, false}, {"PROFILE", false, false}, {"STATE", false, false},
	{"TOOK", true, false}, {"NODES", false, false}, {"IP", false, true}, {"MAC", false, true},
	{"WHERE", false, false}};

static void history_row(struct table *table, const Pxe__Boot *boot)
{
	char text[SHOW_BYTES];

	table_cell(table, show_clock(boot->started_ms, text));
	table_cell(table, boot->host[0] != '\0' ? boot->host : show_mac(&boot->mac, text));
	table_cell(table, boot->profile);
	table_cell(table, boot_state(boot->state));
	table_cellf(table, "%" PRIu64 ".%" PRIu64 " s", (boot->newest_ms - boot->started_ms) / 1000,
		(boot->newest_ms - boot->started_ms) % 1000 / 100);
	table_cell(table, nodes_of(boot, text));
	table_cell(table, show_ip_pair(&boot->ip, &boot->ip6, text));
	table_cell(table, show_mac(&boot->mac, text));
	table_cell(table, boot->text);
}

/* The first row of a machine is its newest boot. Machines with the same cause share one line. */
static bool needs_advice(const Pxe__BootHistory *all, size_t index)
{
	const Pxe__Boot *boot = all->boots[index];

	for (size_t i = 0; i < index && boot->advice[0] != '\0'; i++)
		if ((all->boots[i]->cause == boot->cause && all->boots[i]->advice[0] != '\0') ||
			(all->boots[i]->mac.len == boot->mac.len &&
				memcmp(all->boots[i]->mac.data, boot->mac.data, boot->mac.len) ==
					0))
			return false;
	return boot->advice[0] != '\0';
}

static int print_history(struct ctl *ctl, const Pxe__BootHistory *all, size_t limit)
{
	struct table *table = table_new(history_columns, ARRAY_COUNT(history_columns));
	const size_t count = all->n_boots < limit ? all->n_boots : limit;
	char mac[SHOW_BYTES], clean[512];

	for (size_t i = 0; i < count; i++)
		history_row(table, all->boots[i]);

	const int result = show_table(ctl, table);
	fflush(ctl->out);
	for (size_t i = 0, advised = 0; i < count && advised < ADVICE_MAX; i++) {
		const Pxe__Boot *boot = all->boots[i];

		if (!needs_advice(all, i))
			continue;
		advised++;
		ctl_note(ctl, "next step for %s: %s",
			boot->host[0] != '\0' ? boot->host : show_mac(&boot->mac, mac),
			event_text_clean(boot->advice, clean, sizeof clean));
	}
	return result;
}

static int cmd_boot_history(struct ctl *ctl, const struct invocation *in)
{
	struct history history = {.query = PXE__BOOT_HISTORY_QUERY__INIT};
	struct machine_filter filter;
	uint64_t limit = HISTORY_LIMIT;
	int result = command_number(ctl, in, "limit", HISTORY_LIMIT_MAX, &limit);

	if (result == CTL_OK)
		result = machine_filter_read(ctl, in->args, in->arg_count, &filter);
	if (result != CTL_OK)
		return result;
	history.all = mem_alloc(sizeof *history.all);
	pxe__boot_history__init(history.all);
	history.query.limit = (uint32_t)limit;
	history.query.filter = filter.pattern;
	history.query.hosts = filter.selected.name;
	history.query.n_hosts = filter.selected.count;
	result = query_all(ctl, query_history, &history);
	if (result == CTL_OK && history.all->n_boots == 0)
		result = machine_filter_check(ctl, &filter);
	if (result == CTL_OK)
		result = ctl->format == CTL_JSON ? ctl_print_json(ctl, &history.all->base)
						 : print_history(ctl, history.all, limit);
	if (result == CTL_OK && history.all->n_boots == 0 && !filter.is_empty &&
		ctl->format != CTL_JSON)
		ctl_note(ctl,
			"no boot was seen; for a machine with another MAC address, see pxectl machine list --unknown");
	pxe__boot_history__free_unpacked(history.all, NULL);
	select_names_fini(&filter.selected);
	return result;
}

/* ---- log */

/* is_brief: only the time of day, without the date and milliseconds. */
static void print_event(const struct ctl *ctl, const Pxe__Event *event, bool is_brief)
{
	char line[EVENT_TEXT_BYTES], when[SHOW_BYTES], node[64];

	if (ctl->format == CTL_JSON) {
		char *json = msg_json(&event->base, false);
		fprintf(ctl->out, "%s\n", json != NULL ? json : "{}");
		free(json);
		return;
	}
	if (is_brief)
		fputs(show_time_of_day(event->at_ms, when), ctl->out);
	else
		fprintf(ctl->out, "%s.%03u", show_clock(event->at_ms, when),
			(unsigned)(event->at_ms % 1000));
	fprintf(ctl->out, " %-8s %s\n", event_text_clean(event->node, node, sizeof node),
		event_text_line(event, line));
}

struct log {
	struct machine_filter filter;
	uint64_t limit;
	struct boot_merge_events all;
	uint64_t stored; /* the most lines that one node has */
	/* The reply that is being read. */
	uint64_t page_lines, earlier;
};

static bool take_line(void *ctx, const Pxe__AdminReply *reply)
{
	struct log *log = ctx;

	if (reply->body_case == PXE__ADMIN_REPLY__BODY_EVENT) {
		boot_merge_add(&log->all, msg_copy(&reply->event->base));
		log->page_lines++;
	} else if (reply->body_case == PXE__ADMIN_REPLY__BODY_BOOT_LOG_REST) {
		log->earlier = reply->boot_log_rest->earlier;
	}
	return true;
}

static Pxe__BootLogQuery log_query(struct log *log)
{
	Pxe__BootLogQuery query = PXE__BOOT_LOG_QUERY__INIT;

	query.filter = log->filter.pattern;
	query.hosts = log->filter.selected.name;
	query.n_hosts = log->filter.selected.count;
	return query;
}

/* Reads backwards, page by page. */
static int query_log(struct ctl *ctl, void *ctx)
{
	struct log *log = ctx;
	Pxe__BootLogQuery query = log_query(log);
	uint64_t left = log->limit;

	do {
		query.limit = left < LOG_PAGE ? (uint32_t)left : LOG_PAGE;
		log->page_lines = log->earlier = 0;

		int result = client_try_stream(
			ctl, &query.base, &(struct client_call){.on_reply = take_line, .ctx = log});
		if (result != CTL_OK)
			return result;
		if (log->earlier + log->page_lines > log->stored)
			log->stored = log->earlier + log->page_lines;
		left -= query.limit;
		query.before = log->earlier;
	} while (left > 0 && query.before > 0);
	return CTL_OK;
}

static void note_omitted(const struct ctl *ctl, uint64_t lines)
{
	fflush(ctl->out);
	if (lines > 0)
		ctl_hint(ctl, "%" PRIu64 " earlier line%s not shown; use --all or a larger --limit",
			lines, lines == 1 ? " is" : "s are");
}

static bool print_reply(const struct ctl *ctl, const Pxe__AdminReply *reply, bool is_brief)
{
	if (reply->message[0] != '\0')
		ctl_note(ctl, "%s", reply->message);
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_EVENT)
		print_event(ctl, reply->event, is_brief);
	fflush(ctl->out);
	return !ferror(ctl->out);
}

static bool follow_event(void *ctx, const Pxe__AdminReply *reply)
{
	const struct ctl *ctl = ctx;

	if (reply->body_case == PXE__ADMIN_REPLY__BODY_BOOT_LOG_REST &&
		reply->boot_log_rest->earlier > 0)
		ctl_hint(ctl, "earlier lines are not shown; use --all without --follow");
	return print_reply(ctl, reply, false);
}

static int follow_log(struct ctl *ctl, struct log *log)
{
	Pxe__BootLogQuery query = log_query(log);

	if (log->limit > LOG_PAGE)
		return ctl_fail(ctl, CTL_USAGE,
			"--follow begins with at most %d lines; read earlier ones without it",
			LOG_PAGE);

	const int result = machine_filter_check(ctl, &log->filter);
	if (result != CTL_OK)
		return result;
	query.limit = (uint32_t)log->limit;
	query.follow = true;
	return client_watch(
		ctl, &query.base, (struct client_call){.on_reply = follow_event, .ctx = ctl});
}

static int print_log(struct ctl *ctl, const char *word, struct log *log)
{
	/* Of a host that was removed there may be lines; without any its name may be a mistake. */
	if (log->all.count == 0) {
		const int result = machine_filter_check(ctl, &log->filter);

		if (result == CTL_OK && !log->filter.is_empty)
			ctl_note(ctl, "no events were recorded for %s", word);
		return result;
	}
	boot_merge_sort(&log->all);

	const size_t count = log->all.count, shown = count < log->limit ? count : log->limit;
	for (size_t i = count - shown; i < count; i++)
		print_event(ctl, log->all.event[i], false);
	if (shown == log->limit)
		note_omitted(ctl, (log->stored > count ? log->stored : count) - shown);
	return CTL_OK;
}

static int cmd_boot_log(struct ctl *ctl, const struct invocation *in)
{
	struct log log = {.limit = command_flag(in, "all") ? UINT64_MAX : LOG_LIMIT};
	char words[SELECT_TEXT_BYTES];
	int result = command_number(ctl, in, "limit", UINT32_MAX, &log.limit);

	if (result == CTL_OK && command_flag(in, "all") && command_text(in, "limit") != NULL)
		result = ctl_fail(ctl, CTL_USAGE, "give either --all or --limit");
	if (result == CTL_OK)
		result = machine_filter_read(ctl, in->args, in->arg_count, &log.filter);
	if (result != CTL_OK)
		return result;
	if (command_flag(in, "follow"))
		result = follow_log(ctl, &log);
	else if ((result = query_all(ctl, query_log, &log)) == CTL_OK)
		result = print_log(ctl, select_words_text(in->args, in->arg_count, words), &log);
	select_names_fini(&log.filter.selected);
	boot_merge_events_fini(&log.all);
	return result;
}

int cmd_boot_print_all(struct ctl *ctl)
{
	struct history history = {PXE__BOOT_HISTORY_QUERY__INIT, mem_alloc(sizeof *history.all)};
	struct log log = {.limit = UINT64_MAX};

	pxe__boot_history__init(history.all);
	history.query.limit = HISTORY_LIMIT_MAX;
	int result = query_history(ctl, &history);

	if (result == CTL_OK)
		result = query_log(ctl, &log);
	if (result == CTL_OK && history.all->n_boots > 0)
		result = print_history(ctl, history.all, HISTORY_LIMIT_MAX);
	if (result == CTL_OK && log.all.count > 0)
		result = print_log(ctl, "", &log);
	pxe__boot_history__free_unpacked(history.all, NULL);
	boot_merge_events_fini(&log.all);
	return result;
}

/* ---- watch */

static bool watch_event(void *ctx, const Pxe__AdminReply *reply)
{
	return print_reply(ctx, reply, true);
}

static void say_restart(void *ctx)
{
	const struct ctl *ctl = ctx;

	ctl_note(ctl, "%s no longer answers; reconnecting, some events may be missing",
		client_answered(ctl));
}

/* A node that dies is replaced by another; Ctrl-C ends it. --timeout ends it, too, with success:
 * that is how scripts look for a while. */
static int cmd_watch(struct ctl *ctl, const struct invocation *in)
{
	Pxe__WatchQuery query = PXE__WATCH_QUERY__INIT;
	struct client_call call = {.on_reply = watch_event, .on_restart = say_restart, .ctx = ctl};
	struct machine_filter filter;
	int result = machine_filter_read(ctl, in->args, in->arg_count, &filter);

	if (result == CTL_OK)
		result = machine_filter_check(ctl, &filter);
	query.filter = filter.pattern;
	query.hosts = filter.selected.name;
	query.n_hosts = filter.selected.count;
	if (result == CTL_OK)
		result = client_watch(ctl, &query.base, call);
	select_names_fini(&filter.selected);
	return result;
}

static const struct command_option boot_history_options[] = {
	{"limit", "N", false, "show at most N boots (default 100)"},
};

static const struct command_option boot_log_options[] = {
	{"limit", "N", false, "show the newest N lines (default 1000)"},
	{"all", NULL, false, "show every stored line"},
	{"follow", NULL, false, "keep showing new lines until Ctrl-C; queries only one node"},
};

/* ---- explain */

static const struct table_column explain_columns[] = {
	{"VALUE", false, false}, {"RESULT", false, false}, {"FROM", false, false}};

static int print_explanation(
	struct ctl *ctl, const struct invocation *in, const Pxe__BootExplanation *explanation)
{
	struct table *table;

	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &explanation->base);
	if (command_text(in, "render") != NULL) {
		fputs(explanation->rendered, ctl->out);
		return CTL_OK;
	}
	table = table_new(explain_columns, ARRAY_COUNT(explain_columns));
	for (size_t i = 0; i < explanation->n_lines; i++) {
		table_cell(table, explanation->lines[i]->value);
		table_cell(table, explanation->lines[i]->result);
		table_cell(table, explanation->lines[i]->from);
	}
	show_table(ctl, table);
	if (command_flag(in, "script") && explanation->script[0] != '\0')
		fprintf(ctl->out, "\n%s", explanation->script);
	return CTL_OK;
}

/* An option as a field of a message. */
static void explain_text(
	const struct invocation *in, const char *option, char room[256], char **field)
{
	if (command_text(in, option) != NULL) {
		snprintf(room, 256, "%s", command_text(in, option));
		*field = room;
	}
}

static int name_subnet(struct ctl *ctl, const char *name, Pxe__BootExplainQuery *query)
{
	const Pxe__ObjectList *list;
	const int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SUBNET, "", &list);

	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < list->n_subnets; i++) {
		const Pxe__Subnet *subnet = list->subnets[i];

		if (strcmp(subnet->name, name) != 0)
			continue;
		if (query->ip.len > subnet->network_ip.len)
			return ctl_fail_field(ctl, "subnet", CTL_USAGE,
				"subnet %s is IPv4; leave out --ipv6", name);
		query->subnet = subnet->name;
		query->ip = subnet->network_ip;
		return CTL_OK;
	}
	return ctl_fail_field(ctl, "subnet", CTL_NOT_FOUND,
		"there is no subnet '%s'; see: pxectl subnet list", name);
}

static int cmd_boot_explain(struct ctl *ctl, const struct invocation *in)
{
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	const Pxe__AdminReply *reply;
	uint8_t mac[16], uuid[16], any_ip6[IP_BYTES_MAX] = {0};
	char arch[64], text[3][256], told[VALUE_TOLD_BYTES];
	const Pxe__Host *host;
	int result;

	query.mac.data = mac;
	if (command_text(in, "uuid") != NULL) {
		if (text_uuid_parse(command_text(in, "uuid"), uuid) != 0) {
			return ctl_fail_field(ctl, "uuid", CTL_USAGE, "--uuid '%s' is not a UUID",
				command_text(in, "uuid"));
		}
		query.uuid = (ProtobufCBinaryData){sizeof uuid, uuid};
	}
	if (command_text(in, "arch") != NULL) {
		const char *flaw = value_arch_flaw(command_text(in, "arch"), told);
		if (flaw != NULL)
			return ctl_fail_field(ctl, "arch", CTL_USAGE, "--arch %s", flaw);
		snprintf(arch, sizeof arch, "%s", command_text(in, "arch"));
		query.arch = arch;
	}
	if (command_flag(in, "ipv6"))
		query.ip = (ProtobufCBinaryData){sizeof any_ip6, any_ip6};
	explain_text(in, "class", text[0], &query.vendor_class);
	explain_text(in, "user-class", text[1], &query.user_class);
	explain_text(in, "render", text[2], &query.render);
	result = machine_word_mac(ctl, in->args, in->arg_count, &query.mac, &host);
	if (result == CTL_OK && command_text(in, "subnet") != NULL)
		result = name_subnet(ctl, command_text(in, "subnet"), &query);
	if (result != CTL_OK)
		return result;
	query.any_card = host != NULL && host->n_mac > 1;
	result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_EXPLANATION, &reply);
	if (result == CTL_OK && query.any_card && reply->explanation->n_lines > 0)
		ctl_hint(ctl, "host %s has %zu MAC addresses; using %s", host->name, host->n_mac,
			reply->explanation->lines[0]->result);
	return result == CTL_OK ? print_explanation(ctl, in, reply->explanation) : result;
}

static const struct command_option explain_options[] = {
	{"arch", "ARCH", false,
		"architecture, by name as above or by number (default: what the machine last "
		"sent, else uefi-x64)"},
	{"class", "TEXT", false, "assume this vendor class (default: what the machine last sent)"},
	{"user-class", "TEXT", false, "assume this user class"},
	{"render", "NAME", false,
		"print only this file, as the machine would receive it: a template of its "
		"profile, boot.ipxe, grub.cfg, pxelinux.cfg or extlinux.conf. An absolute path is a file of a diskless machine, and / lists them"},
	{"uuid", "UUID", false, "the machine's UUID"},
	{"subnet", "NAME", false,
		"assume that the machine is on the link of this subnet (default: where it was last seen)"},
	{"ipv6", NULL, false, "assume that the machine boots over IPv6"},
	{"script", NULL, false, "also show the iPXE script"},
};

const struct command boot_commands[] = {
	{"boot", "history", "[HOST|MAC|IP ...]", 0, COMMAND_ARGS_MAX,
		"list past boots and why they failed, newest first",
		"Queries all nodes. -o json shows every step of each boot. " SELECT_ALSO_HELP,
		"  pxectl boot history @rack7 --limit 20", OPTIONS(boot_history_options),
		cmd_boot_history},
	{"boot", "log", "HOST|MAC|IP ...", 1, COMMAND_ARGS_MAX,
		"show the steps of a machine's boots, and what its system logged",
		SELECT_ALSO_HELP
		" Log lines are received only while syslog is enabled: pxectl cluster set "
		"syslog=yes",
		"  pxectl boot log n07 --follow", OPTIONS(boot_log_options), cmd_boot_log},
	{"watch", NULL, "[HOST|MAC|IP ...]", 0, COMMAND_ARGS_MAX,
		"show boots on all nodes as they happen",
		"One line per event, until Ctrl-C. A pattern such as 'n0*' also matches hosts that are added later. " SELECT_ALSO_HELP,
		"  pxectl watch 52:54:00:aa:00:02", NO_OPTIONS, cmd_watch},
	{"boot", "explain", "HOST|MAC|IP ...", 1, COMMAND_ARGS_MAX,
		"show what a machine would boot, and why",
		"Each value comes from the last scope that sets it: cluster, subnet, pool, "
		"groups in their order, host. A selection as in pxectl host list must have exactly one host.\n\n"
		"Architectures: bios, uefi-x86, uefi-x64, uefi-arm32, uefi-arm64, uefi-riscv64, "
		"uefi-x64-http, uefi-arm64-http and the others of option 93; for the full list "
		"see: pxectl option list --arch",
		"  pxectl boot explain 52:54:00:aa:00:02 --arch bios", OPTIONS(explain_options),
		cmd_boot_explain},
	{0},
};
