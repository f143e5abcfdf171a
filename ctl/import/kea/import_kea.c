/* Kea's Dhcp4 and Dhcp6 sections and their global settings. Values that no reader used are reported at the end. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* As kea-dhcp4 2.2 answers: classes are weaker than subnets for options, but stronger for the
 * fields of the message and for lease times. */
static const struct old_rules rules = {
	.known = OLD_KNOWN_BY_SUBNET,
	.of_options = {0, 2, 3, 4, 1, 0, 5},
	.of_boot = {0, 1, 2, 3, 4, 0, 5},
	.leases_as_boot = true,
	.first_class_wins = true,
};

/* ---- what no reader took from Kea's configuration. A parameter is ignored only if this list says that
 * it is harmless in that place and with that value; any other is reported. */

#define SCOPES " Dhcp4 shared-networks subnet4 "
#define DNS    "Kea's DNS updates are not imported; see pxectl help dns"

/* Lists of words have a blank around each. Dhcp4 and subnet4 stand for Dhcp6 and subnet6, too. */
static const struct parameter {
	const char *keys;
	const char *inside; /* the keys of the maps that it may stand in; NULL: any */
	const char *value;  /* it is harmless only with this value; NULL: with any; "": if empty */
	const char *why;    /* with another value */
} parameters[] = {
	{" comment user-context ", NULL, NULL, NULL},
	{" Logging Control-agent DhcpDdns Netconf ", " file ", NULL, NULL},
	{" server-id data-directory ", " Dhcp4 ", NULL, NULL},
	{" mac-sources ", " Dhcp4 ", "",
		"the cluster takes the MAC address from the frame, option 79 or the link-local address"},
	{" pd-pools prefixes ", NULL, "", OLD_NO_PREFIXES},
	{" pd-allocator ", SCOPES, NULL, NULL},
	{" preferred-lifetime min-preferred-lifetime max-preferred-lifetime ", NULL, "",
		OLD_PREFERRED},
	{" interface-id ", SCOPES, "",
		"the cluster selects the subnet by the relay's link address"},
	{" decline-probation-period ", " Dhcp4 ", "",
		"decline: of the cluster applies to both families"},
	{" interfaces-config loggers control-socket control-sockets expired-leases-processing"
	 " sanity-checks multi-threading dhcp-queue-control server-tag parked-packet-limit"
	 " statistic-default-sample-age statistic-default-sample-count reservations-lookup-first ",
		" Dhcp4 ", NULL, NULL},
	{" hosts-database hosts-databases ", " Dhcp4 ", "",
		"reservations in a database are not read; export them as a table of hosts"},
	{" config-control ", " Dhcp4 ", "",
		"the configuration in a database is not read; import the output of config-get"},
	{" dhcp4o6-port ", " Dhcp4 ", "0", "DHCPv4 over DHCPv6 is not served"},
	{" stash-agent-options ", " Dhcp4 ", "false", "relay options are not kept for renewals"},
	{" ip-reservations-unique ", " Dhcp4 ", "true", "an address is reserved for one host only"},
	{" type ", " lease-database ", "memfile",
		"pxectl lease import reads only Kea's CSV files; write them with kea-admin lease-dump"},
	{" name persist lfc-interval max-row-errors host port user password connect-timeout"
	 " read-timeout write-timeout tcp-user-timeout max-reconnect-tries reconnect-wait-time"
	 " on-fail retry-on-startup readonly trust-anchor cert-file key-file cipher-list ",
		" lease-database ", NULL, NULL},
	{" enable-updates ", " dhcp-ddns ", "false", DNS},
	{" server-ip server-port sender-ip sender-port max-queue-size ncr-protocol ncr-format"
	 " override-no-update override-client-update generated-prefix hostname-char-set"
	 " hostname-char-replacement ",
		" dhcp-ddns ", NULL, NULL},
	{" ddns-replace-client-name replace-client-name ", SCOPES "dhcp-ddns ", "never",
		"the cluster does not generate host names"},
	{" ddns-qualifying-suffix qualifying-suffix ", SCOPES "dhcp-ddns ", "",
		"host names are sent without this suffix; set domain:"},
	{" ddns-send-updates ddns-override-no-update ddns-override-client-update"
	 " ddns-generated-prefix ddns-update-on-renew ddns-use-conflict-resolution"
	 " ddns-conflict-resolution-mode ddns-ttl-percent ddns-ttl ddns-ttl-min ddns-ttl-max"
	 " hostname-char-set hostname-char-replacement ",
		SCOPES "pools ", NULL, NULL},
	{" lenient-option-parsing ", " compatibility ", NULL, NULL},
	{" ignore-rai-link-selection ignore-dhcp-server-identifier exclude-first-last-24 ",
		" compatibility ", "false", "the cluster has no such setting"},
	{" cache-max-age cache-threshold store-extended-info allocator offer-lifetime authoritative ",
		SCOPES, NULL, NULL},
	{" offer-lifetime ", " client-classes ", NULL, NULL},
	{" id interface ", " shared-networks subnet4 ", NULL, NULL},
	{" pool-id ", " pools ", NULL, NULL},
};

/* Its own key, or that of the list that it stands in; "file" for the whole. */
static const char *key_of(const struct yaml_node *node)
{
	if (node->parent == NULL)
		return "file";
	const struct yaml_node *key = node->key != NULL ? node->key : node->parent->key;
	return key != NULL ? key->text : "value";
}

static const struct parameter *parameter_of(struct import *im, const struct yaml_node *node)
{
	const char *inside = node->parent != NULL ? key_of(node->parent) : "";

	if (strcmp(inside, "Dhcp6") == 0 || strcmp(inside, "subnet6") == 0)
		inside = inside[0] == 'D' ? "Dhcp4" : "subnet4";
	for (size_t i = 0; i < ARRAY_COUNT(parameters); i++)
		if (node->key != NULL && import_is_among(im, node->key->text, parameters[i].keys) &&
			(parameters[i].inside == NULL ||
				import_is_among(im, inside, parameters[i].inside)))
			return &parameters[i];
	return NULL;
}

static bool is_empty(const struct yaml_node *node)
{
	return node->first == NULL &&
	       (node->text == NULL || node->text[0] == '\0' || strcmp(node->text, "null") == 0);
}

static void report(struct kea *kea, const struct yaml_node *node)
{
	const struct parameter *parameter = parameter_of(kea->im, node);

	if (is_empty(node) ||
		(parameter != NULL &&
			(parameter->value == NULL ||
				(node->text != NULL && strcmp(node->text, parameter->value) == 0))))
		import_ignore(kea->im, "parameters ignored because they do not affect replies");
	else if (parameter != NULL) {
		kea_left_out(kea, node, "%s: %s", key_of(node), parameter->why);
		if (import_is_among(kea->im, key_of(node),
			    " type enable-updates decline-probation-period stash-agent-options "))
			import_mark_harmless(kea->im);
	} else
		kea_left_out(kea, node, "%.80s has no equivalent", key_of(node));
}

/* Reports every value that no reader took, unless it is known to be harmless. */
static void kea_report_rest(struct kea *kea, struct yaml_node *root)
{
	for (struct yaml_node *at = root; at != NULL; at = import_json_next(at, at->mark))
		if (!at->mark)
			report(kea, at);
}

static void kea_hooks(struct kea *kea, struct yaml_node *map)
{
	static const char harmless[] = " ha lease_cmds stat_cmds host_cmds subnet_cmds class_cmds"
				       " cb_cmds host_cache mysql pgsql mysql_cb pgsql_cb perfmon ";

	for (struct yaml_node *at = import_json_first(map, "hooks-libraries"); at != NULL;
		at = at->next) {
		const char *path = import_json_text(at, "library");
		const char *name = path != NULL ? basename(path) : "";
		size_t begin = strncmp(name, "libdhcp_", 8) == 0 ? 8 : 0;
		const char *stem = import_copy(kea->im, name + begin, strcspn(name + begin, "."));

		if (strcmp(stem, "ha") == 0)
			kea_ha_classes(kea, at);
		if (import_is_among(kea->im, stem, harmless))
			import_ignore(kea->im, "hooks ignored because they do not affect replies");
		else
			kea_left_out(kea, at, "the hook %s has no equivalent", name);
		import_json_done(at);
	}
}

/* ---- sections */

static void say_settings(struct kea *kea, struct yaml_node *map)
{
	const struct yaml_node *echo = import_json_take(map, "echo-client-id");
	const char *decline = import_json_text(map, "decline-probation-period");
	uint64_t seconds;

	if (echo != NULL && echo->text != NULL)
		old_say_number(kea->old, kea->old->global, import_json_at(echo), NULL,
			OLD_ECHO_CLIENT_ID, strcmp(echo->text, "true") == 0 ? 1 : 0);
	if (decline != NULL && text_u64_parse(decline, UINT32_MAX, &seconds) == 0)
		import_set_lease(kea->im, import_cluster(kea->im), "decline", seconds);
}

/* An interface may be written as "eth0/10.0.0.1". */
static void read_own_addresses(struct kea *kea, const struct yaml_node *map)
{
	const struct yaml_node *config = yaml_child(map, "interfaces-config");
	const struct yaml_node *list = config != NULL && config->kind == YAML_MAP
					       ? yaml_child(config, "interfaces")
					       : NULL;

	for (const struct yaml_node *at = list != NULL ? list->first : NULL; at != NULL;
		at = at->next)
		if (at->text != NULL && strchr(at->text, '/') != NULL)
			old_add_name(kea->old, &kea->old->own, strchr(at->text, '/') + 1);
}

static void read_lookup(struct kea *kea, struct yaml_node *map)
{
	kea->is_global_early = import_json_flag(map, "early-global-reservations-lookup", false);
	kea->identifiers = import_json_first(map, "host-reservation-identifiers");
	for (struct yaml_node *at = kea->identifiers; at != NULL; at = at->next) {
		at->mark = at->text != NULL;
		if (at != kea->identifiers && !kea->old->is_ip6 && at->text != NULL &&
			strcmp(at->text, "hw-address") == 0)
			old_look(kea->old, kea->old->global, import_json_at(at),
				"host-reservation-identifiers: the cluster looks up hosts by MAC "
				"address first. Check clients that match two reservations");
	}
}

/* A section of either family, whose reader is set up for the first one. */
static void read_section(struct kea *kea, struct old *old, struct yaml_node *map)
{
	if (kea->old == NULL) {
		*kea = (struct kea){.im = old->im, .old = old, .class_name = ""};
		if (!old->is_ip6)
			kea_standard_definitions(kea);
		old_say_number(old, old->global, (struct import_at){map->file, 0}, NULL, OLD_LEASE,
			KEA_LEASE_S);
	}
	kea->class_count = 0;
	kea->relays = NULL;
	kea_say(kea, map, old->global);
	if (!old->is_ip6) {
		say_settings(kea, map);
		read_own_addresses(kea, map);
	}
	read_lookup(kea, map);
	kea_hooks(kea, map);
	kea_classes(kea, map);
	kea_subnets(kea, map);
	kea_end_classes(kea);
	(void)import_json_take(map, "lease-database"); /* so that kea_report_rest() looks inside */
	(void)import_json_take(map, "dhcp-ddns");
	(void)import_json_take(map, "compatibility");
}

/* `readers`: for IPv4 and IPv6. */
static int read_text(struct old *old, struct kea readers[2], const char *path, const char *text)
{
	struct kea file = {.im = old->im, .old = old};
	struct yaml_node *root = import_is_of(old->im, path, text, "kea")
					 ? import_json_parse(old->im, path, text)
					 : NULL;

	if (root == NULL)
		return -EINVAL;
	root->mark = true;
	struct yaml_node *dhcp4 = import_json_take(root, "Dhcp4");
	struct yaml_node *dhcp6 = import_json_take(root, "Dhcp6");
	if ((dhcp4 == NULL && dhcp6 == NULL) || (dhcp4 != NULL && dhcp4->kind != YAML_MAP) ||
		(dhcp6 != NULL && dhcp6->kind != YAML_MAP)) {
		kea_left_out(&file, root, "the file has no \"Dhcp4\" or \"Dhcp6\" section");
		return -EINVAL;
	}
	if (dhcp4 != NULL)
		read_section(&readers[0], old, dhcp4);
	if (dhcp6 != NULL && dhcp6->first != NULL)
		read_section(&readers[1], old_ip6(old), dhcp6);
	if (!old_is_too_large(old))
		kea_report_rest(&file, root);
	return 0;
}

struct old *kea_read(
	struct import *im, const struct import_source *sources, size_t count, int *ret_error)
{
	struct old *old = old_new(im, "kea", &rules);
	struct kea readers[2] = {{.old = NULL}, {.old = NULL}};

	*ret_error = 0;
	for (size_t i = 0; i < count; i++) {
		const struct import_at nowhere = {NULL, 0};
		size_t bytes;
		const char *text = sources[i].text != NULL
					   ? sources[i].text
					   : import_open(im, sources[i].path, nowhere, &bytes);
		int error = text == NULL ? -ENOENT : read_text(old, readers, sources[i].path, text);

		*ret_error = error != 0 ? error : *ret_error;
	}
	free(readers[0].classes);
	free(readers[1].classes);
	return old;
}

int import_kea(struct import *im, const struct import_source *sources, size_t count)
{
	int error;
	const int result = old_site(kea_read(im, sources, count, &error));

	return error != 0 ? error : result;
}
