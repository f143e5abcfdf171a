/* node/boot/boot_choice.h: which configuration applies to a machine: shared by the decision, the
 * script and the explanation.
 *
 * Pure. Everything here is borrowed from the source.
 */
#ifndef NODE_BOOT_BOOT_CHOICE_H
#define NODE_BOOT_BOOT_CHOICE_H

#include "node/boot/boot.h"
#include "proto/diag/diag.h"
#include "store/model/lookup/lookup_bar.h"
#include "store/model/model.h"
#include "store/model/once/once.h"
#include "store/model/state/levels.h"

#define BOOT_BARRED "not erased: " /* begins a problem that has boot_choice.bar */

#define BOOT_PIN_DIGITS      16 /* hexadecimal digits of a digest that URLs carry */
#define BOOT_FILE_MAX        512
#define BOOT_REFERENCE_BYTES (MODEL_NAME_MAX + 80) /* "NAME@DIGITS" */

static inline bool boot_is_set(const char *text)
{
	return text != NULL && text[0] != '\0';
}

enum boot_builtin { BOOT_BUILTIN_NOT, BOOT_BUILTIN_LOCAL, BOOT_BUILTIN_MENU, BOOT_BUILTIN_WAIT };

/* What chose the profile, as far as a decision depends on it. */
enum boot_origin { BOOT_ORIGIN_OTHER, BOOT_ORIGIN_HOST, BOOT_ORIGIN_GROUP, BOOT_ORIGIN_MENU };

struct boot_choice {
	const Pxe__Settings *settings; /* may be NULL: no state yet */
	const Pxe__Host *host;         /* NULL: unknown machine */
	enum model_host_by host_by;
	const Pxe__Subnet *subnet; /* NULL: the link is not configured */
	const char *profile_name;  /* NULL: none chosen */
	char profile_from[96];     /* "once", "host n02", "group dell", "subnet lab", "cluster" */
	enum boot_origin origin;
	const Pxe__Profile *profile; /* NULL: none chosen, or not defined, or built in */
	enum boot_builtin builtin;   /* of a name that is built in, but for "none" */
	bool local;                  /* the built-in "local", or a profile that says so */
	/* Of the profile, or the version that the one-shot boot began with; may be "". */
	const char *image;
	const Pxe__Once *once;     /* the host's, whatever its state; NULL: none */
	bool is_once;              /* the profile is that of the one-shot boot */
	bool wants_claim;          /* the one-shot boot must be claimed before anything is given */
	bool erases;               /* erases_for_certain() of the profile */
	bool is_locked;            /* by the host or a group */
	bool is_held;              /* only a one-time boot would get an erasing profile */
	bool needs_arming;         /* the reason is the profile, and not Settings.hold_installers */
	bool bars_erasure;         /* the machine gets no erasing profile now */
	char bar[MODEL_BAR_BYTES]; /* "" or how its identifiers bar erasure */
	struct diag problem;       /* empty, or why nothing can be booted and what to do */
	bool expects_disk;         /* with a problem: the machine is meant to boot from its disk */
	Pxe__BootCause cause; /* the timeline's cause of `problem`; 0: it has none of its own */
};

void boot_choose(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *ret_choice);

/* If the chosen profile has a menu, continue with the profile of the item that the client names, or
 * of the first item if there is nothing to choose. Does nothing if the choice has a problem. */
void boot_choose_of_menu(const struct boot_source *source, const struct boot_client *client,
	struct boot_choice *choice);

/* The levels that decide for a client: client->levels, or what the source says, in `room`. */
const struct model_levels *boot_levels(const struct boot_source *source,
	const struct boot_client *client, struct model_levels *room);

/* NULL: the source knows none. */
const Pxe__Host *boot_levels_host_of_mac(
	const struct boot_source *source, const struct boot_client *client);
const Pxe__Subnet *boot_levels_subnet_of(
	const struct boot_source *source, const struct boot_client *client);

/* An option as DHCP sends it, from the strongest scope that sets it; NULL: none. If a field of the subnet
 * has the same meaning (`subnet_says`), the cluster's option does not count. */
const Pxe__Option *boot_levels_option(
	const struct model_levels *levels, bool is6, uint32_t code, bool subnet_says);

/* "NAME", "NAME@PIN", "NAME@prev": the image of a profile, with the version that its name points to
 * now. */
struct boot_image {
	char name[MODEL_NAME_MAX + 1];
	char reference[BOOT_REFERENCE_BYTES]; /* as URLs name it: NAME@DIGITS */
	const Pxe__ImageVersion *version;     /* NULL: the source does not tell */
	struct boot_lists lists;
	bool pinned; /* by the configuration */
};

/* False, with a line in ret_problem, if the image is not there or no version of it is published. */
bool boot_image_find(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, struct diag *ret_problem);
/* What URLs call it, "NAME@DIGITS"; "": it is not there. Reads no version: their lists are long. */
void boot_image_refer(
	const struct boot_source *source, const char *text, char *ret_reference, size_t bytes);
/* As boot_image_find(), but it also looks up a version that is named by digits, which is slower. */
bool boot_image_open(const struct boot_source *source, const char *text,
	struct boot_image *ret_image, struct diag *ret_problem);
/* Has it that file, or exactly one whose path differs only in case? 1, with its size; 0; or
 * negative: not known. */
int boot_image_file(const struct boot_image *image, const char *path, uint64_t *ret_bytes);
/* The same without the size. */
int boot_image_look(const struct boot_image *image, const char *path);
/* Or may have: what is not known is taken to be there. */
bool boot_image_has(const struct boot_image *image, const char *path);

/* The first program for an architecture. */
struct boot_loader {
	char path[BOOT_FILE_MAX]; /* IMAGE/PATH, unless it is remote */
	bool remote;              /* a URL, or a name on the profile's next server */
	char from[96];            /* "profile debian12", "cluster", "built in" */
	bool is_built_in;
	bool own;   /* the profile's own */
	bool chain; /* it starts the profile's kernel by itself, without iPXE */
};
/* False, with a line in ret_problem, if there is none or its image lacks it. */
bool boot_loader_find(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct boot_loader *ret_loader, struct diag *ret_problem);
/* False, with a line in ret_problem, if the profile's chain or ISO excludes the architecture. */
bool boot_choice_fits_arch(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct diag *ret_problem);
/* Returns true if a problem with this code lies in the profile, so that adding a boot loader would not help. */
bool boot_is_unfit(const char *code);
/* As boot_loader_find(), for one file of the chosen profile's own loaders. */
bool boot_loader_of_file(const struct boot_source *source, const struct boot_choice *choice,
	const char *file, struct boot_loader *ret_loader, struct diag *ret_problem);
/* The profile's own file for the architecture, else its file for any client; NULL: it has neither.
 * The profile may be NULL. */
const char *boot_profile_loader(const Pxe__Profile *profile, uint16_t arch);
/* "uefi-x64" for UEFI HTTP Boot too; "7" style text for a number without a name (in buffer). */
const char *boot_arch_name(uint16_t arch, char buffer[32]);
/* The file that is started as the profile's kernel. A kernel without an initrd may be a program
 * that no other firmware can start, such as memtest: for UEFI it is then the profile's own program,
 * if it has one that is not there to start the kernel. */
const char *boot_choice_kernel(const struct boot_choice *choice, uint16_t arch);
/* Is this program iPXE, by its name? Without a built-in script, it would load itself for ever. */
bool boot_is_ipxe_file(const char *path);

/* Is the choice a one-time boot with secrets? */
static inline bool boot_choice_has_secrets(const struct boot_choice *choice)
{
	return choice->is_once && choice->once->secrets;
}

/* Does the profile have a menu from which somebody has to choose? It may be NULL. */
bool boot_profile_has_menu(const Pxe__Profile *profile);

/* Does the profile boot its ISO as it is? It may be NULL. */
bool boot_profile_boots_iso(const Pxe__Profile *profile);
/* Does it start the shim of its own image, whose GRUB then needs a generated configuration? It may
 * be NULL. */
static inline bool boot_profile_has_own_shim(const Pxe__Profile *profile)
{
	return profile != NULL && profile->chain == PXE__CHAIN__CHAIN_SHIM &&
	       (profile->n_loaders > 0 || boot_is_set(profile->shim)) &&
	       (profile->kernel[0] != '\0' || profile->grub_script[0] != '\0');
}

/* Does the profile have something that an iPXE script can start? */
bool boot_profile_has_script(const Pxe__Profile *profile);

/* Is it iPXE that a machine of the architecture runs for this: built-in scripts, and a profile with
 * a script or kernel whose chain has no other program for the architecture? */
bool boot_choice_has_script(const struct boot_choice *choice, uint16_t arch);
/* Is this a one-time boot of a profile that has a file for iPXE? The cluster's own iPXE and script then
 * start that file, because a site's iPXE may never request the script that records the boot [P10]. */
bool boot_choice_wraps_ipxe_file(const struct boot_choice *choice);

#define BOOT_WIMBOOT_FIRMWARE "chain wimboot starts Windows only on x64 UEFI machines"

/* Does wimboot start the profile's kernel? The profile may be NULL. */
static inline bool boot_wimboot_is_used(const Pxe__Profile *profile)
{
	return profile != NULL && profile->chain == PXE__CHAIN__CHAIN_WIMBOOT &&
	       boot_is_set(profile->kernel) && profile->menu == NULL && !profile->local;
}

#endif
