#include "node/log/log.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <time.h>
#include <unistd.h>

#define LOG_FIELDS_MAX 12
#define LOG_LINE_MAX   1024

#define QUEUE_LINES 512
#define WAIT_NS     100000000 /* for the thread; after that the log counts as stalled */
#define SECOND_NS   1000000000

struct log_line {
	enum log_level level;
	struct timespec time;
	char fields[256], text[LOG_LINE_MAX];
};

static atomic_int log_level = LOG_LEVEL_INFO;
static char log_node[64];

void log_set_level(enum log_level level)
{
	atomic_store(&log_level, (int)level);
}

void log_set_node(const char *name)
{
	snprintf(log_node, sizeof log_node, "%s", name);
}

/* The service manager names the journal's stream socket in JOURNAL_STREAM as "device:inode"
 * (systemd.exec(5)). */
static bool stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	struct stat st;
	unsigned long long device, inode;

	if (stream == NULL || sscanf(stream, "%llu:%llu", &device, &inode) != 2)
		return false;
	return fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

static void write_journal(enum log_level level, char *fields, const char *line)
{
	struct iovec iov[LOG_FIELDS_MAX];
	char message[LOG_LINE_MAX + 16], priority[16], node[96];
	int count = 0;
	char *save = NULL;

	snprintf(message, sizeof message, "MESSAGE=%s", line);
	snprintf(priority, sizeof priority, "PRIORITY=%d", (int)level);
	snprintf(node, sizeof node, "PXE_NODE=%s", log_node);
	iov[count++] = (struct iovec){message, strlen(message)};
	iov[count++] = (struct iovec){priority, strlen(priority)};
	iov[count++] = (struct iovec){node, strlen(node)};
	for (char *field = fields != NULL ? strtok_r(fields, " ", &save) : NULL;
		field != NULL && count < LOG_FIELDS_MAX; field = strtok_r(NULL, " ", &save))
		iov[count++] = (struct iovec){field, strlen(field)};
	sd_journal_sendv(iov, count);
}

static void write_text(enum log_level level, struct timespec ts, const char *line)
{
	const char *word = level <= LOG_LEVEL_ERROR  ? "error: "
			   : level == LOG_LEVEL_WARN ? "warning: "
						     : "";
	struct tm tm;
	char when[32], out[LOG_LINE_MAX + 160];
	int len;

	localtime_r(&ts.tv_sec, &tm);
	strftime(when, sizeof when, "%H:%M:%S", &tm);
	len = snprintf(out, sizeof out, "%s.%03ld %s %s%s\n", when, ts.tv_nsec / 1000000, log_node,
		word, line);
	if (len > 0) {
		size_t bytes = (size_t)len < sizeof out ? (size_t)len : sizeof out - 1;
		if (write(STDERR_FILENO, out, bytes) < 0)
			return; /* nowhere left to tell */
	}
}

static void write_line(struct log_line *line)
{
	if (stderr_is_journal())
		write_journal(line->level, line->fields, line->text);
	else
		write_text(line->level, line->time, line->text);
}

/* ---- the thread that writes the log */

static struct {
	pthread_mutex_t lock;
	pthread_cond_t filled, written;
	bool has_thread;
	uint64_t put_count, written_count, dropped_count;
	bool is_stalled; /* no caller waits until the queue is empty again */
	struct log_line line[QUEUE_LINES];
} queue;

static pthread_once_t once = PTHREAD_ONCE_INIT;

static void init(void)
{
	pthread_condattr_t monotonic;

	pthread_mutex_init(&queue.lock, NULL);
	pthread_cond_init(&queue.filled, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&queue.written, &monotonic);
	pthread_condattr_destroy(&monotonic);
}

static void lock(void)
{
	pthread_once(&once, init);
	pthread_mutex_lock(&queue.lock);
}

/* This and the next function are called with the lock held. */
static void note_dropped(void)
{
	struct log_line *line = &queue.line[queue.put_count++ % QUEUE_LINES];

	*line = (struct log_line){.level = LOG_LEVEL_WARN};
	clock_gettime(CLOCK_REALTIME, &line->time);
	snprintf(line->text, sizeof line->text, "%llu lines were dropped while the log was stalled",
		(unsigned long long)queue.dropped_count);
	queue.dropped_count = 0;
}

static void wait_until_written(uint64_t count)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += (until.tv_nsec + WAIT_NS) / SECOND_NS;
	until.tv_nsec = (until.tv_nsec + WAIT_NS) % SECOND_NS;
	while (queue.written_count < count && !queue.is_stalled)
		if (pthread_cond_timedwait(&queue.written, &queue.lock, &until) != 0)
			queue.is_stalled = queue.written_count < count;
}

static void *run(void *unused)
{
	lock();
	for (;;) {
		if (queue.written_count == queue.put_count && queue.dropped_count > 0)
			note_dropped();
		while (queue.written_count == queue.put_count) {
			queue.is_stalled = false;
			pthread_cond_wait(&queue.filled, &queue.lock);
		}
		struct log_line *line = &queue.line[queue.written_count % QUEUE_LINES];

		pthread_mutex_unlock(&queue.lock);
		write_line(line);
		lock();
		queue.written_count++;
		pthread_cond_broadcast(&queue.written);
	}
	return unused;
}

void log_start_thread(void)
{
	sigset_t all, before;
	pthread_t thread;

	sigfillset(&all); /* signals are the main thread's */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	lock();
	if (!queue.has_thread && pthread_create(&thread, NULL, run, NULL) == 0) {
		queue.has_thread = true;
		pthread_detach(thread);
	}
	pthread_mutex_unlock(&queue.lock);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* Copies the line. Returns false if there is no thread. */
static bool log_queue_put(const struct log_line *line)
{
	lock();
	bool has_thread = queue.has_thread;

	while (queue.put_count - queue.written_count == QUEUE_LINES && !queue.is_stalled)
		wait_until_written(queue.written_count + 1);
	if (queue.put_count - queue.written_count == QUEUE_LINES) {
		queue.dropped_count++;
	} else if (has_thread) {
		queue.line[queue.put_count++ % QUEUE_LINES] = *line;
		pthread_cond_signal(&queue.filled);
	}
	pthread_mutex_unlock(&queue.lock);
	return has_thread;
}

void log_flush(void)
{
	lock();
	wait_until_written(queue.put_count);
	pthread_mutex_unlock(&queue.lock);
}

bool log_wants(enum log_level level)
{
	return (int)level <= atomic_load(&log_level);
}

void log_write(enum log_level level, const char *fields, const char *format, ...)
{
	struct log_line line;
	va_list args;

	if (!log_wants(level))
		return;
	va_start(args, format);
	vsnprintf(line.text, sizeof line.text, format, args);
	va_end(args);
	for (char *c = line.text; *c != '\0'; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			*c = '?'; /* names come from the wire: no control bytes reach a terminal */
	snprintf(line.fields, sizeof line.fields, "%s", fields != NULL ? fields : "");
	line.level = level;
	clock_gettime(CLOCK_REALTIME, &line.time);
	if (!log_queue_put(&line))
		write_line(&line);
	else if (level <= LOG_LEVEL_WARN)
		log_flush();
}
