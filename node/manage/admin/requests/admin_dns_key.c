/* The key that signs DNS updates: validated, sealed and proposed. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/keys/vault/vault.h"
#include "node/outbound/dns/dns_service.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

static const char *refuse_key(const Pxe__DnsKey *key)
{
	if (key->name[0] == '\0')
		return NULL;
	if (!dhcp4_domain_is_valid(key->name))
		return "the key's name is not a valid DNS name";
	if (!dns_tsig_knows(key->algorithm))
		return "the key's algorithm is not supported: use " DNS_ALGORITHMS;
	if (key->secret.len == 0 || key->secret.len > DNS_SECRET_MAX)
		return "the key's secret must be 1 to 128 bytes long";
	return NULL;
}

/* Negative errno as of vault_seal(). */
static int make_command(struct admin *admin, const Pxe__DnsKey *key, Pxe__Command **ret_command)
{
	uint8_t data[16 + DHCP4_DOMAIN_BYTES + DNS_SECRET_MAX + 2];
	size_t algorithm_bytes = strlen(key->algorithm) + 1, name_bytes = strlen(key->name) + 1;
	int rc;

	memcpy(data, key->algorithm, algorithm_bytes);
	memcpy(data + algorithm_bytes, key->name, name_bytes);
	memcpy(data + algorithm_bytes + name_bytes, key->secret.data, key->secret.len);
	rc = vault_seal(admin->config.vault, DNS_KEY_SECRET, data,
		algorithm_bytes + name_bytes + key->secret.len, ret_command);
	sodium_memzero(data, sizeof data);
	return rc;
}

void admin_on_dns_key(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__DnsKey *key = request->dns_key;
	Pxe__Command *sealed = NULL;
	char what[256];
	int rc;

	if (admin_refuse(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID, refuse_key(key)))
		return;
	rc = key->name[0] != '\0' ? make_command(admin, key, &sealed) : 0;
	if (key->secret.len > 0)
		sodium_memzero(key->secret.data, key->secret.len);
	if (rc != 0) {
		admin_reply_unsealed(admin, client, PXE__ADMIN_STATUS__ADMIN_REFUSED, rc);
	} else if (sealed == NULL) {
		admin_remove_secret(
			admin, client, DNS_KEY_SECRET, &request->request_id, "DNS key removed");
	} else {
		snprintf(what, sizeof what, "DNS key %.200s set", key->name);
		admin_propose(admin, client, sealed, &request->request_id, what);
		pxe__command__free_unpacked(sealed, NULL);
	}
}
