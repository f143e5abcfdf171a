#include "node/outbound/power/power_login.h"

#include <string.h>

/* Texts with a NUL behind each, in this order. */
#define TEXTS 4

struct text {
	char *at;
	size_t size;
};

static void list(struct power_login *login, struct text ret_texts[TEXTS])
{
	ret_texts[0] = (struct text){login->bmc, sizeof login->bmc};
	ret_texts[1] = (struct text){login->pin, sizeof login->pin};
	ret_texts[2] = (struct text){login->user, sizeof login->user};
	ret_texts[3] = (struct text){login->password, sizeof login->password};
}

size_t power_login_encode(const struct power_login *login, uint8_t ret_data[POWER_LOGIN_BYTES])
{
	struct text texts[TEXTS];
	size_t used = 0;

	list((struct power_login *)(uintptr_t)login, texts); /* only read */
	for (size_t i = 0; i < TEXTS; i++) {
		size_t bytes = strlen(texts[i].at) + 1;
		memcpy(ret_data + used, texts[i].at, bytes);
		used += bytes;
	}
	return used;
}

bool power_login_decode(const uint8_t *data, size_t bytes, struct power_login *ret_login)
{
	struct text texts[TEXTS];

	memset(ret_login, 0, sizeof *ret_login);
	list(ret_login, texts);
	for (size_t i = 0; i < TEXTS; i++) {
		const uint8_t *end = bytes > 0 ? memchr(data, 0, bytes) : NULL;
		size_t size = end == NULL ? 0 : (size_t)(end - data) + 1;
		if (end == NULL || size > texts[i].size)
			return false;
		memcpy(texts[i].at, data, size);
		data += size;
		bytes -= size;
	}
	return bytes == 0;
}
