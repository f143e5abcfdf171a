#include "ctl/image/root_facts.h"

#include "ctl/image/image_fetch.h"
#include "ctl/image/root_image.h"
#include "ctl/image/temp_tree.h"
#include "proto/base/file.h"
#include "proto/yaml/yaml_tree.h"

#include <stdlib.h>
#include <string.h>

#define FACTS_BYTES_MAX 4096

const Pxe__ImageFile *root_facts_file(const Pxe__ImageVersion *version)
{
	for (size_t i = 0; i < version->n_files; i++) {
		const Pxe__ImageFile *file = version->files[i];
		if (strcmp(file->path, ROOT_IMAGE_FACTS) == 0 && file->bytes < FACTS_BYTES_MAX)
			return file;
	}
	return NULL;
}

static struct root_facts read_facts(const char *path)
{
	struct root_facts facts = {.system = ROOT_SYSTEM_NONE, .is_outdated = true};
	struct yaml_tree_error error;
	size_t bytes;
	char *text;

	if (file_read(path, FACTS_BYTES_MAX, &text, &bytes) != 0)
		return facts;
	struct yaml_tree *tree = yaml_tree_new();
	const struct yaml_node *root = yaml_tree_read(tree, path, text, &error);
	const struct yaml_node *system = yaml_tree_get(root, "system");

	if (system != NULL && system->kind == YAML_TEXT)
		facts.system = root_system_of_name(system->text);
	facts.is_outdated = yaml_tree_get(root, "format") == NULL;
	yaml_tree_free(tree);
	free(text);
	return facts;
}

int root_facts_fetch(struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, struct root_facts *ret_facts)
{
	struct image_fetch fetch;
	struct temp_tree tree;
	char path[sizeof tree.path + 32];
	int result = image_fetch_open(ctl, lists, version, &fetch);

	if (result == CTL_OK)
		result = temp_tree_open(ctl, &tree);
	if (result != CTL_OK) {
		image_fetch_close(&fetch);
		return result;
	}
	snprintf(path, sizeof path, "%s/" ROOT_IMAGE_FACTS, tree.path);
	result = image_fetch_file(&fetch, root_facts_file(version), path);
	if (result == CTL_OK)
		*ret_facts = read_facts(path);
	temp_tree_close(&tree);
	image_fetch_close(&fetch);
	return result;
}
