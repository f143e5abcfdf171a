/* proto/diag/codes/system.h: systems and recipes. */
#ifndef PROTO_DIAG_CODES_SYSTEM_H
#define PROTO_DIAG_CODES_SYSTEM_H

#include "proto/diag/diag.h"

DIAG_CODE(system_unknown, "No system has the name.", ". For all names: pxectl system list", "");
DIAG_VARIANT(system_unknown, recipe,
	"\n  Their releases and variables: pxectl profile add-os --list\n  Omit the system to "
	"detect it from the image, or use pxectl profile add");
DIAG_CODE(system_no_download, "The system has no download of this kind.", "", "");
DIAG_CODE(system_unrecognised, "No recipe recognises the image.",
	"\n  See its files: pxectl image show %s\n  See the recipes: pxectl profile add-os --list",
	"");
DIAG_VARIANT(system_unrecognised, iso,
	". To boot it as it is: pxectl profile add %s --image %s --iso '%s'");
DIAG_CODE(system_differs, "The image contains another system or release.",
	"\n  To use it as that system: pxectl profile add-os %s NAME --image %s", "");
DIAG_VARIANT(system_differs, release,
	"\n  Push release %s, or use the image as it is: pxectl profile add-os NAME --image %s");
DIAG_CODE(system_unsupported, "The system was recognised, but cannot be booted from the network.",
	"", "");
DIAG_CODE(recipes_missing, "No recipes are installed.", ". Reinstall pxectl, or use --recipe DIR",
	"");
DIAG_CODE(recipe_invalid, "A recipe or the catalogue is invalid.", "", "");
DIAG_CODE(recipe_ambiguous, "Two recipes match equally well.",
	". Name one of them: pxectl profile add-os %s NAME --image %s", "");
DIAG_CODE(recipe_needs_iso, "The installer needs the ISO itself.",
	". Push the ISO: pxectl image push %.*s FILE.iso --keep-iso", "");
DIAG_VARIANT(recipe_needs_iso, url,
	". Push the ISO (pxectl image push %.*s FILE.iso) and repeat this command with "
	"--replace, or name its URL: pxectl profile set %s --var iso_url=URL");
DIAG_CODE(recipe_note, "The recipe has a note.", " %s", "");
DIAG_CODE(recipe_needs_gateway, "The system downloads its packages, but machines get no gateway.",
	"", "");
DIAG_CODE(recipe_values, "Profiles contain values from an earlier version of the medium.",
	": pxectl profile add-os NAME --replace", "");
DIAG_CODE(recipe_by_nfs, "The system can be copied by NFS, which needs less memory.",
	". If it cannot, add --replace --by http, which needs more memory", "");
DIAG_VARIANT(recipe_by_nfs, possible, ": add --by nfs");
DIAG_CODE(recipe_erases, "The new profile installs unattended.",
	". For an interactive installer, use --ask", "");
DIAG_HARM(answers_replaced, "The recipe replaces an answer file that differs.",
	". If the profile has your own answer file, pass that with --answers FILE", "");
DIAG_CODE(answers_kept, "The profile keeps your own answer file.",
	". To use the recipe's, which erases a whole disk, add --answers %s", "");
DIAG_CODE(answers_outdated, "An answer file comes from an earlier pxectl.", "", "");

#endif
