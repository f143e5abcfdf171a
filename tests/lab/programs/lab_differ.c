/* tests/lab/programs/lab_differ.c: changes a stopped node's state behind the log's back, and its
 * digest with it: as after a fault of hardware or program that nothing noticed.
 *
 *   lab_differ DATA/state.mdb        exit 0: its newest lease was given up
 */
#include "store/replica/replica_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void on_durable(void *ctx, uint64_t ticket)
{
	(void)ctx;
	(void)ticket;
}

static void on_fatal(void *ctx, const char *text)
{
	(void)ctx;
	fprintf(stderr, "lab_differ: %s\n", text);
	exit(EXIT_FAILURE);
}

struct newest {
	uint64_t started_ms;
	uint8_t ip[4];
};

static bool find_newest(void *ctx, const void *object)
{
	const Pxe__Lease *lease = object;
	struct newest *newest = ctx;

	if (lease->state == PXE__LEASE_STATE__LEASE_BOUND && lease->released_ms == 0 &&
		lease->started_ms > newest->started_ms) {
		newest->started_ms = lease->started_ms;
		memcpy(newest->ip, lease->ip.data, sizeof newest->ip);
	}
	return true;
}

static void change(struct replica *r)
{
	struct newest newest = {.started_ms = 0};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Release release = PXE__RELEASE__INIT;
	static struct model_result result;

	model_each(r->model, PXE__OBJECT_KIND__OBJECT_LEASE, find_newest, &newest);
	release.ip = (ProtobufCBinaryData){.data = newest.ip, .len = sizeof newest.ip};
	release.by_operator = true;
	command.op_case = PXE__COMMAND__OP_RELEASE;
	command.release = &release;
	model_apply(r->model, &command, &r->applied.sink, &result);
	if (newest.started_ms == 0 || result.verdict != PXE__VERDICT__VERDICT_OK)
		on_fatal(NULL, "there is no lease to give up");
	replica_write_behind_applied(r);
	replica_write_behind_flush(r);
	(void)kv_submit(r->kv, true);
}

int main(int argc, char **argv)
{
	uv_loop_t loop;
	char error[256] = "";
	struct kv_config disk = {.loop = &loop, .on_durable = on_durable, .on_fatal = on_fatal};
	struct replica_config config = {.self = 0};

	if (argc != 2)
		on_fatal(NULL, "usage: lab_differ DATA/state.mdb");
	disk.directory = argv[1];
	uv_loop_init(&loop);
	if (kv_open(&disk, &config.kv, error, sizeof error) != 0)
		on_fatal(NULL, error);
	config.self = replica_disk_get_u64(config.kv, "self");
	struct replica *r = replica_make(&config);
	if (replica_boot_load(r, error, sizeof error) != 0)
		on_fatal(NULL, error);
	change(r);
	while (kv_backlog_bytes(config.kv) > 0)
		usleep(1000);
	replica_unmake(r);
	kv_close(config.kv);
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
	return EXIT_SUCCESS;
}
