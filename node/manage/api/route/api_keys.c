#include "node/manage/api/route/api_keys.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/cred/token.h"
#include "store/migrate/old_key.h"

#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct api_keys {
	pthread_mutex_t lock; /* of all */
	struct known_key *list;
	size_t count;
	bool is_set;
	int64_t ahead_ms; /* of real time before clock_now_ms() */
};

struct api_keys *api_keys_new(void)
{
	struct api_keys *keys = mem_calloc(1, sizeof *keys);

	if (pthread_mutex_init(&keys->lock, NULL) != 0)
		abort();
	return keys;
}

void api_keys_free(struct api_keys *keys)
{
	if (keys == NULL)
		return;
	pthread_mutex_destroy(&keys->lock);
	free(keys->list);
	free(keys);
}

static bool add_key(void *ctx, const void *object)
{
	struct api_keys *keys = ctx;
	const Pxe__Operator *operator_key = object;
	struct known_key *known;

	if (operator_key->public_key.len != 32)
		return true;
	known = ARRAY_APPEND(keys->list, keys->count);
	memcpy(known->key, operator_key->public_key.data, 32);
	snprintf(known->name, sizeof known->name, "%s", operator_key->name);
	known->role = operator_key->role;
	known->expires_ms = operator_key->expires_ms;
	known->is_suspended = old_key_read(operator_key).suspended;
	return true;
}

void api_keys_set(struct api_keys *keys, const struct model *model, uint64_t real_ms)
{
	pthread_mutex_lock(&keys->lock);
	keys->ahead_ms = (int64_t)real_ms - (int64_t)clock_now_ms();
	keys->count = 0;
	keys->is_set = true;
	model_each(model, PXE__OBJECT_KIND__OBJECT_OPERATOR, add_key, keys);
	pthread_mutex_unlock(&keys->lock);
}

bool api_keys_are_set(struct api_keys *keys)
{
	pthread_mutex_lock(&keys->lock);
	const bool is_set = keys->is_set;

	pthread_mutex_unlock(&keys->lock);
	return is_set;
}

enum api_key_state api_keys_find(
	struct api_keys *keys, const uint8_t key[32], struct known_key *ret_key)
{
	enum api_key_state state = API_KEY_UNKNOWN;

	pthread_mutex_lock(&keys->lock);
	for (size_t i = 0; i < keys->count; i++) {
		const struct known_key *known = &keys->list[i];
		int64_t now_ms = (int64_t)clock_now_ms() + keys->ahead_ms;
		if (sodium_memcmp(known->key, key, 32) == 0) {
			*ret_key = *known;
			state = known->is_suspended ? API_KEY_SUSPENDED
				: known->expires_ms != 0 && (int64_t)known->expires_ms <= now_ms
					? API_KEY_EXPIRED
					: API_KEY_GOOD;
		}
	}
	pthread_mutex_unlock(&keys->lock);
	return state;
}

enum api_key_state api_keys_look(struct api_keys *keys, const uint8_t key[32])
{
	struct known_key found;

	return api_keys_find(keys, key, &found);
}

const char *api_keys_read_pair(const char *authorization, struct keyfile *ret_pair)
{
	struct token token;
	enum token_problem problem;
	bool has_key;

	if (authorization == NULL)
		return "this request requires a token: send the header Authorization: Bearer TOKEN";
	if (strncasecmp(authorization, "Bearer ", 7) != 0)
		return "the header must have the form Authorization: Bearer TOKEN";
	problem = token_parse(authorization + 7 + strspn(authorization + 7, " "), 0, &token);
	if (problem == TOKEN_MISTYPED || problem == TOKEN_TRUNCATED)
		return "the token is mistyped or truncated: copy all of it again";
	if (problem != TOKEN_OK || token.kind != TOKEN_OF_KEY)
		return "this is not an access token; an admin can create one: pxectl key add";
	has_key = token_key(&token, ret_pair);
	sodium_memzero(&token, sizeof token);
	return has_key ? NULL
		       : "this token contains no key, because it was created with --public-key; an admin can create one that does: pxectl key add";
}

const char *api_keys_read(const char *authorization, uint8_t ret_key[32])
{
	struct keyfile pair = {.has_secret = false};
	const char *refusal = api_keys_read_pair(authorization, &pair);

	memcpy(ret_key, pair.public_key, 32);
	keyfile_wipe(&pair);
	return refusal;
}
