#include "proto/host/task_child.h"

#include "proto/base/file.h"
#include "proto/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

/* Sanitizers map terabytes of shadow memory, which the kernel counts as data. */
#ifdef PXE_SANITIZED
static const bool is_sanitized = true;
#else
static const bool is_sanitized = false;
#endif

unsigned task_child_memory_mib(void)
{
	const char *text = getenv(TASK_CHILD_VARIABLE);
	uint64_t mib;

	return text != NULL && text_u64_parse(text, UINT32_MAX, &mib) == 0 ? (unsigned)mib : 0;
}

/* The score is inherited, and pxed's protects it from the OOM killer. Raising it needs no privilege. */
static void raise_oom_score(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)file_write_all(fd, "1000", 4);
	close(fd);
}

/* Unlike RLIMIT_AS, RLIMIT_DATA ignores libraries, mapped files and address space that is only
 * reserved. A decoder therefore fails when it allocates an oversized window, before it fills it. */
static int limit_memory(uint64_t bytes)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_DATA, &limit) != 0)
		return -errno;
	limit.rlim_max = limit.rlim_cur = bytes < limit.rlim_cur ? bytes : limit.rlim_cur;
	return setrlimit(RLIMIT_DATA, &limit) == 0 ? 0 : -errno;
}

int task_child_confine(void)
{
	const uint64_t bytes = (uint64_t)task_child_memory_mib() << 20;

	if (bytes == 0)
		return 0;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
	raise_oom_score();
	return is_sanitized ? 0 : limit_memory(bytes);
}
