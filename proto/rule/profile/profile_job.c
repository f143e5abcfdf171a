#include "proto/rule/profile/profile_job.h"
#include "proto/base/array.h"

#include <assert.h>
#include <string.h>

/* A later row takes precedence over an earlier one that fits the same profile. */
static const struct profile_job jobs[PROFILE_JOBS] = {
	{PROFILE_JOB_BOOT, "boot", "boots a system", .erases = PXE__ERASES__ERASES_UNKNOWN,
		.ends = PXE__ENDS__ENDS_ADDRESS},
	{PROFILE_JOB_INSPECT, "inspect", "inspects the hardware", .progress = "inspecting",
		.erases = PXE__ERASES__ERASES_NO, .ends = PXE__ENDS__ENDS_INVENTORY},
	{PROFILE_JOB_INSTALL, "install", "installs a system", .erases = PXE__ERASES__ERASES_YES,
		.ends = PXE__ENDS__ENDS_REPORT, .installs = true},
	{PROFILE_JOB_WRITE_IMAGE, "write-image", "writes a disk image", .progress = "installing",
		.erases = PXE__ERASES__ERASES_YES, .ends = PXE__ENDS__ENDS_REPORT,
		.has_disk_image = true, .installs = true},
};

const struct profile_job *profile_job_get(enum profile_job_id id)
{
	assert(id < PROFILE_JOBS && jobs[id].id == id);
	return &jobs[id];
}

const struct profile_job *profile_job_of(const Pxe__Profile *profile)
{
	for (size_t i = PROFILE_JOBS; profile != NULL && i-- > 0;)
		if (jobs[i].ends == profile->ends &&
			(!jobs[i].has_disk_image || profile->disk_image[0] != '\0'))
			return &jobs[i];
	return &jobs[PROFILE_JOB_BOOT];
}

const struct profile_job *profile_job_named(const char *name)
{
	return ARRAY_FIND(jobs, PROFILE_JOBS, name, name);
}
