#include "ctl/object/authority_note.h"

#include "ctl/talk/client.h"

#include <string.h>

static void warn(const struct ctl *ctl, const Pxe__Authority *authority)
{
	char names[300] = "";

	for (size_t i = 0; i < authority->n_not_permitted; i++) {
		size_t used = strlen(names);
		snprintf(names + used, sizeof names - used, "%s%s", i > 0 ? ", " : "",
			authority->not_permitted[i]);
	}
	ctl_note(ctl,
		"warning: the HTTP API's authority cannot certify %s, so HTTPS clients cannot verify "
		"a node there; to replace the authority: pxectl cluster ca --new",
		names);
}

void authority_note(struct ctl *ctl)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	Pxe__AdminReply *reply;
	char error[1024];

	request.body_case = PXE__ADMIN_REQUEST__BODY_AUTHORITY;
	request.authority = &query;
	if (client_try(ctl, &request, &reply, error, sizeof error) != CTL_OK)
		return;
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_AUTHORITY &&
		reply->authority->n_not_permitted > 0)
		warn(ctl, reply->authority);
	pxe__admin_reply__free_unpacked(reply, NULL);
}
