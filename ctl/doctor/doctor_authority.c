/* The certificate authority of the HTTP API: people import it into browsers, so it must not be able
 * to certify other sites, and it should cover every node. */
#include "ctl/doctor/doctor.h"
#include "ctl/talk/client.h"
#include "proto/wire/text.h"

#include <string.h>

static void check_coverage(struct doctor *doctor, const Pxe__Authority *authority)
{
	enum doctor_level level = DOCTOR_OK; /* a node whose name is missing works by its address */
	char names[300] = "";

	for (size_t i = 0; i < authority->n_not_permitted; i++) {
		size_t used = strlen(names);
		uint32_t ip;
		if (text_ip4_parse(authority->not_permitted[i], &ip) == 0)
			level = DOCTOR_WARN;
		snprintf(names + used, sizeof names - used, "%s%s", i > 0 ? ", " : "",
			authority->not_permitted[i]);
	}
	doctor_tell(doctor, level, "API authority",
		"its name constraints do not permit %s, so HTTPS clients cannot verify a node under "
		"these names; to include them: pxectl cluster ca --new",
		names);
}

void doctor_authority(struct doctor *doctor)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	Pxe__AdminReply *reply;
	char error[1024];

	request.body_case = PXE__ADMIN_REQUEST__BODY_AUTHORITY;
	request.authority = &query;
	if (client_try(doctor->ctl, &request, &reply, error, sizeof error) != CTL_OK)
		return; /* the API was never on */
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_AUTHORITY) {
		if (reply->authority->unconstrained) {
			doctor_tell(doctor, DOCTOR_WARN, "API authority",
				"it has no name constraints, so a browser that imported it trusts this "
				"cluster's key for any site. Replace it with pxectl cluster ca --new, "
				"and delete the old one from browsers");
		} else if (reply->authority->n_not_permitted > 0) {
			check_coverage(doctor, reply->authority);
		}
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
}
