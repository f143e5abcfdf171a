#include "ctl/image/efi/efi_report.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/secure_boot.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#define REPORT_PART_BYTES 240

static bool is_signed_by(const struct pe_info *info, enum pe_authority authority)
{
	for (size_t i = 0; i < info->signer_count; i++)
		if (info->signers[i].authority == authority)
			return true;
	return false;
}

static bool is_signed_by_microsoft(const struct pe_info *info)
{
	return is_signed_by(info, PE_AUTHORITY_MICROSOFT_2011) ||
	       is_signed_by(info, PE_AUTHORITY_MICROSOFT_2023);
}

static bool is_signed_by_vendor(const struct pe_info *info, const struct pe_info *shim)
{
	for (size_t i = 0; i < info->signer_count; i++)
		for (size_t v = 0; v < shim->vendor_count; v++)
			if (pe_signer_has(&info->signers[i], &shim->vendors[v]))
				return true;
	return false;
}

/* ---- the description */

static const char *signers_text(const struct pe_info *info, char ret_text[REPORT_PART_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, REPORT_PART_BYTES);
	bool has_2011 = is_signed_by(info, PE_AUTHORITY_MICROSOFT_2011);
	bool has_2023 = is_signed_by(info, PE_AUTHORITY_MICROSOFT_2023);

	if (has_2011 || has_2023) {
		strbuf_printf(&text, "Microsoft UEFI CA %s",
			!has_2023   ? "2011"
			: !has_2011 ? "2023"
				    : "2011 and 2023");
	}
	for (size_t i = 0; i < info->signer_count; i++) {
		const struct pe_signer *signer = &info->signers[i];
		if (signer->authority != PE_AUTHORITY_OTHER)
			continue;
		strbuf_item(&text, " and ", "%s", signer->chain[0].text);
		if (signer->chain_count > 1)
			strbuf_printf(&text, " (%s)", signer->chain[1].text);
	}
	return ret_text;
}

/* "shim,4 grub,5" */
static const char *sbat_text(const struct pe_sbat *sbat, char ret_text[REPORT_PART_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, REPORT_PART_BYTES);

	for (size_t i = 0; i < sbat->count; i++) {
		strbuf_item(&text, " ", "%s,%" PRIu32, sbat->entries[i].name,
			sbat->entries[i].generation);
	}
	return ret_text;
}

static void describe(
	const struct efi_program *program, const struct efi_program *shim, struct findings *list)
{
	const struct pe_info *info = &program->info;
	char line[DIAG_TEXT_BYTES], part[REPORT_PART_BYTES];
	struct strbuf text = strbuf_over(line, sizeof line);

	if (info->signer_count == 0)
		strbuf_add(&text, "unsigned");
	else
		strbuf_printf(&text, "signed by %s", signers_text(info, part));
	if (info->sbat.count > 0)
		strbuf_printf(&text, "; SBAT %s", sbat_text(&info->sbat, part));
	if (info->level.count > 0) {
		strbuf_printf(&text, "; sets SBAT level %" PRIu32 " (%s)", info->level.date,
			sbat_text(&info->level, part));
	}
	if (shim != NULL)
		strbuf_printf(&text, "; its shim is %s", shim->path);
	else if (info->signer_count == 0)
		strbuf_add(&text, "; machines with Secure Boot refuse it");
	else if (!is_signed_by_microsoft(info))
		strbuf_add(
			&text, "; with Secure Boot it needs a shim or firmware that has this key");
	finding_add(list, FINDING_OK, EFI_REPORT_WHAT, CODE(ok), "%s: %s", program->path, line);
}

/* ---- warnings */

static void check_authority(const struct efi_program *program, struct findings *list)
{
	bool has_2011 = is_signed_by(&program->info, PE_AUTHORITY_MICROSOFT_2011);

	if (has_2011 == is_signed_by(&program->info, PE_AUTHORITY_MICROSOFT_2023))
		return;
	finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(efi_authority_missing),
		"%s has no signature of Microsoft UEFI CA %s: with Secure Boot, %s refuse it. Use "
		"a build with both signatures, or enrol the %s certificate in their firmware",
		program->path, has_2011 ? "2023" : "2011",
		has_2011 ? "newer machines that trust only the 2023 certificate"
			 : "older machines that trust only the 2011 certificate",
		has_2011 ? "2011" : "2023");
}

/* shim accepts what its vendor signed, and what the firmware would accept. */
static void check_vendor(
	const struct efi_program *program, const struct efi_program *shim, struct findings *list)
{
	char signers[REPORT_PART_BYTES], vendors[REPORT_PART_BYTES];
	struct strbuf names = strbuf_over(vendors, sizeof vendors);

	for (size_t i = 0; i < shim->info.vendor_count; i++)
		strbuf_item(&names, ", ", "%s", shim->info.vendors[i].text);
	if (program->info.signer_count == 0) {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(efi_unsigned),
			"%s is unsigned: with Secure Boot, %s refuses it. Use a signed build",
			program->path, shim->path);
	} else if (is_signed_by_microsoft(&program->info)) {
		check_authority(program, list);
	} else {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(efi_untrusted),
			"%s is signed by %s, but %s trusts %s: with Secure Boot, machines refuse it "
			"unless that key is enrolled (db or MOK). Use its signer's own shim",
			program->path, signers_text(&program->info, signers), shim->path,
			vendors[0] != '\0' ? vendors : "no certificate of its own");
	}
}

/* Warns and returns true if the level of `shim` revokes the program. */
static bool check_level(const struct efi_program *program, const struct efi_program *shim,
	bool is_own, struct findings *list)
{
	const struct pe_sbat *sbat = &program->info.sbat, *level = &shim->info.level;

	for (size_t i = 0; i < sbat->count; i++) {
		for (size_t k = 0; k < level->count; k++) {
			const char *name = level->entries[k].name;
			if (strcmp(sbat->entries[i].name, name) != 0 ||
				sbat->entries[i].generation >= level->entries[k].generation)
				continue;
			finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(sbat_revoked),
				"%s has SBAT %s,%" PRIu32 ", but %s requires %s,%" PRIu32
				": with Secure Boot, %s. Use a newer build",
				program->path, name, sbat->entries[i].generation, shim->path, name,
				level->entries[k].generation,
				is_own ? "all machines refuse it"
				       : "machines that have ever started that shim refuse it");
			return true;
		}
	}
	return false;
}

/* Only shim enforces SBAT: on itself, and on what it verifies. */
static void check_sbat(const struct efi_set *set, const struct efi_program *program,
	const struct efi_program *shim, struct findings *list)
{
	if (shim == NULL && program->info.kind != PE_SHIM)
		return;
	if (shim != NULL && !program->is_kernel && shim->info.sbat.count > 0 &&
		program->info.sbat.count == 0) {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(sbat_revoked),
			"%s has no SBAT data: with Secure Boot, %s refuses it. Use a newer build",
			program->path, shim->path);
	}
	if (shim != NULL && check_level(program, shim, true, list))
		return;
	for (size_t i = 0; i < set->count; i++)
		if (set->programs[i]->info.machine == program->info.machine &&
			check_level(program, set->programs[i], false, list))
			return;
}

void efi_report_program(const struct efi_set *set, const struct efi_program *program,
	const struct efi_program *shim, struct findings *list)
{
	const struct pe_info *info = &program->info;

	if (info->kind == PE_NONE) {
		finding_add(list, FINDING_NOTE, EFI_REPORT_WHAT, CODE(efi_unverified),
			"%s is not an EFI program, so its signer is not known", program->path);
		return;
	}
	if (info->kind == PE_DAMAGED) {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(efi_damaged),
			"%s is damaged: %s. Push an intact copy", program->path, info->damage);
		return;
	}
	describe(program, shim, list);
	if (shim != NULL && shim->info.machine != info->machine) {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(shim_invalid),
			"%s is for %s, but %s is for %s. Use a shim of the same architecture",
			program->path, pe_info_arch(info->machine), shim->path,
			pe_info_arch(shim->info.machine));
		return;
	}
	if (info->kind == PE_SHIM && info->signer_count == 0) {
		finding_add(list, FINDING_WARN, EFI_REPORT_WHAT, CODE(efi_unsigned),
			"%s is an unsigned shim, which is of no use with Secure Boot. Use a signed "
			"build",
			program->path);
	} else if (shim == NULL) {
		check_authority(program, list);
	} else if (!is_signed_by_vendor(info, &shim->info)) {
		check_vendor(program, shim, list);
	}
	check_sbat(set, program, shim, list);
}

/* ---- sets */

/* The shim whose second stage the program is, or NULL. */
static const struct efi_program *shim_of(
	const struct efi_set *set, const struct efi_program *program)
{
	char path[EFI_PATH_BYTES];

	for (size_t i = 0; i < set->count; i++)
		if (set->programs[i] != program && efi_second_stage(set->programs[i], path) &&
			strcasecmp(path, program->path) == 0)
			return set->programs[i];
	return NULL;
}

static bool is_loader(const struct efi_program *program)
{
	return !program->is_kernel && program->info.kind != PE_NONE;
}

void efi_report_loaders(const struct efi_set *set, struct findings *list)
{
	for (size_t i = 0; i < set->count; i++)
		if (is_loader(set->programs[i]))
			efi_report_program(
				set, set->programs[i], shim_of(set, set->programs[i]), list);
}

/* The shim with the newest level for the architecture, or NULL. */
static const struct efi_program *newest_shim(const struct efi_set *set, uint16_t machine)
{
	const struct efi_program *newest = NULL;

	for (size_t i = 0; i < set->count; i++) {
		const struct pe_info *info = &set->programs[i]->info;
		if (info->kind == PE_SHIM && info->machine == machine &&
			(newest == NULL || info->level.date > newest->info.level.date))
			newest = set->programs[i];
	}
	return newest;
}

void efi_report_rise(const struct efi_set *before, const struct efi_set *set, struct findings *list)
{
	char level[REPORT_PART_BYTES], from[40] = "";

	for (size_t i = 0; i < set->count; i++) {
		const struct efi_program *shim = set->programs[i];
		const struct efi_program *old = newest_shim(before, shim->info.machine);
		if (shim->info.level.count == 0 || shim != newest_shim(set, shim->info.machine) ||
			(old != NULL && old->info.level.date >= shim->info.level.date))
			continue;
		from[0] = '\0';
		if (old != NULL && old->info.level.date != 0)
			snprintf(from, sizeof from, " from %" PRIu32, old->info.level.date);
		finding_add(list, old != NULL ? FINDING_WARN : FINDING_NOTE, EFI_REPORT_WHAT,
			old != NULL ? CODE(sbat_raised) : CODE(sbat_first),
			"%s raises the SBAT level%s to %" PRIu32
			" (%s). A machine with Secure Boot "
			"keeps this level after one network boot, and then refuses an older shim or "
			"GRUB on its disk: update those first",
			shim->path, from, shim->info.level.date,
			sbat_text(&shim->info.level, level));
	}
}

void efi_report_print(const struct ctl *ctl, const struct findings *list)
{
	fflush(ctl->out);
	for (size_t i = 0; i < list->count; i++) {
		const struct finding *finding = &list->item[i];
		if (finding->level == FINDING_WARN)
			ctl_warn(ctl, NULL, DIAG_AS(&finding->diag));
		else if (finding->level == FINDING_NOTE)
			ctl_advise(ctl, CTL_HINT, DIAG_AS(&finding->diag));
		else
			ctl_note(ctl, "%s", finding->diag.text);
	}
}

/* ---- JSON */

static json_t *sbat_json(const struct pe_sbat *sbat)
{
	json_t *object = json_object();

	for (size_t i = 0; i < sbat->count; i++) {
		json_object_set_new(
			object, sbat->entries[i].name, json_integer(sbat->entries[i].generation));
	}
	return object;
}

static json_t *signers_json(const struct pe_info *info)
{
	static const char *const authorities[] = {"other", "microsoft-2011", "microsoft-2023"};
	json_t *array = json_array();

	for (size_t i = 0; i < info->signer_count; i++) {
		const struct pe_signer *signer = &info->signers[i];
		json_array_append_new(array,
			json_pack("{s:s, s:s, s:s}", "authority", authorities[signer->authority],
				"name", signer->chain[0].text, "issuer",
				signer->chain[signer->chain_count > 1].text));
	}
	return array;
}

static json_t *program_json(const struct efi_set *set, const struct efi_program *program)
{
	const struct pe_info *info = &program->info;
	json_t *warnings = json_array(), *object = json_object();
	struct findings list = {0};

	efi_report_program(set, program, shim_of(set, program), &list);
	for (size_t i = 0; i < list.count; i++)
		if (list.item[i].level == FINDING_WARN)
			json_array_append_new(warnings, json_string(list.item[i].diag.text));
	finding_clear(&list);
	json_object_set_new(object, "path", json_string(program->path));
	json_object_set_new(object, "signers", signers_json(info));
	json_object_set_new(object, "sbat", sbat_json(&info->sbat));
	if (info->level.count > 0) {
		json_object_set_new(object, "sbat_level",
			json_pack("{s:I, s:o}", "date", (json_int_t)info->level.date, "requires",
				sbat_json(&info->level)));
	}
	json_object_set_new(object, "warnings", warnings);
	return object;
}

char *efi_report_json(const struct efi_set *set)
{
	json_t *array = mem_check(json_array());
	char *text = NULL;

	for (size_t i = 0; i < set->count; i++)
		if (is_loader(set->programs[i]))
			json_array_append_new(array, program_json(set, set->programs[i]));
	if (json_array_size(array) > 0)
		text = mem_check(json_dumps(array, 0));
	json_decref(array);
	return text;
}
