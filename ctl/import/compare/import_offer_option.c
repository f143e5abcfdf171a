/* The options of both replies. Where the old configuration sets sub-options, these are compared one
 * by one, in any order. */
#include "ctl/import/compare/import_offer.h"

#include "ctl/import/common/import_boot.h"
#include "ctl/import/compare/import_servers.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <string.h>

#define OWN_ADDRESS "(its own address)"
#define TEXT_BYTES  (4 * DHCP4_VALUE_MAX)
#define VIVSO       125

/* data NULL: the reply does not have it. */
static const char *text_of(const struct dhcp4_value_option *option, struct dhcp4_bytes value,
	char ret_text[TEXT_BYTES])
{
	const struct dhcp4_option_info *info = dhcp4_value_info(option);

	if (value.data == NULL)
		return NULL;
	/* Receivers ignore NULs at the end of a text (RFC 2132 §2); option 67 is sent with one. */
	while (info != NULL && info->format == DHCP4_FORMAT_TEXT && value.size > 0 &&
		value.data[value.size - 1] == '\0')
		value.size--;
	dhcp4_value_format(info, value.data, value.size, ret_text, TEXT_BYTES);
	return ret_text;
}

/* Is it a change that the import's report asks for? The cluster cannot replace a router. */
static bool is_resolved(const struct import_pair *pair, unsigned code, struct import_told told)
{
	const char *root = pair->rows->old->tftp_root;
	struct import_servers *servers = pair->rows->servers;
	const bool is_path = code == DHCP4_BOOT_FILE || code == OLD_PXELINUX_CONFIG ||
			     code == OLD_PXELINUX_PREFIX;

	if (told.old == NULL || told.new == NULL || code == DHCP4_ROUTERS)
		return false;
	if (is_path && import_boot_path(root, told.old) != import_boot_path(NULL, told.old))
		return strcmp(import_boot_path(root, told.old), import_boot_path(NULL, told.new)) ==
		       0;
	return (code == DHCP4_DNS_SERVERS && import_servers_is_old(servers, told.old)) ||
	       import_servers_is_moved(servers, told.old, told.new);
}

/* The operator has chosen what replaces the old server, and nothing can confirm that choice. */
static void accept_successor(const struct import_pair *pair, struct import_told *told)
{
	const struct import_trees *trees = pair->rows->trees;
	const char *key = import_text(trees->old->im, "%s %s", told->value, told->new);

	told->is_harmless = true;
	if (import_is_new(trees->old->im, "successor", key))
		ctl_note(trees->ctl, "%s: accepted %s instead of %s. Check that this is intended",
			told->value, told->new,
			strcmp(told->old, OWN_ADDRESS) == 0 ? "the old server's own address"
							    : told->old);
}

static void compare(const struct import_pair *pair, struct import_option name,
	struct dhcp4_bytes old, struct dhcp4_bytes new)
{
	struct dhcp4_value_option option = {.space = (enum dhcp4_value_space)name.space,
		.enterprise = name.enterprise,
		.code = (uint8_t)name.code};
	char key[DHCP4_VALUE_NAME_BYTES], old_text[TEXT_BYTES], new_text[TEXT_BYTES];
	const unsigned code = name.space == IMPORT_DHCP ? name.code : 0;
	struct import_told told = {.value = dhcp4_value_format_name(&option, key),
		.old = text_of(&option, old, old_text),
		.new = text_of(&option, new, new_text)};

	if (import_told_differs(&told) && is_resolved(pair, code, told))
		accept_successor(pair, &told);
	import_offer_told(pair, told);
}

static struct dhcp4_bytes sent(
	const struct dhcp4_message *offer, const struct import_option *option)
{
	struct dhcp4_bytes whole = {NULL, 0}, part = {NULL, 0};
	uint8_t code = (uint8_t)option->code;

	if (!dhcp4_option(offer,
		    option->space == IMPORT_VENDOR  ? DHCP4_VENDOR_INFO
		    : option->space == IMPORT_VIVSO ? VIVSO
						    : code,
		    &whole.data, &whole.size) ||
		option->space == IMPORT_DHCP)
		return whole;
	bool is_found = option->space == IMPORT_VENDOR
				? dhcp4_sub_find(DHCP4_SUB_VENDOR, whole.data, whole.size, code,
					  &part.data, &part.size)
				: dhcp4_enterprise_find_sub(whole.data, whole.size,
					  option->enterprise, code, &part.data, &part.size);
	return is_found ? part : (struct dhcp4_bytes){NULL, 0};
}

/* The cluster adds its own sub-options after those of the site. */
static struct dhcp4_bytes without_own_parts(struct dhcp4_bytes old, struct dhcp4_bytes new)
{
	bool has_more = new.data != NULL &&new.size > old.size &&old.size > 0 &&
			memcmp(old.data, new.data, old.size) == 0 &&
			(new.data[old.size] == DHCP4_IPXE_NO_PXEDHCP ||
				new.data[old.size] == DHCP4_IPXE_PRIORITY);

	return has_more ? old : new;
}

static void compare_old(const struct import_pair *pair, const struct old_value *value, bool boots)
{
	struct dhcp4_bytes old = {value->data, value->size},
			   new = sent(pair->offer, &value->option);
	unsigned code = value->option.space == IMPORT_DHCP ? value->option.code : 0;
	char name[DHCP4_VALUE_NAME_BYTES], text[TEXT_BYTES];

	if (code == DHCP4_RENEWAL_SECONDS || code == DHCP4_REBINDING_SECONDS ||
		(boots && old_load_replaces(value) && !old_load_needs(&pair->load, value)) ||
		(boots && code == DHCP4_IPXE && !pair->question->is_ipxe))
		return;
	if (value->text != NULL) { /* old_say_own_ip() */
		const struct dhcp4_value_option option = {.code = (uint8_t)code};
		struct import_told told = {.value = dhcp4_value_format_name(&option, name),
			.old = OWN_ADDRESS,
			.new = text_of(&option, new, text)};

		if (told.new != NULL)
			accept_successor(pair, &told);
		import_offer_told(pair, told);
		return;
	}
	compare(pair, value->option, old, code == DHCP4_IPXE ? without_own_parts(old, new) : new);
}

/* What every server fills in by itself, and what comes with a boot file. */
static bool is_servers_own(const struct import_pair *pair, uint8_t code)
{
	static const uint8_t always[] = {28, 51, 52, 53, 54, 58, 59, 61, 81, 82, 97, 118};
	static const uint8_t of_pxe[] = {43, 60, 175};
	bool has_file = pair->offer->header.file[0] != '\0' || pair->load.file != NULL ||
			pair->load.menu != NULL;

	return memchr(always, code, sizeof always) != NULL ||
	       (has_file && (code == DHCP4_TFTP_SERVER || code == DHCP4_BOOT_FILE)) ||
	       (has_file && old_kind_is_pxe(pair->question->arch) &&
		       memchr(of_pxe, code, sizeof of_pxe) != NULL);
}

/* The questions have only the part of a class that the configuration tests, so any value will do. */
static void compare_vendor_echo(const struct import_pair *pair)
{
	const struct import_option option = {.code = DHCP4_VENDOR_CLASS};
	const struct dhcp4_value_option named = {.code = DHCP4_VENDOR_CLASS};
	char name[DHCP4_VALUE_NAME_BYTES];

	if (sent(pair->offer, &option).data == NULL)
		import_offer_row(pair, dhcp4_value_format_name(&named, name),
			"(the client's own, with vendor options)", NULL);
}

/* old_join_vendor_parts() may have made a whole option 43 of the line. */
static bool is_vendor_option(const struct old *old, const struct old_value *value)
{
	if (value->option.space != IMPORT_DHCP || value->option.code != DHCP4_VENDOR_INFO)
		return value->option.space == IMPORT_VENDOR;
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		if (at->option.space == IMPORT_VENDOR && at->at.line == value->at.line &&
			at->at.file == value->at.file)
			return true;
	return false;
}

static bool echoes_vendor_class(const struct import_pair *pair)
{
	const struct old_asker *asker = &pair->question->asker;
	bool has_class = false, has_vendor_option = false;

	for (size_t at = 0; at + 1 < asker->bytes; at += 2u + asker->options[at + 1])
		has_class |= asker->options[at] == DHCP4_VENDOR_CLASS;
	for (size_t i = 0; i < pair->answer->option_count; i++)
		has_vendor_option |= is_vendor_option(pair->rows->old, pair->answer->option[i]);
	return pair->rows->old->rules.echoes_vendor_class && has_class && has_vendor_option &&
	       !old_kind_is_pxe(pair->question->arch);
}

void import_offer_options(const struct import_pair *pair)
{
	const struct old_answer *answer = pair->answer;
	bool is_renamed = pair->rows->old->rules.name_option_wins &&
			  old_option_of(answer, DHCP4_HOST_NAME) != NULL;
	const char *hostname = answer->host != NULL && !is_renamed ? answer->host->hostname : NULL;
	bool boots = old_kind_is_pxe(pair->question->arch) &&
		     (pair->load.file != NULL || pair->load.menu != NULL);
	bool is_done[UINT8_MAX + 1] = {false};
	uint8_t mask[4];

	for (size_t i = 0; i < answer->option_count; i++) {
		const struct import_option *option = &answer->option[i]->option;

		if (option->space == IMPORT_DHCP && option->code == DHCP4_HOST_NAME &&
			hostname != NULL)
			continue;
		compare_old(pair, answer->option[i], boots);
		is_done[option->space == IMPORT_VENDOR  ? DHCP4_VENDOR_INFO
			: option->space == IMPORT_VIVSO ? VIVSO
							: (uint8_t)option->code] = true;
	}
	if (!is_done[DHCP4_VENDOR_CLASS] && echoes_vendor_class(pair)) {
		compare_vendor_echo(pair);
		is_done[DHCP4_VENDOR_CLASS] = true;
	}
	msg_ip4_put(text_ip4_mask(pair->question->client->subnet->prefix), mask);
	for (unsigned code = 1; code < DHCP4_END; code++) {
		const struct import_option option = {.code = code};
		struct dhcp4_bytes old = {NULL, 0}, new = sent(pair->offer, &option);

		if (code == DHCP4_SUBNET_MASK)
			old = (struct dhcp4_bytes){mask, sizeof mask};
		if (code == DHCP4_HOST_NAME && hostname != NULL)
			old = (struct dhcp4_bytes){(const uint8_t *)hostname, strlen(hostname)};
		if (!is_done[code] && (old.data != NULL || new.data != NULL) &&
			!is_servers_own(pair, (uint8_t)code))
			compare(pair, option, old, new);
	}
}
