#include "node/manage/admin/server/admin_unread.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct admin_unread {
	struct admin_unread *next;
	char key[64];
	atomic_size_t bytes;
	atomic_size_t users; /* the list, and each message; who leaves last frees it */
};

struct message {
	struct admin_unread *of;
	size_t bytes;
	char data[];
};

static void leave(struct admin_unread *unread)
{
	if (atomic_fetch_sub(&unread->users, 1) == 1)
		free(unread);
}

/* On ZeroMQ's thread. */
static void on_sent(void *data, void *hint)
{
	struct message *message = hint;

	(void)data;
	atomic_fetch_sub(&message->of->bytes, message->bytes);
	leave(message->of);
	free(message);
}

static struct admin_unread *find(const struct admin_unread *all, const char *key)
{
	while (all != NULL && strcmp(all->key, key) != 0)
		all = all->next;
	return (struct admin_unread *)(uintptr_t)all;
}

static struct admin_unread *find_or_add(struct admin_unread **all, const char *key)
{
	struct admin_unread *unread = find(*all, key);

	if (unread != NULL)
		return unread;
	unread = calloc(1, sizeof *unread);
	if (unread == NULL)
		return NULL;
	snprintf(unread->key, sizeof unread->key, "%s", key);
	atomic_init(&unread->bytes, 0);
	atomic_init(&unread->users, 1);
	unread->next = *all;
	*all = unread;
	return unread;
}

size_t admin_unread_bytes(const struct admin_unread *all, const char *key)
{
	struct admin_unread *unread = find(all, key);

	return unread == NULL ? 0 : atomic_load(&unread->bytes);
}

int admin_unread_message(struct admin_unread **all, const char *key, const void *data, size_t bytes,
	zmq_msg_t *ret_message)
{
	struct admin_unread *unread = find_or_add(all, key);
	struct message *message =
		unread == NULL ? NULL : malloc(offsetof(struct message, data) + bytes + 1);

	if (message == NULL)
		return -ENOMEM;
	message->of = unread;
	message->bytes = bytes;
	memcpy(message->data, data, bytes);
	if (zmq_msg_init_data(ret_message, message->data, bytes, on_sent, message) != 0) {
		free(message);
		return -ENOMEM;
	}
	atomic_fetch_add(&unread->bytes, bytes);
	atomic_fetch_add(&unread->users, 1);
	return 0;
}

static void forget(struct admin_unread **all, bool is_end)
{
	while (*all != NULL) {
		struct admin_unread *unread = *all;
		if (!is_end && atomic_load(&unread->users) > 1) {
			all = &unread->next;
			continue;
		}
		*all = unread->next;
		leave(unread);
	}
}

void admin_unread_sweep(struct admin_unread **all)
{
	forget(all, false);
}

void admin_unread_close(struct admin_unread **all)
{
	forget(all, true);
}
