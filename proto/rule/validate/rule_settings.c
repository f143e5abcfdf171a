/* Validates the cluster's settings. */
#include "proto/rule/validate/rule_object.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"

#include <string.h>

static bool rule_service(struct rule *rule, const Pxe__Settings *settings)
{
	rule_at(rule, "service_ip", 0);
	if (settings->n_service_ip > RULE_SERVICE_MAX)
		return rule_refuse(rule, "%zu service addresses: use at most %d",
			settings->n_service_ip, RULE_SERVICE_MAX);
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		rule->index = i;
		if (!rule_ip(rule, "service address", settings->service_ip[i]))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (rule_is_same(settings->service_ip[i], settings->service_ip[j]))
				return rule_refuse(rule, "service address %s is given twice",
					TEXT_IP(msg_ip_get(settings->service_ip[i])));
		}
	}
	return true;
}

/* The nodes take less than operators are let to write: of old, any time but none. */
static void rule_setting_time(
	struct rule *rule, const Pxe__Settings *settings, const char *json, const char *what)
{
	const uint32_t *value = field_at(&settings->base, json, NULL);
	rule_seconds(
		rule_at(rule, json, 0), what, *value, 1, field_by_json(OF(SETTINGS), json)->max);
}

static void rule_dhcp(struct rule *rule, const Pxe__Settings *settings)
{
	if (settings->dhcp != PXE__DHCP_MODE__DHCP_OFF &&
		settings->dhcp != PXE__DHCP_MODE__DHCP_ON &&
		settings->dhcp != PXE__DHCP_MODE__DHCP_PROXY)
		rule_refuse(rule_at(rule, "dhcp", 0),
			"dhcp mode %d is not known: use on, proxy or off", (int)settings->dhcp);
	if (settings->known_percent > RULE_PERCENT_MAX)
		rule_refuse(rule_at(rule, "known_percent", 0),
			"%u %% kept for declared hosts: use at most %d", settings->known_percent,
			RULE_PERCENT_MAX);
	if (settings->reserve_percent > RULE_PERCENT_MAX)
		rule_refuse(rule_at(rule, "reserve_percent", 0),
			"reserve is %u %% of the free addresses: use 1 to %d, or 0 for the default",
			settings->reserve_percent, RULE_PERCENT_MAX);
	rule_setting_time(rule, settings, "mclt_s", "mclt");
	rule_setting_time(rule, settings, "offer_s", "offer time");
	rule_setting_time(rule, settings, "decline_s", "decline time");
}

static const char *rule_port_user(const Pxe__Settings *settings, uint32_t port)
{
	if (port == (settings->api_port != 0 ? settings->api_port : DEFAULT_API_PORT))
		return "the HTTP API";
	if (port >= 7440 && port <= DEFAULT_API_PORT)
		return "the nodes and pxectl (7440 to 7443)";
	return port == 80 ? "HTTP" : port == 111 || port == 2049 ? "NFS" : NULL;
}

/* The API may have port 443 for as long as HTTPS for machines is off. */
static void rule_https_port(struct rule *rule, const Pxe__Settings *settings)
{
	uint32_t port = settings->https_port != 0 ? settings->https_port : DEFAULT_HTTPS_PORT;
	const char *user = rule_port_user(settings, port);
	if (user != NULL &&
		(settings->https_port != 0 || toggle_is_on(settings->https, DEFAULT_HTTPS)))
		rule_refuse(rule_at(rule, "https_port", 0),
			"https-port %u is used by %s: choose another port", port, user);
}

static void rule_builtin_menu(struct rule *rule, const Pxe__Settings *settings)
{
	const char *name = settings->menu_default;

	if (rule_is_builtin_profile(name) && strcmp(name, "local") != 0)
		rule_refuse(rule_at(rule, "menu_default", 0),
			"menu-default %s is not an item of the menu: use local or a profile", name);
}

bool rule_settings(struct rule *rule, const void *object)
{
	const Pxe__Settings *settings = object;
	static const char what[] = "the cluster";
	const struct rule_level level = RULE_LEVEL(settings, what);
	size_t before = rule->flaws;
	rule_name(rule_at(rule, "cluster", 0), "cluster name", settings->cluster);
	if (settings->server_ip.len != 0)
		rule_ip4(rule_at(rule, "server_ip", 0), "server address", settings->server_ip);
	rule_service(rule, settings);
	rule_dhcp(rule, settings);
	if (settings->syslog < PXE__TOGGLE__TOGGLE_UNSET ||
		settings->syslog > PXE__TOGGLE__TOGGLE_YES)
		rule_refuse(rule_at(rule, "syslog", 0), "syslog is neither yes, no nor default");
	rule_plain_fields(rule, what, OF(SETTINGS), &settings->base);
	rule_https_port(rule, settings);
	rule_builtin_menu(rule, settings);
	rule_ips(rule_at(rule, "dns_ip", 0), "DNS server", settings->dns_ip, settings->n_dns_ip,
		RULE_SERVERS_MAX);
	rule_domain(rule_at(rule, "domain", 0), what, settings->domain);
	rule_loaders(rule_at(rule, "loaders", 0), NULL, settings->loaders, settings->n_loaders);
	rule_level(rule, &level);
	return rule->flaws == before;
}
