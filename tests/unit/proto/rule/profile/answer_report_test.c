/* An answer file counts as bare only if it certainly never reports a success. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/array.h"
#include "proto/rule/profile/answer_report.h"

static void expect(enum answer_report expected, const char *const *texts, size_t count)
{
	static char name[] = "install.sh";
	Pxe__Template script = PXE__TEMPLATE__INIT, *templates = &script;

	script.name = name;
	for (size_t i = 0; i < count; i++) {
		enum answer_report report = answer_report_of(texts[i], &templates, 1);
		if (report != expected)
			fail_msg("%d instead of %d: %s", report, expected, texts[i]);
	}
}

static void requests_without_a_success_status_are_bare(void **state)
{
	static const char *const texts[] = {
		"d-i preseed/late_command string wget -q -O /dev/null {{phone_home}}\n",
		"d-i preseed/late_command string U={{phone_home}}; wget -O- $U",
		"%post\r\ncurl -X POST \\\r\n  '{{ phone_home }}'\r\n%end\r\n",
		"curl -d \"text=$(hostname)\" {{phone_home}}",
		"curl {{base_url}}/phone-home/{{mac}}?marker=up",
		"url=\"{{phone_home}}\"\ncurl \"${url}\" || true",
		"late-commands: [[wget, '{{phone_home}}']]\nerror-commands:\n- wget {{phone_home}}?status=failed",
		"wget {{phone_home}}?status=installing\nwget {{phone_home}}?status=finished",
		"wget {{phone_home}}?status=$?",
		"phone_home:\n  url: {{phone_home}}\n  post: all\n",
		"[post-installation-webhook]\nurl = \"{{phone_home}}\"\n",
		"[Service]\nExecStart=/usr/bin/curl {{phone_home}}\n",
		"# add ?status=ok\nsystemctl status sshd; status=$(date); exit_status=ok\ncurl {{phone_home}}",
		"echo \"RAID status: $(cat /proc/mdstat)\" >>/root/log\ncurl {{phone_home}}",
		"- echo status=done >/target/etc/provisioned\n- wget -T 20 {{phone_home}}",
		"wget http://elsewhere/install.sh && sh install.sh && wget {{phone_home}}",
	};
	(void)state;

	expect(ANSWER_BARE, texts, ARRAY_COUNT(texts));
}

static void a_success_status_counts_wherever_it_is(void **state)
{
	static const char *const texts[] = {
		"wget {{phone_home}}\nwget '{{phone_home}}?text=x&status=OK'",
		"wget {{phone_home}}?text=x&amp;status=installed",
		"curl -d status=done {{phone_home}}",
		"echo 'curl -d status=done {{phone_home}}' >/tmp/finish",
		"curl -d \"{\\\"status\\\": \\\"success\\\"}\" {{phone_home}}",
		"say() { curl \"{{phone_home}}?status=$1\"; }",
		"curl {{phone_home}}?status={{vars.result}}",
		"body = json.dumps({'status': result})\nurlopen('{{phone_home}}', body)",
		"urlopen('{{phone_home}}?status=' + result)",
		"urlopen('{{phone_home}}', urlencode(dict(status=result)))",
		"wget {{phone_home}}\nd-i preseed/run string install.sh",
		"curl {{phone_home}}; curl -O $node/t/{{mac}}/install.sh",
		"wget {{phone_home}}; . install.sh; report ok",
	};
	(void)state;

	expect(ANSWER_RESULT, texts, ARRAY_COUNT(texts));
}

static void a_report_that_another_program_makes_is_unclear(void **state)
{
	static const char *const texts[] = {
		"curl {{phone_home}}\nsh /finish {{phone_home}}",
		"curl http://elsewhere/finish | sh -s {{phone_home}}",
		"echo {{phone_home}} > /etc/report-url",
		"U={{phone_home}}\ncurl $U\n/finish $U",
		"U={{phone_home}}",
		"curl -d @/tmp/result.json {{phone_home}}",
		"wget --post-data=\"$result\" {{phone_home}}",
		"echo status=ok | curl -s -T - {{phone_home}}",
		"wget {{phone_home}}?status=installing\nsh /finish {{base_url}} {{mac}}",
		"URL={{phone_home}}\nexport URL\nwget $URL\nsh /finish",
		"curl {{phone_home}}?$1",
		"curl {{phone_home}}$query",
		"curl http://elsewhere/?callback={{phone_home|url}}",
		"agent:\n  url: {{phone_home}}",
		"run install.sh",
	};
	(void)state;

	expect(ANSWER_UNCLEAR, texts, ARRAY_COUNT(texts));
}

static void comments_and_other_servers_are_no_reports(void **state)
{
	static const char *const texts[] = {"", "\\", " # wget {{phone_home}}?status=ok",
		"phone_home:\n  url: http://elsewhere/install.sh?status=ok\n"};
	(void)state;

	expect(ANSWER_SILENT, texts, ARRAY_COUNT(texts));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(requests_without_a_success_status_are_bare),
		cmocka_unit_test(a_success_status_counts_wherever_it_is),
		cmocka_unit_test(a_report_that_another_program_makes_is_unclear),
		cmocka_unit_test(comments_and_other_servers_are_no_reports),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
