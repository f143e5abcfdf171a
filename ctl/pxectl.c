/* pxectl: parses the command line and runs the command. */
#include "ctl/boot/machine_word.h"
#include "ctl/cli/var_file.h"
#include "ctl/client/client.h"
#include "ctl/commands.h"
#include "proto/base/arena.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/url_mask.h"
#include "proto/cred/node_conf.h"
#include "proto/host/task_child.h"

#include <argz.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *getenv_given(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Returns a copy of the arguments, and masks the passwords of URLs in the originals, which ps shows. */
static char **take_arguments(struct arena *arena, int argc, char **argv)
{
	char **copies = arena_alloc(arena, ((size_t)argc + 1) * sizeof *argv);

	for (int i = 0; i < argc; i++) {
		const size_t bytes = strlen(argv[i]);
		char *masked = url_mask_text(argv[i]);

		copies[i] = arena_copy(arena, argv[i], bytes);
		memset(argv[i], 0, bytes);
		snprintf(argv[i], bytes + 1, "%s", masked);
		free(masked);
	}
	return copies;
}

/* Returns the arguments that pxed has given to a task, or NULL. */
static char **read_task_words(struct arena *arena, int *ret_count)
{
	char *data;
	size_t bytes;

	if (file_read(TASK_CHILD_WORDS, (size_t)task_child_memory_mib() << 20, &data, &bytes) != 0)
		return NULL;
	const size_t count = argz_count(data, bytes);
	char **words = arena_alloc(arena, (count + 1) * sizeof *words);

	argz_extract(arena_copy(arena, data, bytes), bytes, words);
	free(data);
	*ret_count = (int)count;
	return words;
}

int main(int argc, char **argv)
{
	static struct arena arguments; /* they live as long as the process */
	struct ctl ctl = {.directory = getenv_given("PXECTL_DIR"),
		.context = getenv_given("PXECTL_CONTEXT"),
		.out = stdout,
		.err = stderr};
	struct invocation in;
	int result, opened;

	/* At its memory limit, a task must fail instead of leaving out a part of its result. */
	json_set_alloc_funcs(mem_alloc, free);
	if (task_child_confine() != 0)
		return ctl_fail(&ctl, CTL_REFUSED, "cannot limit the memory of this task");
	argv = task_child_memory_mib() > 0 && argc == 2 && strcmp(argv[1], TASK_CHILD_WORDS) == 0
		       ? read_task_words(&arguments, &argc)
		       : take_arguments(&arguments, argc, argv);
	if (argv == NULL)
		return ctl_fail(&ctl, CTL_REFUSED, "cannot read the arguments of this task");
	if (ctl.directory == NULL)
		ctl.directory = NODE_CONF_DIRECTORY;
	ctl.color =
		isatty(STDOUT_FILENO) && isatty(STDERR_FILENO) && getenv_given("NO_COLOR") == NULL;
	ctl_report_new(&ctl);
	result = command_parse(&ctl, commands_table(), argc, argv, &in);
	opened = ctl_report_open(&ctl, in.help ? CTL_JSON_OWN : commands_json(in.command));
	if (result == CTL_OK)
		result = opened;
	if (result == CTL_OK && !in.help)
		result = var_file_expand(&ctl, &in, &arguments);
	if (result == CTL_OK && !in.help)
		result = host_words_expand(&ctl, &in, &arguments);
	if (result == CTL_OK && in.help)
		commands_help(&ctl, in.args[0], in.command);
	else if (result == CTL_OK)
		result = in.command->run(&ctl, &in);
	client_close(ctl.client);
	result = ctl_report_close(&ctl, result);
	if ((fflush(stdout) != 0 || ferror(stdout)) && result == CTL_OK)
		result = ctl_fail(&ctl, CTL_REFUSED, "cannot write the output");
	return result;
}
