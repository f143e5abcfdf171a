#include "proto/rule/machine/wildcard.h"

#include <assert.h>
#include <string.h>

/* Not tolower(): every node must get the same result in any locale. */
static uint8_t fold(char c)
{
	return (uint8_t)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Only the rows and words that the text needs are cleared, because this runs for DHCP requests. */
void wildcard_text_init(struct wildcard_text *ret_text, const char *text)
{
	uint8_t rows = 0;

	ret_text->length = strlen(text);
	assert(ret_text->length <= WILDCARD_TEXT_MAX);
	ret_text->words = ret_text->length / 64 + 1;
	ret_text->steps = 0;
	memset(ret_text->row, 0, sizeof ret_text->row);
	memset(ret_text->positions[0], 0, sizeof ret_text->positions[0]);
	for (size_t i = 0; i < ret_text->length; i++) {
		uint8_t *row = &ret_text->row[fold(text[i])];

		if (*row == 0) {
			*row = ++rows;
			memset(ret_text->positions[*row], 0, ret_text->words * sizeof(uint64_t));
		}
		ret_text->positions[*row][i / 64] |= UINT64_C(1) << i % 64;
	}
}

/* Adds every position after the lowest one. */
static void pass_star(uint64_t *set, size_t words)
{
	for (size_t i = 0; i < words; i++)
		set[i] = i > 0 && set[i - 1] != 0 ? UINT64_MAX : set[i] | (0 - set[i]);
}

/* `fits` is NULL for any byte. Returns false if no position is left. */
static bool pass_byte(uint64_t *set, size_t words, const uint64_t *fits)
{
	uint64_t carry = 0, any = 0;

	for (size_t i = 0; i < words; i++) {
		const uint64_t fitting = fits != NULL ? set[i] & fits[i] : set[i];

		set[i] = fitting << 1 | carry;
		carry = fitting >> 63;
		any |= set[i];
	}
	return any != 0;
}

/* Bit i of `set` means that the pattern so far can match i bytes. Bits beyond the text's length never
 * move back, so they need not be cleared. */
bool wildcard_fits(struct wildcard_text *text, const char *pattern)
{
	uint64_t set[WILDCARD_WORDS] = {1};

	for (; *pattern != '\0'; pattern++) {
		text->steps += text->words;
		if (*pattern == '*')
			pass_star(set, text->words);
		else if (!pass_byte(set, text->words,
				 *pattern == '?' ? NULL
						 : text->positions[text->row[fold(*pattern)]]))
			return false;
	}
	return (set[text->length / 64] >> text->length % 64 & 1) != 0;
}
