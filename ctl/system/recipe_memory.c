#include "ctl/system/recipe_memory.h"

#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/system.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/memory_need.h"

#include <string.h>

/* The path of an export is a kernel argument, and cannot be encoded like that of a URL. */
static bool can_be_mounted(const struct recipe_job *job)
{
	const char *folder = job->match.folder;

	return folder[0] == '\0' ||
	       initrd_is_name(arena_copy(&job->medium->arena, folder, strlen(folder) - 1));
}

static bool can_use_nfs(
	const struct recipe_job *job, bool cluster_has_nfs, struct diag *ret_obstacle)
{
	if (job->match.recipe->nfs_args == NULL)
		return diag_fail(false, ret_obstacle, NO_CODE,
			"this system's recipe has no arguments for NFS; remove the option");
	if (!cluster_has_nfs)
		return diag_fail(false, ret_obstacle, CODE(nfs_off__enable), "NFS is off");
	return can_be_mounted(job) ||
	       diag_fail(false, ret_obstacle, NO_CODE,
		       "the name of the system's directory has special characters; push only that directory");
}

int recipe_memory_choose_way(struct recipe_job *job, const char *by, bool cluster_has_nfs)
{
	struct diag obstacle;
	const bool is_possible = can_use_nfs(job, cluster_has_nfs, &obstacle);

	/* A profile that works by HTTP stays so, because a firewall may block NFS. */
	if (by == NULL) {
		job->by_nfs =
			is_possible && (job->replaced == NULL ||
					       strstr(job->replaced->args, "/{{image}}") != NULL);
		job->could_use_nfs = is_possible && !job->by_nfs;
		return CTL_OK;
	}
	job->by_nfs = strcmp(by, "nfs") == 0;
	if (!job->by_nfs && strcmp(by, "http") != 0)
		return ctl_fail_field(
			job->ctl, "by", CTL_USAGE, "--by %s: expected nfs or http", by);
	return job->by_nfs && !is_possible
		       ? ctl_fail_as(job->ctl, CTL_USAGE, diag_field("by", ADVICE_OF(&obstacle)),
				 "--by nfs: %.*s", DIAG_FACT(&obstacle))
		       : CTL_OK;
}

/* An ISO that machines download from another server is as large as the files that it contains. */
static uint64_t file_bytes(const void *ctx, const char *path)
{
	const struct recipe_job *job = ctx;
	const struct medium_file *file = medium_find(job->medium, "", path);
	uint64_t bytes = 0;

	if (file != NULL)
		return file->bytes;
	for (size_t i = 0; strcmp(path, RECIPE_ISO) == 0 && i < job->medium->count; i++)
		bytes += job->medium->files[i].bytes;
	return bytes;
}

void recipe_memory_note(const struct recipe_job *job, const Pxe__Profile *profile)
{
	const struct recipe *recipe = job->match.recipe;
	Pxe__Profile complete = *profile;
	char iso[] = RECIPE_ISO;

	if (recipe->needs_iso)
		complete.iso = iso;
	const struct memory_need need = memory_need_of(&complete, file_bytes, job);

	if (need.bytes > 0)
		ctl_hint(job->ctl, "the machine needs %s of memory%s%s", MEMORY_SIZE(need.bytes),
			need.reason[0] != '\0' ? ": " : "", need.reason);
	if (recipe->memory != NULL && recipe->memory_mib == 0)
		ctl_hint(job->ctl, "the system needs %s of memory", recipe->memory);
	if (job->by_nfs)
		ctl_advise(job->ctl, CTL_HINT, CODE(recipe_by_nfs),
			"the machine copies its system by NFS (ports 111 and 2049)");
	else if (job->replaced != NULL && memory_need_relies_on_nfs(job->replaced))
		ctl_hint(job->ctl, "the machine now loads its system by HTTP instead of NFS");
	if (job->could_use_nfs)
		ctl_advise(job->ctl, CTL_HINT, CODE(recipe_by_nfs__possible),
			"it needs less memory by NFS");
}
