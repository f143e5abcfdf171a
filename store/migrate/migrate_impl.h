/* store/migrate/migrate_impl.h: what the files of the conversion share. */
#ifndef STORE_MIGRATE_MIGRATE_IMPL_H
#define STORE_MIGRATE_MIGRATE_IMPL_H

#include "store/migrate/migrate.h"
#include "store/model/update/mutate.h"

/* Sets Settings.hold_installers if leaving `format` can give a machine a usual profile that erases. */
void migrate_hold_installers(struct apply *a, uint32_t format);

#endif
