/* pxed: the daemon of one node. Reads DIR/node.yaml, runs in the foreground, logs to stderr or the
 * journal. */
#include "node/daemon/daemon.h"
#include "node/daemon/daemon_offline.h"
#include "node/daemon/start_pause.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/strbuf.h"
#include "proto/base/version.h"
#include "proto/cred/node_conf.h"

#include <errno.h>
#include <getopt.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define PXED_LARGE_BLOCK_BYTES (8 << 20)

static const char usage[] =
	"usage: pxed [--dir DIR] [--hold-dhcp | --check | OFFLINE MODE]\n"
	"\n"
	"  --dir DIR        holds node.yaml and keys/ (default " NODE_CONF_DIRECTORY ")\n"
	"  --check          check the configuration and exit\n"
	"  --hold-dhcp      answer no DHCP message until SIGUSR1; used by 'pxectl serve'\n"
	"  --version        print the version and exit\n"
	"\n"
	"Offline modes, used by 'pxectl cluster recover' and 'pxectl backup restore'\n"
	"while pxed is stopped:\n"
	"  --offline-info   summarize this node's copy of the cluster state\n"
	"  --recover        make this node the only member; all others must be off\n"
	"                   permanently\n"
	"  --restore FILE   create the state from a backup (-: stdin), as start.yaml\n"
	"                   specifies\n"
	"  --restore-files  before --restore: read the backup's image files from stdin\n";

enum mode { MODE_RUN, MODE_CHECK, MODE_INFO, MODE_RECOVER, MODE_RESTORE, MODE_FILES };

static int restore(const char *directory, const char *path, char *ret_error, size_t error_bytes)
{
	FILE *input = file_open_input(path);
	int result;

	if (input == NULL)
		return error_set(-EINVAL, ret_error, error_bytes, "cannot read %s: %s", path,
			strerror(errno));
	result = daemon_offline_restore(directory, input, stdout, ret_error, error_bytes);
	file_close_input(input);
	return result;
}

static int run_offline(enum mode mode, const char *directory, const char *path)
{
	char error[NODE_CONF_ERROR_BYTES] = "";
	int result;

	if (mode == MODE_CHECK)
		result = daemon_check(directory, error, sizeof error);
	else if (mode == MODE_FILES)
		result = daemon_offline_files(directory, stdin, error, sizeof error);
	else if (mode == MODE_INFO || mode == MODE_RECOVER)
		result = daemon_offline_info(
			directory, mode == MODE_RECOVER, stdout, error, sizeof error);
	else
		result = restore(directory, path, error, sizeof error);

	if (result < 0) {
		fprintf(stderr, "pxed: %s\n", error);
		if (mode == MODE_CHECK)
			start_pause_wait();
		return result == -EBUSY ? EX_TEMPFAIL : EXIT_FAILURE;
	}
	return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {{"dir", required_argument, NULL, 'd'},
		{"check", no_argument, NULL, 'c'}, {"offline-info", no_argument, NULL, 'i'},
		{"recover", no_argument, NULL, 'r'}, {"restore", required_argument, NULL, 'R'},
		{"restore-files", no_argument, NULL, 'F'}, {"version", no_argument, NULL, 'V'},
		{"hold-dhcp", no_argument, NULL, 'H'}, {"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0}};
	const char *directory = NODE_CONF_DIRECTORY, *path = NULL;
	char error[NODE_CONF_ERROR_BYTES];
	enum mode mode = MODE_RUN;
	bool holds_dhcp = false;
	struct daemon *daemon;
	int option;

	while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
		switch (option) {
		case 'd': directory = optarg; break;
		case 'c': mode = MODE_CHECK; break;
		case 'i': mode = MODE_INFO; break;
		case 'r': mode = MODE_RECOVER; break;
		case 'F': mode = MODE_FILES; break;
		case 'H': holds_dhcp = true; break;
		case 'R':
			mode = MODE_RESTORE;
			path = optarg;
			break;
		case 'V': printf("pxed %s\n", PXE_VERSION); return EXIT_SUCCESS;
		case 'h': fputs(usage, stdout); return EXIT_SUCCESS;
		default: fputs(usage, stderr); return 2;
		}
	}
	if (optind < argc) {
		fprintf(stderr, "pxed: unexpected argument '%s'\n%s", argv[optind], usage);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	/* libuv's workers: four may wait for other nodes' files, and the disk must not wait for
	 * them.
	 */
	setenv("UV_THREADPOOL_SIZE", "12", 0);
	/* Large blocks go back to the kernel. Left to itself, glibc keeps those of up to 32 MiB once
	 * it has seen one: a few lists of all leases would stay in memory for good. */
	(void)mallopt(M_MMAP_THRESHOLD, PXED_LARGE_BLOCK_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD, PXED_LARGE_BLOCK_BYTES);
	/* Small blocks are merged when they are freed. Otherwise, after a copy of the state has been
	 * freed in pieces, one later allocation merges all of its blocks and stalls the event loop. */
	(void)mallopt(M_MXFAST, 0);
	if (mode != MODE_RUN)
		return run_offline(mode, directory, path);
	if (daemon_open(directory, &daemon, error, sizeof error) < 0) {
		log_error("%s", error);
		start_pause_wait();
		return EXIT_FAILURE;
	}
	start_pause_clear();
	if (holds_dhcp)
		daemon_hold_dhcp(daemon);
	return daemon_run(daemon);
}
