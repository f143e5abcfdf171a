/* cluster ca. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"

#define ALLOW_MAX      64     /* the node has the actual limit */
#define MADE_WITHIN_MS 10000u /* after the API was turned on, or the cluster has begun */
#define LOOK_AGAIN_MS  200u
#define UNCONSTRAINED                                                                              \
	"the node runs an older version, so the new authority has no name constraints and can "    \
	"certify any site; replace it again after the upgrade"

static int ask(struct ctl *ctl, Pxe__AuthorityQuery *query, Pxe__AdminReply **ret_reply,
	char *ret_text, size_t bytes)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;

	request.body_case = PXE__ADMIN_REQUEST__BODY_AUTHORITY;
	request.authority = query;
	return client_try(ctl, &request, ret_reply, ret_text, bytes);
}

static int tell(const struct ctl *ctl, int result, const char *text)
{
	return text[0] == '\0' ? result : ctl_fail(ctl, (enum ctl_exit)result, "%s", text);
}

/* Who knows the nodes by the present certificate will not any more. Is there one? */
static int confirm(struct ctl *ctl)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	Pxe__AdminReply *reply = NULL;
	char text[1024];
	int result = ctl->yes ? CTL_NOT_FOUND : ask(ctl, &query, &reply, text, sizeof text);

	if (result == CTL_NOT_FOUND || result == CTL_NO)
		return CTL_OK;
	if (result != CTL_OK)
		return tell(ctl, result, text);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return (int)ctl_confirm(ctl,
		"Tools and browsers that check the nodes by the present certificate will refuse "
		"them until they have the new one, which this command prints.");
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
			ctl, CTL_USAGE, "--allow requires --new: an authority cannot be changed");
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
	Pxe__AdminReply *reply = NULL;
	char text[1024], *allow[ALLOW_MAX];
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
		result = ask(ctl, &query, &reply, text, sizeof text);
		if (result == CTL_NO)
			clock_sleep_ms(LOOK_AGAIN_MS);
	} while (result == CTL_NO && clock_now_ms() - start_ms < MADE_WITHIN_MS);
	if (result != CTL_OK)
		return tell(ctl, result, text);
	if (reply->body_case != PXE__ADMIN_REPLY__BODY_AUTHORITY)
		result = ctl_fail(ctl, CTL_REFUSED, "the node's answer is malformed");
	else
		result = print(ctl, &query, reply->authority);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

static const struct command_option ca_options[] = {
	{"new", NULL, false, "replace the CA with a new one; asks first"},
	{"allow", "NAME|NETWORK", true,
		"with --new: an additional domain, node name or IPv4 network that the CA may "
		"certify"},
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
