#include "node/manage/select/identities.h"

#include "node/manage/select/row_values.h"
#include "proto/base/array.h"
#include "proto/filter/filter_value.h"

#include <string.h>

struct identity {
	const char *word;
	bool is_found, is_dhcp_name;
};

struct spelling {
	const char *text;
	size_t index; /* of its word */
};

void identities_fini(struct identities *identities)
{
	free(identities->words);
	hash_table_fini(&identities->spellings);
	arena_fini(&identities->arena);
}

static void add_spelling(struct identities *identities, const char *text, size_t bytes)
{
	struct spelling *spelling = arena_alloc(&identities->arena, sizeof *spelling);

	spelling->text = arena_copy(&identities->arena, text, bytes);
	spelling->index = identities->count - 1;
	hash_table_put(&identities->spellings, row_values_hash(spelling->text), spelling);
}

void identities_add(struct identities *identities, const struct model *model, const char *word)
{
	static const enum filter_key keys[] = {FILTER_MAC, FILTER_BMC}; /* they respell addresses */
	const size_t bytes = strlen(word);
	char mac[TEXT_HWADDR_BYTES];
	struct filter_value value;
	struct filter_error error;
	struct lease lease;

	ARRAY_PUSH(identities->words, identities->count, (struct identity){.word = word});
	for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
		if (filter_value_parse(keys[i], word, &identities->arena, &value, &error))
			add_spelling(identities, value.text, strlen(value.text));
	if (word[bytes - 1] == '.') /* an absolute DNS name */
		add_spelling(identities, word, bytes - 1);
	if (row_find_lease(model, word, &lease)) {
		text_hwaddr_format(lease.mac, lease.mac_len, mac);
		add_spelling(identities, mac, strlen(mac));
	}
}

struct search {
	struct identities *identities;
	const char *host_name; /* in which letter case matters */
	bool only_notes;       /* the texts are DHCP names that select nothing */
	bool is_found;
};

static void look_up(void *ctx, const char *text)
{
	struct search *search = ctx;
	struct identities *identities = search->identities;
	const uint32_t hash = row_values_hash(text);
	const struct spelling *spelling;
	size_t cursor = 0;

	while ((spelling = hash_table_next(&identities->spellings, hash, &cursor)) != NULL) {
		struct identity *identity = &identities->words[spelling->index];

		if ((text == search->host_name ? strcmp : strcasecmp)(spelling->text, text) != 0)
			continue;
		if (search->only_notes)
			identity->is_dhcp_name = true;
		else
			search->is_found = identity->is_found = true;
	}
}

bool identities_match(struct identities *identities, struct row *row)
{
	struct search search = {
		.identities = identities, .host_name = row->host != NULL ? row->host->name : NULL};

	row_values_each_identity(row, look_up, &search);
	search.only_notes = row->host != NULL && !identities->finds_dhcp_names;
	(void)row_values_each(row, FILTER_DHCP_NAME, look_up, &search);
	return search.is_found;
}

const char *identities_missing(const struct identities *identities, bool *ret_is_dhcp_name)
{
	for (size_t i = 0; i < identities->count; i++) {
		*ret_is_dhcp_name = identities->words[i].is_dhcp_name;
		if (!identities->words[i].is_found)
			return identities->words[i].word;
	}
	return NULL;
}
