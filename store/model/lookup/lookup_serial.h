/* store/model/lookup/lookup_serial.h: which serials of one-time boots arm a boot [P10]. Pure.
 *
 * A serial arms a boot only if it was raised: it is above the one in the host's record, and the same
 * source has stated that one (Once.serial_source). A source is a site file or the API. Any other higher
 * serial is the first that the cluster sees of its source, and may have run before the cluster was
 * created, restored or recovered. It is recorded without arming, unless the request says that it has not
 * run (BootOnce.serial_is_new). Such a request also arms a serial that was only recorded, for a day.
 * A serial whose boot is open cannot be stated with another profile or time limit.
 *
 * Below STATE_LEVEL_SERIAL_SOURCES, a serial is in doubt only after a restore or a recovery, until it
 * has been stated once (KnownHost.has_serial).
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_SERIAL_H
#define STORE_MODEL_LOOKUP_LOOKUP_SERIAL_H

#include "store/model/model.h"

#define MODEL_SOURCE_API "(api)"
#define MODEL_SOURCE_ANY "*" /* of a serial from an earlier feature level */

enum model_arming {
	MODEL_ARMING_NOTHING, /* the serial has had its boot */
	MODEL_ARMING_RECORDS,
	MODEL_ARMING_ARMS,
};

/* What the command does in this state, unless it is refused. */
enum model_arming model_arming_of(const struct model *model, const Pxe__BootOnce *once);

/* Below STATE_LEVEL_SERIAL_SOURCES: may the host have run a serial that the cluster has lost? */
bool model_serial_is_in_doubt(const struct model *model, const char *host);
/* The source that the command states its serial for. */
const char *model_serial_source(const Pxe__BootOnce *once);

/* `once` may be NULL in these five. */
bool model_serial_is_from(const Pxe__Once *once, const char *source);
/* Was its serial recorded without arming? */
bool model_serial_is_recorded(const Pxe__Once *once);
/* Was that at most a day ago, so that BootOnce.serial_is_new can still arm it? */
bool model_serial_is_offered(const Pxe__Once *once, uint64_t now_ms);
/* Has this serial armed it with another profile or time limit, and is it still open? */
bool model_serial_is_edited(
	const Pxe__Once *once, uint32_t serial, const char *profile, uint32_t within_s);
/* Has its serial armed it, and can a stop still affect it? */
bool model_serial_is_armed(const Pxe__Once *once, uint64_t now_ms);

/* Clock.serials_lost_ms. */
uint64_t model_serials_lost_ms(const struct model *model);

#endif
