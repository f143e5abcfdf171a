#include "node/manage/web/page.h"

#include "node/manage/web/page_bytes.h"
#include "proto/base/array.h"
#include "proto/base/sha256.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define HASH_TEXT_BYTES sodium_base64_ENCODED_LEN(32, sodium_base64_VARIANT_ORIGINAL)

const char *page_text(size_t *ret_bytes)
{
	*ret_bytes = sizeof page_bytes - 1; /* a NUL follows */
	return (const char *)page_bytes;
}

const struct page_script *page_script_find(const char *path)
{
	for (size_t i = 0; i < ARRAY_COUNT(page_scripts); i++)
		if (strcmp(page_scripts[i].path, path) == 0)
			return &page_scripts[i];
	return NULL;
}

/* Of what stands between the one <tag> and its end: browsers compare it with what they find there. */
static void hash_of(const char *tag, char ret_text[HASH_TEXT_BYTES])
{
	char begin_mark[16], end_mark[16];
	const char *begin, *end;
	uint8_t hash[32];

	snprintf(begin_mark, sizeof begin_mark, "<%s>", tag);
	snprintf(end_mark, sizeof end_mark, "</%s>", tag);
	begin = strstr((const char *)page_bytes, begin_mark);
	end = begin != NULL ? strstr(begin, end_mark) : NULL;
	assert(end != NULL);
	begin += strlen(begin_mark);
	sha256_of(begin, (size_t)(end - begin), hash);
	sodium_bin2base64(
		ret_text, HASH_TEXT_BYTES, hash, sizeof hash, sodium_base64_VARIANT_ORIGINAL);
}

void page_policy(const char *nodes, char ret_policy[PAGE_POLICY_BYTES])
{
	char style[HASH_TEXT_BYTES];

	assert(strlen(nodes) <= PAGE_POLICY_BYTES / 2);
	hash_of("style", style);
	snprintf(ret_policy, PAGE_POLICY_BYTES,
		"default-src 'none'; script-src 'self'; style-src 'sha256-%s'; "
		"img-src data:; connect-src 'self' %s; base-uri 'none'; form-action 'none'; "
		"frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
		style, nodes);
}
