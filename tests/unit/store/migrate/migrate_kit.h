/* tests/unit/store/migrate/migrate_kit.h: makes old states out of a current one, and converts them. */
#ifndef TESTS_UNIT_MIGRATE_KIT_H
#define TESTS_UNIT_MIGRATE_KIT_H

#include "store/migrate/migrate.h"
#include "store/model/update/mutate.h"
#include "tests/unit/store/model/rollout/rollout_kit.h"

#define MUST(verdict) kit_expect(kit, verdict, V(OK), "")
#define PHASE(host, phase)                                                                         \
	assert_int_equal(once_phase(model_once(kit->model, host)), ONCE_PHASE(phase))

/* Stores a copy, without any check. */
KIT void store(struct kit *kit, enum record_kind kind, const ProtobufCMessage *message)
{
	mutate_put(
		&(struct apply){.model = kit->model, .sink = &kit->sink}, kind, msg_copy(message));
}

KIT void set_format(struct kit *kit, uint32_t format)
{
	kit->model->level = format == 1 ? 0 : format;
	mutate_put_clock(&(struct apply){.model = kit->model, .sink = &kit->sink});
}

KIT struct migrate_tail convert(struct kit *kit, uint32_t format)
{
	set_format(kit, format);
	return migrate_state(kit->model, state_level_max(), &kit->sink);
}

/* A record of formats 1 to 4, whose first try of "os" began now. */
KIT Pxe__Once old_boot(const struct kit *kit, const char *host, Pxe__OnceState state)
{
	Pxe__Once once = PXE__ONCE__INIT;

	once.host = text(host);
	once.profile = text("os");
	once.state = state;
	once.installation = true;
	once.armed_ms = once.claimed_ms = kit->now_ms;
	once.tries = 1;
	once.tries_max = 3;
	return once;
}

#endif
