/* dnsmasq's dhcp-host: machines by hardware address, client identifier or a pattern. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "proto/base/text.h"

#include <string.h>

#define IDENTITIES_MAX 24
#define TAGS_MAX       16
#define IPS_MAX        16

struct identity {
	struct old_field field;
	uint8_t data[64];
	size_t size;
};

/* What a line says. */
struct host {
	struct identity id[IDENTITIES_MAX];
	size_t id_count;
	const char *tag[TAGS_MAX]; /* that it sets */
	size_t tag_count;
	struct old_cond *pattern; /* hardware addresses with '*' */
	const char *pattern_text; /* the last of them */
	struct dnsmasq_tags only;
	const char *name;
	ipaddr ip[IPS_MAX]; /* of the family that is being read */
	size_t ip_count;
	bool has_other_ip;
	uint32_t lease_s; /* 0: not said */
	bool is_ignored;
};

/* --- what a line says --- */

static struct identity *add_identity(struct host *host, uint8_t code)
{
	if (host->id_count == IDENTITIES_MAX)
		return NULL;
	host->id[host->id_count].field = (struct old_field){code, 0};
	return &host->id[host->id_count++];
}

/* "id:01:02" in pairs of digits, or a text: that also counts with a type 0 in front. */
static bool read_client_id(const char *word, struct host *host)
{
	struct identity *id = add_identity(host, 61), *typed;
	bool any[sizeof id->data];

	if (id == NULL)
		return false;
	if (strchr(word, ':') != NULL) {
		id->size = dnsmasq_hex(word, id->data, any, sizeof id->data);
		return id->size > 0;
	}
	typed = add_identity(host, 61);
	id->size = strlen(word);
	if (typed == NULL || id->size == 0 || id->size + 1 > sizeof id->data)
		return false;
	memcpy(id->data, word, id->size);
	typed->size = id->size + 1;
	memcpy(typed->data + 1, word, id->size);
	return true;
}

static bool read_mac(struct dnsmasq *dn, const char *word, struct host *host)
{
	const struct old_field field = {0, 0};
	uint8_t data[16];
	bool any[16];
	size_t size = dnsmasq_hex(word, data, any, sizeof data);

	if (size == 0)
		return false;
	if (memchr(any, true, size) != NULL) {
		host->pattern_text = word;
		old_also(dn->old, &host->pattern,
			dnsmasq_pattern(dn, field, data, any, size, false));
		return true;
	}
	struct identity *id = add_identity(host, 0);
	if (id == NULL)
		return false;
	memcpy(id->data, data, size);
	id->size = size;
	return true;
}

static bool add_ip(struct host *host, ipaddr ip)
{
	if (host->ip_count == IPS_MAX)
		return false;
	host->ip[host->ip_count++] = ip;
	return true;
}

/* [ADDRESS] or [ADDRESS/LENGTH]; one without a prefix, [::56], is for every /64. */
static bool read_ip6(
	struct dnsmasq *dn, const struct dnsmasq_line *line, const char *word, struct host *host)
{
	ipaddr ip = import_ip6(dn->im, import_copy(dn->im, word + 1, strcspn(word + 1, "/]")));
	uint8_t bytes[IP_BYTES_MAX];
	size_t before = host->ip_count;

	if (ip == 0 || word[strlen(word) - 1] != ']')
		return false;
	if (strchr(word, '/') != NULL)
		dnsmasq_left_out(dn, line,
			"%s: a host has one address in a subnet, so only the first is reserved",
			word);
	if (ip >> 64 != 0)
		return add_ip(host, ip);
	ip_write(ip, bytes);
	for (const struct old_scope *at = dn->old->first[OLD_SUBNET]; at != NULL; at = at->next) {
		uint8_t prefix[IP_BYTES_MAX];

		ip_write(at->network, prefix);
		memcpy(bytes, prefix, 8);
		if (at->prefix == 64 && !at->is_stateless &&
			!add_ip(host, ip_read(bytes, sizeof bytes)))
			return false;
	}
	return host->ip_count > before || add_ip(host, ip);
}

static bool read_word(
	struct dnsmasq *dn, const struct dnsmasq_line *line, const char *word, struct host *host)
{
	uint32_t ip4;

	if (strncmp(word, "set:", 4) == 0 || strncmp(word, "net:", 4) == 0) {
		if (host->tag_count == TAGS_MAX)
			return false;
		host->tag[host->tag_count++] = word + 4;
	} else if (strncmp(word, "tag:", 4) == 0) {
		dnsmasq_add_tag(dn, word, &host->only);
	} else if (strncasecmp(word, "id:*", 4) == 0) {
		dnsmasq_note(dn, line, "id:*: the cluster uses the MAC address by default");
	} else if (strncasecmp(word, "id:", 3) == 0 && dn->ignores_client_id) {
		dnsmasq_note(dn, line, "%s had no effect: dhcp-ignore-clid is set", word);
	} else if (strncasecmp(word, "id:", 3) == 0) {
		return read_client_id(word + 3, host);
	} else if (dn->old->is_ip6 ? text_ip4_parse(word, &ip4) == 0 : word[0] == '[') {
		host->has_other_ip = true;
	} else if (word[0] == '[') {
		return read_ip6(dn, line, word, host);
	} else if (strchr(word, ':') != NULL) {
		return read_mac(dn, word, host);
	} else if (strcmp(word, "ignore") == 0) {
		host->is_ignored = true;
	} else if (text_ip4_parse(word, &ip4) == 0) {
		if (host->ip_count > 0)
			dnsmasq_left_out(dn, line,
				"%s: dnsmasq used only the last IPv4 address of a line",
				TEXT_IP(host->ip[0]));
		host->ip[0] = ip4;
		host->ip_count = ip4 != 0 ? 1 : 0;
	} else if (strchr(word, '.') != NULL && strspn(word, "0123456789.") == strlen(word)) {
		return false; /* an address that is none */
	} else if (word[0] != '\0' && !dnsmasq_time(word, DNSMASQ_LEAST_S, &host->lease_s)) {
		host->name = word;
	}
	return true;
}

/* --- patterns --- */

/* A machine with a line of its own is not meant. */
static void put_pattern(
	struct dnsmasq *dn, const struct dnsmasq_line *line, const struct host *host)
{
	struct old_cond *when =
		old_all(dn->old, host->pattern, old_not(dn->old, old_known(dn->old)));
	size_t fixed = strcspn(host->pattern_text, "*");
	const char *name = import_text(
		dn->im, "mac-%.*s", (int)(fixed > 0 ? fixed - 1 : 0), host->pattern_text);
	struct old_scope *class = old_scope(dn->old, OLD_CLASS, name, line->at, NULL);

	if (host->ip_count > 0 || host->name != NULL || host->id_count > 0) {
		dnsmasq_left_out(dn, line,
			"dhcp-host: a MAC address pattern cannot have an address or a name");
		return;
	}
	dnsmasq_set(dn, line->at, name, when);
	for (size_t i = 0; i < host->tag_count; i++)
		dnsmasq_set(dn, line->at, host->tag[i], when);
	if (host->is_ignored)
		old_say_number(dn->old, class, line->at, NULL, OLD_SILENT, 1);
	else
		dnsmasq_set(dn, line->at, DNSMASQ_KNOWN, host->pattern);
	if (host->lease_s != 0)
		old_say_number(dn->old, class, line->at, NULL, OLD_LEASE, host->lease_s);
	if (class->first == NULL && host->tag_count == 0)
		dnsmasq_note(
			dn, line, "this line only marks clients that match the pattern as known");
}

/* --- hosts --- */

static bool has_ip_beside(
	const struct dnsmasq *dn, const struct old_scope *scope, const struct host *host)
{
	for (const struct old_range *at = scope->range; at != NULL; at = at->next)
		if (old_subnet_of(dn->old, at->first) == old_subnet_of(dn->old, host->ip[0]))
			return true;
	return false;
}

static bool is_among(const struct host *host, const struct old_cond *is)
{
	for (size_t i = 0; i < host->id_count; i++)
		if (host->id[i].field.code == is->field.code && host->id[i].size == is->size &&
			memcmp(host->id[i].data, is->data, is->size) == 0)
			return true;
	return false;
}

/* Take the line's identities from the scope; false: it has no others. */
static bool take_identities(struct dnsmasq *dn, const struct host *host, struct old_scope *scope)
{
	const struct old_cond *at = NULL;
	struct old_cond *rest = NULL;

	while ((at = old_next(scope->when, at)) != NULL) {
		if (!is_among(host, at))
			old_also(dn->old, &rest,
				old_is(dn->old, at->field, 0, at->data, at->size, false));
	}
	if (rest != NULL)
		scope->when = rest;
	return rest != NULL;
}

static bool has_same_tags(const struct host *host, const struct old_scope *scope)
{
	const struct old_names *at = scope->given;
	size_t i = 0;

	for (; i < host->tag_count && at != NULL && strcmp(host->tag[i], at->name) == 0; i++)
		at = at->next;
	return i == host->tag_count && at == NULL;
}

/* A machine may have a line for each subnet. Of others about it only the last one counts. */
static struct old_scope *scope_of(
	struct dnsmasq *dn, const struct dnsmasq_line *line, const struct host *host)
{
	struct old_scope *scope = NULL;

	for (size_t i = 0; i < host->id_count && scope == NULL; i++)
		scope = old_host_of(dn->old, host->id[i].field, host->id[i].data, host->id[i].size);
	if (host->ip_count > 0 && scope != NULL && scope->range != NULL &&
		!has_ip_beside(dn, scope, host)) {
		const struct old_value *lease = scope->first;
		const char *name = scope->hostname != NULL ? scope->hostname : "";
		const char *const words[] = {
			host->lease_s == (lease != NULL ? lease->number : 0) ? "" : "lease",
			has_same_tags(host, scope) ? "" : "groups",
			host->name == NULL || strcasecmp(host->name, name) == 0 ? "" : "hostname"};

		old_look_twin(dn->old, scope, line->at, scope->at, words, 3);
		return scope;
	}
	if (scope == NULL || take_identities(dn, host, scope))
		return old_scope(dn->old, OLD_HOST, "", line->at, NULL);
	import_remark(dn->im, IMPORT_NOTE, scope->at, NULL,
		"dnsmasq ignores this line: line %u declares the same machine", line->at.line);
	scope->at = line->at;
	scope->name = "";
	scope->hostname = NULL;
	scope->range = NULL;
	scope->given = NULL;
	scope->todo = NULL;
	scope->first = scope->last = NULL;
	return scope;
}

/* Of "N01.example.org" dnsmasq sends the first label, in lower case if it was built with IDN
 * support, as Debian's is. */
static void put_name(struct dnsmasq *dn, const struct dnsmasq_line *line, struct old_scope *scope,
	const char *name)
{
	old_hostname(dn->old, scope, line->at, import_copy(dn->im, name, strcspn(name, ".")));
	scope->name = scope->hostname != NULL ? scope->hostname : "";
	if (scope->hostname != NULL)
		scope->hostname = import_lower(dn->im, scope->hostname);
}

static void put_host(struct dnsmasq *dn, const struct dnsmasq_line *line, const struct host *host)
{
	struct old_scope *scope = scope_of(dn, line, host);

	for (size_t i = 0; i < host->id_count; i++) {
		const struct identity *id = &host->id[i];

		if (old_host_of(dn->old, id->field, id->data, id->size) != scope)
			old_know(dn->old, scope, id->field, id->data, id->size);
	}
	if (host->name != NULL)
		put_name(dn, line, scope, host->name);
	for (size_t i = 0; i < host->ip_count; i++)
		old_add_range(dn->old, scope, host->ip[i], host->ip[i]);
	scope->is_looked_up |=
		host->ip_count == 0 && !dn->old->is_ip6 && host->name != NULL && !dn->no_dns;
	if (scope->is_looked_up && !dn->has_names++)
		old_look(dn->old, dn->old->global, line->at,
			"dnsmasq looked up hosts without an address by name in /etc/hosts; set "
			"ip: for them");
	for (size_t i = 0; i < host->tag_count; i++)
		old_give(dn->old, scope, host->tag[i]);
	if (host->lease_s != 0)
		old_say_number(dn->old, scope, line->at, NULL, OLD_LEASE, host->lease_s);
	if (host->is_ignored)
		old_say_number(dn->old, scope, line->at, NULL, OLD_SILENT, 1);
}

void dnsmasq_on_host(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct host host = {.only = {.text = ""}};

	for (size_t i = 0; i < line->count; i++) {
		if (!read_word(dn, line, line->words[i], &host)) {
			dnsmasq_left_out(
				dn, line, "dhcp-host: '%s' is not understood", line->words[i]);
			return;
		}
	}
	if (host.has_other_ip && host.ip_count == 0)
		return; /* dnsmasq uses a line with addresses only in their subnets */
	if (host.only.when != NULL) {
		dnsmasq_left_out(dn, line,
			"dhcp-host: a condition on the tag '%s' is not supported", host.only.text);
	} else if (host.pattern != NULL) {
		put_pattern(dn, line, &host);
	} else if (host.id_count == 0) {
		dnsmasq_left_out(dn, line,
			"dhcp-host: the cluster does not identify clients by the host name they "
			"send; specify the MAC address");
	} else if (host.ip_count == 1 && dn->old->first[OLD_SUBNET] != NULL &&
		   old_subnet_of(dn->old, host.ip[0]) == NULL) {
		dnsmasq_left_out(dn, line, "dhcp-host: %s is not in the subnet of any dhcp-range",
			TEXT_IP(host.ip[0]));
		import_mark_harmless(dn->im);
	} else {
		put_host(dn, line, &host);
	}
}
