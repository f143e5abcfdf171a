/* node/manage/api/route/api_keys.h: who may use the HTTP API, as its threads know it: a copy of the cluster's
 * keys, so that a stranger's request never reaches the loop.
 *
 * A token is what `pxectl key add` prints. The key follows from it, and the cluster knows only its
 * public half: a token that was revoked, or has expired, is so here, too.
 */
#ifndef NODE_MANAGE_API_API_KEYS_H
#define NODE_MANAGE_API_API_KEYS_H

#include "proto/cred/keyfile.h"
#include "store/model/model.h"

#include <stddef.h>
#include <stdint.h>

enum api_key_state { API_KEY_GOOD, API_KEY_UNKNOWN, API_KEY_EXPIRED, API_KEY_SUSPENDED };

/* One of them, as the cluster knows it. */
struct known_key {
	uint8_t key[32];
	char name[64];
	Pxe__KeyRole role;
	uint64_t expires_ms; /* real time; 0: never */
	bool is_suspended;
};

struct api_keys;

struct api_keys *api_keys_new(void);
void api_keys_free(struct api_keys *keys);
/* Loop thread, when they may have changed; real_ms: real time now. */
void api_keys_set(struct api_keys *keys, const struct model *model, uint64_t real_ms);
/* Any thread. Until api_keys_set() has succeeded once, every key is unknown. */
bool api_keys_are_set(struct api_keys *keys);
enum api_key_state api_keys_look(struct api_keys *keys, const uint8_t key[32]);
/* ... and whose it is; *ret_key is untouched when it is unknown. */
enum api_key_state api_keys_find(
	struct api_keys *keys, const uint8_t key[32], struct known_key *ret_key);

/* The key of "Bearer TOKEN", its public half. NULL, or what is wrong with the header (NULL: there is
 * none). Pure. */
const char *api_keys_read(const char *authorization, uint8_t ret_key[32]);
/* The same with the secret key, which the caller wipes. */
const char *api_keys_read_pair(const char *authorization, struct keyfile *ret_pair);

#endif
