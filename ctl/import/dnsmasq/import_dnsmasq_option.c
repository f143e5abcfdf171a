/* dnsmasq's dhcp-option. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <string.h>

#define NEXT_SERVER_CODE                                                                           \
	255 /* Without dhcp-boot, dnsmasq takes the next server from this option. */

struct dnsmasq_option {
	const struct dnsmasq_line *line;
	struct dnsmasq_tags tags;
	struct import_option option;
	enum import_type type;
	unsigned encap;     /* the option that collects it; 0: none */
	const char *vendor; /* vendor class that it is for */
	size_t values;      /* first word of the value */
};

/* --- what stands in front of the value --- */

/* encap:N, vi-encap:N and vendor:X; false: another word. */
static bool read_space(const char *word, struct dnsmasq_option *ret)
{
	uint64_t number;

	if (strncmp(word, "vendor:", 7) == 0) {
		ret->vendor = word + 7;
		ret->option.space = IMPORT_VENDOR;
	} else if (strncmp(word, "encap:", 6) == 0 && text_u64_parse(word + 6, 254, &number) == 0) {
		ret->option.space = number == 43 ? IMPORT_VENDOR : IMPORT_DHCP;
		ret->encap = number == 43 ? 0 : (unsigned)number;
	} else if (strncmp(word, "vi-encap:", 9) == 0 &&
		   text_u64_parse(word + 9, UINT32_MAX, &number) == 0) {
		ret->option.space = IMPORT_VIVSO;
		ret->option.enterprise = (uint32_t)number;
	} else {
		return false;
	}
	return true;
}

/* Words that are none of these name tags, with or without "tag:". */
static struct dnsmasq_tags read_tags(
	struct dnsmasq *dn, const struct dnsmasq_line *line, size_t count, bool is_by_subnet)
{
	struct dnsmasq_tags tags = {.text = "", .is_by_subnet = is_by_subnet};
	struct dnsmasq_option space;

	for (size_t i = 0; i < count; i++)
		if (!read_space(line->words[i], &space))
			dnsmasq_add_tag(dn, line->words[i], &tags);
	return tags;
}

static bool read_option(
	struct dnsmasq *dn, const struct dnsmasq_line *line, struct dnsmasq_option *ret)
{
	uint64_t code;
	size_t at = 0;

	*ret = (struct dnsmasq_option){.line = line, .type = IMPORT_GUESS};
	for (; at < line->count && strncmp(line->words[at], "option", 6) != 0 &&
		text_u64_parse(line->words[at], 255, &code) != 0;
		at++)
		(void)read_space(line->words[at], ret);
	ret->tags = read_tags(dn, line, at, false);
	/* Groups know subnets, not ranges. */
	if (ret->tags.is_of_range && ret->tags.count > 1)
		ret->tags = read_tags(dn, line, at, true);
	if (strcmp(line->key, "dhcp-option-pxe") == 0)
		ret->tags.when = old_all(dn->old, ret->tags.when,
			old_is(dn->old, (struct old_field){60, 0}, 0, "PXEClient", 9, true));
	const char *name = at < line->count ? line->words[at] : "";
	if (dnsmasq_is_option6(name) != dn->old->is_ip6)
		return false;
	if (dn->old->is_ip6 && (ret->encap != 0 || ret->option.space == IMPORT_VENDOR)) {
		dnsmasq_left_out(dn, line, "%s: encap: and vendor: are not for DHCPv6", line->key);
		return false;
	}
	if (dn->old->is_ip6)
		ret->option.space =
			ret->option.space == IMPORT_VIVSO ? IMPORT_VENDOR6 : IMPORT_DHCP6;
	ret->values = at + 1;
	ret->option.always = strcmp(line->key, "dhcp-option") != 0;
	const bool is_plain = ret->option.space == IMPORT_DHCP && ret->encap == 0;
	if (is_plain && !dn->has_boot_line && line->count == at + 2 &&
		import_is_among(dn->im, name, " 255 option:server-ip-address ")) {
		ret->option.code = NEXT_SERVER_CODE;
		return true;
	}
	if (is_plain || strncmp(name, "option", 6) == 0) {
		ret->option.code = dnsmasq_option(dn, line, name, &ret->type);
		return ret->option.code != 0;
	}
	if (text_u64_parse(name, 255, &code) != 0 ||
		(code == 0 && ret->option.space == IMPORT_VIVSO)) {
		dnsmasq_left_out(dn, line, "%s: '%s' is not an option", line->key, name);
		return false;
	}
	ret->option.code = (unsigned)code;
	return true;
}

/* --- into the global scope --- */

/* Sub-options with the same tags follow each other in one option. */
static void put_encap(
	struct dnsmasq *dn, const struct dnsmasq_option *option, const struct import_bytes *bytes)
{
	const struct dnsmasq_line *line = option->line;
	const char *key = import_text(dn->im, "%u %s", option->encap, option->tags.text);
	struct old_value *value = import_recall(dn->im, "dnsmasq encap", key);
	struct import_bytes all = {.size = value == NULL ? 0 : value->size};

	if (all.size > 0)
		memcpy(all.data, value->data, all.size);
	if (!import_put_part(&all, option->option.code, bytes) || all.size > UINT8_MAX) {
		dnsmasq_left_out(dn, line, "too many sub-options");
		return;
	}
	if (value == NULL) {
		value = old_say(dn->old, dn->old->global, line->at, option->tags.when, OLD_OPTION);
		value->option.code = option->encap;
		import_remember(dn->im, "dnsmasq encap", key, value);
		key = import_text(dn->im, "%u", option->encap);
		const struct old_value *other = import_recall(dn->im, "dnsmasq encap", key);
		if (other != NULL)
			old_look_parts(dn->old, line->at, option->encap, other->at);
		import_remember(dn->im, "dnsmasq encap", key, value);
	}
	value->option.always |= option->option.always;
	value->data = (const uint8_t *)import_copy(dn->im, (const char *)all.data, all.size);
	value->size = all.size;
}

/* 0.0.0.0 stands for dnsmasq's own address. One that nobody knows is taken out; true: one was. */
static bool take_own_ip(const struct dnsmasq *dn, struct import_bytes *bytes)
{
	size_t used = 0, size = bytes->size;

	for (size_t at = 0; at < size; at += 4) {
		uint32_t ip = dn->own_count == 1 ? htonl(dn->own_ip[0]) : 0;

		if (memcmp(bytes->data + at, "\0\0\0", 4) != 0)
			memcpy(&ip, bytes->data + at, 4);
		memcpy(bytes->data + used, &ip, 4);
		used += ip != 0 ? 4 : 0;
	}
	bytes->size = used;
	return used < size;
}

/* For machines of a vendor; NULL: for all. */
static struct old_cond *vendor_cond(struct dnsmasq *dn, const struct dnsmasq_option *option)
{
	const char *vendor = option->vendor != NULL ? option->vendor : "";
	const char *class = import_text(dn->im, "vendor-%s", vendor);

	if (vendor[0] != '\0' && old_class(dn->old, class) == NULL)
		dnsmasq_set(dn, option->line->at, class,
			old_contains(dn->old, (struct old_field){60, 0}, vendor, strlen(vendor)));
	return vendor[0] == '\0' ? NULL : old_in_class(dn->old, class);
}

static void say_value(struct dnsmasq *dn, const struct dnsmasq_option *option)
{
	const struct dnsmasq_line *line = option->line;
	struct import_bytes bytes = {.size = 0};

	if (dn->old->is_ip6 ? !dnsmasq_value6(dn, line, option->values, &option->option, &bytes)
			    : !dnsmasq_value(dn, line, option->values, option->type, &bytes))
		return;
	if (option->encap != 0) {
		put_encap(dn, option, &bytes);
		return;
	}
	if (option->option.space == IMPORT_DHCP &&
		dnsmasq_value_type(line, option->values, option->type) == IMPORT_IP &&
		take_own_ip(dn, &bytes)) {
		/* That it is router and name server is told for the subnet. */
		if (bytes.size == 0 && (option->option.code == 3 || option->option.code == 6) &&
			(option->tags.count == 0 || option->tags.is_of_range))
			dnsmasq_note(dn, line,
				"this line has no effect: dnsmasq sends its own address by default");
		else {
			if (bytes.size == 0 && option->tags.count == 0 && option->vendor == NULL)
				old_say_own_ip(
					dn->old, dn->old->global, line->at, option->option.code);
			else
				old_mark_unevaluated(dn->old, line->at,
					"0.0.0.0 stands for dnsmasq's own address, which is unknown");
			old_look(dn->old, dn->old->global, line->at,
				"option %u was dnsmasq's own address; set the intended address",
				option->option.code);
		}
		if (bytes.size == 0)
			return;
	}
	dnsmasq_once(dn, line,
		import_text(dn->im, "option %u%s%.40s", option->option.code,
			option->vendor != NULL ? " of vendor:" : "",
			option->vendor != NULL ? option->vendor : ""),
		&option->tags);
	struct old_cond *when = old_all(dn->old, option->tags.when, vendor_cond(dn, option));
	if (!old_say_own(dn->old, dn->old->global, line->at, when, &option->option, &bytes))
		old_say_option(dn->old, dn->old->global, line->at, when, &option->option, &bytes);
}

bool dnsmasq_is_decided(const struct dnsmasq *dn, unsigned code, const struct old_scope *subnet)
{
	const struct old_asker asker = {.subnet = subnet};

	for (const struct dnsmasq_option *at = dn->options;
		at != NULL && at < dn->options + dn->option_count; at++)
		if (at->option.code == code && at->encap == 0 &&
			(at->option.space == IMPORT_DHCP || at->option.space == IMPORT_DHCP6) &&
			(at->tags.when == NULL ||
				old_next(at->tags.when, NULL)->test == OLD_INSIDE) &&
			old_holds(dn->old, &asker, at->tags.when))
			return true;
	return import_recall(dn->im, "dnsmasq untold", import_text(dn->im, "%u ", code)) != NULL ||
	       import_recall(dn->im, "dnsmasq untold",
		       import_text(dn->im, "%u %s", code, subnet->name)) != NULL;
}

static bool has_named_host(const struct old *old)
{
	const struct old_scope *host = old->first[OLD_HOST];

	while (host != NULL && host->hostname == NULL)
		host = host->next;
	return host != NULL;
}

/* "dhcp-option=3": without a value it is not sent. */
static void say_unsent(struct dnsmasq *dn, const struct dnsmasq_option *option)
{
	const struct dnsmasq_line *line = option->line;
	struct old_value *value =
		old_say(dn->old, dn->old->global, line->at, option->tags.when, OLD_OPTION);

	value->option.code = option->option.code;
	value->option.space = option->option.space;
	value->is_unsent = true;
	if (option->option.code == 12 && has_named_host(dn->old))
		old_look(dn->old, dn->old->global, line->at,
			"an empty option 12 also withheld the names of dhcp-host; the cluster sends "
			"them. To withhold one, set the quirk tell_name: false and remove hostname:");
	else
		dnsmasq_note(dn, line, "option %u is not sent unless it is configured",
			option->option.code);
	import_remember(dn->im, "dnsmasq untold",
		import_text(dn->im, "%u %s", option->option.code, option->tags.text), dn);
}

static void say_timer(struct dnsmasq *dn, const struct dnsmasq_option *option)
{
	const struct dnsmasq_line *line = option->line;
	uint32_t seconds = 0;

	if (option->values + 1 != line->count ||
		!dnsmasq_time(line->words[option->values], 1, &seconds))
		dnsmasq_left_out(dn, line, "option %u: expected a time", option->option.code);
	else
		old_say_u32(dn->old, dn->old->global, line->at, option->tags.when,
			option->option.code, seconds);
}

static void say(struct dnsmasq *dn, const struct dnsmasq_option *option)
{
	bool is_plain = option->encap == 0 && option->option.space == IMPORT_DHCP;

	if ((is_plain || option->option.space == IMPORT_DHCP6) &&
		option->values >= option->line->count)
		say_unsent(dn, option);
	else if (is_plain && option->option.code == NEXT_SERVER_CODE)
		old_say_text(dn->old, dn->old->global, option->line->at, option->tags.when,
			OLD_BOOT_SERVER, option->line->words[option->values]);
	else if (is_plain && (option->option.code == 58 || option->option.code == 59))
		say_timer(dn, option);
	else
		say_value(dn, option);
}

void dnsmasq_on_option(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_option option;

	if (!read_option(dn, line, &option))
		return;
	if (option.tags.count == 0 || option.tags.is_of_range)
		say(dn, &option);
	else
		ARRAY_PUSH(dn->options, dn->option_count, option);
}

void dnsmasq_end_options(struct dnsmasq *dn)
{
	for (size_t i = 0; i < dn->option_count; i++)
		say(dn, &dn->options[i]);
}
