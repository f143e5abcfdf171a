/* Looks for the faults of this node that the replica cannot see, and
 * reports all of them as events [P11].
 *
 * It never waits for the disk on the event loop: a worker reads from it and measures its free space.
 */
#include "node/daemon/daemon_impl.h"

#include "node/events/events.h"
#include "node/log/log.h"
#include "node/manage/admin/status/admin_node_state.h"
#include "proto/diag/codes/cluster.h"
#include "store/blob/blob_watch.h"
#include "store/transport/timer_grid.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define DISK_FULL_BYTES  (4u << 20) /* a disk with less free space counts as full */
#define PROBE_CHECKS     (1000 / REPLICA_CHECK_MS)
#define DESCRIPTORS_FREE 16 /* with fewer, a machine's downloads may fail */
#define DESCRIPTORS_STEP 64

/* ---- the disk */

static struct daemon_space measure_space(const char *directory)
{
	struct statvfs fs;

	if (statvfs(directory, &fs) != 0)
		return (struct daemon_space){.free_bytes = 0};
	uint64_t free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;

	/* Some file systems, such as ramfs, report no size at all. */
	return (struct daemon_space){free_bytes, fs.f_blocks > 0 && free_bytes < DISK_FULL_BYTES};
}

static void run_probe(uv_work_t *work)
{
	struct daemon *daemon = work->data;

	daemon->watch.probe.space = measure_space(daemon->conf.data_dir);
	daemon->watch.probe.read_error =
		blob_watch_probe(daemon->watch.probe.blobs, daemon->watch.probe.sha256);
}

static void on_probed(uv_work_t *work, int status)
{
	struct daemon_watch *watch = &((struct daemon *)work->data)->watch;

	(void)status;
	watch->space = watch->probe.space;
	if (watch->probe.read_error != 0 && watch->read_error == 0)
		log_warn("cannot read an image file: %s", strerror(-watch->probe.read_error));
	watch->read_error = watch->probe.read_error;
	blob_store_close(watch->probe.blobs);
	watch->probe.is_running = false;
}

static void start_probe(struct daemon *daemon)
{
	struct daemon_watch *watch = &daemon->watch;

	watch->probe.is_running = true;
	watch->probe.blobs = blob_store_share(daemon->blobs);
	watch->probe.work.data = daemon;
	(void)uv_queue_work(&daemon->loop, &watch->probe.work, run_probe, on_probed);
}

/* ---- file descriptors */

/* Counts the unused numbers without taking them. The highest ones are the last to be used. */
static bool lacks_descriptors(void)
{
	struct pollfd some[DESCRIPTORS_STEP];
	struct rlimit limit;
	unsigned unused = 0;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > INT_MAX)
		return false;
	for (int fd = (int)limit.rlim_cur; fd > 0 && unused < DESCRIPTORS_FREE;) {
		nfds_t count = 0;

		while (count < DESCRIPTORS_STEP && fd > 0)
			some[count++] = (struct pollfd){.fd = --fd};
		if (poll(some, count, 0) < 0)
			return false;
		for (nfds_t i = 0; i < count; i++)
			unused += (some[i].revents & POLLNVAL) != 0;
	}
	return unused < DESCRIPTORS_FREE;
}

static void keep_spares(struct daemon_watch *watch, unsigned count)
{
	while (watch->spare_count > count)
		close(watch->spare[--watch->spare_count]);
	while (watch->spare_count < count) {
		int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

		if (fd < 0)
			return;
		watch->spare[watch->spare_count++] = fd;
	}
}

/* ---- checks */

static void report_change(struct daemon *daemon)
{
	struct daemon_watch *watch = &daemon->watch;
	struct replica_view view;

	replica_get_view(daemon->replica, &view);
	Pxe__NodeFault fault = view.member[0].status.fault;
	struct admin_fault_text text = admin_fault_text(fault);

	if (fault == watch->told_fault &&
		FITNESS_HAS(view.fitness, WITHDRAWN) == watch->told_withdrawn)
		return;
	watch->told_fault = fault;
	watch->told_withdrawn = FITNESS_HAS(view.fitness, WITHDRAWN);
	if (fault == PXE__NODE_FAULT__NODE_FAULT_NONE)
		log_info("this node is no longer stalled");
	else
		events_alarm(daemon->events, CODE_NAME(node_faulty), 0,
			"%.40s is stalled%s: %s. %s", daemon->conf.name,
			FITNESS_HAS(view.fitness, WITHDRAWN) ? " and out of service"
							     : ", and no other node can take over",
			text.cause, text.remedy);
}

static void on_timer(uv_timer_t *timer)
{
	struct daemon *daemon = timer->data;
	struct daemon_watch *watch = &daemon->watch;
	struct replica_signs signs = {.read_wait_ms = blob_watch_wait_ms(),
		.has_read_errors = watch->read_error != 0,
		.lacks_descriptors = lacks_descriptors()};

	timer_grid_align(timer, on_timer);
	keep_spares(watch, signs.lacks_descriptors ? 0 : DAEMON_SPARE_DESCRIPTORS);
	if (watch->checks++ % PROBE_CHECKS == 0 && !watch->probe.is_running)
		start_probe(daemon);
	replica_check_progress(daemon->replica, &signs);
	report_change(daemon);
	daemon_admission_tick(daemon);
}

void daemon_watch_init(struct daemon *daemon)
{
	keep_spares(&daemon->watch, DAEMON_SPARE_DESCRIPTORS);
}

void daemon_watch_start(struct daemon *daemon)
{
	struct daemon_watch *watch = &daemon->watch;

	watch->space = measure_space(daemon->conf.data_dir);
	uv_timer_init(&daemon->loop, &watch->timer);
	watch->timer.data = daemon;
	uv_timer_start(&watch->timer, on_timer, REPLICA_CHECK_MS, REPLICA_CHECK_MS);
}

void daemon_watch_stop(struct daemon *daemon)
{
	uv_timer_stop(&daemon->watch.timer);
	keep_spares(&daemon->watch, 0);
}
