#include "node/boot/installed/first_boot.h"

#include "node/boot/installed/first_boot_bytes.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/rule/variable/first_boot.h"
#include "proto/template/template_filter.h"

#include <string.h>

#define DIRECTORY "/etc/pxecluster-first-boot"

/* - cloud-final.service follows multi-user.target. Unless this unit says that it does so too, that target
 *   waits for it, and the three form a cycle.
 * - The timers of apt may fire in the first boot, and a script that installs packages would find it locked.
 * - With KillMode=mixed, a script that restarts the machine is not signalled, so its exit code counts.
 * - Without RemainAfterExit, systemd would kill the daemons that the script has started. */
static const char service[] =
	"[Unit]\n"
	"Description=First boot after the installation by pxecluster\n"
	"ConditionPathExists=" DIRECTORY "/settings\n"
	"Wants=network-online.target\n"
	"After=network-online.target multi-user.target cloud-final.service\n"
	"After=apt-daily.service apt-daily-upgrade.service\n"
	"\n"
	"[Service]\n"
	"ExecStart=/bin/sh " DIRECTORY "/run /var/log/pxecluster-first-boot.log\n"
	"Environment=HOME=/root\n"
	"KillMode=mixed\n"
	"RemainAfterExit=yes\n"
	"\n"
	"[Install]\n"
	"WantedBy=multi-user.target\n";

/* The kernel would not find the interpreter after a byte order mark or an empty line, or with a CR. */
static char *executable_text(const char *script)
{
	struct strbuf out = {0};

	script = first_boot_start(script);
	if (strncmp(script, "#!", 2) != 0)
		strbuf_add(&out, "#!/bin/sh\n");
	/* The shell's $(cat FILE) leaves the CR of the last line. */
	for (; *script != '\0'; script++)
		if (*script != '\r' || (script[1] != '\n' && script[1] != '\0'))
			strbuf_add_char(&out, *script);
	if (out.text[out.bytes - 1] != '\n')
		strbuf_add_char(&out, '\n');
	return strbuf_take(&out);
}

static char *settings_text(const struct first_boot *unit)
{
	template_filter_cb *add_quoted = template_filter_find("sh", strlen("sh"));
	struct strbuf out = {0};

	strbuf_add(&out, "urls=");
	add_quoted(unit->urls, &out);
	strbuf_add(&out, "\naddresses=");
	add_quoted(unit->addresses, &out);
	strbuf_add_char(&out, '\n');
	return strbuf_take(&out);
}

/* The settings enable the unit, so they come after the script. Both are for root only. */
void first_boot_add(const struct first_boot *unit, struct system_files *files)
{
	system_files_add(files, SYSTEM_ALWAYS, DIRECTORY "/run", 0644,
		mem_strdup((const char *)first_boot_bytes));
	if (unit->script != NULL)
		system_files_add(files, SYSTEM_ALWAYS, DIRECTORY "/script", 0700,
			executable_text(unit->script));
	system_files_add(files, SYSTEM_ALWAYS, DIRECTORY "/settings", 0600, settings_text(unit));
	system_files_add(files, SYSTEM_UNIT, "/etc/systemd/system/pxecluster-first-boot.service",
		0644, mem_strdup(service));
}
