/* cluster ca. */
#include "ctl/cli/command.h"
#include "ctl/cli/text_file.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"
#include "proto/rule/field/rule.h"

#include <endian.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ALLOW_MAX        64     /* the node has the actual limit */
#define MADE_WITHIN_MS   10000u /* after the API was turned on, or the cluster has begun */
#define LOOK_AGAIN_MS    200u
#define RSA_KEY_MS       60000u /* for a busy node to generate one */
#define IMPORT_MAX_BYTES (64u << 10)

/* Who knows the nodes by the present certificate will not any more. Is there one? */
static int confirm(struct ctl *ctl, bool machines)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	int result;

	query.machines = machines;
	result = ctl->yes ? CTL_NOT_FOUND
			  : client_try_request(ctl, &query.base, CLIENT_ANY_REPLY, NULL);
	if (result == CTL_NOT_FOUND || result == CTL_NO)
		return CTL_OK;
	if (result != CTL_OK)
		return client_report(ctl, result);
	return (int)ctl_confirm(ctl,
		machines
			? "Firmware that has enrolled the current CA certificate will reject the nodes "
			  "until it has the new one, which this command prints. Boots in progress may fail."
			: "Tools and browsers that trust the current CA certificate will reject the nodes "
			  "until they have the new one, which this command prints. This is the API's CA; --machines selects that of booting machines.");
}

/* `query->allow` has room for ALLOW_MAX. */
static int read_options(
	const struct ctl *ctl, const struct invocation *in, Pxe__AuthorityQuery *query)
{
	size_t iterator = 0;
	const char *name;

	query->renew = command_flag(in, "new");
	if (command_flag(in, "esl") || command_text(in, "import") != NULL ||
		command_text(in, "import-key") != NULL)
		return ctl_fail(
			ctl, CTL_USAGE, "--esl, --import and --import-key require --machines");
	while (query->n_allow < ALLOW_MAX && (name = command_next(in, "allow", &iterator)) != NULL)
		query->allow[query->n_allow++] = (char *)(uintptr_t)name;
	if (query->n_allow > 0 && !query->renew)
		return ctl_fail(
			ctl, CTL_USAGE, "--allow requires --new: an existing CA cannot be changed");
	return CTL_OK;
}

static int print(struct ctl *ctl, const Pxe__Authority *authority)
{
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &authority->base);
	fputs(authority->certificate, ctl->out);
	return CTL_OK;
}

/* While the leader is still creating the authority, it asks again. */
static int ask(struct ctl *ctl, const Pxe__AuthorityQuery *query, const Pxe__AdminReply **ret_reply)
{
	unsigned within_ms = query->machines ? RSA_KEY_MS : MADE_WITHIN_MS;
	uint64_t start_ms = clock_now_ms();
	int result;

	do {
		result = client_try_slow_request(ctl, &query->base,
			query->machines && query->renew ? RSA_KEY_MS : 0,
			PXE__ADMIN_REPLY__BODY_AUTHORITY, ret_reply);
		if (result == CTL_NO)
			clock_sleep_ms(LOOK_AGAIN_MS);
	} while (result == CTL_NO && clock_now_ms() - start_ms < within_ms);
	return client_report(ctl, result);
}

static int api_ca(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply = NULL;
	char *allow[ALLOW_MAX];
	int result;

	query.allow = allow;
	result = read_options(ctl, in, &query);
	if (result == CTL_OK && query.renew)
		result = confirm(ctl, false);
	if (result != CTL_OK)
		return result;
	result = ask(ctl, &query, &reply);
	return result == CTL_OK ? print(ctl, reply->authority) : result;
}

/* ---- the machine authority */

static int check_machine_options(const struct ctl *ctl, const struct invocation *in)
{
	bool imports = command_text(in, "import") != NULL, is_esl = command_flag(in, "esl");
	const char *problem = NULL;

	if (command_text(in, "allow") != NULL)
		problem = "--allow does not apply to --machines: that CA has no name constraints";
	else if (imports && command_flag(in, "new"))
		problem = "give either --new or --import";
	else if (!imports && command_text(in, "import-key") != NULL)
		problem = "--import-key requires --import with the certificate";
	else if (is_esl && ctl->format == CTL_JSON)
		problem = "give either --esl or -o json";
	else if (is_esl && isatty(fileno(ctl->out)))
		problem = "--esl writes binary data; redirect it to a file";
	return problem == NULL ? CTL_OK : ctl_fail(ctl, CTL_USAGE, "%s", problem);
}

/* `path` may be NULL. */
static int read_pem(const struct ctl *ctl, const char *path, char **ret_text)
{
	char why[200];
	size_t bytes;

	if (path == NULL)
		return CTL_OK;
	if (text_file_read(path, IMPORT_MAX_BYTES, ret_text, &bytes, why, sizeof why) != 0)
		return ctl_fail(ctl, CTL_USAGE, "%s: %s; expected a file in PEM format", path, why);
	if (strstr(*ret_text, "-----BEGIN ") == NULL)
		return ctl_fail(
			ctl, CTL_USAGE, "%s is not in PEM format; convert it with openssl", path);
	return CTL_OK;
}

static void free_pem(char *text)
{
	if (text != NULL)
		explicit_bzero(text, strlen(text));
	free(text);
}

/* EFI_CERT_X509_GUID, a5c059a1-94e4-4aa7-87b5-ab155c2bf072. */
static const uint8_t type[16] = {0xa1, 0x59, 0xc0, 0xa5, 0xe4, 0x94, 0xa7, 0x4a, 0x87, 0xb5, 0xab,
	0x15, 0x5c, 0x2b, 0xf0, 0x72};
/* The entry's SignatureOwner, which the firmware setup displays: an arbitrary GUID. */
static const uint8_t owner[16] = {0x3e, 0x8d, 0x51, 0x6c, 0x27, 0xb9, 0x0a, 0x4f, 0x9d, 0x64, 0x70,
	0x78, 0x65, 0x63, 0x6c, 0x75};

/* Writes a certificate as UEFI variables hold it: an EFI_SIGNATURE_LIST (UEFI 2.10 §32.4.1).
 * False, and nothing is written, if `pem` is not a certificate. The caller checks the stream. */
static bool signature_list_write(FILE *out, const char *pem)
{
	const gnutls_datum_t text = {(unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem)};
	uint32_t sizes[3]; /* of the list, of its header, and of each entry */
	gnutls_datum_t der;

	if (gnutls_pem_base64_decode2("CERTIFICATE", &text, &der) != 0)
		return false;
	sizes[0] = htole32((uint32_t)(sizeof type + sizeof sizes + sizeof owner) + der.size);
	sizes[1] = 0;
	sizes[2] = htole32((uint32_t)sizeof owner + der.size);
	fwrite(type, 1, sizeof type, out);
	fwrite(sizes, 1, sizeof sizes, out);
	fwrite(owner, 1, sizeof owner, out);
	fwrite(der.data, 1, der.size, out);
	gnutls_free(der.data);
	return true;
}

static int print_for_machines(struct ctl *ctl, const Pxe__Authority *authority, bool is_esl)
{
	if (!is_esl)
		return print(ctl, authority);
	return signature_list_write(ctl->out, authority->certificate) ? CTL_OK
								      : client_malformed(ctl);
}

static int machine_ca(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply = NULL;
	char *certificate = NULL, *key = NULL;
	int result = check_machine_options(ctl, in);

	if (result == CTL_OK)
		result = read_pem(ctl, command_text(in, "import"), &certificate);
	if (result == CTL_OK)
		result = read_pem(ctl, command_text(in, "import-key"), &key);
	query.machines = true;
	query.renew = command_flag(in, "new") || certificate != NULL;
	if (certificate != NULL) {
		query.import_certificate = certificate;
		query.import_key = key != NULL ? key : certificate;
	}
	if (result == CTL_OK && query.renew)
		result = confirm(ctl, true);
	if (result == CTL_OK)
		result = ask(ctl, &query, &reply);
	free_pem(certificate);
	free_pem(key);
	return result == CTL_OK ? print_for_machines(ctl, reply->authority, command_flag(in, "esl"))
				: result;
}

static int cmd_cluster_ca(struct ctl *ctl, const struct invocation *in)
{
	return command_flag(in, "machines") ? machine_ca(ctl, in) : api_ca(ctl, in);
}

static const struct command_option ca_options[] = {
	{"new", NULL, false, "replace the CA with a new one; asks first"},
	{"allow", "NAME|NETWORK", true,
		"with --new: an additional domain, node name or network that the CA may certify"},
	{"machines", NULL, false, "the CA of HTTPS for booting machines, instead of the API's"},
	{"esl", NULL, false, "with --machines: write an EFI signature list instead of PEM"},
	{"import", "FILE", false,
		"with --machines: use your own RSA CA, given as certificate and key in PEM; asks first"},
	{"import-key", "FILE", false, "with --import: the CA's key, if it is in another file"},
};

const struct command authority_commands[] = {
	{"cluster", "ca", "", 0, 0,
		"print the CA certificate that API clients or booting machines must trust",
		"The certificate is in PEM format and is not secret. The cluster creates its "
		"certificate authority (CA) when the API is enabled. After removing a node that "
		"you do not trust, create a new CA, because that node knows the old CA's key. "
		"The CA can certify only the cluster's own names and networks; -o json lists "
		"them. HTTPS for booting machines has a separate CA, which --machines selects.",
		"  pxectl cluster ca > lab-ca.pem\n"
		"  curl --cacert lab-ca.pem https://pxe1:7443/api/v1/status\n"
		"  pxectl cluster ca --new > new-ca.pem\n"
		"  pxectl cluster ca --machines > machines.pem\n"
		"  pxectl cluster ca --machines --import site-ca.pem --import-key site-ca.key",
		OPTIONS(ca_options), cmd_cluster_ca},
	{0},
};
