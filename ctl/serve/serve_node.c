#include "ctl/serve/serve_node.h"

#include "ctl/cli/directory.h"
#include "ctl/client/client.h"
#include "ctl/cluster/offline.h"
#include "ctl/preflight/host_check.h"
#include "ctl/serve/serve_step.h"
#include "proto/base/clock.h"
#include "proto/base/ip_port.h"
#include "proto/base/text.h"
#include "proto/host/port_holder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLL_MS         100u
#define LEADER_WAIT_MS  120000u
#define LOG_TAIL_BYTES  1000
#define SPARE_HTTP_PORT 8080u

/* ---- the directory */

static int lock(const struct ctl *ctl, const char *directory)
{
	int fd = open(directory, O_RDONLY | O_DIRECTORY); /* pxed inherits it */

	if (fd < 0)
		return ctl_fail_read(ctl, directory, errno);
	if (flock(fd, LOCK_EX | LOCK_NB) == 0)
		return CTL_OK;
	close(fd);
	return ctl_fail(ctl, CTL_CONFLICT, "pxectl serve is already running in %s; stop it first",
		directory);
}

static int read_conf(const struct ctl *ctl, struct serve_node *node)
{
	struct node_conf conf;
	char error[NODE_CONF_ERROR_BYTES];
	int err;

	node_conf_init(node->directory, &conf);
	err = node_conf_load(node->directory, &conf, error, sizeof error);
	if (err != 0 && err != -ENOENT)
		return ctl_fail(ctl, CTL_REFUSED, "%s", error);
	snprintf(conf.data_dir, sizeof conf.data_dir, "%s/state", node->directory);
	snprintf(conf.keys_dir, sizeof conf.keys_dir, "%s/keys", node->directory);
	snprintf(conf.socket_path, sizeof conf.socket_path, "%s/api.sock", node->directory);
	node->conf = conf;
	node->is_kept = err == 0 && access(conf.data_dir, F_OK) == 0;
	if (node->is_kept || directory_is_empty_or_missing(node->directory))
		return CTL_OK;
	return ctl_fail(ctl, CTL_CONFLICT,
		"%s is not empty, and holds no node of pxectl serve; name another directory",
		node->directory);
}

int serve_node_open(const struct ctl *ctl, const char *directory, struct serve_node *ret_node)
{
	char path[PATH_MAX];
	int result;

	if (realpath(directory, path) == NULL)
		return ctl_fail_read(ctl, directory, errno);
	if (strlen(path) >= sizeof ret_node->directory) {
		return ctl_fail(ctl, CTL_USAGE,
			"%s is longer than %zu bytes; choose a shorter path for --data or TMPDIR",
			path, sizeof ret_node->directory - 1);
	}
	strcpy(ret_node->directory, path);
	result = lock(ctl, path);
	return result == CTL_OK ? read_conf(ctl, ret_node) : result;
}

/* Machines learn the port from their URLs, so any port will do. */
static uint16_t free_http_port(uint16_t port)
{
	char holder[128];

	while (port < UINT16_MAX && port_holder(IPPROTO_TCP, port, holder, sizeof holder) == 0)
		port = (uint16_t)(port < SPARE_HTTP_PORT ? SPARE_HTTP_PORT : port + 1u);
	return port;
}

static int create(struct ctl *ctl, const struct invocation *in, const struct serve_network *network,
	const struct node_conf *conf)
{
	const char *name = command_text(in, "name");
	char port[8];

	snprintf(port, sizeof port, "%u", (unsigned)conf->http_port);
	return serve_step(ctl, in,
		COMMAND_WORDS("cluster", "init", "--name", name != NULL ? name : "pxe",
			"--interface", network->interface, "--address", TEXT_IP(network->ip),
			"--data", conf->data_dir, "--http-port", port, "--dhcp", "off",
			"--no-start"));
}

static void move_address(char address[NODE_CONF_ADDRESS_BYTES], ipaddr from, ipaddr to)
{
	uint16_t port;
	ipaddr ip;

	if (ip_port_parse(address, &ip, &port) && ip == from)
		ip_port_format(to, port, address);
}

/* The ports are known to be free. Beside the network's DHCP server, a leased address is usual. */
static void warn_of_host(
	struct ctl *ctl, const struct serve_network *network, struct node_conf conf)
{
	snprintf(conf.interface, sizeof conf.interface, "%s", network->interface);
	conf.serve_ip = network->ip;
	const struct host_check check = {.conf = &conf,
		.unfiltered =
			PORTS_OF_FILES | (network->has_range ? PORTS_OF_DHCP : PORT_BIT(PORT_PXE)),
		.path = firewall_path_of(&conf),
		.accepts_lease = !network->has_range,
		.is_temporary = true};

	host_check_warn(ctl, &check);
}

int serve_node_write(struct ctl *ctl, const struct invocation *in,
	const struct serve_network *network, struct serve_node *node)
{
	char error[NODE_CONF_ERROR_BYTES];
	uint64_t port = node->conf.http_port;

	ctl->host_directory = ctl->directory;
	ctl->directory = node->directory;
	ctl->socket = node->conf.socket_path;
	ctl->context = NULL;
	if (command_number(ctl, in, "http-port", UINT16_MAX, &port) != CTL_OK)
		return CTL_USAGE;
	if (!node->is_kept) {
		node->conf.http_port = free_http_port((uint16_t)port);
		if (node->conf.http_port != port && command_flag(in, "http-port"))
			return ctl_fail(ctl, CTL_CONFLICT,
				"port %u is in use; choose another --http-port", (unsigned)port);
		warn_of_host(ctl, network, node->conf);
		return create(ctl, in, network, &node->conf);
	}
	if (port != node->conf.http_port) {
		return ctl_fail(ctl, CTL_USAGE,
			"the node in %s uses HTTP port %u; another port requires a new --data directory",
			node->directory, (unsigned)node->conf.http_port);
	}
	warn_of_host(ctl, network, node->conf);
	snprintf(node->conf.interface, sizeof node->conf.interface, "%s", network->interface);
	move_address(node->conf.peer_address, node->conf.serve_ip, network->ip);
	move_address(node->conf.api_address, node->conf.serve_ip, network->ip);
	move_address(node->conf.join_address, node->conf.serve_ip, network->ip);
	node->conf.serve_ip = network->ip;
	if (node_conf_save(node->directory, &node->conf, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_REFUSED, "%s", error);
	return CTL_OK;
}

/* ---- the processes */

/* As fork(). The child has the signal mask `mask`, and gets SIGTERM when this process ends. */
static pid_t fork_dependent(const sigset_t *mask)
{
	pid_t parent = getpid(), child;

	fflush(NULL);
	child = fork();
	if (child != 0)
		return child;
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
		_exit(CTL_REFUSED);
	sigprocmask(SIG_SETMASK, mask, NULL);
	return 0;
}

/* In a session of its own, so that the terminal's signals do not reach it. */
__attribute__((noreturn)) static void exec_daemon(const char *directory, int log_fd)
{
	char program[OFFLINE_PATH_BYTES];

	(void)offline_find_program(program);
	setsid();
	dup2(log_fd, STDOUT_FILENO);
	dup2(log_fd, STDERR_FILENO);
	execlp(program, program, "--dir", directory, "--hold-dhcp", (char *)NULL);
	fprintf(stderr, "cannot run pxed: %s; install the package pxecluster-node\n",
		strerror(errno));
	_exit(CTL_REFUSED);
}

/* Sets *pid to 0 when the child has ended. */
static bool has_ended(pid_t *pid, int *ret_status)
{
	if (*pid > 0 && waitpid(*pid, ret_status, WNOHANG) == *pid)
		*pid = 0;
	return *pid <= 0;
}

static void stop(pid_t pid, int signal_number)
{
	if (pid > 0 && kill(pid, signal_number) == 0)
		waitpid(pid, NULL, 0);
}

static int report_daemon_end(const struct ctl *ctl, int log_fd)
{
	char tail[LOG_TAIL_BYTES + 1];
	off_t from = lseek(log_fd, 0, SEEK_END) - LOG_TAIL_BYTES;
	ssize_t bytes = pread(log_fd, tail, LOG_TAIL_BYTES, from > 0 ? from : 0);
	const char *cut;

	tail[bytes > 0 ? bytes - 1 : 0] = '\0';
	cut = from > 0 ? strchr(tail, '\n') : NULL;
	return ctl_fail(ctl, CTL_REFUSED, "pxed has stopped. The end of its log:\n%s",
		cut != NULL ? cut + 1 : tail);
}

static int supervise(const struct ctl *ctl, pid_t *pxed, pid_t *worker, int log_fd)
{
	int status = 0;

	if (*pxed < 0 || *worker < 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot start a process: %s", strerror(errno));
	while (!ctl_is_ending() && !has_ended(pxed, NULL) && !has_ended(worker, &status))
		clock_sleep_ms(POLL_MS);
	if (ctl_is_ending())
		return CTL_OK;
	if (*pxed == 0)
		return report_daemon_end(ctl, log_fd);
	if (WIFSIGNALED(status))
		return ctl_fail(
			ctl, CTL_REFUSED, "stopped by a signal: %s", strsignal(WTERMSIG(status)));
	return WEXITSTATUS(status);
}

int serve_node_run(
	const struct ctl *ctl, struct serve_node *node, int (*work)(void *ctx), void *ctx)
{
	char path[NODE_CONF_PATH_BYTES];
	pid_t pxed, worker;
	sigset_t mask;
	int log_fd, result;

	snprintf(path, sizeof path, "%s/pxed.log", node->directory);
	log_fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0640);
	if (log_fd < 0)
		return ctl_fail(ctl, CTL_REFUSED, "cannot write %s: %s", path, strerror(errno));
	ctl_hold_signals(&mask);
	pxed = fork_dependent(&mask);
	if (pxed == 0)
		exec_daemon(node->directory, log_fd);
	node->pxed = pxed;
	worker = fork_dependent(&mask);
	if (worker == 0)
		exit(work(ctx));
	result = supervise(ctl, &pxed, &worker, log_fd);
	stop(worker, SIGKILL);
	stop(pxed, SIGTERM);
	close(log_fd);
	return result;
}

static int wait_for_leader(struct ctl *ctl, pid_t *pxed, int log_fd)
{
	const Pxe__Status *status;

	for (uint64_t end_ms = clock_now_ms() + LEADER_WAIT_MS; clock_now_ms() < end_ms;) {
		clock_sleep_ms(POLL_MS);
		if (has_ended(pxed, NULL))
			return report_daemon_end(ctl, log_fd);
		client_close(ctl->client);
		ctl->client = NULL;
		if (access(ctl->socket, F_OK) == 0 &&
			client_try_status(ctl, NULL, 10 * POLL_MS, &status) == CTL_OK &&
			status->leader[0] != '\0')
			return CTL_OK;
	}
	return ctl_fail(ctl, CTL_UNREACHABLE,
		"pxed did not become ready within %u s; to see its log, run: pxed --dir %s",
		LEADER_WAIT_MS / 1000, ctl->directory);
}

int serve_node_run_briefly(struct ctl *ctl, int (*work)(void *ctx), void *ctx)
{
	const int log_fd = memfd_create("pxed.log", MFD_CLOEXEC);

	if (log_fd < 0)
		return ctl_fail(
			ctl, CTL_REFUSED, "cannot create a log for pxed: %s", strerror(errno));
	client_close(ctl->client); /* its threads must not run during the fork */
	ctl->client = NULL;
	pid_t pxed = fork_dependent(NULL);

	if (pxed == 0)
		exec_daemon(ctl->directory, log_fd);
	int result = pxed > 0 ? wait_for_leader(ctl, &pxed, log_fd)
			      : ctl_fail(ctl, CTL_REFUSED, "cannot start a process: %s",
					strerror(errno));

	if (result == CTL_OK)
		result = work(ctx);
	stop(pxed, SIGTERM);
	close(log_fd);
	return result;
}

int serve_node_release_dhcp(const struct ctl *ctl, const struct serve_node *node)
{
	if (node->pxed <= 0 || kill(node->pxed, SIGUSR1) != 0)
		return ctl_fail(ctl, CTL_UNREACHABLE, "pxed is not running; see %s/pxed.log",
			node->directory);
	return CTL_OK;
}
