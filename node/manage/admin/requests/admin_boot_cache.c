/* The report of boot_check() for the status: cached, and made piece by piece. */
#include "node/manage/admin/server/admin_impl.h"

/* Not every change that matters raises the revision: a one-time boot does not, for example. */
#define CACHE_MS 5000u

static uint64_t now_boot_ms(void)
{
	const struct replica_env *env = replica_env_system();

	return env->now_boot_ms(env->ctx);
}

static void check_piece(struct admin *admin)
{
	struct admin_boot_cache *cache = &admin->boot_cache;
	const bool is_continued = cache->next.next_use != 0;

	boot_check(admin_model(admin), admin->config.lists, &cache->next);
	if (cache->next.next_use != 0)
		return;
	cache->is_checking = false;
	cache->is_large = is_continued;
	cache->report = cache->next;
	cache->revision = cache->next_revision;
	cache->expires_ms = now_boot_ms() + CACHE_MS;
}

const struct boot_report *admin_boot_cache_report(struct admin *admin)
{
	struct admin_boot_cache *cache = &admin->boot_cache;
	const uint64_t revision = model_revision(admin_model(admin));

	if (!cache->is_checking &&
		(cache->revision != revision || now_boot_ms() >= cache->expires_ms)) {
		cache->next = (struct boot_report){.fault_count = 0};
		cache->next_revision = revision;
		cache->is_checking = true;
		if (!cache->is_large)
			check_piece(admin);
	}
	return &cache->report;
}

bool admin_boot_cache_covers(const struct admin *admin, uint64_t revision)
{
	const uint64_t checked = admin->boot_cache.revision,
		       now = model_revision(admin_model(admin));

	/* A state that has replaced this node's may have a lower revision. */
	return checked == now || (checked >= revision && checked < now);
}

bool admin_boot_cache_continue(struct admin *admin)
{
	if (!admin->boot_cache.is_checking)
		return false;
	check_piece(admin);
	return true;
}
