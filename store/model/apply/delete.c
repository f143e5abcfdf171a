/* store/model/apply/delete.c: what prevents a removal, and what is removed with an object. Pure. */
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/object.h"
#include "proto/rule/profile/menu.h"
#include "store/model/host/host_machines.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/update/put.h"
#include <string.h>

/* ---- subnets ---- */

static const Pxe__Pool *delete_pool_of(const struct model *model, const char *subnet)
{
	const Pxe__Pool *pool;
	for (size_t i = 0; (pool = internal_at(model, RECORD_POOL, i)) != NULL; i++)
		if (strcmp(pool->subnet, subnet) == 0)
			return pool;
	return NULL;
}

static size_t delete_count_leases(const struct apply *a, const char *subnet)
{
	const struct lease_table *leases = &a->model->leases;
	const struct tally_entry *all = tally_find(&leases->subnets, subnet, strlen(subnet));
	const struct lease_record *ended;
	size_t count = all != NULL ? all->count : 0, cursor = 0;
	while (count > 0 && (ended = lease_table_next_free(leases, a->now_ms, &cursor)) != NULL)
		count -= strcmp(lease_record_subnet(ended), subnet) == 0;
	return count;
}

static const Pxe__Host *delete_host_in(const struct model *model, const Pxe__Subnet *subnet)
{
	ipaddr first, last;
	internal_subnet_range(subnet, &first, &last);
	if (!internal_has_reservation(model, subnet, first, last))
		return NULL;
	const Pxe__Host *host;
	for (size_t i = 0; (host = internal_at(model, RECORD_HOST, i)) != NULL; i++) {
		ipaddr ip = internal_host_ip_in(host, first, last);
		if (ip != 0 && !internal_is_elsewhere(model, ip, subnet))
			return host;
	}
	return NULL;
}

Pxe__Verdict delete_check_subnet(struct apply *a, const Pxe__Subnet *subnet)
{
	const Pxe__Pool *pool = delete_pool_of(a->model, subnet->name);
	size_t leases = delete_count_leases(a, subnet->name);
	if (leases > 0)
		return check_cause(a, REFUSAL(IN_USE), KIND(NONE), "",
			internal_refuse_as(a, CONFLICT, CODE(subnet_has_leases),
				"subnet %s has %zu leases", subnet->name, leases));
	if (pool != NULL)
		return check_cause(a, REFUSAL(IN_USE), KIND(POOL), pool->name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use__pool),
				"subnet %s has the pool %s", subnet->name, pool->name));
	const Pxe__Host *host = delete_host_in(a->model, subnet);
	if (host != NULL)
		return check_cause(a, REFUSAL(IN_USE), KIND(HOST), host->name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use__host),
				"host %s has a reserved address in subnet %s", host->name,
				subnet->name));
	return put_subnet_keeps_service(a, subnet, NULL);
}

/* Its pools go with it; its leases stay until they ran out, so that nobody else gets their
 * addresses [P1]. */
Pxe__Verdict delete_subnet(struct apply *a, const Pxe__Delete *remove)
{
	const Pxe__Subnet *subnet = model_subnet(a->model, remove->name);
	const Pxe__Pool *pool;
	if (put_subnet_keeps_service(a, subnet, NULL) != OK ||
		(!remove->even_if_used && delete_check_subnet(a, subnet) != OK))
		return CONFLICT;
	while ((pool = delete_pool_of(a->model, remove->name)) != NULL)
		mutate_remove_same(a, RECORD_POOL, &pool->base);
	return OK;
}

/* ---- profiles and images ---- */

/* Does an item of this profile's menu boot that one? Its own does not count. */
static bool delete_menu_names(const Pxe__Profile *of, const char *profile)
{
	return strcmp(of->name, profile) != 0 && menu_has_profile(of->menu, profile);
}

static struct put_user delete_scope_user(const struct model *model, const char *profile)
{
	const struct put_user user = put_profile_named_scope(model, profile);
	const Pxe__Profile *other;
	for (size_t i = 0;
		user.phrase == NULL && (other = internal_at(model, RECORD_PROFILE, i)) != NULL; i++)
		if (delete_menu_names(other, profile))
			return (struct put_user){"the menu of profile", KIND(PROFILE), other->name};
	return user;
}

static struct put_user delete_cluster_user(const struct model *model, const char *profile)
{
	const Pxe__Settings *settings = model_settings(model);
	if (settings != NULL && strcmp(settings->menu_default, profile) == 0)
		return (struct put_user){"the cluster's", KIND(SETTINGS), "menu-default"};
	return put_profile_scope(model, profile);
}

struct put_user put_profile_user(const struct model *model, const char *profile)
{
	const struct put_user user = delete_scope_user(model, profile);
	return user.phrase != NULL ? user : delete_cluster_user(model, profile);
}

/* As put_profile_user(), but one-time boots count. The order decides a stored text. */
static struct put_user delete_profile_user(const struct model *model, const char *profile)
{
	const struct put_user user = delete_scope_user(model, profile);
	const char *host;
	if (user.phrase == NULL && apply_boot_uses(model, profile, &host))
		return (struct put_user){"the next boot of host", KIND(ONCE), host};
	return user.phrase != NULL ? user : delete_cluster_user(model, profile);
}

Pxe__Verdict delete_profile(struct apply *a, const Pxe__Delete *remove)
{
	if (remove->even_if_used)
		return OK;
	const struct put_user user = delete_profile_user(a->model, remove->name);
	if (user.phrase != NULL)
		return check_cause(a, REFUSAL(IN_USE), user.kind, user.name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use),
				"profile %s is used by %s %s", remove->name, user.phrase,
				user.name));
	return OK;
}

/* ---- groups ---- */

static struct put_user delete_group_user(const struct model *model, const char *group)
{
	const Pxe__Pool *pool;
	for (size_t i = 0; (pool = internal_at(model, RECORD_POOL, i)) != NULL; i++)
		if (ARRAY_HAS_TEXT(pool->only, pool->n_only, group) ||
			ARRAY_HAS_TEXT(pool->except, pool->n_except, group))
			return (struct put_user){"pool", KIND(POOL), pool->name};
	const bool has_host = tally_has(&model->census.host_groups, group);
	const Pxe__Host *host;
	for (size_t i = 0; has_host && (host = internal_at(model, RECORD_HOST, i)) != NULL; i++)
		if (ARRAY_HAS_TEXT(host->groups, host->n_groups, group))
			return (struct put_user){"host", KIND(HOST), host->name};
	return (struct put_user){0};
}

/* A name that remains somewhere is nobody's group: such a pool admits nobody by it. */
Pxe__Verdict delete_group(struct apply *a, const Pxe__Delete *remove)
{
	if (remove->even_if_used)
		return OK;
	const struct put_user user = delete_group_user(a->model, remove->name);
	if (user.phrase != NULL)
		return check_cause(a, REFUSAL(IN_USE), user.kind, user.name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use),
				"group %s is used by %s %s", remove->name, user.phrase, user.name));
	return OK;
}

static bool delete_refers_to(const char *reference, const char *image)
{
	size_t bytes = strlen(image);
	return strncmp(reference, image, bytes) == 0 &&
	       (reference[bytes] == '\0' || reference[bytes] == '@');
}

static const Pxe__Profile *delete_image_user(const struct model *model, const char *image)
{
	const Pxe__Profile *profile;
	for (size_t i = 0; (profile = internal_at(model, RECORD_PROFILE, i)) != NULL; i++)
		if (delete_refers_to(profile->image, image) ||
			delete_refers_to(profile->disk_image, image))
			return profile;
	return NULL;
}

static const Pxe__ImageVersion *delete_any_version(const struct model *model, const char *image)
{
	uint8_t key[RECORD_KEY_MAX], first[32] = {0};
	size_t key_bytes = record_key_version(image, first, key);
	const struct shelf *versions = &model->shelf[RECORD_IMAGE_VERSION];
	size_t at = shelf_lower_bound(versions, key, key_bytes);
	if (at == versions->count)
		return NULL;
	const Pxe__ImageVersion *version =
		(const Pxe__ImageVersion *)versions->records[at]->message;
	return strcmp(version->image, image) == 0 ? version : NULL;
}

static struct put_user delete_files_user(const struct model *model, const char *image)
{
	const Pxe__Settings *settings = model_settings(model);
	const Pxe__Subnet *subnet;
	const Pxe__Group *group;
	const Pxe__Host *host;

	if (settings != NULL && ARRAY_HAS_TEXT(settings->files, settings->n_files, image))
		return (struct put_user){"cluster", KIND(SETTINGS), settings->cluster};
	for (size_t i = 0; (subnet = internal_at(model, RECORD_SUBNET, i)) != NULL; i++)
		if (ARRAY_HAS_TEXT(subnet->files, subnet->n_files, image))
			return (struct put_user){"subnet", KIND(SUBNET), subnet->name};
	for (size_t i = 0; (group = internal_at(model, RECORD_GROUP, i)) != NULL; i++)
		if (ARRAY_HAS_TEXT(group->files, group->n_files, image))
			return (struct put_user){"group", KIND(GROUP), group->name};
	for (size_t i = 0; (host = internal_at(model, RECORD_HOST, i)) != NULL; i++)
		if (ARRAY_HAS_TEXT(host->files, host->n_files, image))
			return (struct put_user){"host", KIND(HOST), host->name};
	return (struct put_user){0};
}

Pxe__Verdict delete_image(struct apply *a, const Pxe__Delete *remove)
{
	const struct put_user scope = delete_files_user(a->model, remove->name);
	if (scope.phrase != NULL && !remove->even_if_used)
		return check_cause(a, REFUSAL(IN_USE), scope.kind, scope.name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use),
				"image %s has the files of %s %s", remove->name, scope.phrase,
				scope.name));
	const Pxe__Profile *user = delete_image_user(a->model, remove->name);
	if (user != NULL && !remove->even_if_used)
		return check_cause(a, REFUSAL(IN_USE), KIND(PROFILE), user->name,
			internal_refuse_as(a, CONFLICT, CODE(object_in_use__profile),
				"image %s is used by profile %s", remove->name, user->name));
	const Pxe__Rollout *rollout;
	for (size_t i = 0;
		!remove->even_if_used && (rollout = model_rollout_at(a->model, i)) != NULL; i++)
		if ((rollout->state == ROLLOUT_STATE(RUNNING) || rollout->active > 0) &&
			(delete_refers_to(rollout->image, remove->name) ||
				delete_refers_to(rollout->disk_image, remove->name)))
			return check_cause(a, REFUSAL(IN_USE), KIND(NONE), "",
				internal_refuse_as(a, CONFLICT, CODE(object_in_use__rollout),
					"image %s is used by a rollout", remove->name));
	const Pxe__ImageVersion *version;
	while ((version = delete_any_version(a->model, remove->name)) != NULL)
		mutate_remove_same(a, RECORD_IMAGE_VERSION, &version->base);
	return OK;
}

/* The only version of the image whose digest begins with `digits` (hexadecimal); NULL: none, or
 * several. */
static const Pxe__ImageVersion *delete_find_version(
	const struct model *model, const char *image, const char *digits)
{
	const Pxe__ImageVersion *found = NULL;
	const struct shelf *versions = &model->shelf[RECORD_IMAGE_VERSION];
	for (size_t i = 0; i < versions->count; i++) {
		char hex[65];
		const Pxe__ImageVersion *version =
			(const Pxe__ImageVersion *)versions->records[i]->message;
		text_hex_format(version->digest.data, 32, hex, sizeof(hex));
		if (strcmp(version->image, image) != 0 || strncmp(hex, digits, strlen(digits)) != 0)
			continue;
		if (found != NULL)
			return NULL;
		found = version;
	}
	return found;
}

/* "IMAGE@DIGEST", at least 12 digits. What machines get now stays. */
static Pxe__Verdict delete_image_version(struct apply *a, const Pxe__Delete *remove)
{
	char image_name[MODEL_NAME_MAX + 1] = "";
	const char *at = strchr(remove->name, '@');
	size_t bytes = at == NULL ? 0 : (size_t)(at - remove->name);
	if (bytes == 0 || bytes > MODEL_NAME_MAX || strlen(at + 1) < 12)
		return internal_refuse(a, INVALID,
			"specify a version as IMAGE@DIGEST, with at least 12 hexadecimal digits");
	memcpy(image_name, remove->name, bytes);
	const Pxe__Image *image = model_image(a->model, image_name);
	const Pxe__ImageVersion *version = delete_find_version(a->model, image_name, at + 1);
	if (image == NULL || version == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE(object_not_found__version),
			"the digest matches no version, or more than one");
	if (internal_same_bytes(version->digest, image->current_digest))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("image", image_name, CODE(version_is_current)),
			"this is the current version of image %s", image_name);
	const char *user_name;
	const char *user = internal_image_user(a->model, image, version->digest, &user_name);
	if (user != NULL)
		return internal_refuse_as(a, CONFLICT,
			ABOUT("image", image_name, CODE(object_in_use__version)),
			"this version of image %s is used by %s %s", image_name, user, user_name);
	Pxe__Image *copy = msg_copy(&image->base);
	if (internal_same_bytes(version->digest, copy->previous_digest))
		edit_set_bytes(&copy->previous_digest, NULL, 0);
	if (internal_same_bytes(version->digest, copy->staged_digest))
		edit_set_bytes(&copy->staged_digest, NULL, 0);
	if (internal_same_bytes(version->digest, copy->fallback_digest)) {
		edit_set_bytes(&copy->fallback_digest, NULL, 0);
		copy->serves_fallback = false;
	}
	mutate_put(a, RECORD_IMAGE, &copy->base);
	mutate_remove_same(a, RECORD_IMAGE_VERSION, &version->base);
	return OK;
}

/* ---- other kinds ---- */

Pxe__Verdict delete_host(struct apply *a, const Pxe__Delete *remove)
{
	const Pxe__Host *host = model_host(a->model, remove->name);
	struct model_lock lock;

	if (remove->unless_locked &&
		model_find_lock(a->model, host, (ProtobufCBinaryData){0, NULL}, &lock))
		return check_cause(a, REFUSAL(LOCKED), lock.kind, lock.name,
			internal_refuse_as(a, CONFLICT, CODE_ONLY(locked),
				"host %s is not removed, because it has been locked since it was selected",
				host->name));
	apply_hardware_on_host_removed(a, host);
	host_machines_on_remove(a, host);
	put_host_remove(a, host);
	mutate_remove(a, RECORD_ONCE, remove->name, strlen(remove->name));
	return OK;
}

static Pxe__Verdict delete_token(struct apply *a, const char *name)
{
	uint8_t id[8];
	size_t bytes;
	if (text_hex_parse(name, id, sizeof(id), &bytes) != 0 || bytes != sizeof(id) ||
		internal_find(a->model, RECORD_TOKEN, id, sizeof(id)) == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE(object_not_found__token),
			"there is no such token; it may have been used or have expired");
	mutate_remove(a, RECORD_TOKEN, id, sizeof(id));
	return OK;
}

/* It comes back when it is seen again. */
static Pxe__Verdict delete_machine(struct apply *a, const char *name)
{
	uint8_t mac[16];
	size_t bytes;
	if (text_hwaddr_parse(name, mac, &bytes) != 0 || bytes == 0 ||
		model_machine_seen(a->model, mac, bytes) == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE(object_not_found__machine),
			"no machine with this MAC address was seen");
	mutate_remove(a, RECORD_MACHINE, mac, bytes);
	return OK;
}

Pxe__Verdict delete_other(struct apply *a, const Pxe__Delete *remove)
{
	switch ((int)remove->kind) {
	case PXE__OBJECT_KIND__OBJECT_IMAGE_VERSION: return delete_image_version(a, remove);
	case PXE__OBJECT_KIND__OBJECT_TOKEN: return delete_token(a, remove->name);
	case PXE__OBJECT_KIND__OBJECT_MACHINE: return delete_machine(a, remove->name);
	case PXE__OBJECT_KIND__OBJECT_MEMBER:
		return internal_refuse(a, INVALID, "to remove a node, use pxectl node remove");
	case PXE__OBJECT_KIND__OBJECT_LEASE:
		return internal_refuse(a, INVALID, "to end a lease, use pxectl lease release");
	case PXE__OBJECT_KIND__OBJECT_SETTINGS:
		return internal_refuse(a, INVALID, "settings can be changed, not removed");
	case PXE__OBJECT_KIND__OBJECT_ONCE:
		return internal_refuse(
			a, INVALID, "to cancel a one-time boot, use pxectl boot cancel");
	default:
		return internal_refuse(
			a, INVALID, "object kind %d is not known", (int)remove->kind);
	}
}
