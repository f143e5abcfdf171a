/* proto/rule/profile/erases.h: whether a profile erases a disk without asking [P10]. Pure, except through the
 * caller's lookups, but uses the heap.
 *
 * The first of these that has an answer decides:
 *
 *   1. the declaration, Profile.erases;
 *   2. a job that erases (profile_job.h), or a request for a permit;
 *   3. the guess, which finds the signs of an unattended installer, and never yields "no";
 *   4. a job that does not erase, or the lack of anything to boot.
 *
 * The model decides by these functions, so a change of their results needs a feature level.
 */
#ifndef PROTO_RULE_ERASES_H
#define PROTO_RULE_ERASES_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define ERASES(word)        PXE__ERASES__ERASES_##word
#define ERASES_REASON_BYTES 160
#define ERASES_FILE_MAX     (256u << 10) /* a larger file of an image is not an answer file */

struct erases_answer {
	Pxe__Erases erases;
	char reason[ERASES_REASON_BYTES]; /* "declared", "guessed from inst.ks", ... */
};

/* What is known besides the profile. Every lookup may be NULL. */
struct erases_context {
	struct {
		const void *ctx;
		/* Returns NULL if the variable is not set. */
		const char *(*variable)(
			const void *ctx, const Pxe__Profile *profile, const char *name);
		/* The kernel arguments that the scope `index` adds, or NULL after the last scope. */
		const char *(*more_args)(const void *ctx, size_t index);
	} machine;
	/* With this lookup, the items of a menu count too. */
	struct {
		void *ctx;
		const Pxe__Profile *(*find)(void *ctx, const char *name);
	} items;
	struct {
		const void *ctx;
		/* Returns erases_sign_in() of the file, or NULL if there is no such file. */
		const char *(*sign_in)(const void *ctx, const char *image, const char *path);
		/* The same for what the profile's own boot loader starts on this machine. */
		const char *(*sign_in_tree)(const void *ctx, const Pxe__Profile *profile);
	} files;
};

/* `context` may be NULL. */
struct erases_answer erases_of(const Pxe__Profile *profile, const struct erases_context *context);

/* Is the answer "yes" by declaration, by the job or by a sure sign? Only such a profile needs the
 * quorum to start as a usual profile, because a guess must not fail the boot of an unlocked machine. */
bool erases_for_certain(const Pxe__Profile *profile);

/* The declaration of `next`, which replaces `old` and whose author has made none. It is that of `old`,
 * except that "no" lapses if the change makes the profile look like an installer. */
Pxe__Erases erases_carried_over(const Pxe__Profile *old, const Pxe__Profile *next);

/* ---- erases_guess.c */

/* Returns the first sign of an unattended installer in kernel arguments, a script or an answer file,
 * as a static string, or NULL if there is none. */
const char *erases_sign_in(const char *text);
/* Returns the first sign in anything that the profile loads, or NULL. */
const char *erases_guess(const Pxe__Profile *profile, const struct erases_context *context);
/* Does the template have one of the sure signs? */
bool erases_partitions_disk(const Pxe__Template *template);
/* Does the template have any sign, or does a kernel argument name it as the installer's answers? */
bool erases_is_answer_file(const Pxe__Profile *profile, const Pxe__Template *template);

/* ---- erasing_permit.c */

#define ERASING_CHECKSUM_BYTES sizeof "recipe-0123456789abcdef"

/* The value of Profile.permit that vouches for exactly these boot files, arguments and templates. */
void erasing_permit_checksum(const Pxe__Profile *profile, char ret_text[ERASING_CHECKSUM_BYTES]);
bool erasing_permit_is_valid(const char *permit);
/* Is it the agent, an unchanged shipped recipe, or declared to request a permit always? The searches
 * below can put such a promise in doubt, but cannot replace it. */
bool erasing_permit_is_promised(const Pxe__Profile *profile);
/* Is the kernel argument that begins at `word` known to leave an installer's answers alone? */
bool erasing_is_harmless_argument(const char *word);
/* Are all of these kernel arguments known to leave an installer's answers alone? `args` may be NULL. */
bool erasing_args_keep_answers(const char *args);
/* Does the text contain `command` outside its comment lines? */
bool erasing_has_command(const char *text, const char *command);
/* Does its installer ask for a permit before it erases, as far as its texts show? */
bool erasing_asks_permit(const Pxe__Profile *profile);
/* The same as a try records it, which is TOGGLE_UNSET if it is not certain. `profile` may be NULL. */
Pxe__Toggle erasing_permit_forecast(const Pxe__Profile *profile);
/* May this template determine which disk is erased? Its comment lines count too. */
bool erasing_selects_disk(const Pxe__Template *template);
/* Does its answer file let one_disk of install.sh choose the disk? */
bool erasing_calls_one_disk(const Pxe__Profile *profile);

/* Which profiles only an armed machine may start [P10]. Pure, except through
 * the caller's lookups, but uses the heap.
 *
 * An unattended installer is neither a usual profile nor an item of the built-in menu, unless it has
 * Profile.every_boot. The site's own menus and boot trees are exempt, because the site decides in
 * them what each machine starts.
 *
 * The model decides by these functions, so a change of their results needs a feature level.
 */

/* Does the profile need an arming if it erases? A tree, or a script with a menu, does so only if its job is
 * to install, and a boot loader on another server also if it is declared to erase. */
bool installer_may_need_arming(const Pxe__Profile *profile);
/* Does it, and does it erase? `context` may be NULL. Its menu items and boot trees are not consulted. */
bool installer_needs_arming(const Pxe__Profile *profile, const struct erases_context *context);
/* Can the site's own script or boot loader request other profiles by name? */
bool installer_is_chained_by(const Pxe__Profile *profile);

#endif
