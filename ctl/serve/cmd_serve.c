/* serve: a single node in the foreground. cluster adopt: that node becomes the system's service. */
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/directory.h"
#include "ctl/cli/var_file.h"
#include "ctl/client/client.h"
#include "ctl/cluster/node_setup.h"
#include "ctl/image/media/temp_tree.h"
#include "ctl/image/named/named.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/serve/serve_events.h"
#include "ctl/serve/serve_menu.h"
#include "ctl/serve/serve_network.h"
#include "ctl/serve/serve_node.h"
#include "ctl/serve/serve_sources.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/cluster.h"
#include "proto/rule/rule_level.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READY_WAIT_MS 60000u
#define READY_STEP_MS 200u
#define NO_SOURCE                                                                                  \
	"name what to boot: a system such as debian:13, an ISO, a directory, a URL, or a kernel and its initrd"

struct serve {
	struct ctl *ctl;
	const struct invocation *in;
	struct serve_network network;
	struct serve_node node;
};

/* ---- in the worker process */

static int wait_for_node(const struct serve *serve)
{
	struct ctl *ctl = serve->ctl;
	const Pxe__Status *status;

	ctl->reads_old_state = true;
	for (uint64_t end_ms = clock_now_ms() + READY_WAIT_MS; clock_now_ms() < end_ms;) {
		clock_sleep_ms(READY_STEP_MS);
		client_close(ctl->client);
		ctl->client = NULL;
		if (access(ctl->socket, F_OK) != 0 ||
			client_try_status(ctl, NULL, 5 * READY_STEP_MS, &status) != CTL_OK)
			continue;
		if (status->n_nodes > 1) {
			return ctl_fail(ctl, CTL_CONFLICT,
				"this node is part of a cluster; run it as a service: pxectl cluster adopt %s",
				serve->node.directory);
		}
		for (size_t i = 0; i < status->n_problems; i++)
			if (strcmp(status->problems[i]->code, CODE_NAME(node_waits_for_port)) == 0)
				return ctl_fail(ctl, CTL_REFUSED,
					"another program has the TFTP or HTTP port on an address of this host. "
					"Stop it; to find it, run: sudo ss -lntup");
		/* A kept node first converts an old state, and registers its new address. */
		if (status->leader[0] != '\0' && status->level >= STATE_LEVEL_MIN &&
			status->n_nodes == 1 &&
			strcmp(status->nodes[0]->address, TEXT_IP(serve->network.ip)) == 0)
			return CTL_OK;
	}
	return ctl_fail(ctl, CTL_UNREACHABLE,
		"the server did not become ready within %u s; see %s/pxed.log",
		READY_WAIT_MS / 1000, serve->node.directory);
}

/* Appends the lines that say what machines boot to `summary`. */
static int offer(
	const struct serve *serve, const struct serve_systems *systems, struct strbuf *summary)
{
	size_t count;
	int result;

	if (!command_flag(serve->in, "no-menu")) {
		result = serve_menu_describe(serve->ctl, summary, &count);
		return result == CTL_OK && count == 0
			       ? ctl_fail(serve->ctl, CTL_USAGE,
					 "there is no system to serve; " NO_SOURCE)
			       : result;
	}
	if (systems->count != 1)
		return ctl_fail(serve->ctl, CTL_USAGE,
			"--no-menu requires exactly one system, not %zu", systems->count);
	char *setting = mem_printf("profile=%s", systems->names[0].text);

	strbuf_printf(summary, "  system:    %s, on every machine that boots from this network\n",
		systems->names[0].text);
	result = serve_step(serve->ctl, serve->in, COMMAND_WORDS("cluster", "set", setting));
	free(setting);
	return result;
}

static int add_systems(const struct serve *serve, struct strbuf *summary)
{
	struct serve_systems systems = {.ctl = serve->ctl, .in = serve->in};
	int result = recipe_set_load(serve->ctl, NULL, &systems.recipes);

	if (serve->network.has_range && serve_step_lacks_gateway(serve->ctl))
		systems.gateway_advice = "Otherwise, add --gateway ADDRESS";
	/* A kept node may have signed loaders, which the package's must not replace. */
	if (result == CTL_OK && !serve_step_exists(serve->ctl, KIND(IMAGE), "ipxe"))
		result = serve_step_without_notes(
			serve->ctl, serve->in, COMMAND_WORDS("image", "add-loaders", "ipxe"));
	if (result == CTL_OK && serve->node.is_kept)
		result = serve_system_complete_kept(&systems);
	if (result == CTL_OK)
		result = serve_sources_add(&systems);
	if (result == CTL_OK)
		result = offer(serve, &systems, summary);
	recipe_set_fini(&systems.recipes);
	free(systems.names);
	return result;
}

/* The node's problems are the reasons why a machine could not boot. */
static int announce(const struct serve *serve, const char *summary)
{
	struct ctl *ctl = serve->ctl;
	const Pxe__Status *status;
	int result = client_status(ctl, &status);

	if (result != CTL_OK)
		return result;
	ctl_note(ctl, "\nServing on %s (%s)\n%.*s", serve->network.interface,
		TEXT_IP(serve->network.ip), (int)strlen(summary) - 1, summary);
	result = serve_network_print(ctl, &serve->network);
	ctl_note(ctl, "  commands:  sudo pxectl --dir %s status", serve->node.directory);
	for (size_t i = 0; i < status->n_problems; i++) {
		const struct diag problem = diagnostic_of_problem(status->problems[i]);

		ctl_warn(ctl, NULL, DIAG_AS(&problem));
	}
	ctl_note(ctl, "Start a machine from the network. Ctrl-C stops the server%s.\n",
		command_text(serve->in, "data") != NULL ? "" : " and removes its files");
	return result;
}

static int set_up(struct serve *serve)
{
	struct strbuf summary = {0};
	int result = wait_for_node(serve);

	if (result == CTL_OK)
		result = serve_network_configure(serve->ctl, serve->in, &serve->network);
	/* The --no-menu of an earlier run must not stay in effect while files are copied. */
	if (result == CTL_OK)
		result = serve_menu_prepare(serve->ctl, serve->in);
	if (result == CTL_OK)
		result = serve_node_release_dhcp(serve->ctl, &serve->node);
	if (result == CTL_OK)
		result = add_systems(serve, &summary);
	if (result == CTL_OK)
		result = serve_network_start(serve->ctl, serve->in, &serve->network);
	if (result == CTL_OK)
		result = announce(serve, summary.text);
	free(summary.text);
	return result;
}

/* Standard output, --output and --timeout are for the events alone. */
static int work(void *ctx)
{
	struct serve *serve = ctx;
	struct ctl *ctl = serve->ctl, watch = *ctl;
	int result;

	ctl->out = ctl->err;
	ctl->format = CTL_TABLE;
	ctl->timeout_ms = READY_WAIT_MS;
	result = set_up(serve);
	watch.client = ctl->client;
	if (result == CTL_OK && watch.format == CTL_JSON)
		result = command_call(&watch, serve->in, COMMAND_WORDS("watch"));
	else if (result == CTL_OK)
		result = serve_events_watch(&watch);
	client_close(watch.client);
	return result;
}

/* ---- the commands */

static int check_usage(struct ctl *ctl, const struct invocation *in)
{
	static const char *const of_sources[] = {"args", "var", "unattended", "no-menu"};

	for (size_t i = 0; in->arg_count == 0 && i < ARRAY_COUNT(of_sources); i++)
		if (command_flag(in, of_sources[i]))
			return ctl_fail(ctl, CTL_USAGE,
				"--%s applies to the files that are named with it; " NO_SOURCE,
				of_sources[i]);
	if (in->arg_count == 0 && command_text(in, "data") == NULL)
		return ctl_fail(ctl, CTL_USAGE, NO_SOURCE);
	if (ctl->node != NULL || ctl->socket != NULL || ctl->endpoint_count > 0 ||
		ctl->key != NULL || ctl->server_key != NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"serve starts its own node: remove the options that select another");
	if (command_flag(in, "unattended") && command_flag(in, "no-menu")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--unattended with --no-menu would erase every machine that boots from this network. "
			"Remove --no-menu; to install without a keyboard, use pxectl boot once");
	}
	if (!command_flag(in, "unattended") &&
		serve_system_erases(&(struct serve_systems){.in = in}))
		return ctl_fail(ctl, CTL_USAGE,
			"these kernel arguments start an unattended installer, which erases a disk. To offer it "
			"in the menu of every machine, add --unattended");
	if (geteuid() != 0)
		return ctl_fail(ctl, CTL_NOT_ALLOWED,
			"serve needs root for the DHCP and TFTP ports: run it with sudo");
	return serve_sources_check(ctl, in);
}

static int serve_in(struct ctl *ctl, const struct invocation *in, const char *directory)
{
	struct ctl own = *ctl;
	struct serve serve = {.ctl = &own, .in = in};
	int result = serve_node_open(ctl, directory, &serve.node);

	if (result == CTL_OK && !serve.node.is_kept && in->arg_count == 0)
		result = ctl_fail(ctl, CTL_USAGE, NO_SOURCE);
	if (result == CTL_OK)
		result = serve_network_choose(
			ctl, in, serve.node.is_kept ? &serve.node.conf : NULL, &serve.network);
	if (result == CTL_OK)
		result = serve_ports_claim(ctl, &serve.network);
	if (result == CTL_OK)
		result = serve_network_probe(ctl, &serve.network);
	if (result == CTL_OK)
		result = serve_node_write(&own, in, &serve.network, &serve.node);
	return result == CTL_OK ? serve_node_run(&own, &serve.node, work, &serve) : result;
}

static int cmd_serve(struct ctl *ctl, const struct invocation *in)
{
	const char *data = command_text(in, "data");
	struct temp_tree tree;
	int result = check_usage(ctl, in);

	ctl->publishing = in;
	ctl->omits_remedies = true;
	if (result == CTL_OK)
		result = data != NULL ? directory_make(ctl, data, 0755, 0755)
				      : temp_tree_open(ctl, &tree);
	if (result != CTL_OK)
		return result;
	if (data != NULL)
		return serve_in(ctl, in, data);
	/* pxed inherits this, so the tree is not removed while pxed still writes to it. */
	(void)fcntl(tree.alive_fd, F_SETFD, 0);
	result = serve_in(ctl, in, tree.path);
	temp_tree_close(&tree);
	return result;
}

static int cmd_cluster_adopt(struct ctl *ctl, const struct invocation *in)
{
	struct serve_node node;
	int result = serve_node_open(ctl, in->args[0], &node);

	if (result == CTL_OK && !node.is_kept)
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"%s is empty; name the directory of pxectl serve --data", in->args[0]);
	if (result == CTL_OK)
		result = node_setup_adopt(ctl, in, node.directory, &node.conf);
	if (result == CTL_OK)
		result = node_setup_start(ctl, in, node.conf.name, NULL);
	if (result == CTL_OK) {
		fprintf(ctl->out, "node %s adopted; its state stays in %s\n", node.conf.name,
			node.conf.data_dir);
		ctl_record(ctl, json_pack("{s:o, s:o}", "node", msg_json_text(node.conf.name),
					"data_dir", msg_json_text(node.conf.data_dir)));
		ctl_note(ctl,
			"To add a node:  pxectl cluster token create --for pxe2\n"
			"For failover, also set unused addresses:  pxectl cluster set service=ADDRESS,...");
	}
	return result;
}

static const struct command_option serve_options[] = {
	{"interface", "IF", false,
		"where machines boot (default: the interface whose network contains --range, or that has the default route, or the only one)"},
	{"range", "FIRST-LAST", false,
		"assign these addresses, on a network without a DHCP server; none removes a range that --data has kept"},
	{"gateway", "IP", false, "with --range: default gateway of the machines"},
	{"dns", "IP,IP", false, "with --range: DNS servers of the machines"},
	{"args", "TEXT", false, "additional kernel arguments"},
	{"no-menu", NULL, false, "boot the only system on every machine, without asking"},
	{"unattended", NULL, false,
		"add a menu item for each installer that erases a disk without asking"},
	{"var", "NAME=VALUE", true, "variable for answer files and kernel arguments"},
	VAR_FILE_ROW,
	NAMED_MIRROR_OPTION,
	{"data", "DIR", false, "keep the node's state in this directory for the next run"},
	{"name", "NAME", false, "name of the cluster, in the first run (default pxe)"},
	{"http-port", "PORT", false,
		"HTTP port (default 80; if that is in use, a free one from 8080)"},
	PUBLISH_OPTION,
};

static const struct command_option adopt_options[] = {
	{"no-start", NULL, false, "move the files, but do not start pxed"},
};

const struct command serve_commands[] = {
	{"serve", NULL, "[SYSTEM|ISO|DIR|URL|KERNEL INITRD ...]", 0, COMMAND_ARGS_MAX,
		"boot machines from these files, with a single node in the foreground",
		"Recognises the systems, offers them in a boot menu and prints each boot's steps. It works beside the "
		"network's DHCP server, and assigns addresses only with --range. Ctrl-C stops it; without --data, "
		"that also removes its files.",
		"  sudo pxectl serve debian:13\n"
		"  sudo pxectl serve ./systemrescue.iso\n"
		"  sudo pxectl serve ./isos --data /srv/pxe\n"
		"  sudo pxectl serve vmlinuz initrd.img --range 10.0.0.100-10.0.0.199",
		OPTIONS(serve_options), cmd_serve},
	{"cluster", "adopt", "DIR", 1, 1, "make the node of serve --data the first of a cluster",
		"Moves node.yaml and the keys from DIR to --dir, and starts the service. Images, profiles, hosts and "
		"leases stay in DIR/state. Stop pxectl serve first.",
		"  sudo pxectl cluster adopt /srv/pxe", OPTIONS(adopt_options), cmd_cluster_adopt},
	{0},
};
