#include "ctl/boot/host_words.h"

#include "ctl/boot/machine_word.h"
#include "ctl/client/client.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"

#include <string.h>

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
