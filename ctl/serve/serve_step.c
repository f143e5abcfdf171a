#include "ctl/serve/serve_step.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/transfer/image_push.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_oneof.h"

#include <stdlib.h>
#include <string.h>

#define SLOW_COPY_BYTES (200u << 20)

/* A step whose output is collected. */
struct step {
	struct ctl ctl;
	char *text;
	size_t bytes;
	struct ctl_excerpt excerpt;
	char *remarks;
	size_t remark_bytes;
};

static void step_begin(struct step *step, const struct ctl *ctl, enum ctl_label least)
{
	*step = (struct step){.ctl = *ctl};
	step->ctl.format = CTL_TABLE;
	step->ctl.out = step->ctl.err = mem_check(open_memstream(&step->text, &step->bytes));
	step->excerpt = (struct ctl_excerpt){step->ctl.err,
		mem_check(open_memstream(&step->remarks, &step->remark_bytes)), least};
	step->ctl.excerpt = &step->excerpt;
}

static int step_end(struct step *step, struct ctl *ctl, int result)
{
	fclose(step->ctl.out);
	fclose(step->excerpt.copy);
	char *rest = result == CTL_OK ? step->remarks : step->text;

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
		if (line[0] != '\0')
			fprintf(ctl->err, "%s\n", line);
	free(step->text);
	free(step->remarks);
	ctl->client = step->ctl.client;
	return result;
}

int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct step step;

	step_begin(&step, ctl, CTL_HINT);
	return step_end(&step, ctl, command_call(&step.ctl, in, words));
}

int serve_step_without_notes(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct step step;

	step_begin(&step, ctl, CTL_WARNING);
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
	step_begin(&step, ctl, CTL_WARNING);
	step.ctl.quiet = step.ctl.adapts_profiles = true;
	return step_end(&step, ctl, image_push_list(&step.ctl, image, files, count, NULL, origin));
}

bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name)
{
	const Pxe__ObjectList *list;

	return client_try_objects(ctl, kind, name, &list) == CTL_OK;
}

bool serve_step_lacks_gateway(struct ctl *ctl)
{
	const Pxe__ObjectList *list;

	if (client_try_objects(ctl, KIND(SUBNET), NULL, &list) != CTL_OK)
		return false;
	for (size_t i = 0; i < list->n_subnets; i++)
		if (list->subnets[i]->gateway_ip.len > 0)
			return false;
	return list->n_subnets > 0;
}

int serve_step_put(struct ctl *ctl, ProtobufCMessage *object)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = msg_command(&put.base);
	struct client_done done;

	kind_put_set(&put, object);
	return client_change(ctl, &command, &done);
}
