#include "node/boot/installed/system_files.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url.h"
#include "proto/template/template_filter.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void system_files_add(struct system_files *files, enum system_use use, const char *path,
	unsigned mode, char *text)
{
	assert(path[0] == '/' && text != NULL);
	ARRAY_PUSH(files->items, files->count,
		(struct system_file){use, mode, mem_strdup(path), text});
}

void system_files_fini(struct system_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		free(files->items[i].path);
		free(files->items[i].text);
	}
	free(files->items);
	*files = (struct system_files){0};
}

char *system_files_show(const struct system_files *files, enum system_use use)
{
	struct strbuf out = {0};

	for (size_t i = 0; i < files->count; i++)
		if (files->items[i].use == use)
			strbuf_item(
				&out, "\n", "# %s\n%s", files->items[i].path, files->items[i].text);
	return strbuf_take(&out);
}

static void add_ignition_files(const struct system_files *files, struct strbuf *out)
{
	const char *separator = "";

	for (size_t i = 0; i < files->count; i++) {
		const struct system_file *file = &files->items[i];

		if (file->use == SYSTEM_UNIT || file->use == SYSTEM_NETPLAN ||
			file->use == SYSTEM_RESOLVER)
			continue;
		strbuf_printf(out,
			"%s{\"path\":\"%s\",\"mode\":%u,\"overwrite\":true,\"contents\":{\"source\":\"data:,",
			separator, file->path, file->mode);
		url_add_encoded(out, file->text, "");
		strbuf_add(out, "\"}}");
		separator = ",";
	}
}

static void add_ignition_units(const struct system_files *files, struct strbuf *out)
{
	template_filter_cb *add_json = template_filter_find("json", strlen("json"));
	const char *separator = "";

	for (size_t i = 0; i < files->count; i++) {
		const struct system_file *file = &files->items[i];

		if (file->use != SYSTEM_UNIT)
			continue;
		strbuf_printf(out, "%s{\"name\":\"%s\",\"enabled\":true,\"contents\":", separator,
			strrchr(file->path, '/') + 1);
		add_json(file->text, out);
		strbuf_add_char(out, '}');
		separator = ",";
	}
}

char *system_files_ignition(const struct system_files *files)
{
	struct strbuf out = {0};

	strbuf_add(&out, "{\"ignition\":{\"version\":\"3.3.0\"},\"storage\":{\"files\":[");
	add_ignition_files(files, &out);
	strbuf_add(&out, "]},\"systemd\":{\"units\":[");
	add_ignition_units(files, &out);
	strbuf_add(&out, "]}}");
	return strbuf_take(&out);
}

/* The shell script that writes the files. Its callers may test its status, which turns `set -e` off, so
 * it checks each step itself. It needs only what BusyBox has in Debian's installer. */

/* A disk image boots on after a failure, and runs the script again in its next boot. The file `error`
 * keeps first-boot.sh from reporting a success, and from running first_boot in each of those boots.
 * move-seed.sh creates the file in /run if another system has found the seed. */
static const char functions[] =
	"root=${1%/} written='' units=''\n"
	"[ -n \"$root\" ] || [ ! -e /run/pxecluster-foreign-seed ] || exit 0\n"
	"error=$root/etc/pxecluster-setup-error\n"
	"umask 022\n"
	"give_up() {\n"
	"\techo \"Error: $1\" >&2\n"
	"\t[ ! -d \"$root/etc\" ] || echo \"$1\" >\"$error\"\n"
	"\texit 1\n"
	"}\n"
	"has() {\n"
	"\t[ -e \"$root/usr/$1\" ] || [ -e \"$root/$1\" ]\n"
	"}\n"
	"make_room() {\n"
	"\ttop=$1\n"
	"\twhile [ ! -d \"$root${top%/*}/\" ]; do top=${top%/*}; done\n"
	"\twritten=\"$written $top\"\n"
	"\tmkdir -p \"$root${1%/*}\" && rm -f \"$root$1\"\n"
	"}\n"
	"put() {\n"
	"\tfile=$1 mode=$2\n"
	"\tshift 2\n"
	"\t{ make_room \"$file\" && (umask 077 && printf '%b\\n' \"$@\" >\"$root$file\") &&\n"
	"\t\tchmod \"$mode\" \"$root$file\"; } || give_up \"cannot write $file in the new system\"\n"
	"}\n"
	"enable_unit() {\n"
	"\tlink=/etc/systemd/system/$2.target.wants/$1\n"
	"\tfor directory in /etc /usr/lib /lib; do\n"
	"\t\t[ -f \"$root$directory/systemd/system/$1\" ] || continue\n"
	"\t\t{ make_room \"$link\" && ln -s \"$directory/systemd/system/$1\" \"$root$link\"; } || break\n"
	"\t\t[ \"$2\" != multi-user ] || units=\"$units $1\"\n"
	"\t\treturn 0\n"
	"\tdone\n"
	"\tgive_up \"cannot enable $1 in the new system\"\n"
	"}\n"
	"[ -d \"$root/etc\" ] || give_up \"no system is mounted at $1\"\n"
	"rm -f \"$error\"\n";

/* The earlier configuration stays in place unless the system has a manager for the new one. */
static const char network_begin[] =
	"set_aside() {\n"
	"\tfor file; do\n"
	"\t\t[ -f \"$file\" ] || continue\n"
	"\t\tkept=/var/lib/pxecluster/replaced${file#\"$root\"}\n"
	"\t\t{ make_room \"$kept\" && mv \"$file\" \"$root$kept\"; } || give_up \"cannot disable ${file#\"$root\"}\"\n"
	"\tdone\n"
	"}\n"
	"if has sbin/netplan && has lib/systemd/systemd-networkd; then\n"
	"\tmanager=netplan\n"
	"elif has sbin/NetworkManager; then\n"
	"\tmanager=NetworkManager\n"
	"elif has lib/systemd/systemd-networkd; then\n"
	"\tmanager=systemd-networkd\n"
	"else\n"
	"\tfinish\n"
	"\tgive_up \"the new system has none of netplan, NetworkManager and systemd-networkd\"\n"
	"fi\n"
	"set_aside \"$root\"/etc/netplan/*.yaml \"$root\"/etc/systemd/network/*cloud-init* \\\n"
	"\t\"$root\"/etc/sysconfig/network-scripts/ifcfg-* \"$root\"/etc/network/interfaces.d/*\n"
	"for profile in \"$root\"/etc/NetworkManager/system-connections/*; do\n"
	"\tif grep -Eqs '^type=(ethernet|802-3-ethernet|bond|vlan)$' \"$profile\"; then set_aside \"$profile\"; fi\n"
	"done\n"
	"if [ -f \"$root/etc/network/interfaces\" ]; then\n"
	"\tset_aside \"$root/etc/network/interfaces\"\n"
	"\tput /etc/network/interfaces 644 \"# $manager configures the network.\" 'auto lo' 'iface lo inet loopback'\n"
	"fi\n"
	"if [ -d \"$root/etc/cloud\" ]; then\n"
	"\tput /etc/cloud/cloud.cfg.d/99-pxecluster-network.cfg 644 'network: {config: disabled}'\n"
	"fi\n";

static const char network_end[] =
	"service=${manager#netplan}\n"
	"enable_unit \"${service:=systemd-networkd}.service\" multi-user\n"
	"enable_unit \"$service-wait-online.service\" network-online\n";

/* Debian has no systemd-resolved by default, and networkd alone does not write resolv.conf. */
static const char lacks_resolver[] =
	"if [ $manager != NetworkManager ] && ! readlink \"$root/etc/resolv.conf\" | grep -q systemd/resolve; then\n";

/* Unlike restorecon, setfiles also works while the installer runs without SELinux. */
static const char labels[] =
	"policy=$(sed -n 's/^SELINUXTYPE=//p' \"$root/etc/selinux/config\" 2>/dev/null) || policy=\n"
	"contexts=/etc/selinux/$policy/contexts/files/file_contexts\n"
	"if [ -f \"$root$contexts\" ]; then\n"
	"\t# shellcheck disable=SC2086 # a list of paths\n"
	"\tchroot \"$root/\" setfiles -F \"$contexts\" $written </dev/null || touch \"$root/.autorelabel\" ||\n"
	"\t\tgive_up \"cannot set the SELinux labels\"\n"
	"fi\n";

/* A disk image runs the script early in its first boot, when systemd has already planned that boot. */
static const char start[] =
	"if [ -z \"$root\" ]; then\n"
	"\t[ \"${manager-}\" != netplan ] || netplan generate || give_up \"netplan rejects the configuration\"\n"
	"\tsystemctl daemon-reload || give_up \"cannot reload systemd\"\n"
	"\tfor unit in $units; do systemctl --no-block start \"$unit\" || give_up \"cannot start $unit\"; done\n"
	"fi\n";

/* One quoted word for printf's %b. */
static void add_line(struct strbuf *out, const char *line, size_t bytes)
{
	strbuf_add(out, " \\\n\t'");
	for (size_t i = 0; i < bytes; i++) {
		const unsigned char c = (unsigned char)line[i];

		if (c == '\'' || c == '\\' || c < ' ' || c > '~')
			strbuf_printf(out, "\\0%03o", c);
		else
			strbuf_add_char(out, line[i]);
	}
	strbuf_add_char(out, '\'');
}

static void add_files(struct strbuf *out, const struct system_files *files, enum system_use use)
{
	for (size_t i = 0; i < files->count; i++) {
		const struct system_file *file = &files->items[i];

		if (file->use != use)
			continue;
		strbuf_printf(out, "put %s %o", file->path, file->mode);
		for (const char *line = file->text; *line != '\0'; line += *line == '\n') {
			add_line(out, line, strcspn(line, "\n"));
			line += strcspn(line, "\n");
		}
		strbuf_add_char(out, '\n');
		if (use == SYSTEM_UNIT)
			strbuf_printf(
				out, "enable_unit %s multi-user\n", strrchr(file->path, '/') + 1);
	}
}

static bool has_use(const struct system_files *files, enum system_use use)
{
	return ARRAY_FIND_BY(files->items, files->count, use, use) != NULL;
}

static void add_network(struct strbuf *out, const struct system_files *files)
{
	static const struct {
		const char *name;
		enum system_use use;
	} managers[] = {{"netplan", SYSTEM_NETPLAN}, {"NetworkManager", SYSTEM_NETWORK_MANAGER},
		{"systemd-networkd", SYSTEM_NETWORKD}};

	strbuf_add(out, network_begin);
	for (size_t i = 0; i < ARRAY_COUNT(managers); i++) {
		strbuf_printf(out, "if [ $manager = %s ]; then\n", managers[i].name);
		add_files(out, files, managers[i].use);
		strbuf_add(out, "fi\n");
	}
	if (has_use(files, SYSTEM_RESOLVER)) {
		strbuf_add(out, lacks_resolver);
		add_files(out, files, SYSTEM_RESOLVER);
		strbuf_add(out, "fi\n");
	}
	strbuf_add(out, network_end);
}

char *system_files_script(const struct system_files *files)
{
	struct strbuf out = {0};

	strbuf_add(&out, functions);
	add_files(&out, files, SYSTEM_ALWAYS);
	add_files(&out, files, SYSTEM_UNIT);
	/* A system without a network manager still starts the units, so that they can report it. */
	strbuf_add(&out, "finish() {\n");
	strbuf_add(&out, labels);
	strbuf_add(&out, start);
	strbuf_add(&out, "}\n");
	if (has_use(files, SYSTEM_NETWORKD))
		add_network(&out, files);
	strbuf_add(&out, "finish\n");
	return strbuf_take(&out);
}
