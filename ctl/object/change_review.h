/* ctl/object/change_review.h: the warnings of a command's change, which a node gives in a trial.
 *
 * Before the change, the functions print its harms, even with --quiet, and get the operator's consent
 * (review_confirm()). A command may do that before each of its tries. They return CTL_OK, or an exit code
 * after printing the error. A refusal is left to the commit.
 */
#ifndef CTL_OBJECT_CHANGE_REVIEW_H
#define CTL_OBJECT_CHANGE_REVIEW_H

#include "ctl/cli/command.h"
#include "proto/rule/review/review_list.h"

/* For commands that write or remove objects of one kind. */
int change_review_confirm(struct ctl *ctl, const Pxe__Command *const *commands, size_t count);

/* For writing one object. `auto_subnet` is as for objects_put(). With `is_new`, it must not exist. */
int change_review_confirm_put(
	struct ctl *ctl, ProtobufCMessage *object, const char *auto_subnet, bool is_new);
/* For warnings that another request has returned. `review` is copied. With `is_plural`, each
 * warning names its objects. */
int change_review_take(struct ctl *ctl, const Pxe__Review *review, bool is_plural);

/* ---- after one of those */

/* Prints the remaining warnings, once the change is made. */
void change_review_print(const struct ctl *ctl);
/* The same, for a command that explains some of them in its own words. */
void change_review_print_if(
	const struct ctl *ctl, bool (*is_wanted)(const Pxe__Diagnostic *warning));

#endif
