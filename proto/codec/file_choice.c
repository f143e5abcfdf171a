#include "proto/codec/file_choice.h"

#include <ctype.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

bool file_choice_offer(struct file_choice *choice, const char *path)
{
	if (choice->is_exact || strcasecmp(path, choice->name) != 0)
		return false;
	choice->is_exact = strcmp(path, choice->name) == 0;
	choice->matches = choice->is_exact ? 1 : choice->matches + 1;
	return true;
}

/* The first file from `low` on whose path is not below `bytes` of the prefix, followed by `next`. */
static size_t seek_path(
	const Pxe__ImageVersion *version, size_t low, const char *prefix, size_t bytes, int next)
{
	for (size_t high = version->n_files; low < high;) {
		const size_t middle = low + (high - low) / 2;
		const char *path = version->files[middle]->path;
		const int order = strncmp(path, prefix, bytes);

		if (order < 0 || (order == 0 && (unsigned char)path[bytes] < next))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* From a path that does not match, the search skips to the next one that has the name's letter, in either
 * case, at the first position where the two differ. */
static const Pxe__ImageFile *find_folded(const Pxe__ImageVersion *version, const char *name)
{
	const unsigned char *wanted = (const unsigned char *)name;
	const Pxe__ImageFile *found = NULL;

	for (size_t at = 0; at < version->n_files;) {
		const Pxe__ImageFile *file = version->files[at];
		const unsigned char *path = (const unsigned char *)file->path;
		size_t same = 0;

		while (wanted[same] != '\0' && tolower(path[same]) == tolower(wanted[same]))
			same++;
		if (wanted[same] == '\0' && path[same] == '\0') {
			if (found != NULL)
				return NULL;
			found = file;
		}
		const int upper = toupper(wanted[same]), lower = tolower(wanted[same]);
		const int next = path[same] < upper   ? upper
				 : path[same] < lower ? lower
						      : UCHAR_MAX + 1;

		at = seek_path(version, at + 1, file->path, same, next);
	}
	return found;
}

const Pxe__ImageFile *file_choice_find(const Pxe__ImageVersion *version, const char *name)
{
	const size_t at = seek_path(version, 0, name, strlen(name), 0);

	if (at < version->n_files && strcmp(version->files[at]->path, name) == 0)
		return version->files[at];
	return find_folded(version, name);
}
