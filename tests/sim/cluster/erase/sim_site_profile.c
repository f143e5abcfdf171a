/* The profiles of the simulated installers. */
#include "tests/sim/cluster/erase/sim_erase.h"

#include "proto/msg/msg_copy.h"

const char *const sim_installer_names[SIM_INSTALLERS] = {"permit", "report", "silent"};

struct profile {
	Pxe__Put put;
	Pxe__Profile profile;
	Pxe__Template template, *templates[1];
	char file[8], answers[40], script[120];
	struct sim_first_boot first_boot;
};

/* "clearpart" makes a profile an erasing one even if it does not report. */
static void fill_profile(struct sim *sim, const char *name, enum sim_installer installer,
	unsigned edition, struct profile *ret)
{
	static char always[] = "always";
	const char *url = installer == SIM_INSTALLER_PERMIT ? "{{permit_url}}" : "";
	char mark[24] = "";

	*ret = (struct profile){.put = PXE__PUT__INIT,
		.profile = PXE__PROFILE__INIT,
		.template = PXE__TEMPLATE__INIT,
		.templates = {&ret->template},
		.file = "answers"};
	if (edition != 0)
		snprintf(mark, sizeof mark, " edition=%u", edition);
	snprintf(ret->script, sizeof ret->script,
		"#!ipxe\ninstall %s once={{#once}}{{once}}{{/once}}%s %s\n",
		sim_installer_names[installer], mark, url[0] != '\0' ? url : "{{phone_home}}");
	snprintf(ret->answers, sizeof ret->answers, "clearpart\n%s\n", url);
	ret->template.name = ret->file;
	ret->template.text = ret->answers;
	ret->profile.name = (char *)(uintptr_t)name;
	ret->profile.script = ret->profile.grub_script = ret->script;
	ret->profile.templates = ret->templates;
	ret->profile.n_templates = 1;
	if (installer == SIM_INSTALLER_PERMIT)
		ret->profile.permit = always;
	if (installer != SIM_INSTALLER_SILENT) {
		ret->profile.ends = PXE__ENDS__ENDS_REPORT;
		ret->profile.time_limit_s =
			installer == SIM_INSTALLER_REPORT ? sim_between(sim, 5, 20) : 0;
	}
	if (edition != 0 && installer == SIM_INSTALLER_PERMIT)
		ret->profile.time_limit_s = SIM_EDITION_LIMIT_S;
	if (edition != 0 && sim->options.has_first_boot)
		sim_http_add_first_boot(&ret->profile, &ret->first_boot);
	ret->profile.every_boot =
		edition == 0 &&
		model_state_level(replica_model(sim->node[0].replica)) >= STATE_LEVEL_EVERY_BOOT;
	ret->put.object_case = PXE__PUT__OBJECT_PROFILE;
	ret->put.level = state_level_max();
	ret->put.profile = &ret->profile;
}

static void put_profile(struct sim *sim, enum sim_installer installer)
{
	struct profile profile;

	fill_profile(sim, sim_installer_names[installer], installer, 0, &profile);
	sim_site_put(sim, &profile.put);
}

void sim_site_send_profile(
	struct sim *sim, const char *name, enum sim_installer installer, unsigned edition)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	struct profile profile;
	char text[40];

	fill_profile(sim, name, installer, edition, &profile);
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &profile.put;
	snprintf(text, sizeof text, "edition %u: installer %s", edition,
		sim_installer_names[installer]);
	sim_site_send(sim, &command, text);
}

static void put_default_profile(struct sim *sim)
{
	Pxe__Settings settings = *model_settings(replica_model(sim->node[0].replica));
	Pxe__Put object = PXE__PUT__INIT;
	char local[] = "local";

	settings.profile = local;
	object.object_case = PXE__PUT__OBJECT_SETTINGS;
	object.settings = msg_copy(&settings.base);
	sim_site_put(sim, &object);
	pxe__settings__free_unpacked(object.settings, NULL);
}

void sim_site_put_profiles(struct sim *sim)
{
	put_default_profile(sim);
	for (unsigned i = 0; i < SIM_INSTALLERS; i++)
		put_profile(sim, i);
}
