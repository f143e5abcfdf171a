/* node/files/request/machine/content_answers.h: withholds a template that would do harm. Private to
 * node/files/request. */
#ifndef NODE_FILES_REQUEST_MACHINE_CONTENT_ANSWERS_H
#define NODE_FILES_REQUEST_MACHINE_CONTENT_ANSWERS_H

#include "node/files/request/machine/content_boot.h"
#include "proto/diag/diag.h"

/* Returns true if the machine must not get this template of its profile. `content` is then the reply,
 * or the claim of a confirmation after which this is decided. */
bool content_answers_withhold(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content);

/* Returns true if the one-time boot must record this request before the template is served [P10]. Then
 * `content` is that claim or its refusal, or *ret_err is -EIO. */
bool content_answers_claim(const struct content_boot *boot, const Pxe__Template *template,
	struct content *content, int *ret_err);
/* Returns true if the template selects a disk to erase, and the quorum has not confirmed this node's
 * state since the request arrived [P10]. Then `content` is a claim of that confirmation, or *ret_err
 * is -EIO: the machine must fetch the template from another node, or later. */
bool content_answers_wait(const struct content_boot *boot, const Pxe__Template *template,
	struct content *content, int *ret_err);
/* Adds that confirmation to the content's claim, as a command without an operation. */
void content_answers_confirm(const struct content_boot *boot, struct content *content);

/* Returns true if a value has become unusable since the boot began. An installer may fetch a template,
 * such as its SSH keys, only after it has erased the disk. */
bool content_answers_bar_permit(
	const struct content_boot *boot, struct content *content, struct diag *ret_reason);
/* The part of content_answers_withhold() that keeps an installer's answers and the script first_boot from other
 * machines. */
bool content_answers_withhold_private(
	const struct content_boot *boot, const Pxe__Template *template, struct content *content);

/* Does the request come from an address or a card of the machine that it names? */
bool content_answers_is_from_machine(const struct content_boot *boot);

#endif
