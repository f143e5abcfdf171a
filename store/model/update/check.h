/* store/model/update/check.h: is a value given by an operator or a node acceptable? Pure.
 *
 * What a value or an object may be by itself says proto/rule/field/rule.h, for pxectl too; here is what
 * the rest of the configuration has to say. Each function answers true, or false with a detail for
 * a person in a->result: what is wrong, and what to do. `what` names the field in that text ("host
 * name"). Bytes are hostile: nothing is printed before it was found printable.
 */
#ifndef STORE_MODEL_UPDATE_CHECK_H
#define STORE_MODEL_UPDATE_CHECK_H

#include "proto/rule/field/rule.h"
#include "store/model/state/internal.h"

/* For the functions of rule.h: the first flaw that is told becomes the detail of a->result. */
struct rule check_rule(struct apply *a);
/* Adds its cause to the refusal that internal_refuse() has just written, and returns `verdict`. */
Pxe__Verdict check_cause(struct apply *a, Pxe__RefusalCause cause, Pxe__ObjectKind kind,
	const char *name, Pxe__Verdict verdict);
/* As rule_name(), rule_path(), rule_ip(). */
bool check_name(struct apply *a, const char *what, const char *name);
bool check_path(struct apply *a, const char *what, const char *path);
bool check_ip(struct apply *a, const char *what, ProtobufCBinaryData ip);
/* Is the configuration at this revision? 0: at any. The verdict is CONFLICT else. */
bool check_revision(struct apply *a, uint64_t if_revision);
/* "host:port". */
bool check_endpoint(struct apply *a, const char *what, const char *endpoint);
/* 32 bytes, not all zero. */
bool check_public_key(struct apply *a, const char *what, ProtobufCBinaryData key);
/* Empty, a built-in profile, or one that exists. */
bool check_profile_ref(struct apply *a, const char *what, const char *profile);
/* The same for a profile that is booted other than once, and so may not use secrets. */
bool check_usual_ref(
	struct apply *a, const char *what, const char *profile, const char *field, size_t index);
/* The same for all that a scope boots. */
bool check_boot_refs(struct apply *a, const char *what, const char *profile,
	Pxe__ArchProfile *const *profiles, size_t count);
/* Names of groups that exist, or are built in. */
bool check_group_refs(
	struct apply *a, const char *field, const char *what, char *const *names, size_t count);

/* If the verdict is a refusal, records the field of the object that caused it. Returns the verdict. */
Pxe__Verdict check_field(struct apply *a, const char *field, Pxe__Verdict verdict);

/* ---- checks after which a trial continues (store/model/trial.h). In a commit, these two are like
 * check_field(). In a trial, they report the refusal and return OK, so that the next check runs. */

/* For a fault with which the object can be stored. `field` NULL: the refusal has it already. */
Pxe__Verdict check_item(struct apply *a, const char *field, size_t index, Pxe__Verdict verdict);
/* For a fault with which it cannot. The caller must test check_is_skipped() before it stores. */
Pxe__Verdict check_unique(struct apply *a, const char *field, size_t index, Pxe__Verdict verdict);
bool check_is_skipped(const struct apply *a);

#endif
