/* system add: the systems of `serve` and `cluster create`, for a cluster that is running. */
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/var_file.h"
#include "ctl/client/client.h"
#include "ctl/image/download/fetch_proxy.h"
#include "ctl/image/named/named.h"
#include "ctl/image/transfer/image_push.h"
#include "ctl/object/edit.h"
#include "ctl/serve/serve_menu.h"
#include "ctl/serve/serve_sources.h"
#include "ctl/serve/serve_step.h"

#include <stdlib.h>
#include <string.h>

static void system_add_report(const struct serve_systems *systems, bool menu_is_default)
{
	const struct ctl *ctl = systems->ctl;
	const char *profile = systems->count == 1 ? systems->names[0].text : "PROFILE";
	json_t *profiles = json_array();

	for (size_t i = 0; i < systems->count; i++) {
		const char *name = systems->names[i].text;

		json_array_append_new(profiles, json_string(name));
		fprintf(ctl->out, "profile %s is %s\n", name,
			serve_system_erases(systems) ? "ready for armed hosts"
						     : "in the boot menu");
	}
	ctl_record(ctl, json_pack("{s:o}", "profiles", profiles));
	fflush(ctl->out);
	if (menu_is_default)
		ctl_next(ctl,
			"Start a machine from the network. Unless it has another profile, it shows that menu.");
	else
		ctl_next(ctl,
			"To show the menu on machines without a profile:  pxectl cluster set profile=menu menu-timeout=" SERVE_MENU_TIMEOUT);
	ctl_next(ctl, "To boot it once on a declared host:  pxectl boot once HOST %s", profile);
	if (serve_system_erases(systems))
		ctl_note(ctl, "With these kernel arguments, it ERASES A DISK without asking.");
	else
		ctl_next(ctl,
			"To boot it always on a new host:  pxectl host add HOST --mac MAC --profile %s",
			profile);
}

static int system_add_all(struct serve_systems *systems)
{
	struct ctl *ctl = systems->ctl;
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(SETTINGS), NULL, &list);

	if (result != CTL_OK)
		return result;
	if (list->settings == NULL)
		return client_malformed(ctl);
	const bool menu_is_default = strcmp(list->settings->profile, "menu") == 0;

	if (list->settings->dhcp == PXE__DHCP_MODE__DHCP_ON && serve_step_lacks_gateway(ctl))
		systems->gateway_advice = "Otherwise, run pxectl subnet set NAME --gateway ADDRESS";
	ctl->omits_remedies = true;
	result = serve_sources_add(systems);
	ctl->omits_remedies = false;
	if (systems->count > 0)
		system_add_report(systems, menu_is_default);
	else if (result == CTL_OK)
		result = ctl_fail(ctl, CTL_USAGE, "no system was added");
	return result;
}

static int cmd_system_add(struct ctl *ctl, const struct invocation *in)
{
	struct serve_systems systems = {
		.ctl = ctl, .in = in, .name = command_text(in, "name"), .keeps_objects = true};
	int result = systems.name != NULL ? edit_check_name(ctl, "profile", systems.name) : CTL_OK;

	ctl->publishing = in;
	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = serve_sources_check(ctl, in);
	if (result == CTL_OK)
		result = fetch_proxy_exempt_nodes(ctl, in->args, in->arg_count);
	if (result == CTL_OK)
		result = recipe_set_load(ctl, NULL, &systems.recipes);
	if (result == CTL_OK)
		result = system_add_all(&systems);
	recipe_set_fini(&systems.recipes);
	free(systems.names);
	return result;
}

static const struct command_option system_add_options[] = {
	{"name", "NAME", false, "name of the image and the profile (default: that of the file)"},
	{"replace", NULL, false, "replace an image and a profile of that name"},
	{"args", "TEXT", false, "additional kernel arguments"},
	{"var", "NAME=VALUE", true, "variable for kernel arguments"},
	VAR_FILE_ROW,
	NAMED_MIRROR_OPTION,
	PUBLISH_OPTION,
};

const struct command system_add_commands[] = {
	{"system", "add", "SYSTEM|ISO|DIR|URL|KERNEL INITRD ...", 1, COMMAND_ARGS_MAX,
		"add systems to the boot menu, from a name, a file or a URL",
		"Takes the same arguments as serve and cluster create, and makes an image and a profile for each system. "
		"An installer is interactive; for an unattended one, continue with pxectl profile add-os.",
		"  pxectl system add ubuntu:24.04\n"
		"  pxectl system add ./systemrescue.iso\n"
		"  pxectl system add vmlinuz initrd.img --name rescue --args console=ttyS0",
		OPTIONS(system_add_options), cmd_system_add},
	{0},
};
