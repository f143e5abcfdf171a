/* Whether a profile erases: declarations, jobs and the guess [P10]. */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/msg_json_read.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/profile/profile_job.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ARGS(text)    "'kernel': 'k', 'image': 'os', 'args': '" text "'"
#define ANSWERS(text) "'kernel': 'k', 'templates': [{'name': 'a', 'text': '" text "'}]"
#define MENU(item)    "'menu': {'items': [{'profile': 'local'}, {'profile': '" item "'}]}"
#define NO            ", 'erases': 'ERASES_NO'"

/* `members` is JSON with single quotes; a backquote stands for a double quote in a string. */
static Pxe__Profile *profile_of(const char *members)
{
	ProtobufCMessage *message = edit_new(&pxe__profile__descriptor);
	char *text = mem_calloc(2 * strlen(members) + 3, 1), *at = text, error[300] = "not JSON";

	*at++ = '{';
	for (const char *c = members; *c != '\0'; c++) {
		if (*c == '`')
			*at++ = '\\';
		*at++ = *c == '`' || *c == '\'' ? '"' : *c;
	}
	*at = '}';
	json_t *json = json_loads(text, 0, NULL);

	if (json == NULL || msg_json_read(json, message, error, sizeof error) != 0)
		fail_msg("%s: %s", text, error);
	json_decref(json);
	free(text);
	return (void *)message;
}

static void expect(const char *members, const struct erases_context *context, Pxe__Erases erases)
{
	Pxe__Profile *profile = profile_of(members);
	const struct erases_answer answer = erases_of(profile, context);

	if (answer.erases != erases)
		fail_msg("%s: %d (%s), not %d", members, answer.erases, answer.reason, erases);
	pxe__profile__free_unpacked(profile, NULL);
}

static void unattended_installers_are_guessed(void **state)
{
	static const char *const installers[] = {
		ARGS("quiet inst.ks=http://a/ks"),
		ARGS("inst.ks"),
		ARGS("ks=nfs:a:/ks"),
		ARGS("auto=true url=http://a/provision"),
		ARGS("auto url=http://a/preseed/1"),
		ARGS("autoinstall ds=nocloud-net;s=http://a/"),
		ARGS("coreos.inst.install_dev=/dev/sda"),
		ARGS("AutoYaST=http://a/x.xml"),
		ARGS("inst.auto=http://a/x.json"),
		ARGS("inst.ks={{vars.unset}}"),
		ARGS("{{vars.more}}") ", 'vars': [{'name': 'more', 'value': 'auto=true'}]",
		"'script': '#!ipxe\\nset a inst.ks=http://a/ks\\nkernel k ${a}'",
		"'grub_script': 'linux /k `autoinstall`'",
		"'pxelinux_script': 'LABEL a\\n\\tAPPEND ks=http://a/ks'",
		"'kernel': 'k', 'initrd': ['i', 'my.cfg=preseed.cfg']",
		"'kernel': 'k', 'seed': ['Autounattend.xml']",
		ANSWERS("{`autoinstall`: {`version`: 1}}"),
		ANSWERS("part / --onpart=sda1"),
		ANSWERS("d-i preseed/include string disks.cfg"),
		ANSWERS("kernelopt=ks=http://a/ks"),
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(installers); i++) {
		Pxe__Profile *profile = profile_of(installers[i]);

		expect(installers[i], NULL, ERASES(YES));
		assert_false(erases_for_certain(profile));
		pxe__profile__free_unpacked(profile, NULL);
	}
}

static void diskless_and_interactive_systems_stay_unknown(void **state)
{
	static const char *const others[] = {
		ARGS("root=nfs:a:/autoinstall ip=dhcp disks=2 inst.ks.sendmac"),
		ARGS("boot=casper url=http://a/ubuntu.iso ds=nocloud-net;s=http://a/"),
		ARGS("url= inst.repo=http://a/ ignition.config.url=http://a/live.ign"),
		ARGS("{{#vars.ks}}inst.ks={{vars.ks}}{{/vars.ks}}"),
		"'script': '#!ipxe\\n  # kernel k inst.ks=x\\nchain http://a/b\\n# autoinstall'",
		ANSWERS("auto eth0"),
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(others); i++)
		expect(others[i], NULL, ERASES(UNKNOWN));
}

static void a_declaration_precedes_the_job_and_the_guess(void **state)
{
	(void)state;
	expect(ARGS("") ", 'erases': 'ERASES_YES'", NULL, ERASES(YES));
	expect(ARGS("inst.ks=x") NO, NULL, ERASES(NO));
	expect(ANSWERS("clearpart") NO, NULL, ERASES(NO));
	expect(ARGS("") ", 'ends': 'ENDS_REPORT'" NO, NULL, ERASES(NO));
	expect(ARGS("") ", 'ends': 'ENDS_REPORT'", NULL, ERASES(YES));
	expect(ARGS("") ", 'ends': 'ENDS_INVENTORY'", NULL, ERASES(NO));
	expect(ARGS("inst.ks=x") ", 'ends': 'ENDS_INVENTORY'", NULL, ERASES(YES));
	expect("'local': true", NULL, ERASES(NO));
}

static const char *kickstart_args(const void *ctx, size_t index)
{
	(void)ctx;
	return index == 0 ? "" : index == 1 ? "{{vars.how}}" : NULL;
}

static const char *kickstart_variable(
	const void *ctx, const Pxe__Profile *profile, const char *name)
{
	(void)ctx;
	(void)profile;
	return strcmp(name, "how") == 0 ? "inst.ks=x" : NULL;
}

static void the_arguments_of_a_machine_count_where_they_reach_an_installer(void **state)
{
	const struct erases_context machine = {
		.machine = {.variable = kickstart_variable, .more_args = kickstart_args}};

	(void)state;
	expect(ARGS(""), &machine, ERASES(YES));
	expect("'script': 'kernel k {{vars.how}}'", &machine, ERASES(YES));
	expect("'script': 'kernel k'", &machine, ERASES(UNKNOWN));
	expect(ARGS("") ", 'uki': true", &machine, ERASES(UNKNOWN));
	expect(ARGS("") ", 'ends': 'ENDS_INVENTORY'", &machine, ERASES(NO));
}

static const char *sign_in_image(const void *ctx, const char *image, const char *path)
{
	(void)ctx;
	return strcmp(image, "os") == 0 && strcmp(path, "seed/user-data") == 0 ? "autoinstall"
									       : NULL;
}

static void the_files_that_a_profile_names_in_an_image_are_read(void **state)
{
	const struct erases_context files = {.files = {.sign_in = sign_in_image}};

	(void)state;
	expect(ARGS("ds=nocloud;s={{image_url}}/seed/"), &files, ERASES(YES));
	expect(ARGS("c=http://10.0.0.1/os/seed/user-data quiet"), &files, ERASES(YES));
	expect(ARGS("") ", 'initrd': ['seed/user-data=x']", &files, ERASES(YES));
	expect(ARGS("ds=nocloud;s={{image_url}}/other/ a=http:// b=http://c"), &files,
		ERASES(UNKNOWN));
}

static const Pxe__Profile *find_item(void *item, const char *name)
{
	return strcmp(name, "item") == 0 ? item : NULL;
}

static void a_menu_has_the_worst_answer_of_its_items(void **state)
{
	static const struct {
		const char *menu, *item;
		Pxe__Erases erases;
	} cases[] = {
		{MENU("item"), ARGS("") NO, ERASES(NO)},
		{MENU("item"), ARGS(""), ERASES(UNKNOWN)},
		{MENU("item"), MENU("item"), ERASES(UNKNOWN)},
		{MENU(""), ARGS("") NO, ERASES(UNKNOWN)},
		{MENU("") NO, ARGS(""), ERASES(NO)},
		{MENU("item"), ARGS("inst.ks=x"), ERASES(YES)},
		{MENU("item") NO, ARGS("inst.ks=x"), ERASES(YES)},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		Pxe__Profile *item = profile_of(cases[i].item);

		expect(cases[i].menu, &(struct erases_context){.items = {item, find_item}},
			cases[i].erases);
		pxe__profile__free_unpacked(item, NULL);
	}
}

static void no_lapses_when_a_change_makes_an_installer(void **state)
{
	static const struct {
		const char *old, *next;
		Pxe__Erases erases;
	} cases[] = {
		{ARGS("") NO, ARGS("quiet"), ERASES(NO)},
		{ARGS("") NO, ARGS("inst.ks=x") NO, ERASES(UNKNOWN)},
		{ARGS("inst.ks=x") NO, ARGS("inst.ks=x quiet"), ERASES(NO)},
		{ARGS("inst.ks=x") NO, ANSWERS("{{permit_url}}"), ERASES(UNKNOWN)},
		{ARGS("") ", 'erases': 'ERASES_YES'", ARGS("quiet"), ERASES(YES)},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		Pxe__Profile *old = profile_of(cases[i].old), *next = profile_of(cases[i].next);

		assert_int_equal(erases_carried_over(old, next), cases[i].erases);
		pxe__profile__free_unpacked(old, NULL);
		pxe__profile__free_unpacked(next, NULL);
	}
}

static void each_job_is_found_by_its_name_and_by_its_profile(void **state)
{
	static char image[] = "disk";

	(void)state;
	for (enum profile_job_id id = 0; id < PROFILE_JOBS; id++) {
		const struct profile_job *job = profile_job_get(id);
		Pxe__Profile profile = PXE__PROFILE__INIT;

		profile.ends = job->ends;
		if (job->has_disk_image)
			profile.disk_image = image;
		assert_ptr_equal(profile_job_of(&profile), job);
		assert_ptr_equal(profile_job_named(job->name), job);
	}
	assert_null(profile_job_named("wipe"));
}

static char *repeated(const char *part, size_t count, const char *end)
{
	struct strbuf text = {0};

	for (size_t i = 0; i < count; i++)
		strbuf_add(&text, part);
	strbuf_add(&text, end);
	return strbuf_take(&text);
}

static const char *count_urls(const void *count, const char *image, const char *path)
{
	(void)image;
	(void)path;
	++*(size_t *)(uintptr_t)count;
	return NULL;
}

/* Each template would expand to a megabyte of one word, in which every "url=" begins a search. The
 * URLs that are looked up count the values that were filled in. */
static void variables_expand_a_profile_only_so_far(void **state)
{
	char name[] = "v", last[] = "w", sign[] = "autoinstall", end[] = " {{vars.w}}";
	Pxe__Profile *profile = profile_of("'kernel': 'k'"), large = *profile;
	Pxe__Variable vars[] = {PXE__VARIABLE__INIT, PXE__VARIABLE__INIT};
	Pxe__Template template = PXE__TEMPLATE__INIT, final = PXE__TEMPLATE__INIT, *templates[64];
	size_t urls = 0;
	const struct erases_context context = {.files = {&urls, count_urls, NULL}};

	(void)state;
	vars[0].name = name;
	vars[0].value = repeated("url=", 4000, "http://a/b/c,");
	vars[1].name = last;
	vars[1].value = sign;
	template.text = repeated("{{vars.v}}", 64, "");
	final.text = end;
	for (size_t i = 0; i < ARRAY_COUNT(templates); i++)
		templates[i] = i + 1 < ARRAY_COUNT(templates) ? &template : &final;
	large.vars = (Pxe__Variable *[]){&vars[0], &vars[1]};
	large.n_vars = 2;
	large.templates = templates;
	large.n_templates = ARRAY_COUNT(templates);
	assert_int_equal(erases_of(&large, &context).erases, ERASES(YES));
	assert_in_range(urls, 16, 17);
	free(template.text);
	free(vars[0].value);
	pxe__profile__free_unpacked(profile, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unattended_installers_are_guessed),
		cmocka_unit_test(diskless_and_interactive_systems_stay_unknown),
		cmocka_unit_test(a_declaration_precedes_the_job_and_the_guess),
		cmocka_unit_test(the_arguments_of_a_machine_count_where_they_reach_an_installer),
		cmocka_unit_test(the_files_that_a_profile_names_in_an_image_are_read),
		cmocka_unit_test(a_menu_has_the_worst_answer_of_its_items),
		cmocka_unit_test(variables_expand_a_profile_only_so_far),
		cmocka_unit_test(no_lapses_when_a_change_makes_an_installer),
		cmocka_unit_test(each_job_is_found_by_its_name_and_by_its_profile),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
