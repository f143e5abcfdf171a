#include "ctl/serve/serve_system.h"

#include "ctl/client/client.h"
#include "ctl/image/media/disc_whole.h"
#include "ctl/image/media/sniff.h"
#include "ctl/image/transfer/image_set.h"
#include "ctl/image/transfer/loaders.h"
#include "ctl/image/transfer/medium_image.h"
#include "ctl/object/change_review.h"
#include "ctl/serve/serve_file.h"
#include "ctl/serve/serve_menu.h"
#include "ctl/serve/serve_step.h"
#include "ctl/system/recipe_match.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/system.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/rule_level.h"
#include "proto/wording/event_text.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNATTENDED_SUFFIX "-unattended"
#define NO_MEMDISK                                                                                 \
	"BIOS machines cannot boot %s without MEMDISK; install PXELINUX (packages: pxelinux and syslinux-common, or syslinux in RHEL)"

struct system {
	struct serve_systems *all;
	const char *path; /* for messages and the name */
	bool is_loose;
	const Pxe__ImageOrigin *origin; /* NULL unless it was named */
	struct image_set set;
	struct serve_name name;
	bool has_replaced;               /* an image that existed was pushed */
	Pxe__Profile *replaced;          /* the profile of that image, or NULL */
	char recognised[RULE_TITLE_MAX]; /* the system, for the menu; "": none */
};

/* A command line that is being built. */
struct words {
	const char **word;
	size_t count;
};

static void words_add(struct words *words, const char *const *more)
{
	for (; *more != NULL; more++)
		ARRAY_PUSH(words->word, words->count, *more);
}

/* Passes an option of `serve`, such as "--args", on to the command. */
static void words_forward(struct words *words, const struct invocation *in, const char *option)
{
	size_t iterator = 0;
	const char *value;

	while ((value = command_next(in, option + strlen("--"), &iterator)) != NULL)
		words_add(words, COMMAND_WORDS(option, value));
}

/* Frees the words. */
static int words_run(struct words *words, const struct serve_systems *all, bool shows_notes)
{
	int result;

	ARRAY_PUSH(words->word, words->count, NULL);
	result = (shows_notes ? serve_step : serve_step_without_notes)(
		all->ctl, all->in, words->word);
	free(words->word);
	return result;
}

/* ---- the image */

static bool is_taken(const struct serve_systems *all, const char *name)
{
	return ARRAY_FIND(all->names, all->count, text, name) != NULL ||
	       rule_is_builtin_profile(name) || manifest_name_is_taken(name) ||
	       loader_image_find(name) != NULL || strcmp(name, SERVE_MENU_SCRIPTED) == 0 ||
	       (all->keeps_objects && strcmp(name, IMAGE_TFTP_ROOT) == 0);
}

/* The unattended item of an earlier run stays only while it is asked for. */
static int remove_unattended(const struct system *system)
{
	const struct serve_systems *all = system->all;
	char *profile = mem_printf("%s" UNATTENDED_SUFFIX, system->name.text);
	int result = CTL_OK;

	if (!all->keeps_objects && !command_flag(all->in, "unattended") &&
		!is_taken(all, profile) && serve_step_exists(all->ctl, KIND(PROFILE), profile))
		result = serve_step(
			all->ctl, all->in, COMMAND_WORDS("profile", "remove", profile, "--yes"));
	free(profile);
	return result;
}

/* Names keep only the ASCII part of a file's name, so different files of two runs may get the same.
 * The title tells them apart. */
static bool is_kept_for_other_file(
	const struct serve_systems *all, const char *path, const char *name)
{
	const char *file = basename(path), *at = file;
	const Pxe__ObjectList *list;

	while (*at != '\0' && (unsigned char)*at < 0x80)
		at++;
	if (*at == '\0' || all->name != NULL ||
		client_try_objects(all->ctl, KIND(PROFILE), name, &list) != CTL_OK ||
		list->n_profiles == 0)
		return false;
	const char *title = list->profiles[0]->title;
	char clean[RULE_TITLE_MAX + 1];
	size_t bytes = strlen(event_text_clean(file, clean, sizeof clean));

	return title[0] != '\0' &&
	       (strncmp(title, clean, bytes) != 0 || (title[bytes] != '\0' && title[bytes] != ' '));
}

/* The name of the image and the profile. */
static struct serve_name choose_name(const struct serve_systems *all, const char *path)
{
	struct serve_name name = {0};
	char of_file[SERVE_FILE_STEM_BYTES];
	const char *stem = all->name != NULL ? all->name : of_file;

	serve_file_stem(path, of_file);
	snprintf(name.text, sizeof name.text, "%s", stem);
	for (unsigned number = 2;
		is_taken(all, name.text) || is_kept_for_other_file(all, path, name.text); number++)
		snprintf(name.text, sizeof name.text, "%.50s-%u", stem, number);
	return name;
}

bool serve_system_erases(const struct serve_systems *systems)
{
	const char *args = command_text(systems->in, "args");

	return args != NULL ? erases_sign_in(args) != NULL : systems->keeps_erasing_args;
}

/* Machines may boot that profile. Its image is replaced first, so a question would come too late. */
static int check_replacement(const struct serve_systems *systems, const char *name)
{
	const Pxe__ObjectList *list;

	if (!serve_system_erases(systems))
		return CTL_OK;
	const int result = client_try_objects(systems->ctl, KIND(PROFILE), name, &list);

	if (result != CTL_OK)
		return result == CTL_NOT_FOUND ? CTL_OK : client_report(systems->ctl, result);
	if (list->n_profiles == 0 || erases_of(list->profiles[0], NULL).erases == ERASES(YES))
		return CTL_OK;
	return ctl_fail_as(systems->ctl, CTL_CONFLICT, diag_field("name", CODE_ONLY(object_exists)),
		"these kernel arguments would make the existing profile %s erase the disk of every machine that boots it. Choose another name",
		name);
}

int serve_system_check_name(const struct serve_systems *systems, const char *path)
{
	static const Pxe__ObjectKind kinds[] = {KIND(PROFILE), KIND(IMAGE)};
	const Pxe__ObjectList *list;

	if (!systems->keeps_objects)
		return CTL_OK;
	const struct serve_name name = choose_name(systems, path);

	if (command_flag(systems->in, "replace"))
		return check_replacement(systems, name.text);
	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
		const int result = client_try_objects(systems->ctl, kinds[i], name.text, &list);
		struct ctl with_remedies = *systems->ctl;

		with_remedies.omits_remedies = false;
		if (result == CTL_OK)
			return ctl_fail_as(&with_remedies, CTL_CONFLICT,
				diag_field("name", CODE(object_exists__added)),
				"%s %s already exists", kind_noun(kinds[i]), name.text);
		if (result != CTL_NOT_FOUND)
			return client_report(systems->ctl, result);
	}
	return CTL_OK;
}

static int push(struct system *system, struct image_file_at *files, size_t count)
{
	struct serve_systems *all = system->all;
	const Pxe__ObjectList *old;
	int result = serve_system_check_name(all, system->path);

	system->name = choose_name(all, system->path);
	if (result == CTL_OK)
		result = remove_unattended(system);
	if (result != CTL_OK)
		return result;
	const bool replaces =
		all->keeps_objects && serve_step_exists(all->ctl, KIND(IMAGE), system->name.text);

	result = serve_step_push(all->ctl, system->name.text, files, count, system->origin);
	system->has_replaced = replaces && result == CTL_OK;
	if (system->has_replaced &&
		client_try_objects(all->ctl, KIND(PROFILE), system->name.text, &old) == CTL_OK &&
		old->n_profiles > 0)
		system->replaced = msg_copy(&old->profiles[0]->base);
	all->keeps_erasing_args = system->replaced != NULL && system->replaced->n_templates == 0 &&
				  erases_sign_in(system->replaced->args) != NULL;
	return result;
}

/* --unattended is the consent to offer installers to every machine. The state that an earlier release has
 * left in --data offers them anyway. */
static void offer_installer(struct words *words, const struct serve_systems *all)
{
	const Pxe__ObjectList *list;

	if (command_flag(all->in, "unattended") &&
		client_objects(all->ctl, KIND(SETTINGS), NULL, &list) == CTL_OK &&
		list->level >= STATE_LEVEL_EVERY_BOOT)
		words_add(words, COMMAND_WORDS("--every-boot", "yes"));
}

/* ---- a system that a recipe recognises */

static int add_os(const struct system *system, bool is_unattended)
{
	char *profile =
		mem_printf("%s%s", system->name.text, is_unattended ? UNATTENDED_SUFFIX : "");
	struct words words = {0};
	int result;

	words_add(&words, COMMAND_WORDS("profile", "add-os", profile, "--image", system->name.text,
				  "--replace"));
	/* On a workstation, another NFS server or a firewall may be in the way unnoticed. */
	words_add(&words, COMMAND_WORDS("--by", "http"));
	if (!is_unattended)
		words_add(&words, COMMAND_WORDS("--ask"));
	if (is_unattended || serve_system_erases(system->all))
		offer_installer(&words, system->all);
	/* Each run of `serve` states all arguments, while `system add --replace` keeps them. */
	if (!system->all->keeps_objects && command_text(system->all->in, "args") == NULL)
		words_add(&words, COMMAND_WORDS("--args", ""));
	words_forward(&words, system->all->in, "--args");
	words_forward(&words, system->all->in, "--var");
	/* The notes about the system were printed for its interactive item. */
	result = words_run(&words, system->all, !is_unattended);
	free(profile);
	return result;
}

/* The parenthesis of a recipe's title lists the media that it is for, so the release replaces it. */
static void describe(const struct recipe_match *match, char *ret_text, size_t text_bytes)
{
	const char *title = match->recipe->title, *media = strstr(title, " (");
	struct strbuf out = strbuf_over(ret_text, text_bytes);

	strbuf_printf(&out, "%.*s", (int)(media != NULL ? (size_t)(media - title) : strlen(title)),
		title);
	if (match->release[0] != '\0')
		strbuf_printf(&out, " (release %s)", match->release);
}

void serve_system_warn_of_gateway(
	struct serve_systems *systems, const struct recipe *recipe, const char *name)
{
	size_t iterator = 0;
	const char *var;

	if (systems->gateway_advice == NULL || recipe->online == NULL)
		return;
	while ((var = command_next(systems->in, "var", &iterator)) != NULL)
		if (strncmp(var, recipe->online, strlen(recipe->online)) == 0 &&
			var[strlen(recipe->online)] == '=')
			return;
	ctl_caution(systems->ctl, CODE_ONLY(recipe_needs_gateway),
		"%s downloads its packages from the internet, but machines get no gateway, so it needs a mirror in their network. %s",
		name, systems->gateway_advice);
	systems->gateway_advice = NULL;
}

static int add_recognised(struct system *system, const struct recipe_match *match)
{
	const struct ctl *ctl = system->all->ctl;
	const struct recipe *recipe = match->recipe;
	char title[RECIPE_MATCH_TEXT_BYTES];
	int result = CTL_OK;

	recipe_match_text(match, title);
	if (recipe->refuse != NULL)
		return ctl_fail(ctl, CTL_USAGE, "%s contains %s\n  %.*s", system->path, title,
			(int)recipe->refuse_fact_bytes, recipe->refuse);
	if (match->folder[0] != '\0' && file_is_directory(system->path)) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s/%s contains %s. Name that directory, so that the other files are not published",
			system->path, match->folder, title);
	}
	ctl_note(ctl, "%s: %s", basename(system->path), title);
	describe(match, system->recognised, sizeof system->recognised);
	if (recipe->needs_iso && image_set_iso(&system->set) != NULL)
		result = image_set_keep_iso(ctl, &system->set);
	if (result == CTL_OK)
		result = push(system, system->set.files, system->set.file_count);
	if (result == CTL_OK)
		result = add_os(system, false);
	if (result == CTL_OK && recipe->has_unattended &&
		command_flag(system->all->in, "unattended"))
		result = add_os(system, true);
	if (result == CTL_OK)
		serve_system_warn_of_gateway(system->all, recipe, basename(system->path));
	return result;
}

/* ---- other systems */

static bool is_installed(const struct loader_image *image)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < image->file_count; i++)
		if (!image->files[i].optional && !loader_file_locate(&image->files[i], path))
			return false;
	return true;
}

static int push_memdisk(const struct serve_systems *all)
{
	return serve_step_without_notes(
		all->ctl, all->in, COMMAND_WORDS("image", "add-loaders", "pxelinux"));
}

int serve_system_complete_kept(const struct serve_systems *systems)
{
	const Pxe__ObjectList *list;

	if (serve_step_exists(systems->ctl, KIND(IMAGE), "pxelinux") ||
		!is_installed(loader_image_find("pxelinux")))
		return CTL_OK;
	int result = client_objects(systems->ctl, KIND(PROFILE), NULL, &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++)
		if (list->profiles[i]->iso[0] != '\0')
			return push_memdisk(systems);
	return result;
}

/* For an ISO that emulates a disk. Without MEMDISK, the node offers it only to UEFI firmware. */
static int add_memdisk(const struct system *system, struct el_torito *disc)
{
	struct ctl *ctl = system->all->ctl;

	if (serve_step_exists(ctl, KIND(IMAGE), "pxelinux"))
		return CTL_OK;
	if (is_installed(loader_image_find("pxelinux")))
		return push_memdisk(system->all);
	disc->bios = EL_TORITO_BIOS_NONE;
	if (disc->uefi == 0)
		return ctl_fail(ctl, CTL_NOT_FOUND, NO_MEMDISK, basename(system->path));
	fprintf(ctl->err, "warning: " NO_MEMDISK "\n", basename(system->path));
	return CTL_OK;
}

static bool is_about_memory(const Pxe__Diagnostic *warning)
{
	return review_kind_of(warning) == WARNING_MEMORY_NEED;
}

static int add_plain_iso(struct system *system)
{
	const struct ctl *ctl = system->all->ctl;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct el_torito disc = disc_whole_catalogue(image_set_iso(&system->set));
	char supported[EL_TORITO_TEXT_BYTES];
	struct image_file_at *iso;
	int result;

	if (!disc.is_iso || !el_torito_supports(&disc, UINT16_MAX))
		return ctl_fail(ctl, CTL_USAGE,
			"%s contains no known system, and is not a bootable disc", system->path);
	result = disc.bios == EL_TORITO_BIOS_EMULATED ? add_memdisk(system, &disc) : CTL_OK;
	if (result != CTL_OK)
		return result;
	ctl_note(ctl,
		"%s: no known system; it boots as a virtual disc, which is gone once its kernel has started. Offered to: %s",
		basename(system->path), el_torito_text(&disc, supported));
	result = image_set_keep_iso(ctl, &system->set);
	if (result != CTL_OK)
		return result;
	iso = ARRAY_FIND(system->set.files, system->set.file_count, path, IMAGE_SET_ISO);
	result = push(system, iso, 1);
	if (result != CTL_OK)
		return result;
	profile.name = profile.image = system->name.text;
	profile.iso = iso->path;
	result = change_review_confirm_put(system->all->ctl, &profile.base, NULL, false);
	if (result == CTL_OK)
		result = serve_step_put(system->all->ctl, &profile.base);
	if (result == CTL_OK)
		change_review_print_if(ctl, is_about_memory);
	return result;
}

static int refuse_loose(const struct ctl *ctl, const struct image_file_at *file)
{
	enum sniff sniff = sniff_path(file->source);

	if (sniff != SNIFF_CONTENT)
		return ctl_fail(ctl, CTL_USAGE,
			"%s is %s. Check where it came from, and download it again", file->path,
			sniff_name(sniff));
	return ctl_fail(
		ctl, CTL_USAGE, "%s is not an ISO, an archive, a kernel or an initrd", file->path);
}

/* The kernel, then the initrds: in the order of the command line, or else by name. The list borrows
 * its strings from the set. */
static int find_kernel_files(
	const struct system *system, struct image_file_at **files, size_t *count)
{
	const struct image_set *set = &system->set;
	const struct ctl *ctl = system->all->ctl;
	size_t kernels = 0;

	for (size_t i = 0; i < set->file_count; i++) {
		const struct image_file_at *file = system->is_loose ? set->files : &set->files[i];
		while (system->is_loose && strcmp(file->source, set->sources[i].path) != 0)
			file++;
		if (strchr(file->path, '/') != NULL)
			continue;
		if (serve_file_is_kernel(file->source)) {
			if (serve_file_is_truncated_kernel(file->source))
				return ctl_fail(ctl, CTL_USAGE,
					"the kernel %s is incomplete; copy or download it again",
					file->path);
			ARRAY_INSERT(*files, *count, 0);
			(*files)[0] = *file;
			kernels++;
		} else if (serve_file_is_initrd(file->source) &&
			   (system->is_loose || strcasestr(file->path, "initr") != NULL)) {
			ARRAY_PUSH(*files, *count, *file);
		} else if (system->is_loose) {
			return refuse_loose(ctl, file);
		} else if (serve_file_is_initrd(file->source)) {
			ctl_note(ctl,
				"%s is not served. If it is an initrd, name it and its kernel as arguments",
				file->path);
		}
	}
	if (kernels > 1) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s and %s are both kernels. Name one with its initrd, or put each pair in its own directory",
			(*files)[1].path, (*files)[0].path);
	}
	return kernels == 1
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_USAGE,
				 "%s: found no kernel and no known system. The manual lists the known ones in systems.md",
				 system->path);
}

static int add_kernel_files(struct system *system, const struct image_file_at *files, size_t count)
{
	struct image_file_at *sorted = mem_dup(files, count * sizeof *files);
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct words words = {0};
	int result;

	if (system->is_loose)
		system->path = files[0].source;
	ctl_note(system->all->ctl, "%s: a kernel with %zu initrd%s", basename(system->path),
		count - 1, count == 2 ? "" : "s");
	result = push(system, sorted, count);
	free(sorted);
	/* This drops the other settings of an earlier run. `profile set` then inspects the kernel. */
	profile.name = profile.image = system->name.text;
	profile.kernel = files[0].path;
	for (size_t i = 1; i < count; i++)
		ARRAY_PUSH(profile.initrd, profile.n_initrd, files[i].path);
	if (system->replaced != NULL) {
		profile.every_boot = system->replaced->every_boot;
		/* The kernel of a recipe's profile is in a directory, and its arguments are for that system. */
		if (system->replaced->n_templates == 0 &&
			strchr(system->replaced->kernel, '/') == NULL)
			profile.args = system->replaced->args;
		profile.vars = system->replaced->vars;
		profile.n_vars = system->replaced->n_vars;
	}
	if (result == CTL_OK)
		result = serve_step_put(system->all->ctl, &profile.base);
	free(profile.initrd);
	if (result != CTL_OK)
		return result;
	words_add(&words, COMMAND_WORDS("profile", "set", profile.name));
	for (size_t i = 0; i < count; i++)
		words_add(&words, COMMAND_WORDS(i == 0 ? "--kernel" : "--initrd", files[i].path));
	offer_installer(&words, system->all);
	words_forward(&words, system->all->in, "--args");
	words_forward(&words, system->all->in, "--var");
	return words_run(&words, system->all, true);
}

static int add_kernel(struct system *system)
{
	struct image_file_at *files = NULL;
	size_t count = 0;
	int result = find_kernel_files(system, &files, &count);

	if (result == CTL_OK)
		result = add_kernel_files(system, files, count);
	free(files);
	return result;
}

static int add_set(struct system *system)
{
	struct recipe_match match;
	struct medium medium;
	int result;

	medium_image_local(system->set.files, system->set.file_count, &medium);
	match = recipe_match(&system->all->recipes, &medium, NULL);
	if (!match.is_certain)
		result = ctl_fail(system->all->ctl, CTL_REFUSED, "%s", medium.error);
	else if (match.recipe != NULL)
		result = add_recognised(system, &match);
	else if (image_set_iso(&system->set) != NULL)
		result = add_plain_iso(system);
	else
		result = add_kernel(system);
	medium_fini(&medium);
	return result;
}

/* A generated title begins with the profile's name, or with that of a file, which is outdated now. */
static bool has_own_title(const struct system *system)
{
	const char *title = system->replaced != NULL ? system->replaced->title : "";
	const size_t name_bytes = strlen(system->name.text);

	if (strncmp(title, system->name.text, name_bytes) == 0 &&
		(title[name_bytes] == '\0' ||
			strncmp(title + name_bytes, " - ", strlen(" - ")) == 0))
		return false;
	return title[0] != '\0' && strcmp(title, system->replaced->kernel) != 0 &&
	       strncmp(title, basename(system->path), strlen(basename(system->path))) != 0 &&
	       fnmatch("*.[a-z][a-z]*", title, 0) != 0 && strstr(title, " (release ") == NULL;
}

/* The given name, or else the file's, comes first, because it tells two media of one system apart. */
static int set_titles(struct system *system)
{
	const struct serve_systems *all = system->all;
	char *title = system->name.title, *unattended;
	struct strbuf out = strbuf_over(title, sizeof system->name.title);
	int result;

	strbuf_add(&out, all->name != NULL ? system->name.text : basename(system->path));
	if (system->recognised[0] != '\0')
		strbuf_item(&out, " - ", "%s", system->recognised);
	if (ARRAY_FIND(all->names, all->count, title, title) != NULL)
		strbuf_printf(&out, " [%s]", system->name.text);
	result = serve_menu_set_title(all->ctl, system->name.text,
		has_own_title(system) ? system->replaced->title : title);
	unattended = mem_printf("%s" UNATTENDED_SUFFIX, system->name.text);
	if (result == CTL_OK && !all->keeps_objects && !is_taken(all, unattended))
		result = serve_menu_set_title(all->ctl, unattended, title);
	free(unattended);
	return result;
}

/* The system's files are those of `sources`. */
static int add_sources(struct system system, const char *const *sources, size_t count)
{
	struct serve_systems *systems = system.all;
	/* This saves unpacking a system that would be refused. Loose files are named after their kernel. */
	int result = system.is_loose ? CTL_OK : serve_system_check_name(systems, system.path);

	for (size_t i = 0; i < count && result == CTL_OK; i++)
		result = image_set_add(systems->ctl, &system.set, sources[i],
			system.is_loose ? IMAGE_UNPACK_NEVER : IMAGE_UNPACK_BY_CONTENT, NULL, 0);
	if (result == CTL_OK)
		result = add_set(&system);
	if (result != CTL_OK && system.has_replaced)
		ctl_warn(systems->ctl, NULL, NO_CODE,
			"image %s has already been replaced, so its profile may not boot. For its earlier versions, run: pxectl image show %s",
			system.name.text, system.name.text);
	if (result == CTL_OK)
		result = set_titles(&system);
	if (result == CTL_OK)
		ARRAY_PUSH(systems->names, systems->count, system.name);
	image_set_fini(&system.set);
	pxe__profile__free_unpacked(system.replaced, NULL);
	return result;
}

int serve_system_add(
	struct serve_systems *systems, const char *const *paths, size_t count, bool is_loose)
{
	return add_sources((struct system){.all = systems, .path = paths[0], .is_loose = is_loose},
		paths, count);
}

int serve_system_add_tree(struct serve_systems *systems, const char *path, const char *directory)
{
	return add_sources((struct system){.all = systems, .path = path}, &directory, 1);
}

int serve_system_add_download(
	struct serve_systems *systems, const char *file, const Pxe__ImageOrigin *origin)
{
	return add_sources(
		(struct system){.all = systems, .path = origin->name, .origin = origin}, &file, 1);
}

bool serve_system_is_tree(
	const struct serve_systems *systems, const char *path, const char *directory)
{
	struct ctl silent = *systems->ctl;
	struct image_set set = {0};
	struct medium medium;
	bool is_system = false;
	char *text = NULL;
	size_t bytes;

	silent.out = silent.err = mem_check(open_memstream(&text, &bytes));
	if (image_set_add(&silent, &set, directory, IMAGE_UNPACK_NEVER, NULL, 0) == CTL_OK) {
		medium_image_local(set.files, set.file_count, &medium);
		struct recipe_match match = recipe_match(&systems->recipes, &medium, NULL);

		is_system = match.recipe != NULL &&
			    (match.folder[0] == '\0' || !file_is_directory(path));
		medium_fini(&medium);
		for (size_t i = 0; i < set.file_count && !is_system; i++)
			is_system = strchr(set.files[i].path, '/') == NULL &&
				    serve_file_is_kernel(set.files[i].source);
	}
	image_set_fini(&set);
	fclose(silent.out);
	free(text);
	return is_system;
}
