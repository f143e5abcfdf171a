#include "node/manage/admin/review/admin_review.h"

#include "node/boot/check/boot_check.h"
#include "node/boot/check/boot_files.h"
#include "node/boot/check/boot_review.h"
#include "node/boot/check/boot_survey.h"
#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "node/manage/admin/review/admin_arming.h"
#include "node/manage/admin/review/admin_effect.h"
#include "node/manage/admin/review/admin_foreign.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/review/admin_source.h"
#include "node/manage/admin/server/admin_rollout_warn.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/erasure.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_cards.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "store/model/apply/tentative.h"
#include "store/plan/plan.h"

#include <stdlib.h>
#include <string.h>

#define COMMANDS_MAX (5 * (size_t)RULE_HOSTS_MAX) /* a plan may replace and arm all hosts */

/* A card that a command gives to a host, although another host has it from its inventory. */
struct taken_card {
	char owner[RULE_NAME_MAX + 1];
	uint8_t mac[16];
	size_t mac_bytes;
};

/* One changed object. */
struct entry {
	struct review_change change;
	ProtobufCMessage *before; /* a copy */
	ProtobufCMessage *wanted; /* a copy from the command, if the model has refused it */
	bool is_refused, is_forced, names_subnet;
	unsigned whole; /* of a profile: boot_check_files() before the change */
	struct taken_card *cards;
	size_t card_count;
	char name[RULE_NAME_MAX + 1];
};

struct admin_review {
	const struct admin *admin;
	struct model *model;
	enum admin_review_scope scope;
	uint64_t revision; /* before the changes */
	size_t command_count;
	struct entry **entries;
	size_t count, added, checked; /* of the entries; the last two are the progress of `rules` */
	struct hash_table by_name;
	struct admin_source source;
	struct review *rules; /* NULL until the changes are complete */
	struct boot_review boots;
	struct review_list list;
	struct boot_survey *before, *after; /* NULL if only losses are reviewed */
	const struct entry *wide;           /* the first change that can affect any machine */
};

static struct entry *find_entry(
	const struct admin_review *review, Pxe__ObjectKind kind, const char *name)
{
	const uint32_t hash = hash_string(name);
	struct entry *entry;
	size_t cursor = 0;

	while ((entry = hash_table_next(&review->by_name, hash, &cursor)) != NULL)
		if (entry->change.subject.kind == kind && strcmp(entry->name, name) == 0)
			break;
	return entry;
}

static bool is_changed_host(void *review, const char *name)
{
	return find_entry(review, KIND(HOST), name) != NULL;
}

struct admin_review *admin_review_new(
	const struct admin *admin, struct model *model, enum admin_review_scope scope)
{
	struct admin_review *review = mem_alloc(sizeof *review);

	*review = (struct admin_review){
		.admin = admin, .model = model, .scope = scope, .revision = model_revision(model)};
	if (scope == ADMIN_REVIEW_LOSSES)
		review->list.ignored = ~ADMIN_REVIEW_LOSS_KINDS;
	if (scope != ADMIN_REVIEW_LOSSES) {
		const struct boot_survey_options options = {.lists = admin->config.lists,
			.has_all_groups = true,
			.skips = is_changed_host,
			.ctx = review};

		review->before = boot_survey_new(options);
		review->after = boot_survey_new(options);
	}
	admin_source_init(
		&review->source, model, admin->config.lists, replica_now_ms(admin->config.replica));
	return review;
}

void admin_review_free(struct admin_review *review)
{
	if (review == NULL)
		return;
	review_free(review->rules);
	boot_survey_free(review->before);
	boot_survey_free(review->after);
	for (size_t i = 0; i < review->count; i++) {
		protobuf_c_message_free_unpacked(review->entries[i]->before, NULL);
		protobuf_c_message_free_unpacked(review->entries[i]->wanted, NULL);
		free(review->entries[i]->cards);
		free(review->entries[i]);
	}
	free(review->entries);
	hash_table_fini(&review->by_name);
	admin_source_fini(&review->source);
	boot_review_fini(&review->boots);
	pxe__review__free_unpacked(review_list_take(&review->list), NULL);
	free(review);
}

static const ProtobufCMessage *find_object(
	const struct model *model, Pxe__ObjectKind kind, const char *name)
{
	return kind == KIND(SETTINGS) ? &model_settings(model)->base
				      : model_object(model, kind, name);
}

/* ---- before the changes */

static void survey_before(struct admin_review *review, const struct entry *entry)
{
	const Pxe__ObjectKind kind = entry->change.subject.kind;

	if (review->before != NULL && kind == KIND(HOST) && entry->before == NULL)
		boot_survey_add_absent(review->before, entry->name);
	if (review->before == NULL || review->wide != NULL || kind == KIND(POOL))
		return;
	if (kind == KIND(HOST)) {
		boot_survey_add_host(
			review->before, review->model, (const void *)entry->before, NULL);
	} else {
		boot_survey_add_all(review->before, review->model);
		review->wide = entry;
	}
}

/* A plan may change an object twice. Its first version is the one to remember. */
static struct entry *remember(struct admin_review *review, struct review_subject subject)
{
	struct entry *entry = find_entry(review, subject.kind, subject.name);

	if (entry != NULL)
		return entry;
	const ProtobufCMessage *before = find_object(review->model, subject.kind, subject.name);

	entry = mem_calloc(1, sizeof *entry);
	snprintf(entry->name, sizeof entry->name, "%s", subject.name);
	entry->change.subject = (struct review_subject){.kind = subject.kind, .name = entry->name};
	entry->change.before = entry->before = before != NULL ? msg_copy(before) : NULL;
	if (subject.kind == KIND(PROFILE) && before != NULL && review->before != NULL)
		entry->whole =
			boot_check_files(review->model, review->admin->config.lists, entry->name);
	survey_before(review, entry);
	hash_table_put(&review->by_name, hash_string(entry->name), entry);
	ARRAY_PUSH(review->entries, review->count, entry);
	return entry;
}

static void note_cards(const struct model *model, struct entry *entry, const Pxe__Host *host)
{
	for (size_t i = 0; i < host->n_mac; i++) {
		const ProtobufCBinaryData mac = host->mac[i];
		struct taken_card card = {.mac_bytes = mac.len};
		const Pxe__Host *owner = mac.len > 0 && mac.len <= sizeof card.mac
						 ? model_host_of_mac(model, mac.data, mac.len)
						 : NULL;

		if (owner == NULL || strcmp(owner->name, host->name) == 0 ||
			!msg_cards_is_from_inventory(owner, mac))
			continue;
		snprintf(card.owner, sizeof card.owner, "%s", owner->name);
		memcpy(card.mac, mac.data, mac.len);
		ARRAY_PUSH(entry->cards, entry->card_count, card);
	}
}

static void note_commands(struct admin_review *review, const Pxe__Changes *changes, bool is_refused)
{
	struct review_change change;

	for (size_t i = 0; i < changes->n_commands; i++) {
		if (!review_change_of(changes->commands[i], i, &change) ||
			strlen(change.subject.name) > RULE_NAME_MAX)
			continue;
		struct entry *entry = remember(review, change.subject);

		if (!is_refused && change.subject.kind == KIND(HOST) && change.after != NULL)
			note_cards(review->model, entry, (const void *)change.after);
		entry->change.subject.index = review->command_count + i;
		entry->change.chooses_ip = change.chooses_ip;
		entry->names_subnet =
			change.chooses_ip && changes->commands[i]->put->choose_subnet[0] != '\0';
		entry->is_forced =
			change.after == NULL && changes->commands[i]->remove->even_if_used;
		entry->is_refused = is_refused && review_accepts(change.after);
		protobuf_c_message_free_unpacked(entry->wanted, NULL);
		entry->wanted =
			entry->is_refused && change.after != NULL ? msg_copy(change.after) : NULL;
	}
}

/* A set arms its hosts after it has written all objects, and before it removes groups and profiles. */
static bool precedes_arming(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_PUT ||
	       (command->op_case == PXE__COMMAND__OP_REMOVE &&
		       command->remove->kind != KIND(GROUP) &&
		       command->remove->kind != KIND(PROFILE));
}

/* These rules compare a request with the host's previous boot, so they run before it is applied. */
static void check_armings(struct admin_review *review, const Pxe__Changes *changes)
{
	Pxe__Changes earlier = {.together = true};
	struct tentative tentative;
	struct model_result result;

	for (size_t i = 0; i < changes->n_commands; i++)
		if (precedes_arming(changes->commands[i]))
			ARRAY_PUSH(earlier.commands, earlier.n_commands, changes->commands[i]);
	(void)tentative_begin(&tentative, review->model);
	if (earlier.n_commands > 0)
		pxe__plan__free_unpacked(plan_make(review->model, &earlier, NULL, &result), NULL);
	for (size_t i = 0; i < changes->n_commands; i++) {
		if (changes->commands[i]->op_case != PXE__COMMAND__OP_BOOT_ONCE)
			continue;
		const Pxe__BootOnce *once = changes->commands[i]->boot_once;
		const struct warning_check check = review_list_about(&review->list,
			(struct review_subject){KIND(HOST), once->host, review->command_count + i});

		admin_arming_check(
			review->model, review->admin->config.lists, once, &review->boots, &check);
	}
	tentative_revert(&tentative);
	free(earlier.commands);
}

static bool has_arming(const Pxe__Changes *changes)
{
	for (size_t i = 0; i < changes->n_commands; i++)
		if (changes->commands[i]->op_case == PXE__COMMAND__OP_BOOT_ONCE)
			return true;
	return false;
}

Pxe__Plan *admin_review_plan(const struct admin *admin, struct model *model,
	const Pxe__Changes *changes, struct model_result *ret_result)
{
	const struct plan_options options = {.files = admin_arming_files(&admin->config.lists)};

	model_begin(model, replica_now_ms(admin->config.replica), NULL);
	return plan_make(model, changes, &options, ret_result);
}

Pxe__Plan *admin_review_apply(
	struct admin_review *review, const Pxe__Changes *changes, struct model_result *ret_result)
{
	if (review->rules != NULL || review->command_count > COMMANDS_MAX)
		return NULL;
	model_begin(review->model, replica_now_ms(review->admin->config.replica), NULL);
	note_commands(review, changes, false);
	for (size_t i = 0; review->scope != ADMIN_REVIEW_LOSSES && i < changes->n_commands; i++)
		admin_roots_check(review->admin, review->model, changes->commands[i],
			review->command_count + i, &review->list);
	admin_foreign_check(
		review->admin, review->model, changes, review->command_count, &review->list);
	if (has_arming(changes))
		check_armings(review, changes);
	Pxe__Plan *plan = admin_review_plan(review->admin, review->model, changes, ret_result);

	if (admin_status_of_verdict(ret_result->verdict) != PXE__ADMIN_STATUS__ADMIN_OK)
		note_commands(review, changes, true);
	review->command_count += changes->n_commands;
	return plan;
}

/* ---- after the changes */

static void add_entry(struct admin_review *review, struct entry *entry)
{
	entry->change.after = entry->is_refused ? entry->wanted
						: find_object(review->model,
							  entry->change.subject.kind, entry->name);
	review_add(review->rules, &entry->change);
}

/* The warning is about the host that loses the card. A host that is gone was replaced on purpose. */
static void check_cards(struct admin_review *review, const struct entry *entry)
{
	for (size_t i = 0; i < entry->card_count; i++) {
		struct taken_card *card = &entry->cards[i];
		const Pxe__Host *owner = model_host(review->model, card->owner);
		const Pxe__Host *host =
			model_host_of_mac(review->model, card->mac, card->mac_bytes);
		const struct warning_check check = review_list_about(
			&review->list, (struct review_subject){KIND(HOST), card->owner,
					       entry->change.subject.index});

		if (owner != NULL && host != NULL && strcmp(host->name, entry->name) == 0)
			admin_effect_warn_of_card(owner, host,
				(ProtobufCBinaryData){card->mac_bytes, card->mac}, &check);
	}
}

/* The note that an address is free when its lease ends is false for one that waits for a server. */
static void check_rules(struct admin_review *review, const struct entry *entry, bool is_waiting)
{
	const uint64_t ignored = review->list.ignored;

	review->list.ignored |= is_waiting ? WARNING_BIT(WARNING_ADDRESS_LEASED) : 0;
	review_check(review->rules, &entry->change, &review->list);
	review->list.ignored = ignored;
}

/* Such a change starts no installer. It reveals or withholds one, which protects disks. */
static bool only_declares(const struct review_change *change)
{
	if (change->subject.kind != KIND(PROFILE) || change->before == NULL ||
		change->after == NULL)
		return false;
	const Pxe__Profile *before = (const void *)change->before;
	Pxe__Profile after = *(const Pxe__Profile *)(const void *)change->after;

	after.erases = after.erases == ERASES(YES) ? before->erases : after.erases;
	after.every_boot = after.every_boot || before->every_boot;
	return msg_equal(&after.base, &before->base);
}

struct survey_sink {
	struct warning_check check;
	const struct entry *entry;
};

static void add_finding(void *ctx, enum warning_kind kind, const struct diag *warning)
{
	const struct survey_sink *sink = ctx;
	const struct review_change *change = &sink->entry->change;
	const bool is_withheld = strcmp(warning->code, CODE_NAME(installer_needs_arming)) == 0;
	struct warning_check check = sink->check;

	/* A change that is refused withholds nothing, and its refusal has the same remedy. */
	if (is_withheld && sink->entry->is_refused)
		return;
	/* A new host loses nothing, and a lock that does not cover everything is safer than none. */
	check.tolerates |= is_withheld
				   ? change->subject.kind == KIND(HOST) && change->before == NULL
				   : kind == WARNING_LOCK_UNCOVERED &&
					     (change->subject.kind == KIND(HOST) ||
						     change->subject.kind == KIND(GROUP));
	boot_survey_warn_check(&check, kind, warning);
}

static void survey_after(
	struct admin_review *review, const struct entry *entry, struct warning_check check)
{
	/* The refusal of an undeclared profile needs no warning and no question before it. */
	check.ignored |= entry->is_refused ? WARNING_BIT(WARNING_LOCK_UNCOVERED) : 0;
	check.tolerates = review->count == 1 && only_declares(&entry->change);
	if (entry == review->wide)
		boot_survey_add_all(review->after, review->model);
	else if (entry->change.subject.kind == KIND(HOST))
		boot_survey_add_host(review->after, review->model,
			(const void *)entry->change.after, (const void *)entry->before);
	boot_survey_report(
		review->after, review->before, add_finding, &(struct survey_sink){check, entry});
	boot_survey_clear(review->after);
}

static void check_new_addresses(const struct admin_review *review, const struct entry *entry,
	const struct warning_check *check)
{
	const Pxe__Host *before = (const void *)entry->change.before;
	const Pxe__Host *after = (const void *)entry->change.after;
	struct diag why;
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(after, i)) != 0; i++) {
		const char *field = i == 0 ? "ip" : "more_ip";
		const size_t index = i == 0 ? 0 : i - 1;

		if (before != NULL && msg_host_has_ip(before, ip))
			continue;
		if (entry->change.chooses_ip)
			admin_probe_warn(review->admin, review->model, after, ip,
				entry->names_subnet, check);
		else if (admin_probe_conflict(review->admin, review->model, after, ip, &why))
			warning_add(check, WARNING_ADDRESS_UNUSABLE, field, index, DIAG_AS(&why));
		if (dhcp_obstacle_of_proxy(review->model, ip, &why))
			warning_add(check, WARNING_ADDRESS_UNUSABLE, field, index, DIAG_AS(&why));
	}
}

static void check_entry(
	struct admin_review *review, const struct admin_waits *waits, const struct entry *entry)
{
	check_cards(review, entry);
	const struct warning_check check = review_list_about(&review->list, entry->change.subject);
	const void *before = entry->change.before, *after = entry->change.after;
	const Pxe__ObjectKind kind = entry->change.subject.kind;

	if (kind == KIND(HOST) && after != NULL)
		check_new_addresses(review, entry, &check);
	if ((kind == KIND(SUBNET) || kind == KIND(SETTINGS)) && before != NULL && after != NULL &&
		review->scope != ADMIN_REVIEW_LOSSES)
		admin_effect_check_proxy(review->model, before, &check);
	if (kind == KIND(POOL) && before != NULL && review->scope != ADMIN_REVIEW_LOSSES)
		admin_effect_check_pool(review->model, before, review->source.now_ms, &check);
	if (kind == KIND(SUBNET) && entry->is_forced)
		admin_effect_check_subnet(review->model, before, &check);
	if (review->scope != ADMIN_REVIEW_LOSSES || after == NULL)
		check_rules(review, entry,
			kind == KIND(HOST) && after != NULL && !entry->is_refused &&
				admin_effect_check_waits(waits, after, &check));
	if (review->after != NULL)
		survey_after(review, entry, check);
	if (entry->whole != 0 && after != NULL)
		boot_check_lost_file(review->model, review->admin->config.lists, entry->name,
			entry->whole, &check);
	if (kind == KIND(SETTINGS) && review->scope != ADMIN_REVIEW_LOSSES)
		admin_effect_check_settings(review->admin, before, after, &check);
	if (kind == KIND(PROFILE) && after != NULL && review->scope == ADMIN_REVIEW_PREVIEW)
		admin_rollout_warn_of_profile(review->model, entry->name, &check);
}

Pxe__Review *admin_review_continue(struct admin_review *review, uint64_t end_ns)
{
	const struct replica_view view = admin_view(review->admin);

	const struct admin_waits waits =
		admin_waits_of(review->model, &view, review->source.now_ms);

	if (review->rules == NULL)
		review->rules = review_new(admin_source_read(&review->source));
	while (review->checked < review->count) {
		if (review->added < review->count)
			add_entry(review, review->entries[review->added++]);
		else
			check_entry(review, &waits, review->entries[review->checked++]);
		if (uv_hrtime() >= end_ns)
			return NULL;
	}
	if (review->scope == ADMIN_REVIEW_PREVIEW)
		admin_effect_list_disarmed(review->model, review->revision, &review->list);
	return review_list_take(&review->list);
}

/* ---- in one call */

Pxe__Review *admin_review_try(const struct admin *admin, Pxe__Changes set,
	enum admin_review_scope scope, struct model_result *ret_result)
{
	struct tentative tentative;

	*ret_result = (struct model_result){.verdict = PXE__VERDICT__VERDICT_OK};
	if (model_settings(admin_model(admin)) == NULL)
		return review_list_take(&(struct review_list){0});
	struct admin_review *review =
		admin_review_new(admin, tentative_begin(&tentative, admin_model(admin)), scope);

	set.together = true;
	pxe__plan__free_unpacked(admin_review_apply(review, &set, ret_result), NULL);
	Pxe__Review *warnings = admin_review_continue(review, UINT64_MAX);

	admin_review_free(review);
	tentative_revert(&tentative);
	return warnings;
}

/* The client of a write that requires a revision has its losses from the trial at that revision. */
static bool may_lose(const Pxe__Command *command, const struct review_change *change)
{
	return change->after == NULL ||
	       (change->subject.kind == KIND(HOST) && command->put->if_revision == 0);
}

/* The profiles that load files of an image. */
struct image_users {
	const struct admin *admin;
	const char *image;
	bool is_user; /* the profile that is being examined */
	struct image_user {
		const char *profile;
		unsigned whole;
	} * users;
	size_t count;
};

static void note_file(void *ctx, const char *path, enum boot_file_use use)
{
	(void)path;
	((struct image_users *)ctx)->is_user |= use >= BOOT_FILE_LOADED;
}

static bool has_no_file(void *ctx, const char *path)
{
	(void)ctx;
	(void)path;
	return false;
}

static bool add_user(void *ctx, const void *object)
{
	struct image_users *all = ctx;
	const Pxe__Profile *profile = object;

	all->is_user = false;
	boot_files_of_profile(
		&(struct boot_files){all->image, note_file, has_no_file, all}, profile);
	if (all->is_user)
		ARRAY_PUSH(all->users, all->count,
			(struct image_user){
				profile->name, boot_check_files(admin_model(all->admin),
						       all->admin->config.lists, profile->name)});
	return true;
}

/* A new version may lack a file, or turn a profile or the boot tree into an installer. The files of diskless
 * machines may need a secret that is removed; `image` is NULL then. */
static void check_content(struct admin *admin, const Pxe__Command *command, const char *image,
	struct review_list *list)
{
	struct warning_check check = review_list_about(
		list, (struct review_subject){image != NULL ? KIND(IMAGE) : KIND(SETTINGS),
			      image != NULL ? image : "", 0});
	struct image_users all = {.admin = admin, .image = image};

	if (image != NULL)
		model_each(admin_model(admin), KIND(PROFILE), add_user, &all);
	const struct boot_survey *before = admin_warn_survey(admin, false);
	struct boot_survey *after =
		boot_survey_new((struct boot_survey_options){.lists = admin->config.lists});
	struct tentative tentative;
	const struct model *model = tentative_begin(&tentative, admin_model(admin));

	if (tentative_apply(&tentative, command))
		boot_survey_add_all(after, model);
	for (size_t i = 0; i < all.count; i++)
		boot_check_lost_file(model, admin->config.lists, all.users[i].profile,
			all.users[i].whole, &check);
	tentative_revert(&tentative);
	free(all.users);
	boot_survey_report(after, before, boot_survey_warn_check, &check);
	boot_survey_free(after);
}

static bool removes_image(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_REMOVE &&
	       (command->remove->kind == KIND(IMAGE) ||
		       command->remove->kind == KIND(IMAGE_VERSION));
}

Pxe__Review *admin_review_command(struct admin *admin, Pxe__Command *command,
	enum admin_review_scope scope, struct model_result *ret_result)
{
	struct review_list list = {0};
	struct review_change change;

	*ret_result = (struct model_result){.verdict = PXE__VERDICT__VERDICT_OK};
	if (model_settings(admin_model(admin)) == NULL)
		return review_list_take(&list);
	if (review_change_of(command, 0, &change) &&
		(scope != ADMIN_REVIEW_LOSSES || may_lose(command, &change)))
		return admin_review_try(admin,
			(Pxe__Changes){.commands = &command, .n_commands = 1}, scope, ret_result);
	if (removes_image(command))
		admin_roots_check(admin, admin_model(admin), command, 0, &list);
	if (command->op_case == PXE__COMMAND__OP_IMAGE_STAGE)
		check_content(admin, command, command->image_stage->version->image, &list);
	if (command->op_case == PXE__COMMAND__OP_SECRET_REMOVE)
		check_content(admin, command, NULL, &list);
	if (command->op_case == PXE__COMMAND__OP_BOOT_ONCE) {
		const struct warning_check check = review_list_about(
			&list, (struct review_subject){KIND(HOST), command->boot_once->host, 0});
		struct boot_review boots = {0};

		admin_arming_check(admin_model(admin), admin->config.lists, command->boot_once,
			&boots, &check);
		boot_review_fini(&boots);
	}
	if (command->op_case == PXE__COMMAND__OP_IMAGE_TAG) {
		const struct warning_check check = review_list_about(
			&list, (struct review_subject){KIND(IMAGE), command->image_tag->name, 0});
		const struct admin_waits waits = admin_waits(admin);

		admin_effect_check_tag(&waits, command->image_tag, &check);
		check_content(admin, command, command->image_tag->name, &list);
	}
	return review_list_take(&list);
}
