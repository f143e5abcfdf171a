#include "node/files/content/content.h"

#include "node/boot/boot_secure.h"
#include "node/files/content/cache/content_cache.h"
#include "node/files/content/cache/content_inspector.h"
#include "node/files/content/content_impl.h"
#include "node/files/content/content_path.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_settings.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/service/tftp.h"
#include "store/model/model.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

int content_source_open(
	const struct content_source_config *config, struct content_source **ret_source)
{
	struct content_source *source;

	assert(config != NULL && config->kv != NULL && config->blobs != NULL && ret_source != NULL);
	source = mem_calloc(1, sizeof *source);
	pthread_mutex_init(&source->nodes_lock, NULL);
	pthread_mutex_init(&source->ticket_lock, NULL);
	source->config = *config;
	source->cache = content_cache_new();
	source->hot = content_hot_new(CONTENT_HOT_ALL_BYTES);
	source->inspector = content_inspector_new(config->blobs);
	source->proof = content_proof_new();
	source->settings = content_config_new(config->kv);
	blob_set_repair(blob_store_share(config->blobs), content_repair, source);
	*ret_source = source;
	return 0;
}

void content_source_close(struct content_source *source)
{
	if (source != NULL) {
		blob_set_repair(source->config.blobs, NULL, NULL);
		blob_store_close(source->config.blobs);
		content_cache_free(source->cache);
		content_hot_free(source->hot);
		content_inspector_free(source->inspector);
		content_proof_free(source->proof);
		content_config_free(source->settings);
		pthread_mutex_destroy(&source->nodes_lock);
		pthread_mutex_destroy(&source->ticket_lock);
		explicit_bzero(source->ticket_key, sizeof source->ticket_key);
		free(source);
	}
}

const struct boot_inspector *content_source_inspector(const struct content_source *source)
{
	return source != NULL ? source->inspector : NULL;
}

void content_fini(struct content *content)
{
	if (content->fd >= 0)
		close(content->fd);
	content_verifier_close(&content->verifier);
	if (content->is_secret && content->text != NULL)
		explicit_bzero(content->text, (size_t)content->bytes);
	free(content->text);
	pxe__command__free_unpacked(content->claim.command, NULL);
	content->claim.command = NULL;
	relay_close(content->relay);
	content_bytes_free(content->held);
	content->relay = NULL;
	content->held = NULL;
	content->fd = -1;
	content->text = NULL;
}

struct event content_event(const struct content *content, Pxe__EventKind kind, ipaddr client_ip)
{
	struct event event = {.kind = kind,
		.mac_bytes = content->mac_bytes,
		.ip = client_ip,
		.stage = content->stage,
		.ticket = content->ticket};

	memcpy(event.mac, content->mac, sizeof event.mac);
	memcpy(event.host, content->host, strnlen(content->host, sizeof event.host - 1));
	memcpy(event.profile, content->profile,
		strnlen(content->profile, sizeof event.profile - 1));
	if (content->kind == CONTENT_UNSOUND)
		snprintf(event.text, sizeof event.text, "%.*s", (int)strcspn(content->text, "\n"),
			content->text);
	return event;
}

struct event content_missing_event(const char *path, ipaddr client_ip)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_FILE_MISSING, .ip = client_ip};

	snprintf(event.text, sizeof event.text, "%s", path);
	return event;
}

void content_source_set_time(struct content_source *source, uint64_t cluster_ms)
{
	content_config_set_time(source->settings, cluster_ms);
}

void content_source_set_current(struct content_source *source, bool is_current)
{
	if (is_current)
		atomic_store(&source->current_until_ms,
			content_config_now_ms(source->settings) + CONTENT_OUTDATED_MS);
	atomic_store(&source->is_replica, true);
}

/* ---- files */

/* Does a boot that needs a claim begin with this file, because nothing that follows would claim it? */
static bool begins_boot(const struct content_request *request, const struct content_path *path,
	const struct content_boot *boot, Pxe__BootStage stage)
{
	const struct boot_choice *choice = &boot->choice;
	bool is_armed = choice->is_once && once_phase(choice->once) == ONCE_PHASE(ARMED);

	if (!once_is_open(choice->once) && !content_boot_erases(boot))
		return false;
	/* The script of an iPXE that reads the ISO has claimed the boot already. */
	if (content_boot_is_iso(boot, path->image, path->file)) {
		return is_armed || (dhcp4_arch_is_http(boot->client.arch) &&
					   (!choice->is_once || choice->once->boot[0] == '\0'));
	}
	/* Secure Boot may still refuse a shim or its GRUB, and the boot must stay armed then. */
	if (content_boot_has_chain(boot))
		return false;
	if (stage == PXE__BOOT_STAGE__STAGE_LOADER)
		return content_boot_is_own(boot);
	/* A Raspberry Pi reads config.txt at every start. */
	return request->by_tftp && (is_armed || strcasecmp(path->file, "config.txt") == 0) &&
	       content_boot_is_image(boot, path->image);
}

struct item_search {
	const struct content_path *path;
	struct content_boot boot; /* with the profile that is being tried */
	const char *name;
	Pxe__BootStage stage;
	bool is_disk;
	size_t count;
};

/* The machine's recorded choice wins over other profiles that have the file. */
static bool try_item(void *ctx, const void *object)
{
	struct item_search *search = ctx;
	struct content_boot *boot = &search->boot;
	const struct content_path *path = search->path;
	const Pxe__Profile *profile = object;
	const bool is_recorded = strcmp(profile->name, boot->client.last_profile) == 0;
	Pxe__BootStage stage;

	boot->choice.profile = profile;
	boot->choice.image = profile->image;
	if (!content_boot_is_image(boot, path->image))
		return true;
	stage = content_boot_stage(boot, path->image, path->file);
	if (stage == PXE__BOOT_STAGE__STAGE_KERNEL || stage == PXE__BOOT_STAGE__STAGE_INITRD)
		search->stage = stage;
	else if (!is_recorded)
		return true;
	search->is_disk = content_boot_is_iso(boot, path->image, path->file);
	search->name = profile->name;
	search->count = is_recorded ? 1 : search->count + 1;
	return !is_recorded;
}

/* A machine with a menu fetches the files of the item that it has chosen. That choice is recorded
 * only after a moment, and never for GRUB or PXELINUX, so the file itself identifies the item. */
static void name_menu_item(
	const struct content_boot *boot, const struct content_path *path, struct content *content)
{
	struct item_search search = {.path = path, .boot = *boot, .stage = content->stage};

	boot->source.each_profile(boot->source.ctx, try_item, &search);
	content->stage = search.stage;
	content->is_disk = search.is_disk;
	if (search.count == 1)
		snprintf(content->profile, sizeof content->profile, "%s", search.name);
}

/* Who is it that fetches, and what of its boot? For the events. CONTENT_CLAIM if a one-shot boot
 * begins with this file. */
static int name_client(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	struct content_boot boot;
	Pxe__BootStage stage;

	content_boot_init(&boot, source, state, request, NULL);
	if (boot.client.mac_bytes == 0)
		return 0;
	boot.client.goes_on = true;
	content_boot_choose(&boot);
	stage = content->stage = content_boot_stage(&boot, path->image, path->file);
	content_boot_name(&boot, content);
	content->is_disk = content_boot_is_iso(&boot, path->image, path->file);
	if (stage == PXE__BOOT_STAGE__STAGE_FILE &&
		(boot.choice.builtin == BOOT_BUILTIN_MENU ||
			boot_profile_has_menu(boot.choice.profile)))
		name_menu_item(&boot, path, content);
	if (content->is_disk) /* whatever its name ends with */
		content->media_type = content_media_type("disk.iso");
	if (!begins_boot(request, path, &boot, stage))
		return 0;
	boot.client.goes_on = false;
	content_boot_choose(&boot);
	return content_boot_claim(&boot, content);
}

static int open_file(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	uint8_t digest[32];
	int err;

	if (content_cmdline_open(source, state, request, path, content, &err))
		return err;
	err = content_find_file(source, state, request, path, digest, content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	content->media_type = content_media_type(path->file);
	err = name_client(source, state, request, path, content);
	if (err != 0 || content->kind != CONTENT_FILE)
		return err;
	if (content_open_here(source, request->takes_bytes, content) == 0)
		return 0;
	return content_open_elsewhere(source, state, request, path, digest, content);
}

static int open_blob(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	memcpy(content->sha256, path->sha256, 32);
	content->blob = true;
	content->media_type = content_media_type(path->file);
	if (!blob_exists(source->config.blobs, path->sha256, &content->bytes))
		return content_open_blob_elsewhere(source, state, request, content);
	if (content_open_here(source, request->takes_bytes, content) != 0)
		return -EIO;
	if (request->query != NULL && strcmp(request->query, FETCH_QUERY_REPAIR) == 0)
		content->verifier.repairs = false;
	return 0;
}

/* ---- names without an image */

static int open_in_image(const struct content_boot *boot, const char *file, struct content *content)
{
	char whole[2 * CONTENT_PATH_MAX];
	struct content_path path;

	snprintf(whole, sizeof whole, "%.*s/%s", BOOT_REFERENCE_BYTES, boot->choice.image, file);
	if (content_path_parse(whole, &path) != 0 || path.kind != CONTENT_NAME_FILE)
		return -ENOENT;
	return open_file(boot->owner, boot->state, boot->request, &path, content);
}

/* What follows the directory that is named after the client's MAC address; NULL: there is none. */
static const char *after_own_mac(const struct boot_client *client, const char *name)
{
	const uint8_t *mac = client->mac;
	char prefix[sizeof "00-00-00-00-00-00/"];

	snprintf(prefix, sizeof prefix, "%02x-%02x-%02x-%02x-%02x-%02x/", mac[0], mac[1], mac[2],
		mac[3], mac[4], mac[5]);
	return client->mac_bytes == 6 && strncasecmp(name, prefix, strlen(prefix)) == 0
		       ? name + strlen(prefix)
		       : NULL;
}

/* A Raspberry Pi asks for "SERIAL/start4.elf" or "MAC/start4.elf", then for "start4.elf"; boot programs
 * that were not told where they lie ask for what should be beside them (FIELD 58). */
static int open_beside(struct content_source *source, struct content_kv *state,
	const struct content_request *request, struct content *content)
{
	char name[CONTENT_PATH_MAX];
	const char *tail = name;
	struct content_path path;
	struct content_boot boot;
	int err = content_path_normalise(request->path, name);

	if (err != 0 || name[0] == '\0')
		return -ENOENT;
	content_boot_resume(&boot, source, state, request, NULL);
	if (request->by_tftp && content_path_parse_made(request->path, &path) != 0 &&
		content_identify_waits(&boot, NULL, content, &err))
		return err;
	if (boot.choice.problem[0] != '\0' || boot.choice.profile == NULL ||
		boot.choice.image[0] == '\0')
		return -ENOENT;
	if (strspn(name, "0123456789abcdefABCDEF") == 8 && name[8] == '/')
		tail = name + 9;
	err = open_in_image(&boot, tail, content);
	if (err == -ENOENT && (tail = after_own_mac(&boot.client, name)) != NULL)
		err = open_in_image(&boot, tail, content);
	if (err == 0)
		content_identify_report(&boot);
	return err;
}

/* iPXE's shim asks for "/ipxe.efi" if the firmware does not give it its own file name (FIELD 63).
 * Without a quorum the machine's architecture may not be recorded; x64 is the likely one. */
static int open_signed_ipxe(struct content_source *source, struct content_kv *state,
	const struct content_request *request, struct content *content)
{
	const struct boot_secure_ipxe *signed_ipxe;
	char name[CONTENT_PATH_MAX];
	struct content_path path;
	struct content_boot boot;

	if (content_path_normalise(request->path, name) != 0 || strcasecmp(name, "ipxe.efi") != 0)
		return -ENOENT;
	content_boot_init(&boot, source, state, request, NULL);
	signed_ipxe = boot_secure_ipxe(&boot.source,
		boot.client.arch != UINT16_MAX ? boot.client.arch : DHCP4_ARCH_UEFI_X64);
	if (signed_ipxe == NULL || content_path_parse(signed_ipxe->ipxe, &path) != 0)
		return -ENOENT;
	return open_file(source, state, request, &path, content);
}

static int open_named(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *path,
	struct content *content)
{
	switch (path->kind) {
	case CONTENT_NAME_FILE: return open_file(source, state, request, path, content);
	case CONTENT_NAME_BLOB: return open_blob(source, state, request, path, content);
	case CONTENT_NAME_SCRIPT: return content_open_script(source, state, request, path, content);
	case CONTENT_NAME_HARDWARE:
		return content_open_hardware(source, state, request, path, content);
	case CONTENT_NAME_PHONE_HOME:
		return content_open_phone_home(source, state, request, path, content);
	case CONTENT_NAME_FAILED: return content_open_failed(source, state, request, path, content);
	case CONTENT_NAME_TEMPLATE:
		return content_open_template(source, state, request, path, content);
	case CONTENT_NAME_INITRD: return content_open_initrd(source, state, request, path, content);
	case CONTENT_NAME_SEED: return content_open_seed(source, state, request, path, content);
	case CONTENT_NAME_GRUB:
	case CONTENT_NAME_PXELINUX:
	case CONTENT_NAME_UBOOT: return content_open_config(source, state, request, path, content);
	}
	return -ENOENT;
}

/* U-Boot puts the folder of its own program in front of every path of its configuration, so that a
 * pinned one ("FOLDER/IMAGE@DIGITS/PATH") is not at the beginning. */
static int open_pinned_below(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *outer,
	struct content *content)
{
	struct content_path path;

	for (const char *tail = outer->file; tail != NULL; tail = strchr(tail, '/')) {
		tail += *tail == '/';
		if (content_path_parse(tail, &path) == 0 && path.kind == CONTENT_NAME_FILE &&
			path.pin[0] != '\0')
			return open_file(source, state, request, &path, content);
	}
	return -ENOENT;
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
static bool is_config_of_medium(struct content_source *source, struct content_kv *state,
	const struct content_request *request, const struct content_path *made)
{
	struct content_path path;
	struct content_boot boot;

	if (made->kind != CONTENT_NAME_GRUB)
		return false;
	content_boot_resume(&boot, source, state, request, made);
	return boot_profile_has_own_shim(boot.choice.profile) &&
	       (content_path_parse(request->path, &path) != 0 || path.pin[0] == '\0' ||
		       is_beside_loader(boot.choice.profile, path.file));
}

/* What the path says; else a file that should be beside the machine's others; else what is made
 * under such a name. */
static int open_any(struct content_source *source, struct content_kv *state,
	const struct content_request *request, struct content *content)
{
	struct content_path path;
	int err;

	if (content_path_parse_made(request->path, &path) == 0 &&
		is_config_of_medium(source, state, request, &path))
		return open_named(source, state, request, &path, content);
	err = content_path_parse(request->path, &path);
	if (err == 0)
		err = open_named(source, state, request, &path, content);
	if (err == -ENOENT && path.kind == CONTENT_NAME_FILE)
		err = open_pinned_below(source, state, request, &path, content);
	if (err == -ENOENT && path.kind == CONTENT_NAME_FILE)
		err = open_beside(source, state, request, content);
	if (err == -ENOENT && path.kind == CONTENT_NAME_FILE)
		err = open_signed_ipxe(source, state, request, content);
	if (err == -ENOENT && content_path_parse_made(request->path, &path) == 0)
		err = open_named(source, state, request, &path, content);
	return err;
}

/* The MTU that DHCP gives the subnet's machines; 0: none. */
static uint32_t mtu_of(const Pxe__Subnet *subnet)
{
	for (size_t i = 0; subnet != NULL && i < subnet->n_options; i++) {
		const Pxe__Option *option = subnet->options[i];
		if (option->space == PXE__OPTION_SPACE__OPTION_DHCP &&
			option->code == DHCP4_INTERFACE_MTU && option->data.len == 2)
			return (uint32_t)option->data.data[0] << 8 | option->data.data[1];
	}
	return subnet != NULL ? subnet->mtu : 0;
}

/* The node's route does not show a tunnel further on, and firmware may ignore fragments (FIELD 49). */
static uint32_t blksize_max_for(const struct model *model, ipaddr client_ip)
{
	const Pxe__Settings *settings = model_settings(model);
	uint32_t mtu = mtu_of(model_subnet_of(model, client_ip));
	uint32_t max = tftp_blksize_for_mtu(mtu > 0 ? mtu : UINT16_MAX, ip_is6(client_ip));

	if (settings != NULL && settings->tftp_blksize != 0 && settings->tftp_blksize < max)
		return settings->tftp_blksize;
	return max;
}

int content_open(struct content_source *source, const struct content_request *request,
	struct content *ret_content)
{
	struct content_kv state;
	int err;

	assert(source != NULL && request != NULL && request->path != NULL && ret_content != NULL);
	memset(ret_content, 0, sizeof *ret_content);
	ret_content->fd = -1;
	err = content_kv_init(&state, source->config.kv, source->settings);
	if (err != 0)
		return err;
	ret_content->service = msg_is_service_ip(model_settings(state.model), request->local_ip);
	err = open_any(source, &state, request, ret_content);
	if (request->by_tftp)
		ret_content->blksize_max = blksize_max_for(state.model, request->client_ip);
	content_kv_fini(&state);
	if (err != 0)
		content_fini(ret_content);
	return err;
}
