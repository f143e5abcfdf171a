/* boot explain. */
#include "ctl/boot/machine_word.h"
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/value.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

static const struct table_column explain_columns[] = {
	{"VALUE", false, false}, {"RESULT", false, false}, {"FROM", false, false}};

static int print_explanation(
	struct ctl *ctl, const struct invocation *in, const Pxe__BootExplanation *explanation)
{
	struct table *table;

	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &explanation->base);
	if (command_text(in, "render") != NULL) {
		fputs(explanation->rendered, ctl->out);
		return CTL_OK;
	}
	table = table_new(explain_columns, ARRAY_COUNT(explain_columns));
	for (size_t i = 0; i < explanation->n_lines; i++) {
		table_cell(table, explanation->lines[i]->value);
		table_cell(table, explanation->lines[i]->result);
		table_cell(table, explanation->lines[i]->from);
	}
	show_table(ctl, table);
	if (command_flag(in, "script") && explanation->script[0] != '\0')
		fprintf(ctl->out, "\n%s", explanation->script);
	return CTL_OK;
}

/* An option as a field of a message. */
static void explain_text(
	const struct invocation *in, const char *option, char room[256], char **field)
{
	if (command_text(in, option) != NULL) {
		snprintf(room, 256, "%s", command_text(in, option));
		*field = room;
	}
}

static int cmd_boot_explain(struct ctl *ctl, const struct invocation *in)
{
	Pxe__BootExplainQuery query = PXE__BOOT_EXPLAIN_QUERY__INIT;
	const Pxe__AdminReply *reply;
	uint8_t mac[16], uuid[16];
	char arch[64], text[3][256], told[VALUE_TOLD_BYTES];
	int result;

	query.mac.data = mac;
	if (command_text(in, "uuid") != NULL) {
		if (text_uuid_parse(command_text(in, "uuid"), uuid) != 0) {
			return ctl_fail(ctl, CTL_USAGE, "--uuid '%s' is not a UUID",
				command_text(in, "uuid"));
		}
		query.uuid = (ProtobufCBinaryData){sizeof uuid, uuid};
	}
	if (command_text(in, "arch") != NULL) {
		const char *flaw = value_arch_flaw(command_text(in, "arch"), told);
		if (flaw != NULL)
			return ctl_fail(ctl, CTL_USAGE, "--arch %s", flaw);
		snprintf(arch, sizeof arch, "%s", command_text(in, "arch"));
		query.arch = arch;
	}
	explain_text(in, "class", text[0], &query.vendor_class);
	explain_text(in, "user-class", text[1], &query.user_class);
	explain_text(in, "render", text[2], &query.render);
	result = machine_word_mac(ctl, in->args[0], mac, &query.mac.len);
	if (result != CTL_OK)
		return result;
	result = client_request(ctl, &query.base, PXE__ADMIN_REPLY__BODY_EXPLANATION, &reply);
	return result == CTL_OK ? print_explanation(ctl, in, reply->explanation) : result;
}

static const struct command_option explain_options[] = {
	{"arch", "ARCH", false,
		"architecture, by name as above or by number (default: what the machine last "
		"sent, else uefi-x64)"},
	{"class", "TEXT", false, "assume this vendor class (default: what the machine last sent)"},
	{"user-class", "TEXT", false, "assume this user class"},
	{"render", "NAME", false,
		"print only this file, as the machine would receive it: a template of its "
		"profile, boot.ipxe, grub.cfg, pxelinux.cfg or extlinux.conf"},
	{"uuid", "UUID", false, "the machine's UUID"},
	{"script", NULL, false, "also show the iPXE script"},
};

const struct command explain_commands[] = {
	{"boot", "explain", "MAC|HOST", 1, 1, "show what a machine would boot, and why",
		"Each value comes from the last scope that sets it: cluster, subnet, pool, "
		"groups in their order, host.\n\n"
		"Architectures: bios, uefi-x86, uefi-x64, uefi-arm32, uefi-arm64, uefi-riscv64, "
		"uefi-x64-http, uefi-arm64-http and the others of option 93; for the full list "
		"see: pxectl option list --arch",
		"  pxectl boot explain 52:54:00:aa:00:02 --arch bios", OPTIONS(explain_options),
		cmd_boot_explain},
	{0},
};
