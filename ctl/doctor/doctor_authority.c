/* The certificate authority of the HTTP API: people import it into browsers, so it must not be able
 * to certify other sites, and it should cover every node. */
#include "ctl/client/client.h"
#include "ctl/doctor/doctor.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/security.h"

static void check_coverage(struct doctor *doctor, const Pxe__Authority *authority)
{
	enum finding_level level =
		FINDING_OK; /* a node whose name is missing works by its address */
	char text[300];
	struct strbuf names = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < authority->n_not_permitted; i++) {
		ipaddr ip;

		strbuf_item(&names, ", ", "%s", authority->not_permitted[i]);
		if (text_ip_parse(authority->not_permitted[i], &ip) == 0)
			level = FINDING_WARN;
	}
	finding_add(&doctor->list, level, "API authority", CODE_ONLY(authority_names),
		"its name constraints do not permit %s, so HTTPS clients cannot verify a node under "
		"these names; to include them: pxectl cluster ca --new",
		text);
}

void doctor_authority(struct doctor *doctor)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply;

	if (client_try_request(
		    doctor->ctl, &query.base, PXE__ADMIN_REPLY__BODY_AUTHORITY, &reply) != CTL_OK)
		return; /* the API was never on */
	const Pxe__Authority *authority = reply->authority;

	if (authority->unconstrained) {
		finding_add(&doctor->list, FINDING_WARN, "API authority",
			CODE(authority_unconstrained),
			"it has no name constraints, so a browser that imported it trusts this "
			"cluster's key for any site. Replace it with pxectl cluster ca --new, "
			"and delete the old one from browsers");
	} else if (authority->n_not_permitted > 0) {
		check_coverage(doctor, authority);
	}
}
