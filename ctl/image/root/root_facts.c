#include "ctl/image/root/root_facts.h"

#include "ctl/image/root/root_image.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "proto/base/array.h"
#include "proto/yaml/yaml_tree.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define FACTS_BYTES_MAX 4096

const Pxe__ImageFile *root_facts_file(const Pxe__ImageVersion *version)
{
	const Pxe__ImageFile *file =
		ARRAY_FIND_POINTER(version->files, version->n_files, path, ROOT_IMAGE_FACTS);

	return file != NULL && file->bytes < FACTS_BYTES_MAX ? file : NULL;
}

int root_facts_must_pack(struct ctl *ctl, const char *image, const char *source, bool *must)
{
	struct image_lists lists;
	char facts[PATH_MAX];
	const int result = image_lists_load_one(ctl, image, &lists);

	snprintf(facts, sizeof facts, "%s/" ROOT_IMAGE_FACTS, source);
	const Pxe__ImageVersion *version =
		result == CTL_OK ? image_lists_version(&lists, image) : NULL;

	if (version != NULL)
		image_list_try(ctl, &lists, version);
	*must = access(facts, F_OK) != 0 &&
		(*must || (image_files_look_up(version, ROOT_IMAGE_FACTS) != NULL &&
				  image_files_look_up(version, ROOT_IMAGE_TREE) != NULL));
	return result;
}

static struct root_facts read_facts(const char *text)
{
	struct root_facts facts = {.system = ROOT_SYSTEM_NONE};
	struct yaml_tree_error error;
	struct yaml_tree *tree = yaml_tree_new();
	const struct yaml_node *root = yaml_tree_read(tree, ROOT_IMAGE_FACTS, text, &error);
	const struct yaml_node *system = yaml_tree_get(root, "system");
	const struct yaml_node *format = yaml_tree_get(root, "format");

	for (enum root_system known = ROOT_LIVE_BOOT; known < ROOT_SYSTEMS; known++)
		if (system != NULL && system->kind == YAML_TEXT &&
			strcmp(system->text, root_system_name(known)) == 0)
			facts.system = known;
	facts.is_outdated = format == NULL;
	facts.breaks_ssh_socket =
		format == NULL || (format->kind == YAML_TEXT && strcmp(format->text, "2") == 0);
	yaml_tree_free(tree);
	return facts;
}

int root_facts_fetch(struct ctl *ctl, const struct image_lists *lists,
	const Pxe__ImageVersion *version, struct root_facts *ret_facts)
{
	char text[FACTS_BYTES_MAX] = "", error[IMAGE_FETCH_ERROR_BYTES];

	if (image_fetch_read(ctl, lists->members, version, root_facts_file(version), text, error) !=
		CTL_OK)
		return ctl_fail(ctl, CTL_UNREACHABLE, "%s", error);
	*ret_facts = read_facts(text);
	return CTL_OK;
}
