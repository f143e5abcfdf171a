#include "store/model/update/check_secret.h"

#include "proto/diag/codes/security.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_secret.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool check_secret_is_used(const Pxe__Profile *profile)
{
	return profile != NULL && rule_profile_uses_secrets(profile);
}

bool check_secret_absent(struct apply *a, const char *profile)
{
	if (!check_secret_is_used(model_profile(a->model, profile)))
		return true;
	internal_refuse_as(a, INVALID, ABOUT("profile", profile, CODE(secrets_need_once)),
		"profile %s uses secrets, which only a one-time boot receives, so it cannot be a usual profile or a menu item",
		profile);
	return false;
}

/* ---- arming ---- */

/* A trial rendering in which only secrets can be undefined. */
struct trial {
	const struct model *model;
	const char *host;
	const char *other; /* the value of every other name */
	char missing[TEMPLATE_SECRET_NAME_MAX + 1];
};

static const char *trial_value(void *ctx, const char *name)
{
	struct trial *trial = ctx;
	const char *secret = template_name_secret(name);
	if (secret == NULL)
		return trial->other;
	if (model_var_secret(trial->model, secret, trial->host) != NULL)
		return "x";
	snprintf(trial->missing, sizeof trial->missing, "%s", secret);
	return NULL;
}

static bool trial_fails(struct trial *trial, const char *text, const char *other)
{
	const struct template_values values = {trial, trial_value};
	struct template_place place;
	char *rendered = NULL, error[128];
	size_t bytes;
	trial->other = other;
	int err = template_render(text, &values, &rendered, &bytes, &place, error, sizeof error);
	free(rendered);
	return err == -ENOENT;
}

/* A secret in a section may not be needed. It is if the template fails whether the sections on other
 * names are all entered or all skipped. */
static bool check_values(struct apply *a, const Pxe__Profile *profile, const char *host)
{
	struct trial trial = {.model = a->model, .host = host};
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *template = profile->templates[i];
		if (!rule_profile_seeds(profile, template->name) ||
			!trial_fails(&trial, template->text, "x") ||
			!trial_fails(&trial, template->text, ""))
			continue;
		internal_refuse_as(a, INVALID, ABOUT("host", host, CODE(secret_missing)),
			"secret %s is not set for host %s, and profile %s needs it", trial.missing,
			host, profile->name);
		return false;
	}
	return true;
}

bool check_secret_boot(struct apply *a, const Pxe__Profile *profile, const Pxe__Host *host)
{
	const char *why = model_host_why_no_ip(a->model, host);
	if (why == NULL)
		return check_values(a, profile, host->name);
	internal_refuse_as(a, INVALID, ABOUT("host", host->name, CODE(secrets_need_address)),
		"secrets go only to the address of host %s, which is not known: %s", host->name,
		why);
	return false;
}

/* ---- profiles and settings ---- */

static bool has_https(const Pxe__Settings *settings)
{
	return settings != NULL && toggle_is_on(settings->https, DEFAULT_HTTPS);
}

/* An open boot keeps the rules that it was armed with, and its profile must keep fitting them. */
static bool check_open_boots(struct apply *a, const Pxe__Profile *profile)
{
	bool uses_secrets = rule_profile_uses_secrets(profile);
	const Pxe__Once *once;
	if (!tally_has(&a->model->census.open_profiles, profile->name))
		return true;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		if (once->secrets == uses_secrets || !once_is_open(once) ||
			!model_rollout_is_unpinned(a->model, once->rollout) ||
			strcmp(once->profile, profile->name) != 0)
			continue;
		internal_refuse_as(a, INVALID,
			ABOUT("profile", profile->name, CODE(secrets_while_armed)),
			"profile %s cannot %s using secrets while host %s is armed with it",
			profile->name, uses_secrets ? "start" : "stop", once->host);
		return false;
	}
	return true;
}

bool check_secret_profile(struct apply *a, const Pxe__Profile *profile)
{
	if (profile->secrets_by == PXE__SECRETS_BY__SECRETS_BY_HTTPS &&
		!has_https(model_settings(a->model))) {
		internal_refuse_as(a, INVALID,
			ABOUT("profile", profile->name, CODE(https_required)),
			"profile %s has secrets-by https, but the cluster does not serve HTTPS",
			profile->name);
		return false;
	}
	return check_open_boots(a, profile);
}

static bool check_https_port(struct apply *a, const Pxe__Settings *settings)
{
	uint32_t port = settings->https_port != 0 ? settings->https_port : DEFAULT_HTTPS_PORT;
	const Pxe__Member *member;
	for (size_t i = 0; (member = internal_at(a->model, RECORD_MEMBER, i)) != NULL; i++) {
		if (member->http_port != port)
			continue;
		internal_refuse_as(a, INVALID, CODE(https_port_in_use__http),
			"https-port %u is the HTTP port of node %s", port, member->name);
		return false;
	}
	return true;
}

bool check_secret_settings(struct apply *a, const Pxe__Settings *settings)
{
	const Pxe__Profile *profile;
	if (has_https(settings))
		return check_https_port(a, settings);
	for (size_t i = 0; (profile = internal_at(a->model, RECORD_PROFILE, i)) != NULL; i++) {
		if (profile->secrets_by != PXE__SECRETS_BY__SECRETS_BY_HTTPS)
			continue;
		internal_refuse_as(a, INVALID,
			ABOUT("profile", profile->name, CODE(https_required__on)),
			"https must stay on, because profile %s has secrets-by https",
			profile->name);
		return false;
	}
	return true;
}
