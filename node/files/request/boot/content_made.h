/* node/files/request/boot/content_made.h: what a machine loads: generated texts, and the files of its
 * boot. Private to node/files/request. */
#ifndef NODE_FILES_REQUEST_BOOT_CONTENT_MADE_H
#define NODE_FILES_REQUEST_BOOT_CONTENT_MADE_H

#include "node/files/request/machine/content_boot.h"
#include "proto/template/template.h"

/* ---- content_lookup.c */
/* Opens a script, a template or any name that is not reserved, as request_route(). `name` is the
 * normalised path, and `path` is NULL if it could not be parsed. */
int content_lookup(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const char *name, const struct content_path *path,
	struct content *content);
/* May this client's paths contain ".."? */
bool content_lookup_allows_parents(struct request_context *context, struct content_kv *state,
	const struct content_request *request);

/* ---- content_file.c. As request_route(). `boot` comes from content_boot_resume(). */
int content_open_file(
	const struct content_boot *boot, const struct content_path *path, struct content *content);

/* ---- content_tree.c. After content_boot_choose(), each returns true if only the site's own files
 * may answer this name, so that nothing is generated. */
bool content_tree_owns_config(const struct content_boot *boot, const struct content_path *path);
bool content_tree_owns_script(const struct content_boot *boot, const struct content_path *path);

/* ---- content_made.c */
/* As boot_vars_render_template(). `secrets` is NULL unless the template is part of a seed. */
int content_render(const struct content_boot *boot, const Pxe__Template *template,
	const struct template_values *secrets, char **ret_text, struct diag *ret_error);
/* As boot_vars_render_args(). */
int content_render_args(const struct content_boot *boot, char **ret_args, struct diag *ret_error);
/* Gives a CONTENT_TEXT the hash of its bytes. */
void content_hash_text(struct content *content);
/* What is made for a machine. As request_route(). */
content_handler_fn content_open_script;
content_handler_fn content_open_template;
content_handler_fn content_open_config;

/* ---- content_initrd.c: CONTENT_NAME_INITRD and CONTENT_NAME_SEED. As request_route(). */
content_handler_fn content_open_initrd;

content_handler_fn content_open_seed;

#endif
