/* proto/diag/codes/security.h: keys, certificates and secrets. */
#ifndef PROTO_DIAG_CODES_SECURITY_H
#define PROTO_DIAG_CODES_SECURITY_H

#include "proto/diag/diag.h"

DIAG_CODE(key_in_use, "The key is already known under another name.", "", "");
DIAG_CODE(keys_suspended, "Keys are suspended since a restore or recovery.",
	". Check pxectl key list, then run pxectl key confirm NAME or pxectl key revoke NAME", "");
DIAG_CODE(api_key_changed, "The API key was changed.",
	". Before then, run pxectl once on each host that has a context", "");
DIAG_CODE(authority_missing, "The cluster has no such certificate authority.", "", "");
DIAG_CODE(authority_names,
	"The API's certificate authority cannot certify a name or address of a node.",
	"; to replace it: pxectl cluster ca --new", "");
DIAG_CODE(authority_unconstrained, "The API's certificate authority has no name constraints.", "",
	"");
DIAG_CODE(authority_expiring, "The machine authority expires soon.",
	"; replace it with: pxectl cluster ca --machines --import FILE, or --new", "");
DIAG_CODE(authority_expired, "The machine authority has expired.",
	"; replace it with: pxectl cluster ca --machines --import FILE, or --new", "");
DIAG_CODE(https_port_in_use, "The HTTPS port is not available.",
	", or: pxectl cluster set https-port=PORT", "");
DIAG_VARIANT(https_port_in_use, http, ": choose another port");
DIAG_CODE(https_no_certificate, "A node cannot set up its certificate.", "", "");
DIAG_CODE(https_required, "A profile gives its secrets only by HTTPS.",
	": run pxectl cluster set https=on first", "");
DIAG_VARIANT(https_required, on, ": change the profile first");
DIAG_CODE(secret_missing, "A secret that the profile needs is not set.", ": see pxectl secret set",
	"");
DIAG_CODE(secret_lost, "A secret from a backup cannot be decrypted.",
	": pxectl secret set %.63s%s%.63s", "");
DIAG_CODE(answers_private,
	"The templates of an installer are sent only to the machine that boots it.", "", "");
DIAG_CODE(secret_in_use, "A profile uses the secret that was removed.", "", "");
DIAG_CODE(secret_as_variable, "A secret value is given as a variable.",
	". To protect it, run 'pxectl secret set %s' and use --secret %s instead of --var", "");
DIAG_VARIANT(secret_as_variable, remove, ", and run pxectl secret set %s");
DIAG_CODE(secret_unsupported, "The recipe cannot take this variable from a secret.",
	". For other secrets, write {{secret.NAME}} in your own answer file (--answers)", "");
DIAG_CODE(
	secrets_need_once, "Only a one-time boot receives secrets.", ": use pxectl boot once", "");
DIAG_VARIANT(secrets_need_once, used, ": change that first");
DIAG_CODE(secrets_need_address, "Secrets go only to a host's known address.",
	". Declare it: pxectl host set NAME --ip ADDRESS", "");
DIAG_CODE(secrets_while_armed, "The change is not possible while a host is armed with secrets.",
	": wait, or run pxectl boot cancel", "");
DIAG_CODE(secrets_withheld, "The machine does not get the secrets of its one-time boot.", "", "");
DIAG_CODE(keys_of_packages, "Files of an image's software packages contain keys.", "", "");
DIAG_HARM(secrets_published, "An image would contain keys or passwords.",
	"\n  Remove them, or allow each with the option --publish PATH of image push, system add or serve",
	"Remove them from the upload.");
DIAG_CODE(ticket_invalid, "The request lacks the ticket of the machine's current boot.", "", "");

#endif
