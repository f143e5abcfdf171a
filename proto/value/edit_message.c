#include "proto/value/edit_message.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/rule/field/rule.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- memory */

static void free_text(char *text)
{
	if (text != protobuf_c_empty_string)
		free(text);
}

void edit_set_ip(ProtobufCBinaryData *field, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];

	edit_set_bytes(field, bytes, ip == 0 ? 0 : ip_write(ip, bytes));
}

void edit_clear_bytes(ProtobufCBinaryData **list, size_t *count)
{
	for (size_t i = 0; i < *count; i++)
		free((*list)[i].data);
	free(*list);
	*list = NULL;
	*count = 0;
}

void edit_append_bytes(ProtobufCBinaryData **list, size_t *count, const void *data, size_t bytes)
{
	edit_set_bytes(ARRAY_APPEND(*list, *count), data, bytes);
}

void edit_append_ip(ProtobufCBinaryData **list, size_t *count, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];

	edit_append_bytes(list, count, bytes, ip_write(ip, bytes));
}

void edit_reserve_ip(Pxe__Host *host, ipaddr ip)
{
	if (host->ip.len == 0) {
		edit_set_ip(&host->ip, ip);
		return;
	}
	edit_append_ip(&host->more_ip, &host->n_more_ip, ip);
	for (size_t i = host->n_more_ip; i-- > 0 && !ip_is6(ip);) {
		ProtobufCBinaryData *before = i == 0 ? &host->ip : &host->more_ip[i - 1];
		ProtobufCBinaryData added = host->more_ip[i];
		if (before->len != IP_BYTES_MAX)
			break;
		host->more_ip[i] = *before;
		*before = added;
	}
}

void edit_clear_texts(char ***list, size_t *count)
{
	for (size_t i = 0; i < *count; i++)
		free_text((*list)[i]);
	free(*list);
	*list = NULL;
	*count = 0;
}

void edit_append_text(char ***list, size_t *count, const char *text, size_t bytes)
{
	ARRAY_PUSH(*list, *count, mem_strndup(text, bytes));
}

void edit_append_message(void *list, size_t *count, void *message)
{
	void **messages;

	/* Every list of messages is an array of pointers, whatever they point to. */
	memcpy(&messages, list, sizeof messages);
	ARRAY_PUSH(messages, *count, message);
	memcpy(list, &messages, sizeof messages);
}

/* ---- values */

bool edit_is_none(const char *text)
{
	return text[0] == '\0' || strcmp(text, "none") == 0;
}

int edit_next_ip(const char **text, ipaddr *ret_ip)
{
	size_t length = strcspn(*text, ",");
	char one[INET6_ADDRSTRLEN];
	ipaddr ip;

	if (edit_is_none(*text))
		return 0;
	snprintf(one, sizeof one, "%.*s", length < sizeof one ? (int)length : 0, *text);
	if (text_ip_parse(one, &ip) != 0 || ip == 0 || ip == IP6_ANY)
		return -EINVAL;
	*ret_ip = ip;
	*text += length + ((*text)[length] == ',');
	return 1;
}

/* Ethernet, EUI-64, and the UUID that some firmware sends as its address (FIELD 22). Others are
 * typing mistakes. */
int edit_mac(const char *text, uint8_t ret_mac[16], size_t *ret_bytes)
{
	uint8_t mac[16];
	size_t bytes;

	if (text_mac_parse(text, mac) == 0)
		bytes = 6;
	else if (text_hwaddr_parse(text, mac, &bytes) != 0 ||
		 (bytes != 6 && bytes != 8 && bytes != 16))
		return -EINVAL;
	memcpy(ret_mac, mac, bytes);
	*ret_bytes = bytes;
	return 0;
}

int edit_range(const char *text, ipaddr *ret_first, ipaddr *ret_last)
{
	const char *dash = strchr(text, '-');
	char first_text[INET6_ADDRSTRLEN] = "";
	ipaddr first, last;
	size_t length = dash != NULL ? (size_t)(dash - text) : strlen(text);
	const char *last_text = dash != NULL ? dash + 1 + strspn(dash + 1, " ") : text;

	while (dash != NULL && length > 0 && text[length - 1] == ' ')
		length--;
	if (length < sizeof first_text)
		snprintf(first_text, sizeof first_text, "%.*s", (int)length, text);
	if (text_ip_parse(first_text, &first) != 0 || text_ip_parse(last_text, &last) != 0 ||
		first == IP6_ANY)
		return -EINVAL;
	if (!ip_same_family(first, last))
		return -EAFNOSUPPORT;
	if (last < first)
		return -ERANGE;
	*ret_first = first;
	*ret_last = last;
	return 0;
}

const char *edit_auto_subnet(const char *text)
{
	static const char prefix[] = "auto:";

	if (text == NULL)
		return NULL;
	if (strncasecmp(text, prefix, strlen(prefix)) == 0 && rule_is_name(text + strlen(prefix)))
		return text + strlen(prefix);
	return word_is(text, "auto") ? "" : NULL;
}
