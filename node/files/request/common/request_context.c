#include "node/files/request/common/request_context_impl.h"

#include "node/files/admission/admission.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct request_context *request_context_new(const struct request_context_config *config)
{
	assert(config != NULL && config->content != NULL);
	struct request_context *context = mem_calloc(1, sizeof *context);

	context->config = *config;
	context->self = content_source_self(config->content);
	context->admission = admission_new();
	pthread_mutex_init(&context->ticket_lock, NULL);
	pthread_mutex_init(&context->lists.lock, NULL);
	return context;
}

void request_lists_clear(struct request_lists *lists)
{
	for (size_t i = 0; i < lists->count; i++) {
		free(lists->items[i].name);
		free(lists->items[i].text);
	}
	free(lists->items);
	lists->items = NULL;
	lists->count = 0;
}

void request_context_free(struct request_context *context)
{
	if (context == NULL)
		return;
	admission_free(context->admission);
	request_lists_clear(&context->lists);
	pthread_mutex_destroy(&context->lists.lock);
	pthread_mutex_destroy(&context->ticket_lock);
	explicit_bzero(context->ticket_key, sizeof context->ticket_key);
	free(context);
}

struct content_source *request_context_content(const struct request_context *context)
{
	return context->config.content;
}

struct admission *request_context_admission(const struct request_context *context)
{
	return context->admission;
}

void request_context_set_current(struct request_context *context, bool is_current)
{
	if (is_current)
		atomic_store(&context->current_until_ms,
			content_source_now_ms(context->config.content) + CONTENT_OUTDATED_MS);
	atomic_store(&context->is_replica, true);
}

void request_context_set_fenced(struct request_context *context, bool is_fenced)
{
	atomic_store(&context->is_fenced, is_fenced);
}

void request_context_set_ticket_key(struct request_context *context, const uint8_t *key)
{
	pthread_mutex_lock(&context->ticket_lock);
	context->has_ticket_key = key != NULL;
	if (key != NULL)
		memcpy(context->ticket_key, key, sizeof context->ticket_key);
	pthread_mutex_unlock(&context->ticket_lock);
}

bool request_context_get_ticket_key(struct request_context *context, uint8_t *ret_key)
{
	pthread_mutex_lock(&context->ticket_lock);
	const bool has_key = context->has_ticket_key;

	memcpy(ret_key, context->ticket_key, sizeof context->ticket_key);
	pthread_mutex_unlock(&context->ticket_lock);
	return has_key;
}
