#include "ctl/boot/machine_word.h"

#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"

#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"

#include <string.h>

static int find(struct ctl *ctl, const char *const *words, size_t word_count,
	const Pxe__ObjectList **ret_hosts)
{
	int result;

	if (word_count == 1 && select_is_plain(words[0]) && !rule_is_name(words[0])) {
		return ctl_fail(ctl, CTL_USAGE,
			"'%s' is neither a complete MAC address, such as 52:54:00:aa:00:01, nor "
			"a host name",
			words[0]);
	}
	result = select_objects(ctl, KIND(HOST), words, word_count, ret_hosts);
	if (result == CTL_NOT_FOUND)
		ctl_note(ctl, "  declared hosts: pxectl host list; machines that were seen: pxectl "
			      "machine list");
	return result;
}

/* ---- IP addresses */

/* Returns 0 for any other word. A MAC address of eight bytes looks like an IPv6 address. */
static ipaddr parse_ip(const char *word)
{
	uint8_t mac[16];
	size_t mac_bytes;
	ipaddr ip;

	return edit_mac(word, mac, &mac_bytes) != 0 && text_ip_parse(word, &ip) == 0 ? ip : 0;
}

static bool take_mac(const ProtobufCBinaryData *mac, char ret_word[MACHINE_WORD_BYTES])
{
	if (mac->len == 0 || mac->len > 16)
		return false;
	text_hwaddr_format(mac->data, mac->len, ret_word);
	return true;
}

static bool find_in_leases(
	const Pxe__ObjectList *list, ipaddr ip, char ret_word[MACHINE_WORD_BYTES])
{
	for (size_t i = 0; i < list->n_leases; i++)
		if (msg_ip_get(list->leases[i]->ip) == ip &&
			list->leases[i]->state == PXE__LEASE_STATE__LEASE_BOUND)
			return take_mac(&list->leases[i]->mac, ret_word);
	return false;
}

static bool find_in_hosts(const Pxe__ObjectList *list, ipaddr ip, char ret_word[MACHINE_WORD_BYTES])
{
	for (size_t i = 0; i < list->n_hosts; i++) {
		const Pxe__Host *host = list->hosts[i];
		bool is_reserved = msg_ip_get(host->ip) == ip;

		for (size_t k = 0; k < host->n_more_ip; k++)
			is_reserved = is_reserved || msg_ip_get(host->more_ip[k]) == ip;
		if (is_reserved) {
			snprintf(ret_word, MACHINE_WORD_BYTES, "%s", host->name);
			return true;
		}
	}
	return false;
}

static bool find_in_machines(
	const Pxe__ObjectList *list, ipaddr ip, char ret_word[MACHINE_WORD_BYTES])
{
	const Pxe__Machine *newest = NULL;

	for (size_t i = 0; i < list->n_machines; i++) {
		const Pxe__Machine *machine = list->machines[i];

		if ((msg_ip_get(machine->ip) == ip || msg_ip_get(machine->ip6) == ip) &&
			(newest == NULL || machine->last_ms > newest->last_ms))
			newest = machine;
	}
	return newest != NULL && take_mac(&newest->mac, ret_word);
}

/* If *word is an IP address, points it to `buffer` with the MAC address or host name of the machine
 * that has leased the address, has it reserved, or was last seen with it. Returns an exit code and
 * prints the error. */
static int machine_word_resolve(struct ctl *ctl, const char **word, char buffer[MACHINE_WORD_BYTES])
{
	static const struct {
		Pxe__ObjectKind kind;
		bool (*find)(
			const Pxe__ObjectList *list, ipaddr ip, char ret_word[MACHINE_WORD_BYTES]);
	} sources[] = {{PXE__OBJECT_KIND__OBJECT_LEASE, find_in_leases},
		{PXE__OBJECT_KIND__OBJECT_HOST, find_in_hosts},
		{PXE__OBJECT_KIND__OBJECT_MACHINE, find_in_machines}};
	const ipaddr ip = parse_ip(*word);

	if (ip == 0)
		return CTL_OK;
	for (size_t i = 0; i < ARRAY_COUNT(sources); i++) {
		const Pxe__ObjectList *list;
		const char *name =
			sources[i].kind == PXE__OBJECT_KIND__OBJECT_HOST ? "" : TEXT_IP(ip);
		int result = client_try_objects(ctl, sources[i].kind, name, &list);

		if (result != CTL_OK && result != CTL_NOT_FOUND)
			return client_report(ctl, result);
		if (result == CTL_OK && sources[i].find(list, ip, buffer)) {
			*word = buffer;
			return CTL_OK;
		}
	}
	return ctl_fail(ctl, CTL_NOT_FOUND,
		"no lease, reservation or known machine has the address %s; see: pxectl machine list",
		*word);
}

int machine_word_resolve_host(struct ctl *ctl, const char **word, char buffer[MACHINE_WORD_BYTES])
{
	const char *given = *word;
	const Pxe__ObjectList *list;
	uint8_t bytes[16];
	ProtobufCBinaryData mac = {0, bytes};
	int result = machine_word_resolve(ctl, word, buffer);

	if (result != CTL_OK || edit_mac(*word, bytes, &mac.len) != 0)
		return result;

	const char *name = "";
	if (client_try_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE, TEXT_HWADDR(bytes, mac.len),
		    &list) == CTL_OK &&
		list->n_machines == 1)
		name = list->machines[0]->host;
	if (name[0] == '\0')
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_HOST, "", &list);
	for (size_t i = 0; result == CTL_OK && name[0] == '\0' && i < list->n_hosts; i++)
		if (msg_host_has_mac(list->hosts[i], &mac))
			name = list->hosts[i]->name;
	if (result == CTL_OK && name[0] == '\0')
		return ctl_fail(ctl, CTL_NOT_FOUND,
			"%s is not a declared host, so it has no one-time boot; for its boots, see: pxectl boot history %s",
			given, given);
	snprintf(buffer, MACHINE_WORD_BYTES, "%s", name);
	*word = buffer;
	return result;
}

/* ---- names and MAC addresses */

/* It matches no name, so only the selected hosts do. A node of 0.8.0 ignores those, and returns nothing. */
#define ONLY_HOSTS "@"

int machine_filter_read(struct ctl *ctl, const char *const *words, size_t word_count,
	struct machine_filter *ret_filter)
{
	const char *word = word_count > 0 ? words[0] : "";
	char buffer[MACHINE_WORD_BYTES];
	uint8_t mac[16];
	size_t mac_bytes;
	int result;

	*ret_filter = (struct machine_filter){.pattern = ONLY_HOSTS};
	if (!select_is_pattern(words, word_count)) {
		result = select_with_unknown(ctl, words, word_count, &ret_filter->selected);
		ret_filter->is_empty = ret_filter->selected.count == 0;
		if (result == CTL_OK && ret_filter->is_empty)
			ctl_note(ctl, "no host matches");
		return result;
	}
	if (strlen(word) >= sizeof ret_filter->pattern)
		return ctl_fail(ctl, CTL_USAGE, "'%s' is too long for a name", word);
	result = machine_word_resolve(ctl, &word, buffer);
	snprintf(ret_filter->pattern, sizeof ret_filter->pattern, "%s",
		!rule_is_name(word) && edit_mac(word, mac, &mac_bytes) == 0
			? TEXT_HWADDR(mac, mac_bytes)
			: word);
	return result;
}

static bool names_hosts(const struct machine_filter *filter)
{
	uint8_t mac[16];
	size_t mac_bytes;

	return filter->pattern[0] != '\0' && strcmp(filter->pattern, ONLY_HOSTS) != 0 &&
	       edit_mac(filter->pattern, mac, &mac_bytes) != 0;
}

int machine_filter_check(struct ctl *ctl, const struct machine_filter *filter)
{
	const Pxe__ObjectList *hosts;

	if (!names_hosts(filter))
		return CTL_OK;
	const int result = find(ctl, (const char *[]){filter->pattern}, 1, &hosts);

	if (result == CTL_OK && hosts->n_hosts == 0)
		ctl_hint(ctl, "no host matches '%s' yet; see: pxectl host list", filter->pattern);
	return result;
}

const Pxe__Machine *machine_word_newest(const Pxe__ObjectList *seen, const char *host)
{
	const Pxe__Machine *newest = NULL;

	for (size_t i = 0; i < seen->n_machines; i++)
		if (strcmp(seen->machines[i]->host, host) == 0 &&
			seen->machines[i]->mac.len <= 16 &&
			(newest == NULL || seen->machines[i]->last_ms > newest->last_ms))
			newest = seen->machines[i];
	return newest;
}

/* For a host without a MAC address. */
static int find_bound(
	struct ctl *ctl, const Pxe__Host *host, uint8_t ret_mac[16], size_t *ret_mac_bytes)
{
	const Pxe__ObjectList *seen;
	const int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MACHINE, "", &seen);

	if (result != CTL_OK)
		return result;
	const Pxe__Machine *newest = machine_word_newest(seen, host->name);

	if (newest == NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"host %s is declared without a MAC address, and no machine has been seen as that "
			"host; give the machine's MAC address instead, see: pxectl machine list",
			host->name);
	memcpy(ret_mac, newest->mac.data, newest->mac.len);
	*ret_mac_bytes = newest->mac.len;
	return CTL_OK;
}

int machine_word_mac(struct ctl *ctl, const char *const *words, size_t word_count,
	ProtobufCBinaryData *ret_mac, const Pxe__Host **ret_host)
{
	char text[SELECT_TEXT_BYTES];
	const char *word = words[0];
	const Pxe__ObjectList *hosts;
	int result = word_count == 1 ? machine_word_resolve(ctl, &word, text) : CTL_OK;

	*ret_host = NULL;
	if (result != CTL_OK ||
		(word_count == 1 && edit_mac(word, ret_mac->data, &ret_mac->len) == 0))
		return result;
	result = find(ctl, word_count == 1 ? &word : words, word_count, &hosts);
	if (result != CTL_OK)
		return result;
	if (hosts->n_hosts != 1)
		return ctl_fail(ctl, hosts->n_hosts == 0 ? CTL_NOT_FOUND : CTL_USAGE,
			"'%s' matches %zu hosts; select exactly one",
			select_words_text(words, word_count, text), hosts->n_hosts);
	const Pxe__Host *host = *ret_host = hosts->hosts[0];

	if (host->n_mac == 0 || host->mac[0].len == 0 || host->mac[0].len > 16)
		return find_bound(ctl, host, ret_mac->data, &ret_mac->len);
	memcpy(ret_mac->data, host->mac[0].data, host->mac[0].len);
	ret_mac->len = host->mac[0].len;
	return CTL_OK;
}

static uint32_t hash_mac(const ProtobufCBinaryData *mac)
{
	return (uint32_t)hash_mixed(mac->data, mac->len, 0);
}

struct hash_table machine_word_index(const Pxe__ObjectList *hosts)
{
	struct hash_table index = {0};

	for (size_t i = 0; i < hosts->n_hosts; i++)
		for (size_t k = 0; k < hosts->hosts[i]->n_mac; k++)
			hash_table_put(&index, hash_mac(&hosts->hosts[i]->mac[k]), hosts->hosts[i]);
	return index;
}

const Pxe__Host *machine_word_host(const struct hash_table *hosts, const ProtobufCBinaryData *mac)
{
	const Pxe__Host *host;
	size_t cursor = 0;

	while ((host = hash_table_next(hosts, hash_mac(mac), &cursor)) != NULL)
		if (msg_host_has_mac(host, mac))
			return host;
	return NULL;
}

struct host_lookup {
	struct ctl *ctl;
	struct arena *arena;
	const Pxe__ObjectList *hosts, *machines; /* NULL until they are needed */
	struct hash_table by_mac;
};

static bool is_synopsis_of(const struct command *command, const char *first_word)
{
	const size_t bytes = strcspn(command->args, " ");

	return bytes == strlen(first_word) && strncmp(command->args, first_word, bytes) == 0;
}

/* Returns how many arguments, from the first one on, name hosts that exist. */
static size_t count_host_arguments(const struct invocation *in)
{
	const struct command *command = in->command;
	const bool has_name =
		strcmp(command->noun, "host") == 0 && is_synopsis_of(command, "NAME") &&
		strcmp(command->verb, "add") != 0 && strcmp(command->verb, "adopt") != 0;

	if (!has_name && !is_synopsis_of(command, "HOST"))
		return 0;
	return strstr(command->args, "...") != NULL ? in->arg_count - (command->args_min - 1) : 1;
}

static bool is_host_option(const struct command *command, const char *name)
{
	for (size_t i = 0; i < command->option_count; i++)
		if (strcmp(command->options[i].name, name) == 0)
			return command->options[i].value != NULL &&
			       strcmp(command->options[i].value, "HOST") == 0;
	return false;
}

/* An outdated list could name a card's former host, and the command may erase that host's disk. */
static int read_hosts(struct host_lookup *lookup, bool needs_newest)
{
	struct ctl *ctl = lookup->ctl;
	const bool before = ctl->reads_newest;

	ctl->reads_newest = before || needs_newest;
	const int result = client_objects(ctl, KIND(HOST), "", &lookup->hosts);

	ctl->reads_newest = before;
	if (result == CTL_OK)
		lookup->by_mac = machine_word_index(lookup->hosts);
	return result;
}

/* A host without a MAC address is the machine that was last seen with its UUID or at its switch port.
 * *ret_host is NULL for any other machine. */
static int find_seen_host(
	struct host_lookup *lookup, const ProtobufCBinaryData *mac, const Pxe__Host **ret_host)
{
	const int result = lookup->machines != NULL ? CTL_OK
						    : client_objects(lookup->ctl, KIND(MACHINE), "",
							      &lookup->machines);
	const Pxe__Machine *seen = NULL;

	for (size_t i = 0; result == CTL_OK && i < lookup->machines->n_machines; i++) {
		const Pxe__Machine *machine = lookup->machines->machines[i];

		if (machine->mac.len == mac->len &&
			memcmp(machine->mac.data, mac->data, mac->len) == 0)
			seen = machine;
	}
	const Pxe__Host *host =
		seen != NULL ? (const void *)kind_find(lookup->hosts, KIND(HOST), seen->host)
			     : NULL;

	if (host != NULL && host->n_mac == 0 &&
		machine_word_newest(lookup->machines, host->name) == seen)
		*ret_host = host;
	return result;
}

/* Some spellings of a MAC address are valid names. A host with such a name takes precedence. */
static int expand_word(struct host_lookup *lookup, const struct command *command, const char **word)
{
	const bool is_name = rule_is_name(*word);
	uint8_t bytes[16];
	ProtobufCBinaryData mac = {0, bytes};

	if (edit_mac(*word, bytes, &mac.len) != 0)
		return CTL_OK;
	/* These commands also work without a quorum. */
	const bool is_harmless = strcmp(command->verb, "show") == 0 ||
				 strcmp(command->verb, "power status") == 0 ||
				 strcmp(command->verb, "power on") == 0;
	int result = lookup->hosts != NULL ? CTL_OK : read_hosts(lookup, !is_harmless);

	if (result != CTL_OK || (is_name && kind_find(lookup->hosts, KIND(HOST), *word) != NULL))
		return result;
	const Pxe__Host *host = machine_word_host(&lookup->by_mac, &mac);

	if (host == NULL)
		result = find_seen_host(lookup, &mac, &host);
	if (host != NULL)
		*word = arena_copy(lookup->arena, host->name, strlen(host->name));
	if (result != CTL_OK || host != NULL || is_name)
		return result;
	return ctl_fail_as(lookup->ctl, CTL_NOT_FOUND, CODE(object_not_found__mac, *word),
		"no host has the MAC address %s", *word);
}

/* Nodes do not know the spelling 5254.00aa.0001, which is also a valid name. */
static void respell_word(struct ctl *ctl, struct arena *arena, const char **word)
{
	const Pxe__ObjectList *named;
	uint8_t mac[6];

	if (strchr(*word, '.') != NULL && text_mac_parse(*word, mac) == 0 &&
		client_try_objects(ctl, KIND(HOST), *word, &named) != CTL_OK)
		*word = arena_copy(arena, TEXT_MAC(mac), TEXT_MAC_BYTES - 1);
}

int host_words_expand(struct ctl *ctl, struct invocation *in, struct arena *arena)
{
	struct host_lookup lookup = {.ctl = ctl, .arena = arena};
	const size_t count = count_host_arguments(in);
	int result = CTL_OK;

	for (size_t i = 0; i < in->arg_count && strstr(in->command->args, "MAC") != NULL; i++)
		respell_word(ctl, arena, &in->args[i]);
	for (size_t i = 0; result == CTL_OK && i < count; i++)
		result = expand_word(&lookup, in->command, &in->args[i]);
	for (size_t i = 0; result == CTL_OK && i < in->given_count; i++)
		if (is_host_option(in->command, in->given[i].option))
			result = expand_word(&lookup, in->command, &in->given[i].value);
	hash_table_fini(&lookup.by_mac);
	return result;
}
