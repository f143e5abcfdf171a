#include "proto/host/tcp_list.h"

#include "proto/base/net.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>

void tcp_list_init(struct tcp_list *list)
{
	*list = (struct tcp_list){.count = 0};
	pthread_mutex_init(&list->lock, NULL);
}

void tcp_list_fini(struct tcp_list *list)
{
	pthread_mutex_destroy(&list->lock);
	free(list->entry);
}

bool tcp_list_add(struct tcp_list *list, struct tcp_list_entry *entry)
{
	if (list->count == list->capacity) {
		size_t capacity = 2 * list->capacity + 64;
		void *more = reallocarray(list->entry, capacity, sizeof(struct tcp_list_entry *));
		if (more == NULL)
			return false;
		list->entry = more;
		list->capacity = capacity;
	}
	entry->at = list->count;
	list->entry[list->count++] = entry;
	atomic_fetch_add(&list->changes, 1);
	if (list->count == 1 && list->on_first != NULL)
		list->on_first(list->ctx);
	return true;
}

void tcp_list_remove(struct tcp_list *list, const struct tcp_list_entry *entry)
{
	assert(entry->at < list->count && list->entry[entry->at] == entry);
	struct tcp_list_entry *last = list->entry[--list->count];
	list->entry[entry->at] = last;
	last->at = entry->at;
	atomic_fetch_add(&list->changes, 1);
}

size_t tcp_list_count_of_client(const struct tcp_list *list, ipaddr client_ip)
{
	size_t count = 0;

	for (size_t i = 0; i < list->count; i++)
		count += list->entry[i]->ends.client_ip == client_ip;
	return count;
}

size_t tcp_list_count(struct tcp_list *list)
{
	pthread_mutex_lock(&list->lock);
	size_t count = list->count;
	pthread_mutex_unlock(&list->lock);
	return count;
}

size_t tcp_list_get(struct tcp_list *list, struct tcp_connection *ret_ends, size_t max)
{
	pthread_mutex_lock(&list->lock);
	size_t count = list->count < max ? list->count : max;
	for (size_t i = 0; i < count; i++)
		ret_ends[i] = list->entry[i]->ends;
	pthread_mutex_unlock(&list->lock);
	return count;
}

void tcp_list_set_numbers(
	struct tcp_list *list, struct tcp_list_entry *entry, struct tcp_numbers numbers)
{
	pthread_mutex_lock(&list->lock);
	if (entry->ends.numbers.window == 0 && numbers.window != 0)
		atomic_fetch_add(&list->changes, 1);
	entry->ends.numbers = numbers;
	pthread_mutex_unlock(&list->lock);
}

bool tcp_ends_get(int fd, struct tcp_connection *ret_ends)
{
	union net_address local, client;
	socklen_t local_bytes = sizeof local, client_bytes = sizeof client;

	if (getsockname(fd, &local.any, &local_bytes) != 0 ||
		getpeername(fd, &client.any, &client_bytes) != 0)
		return false;
	*ret_ends = (struct tcp_connection){.local_ip = net_address_ip(&local.any),
		.client_ip = net_address_ip(&client.any),
		.local_port = net_address_port(&local.any),
		.client_port = net_address_port(&client.any)};
	return true;
}
