#include "proto/codec/content_ref.h"

#include "proto/codec/manifest.h"

#include <errno.h>
#include <string.h>

int content_ref_normalise(const char *path, bool allows_parents, char ret_path[CONTENT_PATH_MAX])
{
	return manifest_path_normalise(path, allows_parents, ret_path, CONTENT_PATH_MAX);
}

bool content_ref_parse(const char *text, struct content_ref *ret_ref)
{
	size_t reference = strcspn(text, "/"), name = strcspn(text, "@/"), digits;
	const char *pin = text + name + 1;

	ret_ref->pin[0] = '\0';
	if (text[reference] == '\0' || name == 0 || name >= sizeof ret_ref->image)
		return false;
	if (name < reference) {
		pin += strncmp(pin, "sha256:", 7) == 0 ? 7 : 0;
		digits = (size_t)(text + reference - pin);
		if (digits < 12 || digits > 64 || strspn(pin, "0123456789abcdef") != digits)
			return false;
		memcpy(ret_ref->pin, pin, digits);
		ret_ref->pin[digits] = '\0';
	}
	memcpy(ret_ref->image, text, name);
	ret_ref->image[name] = '\0';
	strcpy(ret_ref->file, text + reference + 1);
	return true;
}

int content_ref_parse_folder(const char *path, struct content_ref *ret_ref)
{
	char text[CONTENT_PATH_MAX + 1];
	int err = content_ref_normalise(path, false, text);

	if (err != 0)
		return err;
	if (strchr(text, '/') == NULL)
		strcat(text, "/");
	return content_ref_parse(text, ret_ref) ? 0 : -ENOENT;
}
