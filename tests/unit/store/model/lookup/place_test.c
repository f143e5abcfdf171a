/* Where service addresses go: rows of text "members | addresses and holders -> where they go". */
#include "store/model/lookup/place.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MEMBERS_MAX   8
#define ADDRESSES_MAX 16

struct row {
	struct place_member member[MEMBERS_MAX];
	size_t member_count;
	struct place_address address[ADDRESSES_MAX];
	size_t address_count;
	bool balance;
};

/* "n1 can, n2 cannot, n3 finishes, n4 busy": that can, too */
static void read_members(const char *text, struct row *row)
{
	char word[16];
	unsigned id;
	int used;
	while (sscanf(text, " n%u %15[a-z]%n", &id, word, &used) == 2) {
		bool busy = strcmp(word, "busy") == 0;
		enum place_ability ability = busy || strcmp(word, "can") == 0 ? PLACE_CAN
					     : strcmp(word, "finishes") == 0  ? PLACE_FINISHES
									      : PLACE_CANNOT;
		assert_true(ability != PLACE_CANNOT || strcmp(word, "cannot") == 0);
		row->member[row->member_count++] =
			(struct place_member){.id = id, .ability = ability, .busy = busy};
		text += used;
		text += *text == ',';
	}
	assert_int_equal(text[strspn(text, " ")], '\0');
}

/* ".1 n1, .2 -": addresses 10.0.0.N and who has them. */
static void read_addresses(const char *text, struct row *row)
{
	unsigned ip, id;
	int used;
	char dash;
	for (;;) {
		if (sscanf(text, " .%u n%u%n", &ip, &id, &used) == 2) {
		} else if (sscanf(text, " .%u %c%n", &ip, &dash, &used) == 2 && dash == '-') {
			id = 0;
		} else {
			break;
		}
		row->address[row->address_count++] =
			(struct place_address){.ip = 0x0a000000u + ip, .holder = id};
		text += used;
		text += *text == ',';
	}
	assert_int_equal(text[strspn(text, " ")], '\0');
}

static void write_row(const struct row *row, const uint64_t *holder, char *ret_text, size_t bytes)
{
	size_t used = 0;
	ret_text[0] = '\0';
	for (size_t i = 0; i < row->address_count; i++) {
		used += (size_t)snprintf(ret_text + used, bytes - used, "%s.%u ",
			i == 0 ? "" : ", ", ip_v4(row->address[i].ip) & 0xff);
		if (holder[i] == 0)
			used += (size_t)snprintf(ret_text + used, bytes - used, "-");
		else
			used += (size_t)snprintf(
				ret_text + used, bytes - used, "n%u", (unsigned)holder[i]);
	}
}

static const struct {
	const char *members, *before, *after;
	bool balance;
} rows[] = {
	/* nothing to do */
	{"n1 can, n2 can", ".1 n1, .2 n2", ".1 n1, .2 n2", false},
	{"n1 can, n2 can", ".1 n1, .2 n1", ".1 n1, .2 n1", false},
	/* new ones spread */
	{"n1 can", ".1 -", ".1 n1", false},
	{"n1 can, n2 can, n3 can", ".1 -, .2 -, .3 -", ".1 n2, .2 n3, .3 n1", false},
	/* a dead one's go to who has fewest, all others stay */
	{"n1 cannot, n2 can", ".1 n1, .2 n2", ".1 n2, .2 n2", false},
	{"n1 cannot, n2 can, n3 can", ".1 n1, .2 n2", ".1 n3, .2 n2", false},
	{"n1 cannot, n2 can, n3 can", ".1 n1, .2 n1, .3 n2, .4 n3", ".1 n2, .2 n3, .3 n2, .4 n3",
		false},
	/* unknown members hold nothing */
	{"n2 can", ".1 n1", ".1 n2", false},
	/* nobody can */
	{"n1 cannot, n2 cannot", ".1 n1, .2 -", ".1 -, .2 -", false},
	{"", ".1 n1", ".1 -", false},
	/* who finishes keeps what it has, and gets nothing */
	{"n1 finishes, n2 can", ".1 n1, .2 n2", ".1 n1, .2 n2", false},
	{"n1 finishes, n2 can", ".1 n1, .2 -", ".1 n1, .2 n2", false},
	{"n1 finishes", ".1 n1, .2 -", ".1 n1, .2 -", false},
	{"n1 finishes, n2 can", ".1 n1, .2 n1, .3 n2", ".1 n1, .2 n1, .3 n2", true},
	/* a node that is back gets its share, one at a time */
	{"n1 can, n2 can", ".1 n1, .2 n1", ".1 n2, .2 n1", true},
	{"n1 can, n2 can", ".1 n1, .2 n1, .3 n2", ".1 n1, .2 n1, .3 n2", true},
	{"n1 can, n2 can, n3 can", ".1 n1, .2 n1, .3 n1", ".1 n2, .2 n1, .3 n1", true},
	/* not from who is busy, who may get one */
	{"n1 busy, n2 can", ".1 n1, .2 n1", ".1 n1, .2 n1", true},
	{"n1 can, n2 busy", ".1 n1, .2 n1", ".1 n2, .2 n1", true},
	{"n1 busy, n2 can, n3 can", ".1 n1, .2 n1, .3 n1, .4 n2, .5 n2",
		".1 n1, .2 n1, .3 n1, .4 n3, .5 n2", true},
	{"n1 cannot, n2 busy", ".1 n1, .2 n2", ".1 n2, .2 n2", true},
	/* not in the same breath as a move that must be */
	{"n1 can, n2 cannot, n3 can", ".1 n1, .2 n1, .3 n1, .4 n2", ".1 n1, .2 n1, .3 n1, .4 n3",
		true},
};

static void addresses_go_where_the_rows_say(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		struct row row = {.balance = rows[i].balance};
		uint64_t holder[ADDRESSES_MAX];
		char text[256];
		read_members(rows[i].members, &row);
		read_addresses(rows[i].before, &row);
		place_choose(row.member, row.member_count, row.address, row.address_count,
			row.balance, holder);
		write_row(&row, holder, text, sizeof text);
		if (strcmp(text, rows[i].after) != 0)
			fail_msg("%s | %s -> %s, not %s", rows[i].members, rows[i].before, text,
				rows[i].after);
	}
}

static size_t has(const struct row *row, const uint64_t *holder, uint64_t id)
{
	size_t count = 0;
	for (size_t i = 0; i < row->address_count; i++)
		count += holder[i] == id;
	return count;
}

static void random_row(struct row *row)
{
	*row = (struct row){.member_count = (size_t)rand() % (MEMBERS_MAX + 1),
		.address_count = 1 + (size_t)rand() % ADDRESSES_MAX};
	for (size_t i = 0; i < row->member_count; i++)
		row->member[i] = (struct place_member){.id = i + 1,
			.ability = (enum place_ability)(rand() % 4 == 0 ? rand() % 2 : PLACE_CAN)};
	for (size_t i = 0; i < row->address_count; i++)
		row->address[i] = (struct place_address){
			0x0a000000u + (uint32_t)i, (uint64_t)rand() % (MEMBERS_MAX + 2), 0};
}

static enum place_ability ability(const struct row *row, uint64_t id)
{
	for (size_t i = 0; i < row->member_count; i++)
		if (row->member[i].id == id)
			return row->member[i].ability;
	return PLACE_CANNOT;
}

static size_t who_can(const struct row *row)
{
	size_t count = 0;
	for (size_t i = 0; i < row->member_count; i++)
		count += row->member[i].ability == PLACE_CAN;
	return count;
}

static void only_those_who_can_get_one_and_nothing_moves_needlessly(void **state)
{
	(void)state;
	srand(1);
	for (unsigned round = 0; round < 20000; round++) {
		struct row row, turned;
		uint64_t holder[ADDRESSES_MAX], again[ADDRESSES_MAX];
		random_row(&row);
		place_choose(row.member, row.member_count, row.address, row.address_count, false,
			holder);
		for (size_t i = 0; i < row.address_count; i++) {
			enum place_ability before = ability(&row, row.address[i].holder);
			if (before != PLACE_CANNOT)
				assert_int_equal(holder[i], row.address[i].holder);
			else if (who_can(&row) == 0)
				assert_int_equal(holder[i], 0);
			else
				assert_int_equal(ability(&row, holder[i]), PLACE_CAN);
		}
		/* The order in which members are named makes no difference. */
		turned = row;
		for (size_t i = 0; i < row.member_count; i++)
			turned.member[i] = row.member[row.member_count - 1 - i];
		place_choose(turned.member, turned.member_count, turned.address,
			turned.address_count, false, again);
		assert_memory_equal(holder, again, row.address_count * sizeof holder[0]);
	}
}

static void balancing_ends_with_equal_shares(void **state)
{
	(void)state;
	srand(2);
	for (unsigned round = 0; round < 2000; round++) {
		struct row row;
		uint64_t holder[ADDRESSES_MAX];
		random_row(&row);
		for (size_t i = 0; i < row.member_count; i++)
			row.member[i].ability = PLACE_CAN;
		for (unsigned times = 0; times < 2 * ADDRESSES_MAX; times++) {
			unsigned moves = 0;
			place_choose(row.member, row.member_count, row.address, row.address_count,
				true, holder);
			for (size_t i = 0; i < row.address_count; i++) {
				moves += row.address[i].holder != holder[i] &&
					 ability(&row, row.address[i].holder) == PLACE_CAN;
				row.address[i].holder = holder[i];
			}
			assert_true(moves <= 1);
		}
		size_t least = ADDRESSES_MAX, most = 0;
		for (size_t i = 0; i < row.member_count; i++) {
			size_t count = has(&row, holder, row.member[i].id);
			least = count < least ? count : least;
			most = count > most ? count : most;
		}
		assert_true(row.member_count == 0 || most - least <= 1);
	}
}

static void a_member_neither_keeps_nor_gets_an_address_that_it_is_barred_from(void **state)
{
	struct place_member member[] = {
		{1, PLACE_CAN, false, false, 0, 0x4}, {2, PLACE_CAN, false, false, 0, 0x7}};
	const struct place_address address[] = {{5, 2, 0}, {6, 1, 0}, {7, 1, 0}};
	uint64_t holder[3];

	(void)state;
	place_choose(member, 2, address, 3, true, holder);
	assert_memory_equal(holder, ((uint64_t[]){1, 1, 0}), sizeof holder);
	member[0].barred = 0;
	place_choose(member, 2, address + 1, 2, true, holder);
	assert_memory_equal(holder, ((uint64_t[]){1, 1}), 2 * sizeof *holder);
}

/* From every placement of three addresses of each family on three members. */
static void each_family_is_balanced_with_the_fewest_moves(void **state)
{
	const struct place_member member[] = {{.id = 1, .ability = PLACE_CAN},
		{.id = 2, .ability = PLACE_CAN}, {.id = 3, .ability = PLACE_CAN}};

	(void)state;
	for (unsigned start = 0; start < 3 * 3 * 3 * 3 * 3 * 3; start++) {
		struct place_address address[6];
		uint64_t holder[6];
		unsigned before = 0, after = 0, moves = 0; /* a bit for each member and family */

		for (unsigned i = 0, rest = start; i < 6; i++, rest /= 3) {
			address[i] = (struct place_address){
				i < 3 ? 5 + i : IP6(0x20010db800000000, i), 1 + rest % 3, 0};
			before |= 1u << (i / 3 * 3 + address[i].holder);
		}
		for (unsigned round = 0; round < 10; round++) {
			place_choose(member, 3, address, 6, true, holder);
			for (unsigned i = 0; i < 6; i++) {
				moves += address[i].holder != holder[i];
				address[i].holder = holder[i];
			}
		}
		for (unsigned i = 0; i < 6; i++)
			after |= 1u << (i / 3 * 3 + holder[i]);
		assert_int_equal(__builtin_popcount(after), 6);
		assert_int_equal(moves, 6 - __builtin_popcount(before));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_member_neither_keeps_nor_gets_an_address_that_it_is_barred_from),
		cmocka_unit_test(addresses_go_where_the_rows_say),
		cmocka_unit_test(only_those_who_can_get_one_and_nothing_moves_needlessly),
		cmocka_unit_test(each_family_is_balanced_with_the_fewest_moves),
		cmocka_unit_test(balancing_ends_with_equal_shares),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
