/* Names, texts, paths, addresses, times, and names of images: what each may be. */
#include "tests/unit/proto/rule/support/record_text.h"
#include "tests/unit/proto/rule/support/rule_case.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct value_case {
	const char *value; /* as record_text_value() */
	const char *flaw;  /* NULL: none */
};

static void expect(bool (*judge)(struct rule *rule, const char *value),
	const struct value_case *cases, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		char *value = record_text_value(cases[i].value, 0);
		char meant[RULE_TEXT_BYTES + 8] = "";
		struct told told;

		if (cases[i].flaw != NULL)
			snprintf(meant, sizeof meant, "-: %s", cases[i].flaw);
		told_init(&told);
		assert_int_equal(judge(&told.rule, value), cases[i].flaw == NULL);
		assert_string_equal(told.text, meant);
		free(value);
	}
}
#define EXPECT(judge, cases) expect((judge), (cases), sizeof(cases) / sizeof((cases)[0]))

static bool judge_name(struct rule *rule, const char *value)
{
	bool is_name = rule_name(rule, "host name", value);

	assert_int_equal(rule_is_name(value), is_name);
	return is_name;
}

static void test_names(void **state)
{
	static const struct value_case cases[] = {
		{"n", NULL},
		{"9.Az_-", NULL},
		{"<63>", NULL},
		{"<64>", "host name has 64 bytes: use at most 63"},
		{"", "host name is missing"},
		{"a/b", "host name has the character '/': use letters, digits, '-', '_' and '.'"},
		{"a b", "host name has a space at position 2: use letters, digits, '-', '_' and '.'"},
		{"ab\x7f",
			"host name has a control character at position 3: use letters, digits, '-', '_' and '.'"},
		{"\xc3\xa4",
			"host name has a character that is not ASCII at position 1: use letters, digits, '-', '_' and '.'"},
		{"-a", "host name begins with '-': begin with a letter or a digit"},
		{".a", "host name begins with '.': begin with a letter or a digit"},
	};

	(void)state;
	EXPECT(judge_name, cases);
}

static bool judge_line(struct rule *rule, const char *value)
{
	return rule_text(rule, "prompt", value, 8, false);
}

static bool judge_lines(struct rule *rule, const char *value)
{
	return rule_text(rule, "script", value, 8, true);
}

static void test_texts(void **state)
{
	static const struct value_case line[] = {
		{"", NULL},
		{"<8>", NULL},
		{"<9>", "prompt has 9 bytes: use at most 8"},
		{"\xc3\xa4 \xe2\x82\xac", NULL},
		{"a\xc3",
			"prompt has a byte that is not UTF-8 at position 2: use UTF-8 text without control characters"},
		{"a\nb",
			"prompt has a line break at position 2: use UTF-8 text without control characters"},
		{"\x1b[0m",
			"prompt has a control character at position 1: use UTF-8 text without control characters"},
		{"\xc2\x9b",
			"prompt has a control character at position 1: use UTF-8 text without control characters"},
	};
	static const struct value_case lines[] = {
		{"a\r\n\tb", NULL},
		{"a\x1b",
			"script has a control character at position 2: use UTF-8 text without control characters"},
	};

	(void)state;
	EXPECT(judge_line, line);
	EXPECT(judge_lines, lines);
}

static bool judge_path(struct rule *rule, const char *value)
{
	return rule_path(rule, "kernel", value);
}

#define NOT_RELATIVE(path)                                                                         \
	"kernel '" path "' is not relative to the image: no leading, "                             \
	"double or trailing '/', no '.' or '..'"

static void test_paths(void **state)
{
	static const struct value_case cases[] = {
		{"vmlinuz", NULL},
		{"a b/.c/...", NULL},
		{"<255>", NULL},
		{"<256>", "kernel has 256 bytes: use at most 255"},
		{"", "kernel is missing"},
		{"a\\b", "kernel has a backslash: use '/'"},
		{"/a", NOT_RELATIVE("/a")},
		{"a/", NOT_RELATIVE("a/")},
		{"a//b", NOT_RELATIVE("a//b")},
		{"./a", NOT_RELATIVE("./a")},
		{"a/../b", NOT_RELATIVE("a/../b")},
		{"..", NOT_RELATIVE("..")},
	};

	(void)state;
	EXPECT(judge_path, cases);
}

static bool judge_ip(struct rule *rule, const char *value)
{
	Pxe__AddressRange range = PXE__ADDRESS_RANGE__INIT;
	char text[64];
	bool is_good;

	snprintf(text, sizeof text, "first_ip=%s", value);
	record_text_read(&range.base, text);
	is_good = rule_ip(rule, "router", range.first_ip);
	free(range.first_ip.data);
	return is_good;
}

#define NOBODYS(ip) "router " ip " is not a valid unicast address"

static void test_addresses(void **state)
{
	static const struct value_case cases[] = {
		{"0.255.255.255", NOBODYS("0.255.255.255")},
		{"1.0.0.0", NULL},
		{"126.255.255.255", NULL},
		{"127.0.0.1", NOBODYS("127.0.0.1")},
		{"128.0.0.0", NULL},
		{"223.255.255.255", NULL},
		{"224.0.0.0", NOBODYS("224.0.0.0")},
		{"255.255.255.255", NOBODYS("255.255.255.255")},
		{"", "router has 0 bytes: give an IPv4 address"},
		{"0a0000", "router has 3 bytes: give an IPv4 address"},
		{"0a00000001", "router has 5 bytes: give an IPv4 address"},
		{"2001:db8::1", NULL},
		{"fd00::1", NULL},
		{"::1", NOBODYS("::1")},
		{"::10.0.0.1", NOBODYS("::10.0.0.1")},
		{"ff02::1", NOBODYS("ff02::1")},
		{"fe80::1", "router fe80::1 is link-local: use a global or unique local address"},
		{"::", "router is :: or an IPv4-mapped address: give a unicast address"},
		{"00000000000000000000ffff0a000001",
			"router is :: or an IPv4-mapped address: give a unicast address"},
	};

	(void)state;
	EXPECT(judge_ip, cases);
}

static bool judge_seconds(struct rule *rule, const char *value)
{
	return rule_seconds(rule, "mclt", (uint32_t)strtoul(value, NULL, 10), 5, 60);
}

static void test_times(void **state)
{
	static const struct value_case cases[] = {
		{"0", NULL}, /* not said */
		{"4", "mclt is 4 s: use 5 to 60 s"},
		{"5", NULL},
		{"60", NULL},
		{"61", "mclt is 61 s: use 5 to 60 s"},
		{"4294967295", "mclt is 4294967295 s: use 5 to 60 s"},
	};

	(void)state;
	EXPECT(judge_seconds, cases);
}

static bool judge_image(struct rule *rule, const char *value)
{
	return rule_image_ref(rule, "image of the profile", value);
}

#define DIGITS(image) "image " image "@...: give 12 to 64 hexadecimal digits after '@', or prev"
#define HEX_64        "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void test_names_of_images(void **state)
{
	static const struct value_case cases[] = {
		{"debian12", NULL},
		{"debian12@prev", NULL},
		{"debian12@0123456789ab", NULL},
		{"debian12@" HEX_64, NULL},
		{"debian12@sha256:" HEX_64, NULL},
		{"debian12@0123456789a", DIGITS("debian12")},
		{"debian12@" HEX_64 "0", DIGITS("debian12")},
		{"debian12@0123456789AB", DIGITS("debian12")},
		{"debian12@previous", DIGITS("debian12")},
		{"debian12@", DIGITS("debian12")},
		{"@prev", "image of the profile is missing"},
		{"a/b@prev", "image of the profile has the character '/': use letters, digits, "
			     "'-', '_' and '.'"},
		{"<63>", NULL},
		{"<64>", "image of the profile has 64 bytes: use at most 63"},
	};

	(void)state;
	EXPECT(judge_image, cases);
}

static void test_what_is_built_in(void **state)
{
	(void)state;
	assert_true(rule_is_builtin_profile("local") && rule_is_builtin_profile("none"));
	assert_true(rule_is_builtin_profile("menu") && rule_is_builtin_profile("wait"));
	assert_false(rule_is_builtin_profile("") || rule_is_builtin_profile("locals"));
	assert_true(rule_is_builtin_group("known") && rule_is_builtin_group("unknown"));
	assert_false(rule_is_builtin_group("") || rule_is_builtin_group("Known"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_texts),
		cmocka_unit_test(test_paths),
		cmocka_unit_test(test_addresses),
		cmocka_unit_test(test_times),
		cmocka_unit_test(test_names_of_images),
		cmocka_unit_test(test_what_is_built_in),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
