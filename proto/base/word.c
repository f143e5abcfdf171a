#include "proto/base/word.h"

#include "proto/base/array.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

bool word_is(const char *text, const char *word)
{
	static const char ignored[] = " -_=";

	for (;; text++, word++) {
		text += strspn(text, ignored);
		word += strspn(word, ignored);
		if (tolower((unsigned char)*text) != tolower((unsigned char)*word))
			return false;
		if (*text == '\0')
			return true;
	}
}

static bool is_answer(const char *text, bool answer)
{
	static const char *const words[][2] = {{"no", "yes"}, {"false", "true"}, {"off", "on"},
		{"n", "y"}, {"0", "1"}, {"disable", "enable"}, {"disabled", "enabled"}};

	for (size_t i = 0; text != NULL && i < ARRAY_COUNT(words); i++)
		if (strcasecmp(text, words[i][answer]) == 0)
			return true;
	return false;
}

bool word_is_yes(const char *text)
{
	return is_answer(text, true);
}

bool word_is_no(const char *text)
{
	return is_answer(text, false);
}
