#include "node/daemon/start_pause.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define FILE_NAME  "failed-starts"
#define PATH_BYTES 512

unsigned start_pause_s(unsigned before)
{
	if (before == 0)
		return 0;
	return before > 5 ? START_PAUSE_MAX_S : 1u << (before - 1);
}

static bool find_file(char ret_path[PATH_BYTES])
{
	const char *directory = getenv("RUNTIME_DIRECTORY");

	return directory != NULL && directory[0] == '/' &&
	       snprintf(ret_path, PATH_BYTES, "%s/" FILE_NAME, directory) < PATH_BYTES;
}

static unsigned read_count(const char *path)
{
	FILE *file = fopen(path, "re");
	unsigned count = 0;

	if (file != NULL) {
		if (fscanf(file, "%9u", &count) != 1)
			count = 0;
		fclose(file);
	}
	return count;
}

void start_pause_wait(void)
{
	char path[PATH_BYTES];
	unsigned before, pause_s;
	FILE *file;

	if (!find_file(path))
		return;
	before = read_count(path);
	file = fopen(path, "we");
	if (file == NULL)
		return; /* who cannot count does not wait */
	fprintf(file, "%u\n", before + 1);
	fclose(file);
	pause_s = start_pause_s(before);
	if (pause_s == 0)
		return;
	signal(SIGTERM, SIG_DFL);
	sd_notifyf(0, "STATUS=cannot start, see the log; attempt %u failed, retrying in %u s",
		before + 1, pause_s);
	fprintf(stderr,
		"pxed: start attempt %u failed; retrying in %u s. To retry now: systemctl restart "
		"pxecluster\n",
		before + 1, pause_s);
	sleep(pause_s);
}

void start_pause_clear(void)
{
	char path[PATH_BYTES];

	if (find_file(path))
		(void)unlink(path);
}
