/* proto/yaml/yaml_syntax.h: checks a YAML text that another program will load with PyYAML. Pure.
 *
 * Unlike yaml_tree_read(), it accepts aliases, repeated keys and any depth, and it builds nothing. */
#ifndef PROTO_YAML_YAML_SYNTAX_H
#define PROTO_YAML_YAML_SYNTAX_H

enum yaml_syntax_root {
	YAML_SYNTAX_INVALID,
	YAML_SYNTAX_EMPTY, /* also an empty map */
	YAML_SYNTAX_TEXT,
	YAML_SYNTAX_LIST,
	YAML_SYNTAX_MAP
};

/* What the text's only document is. For YAML_SYNTAX_INVALID, *ret_line is that of the error, from 1. */
enum yaml_syntax_root yaml_syntax_check(const char *text, unsigned *ret_line);

#endif
