#include "node/boot/vars/boot_root.h"

#include "node/boot/boot_service.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_member.h"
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

	/* The caller reports the error when it renders all arguments. */
	if (boot_vars_render(vars, "args", more, &rendered, NULL, &error) != 0)
		return false;
	const bool is_found = text_contains_any(rendered, words, ARRAY_COUNT(words)) ||
			      (is_dracut && strstr(rendered, " ip=") != NULL);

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
static enum root_system system_of_image(const Pxe__Profile *profile, const struct boot_image *image)
{
	if (profile->n_initrd == 0 || strcmp(profile->initrd[0], ROOT_IMAGE_INITRD) != 0)
		return ROOT_SYSTEM_NONE;
	for (enum root_system system = ROOT_LIVE_BOOT; system < ROOT_SYSTEMS; system++)
		if (boot_image_look(image, root_system_file(system)) == 1)
			return system;
	return ROOT_SYSTEM_NONE;
}

bool boot_root_has_files(const struct model_levels *levels)
{
	for (size_t i = 0; i < levels->count; i++)
		if (levels->level[i].file_count > 0)
			return true;
	return false;
}

void boot_root_add_servers(
	const struct boot_source *source, const struct boot_client *client, struct strbuf *out)
{
	const Pxe__Settings *settings = source->settings(source->ctx);
	const char *interface = boot_client_interface(source, client);
	const ipaddr service_ip = boot_service_root(source, client, settings, false);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const char *separator = "";
	size_t count = 0;

	for (uint64_t id = 1; id < settings->next_member_id && count < MODEL_MEMBERS_MAX; id++) {
		const Pxe__Member *member = source->member(source->ctx, id);

		if (member != NULL && msg_member_serves(member) && !member->removing &&
			msg_member_ip_on(member, interface, false) != 0)
			members[count++] = member;
	}
	if (service_ip != 0 && count > 0) {
		strbuf_printf(out, "%s:%u", TEXT_IP(service_ip), members[0]->http_port);
		separator = ",";
	}
	for (size_t i = 0; i < count; i++, separator = ",") {
		const Pxe__Member *member =
			members[(i + hash_mixed(client->mac, client->mac_bytes, 0) % count) %
				count];

		strbuf_printf(out, "%s%s:%u", separator,
			TEXT_IP(msg_member_ip_on(member, interface, false)), member->http_port);
	}
}

/* ctl/image/root/root-client.sh reads these arguments. Those of the operator follow, so that an init= there wins. */
static char *add_client(const struct boot_vars *vars, const char *more)
{
	struct strbuf out = {0};

	strbuf_add(&out, "init=/" ROOT_CLIENT " pxe.nodes=");
	boot_root_add_servers(vars->source, vars->client, &out);
	strbuf_printf(&out, " pxe.root={{image}}{{#mac}} pxe.mac={{mac_dash}}{{/mac}}%s%s%s%s%s",
		vars->once[0] != '\0' ? " pxe.once=" : "", vars->once,
		boot_root_has_files(&vars->levels) ? " pxe.wait" : "", more[0] != '\0' ? " " : "",
		more);
	return strbuf_take(&out);
}

char *boot_root_complete(const struct boot_vars *vars, const char *args, struct diag *ret_error)
{
	struct root_args root = root_args_read(args);
	struct boot_image image;
	struct diag problem;

	if (root.system == ROOT_SYSTEM_NONE ||
		!boot_image_open(vars->source, vars->choice->image, &image, &problem) ||
		image.version == NULL)
		return add_network(vars, args);
	const enum root_system system = system_of_image(vars->choice->profile, &image);
	char *more = root_has_client(image.version) ? add_client(vars, root.more) : NULL;

	if (more == NULL && boot_root_has_files(&vars->levels)) {
		diag_set(ret_error, CODE(files_undeliverable__root, image.name),
			"the root in image %s cannot fetch the machine's files", image.name);
		return NULL;
	}
	root.system = system != ROOT_SYSTEM_NONE ? system : root.system;
	root.more = more != NULL ? more : root.more;
	char *adapted = root_args_write(&root);
	char *complete = adapted != NULL ? add_network(vars, adapted) : NULL;

	if (adapted == NULL)
		diag_set(ret_error, CODE_ONLY(args_invalid),
			"the initrd of image %s (%s) cannot load its root by HTTP: use --by nfs",
			vars->choice->image, root_system_name(root.system));
	free(adapted);
	free(more);
	return complete;
}
