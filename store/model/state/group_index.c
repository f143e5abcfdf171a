#include "store/model/state/group_index.h"

#include "proto/base/array.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/machine/match.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define SET_BITS ((size_t)64 * GROUP_SET_WORDS)

enum trait {
	TRAIT_KNOWN,
	TRAIT_MAC,
	TRAIT_ARCH,
	TRAIT_UUID,
	TRAIT_VENDOR_CLASS,
	TRAIT_USER_CLASS,
	TRAIT_CLIENT_ID,
	TRAIT_SUBNET,
	TRAIT_CIRCUIT_ID,
	TRAIT_REMOTE_ID,
	TRAIT_HARDWARE,
	TRAITS
};

_Static_assert(TRAITS == GROUP_INDEX_TRAITS, "a set for each trait");

struct signature {
	uint64_t word[2];
};

struct group_pattern {
	struct signature signature;
	uint32_t group;
	enum trait trait;
};

/* ---- sets */

void group_set_add(struct group_set *set, size_t at)
{
	if (at < SET_BITS)
		set->word[at / 64] |= UINT64_C(1) << at % 64;
}

size_t group_set_next(const struct group_set *set, size_t from)
{
	for (; from < SET_BITS; from = (from / 64 + 1) * 64) {
		const uint64_t rest = set->word[from / 64] >> from % 64;

		if (rest != 0)
			return from + (size_t)__builtin_ctzll(rest);
	}
	return from;
}

/* ---- signatures */

static void sign_number(struct signature *signature, uint32_t number)
{
	const uint32_t bit = (number + 1) * UINT32_C(0x9e3779b1) >> 25;

	signature->word[bit / 64] |= UINT64_C(1) << bit % 64;
}

/* Two NULs stand before the text and one after it, so that its ends count, too. */
static void sign_letters(struct signature *signature, const char *text, bool is_pattern)
{
	uint32_t letters = 0;
	size_t run = 2;

	do {
		letters = (letters << 8 | (uint32_t)tolower((unsigned char)*text)) & 0xffffff;
		run = is_pattern && (*text == '*' || *text == '?') ? 0 : run + 1;
		if (run >= 3)
			sign_number(signature, letters);
	} while (*text++ != '\0');
}

static void sign_data(struct signature *signature, ProtobufCBinaryData data, bool is_plain)
{
	char text[MATCH_TEXT_BYTES];

	if (data.len > 0)
		sign_letters(signature, match_text(data, is_plain, text), false);
}

/* ---- the patterns of the groups */

static struct signature *add_pattern(struct group_index *index, size_t group, enum trait trait)
{
	ARRAY_PUSH(index->pattern, index->pattern_count,
		(struct group_pattern){.group = (uint32_t)group, .trait = trait});
	return &index->pattern[index->pattern_count - 1].signature;
}

static void add_globs(
	struct group_index *index, size_t group, enum trait trait, char *const *globs, size_t count)
{
	for (size_t i = 0; i < count; i++)
		sign_letters(add_pattern(index, group, trait), globs[i], true);
}

static void add_match(struct group_index *index, size_t group, const Pxe__Match *match)
{
	const size_t before = index->pattern_count;

	if (match->known != PXE__KNOWN__KNOWN_ANY)
		sign_number(add_pattern(index, group, TRAIT_KNOWN),
			match->known == PXE__KNOWN__KNOWN_YES);
	add_globs(index, group, TRAIT_MAC, match->mac, match->n_mac);
	add_globs(index, group, TRAIT_ARCH, match->arch, match->n_arch);
	add_globs(index, group, TRAIT_VENDOR_CLASS, match->vendor_class, match->n_vendor_class);
	add_globs(index, group, TRAIT_USER_CLASS, match->user_class, match->n_user_class);
	add_globs(index, group, TRAIT_CLIENT_ID, match->client_id, match->n_client_id);
	add_globs(index, group, TRAIT_SUBNET, match->subnet, match->n_subnet);
	add_globs(index, group, TRAIT_CIRCUIT_ID, match->circuit_id, match->n_circuit_id);
	add_globs(index, group, TRAIT_REMOTE_ID, match->remote_id, match->n_remote_id);
	for (size_t i = 0; i < match->n_arch; i++)
		if (dhcp4_arch_parse(match->arch[i]) >= 0)
			sign_number(add_pattern(index, group, TRAIT_ARCH),
				(uint32_t)dhcp4_arch_parse(match->arch[i]));
	for (size_t i = 0; i < match->n_uuid; i++)
		sign_data(add_pattern(index, group, TRAIT_UUID), match->uuid[i], false);
	for (size_t i = 0; i < match->n_hardware; i++) {
		const char *equals = strchr(match->hardware[i], '=');

		sign_letters(add_pattern(index, group, TRAIT_HARDWARE),
			equals != NULL ? equals + 1 : "", true);
	}
	if (index->pattern_count == before)
		(void)add_pattern(index, group, TRAIT_KNOWN); /* it selects every machine */
}

static void count_group(struct group_index *index, const Pxe__Group *group, bool is_added)
{
	if (group == NULL)
		return;
	if (group->ignore)
		index->ignoring = is_added ? index->ignoring + 1 : index->ignoring - 1;
	for (size_t i = 0; group->match != NULL && i < group->match->n_hardware; i++) {
		const char *condition = group->match->hardware[i];

		if (is_added)
			(void)tally_add(&index->facts, condition, strcspn(condition, "="));
		else
			tally_remove(&index->facts, condition, strcspn(condition, "="));
	}
}

static void update_sets(struct group_index *index)
{
	memset(index->with_trait, 0, sizeof index->with_trait);
	index->with_match = (struct group_set){0};
	index->used_traits = 0;
	for (size_t i = 0; i < index->pattern_count; i++) {
		const struct group_pattern *pattern = &index->pattern[i];

		group_set_add(&index->with_trait[pattern->trait], pattern->group);
		group_set_add(&index->with_match, pattern->group);
		index->used_traits |= 1u << pattern->trait;
	}
}

void group_index_on_group(
	struct group_index *index, size_t at, const Pxe__Group *old, const Pxe__Group *now)
{
	size_t kept = 0;

	for (size_t i = 0; i < index->pattern_count; i++) {
		struct group_pattern pattern = index->pattern[i];

		if (old != NULL && pattern.group == at)
			continue;
		if (old == NULL && pattern.group >= at)
			pattern.group++;
		else if (now == NULL && pattern.group > at)
			pattern.group--;
		index->pattern[kept++] = pattern;
	}
	index->pattern_count = kept;
	if (now != NULL && now->match != NULL)
		add_match(index, at, now->match);
	count_group(index, now, true);
	count_group(index, old, false);
	update_sets(index);
}

void group_index_fini(struct group_index *index)
{
	free(index->pattern);
	tally_fini(&index->facts);
	*index = (struct group_index){0};
}

/* ---- a machine */

static void sign_hardware(
	struct signature *signature, const struct tally *facts, const Pxe__Hardware *hardware)
{
	const struct tally_entry *fact;
	char buffer[HARDWARE_TEXT_BYTES];

	for (size_t cursor = 0; hardware != NULL && (fact = tally_next(facts, &cursor)) != NULL;) {
		const char *value = hardware_fact(hardware, fact->key, buffer);

		if (value != NULL)
			sign_letters(signature, value, false);
	}
}

static void sign_client(unsigned used_traits, const Pxe__ClientInfo *who, struct signature *own)
{
	const struct {
		enum trait trait;
		bool is_plain;
		ProtobufCBinaryData data;
	} sent[] = {{TRAIT_MAC, false, who->mac}, {TRAIT_UUID, false, who->uuid},
		{TRAIT_VENDOR_CLASS, true, who->vendor_class},
		{TRAIT_CLIENT_ID, false, who->client_id}, {TRAIT_CIRCUIT_ID, true, who->circuit_id},
		{TRAIT_REMOTE_ID, true, who->remote_id}};

	for (size_t i = 0; i < ARRAY_COUNT(sent); i++)
		if ((used_traits >> sent[i].trait & 1) != 0)
			sign_data(&own[sent[i].trait], sent[i].data, sent[i].is_plain);
	for (size_t i = 0; i < who->n_user_class; i++)
		sign_data(&own[TRAIT_USER_CLASS], who->user_class[i], true);
	if (who->has_arch) {
		const char *name = dhcp4_arch_name((uint16_t)who->arch);

		sign_number(&own[TRAIT_ARCH], who->arch);
		sign_letters(&own[TRAIT_ARCH], name != NULL ? name : "", false);
	}
}

struct group_set group_index_select(const struct group_index *index, const char *subnet,
	const Pxe__ClientInfo *who, const Pxe__Machine *machine, bool is_known)
{
	struct signature own[TRAITS] = {0};
	struct group_set passed[TRAITS] = {0}, selected = index->with_match;

	if (index->pattern_count == 0)
		return selected;
	sign_number(&own[TRAIT_KNOWN], is_known);
	sign_letters(&own[TRAIT_SUBNET], subnet != NULL ? subnet : "", false);
	sign_client(index->used_traits, who, own);
	sign_hardware(&own[TRAIT_HARDWARE], &index->facts, hardware_trusted(machine, is_known));
	for (size_t i = 0; i < index->pattern_count; i++) {
		const struct group_pattern *pattern = &index->pattern[i];
		const uint64_t *wanted = pattern->signature.word, *has = own[pattern->trait].word;

		if (((wanted[0] & ~has[0]) | (wanted[1] & ~has[1])) == 0)
			group_set_add(&passed[pattern->trait], pattern->group);
	}
	for (size_t trait = 0; trait < TRAITS; trait++)
		for (size_t i = 0; i < GROUP_SET_WORDS; i++)
			selected.word[i] &=
				passed[trait].word[i] | ~index->with_trait[trait].word[i];
	return selected;
}
