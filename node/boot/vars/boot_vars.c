#include "node/boot/vars/boot_vars.h"

#include "node/boot/boot_service.h"
#include "node/boot/vars/boot_installed.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/variable/private_key.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "store/model/target/last_disk.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the machine */

/* "mac-525400aa0001" */
static void name_of_mac(const struct boot_client *client, char name[64])
{
	char hex[2 * sizeof client->mac + 1];

	if (client->mac_bytes > 0) {
		snprintf(name, 64, "mac-%s",
			text_hex_format(client->mac, client->mac_bytes, hex, sizeof hex));
	}
}

static bool is_of_family(ipaddr ip, bool is6)
{
	return ip != 0 && ip_is6(ip) == is6;
}

/* The machine's address of a family: the one that it uses, else a reservation; 0: none. `host` may be
 * NULL. */
static ipaddr boot_vars_ip(const struct boot_client *client, const Pxe__Host *host, bool is6)
{
	if (is_of_family(client->ip, is6))
		return client->ip;
	if (is_of_family(client->other_ip, is6))
		return client->other_ip;
	for (size_t i = 0; host != NULL && i <= host->n_more_ip; i++) {
		ipaddr ip = msg_ip_get(i == 0 ? host->ip : host->more_ip[i - 1]);
		if (is_of_family(ip, is6))
			return ip;
	}
	return 0;
}

static void fill_addresses(struct boot_vars *vars, const struct boot_client *client)
{
	ipaddr ip4 = boot_vars_ip(client, vars->choice->host, false);
	ipaddr ip6 = boot_vars_ip(client, vars->choice->host, true);

	vars->lacks_ip4 = boot_client_is6(client) && ip4 == 0;
	if (ip4 != 0)
		text_ip_format(ip4, vars->ip4);
	if (ip6 != 0)
		text_ip_format(ip6, vars->ip6);
	memcpy(vars->ip, vars->lacks_ip4 ? vars->ip6 : vars->ip4, sizeof vars->ip);
}

static void fill_machine(struct boot_vars *vars, const struct boot_client *client)
{
	const Pxe__Host *host = vars->choice->host;
	char number[32];

	text_hwaddr_format(client->mac, client->mac_bytes, vars->mac);
	boot_url_mac(client, vars->mac_dash);
	memcpy(vars->ticket, client->ticket, sizeof vars->ticket);
	fill_addresses(vars, client);
	if (host != NULL)
		snprintf(vars->name, sizeof vars->name, "%s", host->name);
	else
		name_of_mac(client, vars->name);
	snprintf(vars->hostname, sizeof vars->hostname, "%s",
		host != NULL && boot_is_set(host->hostname) ? host->hostname : vars->name);
	if (client->has_uuid)
		text_uuid_format(client->uuid, vars->uuid);
	else if (host != NULL && host->uuid.len == 16)
		text_uuid_format(host->uuid.data, vars->uuid);
	snprintf(vars->arch, sizeof vars->arch, "%s", boot_arch_name(client->arch, number));
}

static void fill_hardware(
	struct boot_vars *vars, const struct boot_source *source, const struct boot_client *client)
{
	const Pxe__Machine *machine = client->machine;
	const struct template_name *known;
	char buffer[HARDWARE_TEXT_BYTES];

	if (machine == NULL && source->machine != NULL && client->mac_bytes > 0)
		machine = source->machine(source->ctx, client->mac, client->mac_bytes);
	const Pxe__Hardware *hardware = hardware_trusted(machine, vars->choice->host != NULL);
	for (size_t i = 0; hardware != NULL && (known = template_name_at(i)) != NULL; i++) {
		const char *name = template_name_fact(known->name);
		const char *value = name != NULL ? hardware_fact(hardware, name, buffer) : NULL;

		if (value == NULL)
			continue;
		assert(vars->fact_count < ARRAY_COUNT(vars->facts));
		struct boot_fact *fact = &vars->facts[vars->fact_count++];
		fact->name = known->name;
		snprintf(fact->value, sizeof fact->value, "%s", value);
	}
}

/* ---- the network */

/* The one that {{ip}} is in. */
struct boot_subnet {
	const Pxe__Subnet *subnet; /* may be NULL */
	const struct model_levels *levels;
	bool is6;
};

static const Pxe__Option *option_of(
	const struct boot_subnet *network, uint32_t code, bool subnet_says)
{
	return boot_levels_option(network->levels, network->is6, code, subnet_says);
}

/* Adds an address to a list with blanks between. */
static void list_add(char *list, size_t list_bytes, ipaddr ip)
{
	char address[TEXT_IP_BYTES];
	size_t used = strlen(list);

	if (ip != 0 && list_bytes - used > sizeof address + 1) {
		snprintf(list + used, list_bytes - used, "%s%s", used > 0 ? " " : "",
			text_ip_format(ip, address));
	}
}

static void list_of_option(const Pxe__Option *option, bool is6, char *list, size_t list_bytes)
{
	size_t bytes = is6 ? IP_BYTES_MAX : 4;

	for (size_t i = 0; i + bytes <= option->data.len; i += bytes)
		list_add(list, list_bytes, ip_read(option->data.data + i, bytes));
}

static void list_of_ips(
	const ProtobufCBinaryData *ips, size_t count, bool is6, char *list, size_t list_bytes)
{
	for (size_t i = 0; i < count; i++)
		if (ip_is6(msg_ip_get(ips[i])) == is6)
			list_add(list, list_bytes, msg_ip_get(ips[i]));
}

/* An IPv6 machine learns its router from router advertisements. */
static void fill_gateway(struct boot_vars *vars, const struct boot_subnet *network)
{
	ipaddr ip = network->subnet != NULL ? msg_ip_get(network->subnet->gateway_ip) : 0;
	const Pxe__Option *option =
		network->is6 ? NULL : option_of(network, DHCP4_ROUTERS, ip != 0);

	if (option != NULL && option->data.len >= 4)
		ip = ip_read(option->data.data, 4);
	if (ip != 0)
		text_ip_format(ip, vars->gateway);
}

static void fill_dns(struct boot_vars *vars, const struct boot_subnet *network)
{
	const Pxe__Subnet *subnet = network->subnet;
	const Pxe__Settings *settings = vars->choice->settings;
	bool is6 = network->is6, subnet_says = subnet != NULL && subnet->n_dns_ip > 0;
	const Pxe__Option *option =
		option_of(network, is6 ? DHCP6_DNS_SERVERS : DHCP4_DNS_SERVERS, subnet_says);

	if (option != NULL)
		list_of_option(option, is6, vars->dns, sizeof vars->dns);
	else if (subnet_says)
		list_of_ips(subnet->dns_ip, subnet->n_dns_ip, is6, vars->dns, sizeof vars->dns);
	else if (settings != NULL)
		list_of_ips(settings->dns_ip, settings->n_dns_ip, is6, vars->dns, sizeof vars->dns);
}

static void fill_domain(struct boot_vars *vars, const struct boot_subnet *network)
{
	const Pxe__Subnet *subnet = network->subnet;
	const Pxe__Settings *settings = vars->choice->settings;
	bool subnet_says = subnet != NULL && boot_is_set(subnet->domain);
	const Pxe__Option *option =
		network->is6 ? NULL : option_of(network, DHCP4_DOMAIN_NAME, subnet_says);

	if (option != NULL) {
		snprintf(vars->domain, sizeof vars->domain, "%.*s",
			(int)strnlen((const char *)option->data.data, option->data.len),
			(const char *)option->data.data);
	} else if (subnet_says) {
		snprintf(vars->domain, sizeof vars->domain, "%s", subnet->domain);
	} else if (settings != NULL && boot_is_set(settings->domain)) {
		snprintf(vars->domain, sizeof vars->domain, "%s", settings->domain);
	}
}

static void fill_mtu(struct boot_vars *vars, const struct boot_subnet *network)
{
	const uint32_t mtu = network->subnet != NULL ? network->subnet->mtu : 0;
	const Pxe__Option *option =
		network->is6 ? NULL : option_of(network, DHCP4_INTERFACE_MTU, mtu != 0);

	if (option == NULL)
		vars->mtu = mtu;
	else if (option->data.len == 2)
		vars->mtu = (uint32_t)option->data.data[0] << 8 | option->data.data[1];
}

static void fill_from(struct boot_vars *vars, const struct boot_subnet *network)
{
	const Pxe__Subnet *subnet = network->subnet;

	if (subnet != NULL && network->is6)
		snprintf(vars->netmask, sizeof vars->netmask, "%u", subnet->prefix_len);
	else if (subnet != NULL && subnet->prefix_len <= 32)
		text_ip_format(text_ip4_mask(subnet->prefix_len), vars->netmask);
	fill_gateway(vars, network);
	fill_dns(vars, network);
	fill_domain(vars, network);
	fill_mtu(vars, network);
}

/* Stored profiles build the kernel's ip= from {{ip}}, {{gateway}} and {{netmask}}, so these describe
 * the IPv4 network of a machine that has one, even if it boots by IPv6. */
static void fill_network(
	struct boot_vars *vars, const struct boot_source *source, const struct boot_client *client)
{
	struct boot_subnet network = {vars->choice->subnet, &vars->levels, vars->lacks_ip4};
	struct model_levels *levels = NULL;

	if (network.subnet != NULL)
		snprintf(vars->subnet, sizeof vars->subnet, "%s", network.subnet->name);
	if (boot_client_is6(client) && !vars->lacks_ip4) {
		struct boot_client by_ip4 = *client;

		by_ip4.ip = by_ip4.subnet_ip = boot_vars_ip(client, vars->choice->host, false);
		network.subnet = source->subnet_of != NULL
					 ? source->subnet_of(source->ctx, by_ip4.ip)
					 : NULL;
		network.levels = levels = mem_calloc(1, sizeof *levels);
		if (source->levels != NULL)
			source->levels(source->ctx, &by_ip4, levels);
	}
	fill_from(vars, &network);
	free(levels);
}

/* ---- the nodes */

/* Are these the answers of a one-time boot? They remain so after its end, or their permit would pass for
 * that of a usual installer, which another card of the host may have started [P10]. */
static bool is_of_once(const struct boot_source *source, const struct boot_client *client,
	const struct boot_choice *choice)
{
	if (!choice->is_once || once_is_open(choice->once))
		return choice->is_once;
	if (once_may_run(choice->once))
		return true;
	struct boot_client without_once = *client;
	struct boot_choice usual;

	without_once.without_once = true;
	boot_choose(source, &without_once, &usual);
	boot_choose_of_menu(source, &without_once, &usual);
	return usual.profile_name == NULL || strcmp(usual.profile_name, choice->profile_name) != 0;
}

/* A ticket names the try too. */
static void fill_urls(struct boot_vars *vars)
{
	const Pxe__Profile *profile = vars->choice->profile;
	const Pxe__Once *once = vars->choice->once;
	char token[BOOT_TICKET_BYTES];

	snprintf(token, sizeof token, "%s", vars->ticket);
	if (token[0] == '\0' && vars->choice->is_once &&
		(once_is_under_way(once) || once_awaits_medium(once) || once_lacks_result(once)) &&
		once->last_try != NULL)
		boot_ticket_encode_try(once->last_try, token);
	if (vars->base_url[0] != '\0' && vars->image[0] != '\0') {
		snprintf(vars->image_url, sizeof vars->image_url, "%s/%s", vars->base_url,
			vars->image);
	}
	if (vars->image_url[0] != '\0' && profile != NULL && boot_is_set(profile->iso)) {
		struct strbuf url = strbuf_over(vars->iso_url, sizeof vars->iso_url);
		strbuf_printf(&url, "%s/", vars->image_url);
		boot_url_path(&url, profile->iso);
	}
	if (vars->base_url[0] != '\0' && vars->mac[0] != '\0') {
		snprintf(vars->phone_home, sizeof vars->phone_home, "%s/phone-home/%s%s%s",
			vars->base_url, vars->mac_dash, token[0] != '\0' ? "/" : "", token);
		struct strbuf url = strbuf_over(vars->permit_url, sizeof vars->permit_url);

		strbuf_printf(&url, "%s?status=permit&for=%.63s", vars->phone_home,
			vars->choice->profile_name != NULL ? vars->choice->profile_name : "");
		if (vars->permit_names_arming)
			strbuf_printf(&url, "&once=%" PRIu64, once->armed_ms);
	}
}

/* Machines are spread over the service addresses; one has the same in each boot, from every node,
 * unless it avoids the owner, or its script has fallen back to `fallback_ip`. */
static void fill_root_server(struct boot_vars *vars, ipaddr fallback_ip)
{
	const struct boot_source *source = vars->source;
	const struct boot_client *client = vars->client;
	const Pxe__Settings *settings = vars->choice->settings;
	ipaddr ip = vars->lacks_ip4 ? 0 : boot_service_root(source, client, settings, false);

	if (ip == 0 && (vars->lacks_ip4 || boot_client_is6(client)))
		ip = boot_service_root(source, client, settings, true);
	if (ip != 0 && fallback_ip != 0)
		ip = boot_service_at_node(source, ip, fallback_ip);
	if (ip != 0)
		text_ip_host_format(ip, vars->root_server);
}

static void fill_nodes(struct boot_vars *vars, const struct boot_source *source,
	const char *const *base_urls, size_t base_url_count)
{
	const Pxe__Settings *settings = vars->choice->settings;
	const Pxe__Member *self = source->member != NULL && source->self != 0
					  ? source->member(source->ctx, source->self)
					  : NULL;
	struct strbuf urls = strbuf_over(vars->base_urls, sizeof vars->base_urls);

	if (self != NULL)
		snprintf(vars->node, sizeof vars->node, "%s", self->name);
	for (size_t i = 0;
		i < base_url_count && urls.bytes + strlen(base_urls[i]) + 2 <= urls.capacity; i++)
		strbuf_item(&urls, " ", "%s", base_urls[i]);
	if (base_url_count > 0) {
		snprintf(vars->base_url, sizeof vars->base_url, "%s", base_urls[0]);
		boot_url_host(base_urls[0], vars->server, sizeof vars->server);
	}
	if (settings != NULL && toggle_is_on(settings->syslog, DEFAULT_SYSLOG))
		snprintf(vars->syslog, sizeof vars->syslog, "%s", vars->server);
}

/* After a change of the variable that the plan has not followed, the installer gets only the new rule. */
static const char *planned_serial(const struct boot_vars *vars)
{
	const Pxe__Once *once = vars->choice->once;
	const struct model_level *level;

	if (!vars->choice->is_once || once->target == NULL ||
		once->target->rule != last_disk_hash_rule(model_var_of_levels(&vars->levels,
					      vars->choice->profile, "disk", &level)))
		return "";
	const Pxe__Disk *disk = once->n_erasures > 0 ? once->erasures[0]->disk : once->planned_disk;

	return disk != NULL ? disk->serial : "";
}

void boot_vars_init(struct boot_vars *vars, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice,
	const char *const *base_urls, size_t base_url_count)
{
	assert(vars != NULL && source != NULL && client != NULL && choice != NULL);
	assert(base_urls != NULL || base_url_count == 0);
	memset(vars, 0, sizeof *vars);
	vars->source = source;
	vars->client = client;
	vars->choice = choice;
	if (client->levels != NULL)
		vars->levels = *client->levels;
	else if (source->levels != NULL)
		source->levels(source->ctx, client, &vars->levels);
	fill_machine(vars, client);
	vars->is_ip6_only = vars->ip4[0] == '\0' && source->is_ip6_only != NULL &&
			    source->is_ip6_only(source->ctx);
	fill_network(vars, source, client);
	fill_nodes(vars, source, base_urls, base_url_count);
	fill_root_server(vars, 0);
	boot_image_refer(source, choice->image, vars->image, sizeof vars->image);
	if (choice->profile != NULL && boot_is_set(choice->profile->disk_image))
		boot_image_refer(source, choice->profile->disk_image, vars->disk_image,
			sizeof vars->disk_image);
	if (choice->is_once && once_is_open(choice->once))
		snprintf(vars->once, sizeof vars->once, "%" PRIu64, choice->once->armed_ms);
	vars->permit_names_arming = is_of_once(source, client, choice);
	vars->planned_serial = planned_serial(vars);
	fill_hardware(vars, source, client);
	fill_urls(vars);
}

void boot_vars_fall_back(
	struct boot_vars *vars, const char *const *base_urls, size_t base_url_count, size_t index)
{
	const char *urls[MODEL_MEMBERS_MAX + 2];

	assert(base_url_count <= ARRAY_COUNT(urls) && index < base_url_count);
	if (index == 0)
		return;
	for (size_t i = 0; i < base_url_count; i++)
		urls[i] = base_urls[(index + i) % base_url_count];
	fill_nodes(vars, vars->source, urls, base_url_count);
	fill_root_server(vars, boot_url_ip(base_urls[index]));
	fill_urls(vars);
}

void boot_vars_for_ipxe(struct boot_vars *vars, bool rounds)
{
	assert(vars != NULL);
	vars->is_for_ipxe = true;
	if (rounds)
		snprintf(vars->base_url, sizeof vars->base_url, "${base}");
	if (vars->mac[0] == '\0') {
		snprintf(vars->mac, sizeof vars->mac, "${mac}");
		snprintf(vars->mac_dash, sizeof vars->mac_dash, "${mac:hexhyp}");
	}
	if (vars->ip[0] == '\0')
		snprintf(vars->ip, sizeof vars->ip, "%s", vars->lacks_ip4 ? "${ip6}" : "${ip}");
	if (vars->uuid[0] == '\0')
		snprintf(vars->uuid, sizeof vars->uuid, "${uuid}");
	fill_urls(vars);
}

/* ---- by name */

static void from_level(const struct boot_vars *vars, const struct model_level *level, char *from)
{
	if (level == NULL) {
		snprintf(from, BOOT_VARS_FROM_BYTES, "profile %.63s",
			vars->choice->profile != NULL ? vars->choice->profile->name : "");
	} else {
		snprintf(from, BOOT_VARS_FROM_BYTES, "%.16s%s%.63s", level->kind,
			level->name[0] != '\0' ? " " : "", level->name);
	}
}

static const char *variable(const struct boot_vars *vars, const char *name, char *from)
{
	const struct model_level *level;
	const char *value = model_var_of_levels(&vars->levels, vars->choice->profile, name, &level);

	if (value != NULL && from != NULL)
		from_level(vars, level, from);
	if (value != NULL && private_key_refuse(name, value) != NULL)
		return PRIVATE_KEY_HIDDEN;
	return value;
}

bool boot_vars_is_hosts(const struct boot_vars *vars, const char *name)
{
	const struct model_level *level;

	return model_var_of_levels(&vars->levels, vars->choice->profile, name, &level) != NULL &&
	       level != NULL && strcmp(level->kind, "host") == 0;
}

const char *boot_vars_value(
	const struct boot_vars *vars, const char *name, char ret_from[BOOT_VARS_FROM_BYTES])
{
	const struct {
		const char *name, *value;
		bool may_be_empty;
	} table[] = {
		{"mac", vars->mac, false},
		{"mac_dash", vars->mac_dash, false},
		{"ip", vars->ip, false},
		{"ip4", vars->ip4, false},
		{"ip6", vars->ip6, false},
		{"name", vars->name, false},
		{"hostname", vars->hostname, false},
		{"uuid", vars->uuid, false},
		{"arch", vars->arch, false},
		{"base_url", vars->base_url, false},
		{"base_urls", vars->base_urls, false},
		{"node", vars->node, false},
		{"profile", vars->choice->profile_name, false},
		{"subnet", vars->subnet, true},
		{"gateway", vars->gateway, true},
		{"dns", vars->dns, true},
		{"domain", vars->domain, true},
		{"netmask", vars->netmask, true},
		{"server", vars->server, false},
		{"phone_home", vars->phone_home, false},
		{"permit_url", vars->permit_url, false},
		{"image_url", vars->image_url, false},
		{"image", vars->image, false},
		{"iso_url", vars->iso_url, false},
		{"root_server", vars->root_server, false},
		{"syslog", vars->syslog, false},
		{"once", vars->once, false},
		{"planned_serial", vars->planned_serial, false},
		{"disk_image", vars->disk_image, false},
	};

	assert(vars != NULL && name != NULL);
	if (template_name_variable(name) != NULL)
		return variable(vars, template_name_variable(name), ret_from);
	for (size_t i = 0; i < ARRAY_COUNT(table); i++) {
		if (strcmp(table[i].name, name) != 0)
			continue;
		if (ret_from != NULL)
			snprintf(ret_from, BOOT_VARS_FROM_BYTES, "built in");
		return boot_is_set(table[i].value) || table[i].may_be_empty ? table[i].value : NULL;
	}
	const struct boot_fact *fact = ARRAY_FIND(vars->facts, vars->fact_count, name, name);

	if (fact != NULL && ret_from != NULL)
		snprintf(ret_from, BOOT_VARS_FROM_BYTES, "inventory");
	return fact != NULL ? fact->value : NULL;
}

/* ---- texts */

/* A result of boot_installed_value(), which matches all groups again for each of the host's subnets. */
struct system_value {
	char *name, *value; /* heap; the value may be NULL */
	struct diag problem;
};

struct rendering {
	const struct boot_vars *vars;
	const char *text;
	char *ssh_key;                      /* converted when a text first needs it; heap */
	struct system_value *system_values; /* each is computed once, however many tags name it */
	size_t system_value_count;
	struct diag problem;
};

static void rendering_fini(struct rendering *rendering)
{
	for (size_t i = 0; i < rendering->system_value_count; i++) {
		free(rendering->system_values[i].name);
		free(rendering->system_values[i].value);
	}
	free(rendering->system_values);
	free(rendering->ssh_key);
}

static const struct system_value *find_system_value(struct rendering *rendering, const char *name)
{
	for (size_t i = 0; i < rendering->system_value_count; i++)
		if (strcmp(rendering->system_values[i].name, name) == 0)
			return &rendering->system_values[i];
	struct system_value *added =
		ARRAY_APPEND(rendering->system_values, rendering->system_value_count);

	added->name = mem_strdup(name);
	added->value = boot_installed_value(rendering->vars, name, &added->problem);
	return added;
}

static const char *fallback_value(const struct boot_vars *vars, const char *name)
{
	return vars->fallback != NULL ? vars->fallback->value(vars->fallback->ctx, name) : NULL;
}

/* A problem also fails a section, which would otherwise omit the system's files silently. */
static const char *system_value(struct rendering *rendering, const char *name)
{
	const struct system_value *found = find_system_value(rendering, name);

	if (found->problem.text[0] == '\0')
		return found->value;
	const char *guess = fallback_value(rendering->vars, name);

	if (guess == NULL)
		rendering->problem = found->problem;
	return guess;
}

static const char *value_for_template(void *ctx, const char *name)
{
	struct rendering *rendering = ctx;
	const struct boot_vars *vars = rendering->vars;
	const char *value = boot_vars_value(vars, name, NULL);

	if (value == NULL)
		return template_name_is_of_system(name) ? system_value(rendering, name)
							: fallback_value(vars, name);
	if (strcmp(name, "vars." SSH_KEY_VARIABLE) != 0)
		return value;
	if (rendering->ssh_key == NULL)
		rendering->ssh_key = ssh_key_needs_quotes(value, rendering->text)
					     ? mem_strdup(value)
					     : ssh_key_convert(value, NULL);
	return rendering->ssh_key;
}

struct name_search {
	struct template_place place;
	char name[TEMPLATE_NAME_MAX + 1];
};

static bool find_name_at(void *ctx, const char *name, struct template_place place, bool section)
{
	struct name_search *search = ctx;

	(void)section;
	if (place.line != search->place.line || place.column != search->place.column)
		return true;
	snprintf(search->name, sizeof search->name, "%s", name);
	return false;
}

/* Adds to `fact` what to do about the value of `name`, which is undefined or unsuitable. */
static void advise(
	const struct boot_vars *vars, const char *name, const char *fact, struct diag *ret_error)
{
	const char *secret = text_after(name, "secret."), *variable = text_after(name, "vars.");
	const bool is_host = vars->choice->host != NULL;

	if (secret != NULL)
		diag_set(ret_error, CODE(variable_undefined__secret, secret), "%s", fact);
	else if (text_after(name, "hw.") != NULL && vars->fact_count == 0)
		diag_set(ret_error,
			CODE(variable_undefined__hardware, is_host ? vars->name : "HOST"), "%s",
			fact);
	else if (variable != NULL && is_host)
		diag_set(ret_error, CODE(variable_undefined, vars->name, variable), "%s", fact);
	else
		diag_set(ret_error, CODE_ONLY(variable_undefined), "%s%s", fact,
			variable != NULL ? " for unknown machines" : "");
}

static void explain_error(const struct boot_vars *vars, const char *what, const char *text, int err,
	const struct template_place *place, const char *reason, struct diag *ret_error)
{
	struct name_search search = {.place = *place};
	char fact[DIAG_TEXT_BYTES];

	snprintf(fact, sizeof fact, "%s, line %u: %s", what, place->line, reason);
	if (err != -ENOENT && err != -EDOM) {
		diag_set(ret_error, CODE(template_invalid), "%s", fact);
		return;
	}
	template_each_name(text, find_name_at, &search);
	if (err == -ENOENT && vars->missing != NULL && template_name_variable(search.name) != NULL)
		strcpy(vars->missing, template_name_variable(search.name));
	advise(vars, search.name, fact, ret_error);
}

void boot_vars_explain_error(const struct boot_vars *vars, const Pxe__Template *template, int err,
	const struct template_place *place, const char *reason, struct diag *ret_error)
{
	char what[96];

	snprintf(what, sizeof what, "template %.80s", template->name);
	explain_error(vars, what, template->text, err, place, reason, ret_error);
}

static int render(const struct boot_vars *vars, enum template_use use, const char *what,
	const char *text, char **ret_text, size_t *ret_bytes, struct diag *ret_error)
{
	struct rendering rendering = {.vars = vars, .text = text};
	const struct template_values values = {&rendering, value_for_template};
	struct template_place place = {1, 1};
	char reason[256] = "";
	size_t bytes;
	int err;

	assert(vars != NULL && what != NULL && text != NULL && ret_text != NULL);
	assert(ret_error != NULL);
	err = template_render_for(
		use, text, &values, ret_text, &bytes, &place, reason, sizeof reason);
	rendering_fini(&rendering);
	if (rendering.problem.text[0] != '\0') {
		free(*ret_text);
		*ret_text = NULL;
		return diag_fail(-EINVAL, ret_error, ADVICE_OF(&rendering.problem), "%s: %.*s",
			what, DIAG_FACT(&rendering.problem));
	}
	if (err != 0) {
		explain_error(vars, what, text, err, &place, reason, ret_error);
		return err;
	}
	if (ret_bytes != NULL)
		*ret_bytes = bytes;
	return 0;
}

int boot_vars_render(const struct boot_vars *vars, const char *what, const char *text,
	char **ret_text, size_t *ret_bytes, struct diag *ret_error)
{
	return render(vars, TEMPLATE_LOADER, what, text, ret_text, ret_bytes, ret_error);
}

int boot_vars_render_file(const struct boot_vars *vars, const char *what, const char *text,
	char **ret_text, struct diag *ret_error)
{
	return render(vars, TEMPLATE_SYSTEM, what, text, ret_text, NULL, ret_error);
}

/* Heap. */
static char *with_crlf(const char *text)
{
	struct strbuf out = {0};

	for (const char *at = text; *at != '\0'; at++) {
		if (*at == '\n' && (at == text || at[-1] != '\r'))
			strbuf_add_char(&out, '\r');
		strbuf_add_char(&out, *at);
	}
	return strbuf_take(&out);
}

/* The guess whether a profile erases (erases.h) does not see the answers that a value adds, so only a
 * profile that needs no guess may have them. */
enum template_use boot_vars_use_of(const struct boot_vars *vars, const Pxe__Template *template)
{
	const Pxe__Profile *profile = vars->choice->profile;
	const enum template_use use = template_use_of_file(template->name, template->text);

	return use == TEMPLATE_FILE && profile != NULL && erases_for_certain(profile)
		       ? TEMPLATE_ANSWERS
		       : use;
}

/* pxectl stores texts with LF, and Windows' cmd misses labels in a script without CR LF. */
int boot_vars_render_template(const struct boot_vars *vars, const Pxe__Template *template,
	char **ret_text, struct diag *ret_error)
{
	const Pxe__Profile *profile = vars->choice->profile;
	bool is_windows = profile != NULL && profile->chain == PXE__CHAIN__CHAIN_WIMBOOT;
	char what[96], *converted = is_windows ? with_crlf(template->text) : NULL;
	int err;

	snprintf(what, sizeof what, "template %.80s", template->name);
	err = render(vars, boot_vars_use_of(vars, template), what,
		is_windows ? converted : template->text, ret_text, NULL, ret_error);
	free(converted);
	return err;
}

struct held {
	const struct boot_vars *vars;
	char name[BOOT_VARS_FROM_BYTES]; /* of the variable; "": none */
};

static bool find_setting(void *ctx, const char *name, struct template_place place, bool section)
{
	struct held *held = ctx;
	const char *value = section || template_name_variable(name) == NULL
				    ? NULL
				    : boot_vars_value(held->vars, name, NULL);

	(void)place;
	if (value != NULL && strstr(value, "${") != NULL)
		snprintf(held->name, sizeof held->name, "%s", name);
	return held->name[0] == '\0';
}

int boot_vars_check_args(const struct boot_vars *vars, struct diag *ret_error)
{
	struct held held = {.vars = vars};

	template_each_name(vars->choice->profile->args, find_setting, &held);
	for (size_t i = 0; held.name[0] == '\0' && i < boot_args_level_count(vars); i++) {
		const char *more = vars->levels.level[i].more_args;
		template_each_name(more != NULL ? more : "", find_setting, &held);
	}
	if (held.name[0] == '\0')
		return 0;
	return diag_fail(-EINVAL, ret_error, CODE(args_invalid),
		"the kernel arguments use {{%s}}, whose value contains '${', which iPXE "
		"would expand",
		held.name);
}
