#include "node/outbound/webhook/hook_text.h"

#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"

#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void hook_text_secret_name(const char *name, char ret_name[HOOK_NAME_BYTES])
{
	snprintf(ret_name, HOOK_NAME_BYTES, HOOK_SECRET_KIND "%s", name);
}

/* URL, NUL, events, NUL, secret. */
static bool read_target(const uint8_t *data, size_t bytes, struct hook_target *ret_target)
{
	const uint8_t *events = memchr(data, 0, bytes), *secret;

	if (events == NULL || (size_t)(events - data) > HOOK_URL_MAX)
		return false;
	events++;
	secret = memchr(events, 0, bytes - (size_t)(events - data));
	if (secret == NULL || (size_t)(secret - events) >= sizeof ret_target->events)
		return false;
	secret++;
	if (bytes - (size_t)(secret - data) != HOOK_SECRET_BYTES)
		return false;
	memcpy(ret_target->url, data, (size_t)(events - data));
	memcpy(ret_target->events, events, (size_t)(secret - events));
	memcpy(ret_target->secret, secret, HOOK_SECRET_BYTES);
	return true;
}

int hook_text_open(struct vault *vault, const char *name, struct hook_target *ret_target)
{
	char secret_name[HOOK_NAME_BYTES];
	uint8_t data[VAULT_SECRET_MAX];
	size_t bytes;
	int rc;

	hook_text_secret_name(name, secret_name);
	rc = vault_open(vault, secret_name, data, &bytes);
	if (rc == 0 && !read_target(data, bytes, ret_target))
		rc = -EBADMSG;
	sodium_memzero(data, sizeof data);
	return rc;
}

int hook_text_seal(struct vault *vault, const char *name, const struct hook_target *target,
	Pxe__Command **ret_command)
{
	uint8_t data[sizeof *target];
	size_t url_bytes = strlen(target->url) + 1, events_bytes = strlen(target->events) + 1;
	char secret_name[HOOK_NAME_BYTES];
	int rc;

	hook_text_secret_name(name, secret_name);
	memcpy(data, target->url, url_bytes);
	memcpy(data + url_bytes, target->events, events_bytes);
	memcpy(data + url_bytes + events_bytes, target->secret, HOOK_SECRET_BYTES);
	rc = vault_seal(vault, secret_name, data, url_bytes + events_bytes + HOOK_SECRET_BYTES,
		ret_command);
	sodium_memzero(data, sizeof data);
	return rc;
}

/* The same on every node, and without a point, which parts what is signed. */
static void write_id(const Pxe__Event *event, char *ret_id, size_t bytes)
{
	snprintf(ret_id, bytes, "%.63s-%" PRIu64 "-%" PRIu64, event->node, event->at_ms,
		event->number);
	for (; *ret_id != '\0'; ret_id++)
		if (*ret_id == '.')
			*ret_id = '_';
}

static void sign(const char *text, const uint8_t secret[HOOK_SECRET_BYTES],
	char ret_text[sodium_base64_ENCODED_LEN(
		crypto_auth_hmacsha256_BYTES, sodium_base64_VARIANT_ORIGINAL)])
{
	uint8_t mac[crypto_auth_hmacsha256_BYTES];

	crypto_auth_hmacsha256(mac, (const uint8_t *)text, strlen(text), secret);
	sodium_bin2base64(ret_text,
		sodium_base64_ENCODED_LEN(sizeof mac, sodium_base64_VARIANT_ORIGINAL), mac,
		sizeof mac, sodium_base64_VARIANT_ORIGINAL);
}

void hook_text_post(const Pxe__Event *event, uint64_t real_ms,
	const uint8_t secret[HOOK_SECRET_BYTES], uint64_t now_s, struct hook_post *ret_post)
{
	char id[120], mac[64], *text;
	Pxe__Event shown = *event;

	shown.at_ms = real_ms; /* the id keeps cluster time, so that a retry has the same one */
	ret_post->body = mem_check(msg_json(&shown.base, false));
	write_id(event, id, sizeof id);
	text = mem_printf("%s.%" PRIu64 ".%s", id, now_s, ret_post->body);
	sign(text, secret, mac);
	free(text);
	snprintf(ret_post->header[0], HOOK_HEADER_BYTES, "Content-Type: application/json");
	snprintf(ret_post->header[1], HOOK_HEADER_BYTES, "webhook-id: %s", id);
	snprintf(ret_post->header[2], HOOK_HEADER_BYTES, "webhook-timestamp: %" PRIu64, now_s);
	snprintf(ret_post->header[3], HOOK_HEADER_BYTES, "webhook-signature: v1,%s", mac);
}
