#include "node/boot/check/boot_preview.h"

#include "node/boot/boot_inspector.h"
#include "node/boot/check/boot_ready_network.h"
#include "node/boot/script/boot_config.h"
#include "node/boot/script/boot_wimboot.h"
#include "node/boot/vars/boot_accept.h"
#include "node/boot/vars/boot_first.h"
#include "node/boot/vars/boot_installed.h"
#include "node/boot/vars/boot_root.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text_copy.h"
#include "proto/base/text_set.h"
#include "proto/codec/file_modes.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/variable.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/args.h"
#include "proto/rule/profile/memory_need.h"
#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/root_args.h"
#include "proto/rule/variable/accept.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/target/boot_variable.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNKNOWN "unknown" /* stands for any value that is known only at boot time */

/* ---- loaders and files. Each check returns false with ret_cause if it finds a fault. */

static bool check_image(const struct boot_source *source, const char *reference,
	struct boot_image *ret_image, struct diag *ret_cause)
{
	return boot_image_open(source, reference, ret_image, ret_cause) &&
	       (ret_image->version != NULL || source->version == NULL ||
		       diag_fail(false, ret_cause, CODE(version_missing, ret_image->name),
			       "version %s does not exist", ret_image->reference));
}

/* Some node must store the files of the version, if that exists. */
static bool check_copies(
	const struct boot_source *source, const char *reference, struct diag *ret_cause)
{
	struct boot_image image;

	return !boot_image_open(source, reference, &image, ret_cause) || image.version == NULL ||
	       image.version->n_holders > 0 ||
	       diag_fail(false, ret_cause, CODE(image_lost__boot),
		       "no node has the files of image %s", image.name);
}

static bool check_loader(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct boot_loader *ret_loader, struct diag *ret_cause)
{
	char reference[BOOT_FILE_MAX];
	struct diag diag;
	struct boot_image image;

	if (boot_loader_find(source, choice, arch, ret_loader, &diag)) {
		snprintf(reference, sizeof reference, "%.*s", (int)strcspn(ret_loader->path, "/"),
			ret_loader->path);
		if (ret_loader->remote || (check_image(source, reference, &image, &diag) &&
						  check_copies(source, reference, &diag)))
			return true;
	}
	if (boot_is_unfit(diag.code))
		return diag_fail(false, ret_cause, DIAG_AS(&diag));
	return diag_fail(false, ret_cause, CODE_FOR(loader_missing, ADVICE_OF(&diag)),
		"no boot loader: %.*s", DIAG_FACT(&diag));
}

/* A loader that the operator named must exist, whatever other architectures can boot. */
static bool check_named_loaders(const struct boot_source *source, const struct boot_choice *choice,
	Pxe__Loader *const *loaders, size_t count, struct diag *ret_cause)
{
	struct boot_loader loader;

	for (size_t i = 0; i < count; i++) {
		int32_t arch = dhcp4_arch_parse(loaders[i]->arch);
		/* The path stays empty if the profile is not meant for this architecture. */
		if (arch >= 0 &&
			!check_loader(source, choice, (uint16_t)arch, &loader, ret_cause) &&
			loader.path[0] != '\0')
			return false;
	}
	return true;
}

/* The profile's files for "any" and "ipxe". */
static bool check_client_loaders(
	const struct boot_source *source, const struct boot_choice *choice, struct diag *ret_cause)
{
	static const char *const kinds[] = {NBP_ANY, NBP_IPXE};
	struct boot_loader loader;

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
		const char *file = nbp_find(choice->profile, kinds[i]);
		if (file != NULL && !boot_loader_of_file(source, choice, file, &loader, ret_cause))
			return false;
	}
	return true;
}

/* Does the profile ask for another boot program than iPXE? It may be NULL. */
static bool has_chain(const Pxe__Profile *profile)
{
	return profile != NULL && profile->chain != PXE__CHAIN__CHAIN_DEFAULT &&
	       profile->chain != PXE__CHAIN__CHAIN_IPXE;
}

/* A profile may serve iPXE alone, or name a server and no file. ROMs then get nothing, as meant. */
static bool is_not_for_roms(const Pxe__Profile *profile, int32_t arch)
{
	return profile != NULL && !boot_profile_has_script(profile) && !has_chain(profile) &&
	       (nbp_find(profile, NBP_IPXE) != NULL ||
		       (profile->n_loaders == 0 && nbp_names_server(profile))) &&
	       (arch >= 0 ? boot_profile_loader(profile, (uint16_t)arch) == NULL
			  : profile->n_loaders == 0);
}

/* Finds an architecture that has a loader. If the profile asks for GRUB, shim or PXELINUX, the
 * architectures that merely fall back to iPXE do not count. */
static bool check_any_loader(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t *ret_arch, struct diag *ret_cause)
{
	static const uint16_t archs[] = {DHCP4_ARCH_BIOS, DHCP4_ARCH_UEFI_X64, DHCP4_ARCH_UEFI_X86,
		DHCP4_ARCH_UEFI_ARM64, DHCP4_ARCH_RISCV64, DHCP4_ARCH_RPI};
	struct diag cause;
	bool found = false, lacks_chain = false;
	struct boot_loader loader;

	for (size_t i = 0; i < ARRAY_COUNT(archs); i++) {
		if (check_loader(source, choice, archs[i], &loader, &cause)) {
			if (!found || loader.chain)
				*ret_arch = archs[i];
			if (loader.chain || !has_chain(choice->profile))
				return true;
			found = true;
		} else if (i == 0 || (loader.chain && !lacks_chain)) {
			*ret_cause = cause;
			lacks_chain = loader.chain;
		}
	}
	return found && !lacks_chain;
}

/* Stores an architecture that can boot in *ret_arch. */
static bool check_loaders(const struct boot_source *source, const struct boot_choice *choice,
	int32_t arch, uint16_t *ret_arch, struct diag *ret_cause)
{
	const Pxe__Profile *profile = choice->profile;
	const Pxe__Settings *settings = choice->settings;
	struct boot_loader loader;

	if (is_not_for_roms(profile, arch))
		return true;
	if (arch < 0 && boot_wimboot_is_used(profile))
		arch = DHCP4_ARCH_UEFI_X64;
	if (arch >= 0) {
		*ret_arch = (uint16_t)arch;
		/* A BIOS ROM shows a menu by itself. */
		return (arch == DHCP4_ARCH_BIOS && boot_profile_has_menu(profile)) ||
		       check_loader(source, choice, *ret_arch, &loader, ret_cause);
	}
	if (settings != NULL && !check_named_loaders(source, choice, settings->loaders,
					settings->n_loaders, ret_cause))
		return false;
	if (profile != NULL && profile->n_loaders > 0) {
		*ret_arch = (uint16_t)dhcp4_arch_parse(profile->loaders[0]->arch);
		if (!check_named_loaders(
			    source, choice, profile->loaders, profile->n_loaders, ret_cause))
			return false;
		if (!has_chain(profile))
			return true;
	}
	return boot_profile_has_menu(profile) ||
	       check_any_loader(source, choice, ret_arch, ret_cause);
}

/* A GRUB or PXELINUX script of the profile's own replaces its kernel and initrds. */
static bool starts_kernel(const struct boot_choice *choice, uint16_t arch)
{
	const Pxe__Profile *profile = choice->profile;

	if (profile->kernel[0] == '\0' || profile->menu != NULL)
		return false;
	return boot_choice_has_script(choice, arch) ||
	       (profile->grub_script[0] == '\0' && profile->pxelinux_script[0] == '\0');
}

static bool check_files(const struct boot_source *source, const struct boot_script_work *work,
	struct diag *ret_cause)
{
	bool has_files = starts_kernel(&work->choice, work->client->arch) ||
			 boot_profile_boots_iso(work->choice.profile);
	struct diag diag;
	struct boot_image image;

	if (!has_files && work->choice.image[0] == '\0')
		return true;
	if (!check_image(source, work->choice.image, &image, ret_cause))
		return false;
	if (boot_wimboot_is_used(work->choice.profile))
		return boot_wimboot_check(work, ret_cause);
	char *args = boot_root_complete(&work->vars, work->choice.profile->args, ret_cause);

	if (args == NULL)
		return false;
	free(args);
	if (!has_files || boot_script_files_check(work, &image, &diag))
		return true;
	return diag_fail(false, ret_cause, CODE(file_missing__push), "%s", diag.text);
}

/* The two forms that `profile add --root` writes. */
static bool mounts_root(const Pxe__Profile *profile)
{
	return strstr(profile->args, "nfsroot={{root_server}}:") != NULL ||
	       strstr(profile->args, "nfs://{{root_server}}/") != NULL;
}

bool boot_preview_needs_nfs(const Pxe__Profile *profile)
{
	return mounts_root(profile) || memory_need_relies_on_nfs(profile);
}

static bool check_nfs(
	const Pxe__Settings *settings, const Pxe__Profile *profile, struct diag *ret_error)
{
	if (settings == NULL || toggle_is_on(settings->nfs, DEFAULT_NFS))
		return true;
	if (memory_need_relies_on_nfs(profile)) {
		diag_set(ret_error, CODE(nfs_off, profile->name),
			"it copies its system by NFS, which is off");
		return false;
	}
	if (mounts_root(profile)) {
		diag_set(ret_error, CODE(nfs_off__root, profile->name, profile->image),
			"it mounts its root by NFS, which is off");
		return false;
	}
	return true;
}

/* ---- values */

/* The value that "vars.NAME" will have: NULL if it is not set, or login_uncertain. */
static const char *predict(void *ctx, const char *name)
{
	const struct boot_preview *preview = ctx;
	const struct boot_choice *choice = &preview->work->choice;
	const char *variable = template_name_variable(name);
	const char *value = boot_vars_value(&preview->work->vars, name, NULL);

	/* Without a MAC address, only the host's own variables are certain to apply. */
	if (variable == NULL ||
		(choice->host->n_mac == 0 ? !boot_vars_is_hosts(&preview->work->vars, variable)
					  : !boot_variable_predict(preview->model, choice->host,
						    choice->profile, variable, &value)))
		return login_uncertain;
	return value;
}

static bool check_value(
	struct boot_preview *preview, const Pxe__Variable *rule, struct diag *ret_error)
{
	const struct boot_choice *choice = &preview->work->choice;
	char name[128];

	snprintf(name, sizeof name, "vars.%s", rule->name);
	const char *value = predict(preview, name);

	if (value == NULL || value == login_uncertain ||
		!accept_refuses(choice->profile, rule, value))
		return true;
	accept_explain(rule, value, choice->host->name, ret_error);
	return false;
}

enum login_verdict boot_preview_login(struct boot_preview *preview, struct diag *ret_error)
{
	const struct boot_choice *choice = &preview->work->choice;

	return login_check(choice->profile, &(struct template_values){preview, predict},
		choice->host->name, ret_error);
}

/* The nodes send a script only to the host's own address, which they otherwise learn from DHCP. */
static bool check_script_address(const struct boot_preview *preview, struct diag *ret_error)
{
	const Pxe__Host *host = preview->work->choice.host;

	return model_dhcp_mode(preview->model, NULL) != PXE__DHCP_MODE__DHCP_OFF ||
	       !boot_installed_runs_script(&preview->work->vars) ||
	       model_host_why_no_ip(preview->model, host) == NULL ||
	       diag_fail(false, ret_error, CODE(first_boot_needs_address, host->name),
		       "the script " FIRST_BOOT_SCRIPT
		       " is sent only to the host's own address, which "
		       "the cluster does not know");
}

static bool check_values(struct boot_preview *preview, struct diag *ret_error)
{
	const Pxe__Profile *profile = preview->work->choice.profile;

	if (preview->model == NULL)
		return boot_accept_check(&preview->work->vars, NULL, ret_error);
	for (size_t i = 0; i < profile->n_accepts; i++)
		if (!check_value(preview, profile->accepts[i], ret_error))
			return false;
	if (!boot_accept_check_texts(&preview->work->vars, ret_error))
		return false;
	const enum login_verdict login = boot_preview_login(preview, ret_error);

	return login != LOGIN_MISTAKEN && login != LOGIN_UNUSABLE &&
	       check_script_address(preview, ret_error) &&
	       boot_ready_network(preview->model, &preview->work->vars, ret_error);
}

/* May a name other than a variable, which is undefined now, be defined when the machine boots? */
static bool may_be_defined(const struct boot_preview *preview, const char *name)
{
	static const char *const at_boot[] = {"mac", "mac_dash", "ip", "ip4", "ip6", "uuid", "node",
		"name", "hostname", "phone_home", "permit_url", "once"};
	const struct boot_choice *choice = &preview->work->choice;
	const struct model *model = preview->model;
	const Pxe__Host *host = choice->host;
	const char *secret = template_name_secret(name);

	if (ARRAY_HAS_TEXT(at_boot, ARRAY_COUNT(at_boot), name))
		return true;
	/* BOOT_PART_FILES reports a missing image. */
	if (strcmp(name, "image") == 0 || strcmp(name, "image_url") == 0)
		return boot_is_set(choice->image);
	if (strcmp(name, "iso_url") == 0 || strcmp(name, "disk_image") == 0)
		return boot_is_set(
			name[0] == 'i' ? choice->profile->iso : choice->profile->disk_image);
	if (secret != NULL)
		return model == NULL || model_var_secret(model, secret, host->name) != NULL;
	/* The inventory belongs to the card that boots. */
	if (template_name_fact(name) != NULL)
		return host != NULL && host->n_mac != 1;
	/* The machine may boot on an additional interface that has a service address. */
	if (strcmp(name, "root_server") == 0)
		return choice->settings != NULL && choice->settings->n_service_ip > 0 &&
		       (choice->subnet == NULL || (host != NULL && host->n_more_ip > 0));
	/* Whether the network can work depends on where the machine boots. */
	return template_name_is_of_system(name);
}

static bool is_defined_in_file(const struct boot_preview *preview, const char *name)
{
	const Pxe__Host *host = preview->work->choice.host;
	const char *secret = template_name_secret(name), *listed = template_name_group(name);
	const Pxe__Group *group = listed != NULL ? model_group(preview->records, listed) : NULL;

	if (secret != NULL)
		return host != NULL &&
		       model_var_secret(preview->records, secret, host->name) != NULL;
	return listed == NULL || (group != NULL && group->match == NULL);
}

/* Is called for each name that a text uses and that is not defined. */
static const char *guess(void *ctx, const char *name)
{
	const struct boot_preview *preview = ctx;
	const struct boot_choice *choice = &preview->work->choice;
	const char *variable = template_name_variable(name);

	if (preview->is_in_file && !template_name_is_known(name))
		return is_defined_in_file(preview, name) ? UNKNOWN : NULL;
	if (variable != NULL)
		return preview->model == NULL || boot_variable_is_unset(preview->model,
							 choice->host, choice->profile, variable)
			       ? NULL
			       : UNKNOWN;
	return may_be_defined(preview, name) ? preview->unknown : NULL;
}

/* ---- texts */

/* Frees the result of a rendering. */
static bool has_rendered(
	struct boot_preview *preview, int err, char *text, const char *noun, const char *name)
{
	free(text);
	snprintf(preview->missing.text, sizeof preview->missing.text, "%s%.80s", noun, name);
	return err == 0;
}

static enum args_program program_of(const struct boot_choice *choice, uint16_t arch)
{
	const char *name = dhcp4_arch_name(arch);

	if (arch == UINT16_MAX)
		return args_program_of(choice->profile->chain);
	return name != NULL && strncmp(name, "uboot", 5) == 0 ? ARGS_UBOOT
	       : boot_choice_has_script(choice, arch)         ? ARGS_IPXE
	       : dhcp4_arch_is_uefi(arch)                     ? ARGS_GRUB
							      : ARGS_PXELINUX;
}

static bool check_args(struct boot_preview *preview, struct diag *ret_error)
{
	const struct boot_choice *choice = &preview->work->choice;
	const struct boot_vars *vars = &preview->work->vars;
	const enum args_program program = program_of(choice, preview->client.arch);
	char *args = NULL;

	if (!starts_kernel(choice, preview->client.arch) || boot_wimboot_is_used(choice->profile) ||
		(program == ARGS_IPXE && boot_is_set(choice->profile->script)))
		return true;
	if ((program == ARGS_IPXE && boot_vars_check_args(vars, ret_error) != 0) ||
		boot_vars_check_ip4(vars, ret_error) != 0)
		return false;
	int err = boot_vars_render_args(vars, &args, ret_error);

	/* A Raspberry Pi's firmware passes any text on. */
	if (err == 0 && preview->client.arch != DHCP4_ARCH_RPI &&
		!boot_args_check(program, args, ret_error))
		err = -EINVAL;
	return has_rendered(preview, err, args, "args", "");
}

/* Does the boot itself load the template, or pass its name on? */
static bool is_loaded(const Pxe__Profile *profile, const char *name)
{
	bool is_named = rule_profile_seeds(profile, name) || strstr(profile->args, name) != NULL ||
			strstr(profile->script, name) != NULL;

	for (size_t i = 0; i < profile->n_initrd; i++)
		is_named |= strncmp(profile->initrd[i], name, strlen(name)) == 0;
	return is_named;
}

/* Checks the texts that every boot of this machine loads, or else all others. */
static bool check_texts(struct boot_preview *preview, bool loaded, struct diag *ret_error)
{
	const struct boot_vars *vars = &preview->work->vars;
	const Pxe__Profile *profile = vars->choice->profile;
	const enum args_program program = program_of(vars->choice, preview->client.arch);
	const struct {
		const char *name, *text;
		enum args_program program;
	} scripts[] = {{"script", profile->script, ARGS_IPXE},
		{"grub script", profile->grub_script, ARGS_GRUB},
		{"pxelinux script", profile->pxelinux_script, ARGS_PXELINUX}};

	for (size_t i = 0; i < ARRAY_COUNT(scripts); i++) {
		char *text = NULL;
		const int err = (scripts[i].program == program) != loaded
					? 0
					: boot_vars_render(vars, scripts[i].name, scripts[i].text,
						  &text, NULL, ret_error);

		if (!has_rendered(preview, err, text, scripts[i].name, ""))
			return false;
	}
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *template = profile->templates[i];
		char *text = NULL;
		const int err =
			is_loaded(profile, template->name) != loaded
				? 0
				: boot_vars_render_template(vars, template, &text, ret_error);

		if (!has_rendered(preview, err, text, "template ", template->name))
			return false;
	}
	return true;
}

/* `taken` has the paths that the images of narrower scopes provide. */
static bool check_image_of_files(struct boot_preview *preview, const char *name,
	struct text_set *taken, struct diag *ret_error)
{
	const struct boot_inspector *inspector = preview->source.lists.inspector;
	struct boot_image image;
	struct file_mode entry = {0};
	bool is_good = true;

	if (!boot_image_open(&preview->source, name, &image, ret_error) || image.version == NULL)
		return true; /* warning_check_system_files() reports that */
	for (size_t i = 0; is_good && i < image.version->n_files; i++) {
		const char *path = image.version->files[i]->path;

		text_copy(entry.path, sizeof entry.path, path);
		const bool is_template = file_modes_is_template(&entry);

		entry.path[file_modes_installed_bytes(&entry)] = '\0';
		char *text = text_set_add(taken, entry.path) && is_template
				     ? inspector->read_text(inspector->ctx, image.version, path)
				     : NULL;

		if (text == NULL)
			continue;
		char *what = mem_printf("%s/%s", name, path), *result = NULL;
		const int err =
			boot_vars_render_file(&preview->work->vars, what, text, &result, ret_error);

		is_good = has_rendered(preview, err, result, "file ", what);
		free(what);
		free(text);
	}
	return is_good;
}

static bool check_system_files(struct boot_preview *preview, struct diag *ret_error)
{
	const struct model_levels *levels = &preview->work->vars.levels;
	const struct boot_inspector *inspector = preview->source.lists.inspector;
	struct text_set taken = {0};
	bool is_good = true;

	if (preview->records == NULL || inspector == NULL || inspector->read_text == NULL ||
		!root_args_are_used(preview->work->choice.profile))
		return true;
	preview->is_in_file = true;
	for (size_t i = levels->count; i-- > 0;)
		for (size_t k = levels->level[i].file_count; is_good && k-- > 0;)
			is_good = check_image_of_files(
				preview, levels->level[i].files[k], &taken, ret_error);
	preview->is_in_file = false;
	text_set_fini(&taken);
	return is_good;
}

static bool check_rendering(
	struct boot_preview *preview, unsigned parts, const char *unknown, struct diag *ret_error)
{
	preview->unknown = unknown;
	preview->missing.variable[0] = '\0';
	return ((parts & BOOT_PART_ARGS) == 0 || check_args(preview, ret_error)) &&
	       ((parts & BOOT_PART_TEXTS) == 0 || check_texts(preview, true, ret_error)) &&
	       ((parts & BOOT_PART_SYSTEM_FILES) == 0 || check_system_files(preview, ret_error)) &&
	       ((parts & BOOT_PART_OTHER_TEXTS) == 0 || check_texts(preview, false, ret_error));
}

/* ---- the whole */

struct boot_preview *boot_preview_new(const struct boot_source *source,
	const struct boot_client *client, const struct model *model)
{
	static const char *const base_urls[] = {"http://" UNKNOWN};
	struct boot_preview *preview = mem_alloc(sizeof *preview);

	*preview = (struct boot_preview){.source = *source,
		.client = *client,
		.model = model,
		.records = model,
		.guesses = {preview, guess}};
	preview->unknown = UNKNOWN;
	preview->work = boot_config_new(&preview->source, &preview->client, base_urls, 1);
	preview->work->vars.missing = preview->missing.variable;
	preview->work->vars.fallback = &preview->guesses;
	return preview;
}

void boot_preview_free(struct boot_preview *preview)
{
	if (preview != NULL)
		free(preview->work);
	free(preview);
}

bool boot_preview_check(struct boot_preview *preview, unsigned parts, struct diag *ret_problem)
{
	const struct boot_source *source = &preview->source;
	const struct boot_choice *choice = &preview->work->choice;
	uint16_t *arch = &preview->client.arch;

	preview->missing.variable[0] = '\0';
	if (choice->local)
		return true;
	if ((parts & BOOT_PART_LOADER) != 0 &&
		(!check_loaders(
			 source, choice, *arch != UINT16_MAX ? *arch : -1, arch, ret_problem) ||
			!check_client_loaders(source, choice, ret_problem)))
		return false;
	if (choice->profile == NULL)
		return true;
	if (((parts & BOOT_PART_COPIES) != 0 &&
		    !check_copies(source, choice->image, ret_problem)) ||
		((parts & BOOT_PART_NFS) != 0 &&
			!check_nfs(choice->settings, choice->profile, ret_problem)) ||
		((parts & BOOT_PART_VALUES) != 0 && !check_values(preview, ret_problem)) ||
		((parts & BOOT_PART_FILES) != 0 &&
			!check_files(source, preview->work, ret_problem)))
		return false;
	/* A guess may have turned a section on that this boot skips. An arming has to allow for both. */
	return check_rendering(preview, parts, UNKNOWN, ret_problem) ||
	       (preview->model == NULL && check_rendering(preview, parts, "no", ret_problem));
}
