#include "node/manage/task/task_words.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void task_words_add(struct task_words *words, char *word)
{
	words->word = mem_realloc(words->word, words->count + 2, sizeof *words->word);
	words->word[words->count++] = word;
	words->word[words->count] = NULL;
}

void task_words_fini(struct task_words *words)
{
	for (size_t i = 0; i < words->count; i++)
		free(words->word[i]);
	free(words->word);
}

static char *file_url(const struct upload *upload)
{
	char *path = mem_printf("%s/%s", upload->directory, upload->file);
	struct strbuf url = {0};

	strbuf_add(&url, "file://");
	url_add_encoded(&url, path, "/");
	free(path);
	return strbuf_take(&url);
}

static void add_member(struct task_words *words, const struct task_member *member, json_t *value,
	const struct upload *upload)
{
	char prefix[32] = "";
	const char *key;
	json_t *item;

	if (member->option != NULL)
		snprintf(prefix, sizeof prefix, "--%s=", member->option);
	switch (member->type) {
	case TASK_TEXT:
	case TASK_URL:
	case TASK_SOURCE:
	case TASK_NAME:
		task_words_add(words, mem_printf("%s%s", prefix, json_string_value(value)));
		break;
	case TASK_SETTING:
		task_words_add(words, mem_printf("%s=%s", member->name, json_string_value(value)));
		break;
	case TASK_NUMBER:
		task_words_add(words,
			mem_printf("%s%" JSON_INTEGER_FORMAT, prefix, json_integer_value(value)));
		break;
	case TASK_FLAG:
		if (json_is_true(value))
			task_words_add(words, mem_strndup(prefix, strcspn(prefix, "=")));
		break;
	case TASK_LIST:
	case TASK_SOURCES:
		for (size_t i = 0; i < json_array_size(value); i++)
			task_words_add(words, mem_printf("%s%s", prefix,
						      json_string_value(json_array_get(value, i))));
		break;
	case TASK_MAP:
		json_object_foreach(value, key, item)
		{
			task_words_add(
				words, mem_printf("%s%s=%s", prefix, key, json_string_value(item)));
		}
		break;
	case TASK_IMAGE:
	case TASK_FILE:
	case TASK_TABLE:
		assert(upload != NULL);
		task_words_add(words,
			member->type == TASK_IMAGE ? file_url(upload) : mem_strdup(upload->file));
		break;
	}
}

static void add_members(struct task_words *words, const struct task_kind *kind, json_t *body,
	const struct upload *upload, bool options)
{
	for (const struct task_member *member = kind->members; member->name != NULL; member++) {
		json_t *value = json_object_get(body, member->name);
		if (value != NULL && (member->option != NULL) == options)
			add_member(words, member, value, upload);
	}
}

/* Under any other name, pxectl would read a table as a site file, which can include the node's files. */
static int check_upload(
	const struct task_kind *kind, const struct upload *upload, char ret_error[TASK_ERROR_BYTES])
{
	const char *dot = strrchr(upload->file, '.');
	bool is_table =
		dot != NULL && (strcasecmp(dot, ".csv") == 0 || strcasecmp(dot, ".tsv") == 0);

	if (upload->received != upload->bytes)
		return error_set(-ERANGE, ret_error, TASK_ERROR_BYTES,
			"the upload is incomplete: %" PRIu64 " of %" PRIu64 " bytes were received",
			upload->received, upload->bytes);
	for (const struct task_member *member = kind->members; member->name != NULL; member++)
		if (member->type == TASK_TABLE && !is_table)
			return error_set(-EINVAL, ret_error, TASK_ERROR_BYTES,
				"%s: save the table as a .csv or .tsv file", upload->file);
	return 0;
}

int task_words_of(struct task_words *words, const struct task_kind *kind, json_t *body,
	const struct upload *upload, char ret_error[TASK_ERROR_BYTES])
{
	int err = upload != NULL ? check_upload(kind, upload, ret_error) : 0;

	if (upload == NULL && json_object_get(body, "upload") != NULL)
		return error_set(-ENOENT, ret_error, TASK_ERROR_BYTES, UPLOAD_UNKNOWN);
	if (err != 0)
		return err;
	for (const char *at = kind->command; *at != '\0'; at += strspn(at, " ")) {
		size_t bytes = strcspn(at, " ");
		task_words_add(words, mem_strndup(at, bytes));
		at += bytes;
	}
	add_members(words, kind, body, upload, true);
	if (task_kind_starts_rollout(body))
		task_words_add(words, mem_strdup("--detach"));
	task_words_add(words, mem_strdup("--"));
	add_members(words, kind, body, upload, false);
	return 0;
}
