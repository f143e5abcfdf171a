/* Decides what a requested name means. The steps are tried in the order of the table in
 * content_lookup(), which the manual's page about boot trees repeats. */
#include "node/files/request/boot/content_made.h"

#include "node/boot/boot_secure.h"
#include "node/boot/boot_tree.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SERIAL_DIGITS 8 /* of a Raspberry Pi */

struct lookup {
	char name[CONTENT_PATH_MAX]; /* normalised */
	struct content_path path;    /* if has_path */
	struct content_path config;  /* if is_config */
	bool has_path;
	bool is_config; /* the nodes can generate a boot loader's configuration under this name */
	struct content_boot boot; /* of the requesting machine */
	const char *tree;         /* its boot tree; NULL: it has none */
	const char *image;        /* otherwise its profile's image; NULL: none applies */
	bool is_before_once;      /* see may_read_usual_tree() */
	bool is_barred;           /* from its tree */
};

static int open_in_image(const struct content_boot *boot, const char *image, const char *file,
	struct content *content)
{
	char whole[2 * CONTENT_PATH_MAX];
	struct content_path path;

	snprintf(whole, sizeof whole, "%.*s/%s", BOOT_REFERENCE_BYTES, image, file);
	if (content_path_parse_folder(whole, &path) != 0)
		return -ENOENT;
	return content_open_file(boot, &path, content);
}

static bool names_version(const struct lookup *lookup)
{
	return lookup->has_path && lookup->path.pin[0] != '\0';
}

static bool names_service(const struct lookup *lookup)
{
	return lookup->has_path && lookup->path.kind != CONTENT_NAME_FILE;
}

/* As content_identify_waits(). A configuration waits by its own rules. */
static bool awaits_identity(const struct lookup *lookup, struct content *content, int *ret_err)
{
	return lookup->boot.request->by_tftp && !lookup->is_config && !names_service(lookup) &&
	       content_identify_waits(&lookup->boot, NULL, content, ret_err);
}

/* ---- generated configurations */

static int open_config(const struct lookup *lookup, struct content *content)
{
	const struct content_boot *boot = &lookup->boot;

	if (!lookup->is_config)
		return -ENOENT;
	return content_open_config(
		boot->owner, boot->state, boot->request, &lookup->config, content);
}

/* In the directory of `program`, or below it. */
static bool is_beside(const char *program, const char *file)
{
	return strncasecmp(file, program, (size_t)(basename(program) - program)) == 0;
}

/* Beside the profile's shim or one of its own loaders. */
static bool is_beside_loader(const Pxe__Profile *profile, const char *file)
{
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (is_beside(profile->loaders[i]->path, file))
			return true;
	return boot_is_set(profile->shim) && is_beside(profile->shim, file);
}

/* Does the GRUB of a medium whose own shim was started ask for its configuration? It looks beside
 * itself, or under a path that was built into it and names no version. The medium's own grub.cfg
 * would start the kernel without the profile's arguments. */
static bool is_config_of_medium(const struct lookup *lookup)
{
	struct content_boot named;

	if (!lookup->is_config || lookup->config.kind != CONTENT_NAME_GRUB)
		return false;
	content_boot_resume(&named, lookup->boot.owner, lookup->boot.state, lookup->boot.request,
		&lookup->config);
	return boot_profile_has_own_shim(named.choice.profile) &&
	       (!names_version(lookup) ||
		       is_beside_loader(named.choice.profile, lookup->path.file));
}

/* ---- steps */

static bool is_dhcp_off(const struct content_boot *boot)
{
	return model_dhcp_mode(boot->state->model, boot->choice.subnet) == PXE__DHCP_MODE__DHCP_OFF;
}

/* A client that has the TFTP root as its tree may get a profile when it has identified itself: by a generated
 * script, or by DHCP if autoexec.ipxe is missing. The TFTP root must not prevent that. */
static bool may_reveal_profile(const struct lookup *lookup)
{
	const struct content_boot *boot = &lookup->boot;

	if (boot_tree_is_profile(boot->choice.profile) ||
		boot_profile_has_menu(boot->choice.profile))
		return false;
	if (lookup->path.is_autoexec && !is_dhcp_off(boot))
		return true;
	return (lookup->path.kind == CONTENT_NAME_SCRIPT ||
		       (lookup->is_config && lookup->config.kind == CONTENT_NAME_GRUB)) &&
	       content_identify_asks(boot);
}

/* shim requests GRUB beside itself. Behind dnsmasq, which sends the boot file only in option 67, it
 * does not know its directory and requests GRUB at the top, so that is where such a tree has it. */
static bool is_grub_beside_loader(const struct lookup *lookup)
{
	const struct content_boot *boot = &lookup->boot;
	const char *loader = boot_profile_loader(boot->choice.profile, boot->client.arch);

	return loader != NULL && strchr(loader, '/') != NULL && is_beside(loader, lookup->name) &&
	       fnmatch("grub*.efi", basename(lookup->name), 0) == 0;
}

static int open_in_tree(const struct lookup *lookup, struct content *content)
{
	int err;

	if (lookup->tree == NULL || names_version(lookup) || may_reveal_profile(lookup))
		return -ENOENT;
	if (lookup->path.kind == CONTENT_NAME_SCRIPT &&
		boot_choice_wraps_ipxe_file(&lookup->boot.choice))
		return -ENOENT;
	if (awaits_identity(lookup, content, &err))
		return err;
	err = open_in_image(&lookup->boot, lookup->tree, lookup->name, content);
	if (err == -ENOENT && is_grub_beside_loader(lookup))
		err = open_in_image(&lookup->boot, lookup->tree, basename(lookup->name), content);
	if (err == 0)
		content_identify_report(&lookup->boot);
	return err;
}

static int open_named(const struct lookup *lookup, struct content *content)
{
	const struct content_boot *boot = &lookup->boot;

	if (lookup->path.kind == CONTENT_NAME_SCRIPT)
		return content_open_script(
			boot->owner, boot->state, boot->request, &lookup->path, content);
	if (lookup->path.kind == CONTENT_NAME_TEMPLATE)
		return content_open_template(
			boot->owner, boot->state, boot->request, &lookup->path, content);
	const int err =
		lookup->has_path ? content_open_file(boot, &lookup->path, content) : -ENOENT;

	content->is_versioned = err == 0 && names_version(lookup);
	return err;
}

/* U-Boot puts the folder of its own program in front of every path of its configuration, so that a
 * pinned one ("FOLDER/IMAGE@DIGITS/PATH") is not at the beginning. */
static int open_pinned_below(const struct lookup *lookup, struct content *content)
{
	struct content_path path;

	for (const char *tail = lookup->name; (tail = strchr(tail, '/')) != NULL;) {
		tail++;
		if (content_path_parse(tail, &path) == 0 && path.kind == CONTENT_NAME_FILE &&
			path.pin[0] != '\0')
			return content_open_file(&lookup->boot, &path, content);
	}
	return -ENOENT;
}

/* Boot loaders request files that should be beside them by names without an image (FIELD 58). */
static int open_in_profile(const struct lookup *lookup, struct content *content)
{
	int err;

	if (awaits_identity(lookup, content, &err))
		return err;
	if (lookup->image == NULL)
		return -ENOENT;
	err = open_in_image(&lookup->boot, lookup->image, lookup->name, content);
	if (err == 0)
		content_identify_report(&lookup->boot);
	return err;
}

/* Returns the length of a leading "SERIAL/", or of "MAC/" with the client's address; else 0. */
static size_t measure_pi_prefix(const struct boot_client *client, const char *name)
{
	const uint8_t *mac = client->mac;
	char prefix[sizeof "00-00-00-00-00-00/"];

	if (strspn(name, "0123456789abcdefABCDEF") == SERIAL_DIGITS && name[SERIAL_DIGITS] == '/')
		return SERIAL_DIGITS + 1;
	snprintf(prefix, sizeof prefix, "%02x-%02x-%02x-%02x-%02x-%02x/", mac[0], mac[1], mac[2],
		mac[3], mac[4], mac[5]);
	return client->mac_bytes == 6 && strncasecmp(name, prefix, strlen(prefix)) == 0
		       ? strlen(prefix)
		       : 0;
}

/* A directory with firmware or a kernel is a whole boot partition. The files at the top belong to
 * another system, and must not fill its gaps. */
static bool is_boot_partition(const struct lookup *lookup, size_t prefix_bytes)
{
	const char *const files[] = {
		"start4.elf", "start.elf", basename(lookup->boot.choice.profile->kernel)};
	char path[CONTENT_PATH_MAX];
	struct diag problem;
	struct boot_image image;

	if (!boot_image_open(&lookup->boot.source, lookup->image, &image, &problem))
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
		snprintf(path, sizeof path, "%.*s%s", (int)prefix_bytes, lookup->name, files[i]);
		if (boot_image_look(&image, path) == 1)
			return true;
	}
	return false;
}

/* A Raspberry Pi first requests "SERIAL/start4.elf" or "MAC/start4.elf" (FIELD 58). */
static int open_without_pi_prefix(const struct lookup *lookup, struct content *content)
{
	const size_t bytes = measure_pi_prefix(&lookup->boot.client, lookup->name);

	if (lookup->image == NULL || bytes == 0 || is_boot_partition(lookup, bytes))
		return -ENOENT;
	const int err = open_in_image(&lookup->boot, lookup->image, lookup->name + bytes, content);

	if (err == 0)
		content_identify_report(&lookup->boot);
	return err;
}

/* iPXE's shim asks for "/ipxe.efi" if the firmware does not give it its own file name (FIELD 63).
 * Without a quorum the machine's architecture may not be recorded; x64 is the likely one. */
static int open_signed_ipxe(const struct lookup *lookup, struct content *content)
{
	const struct content_boot *boot = &lookup->boot;
	const struct boot_secure_ipxe *signed_ipxe;
	struct content_path path;

	if (strcasecmp(lookup->name, "ipxe.efi") != 0 ||
		(boot->client.mac_bytes > 0 && boot_tree_is_profile(boot->choice.profile)))
		return -ENOENT;
	signed_ipxe = boot_secure_ipxe(&boot->source,
		boot->client.arch != UINT16_MAX ? boot->client.arch : DHCP4_ARCH_UEFI_X64);
	if (signed_ipxe == NULL || content_path_parse(signed_ipxe->ipxe, &path) != 0)
		return -ENOENT;
	return content_open_file(boot, &path, content);
}

static void choose_usual(const struct content_boot *boot, struct content_boot *ret_usual)
{
	*ret_usual = *boot;
	content_boot_without_once(ret_usual);
}

/* Could a file of another image make the machine start something other than its profile? A Raspberry
 * Pi would mix two systems, and U-Boot searches for scripts even if DHCP names no boot file. */
static bool could_divert_boot(const struct lookup *lookup)
{
	const struct content_boot *boot = &lookup->boot;

	if (lookup->is_config || strcasestr(lookup->name, "pxelinux.cfg/") != NULL)
		return !lookup->is_before_once || !boot_tree_is_profile(boot->choice.profile);
	if (boot->client.arch == DHCP4_ARCH_RPI && lookup->image != NULL)
		return true;
	return boot->client.arch != UINT16_MAX &&
	       (boot->choice.local || boot->choice.problem.text[0] != '\0');
}

/* The last resort of a client whose profile is not a tree: the tree that it has outside its one-time
 * boot, or else the TFTP root. */
static int open_in_root(const struct lookup *lookup, struct content *content)
{
	struct content_boot usual;

	if (lookup->tree != NULL || could_divert_boot(lookup))
		return -ENOENT;
	choose_usual(&lookup->boot, &usual);
	/* A telephone keeps its files even if the installer of the TFTP root is withheld. */
	if ((usual.choice.profile != NULL || usual.choice.is_locked) &&
		boot_tree_is_barred(&usual.source, &usual.client, &usual.choice))
		return -ENOENT;
	const char *tree = boot_tree_of(&usual.source, &usual.client, &usual.choice);

	if (tree == NULL)
		tree = boot_tree_root(&usual.source);
	return tree != NULL ? open_in_image(&usual, tree, lookup->name, content) : -ENOENT;
}

/* GRUB reports an error for each missing list of modules, but not for an empty one (FIELD 57). */
static int open_empty_list(const struct lookup *lookup, struct content *content)
{
	const char *extension = strrchr(lookup->name, '.');

	if (lookup->tree != NULL || !lookup->boot.request->by_tftp || extension == NULL ||
		strcmp(extension, ".lst") != 0)
		return -ENOENT;
	content_set_text(content, mem_strdup(""), PXE__BOOT_STAGE__STAGE_NONE);
	return 0;
}

/* ---- the requester */

/* A machine that is armed while it shows the menu of its usual tree goes on to load from that tree.
 * A file of the same name in another image must not begin its one-time boot. That boot begins with a
 * name without an image only on a Raspberry Pi, or if another DHCP server names the loader. */
static bool may_read_usual_tree(const struct content_boot *boot)
{
	const struct boot_choice *choice = &boot->choice;
	struct content_boot usual;

	if (!choice->is_once || once_phase(choice->once) != ONCE_PHASE(ARMED) ||
		boot->client.arch == DHCP4_ARCH_RPI || boot->client.arch == UINT16_MAX)
		return false;
	choose_usual(boot, &usual);
	const char *tree = boot_tree_of(&usual.source, &usual.client, &usual.choice);

	return tree != NULL && usual.choice.profile != NULL &&
	       !(boot_tree_is_profile(choice->profile) &&
		       (is_dhcp_off(boot) || strcmp(tree, choice->image) == 0));
}

static void identify_requester(struct lookup *lookup, struct request_context *context,
	struct content_kv *state, const struct content_request *request)
{
	const struct content_path *named = lookup->is_config ? &lookup->config : &lookup->path;
	struct content_boot *boot = &lookup->boot;

	content_boot_resume(boot, context, state, request, NULL);
	if (boot->client.mac_bytes == 0 && named->mac_bytes > 0)
		content_boot_resume(boot, context, state, request, named);
	lookup->is_barred = boot_tree_is_barred(&boot->source, &boot->client, &boot->choice);
	lookup->is_before_once = may_read_usual_tree(boot);
	if (lookup->is_barred || lookup->is_before_once)
		return;
	lookup->tree = boot_tree_of(&boot->source, &boot->client, &boot->choice);
	if (lookup->tree == NULL && boot->choice.problem.text[0] == '\0' &&
		boot->choice.profile != NULL && boot_is_set(boot->choice.image))
		lookup->image = boot->choice.image;
}

int content_lookup(struct request_context *context, struct content_kv *state,
	const struct content_request *request, const char *name, const struct content_path *path,
	struct content *content)
{
	static int (*const steps[])(const struct lookup *lookup, struct content *content) = {
		open_in_tree, open_named, open_pinned_below, open_in_profile,
		open_without_pi_prefix, open_signed_ipxe, open_config, open_empty_list,
		open_in_root};
	struct lookup lookup = {0};
	int err = -ENOENT;

	strcpy(lookup.name, name);
	lookup.has_path = path != NULL;
	if (path != NULL)
		lookup.path = *path;
	lookup.is_config = content_path_parse_made(request->path, &lookup.config) == 0;
	identify_requester(&lookup, context, state, request);
	if ((lookup.is_config && lookup.is_barred) || is_config_of_medium(&lookup))
		return open_config(&lookup, content);
	if (names_service(&lookup)) {
		err = open_in_tree(&lookup, content);
		return err == -ENOENT ? open_named(&lookup, content) : err;
	}
	for (size_t i = 0; err == -ENOENT && i < ARRAY_COUNT(steps); i++)
		err = steps[i](&lookup, content);
	return err;
}

/* A tree's menu may refer to "../kernel", which other TFTP servers resolve within their root. */
bool content_lookup_allows_parents(struct request_context *context, struct content_kv *state,
	const struct content_request *request)
{
	struct lookup lookup = {0};

	identify_requester(&lookup, context, state, request);
	return lookup.tree != NULL || lookup.is_before_once;
}
