#include "proto/rule/profile/root_args.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <string.h>

#define TREE_URL   "{{image_url}}/" ROOT_IMAGE_TREE
#define TREE_MOUNT "{{root_server}}:/{{image}}"

static const struct line {
	enum root_system system;
	bool by_http;
	const char *args, *in_memory; /* what --in-memory adds; NULL: it is so anyway */
} lines[] = {
	{ROOT_LIVE_BOOT, false, "boot=live netboot=nfs nfsroot=" TREE_MOUNT ROOT_ARGS_LIVE_BOOT,
		" toram"},
	{ROOT_LIVE_BOOT, true, "boot=live fetch=" TREE_URL ROOT_ARGS_LIVE_BOOT, NULL},
	{ROOT_DRACUT, false,
		"root=live:nfs://{{root_server}}/{{image}}/" ROOT_IMAGE_TREE ROOT_ARGS_DRACUT,
		" rd.live.ram=1"},
	{ROOT_DRACUT, true, "root=live:" TREE_URL ROOT_ARGS_DRACUT, NULL},
	{ROOT_CASPER, false, "boot=casper netboot=nfs nfsroot=" TREE_MOUNT ROOT_ARGS_CASPER,
		" toram"},
};

const char *root_system_file(enum root_system system)
{
	static const char *const files[ROOT_SYSTEMS] = {ROOT_IMAGE_SYSTEM "none",
		ROOT_IMAGE_SYSTEM "live-boot", ROOT_IMAGE_SYSTEM "casper",
		ROOT_IMAGE_SYSTEM "dracut"};

	return files[system];
}

const char *root_system_name(enum root_system system)
{
	return root_system_file(system) + strlen(ROOT_IMAGE_SYSTEM);
}

/* Advances *text if it begins with these whole words. */
static bool skip_words(const char **text, const char *words)
{
	const size_t bytes = strlen(words);

	if (strncmp(*text, words, bytes) != 0 || ((*text)[bytes] != ' ' && (*text)[bytes] != '\0'))
		return false;
	*text += bytes;
	return true;
}

struct root_args root_args_read(const char *args)
{
	for (const struct line *line = lines; line < lines + ARRAY_COUNT(lines); line++) {
		struct root_args root = {.system = line->system, .by_http = line->by_http};

		if (!skip_words(&args, line->args))
			continue;
		root.in_memory = line->in_memory != NULL && skip_words(&args, line->in_memory);
		root.names_card = skip_words(&args, ROOT_ARGS_CARD);
		root.more = args + strspn(args, " ");
		return root;
	}
	return (struct root_args){.system = ROOT_SYSTEM_NONE, .names_card = true, .more = ""};
}

char *root_args_write(const struct root_args *root)
{
	for (const struct line *line = lines; line < lines + ARRAY_COUNT(lines); line++)
		if (line->system == root->system && line->by_http == root->by_http)
			return mem_printf("%s%s%s%s%s", line->args,
				root->in_memory && line->in_memory != NULL ? line->in_memory : "",
				root->names_card ? ROOT_ARGS_CARD : "",
				root->more[0] != '\0' ? " " : "", root->more);
	return NULL;
}

bool root_args_are_used(const Pxe__Profile *profile)
{
	return root_args_read(profile->args).system != ROOT_SYSTEM_NONE &&
	       profile->script[0] == '\0' && profile->grub_script[0] == '\0' &&
	       profile->pxelinux_script[0] == '\0' && !profile->uki;
}

bool root_has_client(const Pxe__ImageVersion *version)
{
	for (size_t i = version != NULL ? version->n_files : 0; i-- > 0;)
		if (strcmp(version->files[i]->path, ROOT_IMAGE_CLIENT) == 0)
			return true;
	return false;
}
