/* store/migrate/migrate_records.h: converts the old records that format 8 may still hold. Pure. */
#ifndef STORE_MIGRATE_MIGRATE_RECORDS_H
#define STORE_MIGRATE_MIGRATE_RECORDS_H

#include "store/model/state/internal.h"

/* Takes a state from STATE_LEVEL_MIN to STATE_LEVEL_CURRENT_RECORDS. The caller writes the Clock record. */
void migrate_records(const struct apply *raise);

#endif
