/* The index never rules out a group whose match holds, and rules out most others. */
#include "tests/unit/store/model/model_kit.h"

#include "proto/base/array.h"
#include "proto/rule/machine/match.h"
#include "store/model/state/group_index.h"

#define GROUPS RULE_GROUPS_MAX
#define TEXT   32

struct sample {
	Pxe__Group group;
	Pxe__Match match;
	char text[2][TEXT], *patterns[2];
	uint8_t uuid[16];
	ProtobufCBinaryData uuids[1];
};

static const char *pick(uint64_t *seed, const char *const *words, size_t count)
{
	return words[kit_below(seed, count)];
}

#define PICK(seed, ...)                                                                            \
	pick(seed, (const char *const[]){__VA_ARGS__},                                             \
		sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))

static const char *any_glob(uint64_t *seed)
{
	return PICK(seed, "*", "?", "a", "a*", "*B", "ab", "A?c", "*bc*", "abc*d", "ABCD", "*c?",
		"52:54:*", "*:01", "01:*", "01:02", "*54:00:??:00:02", "");
}

static void set_trait(uint64_t *seed, struct sample *sample, unsigned trait)
{
	Pxe__Match *match = &sample->match;
	struct {
		char ***patterns;
		size_t *count;
	} const traits[] = {{&match->arch, &match->n_arch}, {&match->hardware, &match->n_hardware},
		{&match->mac, &match->n_mac}, {&match->subnet, &match->n_subnet},
		{&match->vendor_class, &match->n_vendor_class},
		{&match->user_class, &match->n_user_class},
		{&match->client_id, &match->n_client_id},
		{&match->circuit_id, &match->n_circuit_id},
		{&match->remote_id, &match->n_remote_id}};

	for (size_t i = 0; i < 2; i++) {
		const char *fact = trait == 1 ? PICK(seed, "vendor=", "model=", "disks=") : "";

		snprintf(sample->text[i], TEXT, "%s%s", fact,
			trait == 0 ? PICK(seed, "bios", "7", "uefi-*", "UEFI-x64", "400", "0")
				   : any_glob(seed));
		sample->patterns[i] = sample->text[i];
	}
	*traits[trait].patterns = sample->patterns;
	*traits[trait].count = 1 + kit_below(seed, 2);
}

static struct sample *sample_new(uint64_t *seed)
{
	struct sample *sample = calloc(1, sizeof *sample);
	const unsigned trait = (unsigned)kit_below(seed, 12);

	pxe__group__init(&sample->group);
	pxe__match__init(&sample->match);
	sample->group.match = trait == 11 ? NULL : &sample->match;
	sample->match.known = (Pxe__Known)(kit_below(seed, 2) * kit_below(seed, 3));
	if (trait < 9)
		set_trait(seed, sample, trait);
	if (trait == 9) {
		sample->uuid[0] = (uint8_t)kit_below(seed, 2);
		sample->uuids[0] = kit_bytes(sample->uuid, 16);
		sample->match.uuid = sample->uuids;
		sample->match.n_uuid = 1;
	}
	return sample;
}

static ProtobufCBinaryData any_data(uint64_t *seed)
{
	const char *text = PICK(seed, "", "a", "Ab", "abc", "abcd", "xbcx", "\x01\x02", "a*");

	return kit_bytes(text, strlen(text));
}

/* Returns the number of matches that hold. */
static size_t check_client(
	uint64_t *seed, const struct group_index *index, struct sample **samples, size_t count)
{
	static const uint32_t archs[] = {0, 7, 11, 400};
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;
	Pxe__Machine machine = PXE__MACHINE__INIT;
	ProtobufCBinaryData classes[2] = {any_data(seed), any_data(seed)};
	const char *subnet = PICK(seed, "a", "ab", NULL);
	const bool is_known = kit_below(seed, 2) == 0;
	uint8_t mac[6], uuid[16] = {(uint8_t)kit_below(seed, 2)};
	size_t holding = 0;

	kit_mac((unsigned)kit_below(seed, 3), mac);
	who.mac = kit_bytes(mac, sizeof mac);
	who.uuid = kit_bytes(uuid, 16 * kit_below(seed, 2));
	who.has_arch = kit_below(seed, 4) != 0;
	who.arch = archs[kit_below(seed, 4)];
	who.vendor_class = any_data(seed);
	who.client_id = any_data(seed);
	who.circuit_id = any_data(seed);
	who.remote_id = any_data(seed);
	who.user_class = classes;
	who.n_user_class = kit_below(seed, 3);
	hardware.vendor = (char *)any_data(seed).data;
	hardware.model = (char *)any_data(seed).data;
	hardware.requested = kit_below(seed, 2) == 0;
	machine.hardware = &hardware;
	const struct group_set set = group_index_select(index, subnet, &who, &machine, is_known);

	for (size_t i = 0; i < count; i++) {
		const Pxe__Match *match = samples[i]->group.match;

		if (match != NULL && match_holds(match, subnet, &who, &machine, is_known)) {
			assert_int_equal(group_set_next(&set, i), i);
			holding++;
		}
	}
	return holding;
}

static void a_match_that_holds_is_selected_while_groups_come_and_go(void **state)
{
	(void)state;
	struct group_index index = {0};
	struct sample *samples[GROUPS];
	size_t count = 0, holding = 0;
	uint64_t seed = 1;

	for (unsigned step = 0; step < 3000; step++) {
		const size_t at = kit_below(&seed, count + 1);
		const bool is_new = at == count || kit_below(&seed, 2) == 0;
		struct sample *old = is_new ? NULL : samples[at];
		struct sample *now = is_new || kit_below(&seed, 2) == 0 ? sample_new(&seed) : NULL;

		if (old != NULL)
			ARRAY_REMOVE(samples, count, at);
		if (count == GROUPS) {
			free(now);
			continue;
		}
		if (now != NULL) {
			memmove(samples + at + 1, samples + at,
				(count++ - at) * sizeof(struct sample *));
			samples[at] = now;
		}
		group_index_on_group(&index, at, old != NULL ? &old->group : NULL,
			now != NULL ? &now->group : NULL);
		free(old);
		holding += check_client(&seed, &index, samples, count);
	}
	assert_true(holding > 50000);
	while (count > 0)
		free(samples[--count]);
	group_index_fini(&index);
}

static void few_of_256_groups_are_evaluated(void **state)
{
	(void)state;
	struct group_index index = {0};
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0x10, 0, 0, 1};
	char pattern[TEXT], *patterns[] = {pattern};
	size_t selected = 0;

	for (size_t i = 0; i < GROUPS; i++) {
		Pxe__Match match = PXE__MATCH__INIT;

		snprintf(pattern, sizeof pattern, "52:54:10:00:%02zx:*", i);
		match.mac = patterns;
		match.n_mac = 1;
		group.match = &match;
		group_index_on_group(&index, i, NULL, &group);
	}
	who.mac = kit_bytes(mac, sizeof mac);
	for (size_t n = 0; n < GROUPS; n++) {
		mac[4] = (uint8_t)n;
		const struct group_set set = group_index_select(&index, "lab", &who, NULL, false);

		for (size_t i = group_set_next(&set, 0); i < GROUPS;
			i = group_set_next(&set, i + 1))
			selected++;
	}
	assert_in_range(selected, GROUPS, 10 * GROUPS);
	group_index_fini(&index);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_match_that_holds_is_selected_while_groups_come_and_go),
		cmocka_unit_test(few_of_256_groups_are_evaluated),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
