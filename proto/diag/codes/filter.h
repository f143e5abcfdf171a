/* proto/diag/codes/filter.h: filters. */
#ifndef PROTO_DIAG_CODES_FILTER_H
#define PROTO_DIAG_CODES_FILTER_H

#include "proto/diag/diag.h"

DIAG_CODE(filter_invalid, "A term of the filter is malformed.", "", "");
DIAG_CODE(filter_unknown, "The filter names an object or a value that the site does not have.", "",
	"");
DIAG_CODE(left_out_uninspected,
	"The command leaves out hosts whose inventory no operator has requested.",
	"\n  To include them, inspect them with pxectl boot once, or select them by name alone",
	"Inspect them first.");
DIAG_VARIANT(left_out, narrowed,
	"\n  To include them, pass on the names that pxectl -o name host list shows for the same words");

#endif
