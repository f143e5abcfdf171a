/* pxe-agent: runs in its own initrd, and inspects the machine or writes a disk image to it. */
#include "node/agent/inspect.h"
#include "node/agent/install.h"
#include "node/agent/network.h"
#include "proto/base/version.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What /init does next. After any other exit code, the error stays on the console. */
enum { EXIT_REBOOT = 0, EXIT_USAGE = 2, EXIT_POWER_OFF = 3 };

/* One for each job that has an agent. */
static void (*const handlers[PROFILE_JOBS])(struct job *job) = {
	[PROFILE_JOB_INSPECT] = inspect_machine,
	[PROFILE_JOB_WRITE_IMAGE] = install_machine,
};

static void boot(struct job *job)
{
	network_start(job);
	job_check(job);
	job_log(job, "agent " PXE_VERSION " has started");
	handlers[job->kind->id](job);
}

static void write_image(struct job *job, const char *path)
{
	job_check(job);
	if (job->kind->id != PROFILE_JOB_WRITE_IMAGE)
		job_fail(job, "the job is %s, which writes no disk image", job->kind->name);
	install_to(job, path);
}

static int print_choice(const char *rule)
{
	Pxe__Disk *disk = install_choose_disk(&(struct job){.disk = rule, .planned_serial = ""});

	printf("/dev/%s\n", disk->name);
	pxe__disk__free_unpacked(disk, NULL);
	return 0;
}

int main(int argc, char **argv)
{
	bool boots = argc == 2 && strcmp(argv[1], "boot") == 0;
	struct job job;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc == 3 && strcmp(argv[1], "choose") == 0)
		return print_choice(argv[2]);
	if (argc == 2 && strcmp(argv[1], "--version") == 0)
		return puts("pxe-agent " PXE_VERSION) < 0;
	if (!boots && (argc != 4 || strcmp(argv[1], "write") != 0)) {
		fputs("usage: pxe-agent boot                  in the initrd of pxectl image add-agent\n"
		      "       pxe-agent choose RULE           print the disk that the rule selects\n"
		      "       pxe-agent write SEED_DIR DISK   write the job's image to a device or file\n"
		      "       pxe-agent --version             print the version\n",
			stderr);
		return EXIT_USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	job_load(boots ? "" : argv[2], &job);
	if (boots)
		boot(&job);
	else
		write_image(&job, argv[3]);
	/* As the machine's usual profile, the agent would start again after a reboot. */
	int code = job.once[0] != '\0' ? EXIT_REBOOT : EXIT_POWER_OFF;
	job_fini(&job);
	return code;
}
