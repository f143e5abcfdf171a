#include "node/outbound/dns/dns_history.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VERSION_BYTES ((size_t)DNS_SET_MAX * TEXT_IP_BYTES)

_Static_assert(VERSION_BYTES >= DHCP4_DOMAIN_BYTES, "a version may be a name");

size_t dns_history_count(const struct dns_entry *entry)
{
	size_t count = 0;

	for (const char *at = entry->history; at != NULL && *at != '\0'; at++)
		count += *at == ' ';
	return count;
}

void dns_history_clear(struct dns_entry *entry)
{
	free(entry->history);
	entry->history = NULL;
}

/* The oldest version always stays: DNS has it if no update has succeeded since. */
static void add(struct dns_entry *entry, const char *version)
{
	struct strbuf history = {0};
	bool is_full = dns_history_count(entry) == DNS_HISTORY_MAX;
	char *old = entry->history, *rest = NULL;
	size_t bytes = strlen(version);

	if (old == NULL) {
		entry->history = mem_printf("%s ", version);
		return;
	}
	if (strncmp(old, version, bytes) == 0 && old[bytes] == ' ')
		return;
	strbuf_printf(&history, "%s ", strtok_r(old, " ", &rest));
	if (is_full)
		(void)strtok_r(NULL, " ", &rest);
	for (const char *at; (at = strtok_r(NULL, " ", &rest)) != NULL;)
		if (strcmp(at, version) != 0)
			strbuf_printf(&history, "%s ", at);
	entry->history = mem_printf("%s%s ", history.text, version);
	free(history.text);
	free(old);
}

void dns_history_add_wanted(struct dns_entry *entry)
{
	char version[VERSION_BYTES];
	struct strbuf text = strbuf_over(version, sizeof version);
	ipaddr ips[DNS_SET_MAX];
	uint32_t ttl_s;

	if (!entry->is_reverse) {
		size_t count = dns_entry_ips(entry, ips, &ttl_s);
		for (size_t i = 0; i < count; i++)
			strbuf_item(&text, ",", "%s", TEXT_IP(ips[i]));
	} else if (dns_entry_value(entry, &ttl_s) != NULL) {
		strbuf_add(&text, dns_entry_value(entry, &ttl_s));
	}
	if (text.bytes == 0)
		return;
	if (entry->history == NULL)
		entry->history_ttl_s = ttl_s;
	add(entry, version);
}

void dns_history_add_pair(struct dns_name *name, struct dns_address *address)
{
	add(&name->entry, TEXT_IP(address->ip));
	add(&address->entry, name->text);
}

/* Returns false if the version is malformed, or of the other address family. */
static bool parse(const struct dns_entry *entry, const char *version, size_t bytes,
	struct dns_records *ret_records)
{
	char text[VERSION_BYTES], *rest = NULL;
	ipaddr ip;

	*ret_records = (struct dns_records){.value_count = 0};
	if (bytes == 0 || bytes >= sizeof text)
		return false;
	snprintf(text, sizeof text, "%.*s", (int)bytes, version);
	if (entry->is_reverse) {
		if (!dhcp4_domain_is_valid(text))
			return false;
		ret_records->value[ret_records->value_count++] = dns_value_of_name(text);
		return true;
	}
	for (char *at = strtok_r(text, ",", &rest); at != NULL; at = strtok_r(NULL, ",", &rest)) {
		if (ret_records->value_count == DNS_SET_MAX || text_ip_parse(at, &ip) != 0 ||
			ip_is6(ip) != entry->is_ip6)
			return false;
		struct dns_value *value = &ret_records->value[ret_records->value_count++];
		value->bytes = ip_write(ip, value->data);
	}
	return ret_records->value_count > 0;
}

void dns_history_add_text(struct dns_entry *entry, const char *version)
{
	struct dns_records records;

	if (parse(entry, version, strlen(version), &records))
		add(entry, version);
}

void dns_history_get(const struct dns_entry *entry, size_t age, struct dns_records *ret_records)
{
	size_t count = dns_history_count(entry);
	const char *version = entry->history;

	assert(age < count);
	for (size_t i = age + 1; i < count; i++)
		version = strchr(version, ' ') + 1;
	bool is_valid = parse(entry, version, strcspn(version, " "), ret_records);

	assert(is_valid);
}
