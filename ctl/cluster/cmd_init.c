/* cluster init: a new cluster, whose first node is this machine. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/cluster/node_setup.h"
#include "ctl/object/edit.h"
#include "ctl/object/service_note.h"
#include "ctl/preflight/host_check.h"
#include "proto/host/dhcp_ask.h"
#include "proto/value/edit_message.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/host/port_holder.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/defaults.h"
#include "proto/wire/dhcp/dhcp4.h"

#include <netinet/in.h>
#include <sodium.h>
#include <string.h>

/* --node names a node to ask everywhere else; here there is none yet, so it is the new one's name.
 */
static int read_name(const struct ctl *ctl, const struct invocation *in, const char **ret_name)
{
	const char *given[] = {
		command_text(in, "node-name"), command_text(in, "name-node"), ctl->node};
	const char *name = NULL;

	for (size_t i = 0; i < ARRAY_COUNT(given); i++) {
		if (name != NULL && given[i] != NULL && strcmp(name, given[i]) != 0) {
			return ctl_fail(ctl, CTL_USAGE,
				"the node is named both '%s' and '%s': write --node-name once",
				name, given[i]);
		}
		name = name == NULL ? given[i] : name;
	}
	*ret_name = name == NULL ? "pxe1" : name;
	return edit_check_name(ctl, "node", *ret_name);
}

static int refuse_ip4(
	const struct ctl *ctl, const struct node_conf *conf, const char *option, const char *value)
{
	return ctl_fail(ctl, CTL_USAGE,
		"%s %s is for IPv4, but this node has the address %s and serves only IPv6; leave it "
		"out, or use an IPv4 address of %s",
		option, value, TEXT_IP(conf->serve_ip), conf->interface);
}

static int prepare(struct ctl *ctl, const struct invocation *in, struct node_conf *conf)
{
	const char *cluster = command_text(in, "name"), *name = "";
	int result;

	if (cluster == NULL || command_text(in, "interface") == NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"cluster init needs --name NAME and --interface IF, the network interface "
			"where machines boot");
	}
	result = edit_check_name(ctl, "cluster", cluster);
	if (result == CTL_OK)
		result = read_name(ctl, in, &name);
	if (result == CTL_OK)
		result = node_setup_prepare(ctl, in, 0, conf);
	if (result != CTL_OK)
		return result;
	if (ip_is6(conf->serve_ip) && command_text(in, "server-id") != NULL)
		return refuse_ip4(ctl, conf, "--server-id", command_text(in, "server-id"));
	snprintf(conf->name, sizeof conf->name, "%s", name);
	conf->id = 1;
	ctl->node = NULL;
	return CTL_OK;
}

/* ---- other servers */

static void tell_silent(const struct ctl *ctl, const char *whom)
{
	ctl_note(ctl,
		"  This node does not answer DHCP until you run\n"
		"      pxectl cluster set dhcp=proxy       (to leave addresses to %s)\n"
		"   or pxectl cluster set dhcp=on          (after you have stopped %s)",
		whom, whom);
}

/* true: somebody else answers already, which was told. */
static bool others_answer(const struct ctl *ctl, const struct node_conf *conf)
{
	struct dhcp_answer answers[DHCP_ASK_MAX];
	char ip[TEXT_IP4_BYTES] = "", holder[128];
	int count;

	if (port_holder_on(conf->interface, 0, IPPROTO_UDP, DHCP4_SERVER_PORT, holder,
		    sizeof holder) == 0) {
		ctl_note(ctl, "  a DHCP server is already running on this host: %s.", holder);
		tell_silent(ctl, "it");
		return true;
	}
	count = dhcp_ask(conf->interface, DHCP_ASK_WAIT_MS, answers);
	if (count < 0) {
		ctl_note(ctl, "  could not look for other DHCP servers on %s: %s", conf->interface,
			strerror(-count));
		return false;
	}
	for (int i = 0; i < count; i++) {
		ctl_note(ctl,
			"  another DHCP server answers on this segment: %s (%s), it offered %s.",
			text_ip4_format(answers[i].server_ip, ip), TEXT_MAC(answers[i].mac),
			answers[i].offered_ip == 0 ? "no address"
						   : TEXT_IP4(answers[i].offered_ip));
	}
	if (count > 0)
		tell_silent(ctl, count == 1 ? ip : "them");
	return count > 0;
}

/* As --dhcp says; else on, unless somebody else answers already. */
static int choose_mode(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *conf, Pxe__DhcpMode *ret_mode)
{
	const char *wanted = command_text(in, "dhcp");
	int mode = wanted == NULL ? -1
				  : field_word_number(field_by_json(OF(SETTINGS), "dhcp"), wanted);

	if (wanted != NULL && mode < 0)
		return ctl_fail_field(
			ctl, "dhcp", CTL_USAGE, "--dhcp '%s': write on, proxy or off", wanted);
	if (wanted != NULL)
		*ret_mode = (Pxe__DhcpMode)mode;
	else if (ip_is6(conf->serve_ip))
		*ret_mode = PXE__DHCP_MODE__DHCP_ON; /* DHCPv4 servers do not matter */
	else
		*ret_mode = others_answer(ctl, conf) ? PXE__DHCP_MODE__DHCP_OFF
						     : PXE__DHCP_MODE__DHCP_ON;
	return CTL_OK;
}

/* ---- files */

/* --service IP[,IP...]: at most SERVICE_NOTE_MAX, none twice and none the node's own. */
static int read_service(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *conf, ipaddr ret_ips[SERVICE_NOTE_MAX], size_t *ret_count)
{
	const char *text = command_text(in, "service");
	char word[TEXT_IP_BYTES];
	size_t count = 0;
	ipaddr ip;
	int more = 0;

	while (text != NULL && (more = edit_next_ip(&text, &ip)) > 0) {
		text_ip_format(ip, word);
		if (count == SERVICE_NOTE_MAX) {
			return ctl_fail(ctl, CTL_USAGE, "--service: write up to %d addresses",
				SERVICE_NOTE_MAX);
		}
		for (size_t i = 0; i < count; i++) {
			if (ret_ips[i] == ip) {
				return ctl_fail(
					ctl, CTL_USAGE, "--service: %s is given twice", word);
			}
		}
		if (ip == conf->serve_ip) {
			return ctl_fail_field(ctl, "service", CTL_USAGE,
				"--service %s is this node's own address: choose an unused "
				"address",
				word);
		}
		if (!ip_is6(ip) && ip_is6(conf->serve_ip))
			return refuse_ip4(ctl, conf, "--service", word);
		ret_ips[count++] = ip;
	}
	if (more < 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"--service '%.*s': write up to %d IP addresses, separated by commas",
			(int)strcspn(text, ","), text, SERVICE_NOTE_MAX);
	}
	*ret_count = count;
	return CTL_OK;
}

/* Start instruction: settings, of which the caller knows some, and first member. */
static int write_files(struct ctl *ctl, const struct invocation *in, struct node_conf *conf,
	Pxe__Settings *settings, struct keyfile *node_key, struct keyfile *api_key)
{
	const char *server_id = command_text(in, "server-id");
	Pxe__Member self;
	struct node_start start = {
		.kind = NODE_START_BOOTSTRAP, .settings = settings, .self = &self};
	char name[64];
	uint8_t ip[IP_BYTES_MAX], server_ip[4];
	uint32_t address;

	snprintf(name, sizeof name, "%s", command_text(in, "name"));
	node_setup_member(conf, node_key, ip, &self);
	self.id = conf->id;
	settings->cluster = name;
	settings->cluster_id = (ProtobufCBinaryData){sizeof conf->cluster_id, conf->cluster_id};
	if (!ip_is6(conf->serve_ip))
		settings->server_ip = self.serve_ip;
	if (server_id != NULL) {
		if (text_ip4_parse(server_id, &address) != 0 || address == 0) {
			return ctl_fail_field(ctl, "server-id", CTL_USAGE,
				"--server-id '%s' is not an IPv4 address", server_id);
		}
		msg_ip4_put(address, server_ip);
		settings->server_ip = (ProtobufCBinaryData){sizeof server_ip, server_ip};
	}
	settings->lease_s = DEFAULT_LEASE_S;
	settings->mclt_s = DEFAULT_MCLT_S;
	settings->offer_s = DEFAULT_OFFER_S;
	settings->decline_s = DEFAULT_DECLINE_S;
	settings->api_public_key = (ProtobufCBinaryData){32, api_key->public_key};
	settings->next_member_id = 2;
	settings->service_mac = PXE__TOGGLE__TOGGLE_NO;
	settings->retain_leases = PXE__TOGGLE__TOGGLE_YES;
	settings->boot_interface_only = PXE__TOGGLE__TOGGLE_YES;
	settings->epoch = 1;
	return node_setup_write(ctl, conf, api_key, &start);
}

/* The cluster exists at this point, so a failure is only reported. True if it has iPXE. */
static bool add_loaders(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *images;
	struct ctl step = *ctl;

	step.out = ctl->err;
	step.format = CTL_TABLE;
	step.quiet = true;
	(void)command_call(&step, in, COMMAND_WORDS("image", "add-loaders"));
	ctl->client = step.client;
	return client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_IMAGE, "ipxe", &images) == CTL_OK;
}

static void print_next_steps(const struct ctl *ctl, bool has_ipxe, bool has_service)
{
	ctl_note(ctl, "Next:");
	if (!has_ipxe)
		ctl_note(ctl,
			"  pxectl image add-loaders ipxe             (requires the package ipxe)");
	if (!has_service)
		ctl_note(ctl,
			"  pxectl cluster set service=IP,IP,IP       (unused addresses; without them, a boot fails with its node)");
	ctl_note(ctl, "  pxectl subnet add NAME CIDR               (the machines' network)\n"
		      "  pxectl cluster token create --for NAME    (for each further node)");
}

static int cmd_cluster_init(struct ctl *ctl, const struct invocation *in)
{
	struct keyfile node_key, api_key;
	struct node_conf conf;
	bool started = false;
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	ipaddr service[SERVICE_NOTE_MAX];
	uint8_t service_bytes[SERVICE_NOTE_MAX][IP_BYTES_MAX];
	ProtobufCBinaryData service_list[SERVICE_NOTE_MAX];
	size_t service_count = 0;
	int result = prepare(ctl, in, &conf);

	if (result == CTL_OK)
		result = read_service(ctl, in, &conf, service, &service_count);
	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < service_count; i++)
		service_list[i] = msg_ip_field(service[i], service_bytes[i]);
	settings.service_ip = service_list;
	settings.n_service_ip = service_count;
	ctl_note(ctl, "  interface %s %s, cluster ports %d-%d, HTTP %u, TFTP %u", conf.interface,
		TEXT_IP(conf.serve_ip), NODE_CONF_PEER_PORT, NODE_CONF_JOIN_PORT,
		(unsigned)conf.http_port, (unsigned)conf.tftp_port);
	if (ip_is6(conf.serve_ip))
		ctl_note(ctl, "  the node's address is IPv6, so it does not serve IPv4 clients");
	service_note(ctl, &conf, NULL, conf.interface, service, service_count);
	result = choose_mode(ctl, in, &conf, &settings.dhcp);
	struct host_check check = host_check_of(&conf, false);

	check.shares_dhcp = settings.dhcp != PXE__DHCP_MODE__DHCP_ON;
	if (result == CTL_OK && !ctl->has_checked_host)
		host_check_warn(ctl, &check);
	if (result == CTL_OK)
		result = node_setup_key(ctl, &conf, &node_key);
	if (result == CTL_OK && keyfile_generate("api", &api_key) != 0)
		result = ctl_fail(ctl, CTL_REFUSED, CTL_NO_RANDOM);
	if (result != CTL_OK)
		return result;
	randombytes_buf(conf.cluster_id, sizeof conf.cluster_id);
	result = write_files(ctl, in, &conf, &settings, &node_key, &api_key);
	keyfile_wipe(&node_key);
	keyfile_wipe(&api_key);
	if (result == CTL_OK)
		result = node_setup_start(ctl, in, conf.name, &started);
	if (result == CTL_OK) {
		fprintf(ctl->out, "cluster '%s' created, node %s%s\n", command_text(in, "name"),
			conf.name, started ? " is leader (1 of 1)" : "");
		ctl_record(ctl, json_pack("{s:o, s:o, s:b}", "cluster",
					msg_json_text(command_text(in, "name")), "node",
					msg_json_text(conf.name), "started", started));
		fflush(ctl->out);
		print_next_steps(ctl, started && add_loaders(ctl, in), service_count > 0);
	}
	return result;
}

static const struct command_option init_options[] = {
	{"name", "NAME", false, "name of the cluster (required)"},
	{"interface", "IF", false,
		"network interface on the segment where machines boot (required)"},
	{"server-id", "IP", false,
		"DHCP server identifier of the cluster (default: this node's address)"},
	{"service", "IP[,IP...]", false,
		"service addresses: unused addresses that the nodes share and that machines load "
		"boot files from; the first IPv4 one is also the DHCP server identifier"},
	{"address", "IP", false,
		"address of this node, if the interface has several (default: IPv4 before IPv6)"},
	{"node-name", "NAME", false, "name of this node (default pxe1)"},
	{"name-node", "NAME", false, "same as --node-name"},
	{"data", "DIR", false, "directory for the state (default /var/lib/pxecluster)"},
	{"http-port", "PORT", false, "HTTP port (default 80)"},
	{"tftp-port", "PORT", false, "TFTP port (default 69)"},
	{"dhcp", "on|proxy|off", false,
		"how the cluster answers DHCP (default: on, or off if another DHCP server "
		"answers)"},
	{"no-start", NULL, false, "write the files, but do not start pxed"},
};

const struct command init_commands[] = {
	{"cluster", "init", "", 0, 0, "create an empty cluster, with this host as its first node",
		"Writes node.yaml and keys in --dir, starts pxed and adds the boot loaders that are "
		"installed on this host. Run it as root. If another "
		"DHCP server answers on the segment, the cluster does not answer DHCP until you "
		"choose a DHCP mode. Without service addresses, a boot fails with its node. "
		"pxectl cluster create also sets up those, the network and a boot menu.",
		"  sudo pxectl cluster init --name lab --interface eth1 --service 10.20.0.5",
		OPTIONS(init_options), cmd_cluster_init},
	{0},
};
