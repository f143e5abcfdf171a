#include "ctl/object/authority_note.h"

#include "ctl/client/client.h"
#include "proto/base/strbuf.h"

#include <string.h>

Pxe__AdminReply *authority_ask(struct ctl *ctl)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	Pxe__AdminReply *reply;
	char error[1024];

	request.body_case = PXE__ADMIN_REQUEST__BODY_AUTHORITY;
	request.authority = &query;
	if (client_try(ctl, &request, &reply, error, sizeof error) != CTL_OK)
		return NULL;
	if (reply->body_case == PXE__ADMIN_REPLY__BODY_AUTHORITY)
		return reply;
	pxe__admin_reply__free_unpacked(reply, NULL);
	return NULL;
}

char *authority_not_permitted(const Pxe__Authority *authority, char ret_text[AUTHORITY_NAMES_BYTES])
{
	struct strbuf names = strbuf_over(ret_text, AUTHORITY_NAMES_BYTES);

	for (size_t i = 0; i < authority->n_not_permitted; i++)
		strbuf_item(&names, ", ", "%s", authority->not_permitted[i]);
	return ret_text;
}

void authority_note(struct ctl *ctl)
{
	Pxe__AdminReply *reply = authority_ask(ctl);
	char names[AUTHORITY_NAMES_BYTES];

	if (reply == NULL)
		return;
	if (reply->authority->n_not_permitted > 0) {
		ctl_note(ctl,
			"warning: the HTTP API's authority cannot certify %s, so HTTPS clients cannot verify "
			"a node there; to replace the authority: pxectl cluster ca --new",
			authority_not_permitted(reply->authority, names));
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
}
