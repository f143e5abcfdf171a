/* proto/template/template_names.h: the names that templates may use, in one place for whoever
 * checks them and for whoever fills them in.
 *
 * Pure.
 */
#ifndef PROTO_TEMPLATE_TEMPLATE_NAMES_H
#define PROTO_TEMPLATE_TEMPLATE_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TEMPLATE_SECRET_NAME_MAX 59 /* bytes; with a host's name it must fit a name of the vault */

struct template_name {
	const char *name;
	const char *help; /* one line */
};

/* The n-th name, from 0; NULL: no more. "vars.NAME" is not among them. */
const struct template_name *template_name_at(size_t index);
/* One of them, or "vars." and a variable's name (letters, digits and '_', at most 63 bytes). */
bool template_name_is_known(const char *name);
/* Is it a known name of the form "installed.NAME" or "network.NAME"? */
bool template_name_is_of_system(const char *name);
/* FACT of "hw.FACT"; NULL for any other name. */
const char *template_name_fact(const char *name);
/* "disk" of "vars.disk"; NULL: not of that form. */
const char *template_name_variable(const char *name);
/* "token" of "secret.token", which is spelt like a variable; NULL: not of that form. Such a name is
 * not "known": only the templates of a profile's seed may use it. */
const char *template_name_secret(const char *name);
/* The next two are only for the files of diskless machines. "compute" of "group.compute", or NULL. */
const char *template_name_group(const char *name);
#define TEMPLATE_NAME_HOSTS "hosts"

#endif
