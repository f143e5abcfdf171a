/* profile vars: the variables of a profile, with their meaning. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "ctl/system/recipe_profile.h"
#include "ctl/system/recipe_set.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/profile_job.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/rule/variable/own_network.h"
#include "proto/rule/variable/ssh_key.h"
#include "proto/rule/variable/variable_use.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define VALUE_SHOWN_BYTES 24
#define JOB(name)         (1u << PROFILE_JOB_##name)
#define INSTALLATIONS     (JOB(INSTALL) | JOB(WRITE_IMAGE))

/* The variables that the nodes and the agent read. */
static const struct {
	const char *name;
	unsigned jobs;
	const char *meaning;
} built_in[] = {
	{FIRST_BOOT_SCRIPT, INSTALLATIONS, "script that the installed system runs once, as root"},
	{FIRST_BOOT_REPORT, INSTALLATIONS,
		"'no' if the installed system cannot report to the nodes"},
	{BOOT_NETWORK_OWN, INSTALLATIONS,
		"'yes' to ignore the host's bond, VLANs and static addresses"},
	{"disk", JOB(WRITE_IMAGE),
		"the disk to erase, as a path or a rule; needed if the machine has several"},
	{SSH_KEY_VARIABLE, JOB(WRITE_IMAGE),
		"public SSH keys of the image's default user, one per line"},
	{"lldp_wait", JOB(INSPECT), "time to wait for the switch's LLDP frames, such as 5s"},
};

struct listing {
	const Pxe__Profile *profile;
	const struct recipe *recipe; /* may be NULL */
	struct text_set used;
	struct text_set names; /* also those that the profile only sets */
};

/* A profile does not name its recipe. Returns 0 if it cannot come from this one. */
static size_t likeness(const struct listing *listing, const struct recipe *recipe)
{
	char *kernels = mem_printf("@(%s)", recipe->kernel != NULL ? recipe->kernel : "/");
	const bool has_kernel =
		fnmatch(kernels, listing->profile->kernel, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
	size_t score = 0;

	free(kernels);
	if (!has_kernel || profile_job_of(listing->profile)->progress != NULL)
		return 0;
	for (size_t i = 0; i < recipe->unattended.template_count; i++)
		score += recipe_profile_template(
				 listing->profile, recipe->unattended.templates[i].name) != NULL;
	/* A kernel that is just called vmlinuz proves nothing. */
	if (score == 0 && strcmp(listing->profile->kernel, "vmlinuz") == 0)
		return 0;
	for (size_t i = 0; i < recipe->var_count; i++)
		score += text_set_has(&listing->used, recipe->vars[i].name);
	return score;
}

static const struct recipe *find_recipe(const struct listing *listing, const struct recipe_set *set)
{
	const struct recipe *best = NULL;
	size_t best_score = 0;

	for (size_t i = 0; i < set->count; i++) {
		const size_t score = likeness(listing, set->recipes[i]);

		if (score > best_score) {
			best = set->recipes[i];
			best_score = score;
		}
	}
	return best;
}

/* Returns "" if it is not known. */
static const char *meaning_of(const struct listing *listing, const char *name)
{
	const Pxe__Profile *profile = listing->profile;
	const struct recipe *recipe = listing->recipe;
	const char *rule = msg_variable_value(profile->accepts, profile->n_accepts, name);

	if (!text_set_has(&listing->used, name))
		return "";
	if (rule != NULL && strchr(rule, ' ') != NULL)
		return strchr(rule, ' ') + 1;
	for (size_t i = 0; recipe != NULL && i < recipe->var_count; i++)
		if (strcmp(recipe->vars[i].name, name) == 0 && recipe->vars[i].help != NULL)
			return recipe->vars[i].help;
	for (size_t i = 0; i < ARRAY_COUNT(built_in); i++)
		if (strcmp(built_in[i].name, name) == 0 &&
			(built_in[i].jobs >> profile_job_of(profile)->id & 1) != 0)
			return built_in[i].meaning;
	return "";
}

static bool is_sensitive(const struct recipe *recipe, const char *name)
{
	for (size_t i = 0; recipe != NULL && i < recipe->var_count; i++)
		if (strcmp(recipe->vars[i].name, name) == 0)
			return recipe->vars[i].may_be_secret;
	return false;
}

static bool add_secret(void *names, const char *name)
{
	text_set_add(names, name);
	return true;
}

static json_t *secrets_json(const Pxe__Profile *profile)
{
	struct text_set names = {0};
	json_t *list = json_array();

	(void)rule_profile_each_secret(profile, add_secret, &names);
	for (size_t i = 0; i < names.count; i++)
		json_array_append_new(list, msg_json_text(names.texts[i]));
	text_set_fini(&names);
	return list;
}

static int print_json(const struct ctl *ctl, const struct listing *listing)
{
	json_t *list = json_array();

	for (size_t i = 0; i < listing->names.count; i++) {
		const char *name = listing->names.texts[i];
		const char *value =
			msg_variable_value(listing->profile->vars, listing->profile->n_vars, name);

		json_array_append_new(
			list, json_pack("{s:s, s:o, s:b, s:o, s:b}", "name", name, "value",
				      value != NULL ? msg_json_text(value) : json_null(), "used",
				      text_set_has(&listing->used, name), "meaning",
				      msg_json_text(meaning_of(listing, name)), "sensitive",
				      is_sensitive(listing->recipe, name)));
	}
	json_t *document =
		json_pack("{s:o, s:o}", "vars", list, "secrets", secrets_json(listing->profile));

	ctl_record(ctl, json_incref(document));
	return ctl_print_document(ctl, document);
}

static void add_value_cell(struct table *table, const char *value)
{
	size_t bytes = 0;

	while (bytes < VALUE_SHOWN_BYTES && strchr("\r\n", value[bytes]) == NULL &&
		text_utf8_bytes(value + bytes) > 0)
		bytes += text_utf8_bytes(value + bytes);
	table_cellf(table, "%.*s%s", (int)bytes, value, value[bytes] != '\0' ? "..." : "");
}

static int print_table(const struct ctl *ctl, const struct listing *listing)
{
	static const struct table_column columns[] = {
		{.title = "NAME"}, {.title = "VALUE"}, {.title = "MEANING"}};
	struct table *table = table_new(columns, ARRAY_COUNT(columns));

	for (size_t i = 0; i < listing->names.count; i++) {
		const char *name = listing->names.texts[i];
		const char *value =
			msg_variable_value(listing->profile->vars, listing->profile->n_vars, name);

		table_cell(table, name);
		add_value_cell(table, value != NULL ? value : "");
		table_cell(table, text_set_has(&listing->used, name)
					  ? meaning_of(listing, name)
					  : "(not used by this profile)");
	}
	return show_table(ctl, table);
}

static int print_listing(const struct ctl *ctl, const struct listing *listing)
{
	if (ctl->format == CTL_JSON)
		return print_json(ctl, listing);
	if (ctl->format != CTL_NAME)
		return print_table(ctl, listing);
	for (size_t i = 0; i < listing->names.count; i++)
		fprintf(ctl->out, "%s\n", listing->names.texts[i]);
	return CTL_OK;
}

static int list_variables(const struct ctl *ctl, const Pxe__Profile *profile)
{
	struct listing listing = {.profile = profile};
	struct recipe_set recipes;

	variable_use_add_profile(&listing.used, profile);
	variable_use_add_profile(&listing.names, profile);
	for (size_t i = 0; i < profile->n_vars; i++)
		text_set_add(&listing.names, profile->vars[i]->name);
	ARRAY_SORT(listing.names.texts, listing.names.count, text_compare);
	(void)recipe_set_load(ctl, NULL, &recipes);
	listing.recipe = find_recipe(&listing, &recipes);
	const int result = print_listing(ctl, &listing);

	recipe_set_fini(&recipes);
	text_set_fini(&listing.names);
	text_set_fini(&listing.used);
	return result;
}

static int cmd_profile_vars(struct ctl *ctl, const struct invocation *in)
{
	ProtobufCMessage *profile;
	uint64_t revision;
	int result = objects_fetch(ctl, kind_of(KIND(PROFILE)), in->args[0], &revision, &profile);

	return result == CTL_OK ? list_variables(ctl, (const void *)profile) : result;
}

const struct command profile_vars_commands[] = {
	{"profile", "vars", "NAME", 1, 1, "list a profile's variables and their meaning",
		"The values are the profile's own, which a group or host can override. To describe "
		"a variable of your own, give the profile --accepts 'NAME=* MEANING'.",
		"  pxectl profile vars debian", NO_OPTIONS, cmd_profile_vars},
	{0},
};
