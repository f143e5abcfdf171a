/* store/model/lookup/lookup_serial.h: which serials of one-time boots arm a boot [P10]. Pure.
 *
 * A serial arms a boot if it is above the one that the host's record holds. After a restore or a
 * recovery, that record may be out of date or missing. A higher serial is then in doubt: it is
 * recorded without arming (Once.serial_only), unless the request says that it has not run
 * (BootOnce.serial_is_new). Such a request also arms a serial that was only recorded.
 *
 * The doubt ends for a host when its serial has been stated once (KnownHost.has_serial), until it is
 * given another machine. It ends for all hosts when an operator says so (SerialsKnown.all).
 * KnownHost.file lets pxectl recognize a site file that has been applied since, and vouch for the
 * serials that are added to it.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_SERIAL_H
#define STORE_MODEL_LOOKUP_LOOKUP_SERIAL_H

#include "store/model/model.h"

enum model_arming {
	MODEL_ARMING_NOTHING, /* the serial has had its boot */
	MODEL_ARMING_RECORDS,
	MODEL_ARMING_ARMS,
};

/* What the command does in this state, unless it is refused. */
enum model_arming model_arming_of(const struct model *model, const Pxe__BootOnce *once);

/* Clock.serials_lost_ms. */
uint64_t model_serials_lost_ms(const struct model *model);
/* Visits the records in the order of their keys. Returns NULL after the last one. */
const Pxe__KnownHost *model_known_host_at(const struct model *model, size_t index);

#endif
