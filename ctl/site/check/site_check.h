/* ctl/site/check/site_check.h: what the files that check a site share. Pure. */
#ifndef CTL_SITE_SITE_CHECK_H
#define CTL_SITE_SITE_CHECK_H

#include "ctl/site/read/site_impl.h"

/* The file and what the cluster has besides, as they will be together. Objects of the cluster have
 * no node: what is wrong among them alone is not told. */
struct site_view {
	struct site *site;
	const struct site_rest *rest;       /* NULL: the cluster is not known */
	const struct site_object **objects; /* those of the cluster first */
	size_t count;
	const struct site_object **non_hosts; /* so that no search for each host passes all hosts */
	size_t non_host_count;
	const struct site_object *cluster; /* its settings; NULL: nothing is known of them */
};

/* site_view.c */
const struct site_object *site_view_find(
	const struct site_view *view, Pxe__ObjectKind kind, const char *name);

/* What is missing in the file: wrong if the cluster has it not, too; else only the cluster can
 * know, and it is a warning. */
void site_miss(struct site_view *view, const struct yaml_node *node, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for an object that `node` names, unless it exists. It suggests a similar name. */
void site_need(struct site_view *view, const struct yaml_node *node, Pxe__ObjectKind kind,
	const char *name);
/* " (site.yaml:12)", or " (in the cluster)". */
#define SITE_PLACE_BYTES 300
const char *site_place(const struct yaml_node *node, char ret_text[SITE_PLACE_BYTES]);
/* The i-th value of a key, for its place. The object's own node if it does not say the key; NULL:
 * it is in the cluster. */
const struct yaml_node *site_item_node(
	const struct site_object *object, const char *key, size_t index);

/* site_check_rule.c: what each object of the file may say by itself (proto/rule/field/rule.h). */
void site_check_rules(struct site_view *view);
/* The value that sets a field of the record; NULL: the object does not have it. */
const struct yaml_node *site_field_node(
	const struct site_object *object, const char *field, size_t index);
/* site_check_case.c: names and variables that differ only in letter case. */
void site_check_case(struct site_view *view);
/* site_check_plan.c: what the model refuses, such as a duplicate address or a missing group. */
void site_check_plan(struct site_view *view);
/* site_check_files.c, after site_check(): files that profiles name are in their images, as far as
 * these are directories here or, with `ctl`, in the cluster; others are warnings. */
void site_check_files(struct ctl *ctl, struct site *site);
/* site_check_vars.c: texts are sound; objects with others are marked as broken. */
void site_check_texts(struct site *site);
/* The file's machines can boot. `state` has the file's objects. */
struct model;
void site_check_boots(struct site_view *view, const struct model *state);

#endif
