/* cluster create: `cluster init`, the systems of `serve`, a generated site file and join tokens.
 *
 * The site file is written first and gets its final name last. Until then the command may be repeated,
 * and afterwards it is refused, so it never undoes later changes. DHCP stays off until the file is
 * applied, when there is something to boot. */
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/directory.h"
#include "ctl/cli/var_file.h"
#include "ctl/client/client.h"
#include "ctl/cluster/node_setup.h"
#include "ctl/image/named/named.h"
#include "ctl/object/edit.h"
#include "ctl/preflight/host_check.h"
#include "ctl/serve/create_plan.h"
#include "ctl/serve/serve_node.h"
#include "ctl/serve/serve_sources.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/port_holder.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CREATE_TOKEN_S  3600u
#define CREATE_QUERY_MS 5000u

struct create {
	struct ctl *ctl;
	const struct invocation *in;
	struct node_conf conf; /* of a new node, only the paths and ports are set */
	bool is_resumed;
	struct create_plan plan;
	const char *gateway_advice; /* see serve_systems */
	char *site_path, *unfinished_path;
	json_t *tokens;
};

/* ---- before anything is changed */

static int create_check_usage(struct ctl *ctl, const struct invocation *in)
{
	const char *node = command_text(in, "node-name");

	if (in->arg_count == 0 && (command_flag(in, "args") || command_flag(in, "var")))
		return ctl_fail(ctl, CTL_USAGE,
			"--args and --var apply to a system; name one, such as debian:13");
	if (ctl->node != NULL || ctl->endpoint_count > 0 || ctl->key != NULL ||
		ctl->server_key != NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"cluster create makes this host a node: remove the options that select another");
	if (node != NULL && edit_check_name(ctl, "node", node) != CTL_OK)
		return CTL_USAGE;
	if (geteuid() != 0)
		return ctl_fail(
			ctl, CTL_NOT_ALLOWED, "cluster create needs root: run it with sudo");
	return serve_sources_check(ctl, in);
}

static int create_check_host(struct create *create)
{
	const struct ctl *ctl = create->ctl;
	char error[NODE_CONF_ERROR_BYTES], holder[128];

	if (node_conf_load(ctl->directory, &create->conf, error, sizeof error) == 0) {
		create->is_resumed =
			create->conf.id == 1 && access(create->unfinished_path, F_OK) == 0;
		if (!create->is_resumed)
			ctl_next(ctl,
				"To add a server to this host's cluster: pxectl cluster token create");
	}
	const int result =
		create->is_resumed ? CTL_OK : node_setup_check(ctl, create->in, &create->conf);

	if (result != CTL_OK)
		return result;
	if (access(create->site_path, F_OK) == 0)
		return ctl_fail(ctl, CTL_CONFLICT, "%s would be overwritten; move it away first",
			create->site_path);
	if (!create->is_resumed &&
		port_holder(IPPROTO_TCP, create->conf.http_port, holder, sizeof holder) == 0)
		return ctl_fail(ctl, CTL_CONFLICT,
			"%s uses TCP port %u; stop it, or choose another --http-port", holder,
			(unsigned)create->conf.http_port);
	return CTL_OK;
}

/* In a resumed run, the node itself may have the ports. */
static void create_warn_of_host(struct create *create)
{
	const struct create_plan *plan = &create->plan;
	struct node_conf conf = create->conf;

	snprintf(conf.interface, sizeof conf.interface, "%s", plan->network.interface);
	conf.serve_ip = plan->network.ip;
	struct host_check check = host_check_of(&conf, false);

	check.path.machine_ip = plan->last;
	check.shares_dhcp = plan->is_proxy;
	if (create->is_resumed)
		check.ports = 0;
	host_check_warn(create->ctl, &check);
}

/* A system that is named gets the warning before the question. Files are recognised only after it. */
static void create_warn_of_gateway(struct create *create)
{
	struct serve_systems systems = {.ctl = create->ctl,
		.in = create->in,
		.gateway_advice = "Otherwise, add --gateway ADDRESS"};

	if (create->plan.is_proxy || create->plan.gateway != 0)
		return;
	serve_sources_warn_of_names(&systems);
	if (systems.gateway_advice != NULL)
		create->gateway_advice = "Otherwise, add a gateway to the site file, and apply it";
}

/* ---- the steps */

static int create_write(struct create *create, const char *site)
{
	const char *node = command_text(create->in, "node-name");
	const struct create_plan *plan = &create->plan;
	char error[NODE_CONF_ERROR_BYTES], port[8];
	const int result = directory_make(create->ctl, create->ctl->directory, 0755, 0755);

	if (result != CTL_OK)
		return result;
	if (file_replace_text(create->unfinished_path, 0644, site, error, sizeof error) != 0)
		return ctl_fail(create->ctl, CTL_REFUSED, "%s", error);
	if (create->is_resumed)
		return CTL_OK;
	snprintf(create->conf.name, sizeof create->conf.name, "%s", node != NULL ? node : "pxe1");
	snprintf(port, sizeof port, "%u", (unsigned)create->conf.http_port);
	return serve_step(create->ctl, create->in,
		COMMAND_WORDS("cluster", "init", "--name", plan->name, "--node-name",
			create->conf.name, "--interface", plan->network.interface, "--address",
			TEXT_IP(plan->network.ip), "--data", create->conf.data_dir, "--http-port",
			port, "--dhcp", "off", "--no-start"));
}

/* After an interruption, the operator may have continued with other commands. */
static int create_check_cluster(const struct create *create)
{
	const Pxe__Status *status;
	const int result = client_status(create->ctl, &status);

	if (result == CTL_OK && status->n_nodes > 1)
		return ctl_fail(create->ctl, CTL_CONFLICT,
			"other nodes have joined this cluster meanwhile. To see what is left to do: pxectl diff -f %s",
			create->unfinished_path);
	if (result == CTL_OK && strcmp(status->cluster, create->plan.name) != 0)
		return ctl_fail(create->ctl, CTL_CONFLICT,
			"the unfinished cluster has another name; add --name %s", status->cluster);
	return result;
}

static int create_add_systems(const struct create *create)
{
	struct ctl *ctl = create->ctl;
	struct serve_systems systems = {
		.ctl = ctl, .in = create->in, .gateway_advice = create->gateway_advice};
	int result =
		serve_step_without_notes(ctl, create->in, COMMAND_WORDS("image", "add-loaders"));

	/* The other loaders are optional. Without iPXE, this reports the missing package. */
	if (result != CTL_OK || !serve_step_exists(ctl, KIND(IMAGE), "ipxe"))
		result = serve_step_without_notes(
			ctl, create->in, COMMAND_WORDS("image", "add-loaders", "ipxe"));
	if (result != CTL_OK || !create->plan.has_menu)
		return result;
	ctl->omits_remedies = true;
	result = recipe_set_load(ctl, NULL, &systems.recipes);
	if (result == CTL_OK)
		result = serve_sources_add(&systems);
	ctl->omits_remedies = false;
	if (result == CTL_OK && systems.count == 0)
		result = ctl_fail(ctl, CTL_USAGE, "none of these files can be booted");
	recipe_set_fini(&systems.recipes);
	free(systems.names);
	return result;
}

static int create_add_token(struct create *create)
{
	Pxe__TokenCreate request = PXE__TOKEN_CREATE__INIT;
	const Pxe__AdminReply *reply;

	request.kind = PXE__TOKEN_KIND__TOKEN_NODE;
	request.valid_s = CREATE_TOKEN_S;
	const int result =
		client_request(create->ctl, &request.base, PXE__ADMIN_REPLY__BODY_TOKEN, &reply);

	if (result == CTL_OK)
		json_array_append_new(create->tokens, msg_json_text(reply->token->token));
	return result;
}

static int create_configure(void *ctx)
{
	struct create *create = ctx;
	int result = create_check_cluster(create);

	if (result == CTL_OK)
		result = create_add_systems(create);
	if (result == CTL_OK)
		result = serve_step_without_notes(create->ctl, create->in,
			COMMAND_WORDS(
				"apply", "--file", create->unfinished_path, "--prune", "--yes"));
	for (unsigned i = 1; i < create->plan.nodes && result == CTL_OK; i++)
		result = create_add_token(create);
	return result;
}

/* Without systemd, pxed runs only while it is configured, unless the operator has started it. */
static int create_start(struct create *create, bool *ret_runs)
{
	struct ctl *ctl = create->ctl;
	const Pxe__Status *status;

	*ret_runs = true;
	if (node_setup_will_start(ctl, create->in)) {
		node_setup_give_state(&create->conf);
		const int result = node_setup_start(ctl, create->in, create->conf.name, NULL);

		return result == CTL_OK ? create_configure(create) : result;
	}
	if (create->is_resumed && client_try_status(ctl, NULL, CREATE_QUERY_MS, &status) == CTL_OK)
		return create_configure(create);
	*ret_runs = false;
	const int result = serve_node_run_briefly(ctl, create_configure, create);

	node_setup_give_state(&create->conf);
	return result;
}

static void create_report(const struct create *create, bool runs)
{
	const struct ctl *ctl = create->ctl;
	const size_t count = json_array_size(create->tokens);
	char port[32] = "";

	ctl_record(ctl,
		json_pack("{s:o, s:o, s:b, s:o, s:O}", "cluster", msg_json_text(create->plan.name),
			"node", msg_json_text(create->conf.name), "started", runs, "site_file",
			msg_json_text(create->site_path), "tokens", create->tokens));
	fprintf(ctl->out, "cluster '%s' created; its network settings are in %s\n",
		create->plan.name, create->site_path);
	if (!runs)
		fprintf(ctl->out, "Start the node with:  pxed --dir %s\n", ctl->directory);
	if (count > 0)
		fprintf(ctl->out, "%s within an hour:\n",
			count == 1 ? "On the other server, run this"
				   : "On each other server, run one of these");
	if (create->conf.http_port != 80)
		snprintf(port, sizeof port, " --http-port %u", (unsigned)create->conf.http_port);
	for (size_t i = 0; i < count; i++)
		fprintf(ctl->out, "  sudo pxectl cluster join %s%s\n",
			json_string_value(json_array_get(create->tokens, i)), port);
	fflush(ctl->out);
	if (count == 1)
		ctl_note(ctl,
			"A witness on any small third host would also keep changes possible while one "
			"server is down: pxectl cluster token create --witness");
	ctl_next(ctl, "To add a system to boot:  sudo pxectl system add NAME|ISO|URL");
	ctl_next(ctl, "To open the web page:     sudo pxectl cluster page");
}

static int create_run(struct create *create, const char *site)
{
	bool runs = false;
	int result = create_write(create, site);

	if (result != CTL_OK)
		return result;
	result = create_start(create, &runs);
	if (result == CTL_OK && (rename(create->unfinished_path, create->site_path) != 0 ||
					file_sync_parent(create->site_path) != 0))
		result = ctl_fail(create->ctl, CTL_REFUSED, "cannot write %s: %s",
			create->site_path, strerror(errno));
	if (result == CTL_OK)
		create_report(create, runs);
	else
		ctl_next(create->ctl,
			"The cluster is not finished. Correct this, and repeat the command.");
	return result;
}

static int create_confirm_and_run(struct create *create)
{
	struct ctl *ctl = create->ctl;
	char *summary = create_plan_summary(&create->plan, create->in);
	char *site = create_plan_site(&create->plan);
	const bool is_dry = command_flag(create->in, "dry-run");
	int result = CTL_OK;

	ctl_record(ctl, json_pack("{s:s, s:o}", "dhcp", create->plan.is_proxy ? "proxy" : "on",
				"site", msg_json_text(site)));
	ctl->quiet = ctl->quiet && (ctl->yes || is_dry); /* a question needs its summary */
	ctl_note(ctl, "%s", summary);
	create_warn_of_host(create);
	create_warn_of_gateway(create);
	if (is_dry)
		fputs(site, ctl->out);
	else
		result = (int)ctl_confirm(ctl,
			create->is_resumed ? "This finishes the cluster of an interrupted run."
					   : "This host becomes the first node of that cluster.");
	if (result == CTL_OK && !is_dry)
		result = create_run(create, site);
	free(summary);
	free(site);
	return result;
}

static int cmd_cluster_create(struct ctl *ctl, const struct invocation *in)
{
	struct ctl own = *ctl;
	struct create create = {.ctl = &own,
		.in = in,
		.site_path = mem_printf("%s/site.yaml", ctl->directory),
		.unfinished_path = mem_printf("%s/site-unfinished.yaml", ctl->directory),
		.tokens = json_array()};
	int result = create_check_usage(&own, in);

	if (result == CTL_OK)
		result = create_check_host(&create);
	/* A saved context must not lead the steps to another cluster. */
	own.socket = create.conf.socket_path;
	own.context = NULL;
	if (result == CTL_OK)
		result = create_plan_make(
			&own, in, create.is_resumed ? &create.conf : NULL, &create.plan);
	if (result == CTL_OK)
		result = create_confirm_and_run(&create);
	client_close(own.client);
	json_decref(create.tokens);
	free(create.site_path);
	free(create.unfinished_path);
	return result;
}

static const struct command_option cluster_create_options[] = {
	{"addresses", "FIRST-LAST", false,
		"unused IPv4 addresses: a service address for each node, and the rest for machines (required; a terminal asks)"},
	{"nodes", "N", false, "number of servers, including this one (default 3); 2 is a pair"},
	{"name", "NAME", false, "name of the cluster, its subnet and its pool (default pxe)"},
	{"dhcp", "on|proxy", false,
		"how the cluster answers DHCP (default: on, or proxy if another DHCP server answers)"},
	{"gateway", "IP", false,
		"default gateway of the machines, or none (default: this host's, if it is in their network)"},
	{"dns", "IP,IP", false, "DNS servers of the machines, or none (default: this host's)"},
	{"args", "TEXT", false, "additional kernel arguments"},
	{"var", "NAME=VALUE", true, "variable for answer files and kernel arguments"},
	VAR_FILE_ROW,
	NAMED_MIRROR_OPTION,
	{"interface", "IF", false,
		"where machines boot (default: the interface whose network contains --addresses)"},
	{"address", "IP", false, "address of this node, if it has several in that network"},
	{"node-name", "NAME", false, "name of this node (default pxe1)"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"no-start", NULL, false, "run pxed only to configure it, and do not start the service"},
	{"dry-run", NULL, false, "probe the network and print the site file, but change nothing"},
};

const struct command create_commands[] = {
	{"cluster", "create", "[SYSTEM|ISO|DIR|URL|KERNEL INITRD ...]", 0, COMMAND_ARGS_MAX,
		"set up a redundant cluster from a block of addresses",
		"Makes this host the first node, with service addresses, a subnet, a pool and a boot menu of the systems, "
		"and prints a join command for each other server. Beside another DHCP server, it chooses proxy mode. "
		"It asks first, so a script needs --yes. If it is interrupted, repeat it.",
		"  sudo pxectl cluster create debian:13 --addresses 10.20.0.200-10.20.0.250\n"
		"  sudo pxectl cluster create --nodes 2 --addresses 10.20.0.200-10.20.0.250",
		OPTIONS(cluster_create_options), cmd_cluster_create},
	{0},
};
