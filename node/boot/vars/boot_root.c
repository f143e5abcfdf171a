#include "node/boot/vars/boot_root.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/rule/profile/root_args.h"

#include <stdlib.h>
#include <string.h>

#define ETHERNET_BYTES 6

/* With BOOTIF, live-boot waits only 5 s for the link and 15 s for a lease. A switch port with the
 * spanning tree protocol needs 30 s. A later argument overrides this one. */
#define LIVE_BOOT_TIMEOUT " ethdevice-timeout=60"

/* Returns true if the operator's arguments select a device, which BOOTIF would override or duplicate. */
static bool selects_device(const struct boot_vars *vars, const char *more, bool is_dracut)
{
	static const char *const words[] = {" BOOTIF=", " live-netdev=", " ethdevice=", " bootdev=",
		" bond=", " team=", " bridge=", " vlan="};
	char *rendered = NULL;
	struct diag error;
	bool is_found = false;

	/* The caller reports the error when it renders all arguments. */
	if (boot_vars_render(vars, "args", more, &rendered, NULL, &error) != 0)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(words); i++)
		is_found |= strstr(rendered, words[i]) != NULL;
	is_found |= is_dracut && strstr(rendered, " ip=") != NULL;
	free(rendered);
	return is_found;
}

/* dracut.cmdline(7). In proxy mode the subnet may be undeclared, and dracut halts without a netmask. */
static void add_dracut_address(const struct boot_vars *vars, struct strbuf *out)
{
	if (vars->ip4[0] != '\0' && vars->netmask[0] == '\0')
		strbuf_add(out, ROOT_ARGS_DHCP);
	else if (vars->mtu != 0)
		strbuf_printf(out, ROOT_ARGS_STATIC ":%u", vars->mtu);
	else
		strbuf_add(out, ROOT_ARGS_STATIC);
}

static char *add_network(const struct boot_vars *vars, const char *args)
{
	const char *dracut = strstr(args, ROOT_ARGS_DRACUT);
	const char *live_boot = strstr(args, ROOT_ARGS_LIVE_BOOT);
	const char *rest = dracut != NULL      ? dracut
			   : live_boot != NULL ? live_boot
					       : strstr(args, ROOT_ARGS_CASPER);
	struct strbuf out = {0};

	if (rest == NULL)
		return mem_strdup(args);
	strbuf_printf(&out, "%.*s", (int)(rest - args), args);
	/* The other initrds get the MTU by DHCP. */
	if (dracut != NULL) {
		add_dracut_address(vars, &out);
		rest += strlen(ROOT_ARGS_STATIC);
	}
	const char *card = strstr(rest, ROOT_ARGS_CARD);

	if (card != NULL) {
		strbuf_add_bytes(&out, rest, (size_t)(card - rest));
		rest = card + strlen(ROOT_ARGS_CARD);
		if (vars->client->mac_bytes == ETHERNET_BYTES &&
			!selects_device(vars, rest, dracut != NULL))
			strbuf_printf(&out, ROOT_ARGS_CARD "%s",
				live_boot != NULL ? LIVE_BOOT_TIMEOUT : "");
	}
	strbuf_add(&out, rest);
	return strbuf_take(&out);
}

/* Returns ROOT_SYSTEM_NONE if the version does not name it, or if the profile has another initrd. */
static enum root_system system_of_image(const struct boot_vars *vars)
{
	const Pxe__Profile *profile = vars->choice->profile;
	struct boot_image image;
	struct diag problem;

	if (profile->n_initrd == 0 || strcmp(profile->initrd[0], ROOT_IMAGE_INITRD) != 0 ||
		!boot_image_open(vars->source, vars->choice->image, &image, &problem))
		return ROOT_SYSTEM_NONE;
	for (enum root_system system = ROOT_LIVE_BOOT; system < ROOT_SYSTEMS; system++)
		if (boot_image_look(&image, root_system_file(system)) == 1)
			return system;
	return ROOT_SYSTEM_NONE;
}

char *boot_root_complete(const struct boot_vars *vars, const char *args, struct diag *ret_error)
{
	struct root_args root = root_args_read(args);

	if (root.system != ROOT_SYSTEM_NONE)
		root.system = system_of_image(vars);
	if (root.system == ROOT_SYSTEM_NONE)
		return add_network(vars, args);
	char *adapted = root_args_write(&root);

	if (adapted == NULL) {
		diag_set(ret_error, CODE_ONLY(args_invalid),
			"the initrd of image %s (%s) cannot load its root by HTTP: use --by nfs",
			vars->choice->image, root_system_name(root.system));
		return NULL;
	}
	char *complete = add_network(vars, adapted);

	free(adapted);
	return complete;
}
