#include "store/model/target/boot_disk_choice.h"

#include "proto/base/array.h"
#include "proto/diag/codes/erasure.h"
#include "proto/rule/machine/disk_rule.h"
#include "proto/template/template.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LETTERS      "abcdefghijklmnopqrstuvwxyz"
#define DIGITS       "0123456789"
#define NAMES_CHANGE "the kernel's names of disks can change at each boot"
#define NOT_CHECKED  "the disk is not checked: "
#define NOTE_BYTES   399 /* leaves room for the messages that quote a note */
#define DISKPART_MAX 255
/* Below this size, the installer wipes the disk and then stops at a question. */
#define PROXMOX_GIB_MIN 8

/* ---- verdicts */

void boot_disk_set(struct boot_disk *ret, enum boot_disk_verdict verdict, struct diag_advice advice,
	const char *format, ...)
{
	va_list args;

	*ret = (struct boot_disk){.verdict = verdict};
	va_start(args, format);
	diag_vset(&ret->note, advice, format, args);
	va_end(args);
}

/* A long reason is shortened, so that the remedy always fits. Only a refusal names its host, so that
 * hosts can share any other note. */
static void advise(struct boot_disk *ret, enum boot_disk_verdict verdict, const char *reason,
	const char *host, const char *value, bool may_be_stale)
{
	if (verdict != BOOT_DISK_REFUSED)
		host = "HOST";
	const struct diag_advice advice = may_be_stale
						  ? CODE(disk_refused__stale, host, value, host)
						  : CODE(disk_refused, host, value);
	const size_t room = NOTE_BYTES - 1 - strlen(diag_tail(advice));
	const bool fits = strlen(reason) <= room;
	boot_disk_set(ret, verdict,
		verdict == BOOT_DISK_REFUSED ? advice : CODE_FOR(disk_unpredictable, advice),
		"%.*s%s", (int)(fits ? room : room - 3), reason, fits ? "" : "...");
}

static void set_not_inspected(struct boot_disk *ret)
{
	boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_not_inspected),
		"the host has not been inspected");
}

static void set_chosen(struct boot_disk *ret, const Pxe__Disk *disk, const char *caveat)
{
	*ret = (struct boot_disk){.verdict = BOOT_DISK_CHOSEN, .disk = disk};
	if (disk->removable)
		diag_set(&ret->note, CODE(disk_caveat),
			"%s%sthis is a removable disk or a SAN volume", caveat,
			caveat[0] != '\0' ? "; " : "");
	else if (caveat[0] != '\0')
		diag_set(&ret->note, CODE(disk_caveat), "%s", caveat);
}

/* ---- the kernel's names */

static const char *without_dev(const char *path)
{
	return strncmp(path, "/dev/", 5) == 0 ? path + 5 : path;
}

/* The prefix that a driver gives to all its disks, or NULL if `name` is of no such kind. */
static const char *family_of(const char *name)
{
	static const char *const families[] = {"sd", "vd", "nvme", "mmcblk"};

	for (size_t i = 0; i < ARRAY_COUNT(families); i++)
		if (strncmp(name, families[i], strlen(families[i])) == 0 &&
			name[strspn(name, LETTERS DIGITS)] == '\0')
			return families[i];
	return NULL;
}

/* The number of disks that could have this name after another boot. */
static size_t count_family(const Pxe__Hardware *hardware, const char *name)
{
	const char *family = family_of(name);
	size_t count = 0;

	for (size_t i = 0; i < hardware->n_disks; i++)
		count += family == NULL || family_of(hardware->disks[i]->name) == family;
	return count;
}

static const char *name_caveat(const Pxe__Hardware *hardware, const Pxe__Disk *disk)
{
	return count_family(hardware, disk->name) > 1 ? NAMES_CHANGE
		       ", so the installer may choose another disk"
						      : "";
}

/* ---- the agent and one_disk */

/* The templates use the variable in a section, so some values count as not set. */
static const char *optional_rule(const struct boot_disk_machine *machine)
{
	return template_is_true(machine->rule) ? machine->rule : "";
}

static const char *caveat_of(const struct disk_choice *choice, const Pxe__Hardware *hardware)
{
	if (!choice->is_named)
		return "the installer stops instead if a storage controller has no driver, or if "
		       "this is a network volume";
	if (strcmp(without_dev(choice->path), choice->disk->name) == 0)
		return name_caveat(hardware, choice->disk);
	return "";
}

/* The inventory has one link for each disk, and no RAID or multipath devices. If the rule may match
 * through a path that it lacks, this returns true and sets the verdict. */
static bool doubt_path(const struct boot_disk_machine *machine, const struct disk_choice *choice,
	struct boot_disk *ret)
{
	const char *name = without_dev(choice->path);
	char resolved[PATH_MAX], reason[NOTE_BYTES];

	if (name[0] == '\0' ||
		(family_of(name) != NULL && count_family(machine->hardware, name) == 0))
		return false;
	if (!disk_rule_resolve_stored(machine->hardware, choice->path, resolved))
		snprintf(reason, sizeof reason,
			"the inventory does not show which disk %.200s is, if any", machine->rule);
	else if (strcmp(resolved, choice->path) == 0 && count_family(machine->hardware, name) > 1)
		snprintf(reason, sizeof reason,
			"%.63s does not meet the other conditions, but " NAMES_CHANGE, name);
	else
		return false;
	advise(ret, BOOT_DISK_UNKNOWN, reason, machine->host, "serial=TEXT", false);
	return true;
}

/* The name of a link may contain ',' and '=', so such a text need not be a list of conditions. */
static bool may_be_link(const char *rule)
{
	const char *name = without_dev(rule);

	return name[strcspn(name, "/,=")] == '/';
}

static void choose_by_rule(
	const struct boot_disk_machine *machine, bool is_agent, struct boot_disk *ret)
{
	static const Pxe__Hardware no_disks = PXE__HARDWARE__INIT;
	const Pxe__Hardware *hardware = machine->hardware != NULL ? machine->hardware : &no_disks;
	const char *rule = optional_rule(machine);
	struct disk_choice choice;

	disk_rule_choose(rule, hardware, disk_rule_resolve_stored, &choice);
	if (choice.is_malformed && !may_be_link(rule))
		advise(ret, BOOT_DISK_REFUSED, choice.error, machine->host, "RULE", false);
	else if (machine->hardware == NULL)
		set_not_inspected(ret);
	else if (choice.disk != NULL)
		set_chosen(ret, choice.disk, caveat_of(&choice, hardware));
	else if (hardware->n_disks == 0 && !is_agent)
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable__no_disk),
			"the inspection found no disk, but the installer has other drivers");
	else if (!doubt_path(machine, &choice, ret))
		advise(ret, BOOT_DISK_REFUSED, choice.error, machine->host, "RULE",
			!choice.is_malformed);
}

/* ---- installers with their own names for disks */

/* Returns true and sets the verdict unless the variable can be the name of a disk. */
static bool refuse_conditions(
	const struct boot_disk_machine *machine, const char *system, struct boot_disk *ret)
{
	const char *rule = machine->rule != NULL ? machine->rule : "";
	char reason[NOTE_BYTES];

	if (machine->rule != NULL && strchr(rule, '=') == NULL && strcmp(rule, "smallest") != 0)
		return false;
	snprintf(reason, sizeof reason,
		"%s needs its own name for the disk, but the variable disk is %.200s", system,
		machine->rule != NULL ? rule : "not set");
	advise(ret, BOOT_DISK_REFUSED, reason, machine->host, "NAME", false);
	return true;
}

/* The size of the largest disk that could have this name after another boot; 0: none could. */
static uint64_t largest_of_family(const Pxe__Hardware *hardware, const char *name)
{
	uint64_t bytes = 0;

	for (size_t i = 0; family_of(name) != NULL && i < hardware->n_disks; i++)
		if (family_of(hardware->disks[i]->name) == family_of(name) &&
			hardware->disks[i]->bytes > bytes)
			bytes = hardware->disks[i]->bytes;
	return bytes;
}

static void choose_proxmox(const struct boot_disk_machine *machine, struct boot_disk *ret)
{
	const Pxe__Hardware *hardware = machine->hardware;
	char reason[NOTE_BYTES];

	if (refuse_conditions(machine, "Proxmox VE", ret))
		return;
	if (hardware == NULL) {
		set_not_inspected(ret);
		return;
	}
	const uint64_t bytes = largest_of_family(hardware, without_dev(machine->rule));
	if (bytes > 0 && bytes < (uint64_t)PROXMOX_GIB_MIN << 30) {
		snprintf(reason, sizeof reason,
			"%.200s is too small: Proxmox VE needs at least %d GiB", machine->rule,
			PROXMOX_GIB_MIN);
		advise(ret, BOOT_DISK_REFUSED, reason, machine->host, "NAME", true);
		return;
	}
	for (size_t i = 0; i < hardware->n_disks; i++) {
		if (strcmp(hardware->disks[i]->name, machine->rule) == 0) {
			set_chosen(ret, hardware->disks[i],
				count_family(hardware, machine->rule) > 1 ? NOT_CHECKED
					"Proxmox VE requests no permit, and " NAMES_CHANGE
									  : NOT_CHECKED
					"Proxmox VE requests no permit");
			return;
		}
	}
	snprintf(reason, sizeof reason,
		"Proxmox VE needs the kernel's name of a disk, and the inventory has no disk named %.200s",
		machine->rule);
	advise(ret, BOOT_DISK_UNKNOWN, reason, machine->host, "NAME", true);
}

static void choose_esxi(const struct boot_disk_machine *machine, struct boot_disk *ret)
{
	if (!refuse_conditions(machine, "ESXi", ret))
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable),
			NOT_CHECKED
			"ESXi erases the disk that it calls %.200s, and the inventory does not have "
			"ESXi's names. Check the name on the machine",
			machine->rule);
}

/* install.cmd reads one line, and compares it with each number as text. */
static bool is_diskpart_number(const char *text)
{
	const size_t digits = strspn(text, DIGITS);

	return digits == strcspn(text, "\r\n") && digits <= 3 && (text[0] != '0' || digits == 1) &&
	       strtoul(text, NULL, 10) <= DISKPART_MAX;
}

/* Windows has other drivers, and may show a firmware RAID as one disk. The number of disks in the
 * inventory therefore never proves a refusal. */
static void choose_windows(const struct boot_disk_machine *machine, struct boot_disk *ret)
{
	const char *rule = optional_rule(machine);
	char reason[NOTE_BYTES];
	struct disk_choice choice;

	if (!is_diskpart_number(rule)) {
		snprintf(reason, sizeof reason,
			"Windows needs diskpart's number of the disk, but the variable disk is %.200s",
			rule);
		advise(ret, BOOT_DISK_REFUSED, reason, machine->host, "NUMBER", false);
		return;
	}
	if (rule[0] != '\0') {
		boot_disk_set(ret, BOOT_DISK_UNKNOWN, CODE(disk_unpredictable),
			NOT_CHECKED
			"Windows erases disk %.3s, and the inventory does not have diskpart's "
			"numbers. Check the number on the machine",
			rule);
		return;
	}
	if (machine->hardware == NULL) {
		set_not_inspected(ret);
		return;
	}
	disk_rule_choose("", machine->hardware, disk_rule_resolve_stored, &choice);
	if (choice.disk != NULL) {
		set_chosen(ret, choice.disk,
			NOT_CHECKED "Windows has other drivers, and may find other disks");
		return;
	}
	snprintf(reason, sizeof reason, "Windows stops if it finds the same %.350s", choice.error);
	advise(ret, BOOT_DISK_UNKNOWN, reason, machine->host, "NUMBER", true);
}

void boot_disk_choose(enum boot_disk_installer installer, const struct boot_disk_machine *machine,
	struct boot_disk *ret)
{
	switch (installer) {
	case BOOT_DISK_AGENT: choose_by_rule(machine, true, ret); break;
	case BOOT_DISK_ONE_DISK: choose_by_rule(machine, false, ret); break;
	case BOOT_DISK_PROXMOX: choose_proxmox(machine, ret); break;
	case BOOT_DISK_ESXI: choose_esxi(machine, ret); break;
	case BOOT_DISK_WINDOWS: choose_windows(machine, ret); break;
	}
}
