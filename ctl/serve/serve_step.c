#include "ctl/serve/serve_step.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/transfer/image_push.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

#define SLOW_COPY_BYTES (200u << 20)

/* A step whose output is collected. */
struct step {
	struct ctl ctl;
	char *text;
	size_t bytes;
	bool shows_notes;
};

static void step_begin(struct step *step, const struct ctl *ctl)
{
	*step = (struct step){.ctl = *ctl};
	step->ctl.format = CTL_TABLE;
	step->ctl.out = step->ctl.err = mem_check(open_memstream(&step->text, &step->bytes));
}

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

static int step_end(struct step *step, struct ctl *ctl, int result)
{
	char *rest;

	fclose(step->ctl.out);
	rest = step->text;
	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
		if ((result != CTL_OK && line[0] != '\0') || begins_with(line, "warning:") ||
			(begins_with(line, "note:") && step->shows_notes))
			fprintf(ctl->err, "%s\n", line);
	free(step->text);
	ctl->client = step->ctl.client;
	return result;
}

int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct step step;

	step_begin(&step, ctl);
	step.shows_notes = true;
	return step_end(&step, ctl, command_call(&step.ctl, in, words));
}

int serve_step_without_notes(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct step step;

	step_begin(&step, ctl);
	return step_end(&step, ctl, command_call(&step.ctl, in, words));
}

int serve_step_push(struct ctl *ctl, const char *image, struct image_file_at *files, size_t count,
	const Pxe__ImageOrigin *origin)
{
	char size[SHOW_BYTES];
	uint64_t bytes = 0;
	struct step step;

	for (size_t i = 0; i < count; i++)
		bytes += files[i].bytes;
	if (bytes >= SLOW_COPY_BYTES)
		ctl_note(ctl, "copying %s", show_size(bytes, size));
	step_begin(&step, ctl);
	step.ctl.quiet = true;
	return step_end(&step, ctl, image_push_list(&step.ctl, image, files, count, NULL, origin));
}

bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name)
{
	const Pxe__ObjectList *list;

	return client_try_objects(ctl, kind, name, &list) == CTL_OK;
}

int serve_step_put(struct ctl *ctl, ProtobufCMessage *object)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = client_command(&put.base);
	struct client_done done;

	kind_put_set(&put, object);
	return client_change(ctl, &command, &done);
}
