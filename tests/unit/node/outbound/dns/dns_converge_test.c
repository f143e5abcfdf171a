/* After random changes, losses and restarts, DNS has the names that the state has. */
#include "plan_rig.h"

#define ROUNDS 4000

struct wish {
	const char *name; /* NULL: none */
	uint64_t rank;
};

#define WISHES 24
static const char *const names[] = {"a." ZONE, "b." ZONE, "c." ZONE, "d." ZONE, "e." ZONE,
	"f." ZONE, "g." ZONE, "human." ZONE, "printer." ZONE};
#define NAMES (sizeof names / sizeof names[0])

/* The declared addresses have the name, or else the first one by rank and address. */
static bool holds_name(const struct wish *wishes, size_t at)
{
	const struct wish *own = &wishes[at];

	for (size_t i = 0; own->rank != DNS_DECLARED && i < WISHES; i++)
		if (wishes[i].name == own->name &&
			(wishes[i].rank < own->rank || (wishes[i].rank == own->rank && i < at)))
			return false;
	return own->name != NULL;
}

static void check(const struct rig *rig, const struct wish *wishes)
{
	size_t expected = 1; /* the human's */

	for (size_t i = 0; i < WISHES; i++) {
		bool holds = holds_name(wishes, i) && strcmp(wishes[i].name, "human." ZONE) != 0;
		for (size_t j = 0; j < NAMES; j++)
			assert_int_equal(
				has_ip(rig, names[j], IP(i)), holds && names[j] == wishes[i].name);
		assert_true(has_ptr(rig, IP(i), holds ? wishes[i].name : NULL));
		expected += holds ? 4 : 0;
	}
	assert_int_equal(rig->zone.count, expected);
	assert_int_equal(rig->plan.gone, 0);
}

/* A node that knows nothing but the state leads now. */
static void restart(struct rig *rig, const struct wish *wishes)
{
	dns_plan_fini(&rig->plan);
	dns_plan_init(&rig->plan);
	for (size_t i = 0; i < WISHES; i++)
		if (wishes[i].name != NULL)
			set(rig, IP(i), wishes[i].name, wishes[i].rank);
	dns_plan_filled(&rig->plan);
	dns_plan_lead(&rig->plan, rig->now_s);
}

/* Another node keeps the same table, and leads after a while. */
static void step(struct rig *rig, struct dns_plan *other, struct wish *wishes)
{
	size_t at = (size_t)rand() % WISHES;
	static struct message message;

	if (rand() % 4 == 0) {
		wishes[at] = (struct wish){NULL, 0};
		dns_plan_drop(&rig->plan, IP(at), rig->now_s);
		dns_plan_drop(other, IP(at), rig->now_s);
	} else if (rand() % 2 == 0) {
		wishes[at].name = names[(size_t)rand() % NAMES];
		wishes[at].rank = (uint64_t)rand() % 3;
		set(rig, IP(at), wishes[at].name, wishes[at].rank);
		dns_plan_set(other, IP(at), wishes[at].name, wishes[at].rank, TTL_S, rig->now_s);
	}
	/* Each probe takes a round trip, and a history holds only so many changes. */
	if (rand() % 3 == 0)
		for (int i = 0; i < (rig->zone.refuses_queries ? 6 : 1); i++)
			(void)round_trip(rig);
	if (rand() % 20 == 0 && take_message(rig, &message)) { /* it or its answer is lost */
		if (rand() % 2 == 0)
			(void)fake_answer(&rig->zone, message.data, message.size);
		dns_exchange_abort(&rig->exchange);
	}
	rig->now_s += (uint32_t)rand() % 20;
}

static void in_the_end_all_is_as_the_state_says(void **state)
{
	for (unsigned seed = 1; seed <= 20; seed++) {
		struct rig *rig = new_rig_for(state);
		struct wish wishes[WISHES] = {{NULL, 0}};
		struct dns_plan other, held;
		srand(seed);
		dns_plan_init(&other);
		dns_plan_filled(&other);
		dns_plan_filled(&rig->plan);
		fake_put(&rig->zone, "human." ZONE, DNS_TYPE_A, human_ip, 4);
		for (int i = 1; i <= ROUNDS; i++) {
			step(rig, &other, wishes);
			if (i % 400 == 0) {
				run(rig);
				check(rig, wishes);
				dns_plan_settle(&other, 0, rig->now_s + 1, rig->now_s);
				assert_int_equal(other.gone, 0);
				restart(rig, wishes);
				if (i % 800 == 0) {
					run(rig);
					check(rig, wishes);
				}
			}
			if (i % 700 == 0) { /* fail-over, with things half done */
				dns_exchange_abort(&rig->exchange);
				held = rig->plan;
				rig->plan = other;
				other = held;
				dns_plan_follow(&other, rig->now_s);
				dns_plan_lead(&rig->plan, rig->now_s);
			}
		}
		dns_plan_fini(&other);
		free_rig(rig);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_AND_WITHOUT_QUERIES(in_the_end_all_is_as_the_state_says),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
