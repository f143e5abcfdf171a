#include "proto/codec/file_choice.h"

#include <stdlib.h>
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

static int compare_name(const void *name, const void *file)
{
	return strcasecmp(name, ((const Pxe__ImageFile *)file)->path);
}

static int compare_files(const void *a, const void *b)
{
	return compare_name(((const Pxe__ImageFile *)a)->path, b);
}

void file_choice_sort(Pxe__ImageFile *files, size_t count)
{
	qsort(files, count, sizeof *files, compare_files);
}

const Pxe__ImageFile *file_choice_find(const Pxe__ImageFile *files, size_t count, const char *name)
{
	const Pxe__ImageFile *at = bsearch(name, files, count, sizeof *files, compare_name);
	struct file_choice choice = {.name = name};

	if (at == NULL)
		return NULL;
	while (at > files && compare_name(name, at - 1) == 0)
		at--;
	while (at < files + count && file_choice_offer(&choice, at->path))
		at++;
	return choice.matches == 1 ? at - 1 : NULL;
}
