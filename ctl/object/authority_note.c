#include "ctl/object/authority_note.h"

#include "ctl/client/client.h"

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
	ret_text[0] = '\0';
	for (size_t i = 0; i < authority->n_not_permitted; i++) {
		size_t used = strlen(ret_text);
		snprintf(ret_text + used, AUTHORITY_NAMES_BYTES - used, "%s%s", i > 0 ? ", " : "",
			authority->not_permitted[i]);
	}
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
