#include "ctl/image/root_facts.h"

#include "ctl/image/image_fetch.h"
#include "ctl/image/root_image.h"
#include "ctl/image/temp_tree.h"
#include "proto/yaml/yaml.h"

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
	char text[FACTS_BYTES_MAX] = "", error[400], word[32];
	struct root_facts facts = {.system = ROOT_SYSTEM_NONE, .is_outdated = true};
	FILE *file = fopen(path, "re");
	struct yaml_pair pair;
	struct yaml *yaml;
	void *iterator = NULL;

	if (file != NULL) {
		text[fread(text, 1, sizeof text - 1, file)] = '\0';
		fclose(file);
	}
	if (yaml_open(text, path, error, sizeof error, &yaml) != 0)
		return facts;
	while (yaml_next_pair(yaml, &iterator, &pair))
		if (strcmp(pair.key, "system") == 0 && yaml_scalar(pair.value, word, sizeof word))
			facts.system = root_system_of_name(word);
		else if (strcmp(pair.key, "format") == 0)
			facts.is_outdated = false;
	yaml_close(yaml);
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
