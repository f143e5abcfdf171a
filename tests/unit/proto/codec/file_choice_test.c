/* FIELD 56: a name means the file with that path, or else the only one that differs in letter case. */
#include "proto/codec/file_choice.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NAME_BYTES 5
#define FILES_MAX  60

struct image {
	char paths[FILES_MAX][16];
	Pxe__ImageFile file[FILES_MAX], *files[FILES_MAX];
	Pxe__ImageVersion version;
};

static int compare_paths(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void image_finish(struct image *image, size_t count)
{
	qsort(image->paths, count, sizeof image->paths[0], compare_paths);
	image->version = (Pxe__ImageVersion){.files = image->files};
	for (size_t i = 0; i < count; i++) {
		image->file[i].path = image->paths[i];
		if (i == 0 || strcmp(image->paths[i], image->paths[i - 1]) != 0)
			image->files[image->version.n_files++] = &image->file[i];
	}
}

static void test_case_is_forgiven_where_it_is_clear(void **state)
{
	struct image image = {.paths = {"Boot/BCD", "a/Readme", "a/README"}};

	(void)state;
	image_finish(&image, 3);
	assert_string_equal(file_choice_find(&image.version, "boot/bcd")->path, "Boot/BCD");
	assert_string_equal(file_choice_find(&image.version, "a/README")->path, "a/README");
	assert_null(file_choice_find(&image.version, "a/readme"));
	assert_null(file_choice_find(&image.version, "a/read"));
}

/* The alphabet has characters below, between and above the two cases. */
static void random_name(unsigned *seed, char ret_name[NAME_BYTES])
{
	static const char alphabet[] = "aAbB/_~\xff";
	const size_t bytes = 1 + (size_t)rand_r(seed) % (NAME_BYTES - 1);

	for (size_t i = 0; i < bytes; i++)
		ret_name[i] = alphabet[(size_t)rand_r(seed) % (sizeof alphabet - 1)];
	ret_name[bytes] = '\0';
}

static void test_the_search_agrees_with_trying_every_file(void **state)
{
	unsigned seed = 1, folded = 0;
	struct image image;
	char name[NAME_BYTES];

	(void)state;
	for (size_t round = 0; round < 20000; round++) {
		const Pxe__ImageFile *accepted = NULL;
		struct file_choice choice = {.name = name};

		for (size_t i = 0; i < round % FILES_MAX; i++)
			random_name(&seed, image.paths[i]);
		image_finish(&image, round % FILES_MAX);
		random_name(&seed, name);
		for (size_t i = 0; i < image.version.n_files; i++)
			if (file_choice_offer(&choice, image.files[i]->path))
				accepted = image.files[i];
		folded += choice.matches == 1 && !choice.is_exact;
		assert_ptr_equal(file_choice_find(&image.version, name),
			choice.matches == 1 ? accepted : NULL);
	}
	assert_true(folded > 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_case_is_forgiven_where_it_is_clear),
		cmocka_unit_test(test_the_search_agrees_with_trying_every_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
