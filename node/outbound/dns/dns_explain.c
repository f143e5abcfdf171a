#include "node/outbound/dns/dns_explain.h"

#include "proto/wire/service/dns.h"

#include <stdio.h>

static void explain_error(
	const struct dns_entry *entry, const char *name, const char *key, char *text)
{
	char word[16];
	const char *rcode = dns_rcode_name(entry->rcode, word);
	bool is_denied = entry->rcode == DNS_REFUSED || entry->rcode == DNS_BADKEY;

	if (entry->fault == DNS_FAULT_QUERY) {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: the query for %.200s failed; the DNS server must have the zone "
			"loaded and allow queries or updates from the nodes",
			rcode, name);
	} else if (key[0] == '\0' && (is_denied || entry->rcode == DNS_NOTAUTH)) {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: give the nodes a key that may update %.200s: pxectl dns key set FILE",
			rcode, entry->zone);
	} else if (is_denied && entry->is_ip6 && !entry->is_reverse) {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: let the key %.80s update the AAAA records of %.120s in the zone %.100s "
			"(BIND: grant A AAAA DHCID in update-policy; Knot: update-type of the acl)",
			rcode, key, name, entry->zone);
	} else if (is_denied) {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: let the key %.80s update %.140s in the zone %.120s (BIND: "
			"update-policy; Knot: an acl with action: update)",
			rcode, key, name, entry->zone);
	} else if (entry->rcode == DNS_NOTAUTH) {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: the DNS server is not the primary of %.200s; set dns-update to the "
			"primary",
			rcode, entry->zone);
	} else {
		snprintf(text, DNS_EXPLAIN_BYTES,
			"%s: the update of the zone %.200s failed; see the DNS server's log", rcode,
			entry->zone);
	}
}

static void explain_zone(const struct dns_entry *entry, const char *name, char *text)
{
	bool is_refused = entry->rcode == DNS_REFUSED;
	const char *advice = "; add the zone there, or change dns-update or the domain";

	if (entry->is_reverse)
		advice = "";
	else if (is_refused)
		advice =
			"; add the zone, allow both (BIND also applies allow-query to updates), or change dns-update or the domain";
	if (entry->fault == DNS_FAULT_DELEGATED) {
		snprintf(text, DNS_EXPLAIN_BYTES, "%.250s is delegated to another DNS server%s",
			entry->zone, advice);
	} else {
		snprintf(text, DNS_EXPLAIN_BYTES, "the DNS server has no %szone for %.250s%s%s",
			entry->is_reverse ? "reverse " : "", name,
			is_refused ? ", or refuses queries and updates from this node" : "",
			advice);
	}
}

const char *dns_explain_fault(
	const struct dns_entry *entry, const char *key, char ret_text[DNS_EXPLAIN_BYTES])
{
	char buffer[DHCP4_DOMAIN_BYTES];
	const char *name = dns_entry_name(entry, buffer), *text = "";

	switch ((enum dns_fault)entry->fault) {
	case DNS_FAULT_NONE: break;
	case DNS_FAULT_FOREIGN:
		if (entry->is_probed) {
			snprintf(ret_text, DNS_EXPLAIN_BYTES,
				"%.250s has records that this cluster did not write or no longer knows, and "
				"the DNS server refuses queries for them; remove them from the zone, or "
				"allow the nodes' queries",
				name);
			return ret_text;
		}
		text = entry->is_reverse
			       ? "the address has a reverse record that this cluster did not write; "
				 "remove it from the zone, or use another address"
			       : "the name has records that this cluster did not write; remove them "
				 "from the zone, or rename the host";
		break;
	case DNS_FAULT_WILDCARD:
		text = "a wildcard serves this name, so an unknown client does not get it; declare "
		       "the machine with pxectl host add, or use a domain without a wildcard";
		break;
	case DNS_FAULT_SILENT: text = "the DNS server did not respond; see its log"; break;
	case DNS_FAULT_NOT_SERVED:
		text = "queries do not return what the updates write; set dns-update to the primary, "
		       "and check its views";
		break;
	case DNS_FAULT_NO_ZONE:
	case DNS_FAULT_DELEGATED: explain_zone(entry, name, ret_text); return ret_text;
	case DNS_FAULT_QUERY:
	case DNS_FAULT_UPDATE: explain_error(entry, name, key, ret_text); return ret_text;
	}
	snprintf(ret_text, DNS_EXPLAIN_BYTES, "%s", text);
	return ret_text;
}

const char *dns_explain_denial(enum dns_denial denial)
{
	switch (denial) {
	case DNS_DENIED_NONE: break;
	case DNS_DENIED_HOST: return "the name belongs to a declared host";
	case DNS_DENIED_NODE: return "the name belongs to a node";
	case DNS_DENIED_MACHINE: return "another machine has claimed the name more recently";
	case DNS_DENIED_MOVED: return "the machine has moved to another address";
	case DNS_DENIED_UNUSED:
		return "the host still uses another address of this subnet; restart it";
	case DNS_DENIED_SERVICE:
		return "clients use this name to find a service, so it is never registered; add its "
		       "records by hand";
	case DNS_DENIED_DOMAIN:
		return "the domain of its subnet or of the cluster is malformed or too long; correct "
		       "it with pxectl subnet set or pxectl cluster set";
	}
	return "";
}
