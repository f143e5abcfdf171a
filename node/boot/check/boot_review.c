#include "node/boot/check/boot_review.h"

#include "node/boot/vars/boot_first.h"
#include "node/boot/vars/boot_installed.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/installed.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/variable/variable_use.h"
#include "proto/rule/warning/warning.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_erases.h"

#include <stdio.h>
#include <stdlib.h>

#define SCOPE_BYTES  96
#define WARNINGS_MAX 64 /* of a review, so that the reply remains small */

struct visit {
	struct boot_review *review;
	const struct model *model;
	const struct warning_check *check;
	const struct boot_vars *vars;
	struct text_set in_args; /* the variables in the host's additional kernel arguments */
};

static bool is_first(const struct visit *visit, enum warning_kind kind, const char *subject)
{
	char *key = mem_printf("%s %s", warning_kind_name(kind), subject);
	const bool is_new = text_set_add(&visit->review->reported, key);

	free(key);
	return is_new;
}

static bool has_room(const struct visit *visit)
{
	return visit->review->reported.count < WARNINGS_MAX;
}

/* Returns the scope that gives the variable its value, such as "group rack7". */
static const char *scope_of(
	const struct boot_vars *vars, const char *name, char buffer[SCOPE_BYTES])
{
	const struct model_level *level = NULL;

	(void)model_var_of_levels(&vars->levels, vars->choice->profile, name, &level);
	if (level != NULL && level->name[0] == '\0')
		return "the cluster";
	snprintf(buffer, SCOPE_BYTES, "%.16s %.63s", level != NULL ? level->kind : "profile",
		level != NULL ? level->name : vars->choice->profile->name);
	return buffer;
}

static void review_script(const struct visit *visit)
{
	const char *script = boot_first_script(visit->vars);
	struct diag flaw;
	char buffer[SCOPE_BYTES];

	if (script == NULL || !first_boot_flaw(script, &flaw) ||
		!boot_installed_runs_script(visit->vars))
		return;
	const char *scope = scope_of(visit->vars, FIRST_BOOT_SCRIPT, buffer);

	/* A review that is full still names one scope for each kind of flaw. */
	if ((is_first(visit, WARNING_FIRST_BOOT_INVALID, flaw.text) || has_room(visit)) &&
		is_first(visit, WARNING_FIRST_BOOT_INVALID, scope))
		warning_add(visit->check, WARNING_FIRST_BOOT_INVALID, "profile", 0,
			ADVICE_OF(&flaw), FIRST_BOOT_SCRIPT " of %s %.*s", scope, DIAG_FACT(&flaw));
}

/* Returns the static subnet that routes a system without a DNS server, or NULL. A network without a
 * gateway is taken to be isolated on purpose, and another DHCP server may name a DNS server. */
static const Pxe__Subnet *subnet_without_dns(const struct network *network)
{
	const struct network_subnet *routed = network->routed[network->routed[false] == NULL];

	if (network->problem.text[0] != '\0' || network->resolver.server_count > 0 ||
		routed == NULL || routed->method != NETWORK_STATIC ||
		(!routed->is6 && routed->gateway == 0))
		return NULL;
	for (size_t i = 0; i < network->subnet_count; i++)
		if (network->subnets[i].method == NETWORK_FOREIGN)
			return NULL;
	return routed->record;
}

static void review_network(const struct visit *visit)
{
	if (!boot_installed_applies(visit->vars))
		return;
	struct network *network = boot_network_new(visit->vars);
	const Pxe__Subnet *subnet = subnet_without_dns(network);

	if (subnet != NULL && is_first(visit, WARNING_DNS_MISSING, subnet->name))
		warning_add(visit->check, WARNING_DNS_MISSING, "profile", 0,
			ABOUT("host", visit->vars->choice->host->name,
				CODE(dns_missing, subnet->name)),
			"host %s gets a static address in subnet %s but no DNS server, and a later "
			"change does not reach an installed system",
			visit->vars->choice->host->name, subnet->name);
	free(network);
}

static const struct text_set *used_variables(const struct visit *visit)
{
	struct text_set *used = &visit->review->used;

	if (used->count == 0) {
		/* boot_ready.c reports a profile that ignores these. */
		text_set_add(used, FIRST_BOOT_SCRIPT);
		text_set_add(used, FIRST_BOOT_REPORT);
		text_set_add(used, BOOT_NETWORK_OWN);
		for (size_t i = 0; i < model_count(visit->model, RECORD_PROFILE); i++)
			variable_use_add_profile(used, model_at(visit->model, RECORD_PROFILE, i));
	}
	return used;
}

/* If the similar variable has a value too, as `suite` has beside a site's own `site`, a typing error is
 * only a guess. That guess counts for the disk, unless one scope sets both. */
static bool is_mistyped(const struct visit *visit, const char *name)
{
	struct text_set own = {0};

	variable_use_add_profile(&own, visit->vars->choice->profile);
	const char *meant = variable_use_near_miss(&own, name);
	const struct model_level *level = NULL, *meant_level = NULL;
	const bool is_unset =
		meant != NULL && model_var_of_levels(&visit->vars->levels,
					 visit->vars->choice->profile, meant, &meant_level) == NULL;
	const bool is_disk = meant != NULL && strcmp(meant, "disk") == 0;

	(void)model_var_of_levels(&visit->vars->levels, NULL, name, &level);
	text_set_fini(&own);
	return is_unset || (is_disk && level != meant_level);
}

static void review_variable(void *ctx, const Pxe__Variable *variable)
{
	const struct visit *visit = ctx;
	const struct text_set *used = used_variables(visit);
	const char *name = variable->name, *profile = visit->vars->choice->profile->name;
	char scope[SCOPE_BYTES], hint[VARIABLE_USE_HINT_BYTES];

	if (text_set_has(used, name) || text_set_has(&visit->in_args, name))
		return;
	const bool is_harm = is_mistyped(visit, name);

	if ((is_harm || has_room(visit)) &&
		is_first(visit, is_harm ? WARNING_VARIABLE_UNSET : WARNING_VARIABLE_UNUSED, name))
		warning_add(visit->check, WARNING_VARIABLE_UNUSED, "profile", 0,
			is_harm ? CODE(variable_mistyped, profile, name)
				: CODE(variable_unused__declare, profile, profile, name),
			"no profile uses the variable %s of %s%s", name,
			scope_of(visit->vars, name, scope), variable_use_hint(used, name, hint));
}

/* An installer's own variables include defaults of its recipe that the operator never set. They are
 * checked when they change, by warning_check_unused(). */
static void review_variables(struct visit *visit)
{
	const struct model_levels *levels = &visit->vars->levels;
	const Pxe__Profile *profile = visit->vars->choice->profile;

	for (size_t i = 0; i < levels->count; i++)
		variable_use_add_text(&visit->in_args, levels->level[i].more_args);
	model_each_var_of_levels(
		levels, boot_is_set(profile->disk_image) ? profile : NULL, review_variable, visit);
	text_set_fini(&visit->in_args);
}

void boot_review_host(struct boot_review *review, const struct model *model,
	const struct boot_vars *vars, const struct warning_check *check)
{
	struct visit visit = {.review = review, .model = model, .check = check, .vars = vars};

	if (!model_may_erase(model, vars->choice->host, vars->choice->profile))
		return;
	review_script(&visit);
	review_network(&visit);
	review_variables(&visit);
}

void boot_review_fini(struct boot_review *review)
{
	text_set_fini(&review->used);
	text_set_fini(&review->reported);
}
