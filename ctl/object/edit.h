/* ctl/object/edit.h: applies a command's options to an object, as a patch (proto/patch/patch.h). Pure,
 * apart from its messages and the files that options name.
 *
 * Functions that edit return CTL_OK, or CTL_USAGE after printing the error. */
#ifndef CTL_OBJECT_EDIT_H
#define CTL_OBJECT_EDIT_H

#include "ctl/cli/command.h"
#include "ctl/cli/ctl.h"
#include "proto/patch/patch_notes.h"
#include "proto/value/edit_message.h"

/* The options of add and set into an object, which must then have what its kind needs. */
int edit_object(struct ctl *ctl, const struct invocation *in, ProtobufCMessage *object);
/* Options that are fields of the message, of any kind. */
int edit_fields(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message);
/* Only the one that is this field of the record. */
int edit_option(const struct ctl *ctl, const struct invocation *in, ProtobufCMessage *message,
	const char *json);
/* The values given for one field: all of a list or map, else the last counts. `word`: as a whole it
 * was typed so ("mclt=5m"); NULL: as the field's option. */
int edit_values(const struct ctl *ctl, ProtobufCMessage *message, const struct field *field,
	const char *word, const char *const *texts, size_t count);

/* The options as a patch that prints its errors. It borrows both arguments. */
struct patch edit_patch(const struct ctl *ctl, const struct invocation *in);
/* These print and record what a patch has dropped. With -q they only record it. */
void edit_print_note(const struct ctl *ctl, const Pxe__Diagnostic *note);
void edit_print_notes(const struct ctl *ctl, const struct patch_notes *notes);

/* CTL_OK, or CTL_USAGE after printing what a name may contain. */
int edit_check_name(const struct ctl *ctl, const char *noun, const char *name);

/* Texts that are filled in for each machine, judged before they are sent. Pure
 * but for messages on ctl->err and the file that is read.
 *
 * Each returns CTL_OK, or CTL_USAGE after telling what is wrong. */

/* Is the text a sound template that uses names which exist? `source` is what places begin with. */
int edit_template_check(const struct ctl *ctl, const char *source, const char *text);
/* The text of a file into `field`, or "" for none. */
int edit_template_read(const struct ctl *ctl, const char *option, const char *path, char **field);

#endif
