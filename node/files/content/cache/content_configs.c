#include "node/files/content/cache/content_configs.h"

#include "node/files/images/version_list.h"
#include "proto/base/array.h"
#include "proto/base/hash_table.h"
#include "proto/base/mem.h"
#include "proto/rule/profile/erases.h"
#include "store/blob/blob_watch.h"

#include <ctype.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define TREES_MAX    128
#define VERSIONS_MAX 3      /* of one image */
#define FILES_MAX    100000 /* the list of a larger image would hold up the loop */
#define SEARCHES_MAX 32
#define STALL_MS     2000

struct file {
	_Atomic(char *) text;       /* NULL: not read yet */
	_Atomic(const char *) sign; /* NULL: not guessed yet; "": it has none */
	uint8_t sha256[32];
	uint32_t bytes, search;
	char key[BOOT_TREE_KEY_BYTES];
	char path[]; /* in lower case */
};

/* Only the atomic members change once a tree is in the cache. */
struct tree {
	atomic_size_t owners;
	uint8_t digest[32];
	uint32_t image; /* the hash of its name */
	struct file **files;
	size_t count;
	struct hash_table by_path, by_key;
};

struct content_configs {
	struct blob_store *blobs;
	content_configs_read *read;
	pthread_mutex_t lock; /* of the rest; never held while reading the disk */
	struct tree **trees;  /* the oldest first */
	size_t count;
};

/* ---- the index of a version */

static void release_tree(struct tree *tree)
{
	if (atomic_fetch_sub(&tree->owners, 1) > 1)
		return;
	for (size_t i = 0; i < tree->count; i++) {
		free(tree->files[i]->text);
		free(tree->files[i]);
	}
	free(tree->files);
	hash_table_fini(&tree->by_path);
	hash_table_fini(&tree->by_key);
	free(tree);
}

static void copy_lower(const char *text, char *ret_text, size_t bytes)
{
	size_t i = 0;

	for (; text[i] != '\0' && i + 1 < bytes; i++)
		ret_text[i] = (char)tolower((unsigned char)text[i]);
	ret_text[i] = '\0';
}

static struct file *find_file(const struct tree *tree, const char *path)
{
	struct file *file;
	size_t cursor = 0;

	while ((file = hash_table_next(&tree->by_path, hash_string(path), &cursor)) != NULL)
		if (strcmp(file->path, path) == 0)
			break;
	return file;
}

static void add_file(struct tree *tree, const char *path, const uint8_t sha256[32], uint64_t bytes)
{
	if (bytes == 0 || bytes > ERASES_FILE_MAX)
		return;
	struct file *file = mem_calloc(1, sizeof *file + strlen(path) + 1);

	copy_lower(path, file->path, strlen(path) + 1);
	memcpy(file->sha256, sha256, sizeof file->sha256);
	file->bytes = (uint32_t)bytes;
	ARRAY_PUSH(tree->files, tree->count, file);
	hash_table_put(&tree->by_path, hash_string(file->path), file);
	if (boot_tree_guess_key(file->path, file->key, &file->search))
		hash_table_put(&tree->by_key, hash_string(file->key), file);
}

/* Returns NULL if the list of files cannot be read. */
static struct tree *read_tree(struct blob_store *blobs, const Pxe__ImageVersion *version)
{
	struct manifest_file file;
	char *text = NULL;

	if (version->list_files != 0 && version->list_files <= FILES_MAX &&
		(blob_watch_wait_ms() >= STALL_MS || version_list_read(blobs, version, &text) != 0))
		return NULL;
	struct tree *tree = mem_calloc(1, sizeof *tree);
	struct manifest_list list = {text, text != NULL ? (size_t)version->list_bytes : 0};

	memcpy(tree->digest, version->digest.data, sizeof tree->digest);
	tree->image = hash_string(version->image);
	while (text != NULL && manifest_list_next(&list, &file) == 1)
		add_file(tree, file.path, file.sha256, file.bytes);
	for (size_t i = 0; i < version->n_files; i++)
		if (version->files[i]->sha256.len == sizeof file.sha256)
			add_file(tree, version->files[i]->path, version->files[i]->sha256.data,
				version->files[i]->bytes);
	free(text);
	return tree;
}

static void inherit_texts(struct tree *tree, const struct tree *old)
{
	for (size_t i = 0; i < old->count; i++) {
		const char *text = old->files[i]->text;
		struct file *file = text != NULL ? find_file(tree, old->files[i]->path) : NULL;

		if (file != NULL && file->text == NULL &&
			memcmp(file->sha256, old->files[i]->sha256, sizeof file->sha256) == 0)
			file->text = mem_strdup(text);
	}
}

/* The caller has the lock, and becomes an owner of the tree. */
static void cache_tree(struct content_configs *configs, struct tree *tree)
{
	size_t versions = 0, oldest = 0;

	for (size_t i = configs->count; i-- > 0;) {
		if (configs->trees[i]->image != tree->image)
			continue;
		oldest = i;
		if (versions++ == 0)
			inherit_texts(tree, configs->trees[i]);
	}
	if (versions == VERSIONS_MAX || configs->count == TREES_MAX) {
		release_tree(configs->trees[oldest]);
		ARRAY_REMOVE(configs->trees, configs->count, oldest);
	}
	tree->owners = 2;
	ARRAY_PUSH(configs->trees, configs->count, tree);
}

/* The caller releases the result, which may be NULL. */
static struct tree *open_tree(struct content_configs *configs, const Pxe__ImageVersion *version)
{
	struct tree *tree = NULL;

	pthread_mutex_lock(&configs->lock);
	for (size_t i = configs->count; tree == NULL && i-- > 0;)
		if (memcmp(configs->trees[i]->digest, version->digest.data, 32) == 0)
			tree = configs->trees[i];
	if (tree != NULL)
		tree->owners++;
	pthread_mutex_unlock(&configs->lock);
	if (tree == NULL && (tree = read_tree(configs->blobs, version)) != NULL) {
		pthread_mutex_lock(&configs->lock);
		cache_tree(configs, tree);
		pthread_mutex_unlock(&configs->lock);
	}
	return tree;
}

/* ---- one machine */

struct search {
	const struct content_configs *configs;
	struct tree *tree;
	const char *sign;
	bool has_failed; /* to read a file */
};

static const char *text_of(void *ctx, const char *path)
{
	struct search *search = ctx;
	struct file *file = find_file(search->tree, path);
	char *text = NULL, *none = NULL;

	if (file == NULL || file->text != NULL)
		return file != NULL ? file->text : NULL;
	struct manifest_file stored = {.bytes = file->bytes};

	memcpy(stored.sha256, file->sha256, sizeof stored.sha256);
	if (blob_watch_wait_ms() >= STALL_MS ||
		search->configs->read(search->configs->blobs, &stored, &text) != 0) {
		search->has_failed = true;
		return NULL;
	}
	if (strlen(text) != file->bytes) {
		free(text);
		text = mem_strdup("");
	}
	if (!atomic_compare_exchange_strong(&file->text, &none, text))
		free(text);
	return file->text;
}

/* `file` may be NULL. */
static void examine(struct search *search, struct file *file)
{
	if (file == NULL || search->sign != NULL)
		return;
	const char *known = file->sign;

	if (known != NULL) {
		search->sign = known[0] != '\0' ? known : NULL;
		return;
	}
	search->sign = boot_tree_guess((struct boot_tree_reader){search, text_of}, file->path);
	if (!search->has_failed)
		file->sign = search->sign != NULL ? search->sign : "";
}

/* An unpacked ISO has configurations of its own, which only a loader inside it reads. */
static bool is_of_other_medium(const struct file *file, const Pxe__Profile *profile)
{
	const char *end = strstr(file->path, "/efi/boot/grub.cfg");

	end = end != NULL ? end : strstr(file->path, "/boot/grub/grub.cfg");
	if (end == NULL || file->key[0] != '\0')
		return false;
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (strncasecmp(profile->loaders[i]->path, file->path,
			    (size_t)(end - file->path) + 1) == 0)
			return false;
	return profile->n_loaders > 0;
}

/* It is not known which of the tree's loaders the machine runs, so the search of each one counts. */
static void examine_searches(
	struct search *search, const Pxe__Profile *profile, const struct boot_tree_machine *machine)
{
	char keys[BOOT_TREE_KEYS_MAX][BOOT_TREE_KEY_BYTES];
	const size_t key_count = boot_tree_guess_keys(machine, keys);
	uint32_t ended[SEARCHES_MAX];
	size_t ended_count = 0;

	for (size_t k = 0; k < key_count; k++) {
		const uint32_t hash = hash_string(keys[k]);
		const size_t earlier = ended_count;
		struct file *file;
		size_t cursor = 0;

		while ((file = hash_table_next(&search->tree->by_key, hash, &cursor)) != NULL) {
			bool is_read = strcmp(file->key, keys[k]) == 0 &&
				       !is_of_other_medium(file, profile);

			for (size_t i = 0; is_read && i < earlier; i++)
				is_read = ended[i] != file->search;
			if (is_read && ended_count < SEARCHES_MAX)
				ended[ended_count++] = file->search;
			examine(search, is_read ? file : NULL);
		}
	}
}

int content_configs_sign(struct content_configs *configs, const Pxe__ImageVersion *version,
	const Pxe__Profile *profile, const struct boot_tree_machine *machine, const char **ret_sign)
{
	struct search search = {.configs = configs, .tree = open_tree(configs, version)};
	char path[MANIFEST_PATH_MAX + 1];

	if (search.tree == NULL)
		return -EIO;
	examine_searches(&search, profile, machine);
	/* A loader may itself be an iPXE script. */
	for (size_t i = 0; i < profile->n_loaders; i++) {
		copy_lower(profile->loaders[i]->path, path, sizeof path);
		examine(&search, find_file(search.tree, path));
	}
	release_tree(search.tree);
	*ret_sign = search.sign;
	return search.has_failed && search.sign == NULL ? -EIO : 1;
}

struct content_configs *content_configs_new(struct blob_store *blobs, content_configs_read *read)
{
	struct content_configs *configs = mem_calloc(1, sizeof *configs);

	configs->blobs = blobs;
	configs->read = read;
	pthread_mutex_init(&configs->lock, NULL);
	return configs;
}

void content_configs_free(struct content_configs *configs)
{
	for (size_t i = 0; i < configs->count; i++)
		release_tree(configs->trees[i]);
	free(configs->trees);
	pthread_mutex_destroy(&configs->lock);
	free(configs);
}
