/* node/outbound/dns/dns_entry.c: what one entry of the plan should have in DNS, and what is known of it. */
#include "node/outbound/dns/dns_plan_impl.h"

#include "proto/base/strbuf.h"

#include <assert.h>

struct dns_address *dns_plan_as_address(const struct dns_entry *entry)
{
	assert(entry->is_reverse);
	return (struct dns_address *)(uintptr_t)entry;
}

struct dns_name *dns_plan_as_name(const struct dns_entry *entry)
{
	assert(!entry->is_reverse);
	return (struct dns_name *)(uintptr_t)entry;
}

bool dns_address_holds(const struct dns_address *address)
{
	return address->name != NULL &&
	       (address->name->holder == address || address->rank == DNS_DECLARED);
}

bool dns_plan_is_wanted(const struct dns_entry *entry)
{
	if (!entry->is_reverse)
		return dns_plan_as_name(entry)->holder != NULL;
	return dns_address_holds(dns_plan_as_address(entry)) &&
	       !dns_plan_as_address(entry)->name->is_foreign;
}

bool dns_entry_is_confirmed(const struct dns_plan *plan, const struct dns_entry *entry)
{
	return entry->term == plan->term && entry->fault == DNS_FAULT_NONE;
}

bool dns_entry_is_declared(const struct dns_entry *entry)
{
	return !entry->is_reverse && dns_plan_as_name(entry)->last_declared != NULL;
}

bool dns_entry_awaits_name(const struct dns_entry *entry)
{
	const struct dns_name *name = entry->is_reverse ? dns_plan_as_address(entry)->name : NULL;

	return name != NULL && name->entry.list == DNS_UNDER_WAY;
}

/* RFC 1035 §3.5, RFC 3596 §2.5 */
const char *dns_entry_name(const struct dns_entry *entry, char ret_text[DHCP4_DOMAIN_BYTES])
{
	if (!entry->is_reverse)
		return dns_plan_as_name(entry)->text;
	struct strbuf text = strbuf_over(ret_text, DHCP4_DOMAIN_BYTES);
	uint8_t bytes[IP_BYTES_MAX];

	for (size_t i = ip_write(dns_plan_as_address(entry)->ip, bytes); i-- > 0;)
		if (entry->is_ip6)
			strbuf_printf(&text, "%x.%x.", bytes[i] & 0xfu, (unsigned)bytes[i] >> 4);
		else
			strbuf_printf(&text, "%u.", bytes[i]);
	strbuf_add(&text, entry->is_ip6 ? "ip6.arpa" : "in-addr.arpa");
	return ret_text;
}

struct dns_address *dns_plan_next_holder(
	const struct dns_name *name, const struct dns_address *address)
{
	if (name->last_declared == NULL)
		return address == NULL ? name->holder : NULL;
	return address == NULL                  ? name->first
	       : address == name->last_declared ? NULL
						: address->next;
}

size_t dns_entry_ips(
	const struct dns_entry *entry, ipaddr ret_ips[DNS_SET_MAX], uint32_t *ret_ttl_s)
{
	const struct dns_name *name = dns_plan_as_name(entry);
	const struct dns_address *address = NULL;
	size_t count = 0;

	*ret_ttl_s = UINT32_MAX;
	while (count < DNS_SET_MAX && (address = dns_plan_next_holder(name, address)) != NULL) {
		ret_ips[count++] = address->ip;
		*ret_ttl_s = address->ttl_s < *ret_ttl_s ? address->ttl_s : *ret_ttl_s;
	}
	return count;
}

const char *dns_entry_value(const struct dns_entry *entry, uint32_t *ret_ttl_s)
{
	const struct dns_address *address = dns_plan_as_address(entry);

	*ret_ttl_s = address->ttl_s;
	return dns_plan_is_wanted(entry) ? address->name->text : NULL;
}
