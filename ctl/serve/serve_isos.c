#include "ctl/serve/serve_isos.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <fnmatch.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>

bool serve_isos_is_compressed_name(const char *path)
{
	return fnmatch("*.iso.@(gz|xz|zst|bz2|zip|7z|rar|lz|lz4|lzma)", path,
		       FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static int by_kind_and_name(const FTSENT **a, const FTSENT **b)
{
	int order = ((*a)->fts_info == FTS_D) - ((*b)->fts_info == FTS_D);

	return order != 0 ? order : strcmp((*a)->fts_name, (*b)->fts_name);
}

static bool is_plain_name(const FTSENT *entry)
{
	return fnmatch("*.iso", entry->fts_name, FNM_CASEFOLD) == 0;
}

/* A dangling link is taken too, so that it is reported. */
static void take_file(const FTSENT *entry, struct serve_isos *isos)
{
	bool is_plain = is_plain_name(entry);

	if (is_plain || serve_isos_is_compressed_name(entry->fts_name))
		ARRAY_PUSH(isos->paths, isos->count, mem_strdup(entry->fts_path));
	isos->has_plain_at_top |= is_plain && entry->fts_level == 1;
}

int serve_isos_find(const struct ctl *ctl, const char *directory, struct serve_isos *ret_isos)
{
	char *roots[] = {mem_strdup(directory), NULL};
	FTS *walk = mem_check(fts_open(roots, FTS_LOGICAL, by_kind_and_name));
	int result = CTL_OK;

	*ret_isos = (struct serve_isos){0};
	for (FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
		bool is_root = entry->fts_level == FTS_ROOTLEVEL;
		if (!is_root && entry->fts_name[0] == '.')
			fts_set(walk, entry, FTS_SKIP);
		else if (is_root && entry->fts_errno != 0)
			result = ctl_fail_read(ctl, directory, entry->fts_errno);
		else if (entry->fts_info == FTS_D && entry->fts_level == 1 &&
			 is_plain_name(entry)) {
			take_file(entry, ret_isos); /* an unpacked ISO */
			fts_set(walk, entry, FTS_SKIP);
		} else if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR)
			fprintf(ctl->err, "warning: cannot search %s for ISOs: %s\n",
				entry->fts_path, strerror(entry->fts_errno));
		else if (entry->fts_info == FTS_F || entry->fts_info == FTS_SLNONE ||
			 entry->fts_info == FTS_NS)
			take_file(entry, ret_isos);
	}
	fts_close(walk);
	free(roots[0]);
	return result;
}

void serve_isos_fini(struct serve_isos *isos)
{
	for (size_t i = 0; i < isos->count; i++)
		free(isos->paths[i]);
	free(isos->paths);
	*isos = (struct serve_isos){0};
}
