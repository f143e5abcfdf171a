/* proto/rule/variable/host_name.h: the host names that installed systems can use, as rules for
 * Profile.accepts (accept.h). Pure. */
#ifndef PROTO_RULE_HOST_NAME_H
#define PROTO_RULE_HOST_NAME_H

/* The entry of this name applies to {{hostname}} instead of a variable. */
#define HOST_NAME_RULE "_hostname"

/* RFC 1123 §2.1. Debian's installer, Anaconda and Agama stop at other names, and systemd alters them. */
#define HOST_NAME_NOT_DNS "*[!A-Za-z0-9.-]*|*[.-]|*[.-].*|*.-*"
#define HOST_NAME_DNS                                                                              \
	"!(" HOST_NAME_NOT_DNS ") letters, digits and '-', with a letter or digit at each end"
#define HOST_NAME_NOT_NUMERIC                                                                      \
	"!(" HOST_NAME_NOT_DNS "|+([0-9])|+([0-9]).*) letters, digits and '-', with a letter or "  \
	"digit at each end, and not only digits"
#define HOST_NAME_WINDOWS                                                                          \
	"!(*[!A-Za-z0-9_-]*|????????????????*|+([0-9])) at most 15 letters, digits and '-', and "  \
	"not only digits"

#endif
