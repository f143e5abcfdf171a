/* proto/diag/codes/site.h: site files and imports. */
#ifndef PROTO_DIAG_CODES_SITE_H
#define PROTO_DIAG_CODES_SITE_H

#include "proto/diag/diag.h"

DIAG_CODE(file_invalid, "A site file, table or imported file has an error.", "", "");
DIAG_CODE(file_encoding, "The table is not UTF-8.", "", "");
DIAG_CODE(empty_file, "The file has no object, so nothing is pruned.",
	". If it is meant to be empty, add --allow-empty", "");
DIAG_CODE(not_pruned, "Objects that the file omits stay, because it has not created them.",
	". To remove one, use a command such as pxectl host remove", "");
DIAG_CODE(include_unmatched, "No file matches an include pattern.", "", "");
DIAG_CODE(row_doubtful, "A row of the table may not be read as intended.", "", "");
DIAG_CODE(column_ignored, "A column of the table is left out.", "", "");
DIAG_CODE(column_as_setting, "A column is read as a setting.", "", "");
DIAG_HARM(arms_erasure, "The file arms hosts with an erasing profile.", "", "");
DIAG_CODE(steps, "The changes are applied in several steps.", "", "");
DIAG_CODE(not_validated, "The cluster has not validated the changes.", "", "");
DIAG_CODE(applied_partly, "Only some of the changes were applied.",
	". To list those that remain: pxectl diff. It is safe to run it again: a change is "
	"never applied twice",
	"");
DIAG_VARIANT(applied_partly, unknown, ". To list those that remain: pxectl diff");
DIAG_CODE(import_incomplete,
	"A part of the old server's configuration or files was not imported as it was.", "", "");
DIAG_CODE(import_old_reference,
	"An imported file or setting refers to the old server, or to a file that only it has.", "",
	"");

#endif
