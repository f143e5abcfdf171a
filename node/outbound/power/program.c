#include "node/outbound/power/program.h"

#include "proto/base/mem.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#define PROGRAM_NICE 10

struct program {
	uv_process_t process;
	uv_pipe_t output[2]; /* and errors */
	uv_timer_t timer;
	unsigned handles; /* not closed yet */
	bool is_running, is_late;
	int exit_code;
	char text[PROGRAM_TEXT_BYTES];
	size_t bytes;
	char drain[256];          /* for what is too much */
	program_done_cb *on_done; /* NULL: nobody waits */
	void *ctx;
};

static void on_closed(uv_handle_t *handle)
{
	struct program *program = handle->data;

	if (--program->handles > 0)
		return;
	if (program->on_done != NULL)
		program->on_done(program->ctx, program->exit_code, program->text);
	free(program);
}

/* When it has ended and all that it printed was read. */
static void end(struct program *program)
{
	if (program->is_running || !uv_is_closing((uv_handle_t *)&program->output[0]) ||
		!uv_is_closing((uv_handle_t *)&program->output[1]) ||
		uv_is_closing((uv_handle_t *)&program->timer))
		return;
	uv_close((uv_handle_t *)&program->process, on_closed);
	uv_close((uv_handle_t *)&program->timer, on_closed);
}

static void on_exit_status(uv_process_t *process, int64_t status, int signal_number)
{
	struct program *program = process->data;

	program->is_running = false;
	program->exit_code = signal_number == 0 ? (int)status : -1;
	if (program->is_late)
		snprintf(program->text, sizeof program->text, "no response in time");
	else if (signal_number != 0)
		snprintf(program->text, sizeof program->text, "the program was killed by signal %d",
			signal_number);
	end(program);
}

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *ret_buffer)
{
	struct program *program = handle->data;
	size_t room = sizeof program->text - 1 - program->bytes;

	(void)suggested;
	*ret_buffer = room > 0 ? uv_buf_init(program->text + program->bytes, (unsigned)room)
			       : uv_buf_init(program->drain, sizeof program->drain);
}

static void on_read(uv_stream_t *stream, ssize_t bytes, const uv_buf_t *buffer)
{
	struct program *program = stream->data;

	if (bytes > 0 && buffer->base != program->drain)
		program->bytes += (size_t)bytes;
	if (bytes < 0) {
		uv_close((uv_handle_t *)stream, on_closed);
		end(program);
	}
}

static void stop_reading(struct program *program)
{
	for (size_t i = 0; i < 2; i++)
		if (!uv_is_closing((uv_handle_t *)&program->output[i]))
			uv_close((uv_handle_t *)&program->output[i], on_closed);
	end(program);
}

static void on_late(uv_timer_t *timer)
{
	struct program *program = timer->data;

	program->is_late = true;
	if (program->is_running)
		uv_process_kill(&program->process, SIGKILL);
	stop_reading(program); /* what it started may hold its output for ever */
}

static int spawn(struct program *program, uv_loop_t *loop, const char *const *args,
	const char *const *environment)
{
	uv_stdio_container_t stdio[3] = {{.flags = UV_IGNORE}};
	const uv_process_options_t options = {.exit_cb = on_exit_status,
		.file = args[0],
		.args = (char **)(uintptr_t)args, /* only read, as the next */
		.env = (char **)(uintptr_t)environment,
		.stdio_count = 3,
		.stdio = stdio};

	for (size_t i = 0; i < 2; i++) {
		stdio[i + 1].flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE;
		stdio[i + 1].data.stream = (uv_stream_t *)&program->output[i];
	}
	/* What this process may do is not for who reads what strangers send. Ambient rights are those of
	 * the programs that a thread runs: it keeps its own. */
	(void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
	return uv_spawn(loop, &program->process, &options);
}

struct program *program_run(uv_loop_t *loop, const char *const *args,
	const char *const *environment, unsigned time_ms, program_done_cb *on_done, void *ctx)
{
	struct program *program = mem_calloc(1, sizeof *program);
	int rc;

	program->on_done = on_done;
	program->ctx = ctx;
	program->process.data = program->timer.data = program;
	program->handles = 4;
	uv_timer_init(loop, &program->timer);
	uv_timer_start(&program->timer, on_late, time_ms, 0);
	for (size_t i = 0; i < 2; i++) {
		uv_pipe_init(loop, &program->output[i], 0);
		program->output[i].data = program;
	}
	rc = spawn(program, loop, args, environment);
	program->is_running = rc == 0;
	if (rc == 0) /* machines that boot go first */
		(void)setpriority(PRIO_PROCESS, (id_t)program->process.pid, PROGRAM_NICE);
	if (rc != 0) { /* told in the callback */
		program->exit_code = rc == UV_ENOENT ? PROGRAM_MISSING : -1;
		snprintf(program->text, sizeof program->text, "this node cannot run %s: %s",
			args[0], uv_strerror(rc));
	}
	for (size_t i = 0; i < 2; i++)
		if (!program->is_running ||
			uv_read_start((uv_stream_t *)&program->output[i], on_room, on_read) != 0)
			uv_close((uv_handle_t *)&program->output[i], on_closed);
	end(program);
	return program;
}

void program_stop(struct program *program)
{
	program->on_done = NULL;
	if (program->is_running)
		uv_process_kill(&program->process, SIGKILL);
	program->is_running = false;
	stop_reading(program);
}
