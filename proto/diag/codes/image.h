/* proto/diag/codes/image.h: images. */
#ifndef PROTO_DIAG_CODES_IMAGE_H
#define PROTO_DIAG_CODES_IMAGE_H

#include "proto/diag/diag.h"

DIAG_CODE(image_missing, "The image does not exist, or has no such version.",
	"; push it: pxectl image push %.*s %s",
	"Add the image under Images, or choose another one in the profile.");
DIAG_VARIANT(image_missing, agent, ": %s");
DIAG_VARIANT(
	image_missing, installer, "\n  Push the installer first, or name its image with --image%s");
DIAG_VARIANT(image_missing, push, ": pxectl image %s %s%s");
DIAG_CODE(image_exists, "An image of another origin has the name.",
	". To use it as it is, write %s %s in place of the name. To replace it: pxectl image add %s %s%s",
	"");
DIAG_CODE(image_kept, "An existing image is used as it is.",
	". To update it: pxectl image add %s %s%s", "");
DIAG_VARIANT(image_kept, signed,
	"; to replace it with the package's unsigned files: pxectl image add-loaders %s");
DIAG_CODE(image_lost, "No node has the files of the image.",
	"; push it again: pxectl image push %s DIRECTORY",
	"Under Images, choose Upload an image, and upload it again with the same name.");
DIAG_VARIANT(image_lost, boot, ": add it again with pxectl image push or pxectl image add-loaders");
DIAG_VARIANT(image_lost, many, "; push them again. To see which: pxectl image list");
DIAG_CODE(image_not_copied, "The image is not on all nodes yet.", "", "");
DIAG_CODE(image_copy_failed, "A node cannot copy images.", "", "");
DIAG_CODE(image_no_space, "A node has no space for the image.",
	", or remove old versions: pxectl image gc", "");
DIAG_VARIANT(image_no_space, inodes, ", or old versions: pxectl image gc");
DIAG_VARIANT(image_no_space, push, " (pxectl image gc)%s%s");
DIAG_CODE(image_too_many_files, "The image has too many files.",
	"; select fewer with --only, or pack them into an archive", "");
DIAG_CODE(image_suspect, "A file does not look like what it is pushed as.", "", "");
DIAG_CODE(image_not_disk, "The image is not a disk image.",
	": push one with pxectl image push NAME FILE --disk",
	"Open the profile, and choose a disk image.");
DIAG_VARIANT(image_not_disk, iso, ": push it without --disk, then run pxectl profile add-os");
DIAG_HARM(files_unusable,
	"A scope names an image that is missing, or that was not pushed with --files.",
	". Run pxectl image push %s DIR --files", "Push the image as files first.");
DIAG_CODE(files_undeliverable, "A diskless machine cannot get its files.",
	"; see: pxectl boot explain %s", "");
DIAG_VARIANT(files_undeliverable, root,
	". Its tree needs systemd, and curl or perl; push it again: pxectl image push %s DIR --root");
DIAG_CODE(image_is_root, "A push would replace a root file system with other files.",
	". Update it with pxectl image push %s DIR, or give the files another name",
	"Give the files another name.");
DIAG_CODE(image_reference_invalid, "A reference to an image or to its file is malformed.", "", "");
DIAG_CODE(image_link_outside, "A link leads out of the directory that is pushed.",
	", or exclude it with --only", "");
DIAG_CODE(image_file_skipped, "A file was left out of the image.", "", "");
DIAG_CODE(sole_copy, "Only one node has the image.", "", "");
DIAG_VARIANT(sole_copy, push,
	". Keep that node running, and keep the pushed files, until another node has a copy");
DIAG_CODE(image_unavailable, "No running node has the current version of the image.",
	". Start %s, or push the image again: pxectl image push %s DIRECTORY",
	"Start a node that has the image, or upload it again with the same name.");
DIAG_CODE(version_missing, "The version of the image does not exist.",
	": push it again, or choose a version from pxectl image show %s", "");
DIAG_CODE(version_is_current, "The current version of an image cannot be removed.",
	": push another version first", "");
DIAG_CODE(verify_incomplete, "Some results of a verification could not be sent.",
	"; verify one image at a time", "");
DIAG_CODE(file_missing, "The image lacks a file that a profile names.",
	"; %s%s%s: pxectl image show %s", "Open the profile, and choose one of the image's files.");
DIAG_VARIANT(
	file_missing, previous, ". To return to the previous version: pxectl image tag %s@prev");
DIAG_VARIANT(file_missing, push,
	": push the image with that file, or correct the path with pxectl profile set");
DIAG_CODE(archive_damaged, "The archive is incomplete.", ", or push it as one file with --as-file",
	"");
DIAG_CODE(archive_unsupported, "The archive cannot be unpacked.",
	", or store it unchanged with --as-file", "");
DIAG_CODE(archive_not_unpacked, "An archive is stored as one file.",
	". To unpack it, rename it or run: pxectl image add NAME file:///PATH", "");
DIAG_CODE(iso_name_taken, "The image already has a file with the name of the kept ISO.",
	". Leave that file out with --only, or push the ISO as a second image with --as-file", "");
DIAG_CODE(loader_not_packaged, "Debian has no package of the boot loader.",
	"; download it, then run: pxectl image add-loaders %s --from FILE", "");
DIAG_HARM(loader_removed, "The change removes a boot loader that machines may need.",
	". pxectl image add-loaders %s creates that image again", "");
DIAG_HARM(drivers_removed, "The new Windows PE image lacks the drivers of the old one.", "", "");
DIAG_CODE(root_shim, "A root image needs a shim for Secure Boot.",
	". For Secure Boot, add to the profile: --shim %s", "");
DIAG_VARIANT(root_shim, missing, ". For Secure Boot, install %s in it, and push again");
DIAG_CODE(root_no_device_trees, "A root image has no device trees.",
	". If a board needs another, copy it into the tree's boot/dtb/, and push again", "");
DIAG_CODE(root_no_pi_firmware, "A root image lacks Raspberry Pi firmware.",
	": copy the Pi's boot partition into the tree's boot/firmware/, and push it again with --root",
	"");
DIAG_VARIANT(root_no_pi_firmware, push,
	". For a Pi, copy its boot partition into the tree's boot/firmware/, and push again");
DIAG_CODE(root_outdated, "A root image was prepared by an earlier pxectl.", "", "");

#endif
