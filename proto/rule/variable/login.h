/* proto/rule/variable/login.h: whether anyone could log in to the system that a profile installs. Pure.
 *
 * Only a profile that erases a disk and passes on the variable ssh_key is checked. Unless it declares
 * that the variable is its login, the result is only a warning, because a site's own templates may
 * give the name another meaning. A rule for ssh_key in its `accepts` replaces the check.
 */
#ifndef PROTO_RULE_LOGIN_H
#define PROTO_RULE_LOGIN_H

#include "proto/diag/diag.h"
#include "proto/msg/records.pb-c.h"
#include "proto/template/template.h"

/* The entry of Profile.accepts that makes this declaration. */
#define LOGIN_RULE      "_login"
#define LOGIN_RULE_TEXT "* a usable ssh_key or a password"

enum login_verdict {
	LOGIN_POSSIBLE,   /* or not known */
	LOGIN_UNDECLARED, /* one of the following, but the profile does not declare its login */
	LOGIN_UNSET,      /* there is neither a key nor a password, which may be intended */
	LOGIN_CONSOLE,    /* there is only a password, which the SSH server may refuse */
	/* The only login is an empty ssh_key or a damaged hash. That prevents arming, but does not
	 * fail a boot that is already set up. */
	LOGIN_MISTAKEN,
	LOGIN_UNUSABLE, /* ssh_key is a private key, or is the only login and has no usable key */
};

/* What `values` returns, by this address, for a variable whose value is not known yet. */
extern const char login_uncertain[];

/* `values` gives "vars.NAME". Unless a login is possible, ret_problem gets the cause and the remedy. */
enum login_verdict login_check(const Pxe__Profile *profile, const struct template_values *values,
	const char *host, struct diag *ret_problem);

#endif
