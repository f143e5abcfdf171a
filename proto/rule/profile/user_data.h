/* proto/rule/profile/user_data.h: what cloud-init will make of a template for user-data or vendor-data. Pure.
 *
 * It follows cloud-init's user_data.py and its part handlers. The keys of a cloud-config and the parts
 * of a MIME message are not examined, and what depends on a variable counts as usable. */
#ifndef PROTO_RULE_USER_DATA_H
#define PROTO_RULE_USER_DATA_H

enum user_data_verdict {
	USER_DATA_USABLE,
	USER_DATA_EMPTY,
	USER_DATA_NO_HEADER,
	USER_DATA_INDENTED_HEADER, /* of a script or a Jinja template */
	USER_DATA_JINJA_NO_HEADER, /* in what the Jinja template produces */
	USER_DATA_INVALID_YAML,
	USER_DATA_NOT_A_MAP,
	USER_DATA_NOT_A_LIST,
};

/* For USER_DATA_INVALID_YAML, *ret_line is the line of the error in the rendered template. */
enum user_data_verdict user_data_check(const char *template, unsigned *ret_line);

#endif
