/* node/daemon/daemon_dns.c: the name server that names go to, and the key that it knows. */
#include "node/daemon/daemon_impl.h"

#include <errno.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* As admin_dns.c sealed it: "hmac-sha256", NUL, name, NUL, secret. */
static int read_key(const uint8_t *data, size_t bytes, struct dns_key *ret_key)
{
	const uint8_t *name = memchr(data, 0, bytes);
	const uint8_t *secret =
		name == NULL ? NULL : memchr(name + 1, 0, bytes - (size_t)(name + 1 - data));

	if (secret == NULL)
		return -EBADMSG;
	secret++;
	ret_key->secret_bytes = bytes - (size_t)(secret - data);
	if (ret_key->secret_bytes > sizeof ret_key->secret ||
		(size_t)(name - data) >= sizeof ret_key->algorithm ||
		(size_t)(secret - name) > sizeof ret_key->name)
		return -EBADMSG;
	memcpy(ret_key->algorithm, data, (size_t)(name + 1 - data));
	memcpy(ret_key->name, name + 1, (size_t)(secret - name - 1));
	memcpy(ret_key->secret, secret, ret_key->secret_bytes);
	return 0;
}

static int get_key(void *ctx, struct dns_key *ret_key, char *ret_error, size_t error_bytes)
{
	struct daemon *daemon = ctx;
	uint8_t data[VAULT_SECRET_MAX];
	size_t bytes = 0;
	int rc = vault_open(daemon->vault, DNS_KEY_SECRET, data, &bytes);

	if (rc == 0)
		rc = read_key(data, bytes, ret_key);
	sodium_memzero(data, sizeof data);
	if (rc != 0 && rc != -ENOENT) {
		snprintf(ret_error, error_bytes,
			"this node cannot read the TSIG key: %s (pxectl dns key set FILE)",
			vault_error(rc));
	}
	return rc;
}

int daemon_dns_open(struct daemon *daemon)
{
	struct dns_service_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.directory = daemon->conf.data_dir,
		.ctx = daemon,
		.key = get_key};

	return dns_service_open(&config, &daemon->dns);
}

static bool journal_lease_of_ip(void *journal, ipaddr ip, Pxe__ClientInfo *ret_who)
{
	return dhcp_service_lease_of_ip(journal, ip, ret_who);
}

static void watch_journal(void *journal, void (*on_entry)(void *ctx, ipaddr ip), void *ctx)
{
	dhcp_service_watch_journal(journal, on_entry, ctx);
}

/* Other users can read the socket's directory, but not the data directory. */
int daemon_dns_open_hosts(struct daemon *daemon)
{
	char socket_path[NODE_CONF_PATH_BYTES];

	snprintf(socket_path, sizeof socket_path, "%s", daemon->conf.socket_path);
	daemon->dns_hosts = dns_hosts_open(&(struct dns_hosts_config){.loop = &daemon->loop,
		.replica = daemon->replica,
		.directory = dirname(socket_path),
		.journal = dhcp_server_service(daemon->dhcp),
		.lease_of_ip = journal_lease_of_ip,
		.watch_journal = watch_journal});
	return 0;
}
