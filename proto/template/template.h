/* proto/template/template.h: {{names}} in scripts, kernel arguments and files that are made for
 * each machine: the part of Mustache that needs no lists of objects.
 *
 * Pure. {{x}} and {{{x}}} and {{&x}}: the value, never escaped; {{#x}}...{{/x}}: once if x is
 * neither undefined, "", "false" nor "no"; {{^x}}...{{/x}}: if it is; {{! comment}}; {{=<% %>=}}:
 * other delimiters. Names may have dots ("vars.disk"). A tag that stands alone on its line takes
 * the line with it, but for values. An undefined value is an error, an undefined name of a section
 * is none. ${...} is left alone: it belongs to iPXE and GRUB. {{x|filter}} quotes the value
 * (template_filter.h).
 */
#ifndef PROTO_TEMPLATE_TEMPLATE_H
#define PROTO_TEMPLATE_TEMPLATE_H

#include <stdbool.h>
#include <stddef.h>

#define TEMPLATE_BYTES_MAX  65536 /* of one text */
#define TEMPLATE_OUTPUT_MAX (1u << 20)
#define TEMPLATE_SYSTEM_MAX (8u << 20) /* instead of both, for TEMPLATE_SYSTEM */
#define TEMPLATE_NAME_MAX   80
#define TEMPLATE_DEPTH_MAX  16 /* sections in sections */

/* Where values come from. value(): NULL: there is none of this name. */
struct template_values {
	void *ctx;
	const char *(*value)(void *ctx, const char *name);
};

/* 1-based place of an error in the text. */
struct template_place {
	unsigned line, column;
};

/* Is the text sound: tags closed, sections matched? 0, or -EINVAL with what is wrong, without the
 * place, in ret_error. */
int template_check(
	const char *text, struct template_place *ret_place, char *ret_error, size_t error_bytes);
/* The same for a text of any size. */
int template_check_syntax(
	const char *text, struct template_place *ret_place, char *ret_error, size_t error_bytes);

/* Every name that the text uses, in order; `section`: only asked whether it is set. False stops.
 * The text must be sound. */
void template_each_name(const char *text,
	bool (*visit)(void *ctx, const char *name, struct template_place place, bool section),
	void *ctx);

/* Whether the text fills in a value of this name, or with `or_section` also has a section of it. A name
 * that ends with a dot stands for all that begin with it. The text must be sound. */
bool template_has_name(const char *text, const char *name, bool or_section);

/* Calls `visit`, with values->ctx, for each value that a rendering would fill in. Nothing is rendered,
 * so `values` only decides the sections. */
void template_each_shown(const char *text, const struct template_values *values,
	void (*visit)(void *ctx, const char *name));

/* As a value for template_outline(): it is not known whether the name is set. */
extern const char template_uncertain[];
/* The parts of the text that a rendering would show, with "{{NAME}}" in place of each value; on the
 * heap. `values` decides the sections, and `shows_uncertain` those that it cannot. */
char *template_outline(
	const char *text, const struct template_values *values, bool shows_uncertain);

/* Whether {{#x}} is filled in if x has this value. NULL: x is not defined. */
bool template_is_true(const char *value);

/* Fill in. 0 and the text (heap, NUL-terminated), or -EINVAL (unsound), -ENOENT (a value is not
 * defined), -EDOM (a filter refuses its value), -E2BIG (more than TEMPLATE_OUTPUT_MAX), with place
 * and reason; then *ret_text is NULL. */
int template_render(const char *text, const struct template_values *values, char **ret_text,
	size_t *ret_bytes, struct template_place *ret_place, char *ret_error, size_t error_bytes);

/* What reads the result. In text for a boot loader or the kernel, a space begins another argument, so
 * a value that a machine has reported, {{hw.x}}, has '_' for its spaces. */
enum template_use {
	TEMPLATE_FILE,        /* spaces stay */
	TEMPLATE_SYSTEM,      /* the same, for a file of a diskless system */
	TEMPLATE_ANSWERS,     /* the same, and a value without a filter may add whole answers */
	TEMPLATE_LOADER_FILE, /* they stay only with a filter */
	TEMPLATE_LOADER, /* a profile's arguments and scripts: only with a filter that quotes them */
};

/* The use of a profile's template file. Loader files are iPXE scripts, grub*.cfg and a Raspberry
 * Pi's cmdline.txt. */
enum template_use template_use_of_file(const char *name, const char *text);
/* As template_render(), which is for TEMPLATE_FILE. */
int template_render_for(enum template_use use, const char *text,
	const struct template_values *values, char **ret_text, size_t *ret_bytes,
	struct template_place *ret_place, char *ret_error, size_t error_bytes);

#endif
