#include "node/agent/job.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/download/download.h"
#include "proto/download/download_queue.h"
#include "proto/host/process.h"
#include "proto/rule/profile/agent.h"
#include "proto/wire/disk/disk_map.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#define CONNECT_S    3L
#define STALL_S      10L
#define PATIENCE_MS  600000 /* for a cluster that does not answer */
#define PERMIT_MS    120000
#define REFUSALS_MAX 20 /* a node may refuse because it lacks the newest state */
#define RETRY_MS     250
#define PAUSE_MIN_MS 10u
#define PAUSE_MAX_MS 60000u
#define TRIAL_BYTES  (2u << 20) /* of the first range from a node */
#define RANGE_MS     4000       /* that each further range should take */
#define TEXT_BYTES   1024
#define PATH_BYTES   512

/* ---- the job file */

static const char *text_of(const json_t *json, const char *key)
{
	const char *text = json_string_value(json_object_get(json, key));

	return text != NULL ? text : "";
}

/* Returns NULL for a job that this agent does not know. */
static const struct profile_job *kind_of_job(const json_t *json)
{
	const char *name = text_of(json, AGENT_JOB_KEY);

	if (name[0] == '\0')
		return profile_job_get(text_of(json, "disk_image")[0] != '\0'
					       ? PROFILE_JOB_WRITE_IMAGE
					       : PROFILE_JOB_INSPECT);
	const struct profile_job *kind = profile_job_named(name);

	return kind != NULL && kind->progress != NULL ? kind : NULL;
}

void job_load(const char *directory, struct job *ret_job)
{
	char path[PATH_BYTES];
	uint8_t hash[SHA256_BYTES];
	json_error_t error;

	snprintf(path, sizeof path, "%s/" AGENT_JOB, directory);
	json_t *json = json_load_file(path, 0, &error);
	char *nodes = mem_strdup(text_of(json, "nodes"));
	*ret_job = (struct job){.kind = kind_of_job(json),
		.directory = directory,
		.mac = text_of(json, "mac"),
		.phone_home = strstr(text_of(json, "phone_home"), "phone-home/"),
		.once = text_of(json, "once"),
		.disk_image = text_of(json, "disk_image"),
		.disk = text_of(json, "disk"),
		.planned_serial = text_of(json, "planned_serial"),
		.lldp_wait = text_of(json, "lldp_wait"),
		.begun_ms = clock_now_ms(),
		.memory = {json, nodes}};
	if (ret_job->phone_home == NULL)
		job_fail(ret_job, "the boot loader delivered no valid " AGENT_JOB ": %s",
			error.text);
	do {
		ret_job->nodes[ret_job->node_count++] = strsep(&nodes, " ");
	} while (nodes != NULL && ret_job->node_count < JOB_NODES_MAX);
	sha256_of(ret_job->mac, strlen(ret_job->mac), hash); /* spreads a rack over the nodes */
	ret_job->node = hash[0] % ret_job->node_count;
	curl_global_init(CURL_GLOBAL_DEFAULT);
}

void job_check(struct job *job)
{
	if (job->kind == NULL)
		job_fail(job, AGENT_JOB
			" names a job that this agent does not have: correct it, or renew "
			"the agent with pxectl image add-agent");
	if (job->kind->has_disk_image && job->disk_image[0] == '\0')
		job_fail(job, AGENT_JOB " names no disk image for the job %s", job->kind->name);
}

void job_fini(struct job *job)
{
	json_decref(job->memory[0]);
	free(job->memory[1]);
	curl_global_cleanup();
}

/* ---- HTTP */

struct transfer {
	const char *path, *body;
	job_sink *sink; /* NULL: the reply is collected */
	void *ctx;
	uint64_t offset, end;
	long status;
	uint64_t retry_after_ms;
	size_t moves; /* for which nodes have asked in a row */
	struct strbuf reply;
	char error[CURL_ERROR_SIZE];
};

static int put(void *ctx, const void *data, size_t bytes)
{
	struct transfer *transfer = ctx;

	if (transfer->sink == NULL) {
		strbuf_add_bytes(&transfer->reply, data, bytes);
		return transfer->reply.bytes <= DISK_MAP_TEXT_MAX ? 0 : EFBIG;
	}
	transfer->sink(transfer->ctx, data, bytes);
	transfer->offset += bytes;
	return 0;
}

/* A full node may refuse a range. When every node has named another one, the next has to keep it. */
static char *url_of(const struct job *job, const struct transfer *transfer)
{
	if (transfer->sink == NULL)
		return mem_printf("%s/%s", job->nodes[job->node], transfer->path);
	return mem_printf("%s/%s?" DOWNLOAD_QUEUE_AGE "=%" PRIu64 "%s", job->nodes[job->node],
		transfer->path, clock_now_ms() - job->begun_ms,
		transfer->moves >= job->node_count ? "&" DOWNLOAD_QUEUE_MOVED "=1" : "");
}

/* One attempt. After a failure, the next node is the current one. */
static bool attempt(struct job *job, struct transfer *transfer)
{
	CURL *curl = mem_check(curl_easy_init());
	/* Ranges are verified by the disk map, and all else takes a single request. */
	struct download download = {.curl = curl,
		.part = {.offset = transfer->offset, .end = transfer->end, .is_immutable = true},
		.put = put,
		.ctx = transfer};
	char *url = url_of(job, transfer);

	free(strbuf_take(&transfer->reply));
	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, STALL_S);
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, 256L << 10);
	if (transfer->body != NULL)
		curl_easy_setopt(curl, CURLOPT_POSTFIELDS, transfer->body);
	enum download_result result = download_run(&download);
	curl_easy_cleanup(curl);
	free(url);
	transfer->status = download.status;
	transfer->retry_after_ms = download.retry_after_ms;
	if (result == DOWNLOAD_COMPLETE && transfer->offset == transfer->end)
		return true;
	if (result == DOWNLOAD_STATUS)
		snprintf(transfer->error, sizeof transfer->error, "HTTP %ld %s", download.status,
			download.text);
	else
		snprintf(transfer->error, sizeof transfer->error, "%s",
			result == DOWNLOAD_COMPLETE ? "the file is too short" : download.error);
	transfer->error[strcspn(transfer->error, "\n")] = '\0';
	if (transfer->sink == NULL || download.status != DOWNLOAD_QUEUE_WAIT)
		job->node = (job->node + 1) % job->node_count;
	return false;
}

/* Returns true, after the pause that the node has asked for, if it was only busy. */
static bool wait_for_turn(struct transfer *transfer)
{
	const bool is_moved = transfer->status == DOWNLOAD_QUEUE_ELSEWHERE;

	if (transfer->sink == NULL || (!is_moved && transfer->status != DOWNLOAD_QUEUE_WAIT))
		return false;
	transfer->moves = is_moved ? transfer->moves + 1 : 0;
	clock_sleep_ms(PAUSE_MIN_MS + (transfer->retry_after_ms < PAUSE_MAX_MS
						      ? (unsigned)transfer->retry_after_ms
						      : PAUSE_MAX_MS));
	return true;
}

/* Tries every node at least once. False also after a part of a range has arrived. */
static bool persist(struct job *job, struct transfer *transfer, uint64_t patience_ms)
{
	uint64_t begun_ms = clock_now_ms(), offset = transfer->offset;

	for (size_t tries = 1, refusals = 0; !attempt(job, transfer); tries++) {
		if (wait_for_turn(transfer)) {
			begun_ms = clock_now_ms();
			tries = refusals = 0;
			continue;
		}
		refusals += transfer->status / 100 == 4;
		if (transfer->offset != offset || refusals == REFUSALS_MAX ||
			(tries >= job->node_count && clock_now_ms() >= begun_ms + patience_ms))
			return false;
		if (tries == job->node_count)
			printf("pxe-agent: retrying: %s\n", transfer->error);
		clock_sleep_ms(RETRY_MS);
	}
	return true;
}

static void download_range(
	struct job *job, const char *path, uint64_t offset, uint64_t end, job_sink *sink, void *ctx)
{
	struct transfer transfer = {
		.path = path, .sink = sink, .ctx = ctx, .offset = offset, .end = end};

	while (transfer.offset < end && !persist(job, &transfer, PATIENCE_MS)) {
		if (transfer.offset == offset)
			job_fail(job, "cannot download %s: %s", path, transfer.error);
		offset = transfer.offset;
		job_log(job, "resuming at byte %" PRIu64 " from %s", offset, job->nodes[job->node]);
	}
	free(transfer.reply.text);
}

/* Chooses a node that has not been tried, or else the fastest. The rates of the others rise with each
 * range, so that each is tried again at some time. */
static size_t choose_node(const struct job *job, size_t current, double bytes_per_ms[JOB_NODES_MAX])
{
	size_t best = current;

	for (size_t i = 1; i < job->node_count; i++) {
		const size_t node = (current + i) % job->node_count;

		if (bytes_per_ms[node] <= 0)
			return node;
		bytes_per_ms[node] *= 1.1;
		if (bytes_per_ms[node] > 1.5 * bytes_per_ms[best])
			best = node;
	}
	return best;
}

void job_download(
	struct job *job, const char *path, uint64_t offset, uint64_t end, job_sink *sink, void *ctx)
{
	double bytes_per_ms[JOB_NODES_MAX] = {0};

	for (uint64_t bytes = TRIAL_BYTES; offset < end;) {
		const uint64_t begun_ms = clock_now_ms();
		const size_t asked = job->node;

		if (end - offset < bytes + TRIAL_BYTES)
			bytes = end - offset;
		download_range(job, path, offset, offset + bytes, sink, ctx);
		offset += bytes;
		const double rate = (double)bytes / (double)(clock_now_ms() - begun_ms + 1);
		const size_t served = job->node;

		bytes_per_ms[asked] = rate / 8; /* unless it has served, it is full or has failed */
		bytes_per_ms[served] = rate;
		if (offset < end)
			job->node = choose_node(job, served, bytes_per_ms);
		bytes = TRIAL_BYTES + (job->node == served ? (uint64_t)(rate * RANGE_MS) : 0);
	}
}

char *job_request(struct job *job, const char *path, const char *body)
{
	struct transfer transfer = {.path = path, .body = body};

	if (!persist(job, &transfer, PATIENCE_MS))
		job_fail(job, "%s: %s", path, transfer.error);
	return strbuf_take(&transfer.reply);
}

/* ---- reports */

static bool report(struct job *job, const char *status, const char *text, uint64_t patience_ms)
{
	char *escaped = mem_check(curl_easy_escape(NULL, text, 0));
	char *body = mem_printf("status=%s&text=%s", status, escaped);
	struct transfer transfer = {.path = job->phone_home, .body = body};
	bool is_sent = job->node_count > 0 && persist(job, &transfer, patience_ms);

	free(transfer.reply.text);
	free(body);
	curl_free(escaped);
	return is_sent;
}

void job_log(struct job *job, const char *format, ...)
{
	char text[TEXT_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	printf("pxe-agent: %s\n", text);
	report(job, job->kind != NULL ? job->kind->progress : "", text, 0);
}

void job_fail(struct job *job, const char *format, ...)
{
	static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER;
	char text[TEXT_BYTES];
	va_list args;

	pthread_mutex_lock(&first);
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	printf("pxe-agent: FAILED: %s\n", text);
	report(job, "failed", text, PATIENCE_MS);
	_exit(1);
}

char *job_run(struct job *job, const char *const *words)
{
	char *output = NULL;
	int code = process_run(words, NULL, &output, NULL);

	if (code != 0)
		job_fail(job, "%s failed: %s", words[0],
			code < 0 ? strerror(-code) : "see the console");
	return output;
}

void job_get_permit(struct job *job, const char *query)
{
	static const char refused[] = "refused:";
	char *path = mem_printf(
		"%s?status=permit&refusal=200&once=%s&%s", job->phone_home, job->once, query);
	struct transfer transfer = {.path = path};

	if (job->once[0] == '\0')
		job_fail(job, "a disk image is written only in a one-time boot");
	if (!persist(job, &transfer, PERMIT_MS))
		job_fail(job, "no permit to erase: %s", transfer.error);
	char *reply = strbuf_take(&transfer.reply);
	reply[strcspn(reply, "\n")] = '\0';
	if (strncmp(reply, refused, strlen(refused)) == 0) {
		job->node_count = 0; /* the cluster knows, and a report could end another boot */
		job_fail(job, "no permit to erase:%s", reply + strlen(refused));
	}
	if (strcmp(reply, "granted") != 0)
		job_fail(job, "no permit to erase: unexpected reply '%.100s'", reply);
	free(reply);
	free(path);
}

/* A node acknowledges a result only when the cluster has committed it. */
void job_report_success(struct job *job, const char *text)
{
	printf("pxe-agent: %s\n", text);
	for (unsigned wait_ms = RETRY_MS;; wait_ms += wait_ms < 10000 ? wait_ms : 0) {
		if (report(job, "ok", text, PATIENCE_MS))
			return;
		printf("pxe-agent: waiting for a node to acknowledge the result\n");
		clock_sleep_ms(wait_ms);
		job->node = (job->node + 1) % job->node_count; /* this one may be isolated */
	}
}
