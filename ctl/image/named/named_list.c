#include "ctl/image/named/named_list.h"

#include "ctl/cli/text_file.h"
#include "ctl/image/download/checksum.h"
#include "ctl/image/named/origin.h"
#include "ctl/image/named/signature.h"
#include "ctl/object/edit.h"
#include "proto/base/mem.h"
#include "proto/base/url.h"
#include "proto/base/url_mask.h"
#include "proto/yaml/yaml_make.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>

#define SIGNATURE_BYTES_MAX (1u << 20)

#define FAIL(result, ...) error_set((result), lookup->error, FETCH_ERROR_BYTES, __VA_ARGS__)

struct lookup {
	const struct ctl *ctl;
	const struct catalog_download *download;
	const char *base; /* a URL without a slash at its end */
	struct named_list *list;
	char *error;
};

/* ---- URLs */

static const char *append_path(const struct lookup *lookup, const char *url, const char *path)
{
	struct strbuf encoded = {0};

	url_add_encoded(&encoded, path, "/+");
	url = yaml_format(lookup->list->memory, "%s%s", url, encoded.bytes > 0 ? encoded.text : "");
	free(encoded.text);
	return url;
}

static const char *url_of(const struct lookup *lookup, const char *path)
{
	return append_path(lookup, yaml_format(lookup->list->memory, "%s/", lookup->base), path);
}

/* The path of `name` in the download's directory, from the base. */
static const char *in_directory(const struct lookup *lookup, const char *name)
{
	const char *directory = lookup->download->directory;

	return strcmp(directory, ".") == 0
		       ? name
		       : yaml_format(lookup->list->memory, "%s/%s", directory, name);
}

/* The length of the directory in `path`, with its slash. */
static int directory_bytes(const char *path)
{
	return (int)(basename(path) - path);
}

static const char *shown(const struct lookup *lookup, const char *path)
{
	const char *url = url_of(lookup, path), *host = strstr(url, "://") + strlen("://");
	const char *at = memrchr(host, '@', strcspn(host, "/"));

	return at == NULL ? url
			  : yaml_format(
				    lookup->list->memory, "%.*s%s", (int)(host - url), url, at + 1);
}

static int refuse_directory(const struct lookup *lookup, const char *mirror, int error)
{
	char *masked = url_mask_invalid(mirror);
	int result = FAIL(CTL_NOT_FOUND,
		"the mirror %s does not begin with http:// or https://, and cannot be read as a "
		"directory: %s",
		masked, strerror(error));

	free(masked);
	return result;
}

static int choose_base(struct lookup *lookup, const char *mirror)
{
	const char *base = mirror != NULL ? mirror : lookup->download->base;

	if (strstr(base, "://") == NULL) {
		char *path = realpath(base, NULL);

		if (path == NULL)
			return refuse_directory(lookup, base, errno);
		base = append_path(lookup, "file://", path);
		free(path);
	} else if (fnmatch("@(http://?*|https://?*|file:///*)", base,
			   FNM_EXTMATCH | FNM_CASEFOLD) != 0 ||
		   strpbrk(base, "?#") != NULL) {
		return FAIL(CTL_USAGE,
			"the mirror must be a directory, or an http or https URL without '?' or '#'");
	} else if (fetch_file_check_url(base, lookup->error) != CTL_OK) {
		return CTL_USAGE;
	}
	size_t bytes = strlen(base);

	lookup->base = yaml_tree_copy(lookup->list->memory, base, bytes - (base[bytes - 1] == '/'));
	return CTL_OK;
}

static bool is_https(const struct lookup *lookup)
{
	return strncasecmp(lookup->base, "https:", strlen("https:")) == 0;
}

/* ---- reading and verifying lists */

static void record_url(const struct lookup *lookup, const char *path)
{
	struct recipe_texts *urls = &lookup->list->urls;

	ARRAY_PUSH(urls->text, urls->count, shown(lookup, path));
}

static int read_file(const struct lookup *lookup, const char *path, size_t max_bytes,
	struct signature_data *ret_file)
{
	/* Without a signature, a redirection to HTTP would leave the list unprotected. */
	const bool needs_https = lookup->download->keys.count == 0 && is_https(lookup);
	int result = (needs_https ? fetch_file_read_https : fetch_file_read)(lookup->ctl,
		url_of(lookup, path), max_bytes, &ret_file->data, &ret_file->bytes, lookup->error);

	if (result == CTL_OK)
		record_url(lookup, path);
	return result;
}

static int read_list(const struct lookup *lookup, const char *path, struct signature_data *ret_text)
{
	int result = read_file(lookup, path, CHECKSUM_LIST_BYTES_MAX, ret_text);

	if (result != CTL_NOT_FOUND)
		return result;
	return FAIL(result,
		"the checksum list %s is missing. The release may have moved, or the mirror is "
		"incomplete; a mirror must correspond to %s",
		shown(lookup, path), lookup->download->base);
}

static int read_detached(
	const struct lookup *lookup, const char *path, struct signature_data *ret_signature)
{
	const struct recipe_texts *names = &lookup->download->signatures;

	for (size_t i = 0; i < names->count; i++) {
		const char *beside = yaml_format(lookup->list->memory, "%.*s%s",
			directory_bytes(path), path, names->text[i]);
		int result = read_file(lookup, beside, SIGNATURE_BYTES_MAX, ret_signature);

		if (result != CTL_NOT_FOUND)
			return result;
	}
	return FAIL(CTL_NOT_FOUND,
		"the signature %s is missing beside %s. The publisher signs this list, so it is not "
		"used without one",
		names->text[0], shown(lookup, path));
}

static int verify_signature(
	const struct lookup *lookup, const char *path, struct signature_data *text)
{
	Pxe__ImageOrigin *origin = lookup->list->origin;
	struct signature_data detached = {0};
	char reason[SIGNATURE_ERROR_BYTES];
	struct signature_signer signer;
	int result = CTL_OK;

	if (lookup->download->signatures.count > 0 && !signature_is_inline(text))
		result = read_detached(lookup, path, &detached);
	if (result != CTL_OK)
		return result;
	result = signature_verify(
		lookup->ctl, &lookup->download->keys, text, &detached, &signer, reason);
	free(detached.data);
	if (result != CTL_OK)
		return FAIL(result, "%s: %s", shown(lookup, path), reason);
	origin->verified_by = VERIFIED_BY(SIGNATURE);
	edit_set_text(&origin->key, signer.key);
	edit_set_text(&origin->signer, signer.name);
	return CTL_OK;
}

/* ---- choosing an entry */

/* The entry with the highest version among those that match; NULL if there is none. */
static const struct checksum_entry *newest_entry(
	const struct checksum_list *list, const char *pattern)
{
	const struct checksum_entry *newest = NULL;

	for (size_t i = 0; i < list->count; i++) {
		const struct checksum_entry *entry = &list->entries[i];

		if (fnmatch(pattern, entry->name, FNM_EXTMATCH | FNM_PATHNAME | FNM_PERIOD) == 0 &&
			(newest == NULL || strverscmp(entry->name, newest->name) > 0))
			newest = entry;
	}
	return newest;
}

static bool is_contradicted(const struct checksum_list *list, const struct checksum_entry *entry)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct checksum_entry *other = &list->entries[i];

		if (strcmp(other->name, entry->name) == 0 &&
			other->checksum.kind == entry->checksum.kind &&
			!checksum_equal(&other->checksum, &entry->checksum))
			return true;
	}
	return false;
}

/* `text` is the list at `path`. The entry's name lasts as long as the lookup's result. */
static int choose_entry(const struct lookup *lookup, const char *path,
	const struct signature_data *text, const struct recipe_texts *patterns,
	struct checksum_entry *ret_entry)
{
	const struct checksum_entry *entry = NULL;
	char *decoded, why[200];
	size_t bytes;
	int result = CTL_OK;

	if (text_file_decode(mem_dup(text->data, text->bytes), text->bytes, &decoded, &bytes, why,
		    sizeof why) != 0)
		return FAIL(CTL_REFUSED, "%s: %s", shown(lookup, path), why);
	struct checksum_list list = checksum_list_parse(decoded);

	for (size_t i = 0; i < patterns->count && entry == NULL; i++)
		entry = newest_entry(&list, patterns->text[i]);
	if (list.count == 0) {
		result = FAIL(CTL_REFUSED,
			"%s has no SHA-256 or SHA-512 checksums; it may be the page of a proxy",
			shown(lookup, path));
	} else if (entry == NULL) {
		result = FAIL(CTL_NOT_FOUND, "%s lists no file that matches %s",
			shown(lookup, path), patterns->text[0]);
	} else if (is_contradicted(&list, entry)) {
		result = FAIL(CTL_REFUSED,
			"%s lists one file with different checksums, first in line %u",
			shown(lookup, path), entry->line);
	} else {
		*ret_entry = *entry;
		ret_entry->name = yaml_format(lookup->list->memory, "%s", entry->name);
	}
	checksum_list_fini(&list);
	free(decoded);
	return result;
}

/* ---- the chain from the signature to the file */

/* The checksum that the signed index states for the list at `path`. */
static int read_index(const struct lookup *lookup, const char *path, struct checksum *ret_checksum)
{
	const char *index = lookup->download->index;
	const size_t shared = (size_t)directory_bytes(index);
	const char *name = strncmp(path, index, shared) == 0 ? path + shared : path;
	struct signature_data text = {0};
	struct checksum_entry entry = {0};
	int result = read_list(lookup, index, &text);

	if (result == CTL_OK)
		result = verify_signature(lookup, index, &text);
	if (result == CTL_OK)
		result = choose_entry(
			lookup, index, &text, &(struct recipe_texts){&name, 1}, &entry);
	*ret_checksum = entry.checksum;
	free(text.data);
	return result;
}

static int read_indexed_list(
	const struct lookup *lookup, const char *path, struct signature_data *ret_text)
{
	struct checksum wanted;
	int result = read_index(lookup, path, &wanted);

	if (result == CTL_OK)
		result = read_list(lookup, path, ret_text);
	if (result != CTL_OK)
		return result;
	const struct checksum found =
		checksum_of_data(wanted.kind, ret_text->data, ret_text->bytes);

	if (checksum_equal(&wanted, &found))
		return CTL_OK;
	return FAIL(CTL_REFUSED,
		"%s does not have the checksum that the signed %s states. Try again later, or use "
		"another mirror",
		shown(lookup, path), basename(lookup->download->index));
}

static int read_verified_list(
	const struct lookup *lookup, const char *path, struct signature_data *ret_text)
{
	if (lookup->download->index != NULL)
		return read_indexed_list(lookup, path, ret_text);
	int result = read_list(lookup, path, ret_text);

	if (lookup->download->keys.count > 0)
		return result == CTL_OK ? verify_signature(lookup, path, ret_text) : result;
	lookup->list->origin->verified_by =
		is_https(lookup) ? VERIFIED_BY(HTTPS) : VERIFIED_BY(CHECKSUM);
	return result;
}

static void record_file(const struct lookup *lookup, const struct checksum_entry *entry)
{
	const char *path = in_directory(lookup, entry->name);
	struct named_list *list = lookup->list;

	list->url = url_of(lookup, path);
	list->checksum = entry->checksum;
	record_url(lookup, path);
	edit_set_text(&list->origin->name, lookup->download->name);
	list->origin->disk = lookup->download->kind == CATALOG_DISK;
	edit_set_text(&list->origin->url, shown(lookup, path));
	edit_set_text(&list->origin->checksum,
		yaml_format(list->memory, "%s:%s",
			entry->checksum.kind == CHECKSUM_SHA512 ? "sha512" : "sha256",
			entry->checksum.hex));
}

int named_list_read(const struct ctl *ctl, const struct catalog_download *download,
	const char *mirror, struct named_list *ret_list, char ret_error[FETCH_ERROR_BYTES])
{
	struct lookup lookup = {.ctl = ctl, .download = download, .list = ret_list};
	struct signature_data text = {0};
	struct checksum_entry entry = {0};

	lookup.error = ret_error;
	*ret_list = (struct named_list){
		.origin = edit_new(&pxe__image_origin__descriptor), .memory = yaml_tree_new()};
	const char *path = in_directory(&lookup, download->list);
	int result = choose_base(&lookup, mirror);

	if (result == CTL_OK)
		result = read_verified_list(&lookup, path, &text);
	if (result == CTL_OK)
		result = choose_entry(&lookup, path, &text, &download->files, &entry);
	if (result == CTL_OK)
		record_file(&lookup, &entry);
	free(text.data);
	return result;
}

void named_list_fini(struct named_list *list)
{
	pxe__image_origin__free_unpacked(list->origin, NULL);
	free(list->urls.text);
	yaml_tree_free(list->memory);
	*list = (struct named_list){0};
}
