/* What no reader took from Kea's configuration. A parameter is ignored only if this list says that
 * it is harmless in that place and with that value; any other is reported. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/array.h"

#include <string.h>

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

void kea_report_rest(struct kea *kea, struct yaml_node *root)
{
	for (struct yaml_node *at = root; at != NULL; at = import_json_next(at, at->mark))
		if (!at->mark)
			report(kea, at);
}

void kea_hooks(struct kea *kea, struct yaml_node *map)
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
