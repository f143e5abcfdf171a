/* cluster ca. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"

#define ALLOW_MAX      64     /* the node has the actual limit */
#define MADE_WITHIN_MS 10000u /* after the API was turned on, or the cluster has begun */
#define LOOK_AGAIN_MS  200u
#define UNCONSTRAINED                                                                              \
	"the node runs an older version, so the new CA has no name constraints and can certify "   \
	"any site; replace it again after the upgrade"

/* Who knows the nodes by the present certificate will not any more. Is there one? */
static int confirm(struct ctl *ctl)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	int result = ctl->yes ? CTL_NOT_FOUND
			      : client_try_request(ctl, &query.base, CLIENT_ANY_REPLY, NULL);

	if (result == CTL_NOT_FOUND || result == CTL_NO)
		return CTL_OK;
	if (result != CTL_OK)
		return client_report(ctl, result);
	return (int)ctl_confirm(ctl,
		"Tools and browsers that trust the current CA certificate will reject the nodes "
		"until they have the new one, which this command prints.");
}

/* `query->allow` has room for ALLOW_MAX. */
static int read_options(
	const struct ctl *ctl, const struct invocation *in, Pxe__AuthorityQuery *query)
{
	size_t iterator = 0;
	const char *name;

	query->renew = command_flag(in, "new");
	while (query->n_allow < ALLOW_MAX && (name = command_next(in, "allow", &iterator)) != NULL)
		query->allow[query->n_allow++] = (char *)(uintptr_t)name;
	if (query->n_allow > 0 && !query->renew)
		return ctl_fail(
			ctl, CTL_USAGE, "--allow requires --new: an existing CA cannot be changed");
	return CTL_OK;
}

static int print(struct ctl *ctl, const Pxe__AuthorityQuery *query, const Pxe__Authority *authority)
{
	int result = CTL_OK;

	if (ctl->format == CTL_JSON)
		result = ctl_print_json(ctl, &authority->base);
	else
		fputs(authority->certificate, ctl->out);
	if (!query->renew || authority->n_permitted > 0)
		return result;
	if (query->n_allow > 0)
		return ctl_fail(ctl, CTL_REFUSED, "--allow was not applied: " UNCONSTRAINED);
	ctl_note(ctl, UNCONSTRAINED);
	return result;
}

static int cmd_cluster_ca(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply = NULL;
	char *allow[ALLOW_MAX];
	uint64_t start_ms;
	int result;

	query.allow = allow;
	result = read_options(ctl, in, &query);
	if (result == CTL_OK && query.renew)
		result = confirm(ctl);
	if (result != CTL_OK)
		return result;
	start_ms = clock_now_ms();
	do {
		result = client_try_request(
			ctl, &query.base, PXE__ADMIN_REPLY__BODY_AUTHORITY, &reply);
		if (result == CTL_NO)
			clock_sleep_ms(LOOK_AGAIN_MS);
	} while (result == CTL_NO && clock_now_ms() - start_ms < MADE_WITHIN_MS);
	return result == CTL_OK ? print(ctl, &query, reply->authority) : client_report(ctl, result);
}

static const struct command_option ca_options[] = {
	{"new", NULL, false, "replace the CA with a new one; asks first"},
	{"allow", "NAME|NETWORK", true,
		"with --new: an additional domain, node name or network that the CA may certify"},
};

const struct command authority_commands[] = {
	{"cluster", "ca", "", 0, 0,
		"print the CA certificate that clients of the HTTP API must trust",
		"The certificate is in PEM format and is not secret. The cluster creates its "
		"certificate authority (CA) when the API is enabled. After removing a node that "
		"you do not trust, create a new CA, because that node knows the old CA's key. "
		"The CA can certify only the cluster's own names and networks; -o json lists "
		"them.",
		"  pxectl cluster ca > lab-ca.pem\n"
		"  curl --cacert lab-ca.pem https://pxe1:7443/api/v1/status\n"
		"  pxectl cluster ca --new > new-ca.pem",
		OPTIONS(ca_options), cmd_cluster_ca},
	{0},
};
