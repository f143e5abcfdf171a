/* image add-agent: the agent's image, and the profile that inspects machines with it. */
#include "ctl/cli/directory.h"
#include "ctl/client/client.h"
#include "ctl/image/profile/profile_agent.h"
#include "ctl/image/transfer/image_set.h"
#include "proto/base/version.h"
#include "proto/host/process.h"
#include "proto/rule/profile/profile_job.h"

#include <string.h>
#include <unistd.h>

static int build(struct ctl *ctl, const struct invocation *in, const char *arch, const char *image)
{
	const char *sources = command_text(in, "sources");
	char script[PATH_MAX], built[PATH_MAX];
	struct temp_tree tree = {0};
	const char *words[COMMAND_GIVEN_MAX + 5] = {
		script, tree.path, arch, sources != NULL ? sources : ""};
	int result = temp_tree_open(ctl, &tree);

	if (result != CTL_OK)
		return result;
	directory_find_shipped("lib/pxecluster/build-agent", script);
	for (size_t count = 4, iterator = 0;
		(words[count] = command_next(in, "package", &iterator)) != NULL;)
		count++;
	ctl_note(ctl,
		"downloading and unpacking Debian's packages for %s; this takes a minute or two",
		arch);
	int code = process_run(words, NULL, NULL, NULL);
	snprintf(built, sizeof built, "%s/image", tree.path);
	if (code == 0)
		result = image_set_push_directory(ctl, image, built, NULL);
	else if (code < 0)
		result = ctl_fail(ctl, CTL_REFUSED, "cannot run %s: %s", script, strerror(-code));
	else
		result = ctl_fail(
			ctl, CTL_REFUSED, "the agent was not built, and nothing was changed");
	temp_tree_close(&tree);
	return result;
}

/* Takes the image from the package pxecluster-agent-ARCH, unless an option asks for other contents. */
static int provide(
	struct ctl *ctl, const struct invocation *in, const char *arch, const char *image)
{
	char name[64], packaged[PATH_MAX];

	snprintf(name, sizeof name, "lib/pxecluster/agent-" PXE_VERSION "-%s", arch);
	directory_find_shipped(name, packaged);
	if (command_text(in, "package") != NULL || command_text(in, "sources") != NULL ||
		access(packaged, F_OK) != 0)
		return build(ctl, in, arch, image);
	ctl_note(ctl, "taking the agent from %s", packaged);
	return image_set_push_directory(ctl, image, packaged, NULL);
}

/* Sites may have had objects of these names before there was an agent. */
static int check_names(struct ctl *ctl, const char *image, const char *name, bool *ret_has_profile)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];
		const struct profile_job *job = profile_job_of(profile);

		if (strcmp(profile->image, image) == 0 && job->progress == NULL)
			result = ctl_fail(ctl, CTL_CONFLICT,
				"profile %s uses another image named %s: copy that to a new name with pxectl image tag, and change the profile",
				profile->name, image);
		if (strcmp(profile->name, name) != 0)
			continue;
		*ret_has_profile = true;
		if (job->id != PROFILE_JOB_INSPECT)
			ctl_hint(ctl,
				"your profile %s is kept. For inspections: pxectl profile add NAME --image %s --ends inventory",
				name, image);
	}
	return result;
}

static int cmd_image_add_agent(struct ctl *ctl, const struct invocation *in)
{
	const char *arch = command_text(in, "arch") != NULL ? command_text(in, "arch") : "amd64";
	bool is_arm = strcmp(arch, "arm64") == 0, has_profile = false;
	const char *image = is_arm ? PROFILE_AGENT_IMAGE "-arm64" : PROFILE_AGENT_IMAGE;
	const char *profile = is_arm ? "inspect-arm64" : "inspect";
	FILE *out = ctl->out;

	if (!is_arm && strcmp(arch, "amd64") != 0)
		return ctl_fail_field(
			ctl, "arch", CTL_USAGE, "--arch %s: use amd64 or arm64", arch);
	int result = check_names(ctl, image, profile, &has_profile);
	if (result == CTL_OK)
		result = provide(ctl, in, arch, image);
	if (result != CTL_OK || has_profile)
		return result;
	fflush(out);
	ctl->out = ctl->err; /* -o json is one document: the image */
	result = command_call(ctl, in,
		COMMAND_WORDS("profile", "add", profile, "--image", image, "--ends", "inventory"));
	ctl->out = out;
	return result;
}

static const struct command_option agent_options[] = {
	{"arch", "amd64|arm64", false, "architecture of the machines (default amd64)"},
	{"package", "NAME|FILE.deb", true,
		"another package with firmware or a newer kernel; for a foreign architecture, its pxectl package"},
	{"sources", "FILE", false, "apt sources (.list or .sources) instead of this host's"},
};

const struct command agent_commands[] = {
	{"image", "add-agent", "", 0, 0,
		"add the agent, which inspects machines and writes disk images",
		"Creates the image agent and the profile inspect; for arm64, agent-arm64 and "
		"inspect-arm64. The image comes from this version's package pxecluster-agent-ARCH. "
		"Without that, or with --package or --sources, it is built from Debian's kernel, "
		"driver and firmware packages. Nothing is installed on this host. Run it again "
		"after an upgrade.",
		"  pxectl image add-agent\n  pxectl boot once n07 inspect --power-cycle --wait",
		OPTIONS(agent_options), cmd_image_add_agent},
	{0},
};
