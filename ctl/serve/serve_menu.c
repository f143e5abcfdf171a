#include "ctl/serve/serve_menu.h"

#include "ctl/client/client.h"
#include "ctl/serve/serve_step.h"

#include <stdlib.h>
#include <string.h>

static char *make_script(const Pxe__ObjectList *list, struct strbuf *names)
{
	struct strbuf out = {0};

	strbuf_add(&out, "#!ipxe\nmenu Select what to boot\nitem local Local disk\n");
	for (size_t i = 0; i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];
		const char *mark = profile->ends == PXE__ENDS__ENDS_REPORT ? " (ERASES A DISK)"
				   : profile->n_templates > 0
					   ? " (has answer files: may erase a disk)"
					   : "";
		if (strcmp(profile->name, SERVE_MENU_PROFILE) == 0)
			continue;
		strbuf_printf(&out, "item %s %s%s\n", profile->name, profile->name, mark);
		strbuf_item(names, ", ", "%s%s", profile->name, mark);
	}
	/* The exit status 1 makes UEFI firmware try its next boot device. */
	strbuf_printf(&out,
		"choose --timeout %u selected || exit 1\n"
		"iseq ${selected} local && exit 1 ||\n"
		"chain --autofree --replace {{base_url}}/boot/{{mac_dash}}.ipxe?profile=${selected}&arch={{arch}}\n",
		SERVE_MENU_TIMEOUT_S * 1000);
	return strbuf_take(&out);
}

int serve_menu_store(struct ctl *ctl, struct strbuf *names)
{
	char name[] = SERVE_MENU_PROFILE;
	Pxe__Profile menu = PXE__PROFILE__INIT;
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(PROFILE), NULL, &list);

	if (result != CTL_OK)
		return result;
	menu.name = name;
	menu.script = make_script(list, names);
	result = serve_step_put_profile(ctl, &menu);
	free(menu.script);
	return result;
}
