/* doctor: what is wrong here, and what to do about it. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_upgrade.h"
#include "ctl/doctor/doctor.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "proto/finding/node_state.h"
#include "proto/rule/kind.h"
#include "store/migrate/old_key.h"

#include <errno.h>
#include <jansson.h>
#include <pthread.h>
#include <string.h>

#define DOCTOR_ASK_MS 3000

static const char *const level_words[] = {"ok", "note", "warn", "bad"};

static void print_lines(const struct doctor *doctor)
{
	static const char *const colors[] = {"\033[32m", "\033[36m", "\033[33m", "\033[31m"};
	const struct ctl *ctl = doctor->ctl;

	for (size_t i = 0; i < doctor->list.count; i++) {
		const struct finding *finding = &doctor->list.item[i];
		fprintf(ctl->out, "%s%-4s%s  %-16s  %s\n", ctl->color ? colors[finding->level] : "",
			level_words[finding->level], ctl->color ? "\033[0m" : "", finding->what,
			finding->diag.text);
	}
}

static void print_json(const struct doctor *doctor)
{
	json_t *list = json_array(), *all = mem_check(json_pack("{s:o}", "findings", list));

	for (size_t i = 0; i < doctor->list.count; i++) {
		const struct finding *finding = &doctor->list.item[i];
		json_t *item = json_pack(
			"{s:s, s:s}", "level", level_words[finding->level], "what", finding->what);

		json_object_update_new(item, diagnostic_json(&finding->diag));
		json_array_append_new(list, item);
	}
	ctl_print_document(doctor->ctl, all);
}

static bool is_bad(const struct doctor *doctor)
{
	for (size_t i = 0; i < doctor->list.count; i++)
		if (doctor->list.item[i].level == FINDING_BAD)
			return true;
	return false;
}

static const char *why_no_answer(const struct doctor *doctor)
{
	switch (doctor->conf_error) {
	case 0: return "no node answers; check this one: systemctl status pxecluster";
	case -ENOENT:
		return "no node answers, and this host is not a node; name a node with --endpoint, "
		       "or run doctor on one";
	case -EACCES:
		return "not checked, because this user cannot read node.yaml; run: sudo pxectl doctor";
	default: return "not checked; correct node.yaml first";
	}
}

static void check_cluster(struct doctor *doctor)
{
	char text[DIAG_TEXT_BYTES];

	if (doctor->status == NULL) {
		finding_add(&doctor->list, FINDING_BAD, "cluster", CODE(unreachable), "%s",
			why_no_answer(doctor));
		return;
	}
	finding_list(doctor->status, FOR_DOCTOR, NULL, &doctor->list);
	if (!finding_is_out(doctor->status) &&
		cmd_upgrade_text(doctor->status, text, sizeof text)[0] != '\0')
		finding_add(&doctor->list,
			finding_has_old_state(doctor->status) ? FINDING_NOTE : FINDING_OK,
			"upgrade", CODE(ok), "%s", text);
}

/* ---- the certificate authority of the HTTP API: people import it into browsers, so it must not be able
 * to certify other sites, and it should cover every node. */

static void check_coverage(struct doctor *doctor, const Pxe__Authority *authority)
{
	enum finding_level level =
		FINDING_OK; /* a node whose name is missing works by its address */
	char text[300];
	struct strbuf names = strbuf_over(text, sizeof text);

	for (size_t i = 0; i < authority->n_not_permitted; i++) {
		ipaddr ip;

		strbuf_item(&names, ", ", "%s", authority->not_permitted[i]);
		if (text_ip_parse(authority->not_permitted[i], &ip) == 0)
			level = FINDING_WARN;
	}
	finding_add(&doctor->list, level, "API authority", CODE_ONLY(authority_names),
		"its name constraints do not permit %s, so HTTPS clients cannot verify a node under "
		"these names; to include them: pxectl cluster ca --new",
		text);
}

static void doctor_authority(struct doctor *doctor)
{
	Pxe__AuthorityQuery query = PXE__AUTHORITY_QUERY__INIT;
	const Pxe__AdminReply *reply;

	if (client_try_request(
		    doctor->ctl, &query.base, PXE__ADMIN_REPLY__BODY_AUTHORITY, &reply) != CTL_OK)
		return; /* the API was never on */
	const Pxe__Authority *authority = reply->authority;

	if (authority->unconstrained) {
		finding_add(&doctor->list, FINDING_WARN, "API authority",
			CODE(authority_unconstrained),
			"it has no name constraints, so a browser that imported it trusts this "
			"cluster's key for any site. Replace it with pxectl cluster ca --new, "
			"and delete the old one from browsers");
	} else if (authority->n_not_permitted > 0) {
		check_coverage(doctor, authority);
	}
}

/* ---- keys */

/* A suspended key stops the tools that use it, perhaps long after the restore that suspended it. */
static void doctor_keys(struct doctor *doctor)
{
	const Pxe__ObjectList *keys;
	size_t count = 0;

	if (client_try_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_OPERATOR, "", &keys) != CTL_OK)
		return;
	for (size_t i = 0; i < keys->n_operators; i++)
		count += old_key_read(keys->operators[i]).suspended != 0;
	if (count > 0)
		finding_add(&doctor->list, FINDING_WARN, "keys", CODE_ONLY(keys_suspended),
			"%zu of %zu suspended since a restore or a recovery. Check pxectl key list, "
			"then run pxectl key confirm NAME or pxectl key revoke NAME",
			count, keys->n_operators);
}

/* ---- the command */

static void load_conf(struct doctor *doctor, struct node_conf *conf)
{
	char error[NODE_CONF_ERROR_BYTES];
	int result = node_conf_load(doctor->ctl->directory, conf, error, sizeof error);

	doctor->conf_error = result;
	if (result == 0)
		doctor->conf = conf;
	else if (result != -ENOENT)
		finding_add(
			&doctor->list, FINDING_BAD, "node.yaml", CODE(config_invalid), "%s", error);
}

static void load_objects(struct doctor *doctor)
{
	struct ctl *ctl = doctor->ctl;
	const Pxe__ObjectList *list;

	(void)client_try_objects(ctl, KIND(SUBNET), "", &doctor->subnets);
	(void)client_try_objects(ctl, KIND(POOL), "", &doctor->pools);
	(void)client_objects(ctl, KIND(PROFILE), "", &doctor->profiles);
	(void)image_lists_load(ctl, &doctor->lists);
	if (client_objects(ctl, KIND(SETTINGS), "", &list) == CTL_OK)
		doctor->settings = list->settings;
}

/* The probes are 200 ms apart, so they run beside the other checks, on a copy of the doctor. */
static void *run_probes(void *ctx)
{
	struct doctor *copy = ctx;

	if (copy->conf != NULL) {
		doctor_service(copy);
		doctor_pools(copy);
	}
	return NULL;
}

static void run_checks(struct doctor *doctor, bool can_query)
{
	struct doctor copy = *doctor;
	pthread_t thread;

	copy.list = (struct findings){.count = 0};
	const bool has_thread = pthread_create(&thread, NULL, run_probes, &copy) == 0;

	doctor_local(doctor);
	check_cluster(doctor);
	if (can_query) {
		(void)client_try_objects(doctor->ctl, KIND(MACHINE), "", &doctor->machines);
		doctor_network(doctor);
		doctor_fetch(doctor);
		doctor_profiles(doctor);
		doctor_signers(doctor);
		doctor_authority(doctor);
		doctor_keys(doctor);
	}
	if (can_query && !cluster_is(doctor->status, CLUSTER_NO_QUORUM))
		doctor_root(doctor);
	if (has_thread)
		pthread_join(thread, NULL);
	else
		run_probes(&copy);
	for (size_t i = 0; i < copy.list.count; i++)
		ARRAY_PUSH(doctor->list.item, doctor->list.count, copy.list.item[i]);
	finding_clear(&copy.list);
}

static int cmd_doctor(struct ctl *ctl, const struct invocation *in)
{
	struct doctor *doctor = &(struct doctor){.ctl = ctl};
	struct node_conf conf;
	int result;

	(void)in;
	ctl->reads_old_state = true;
	load_conf(doctor, &conf);
	(void)client_try_status(ctl, NULL, DOCTOR_ASK_MS, &doctor->status);
	const bool can_query = doctor->status != NULL && !finding_has_old_state(doctor->status);

	if (can_query)
		load_objects(doctor);
	run_checks(doctor, can_query);
	if (ctl->format == CTL_JSON)
		print_json(doctor);
	else
		print_lines(doctor);
	result = is_bad(doctor) ? CTL_NO : CTL_OK;
	finding_clear(&doctor->list);
	return result;
}

const struct command doctor_commands[] = {
	{"doctor", NULL, "", 0, 0, "find problems and suggest fixes",
		"Checks the cluster and, on a node, also this host: interface, ports, firewall, disk, "
		"clock. Each line is ok, a note (something is not set up or was not checked), a "
		"warning or bad. Exit code 1 if anything is bad.",
		"  sudo pxectl doctor", NO_OPTIONS, cmd_doctor},
	{0},
};
