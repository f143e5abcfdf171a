#include "ctl/serve/serve_step.h"

#include "ctl/client/client.h"
#include "proto/base/mem.h"

#include <stdlib.h>

int serve_step(struct ctl *ctl, const struct invocation *in, const char *const *words)
{
	struct ctl step = *ctl;
	char *text = NULL;
	size_t bytes;
	int result;

	step.format = CTL_TABLE;
	step.quiet = true;
	step.out = step.err = mem_check(open_memstream(&text, &bytes));
	result = command_call(&step, in, words);
	fclose(step.out);
	if (result != CTL_OK)
		fputs(text, ctl->err);
	free(text);
	ctl->client = step.client;
	return result;
}

bool serve_step_exists(struct ctl *ctl, Pxe__ObjectKind kind, const char *name)
{
	const Pxe__ObjectList *list;

	return client_try_objects(ctl, kind, name, &list) == CTL_OK;
}
