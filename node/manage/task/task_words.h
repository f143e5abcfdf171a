/* node/manage/task/task_words.h: the command line of a task. Pure. */
#ifndef NODE_MANAGE_TASK_TASK_WORDS_H
#define NODE_MANAGE_TASK_TASK_WORDS_H

#include "node/manage/task/task_kind.h"
#include "node/manage/task/upload.h"

/* An argument vector or an environment. It starts zeroed; once it has a word, NULL follows the last. */
struct task_words {
	char **word;
	size_t count;
};

/* Takes over `word`, which is on the heap. */
void task_words_add(struct task_words *words, char *word);
void task_words_fini(struct task_words *words);

/* Appends the command, its options as --NAME=VALUE, "--" and its arguments, so that no value is read
 * as an option. `body` has passed task_members_check(). The command must run in the directory of
 * `upload`, which is NULL if there is none. Returns 0, or a negative errno and a message. */
int task_words_of(struct task_words *words, const struct task_kind *kind, json_t *body,
	const struct upload *upload, char ret_error[TASK_ERROR_BYTES]);

#endif
