#include "ctl/serve/serve_step.h"

#include "ctl/client/client.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

static void print_warnings(const struct ctl *ctl, char *text)
{
	for (const char *line; (line = strsep(&text, "\n")) != NULL;)
		if (strncmp(line, "warning:", strlen("warning:")) == 0 ||
			strncmp(line, "note:", strlen("note:")) == 0)
			fprintf(ctl->err, "%s\n", line);
}

int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct ctl step = *ctl;
	char *text = NULL;
	size_t bytes;
	int result;

	step.format = CTL_TABLE;
	step.out = step.err = mem_check(open_memstream(&text, &bytes));
	result = command_call(&step, in, words);
	fclose(step.out);
	if (result != CTL_OK)
		fputs(text, ctl->err);
	else
		print_warnings(ctl, text);
	free(text);
	ctl->client = step.client;
	return result;
}

bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name)
{
	const Pxe__ObjectList *list;

	return client_try_objects(ctl, kind, name, &list) == CTL_OK;
}

int serve_step_put_profile(struct ctl *ctl, Pxe__Profile *profile)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = client_command(&put.base);
	struct client_done done;

	kind_put_set(&put, &profile->base);
	return client_change(ctl, &command, &done);
}
