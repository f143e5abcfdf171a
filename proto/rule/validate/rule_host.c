/* Validates hosts. */
#include "proto/rule/validate/rule_object.h"

#include "proto/base/text.h"
#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/bmc.h"

#include <stdio.h>

#define RULE_IDENTITY_MAX 128 /* bytes of a client identifier, and of a circuit */

static bool rule_is_filled(ProtobufCBinaryData data, uint8_t byte)
{
	for (size_t i = 0; i < data.len; i++)
		if (data.data[i] != byte)
			return false;
	return true;
}

static bool rule_mac(struct rule *rule, const Pxe__Host *host, size_t index)
{
	char text[TEXT_HWADDR_BYTES];
	ProtobufCBinaryData mac = host->mac[index];
	if (mac.len == 0 || mac.len > 16)
		return rule_refuse(
			rule, "a mac of host %s has %zu bytes: give 1 to 16", host->name, mac.len);
	text_hwaddr_format(mac.data, mac.len, text);
	if (rule_is_filled(mac, 0) || (mac.len == 6 && (mac.data[0] & 1) != 0))
		return rule_refuse(rule, "mac %s of host %s cannot identify a machine: %s", text,
			host->name,
			(mac.data[0] & 1) != 0 ? "it is a group address" : "it is zero");
	for (size_t i = 0; i < index; i++) {
		if (rule_is_same(host->mac[i], mac))
			return rule_refuse(rule, "mac %s is given twice for host %s: keep one",
				text, host->name);
	}
	return true;
}

static bool rule_ids(struct rule *rule, const Pxe__Host *host, const char *what,
	const ProtobufCBinaryData *ids, size_t count)
{
	if (count > RULE_MACS_MAX)
		return rule_refuse(rule, "host %s has %zu values for %s: use at most %d",
			host->name, count, what, RULE_MACS_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (ids[i].len == 0 || ids[i].len > RULE_IDENTITY_MAX)
			return rule_refuse(rule, "a %s of host %s has %zu bytes: give 1 to %d",
				what, host->name, ids[i].len, RULE_IDENTITY_MAX);
		for (size_t j = 0; j < i; j++) {
			if (rule_is_same(ids[j], ids[i]))
				return rule_refuse(rule,
					"a %s is given twice for host %s: keep one", what,
					host->name);
		}
	}
	return true;
}

static void rule_remote_ids(struct rule *rule, const Pxe__Host *host)
{
	if (host->n_remote_id > 0 && host->n_circuit_id == 0)
		rule_refuse(rule,
			"host %s has a remote id, which names only a switch: set its circuit, too",
			host->name);
	if (host->n_remote_id > RULE_REMOTE_IDS_MAX)
		rule_refuse(rule, "host %s has %zu remote ids: use at most %d", host->name,
			host->n_remote_id, RULE_REMOTE_IDS_MAX);
	if (!rule_ids(rule, host, "remote id", host->remote_id, host->n_remote_id))
		return;
	for (size_t i = 0; i < host->n_remote_id; i++)
		for (size_t k = 0; k < host->n_circuit_id; k++)
			if (host->remote_id[i].len + host->circuit_id[k].len > MSG_CIRCUIT_IDS_MAX)
				rule_refuse(rule,
					"a circuit and a remote id of host %s are too long: use at most "
					"%d bytes for both",
					host->name, MSG_CIRCUIT_IDS_MAX);
}

static void rule_identity(struct rule *rule, const Pxe__Host *host)
{
	if (host->n_mac == 0 && host->uuid.len == 0 && host->n_client_id == 0 &&
		host->n_circuit_id == 0)
		rule_refuse(rule_at(rule, NULL, 0),
			"host %s has no mac, uuid, client id or circuit: set one, so that its "
			"machine can be identified",
			host->name);
	if (host->n_mac > RULE_MACS_MAX)
		rule_refuse(rule_at(rule, "mac", 0), "host %s has %zu macs: use at most %d",
			host->name, host->n_mac, RULE_MACS_MAX);
	for (size_t i = 0; i < host->n_mac && i < RULE_MACS_MAX; i++)
		rule_mac(rule_at(rule, "mac", i), host, i);
	rule_ids(rule_at(rule, "client_id", 0), host, "client id", host->client_id,
		host->n_client_id);
	rule_ids(rule_at(rule, "circuit_id", 0), host, "circuit", host->circuit_id,
		host->n_circuit_id);
	rule_remote_ids(rule_at(rule, "remote_id", 0), host);
	if (host->uuid.len != 0 && (host->uuid.len != 16 || rule_is_filled(host->uuid, 0) ||
					   rule_is_filled(host->uuid, 0xff)))
		rule_refuse(rule_at(rule, "uuid", 0),
			"the uuid of host %s cannot identify a machine: use 16 bytes that are not "
			"all 00 or ff",
			host->name);
}

/* Scripts read Host.ip, and expect the IPv4 address there. */
static void rule_ip4_first(struct rule *rule, const Pxe__Host *host)
{
	for (size_t i = 0; ip_is6(msg_ip_get(host->ip)) && i < host->n_more_ip; i++)
		if (!ip_is6(msg_ip_get(host->more_ip[i])))
			rule_refuse(rule_at(rule, "more_ip", i),
				"host %s lists %s after an IPv6 address: list IPv4 addresses first",
				host->name, TEXT_IP(msg_ip_get(host->more_ip[i])));
}

static void rule_reservations(struct rule *rule, const Pxe__Host *host)
{
	size_t count = host->n_more_ip + 1, before = rule->flaws;
	if (host->ip.len != 0)
		rule_ip(rule_at(rule, "ip", 0), "reserved address", host->ip);
	rule_at(rule, "more_ip", 0);
	if (count > RULE_IPS_MAX)
		rule_refuse(rule, "host %s reserves %zu addresses: use at most %d", host->name,
			count, RULE_IPS_MAX);
	else
		rule_ips(
			rule, "reserved address", host->more_ip, host->n_more_ip, RULE_IPS_MAX - 1);
	if (rule->flaws == before)
		rule_ip4_first(rule, host);
}

static void rule_bmc(struct rule *rule, const Pxe__Host *host)
{
	struct bmc bmc;
	const char *flaw = bmc_parse(host->bmc, &bmc);
	if (flaw != NULL)
		rule_refuse(rule_at(rule, "bmc", 0), "bmc of host %s %s", host->name, flaw);
}

bool rule_host(struct rule *rule, const void *object)
{
	const Pxe__Host *host = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "host name", host->name))
		return false;
	snprintf(what, sizeof(what), "host %s", host->name);
	const struct rule_level level = RULE_LEVEL(host, what);
	rule_identity(rule, host);
	rule_reservations(rule, host);
	if (host->hostname[0] != '\0')
		rule_name(rule_at(rule, "hostname", 0), "hostname", host->hostname);
	rule_bmc(rule, host);
	rule_groups(rule_at(rule, "groups", 0), what, host->groups, host->n_groups);
	rule_args(rule_at(rule, "more_args", 0), host->more_args);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), host->owner);
	return rule->flaws == before;
}
