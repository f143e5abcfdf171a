/* Warnings about what a profile boots, and about its answer files. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/array.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/diag/codes/variable.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/profile/agent.h"
#include "proto/rule/profile/answer_report.h"
#include "proto/rule/profile/initrd.h"
#include "proto/template/template.h"
#include "proto/yaml/yaml_syntax.h"

#include <stdlib.h>
#include <string.h>

/* ---- What cloud-init will make of a template for user-data or vendor-data.
 *
 * It follows cloud-init's user_data.py and its part handlers. The keys of a cloud-config and the parts
 * of a MIME message are not examined, and what depends on a variable counts as usable. */

enum user_data_verdict {
	USER_DATA_USABLE,
	USER_DATA_EMPTY,
	USER_DATA_NO_HEADER,
	USER_DATA_INDENTED_HEADER, /* of a script or a Jinja template */
	USER_DATA_JINJA_NO_HEADER, /* in what the Jinja template produces */
	USER_DATA_INVALID_YAML,
	USER_DATA_NOT_A_MAP,
	USER_DATA_NOT_A_LIST,
};

#define VALUE             "pxeclustervalue" /* stands for that of every variable */
#define SPACES            " \t\r\n\v\f"
#define JINJA_HEADER      "## template: jinja"
#define MIME_SEARCH_BYTES 4096

enum format {
	FORMAT_NONE,
	FORMAT_CONFIG,
	FORMAT_ARCHIVE,
	FORMAT_SCRIPT,
	FORMAT_JINJA,
	FORMAT_OTHER,
};

/* cloud-init skips white space, ignores case, and takes the longest header that the text begins with. */
static enum format format_of(const char *text)
{
	static const struct {
		const char *header;
		enum format format;
	} formats[] = {
		{"#cloud-config-archive", FORMAT_ARCHIVE},
		{"#cloud-config-jsonp", FORMAT_OTHER},
		{"#cloud-config", FORMAT_CONFIG},
		{"#cloud-boothook", FORMAT_OTHER},
		{"#part-handler", FORMAT_OTHER},
		{"#include", FORMAT_OTHER},
		{JINJA_HEADER, FORMAT_JINJA},
		{"#!", FORMAT_SCRIPT},
	};

	text += strspn(text, SPACES);
	const char *value = strstr(text, VALUE);
	for (size_t i = 0; i < ARRAY_COUNT(formats); i++)
		if (strncasecmp(text, formats[i].header, strlen(formats[i].header)) == 0)
			return formats[i].format;
	for (size_t i = 0; value != NULL && i < ARRAY_COUNT(formats); i++)
		if (strncasecmp(text, formats[i].header, (size_t)(value - text)) == 0)
			return FORMAT_OTHER; /* the variable may complete the header */
	return FORMAT_NONE;
}

static const char *next_line(const char *text)
{
	text += strcspn(text, "\n");
	return text + (*text != '\0');
}

/* A field of a mail header, or its continuation (RFC 5322 §2.2). */
static bool is_header_line(const char *line)
{
	return line[0] == ' ' || line[0] == '\t' || strncmp(line, "From ", 5) == 0 ||
	       line[strcspn(line, ":" SPACES)] == ':';
}

/* The text without its MIME header, if it has one. NULL if that header gives a type or an encoding. */
static const char *plain_body(const char *text)
{
	const char *version = strcasestr(text, "MIME-Version:"), *line = text;

	if (version == NULL || version - text >= MIME_SEARCH_BYTES)
		return text;
	for (; is_header_line(line); line = next_line(line)) {
		const char *value = line + strcspn(line, ":");

		value += strspn(value, ": \t");
		if ((strncasecmp(line, "Content-Type:", 13) == 0 &&
			    strncasecmp(value, "text/plain", 10) != 0) ||
			strncasecmp(value, "base64", 6) == 0)
			return NULL;
	}
	return line[0] == '\r' || line[0] == '\n' ? next_line(line) : line;
}

/* Such a variable may hold lines of YAML. */
static bool has_line_that_begins_with_value(const char *text)
{
	for (; *text != '\0'; text = next_line(text))
		if (strncmp(text + strspn(text, " "), VALUE, strlen(VALUE)) == 0)
			return true;
	return false;
}

static enum user_data_verdict check_yaml(
	const char *text, enum yaml_syntax_root wanted, unsigned *ret_line)
{
	if (has_line_that_begins_with_value(text))
		return USER_DATA_USABLE;
	enum yaml_syntax_root root = yaml_syntax_check(text, ret_line);
	if (root == YAML_SYNTAX_INVALID)
		return USER_DATA_INVALID_YAML;
	if (root == YAML_SYNTAX_EMPTY)
		return USER_DATA_EMPTY;
	if (root == wanted)
		return USER_DATA_USABLE;
	return wanted == YAML_SYNTAX_MAP ? USER_DATA_NOT_A_MAP : USER_DATA_NOT_A_LIST;
}

/* The header must be the whole first line. What follows needs a header of its own. */
static enum user_data_verdict check_jinja(const char *text)
{
	const char *end = text + strlen(JINJA_HEADER), *body = next_line(text);
	enum format format = format_of(body);

	if (text[0] != '#')
		return USER_DATA_INDENTED_HEADER;
	if (end + strspn(end, SPACES) < body)
		return USER_DATA_NO_HEADER;
	if (body[strspn(body, SPACES)] == '{') /* Jinja may produce any header */
		return USER_DATA_USABLE;
	return format == FORMAT_NONE || format == FORMAT_JINJA ? USER_DATA_JINJA_NO_HEADER
							       : USER_DATA_USABLE;
}

static enum user_data_verdict check_text(const char *text, unsigned *ret_line)
{
	text = plain_body(text);
	if (text == NULL)
		return USER_DATA_USABLE;
	switch (format_of(text)) {
	case FORMAT_CONFIG: return check_yaml(text, YAML_SYNTAX_MAP, ret_line);
	case FORMAT_ARCHIVE: return check_yaml(text, YAML_SYNTAX_LIST, ret_line);
	case FORMAT_SCRIPT: return text[0] == '#' ? USER_DATA_USABLE : USER_DATA_INDENTED_HEADER;
	case FORMAT_JINJA: return check_jinja(text);
	case FORMAT_OTHER: return USER_DATA_USABLE;
	case FORMAT_NONE: break;
	}
	return text[strspn(text, SPACES)] == '\0' ? USER_DATA_EMPTY : USER_DATA_NO_HEADER;
}

static const char *any_value(void *ctx, const char *name)
{
	(void)ctx;
	(void)name;
	return VALUE;
}

/* For USER_DATA_INVALID_YAML, *ret_line is the line of the error in the rendered template. */
static enum user_data_verdict user_data_check(const char *template, unsigned *ret_line)
{
	struct template_place place;
	char *text = NULL, error[200];
	size_t bytes;

	*ret_line = 0;
	if (template_render(template, &(struct template_values){NULL, any_value}, &text, &bytes,
		    &place, error, sizeof error) != 0)
		return USER_DATA_USABLE;
	enum user_data_verdict verdict = check_text(text, ret_line);
	free(text);
	return verdict;
}

/* ---- The warnings */

void warning_check_kernel(const struct warning_check *check, const Pxe__Profile *profile)
{
	if (warning_is_iso(profile->kernel))
		warning_add(check, WARNING_KERNEL_IS_ISO, "kernel", 0,
			CODE(kernel_is_iso, profile->image[0] != '\0' ? profile->image : "IMAGE",
				profile->kernel),
			"%.80s is an ISO, not a kernel", profile->kernel);
}

static void check_iso(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if (profile->iso[0] == '\0' || (before != NULL && strcmp(before->iso, profile->iso) == 0))
		return;
	if (profile->kernel[0] != '\0' || profile->script[0] != '\0')
		warning_add(check, WARNING_ISO_LIMITS, "iso", 0, CODE_ONLY(iso_limits),
			"the profile boots its %s; the ISO only defines {{iso_url}}",
			profile->kernel[0] != '\0' ? "kernel" : "script");
	else
		warning_add(check, WARNING_ISO_LIMITS, "iso", 0, CODE(iso_limits),
			"under iPXE the ISO disappears when its kernel starts, so this suits only ISOs "
			"that run from memory (firmware updaters, memory tests, network installers). UEFI "
			"HTTP Boot loads the whole ISO into memory, where Linux may find it");
}

static void check_report(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Template *bare = answer_report_find_bare(profile);

	for (size_t i = 0; i < profile->n_templates; i++)
		if (profile->templates[i] == bare)
			warning_add(check, WARNING_REPORT_MISSING, "templates", i,
				CODE(report_missing, profile->name), "%s reports without status=ok",
				bare->name);
}

static void check_grub_script(const struct warning_check *check, const Pxe__Profile *profile)
{
	const char *script = profile->grub_script;

	if (profile->ends != PXE__ENDS__ENDS_REPORT && strstr(script, "linux") != NULL &&
		strstr(script, "exit") != NULL && strstr(script, "status=failed") == NULL)
		warning_add(check, WARNING_REPORT_MISSING, "grub_script", 0,
			CODE(report_missing__grub),
			"if the GRUB script exits because its kernel did not start, a one-time boot counts "
			"as done");
}

static void check_script_shim(const struct warning_check *check, const Pxe__Profile *profile)
{
	if (profile->shim[0] != '\0' && profile->chain != PXE__CHAIN__CHAIN_SHIM &&
		strstr(profile->script, "kernel") != NULL &&
		strstr(profile->script, "shim ") == NULL)
		warning_add(check, WARNING_SHIM_UNUSED, "script", 0,
			CODE(shim_unused, profile->shim),
			"the script does not load the profile's shim, so Secure Boot may refuse its "
			"kernel");
}

/* ---- the seed and its secrets */

static void check_seed(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	for (size_t i = 0; before != NULL && profile->n_seed > 0 && i < profile->n_templates; i++) {
		const char *name = profile->templates[i]->name;

		if (rule_profile_seeds(before, name) && !rule_profile_seeds(profile, name))
			warning_add(check, WARNING_SEED_INCOMPLETE, "seed", 0,
				CODE(seed_incomplete),
				"the system no longer gets /%s, because the new seed replaces the whole "
				"list",
				name);
	}
}

/* A live system may use secrets without a report, so this is said only once. */
static void check_secrets_end(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if (profile->ends == PXE__ENDS__ENDS_ADDRESS && rule_profile_uses_secrets(profile) &&
		(before == NULL || before->ends != profile->ends ||
			!rule_profile_uses_secrets(before)))
		warning_add(check, WARNING_REPORT_MISSING, "seed", 0, CODE(report_missing__secrets),
			"the profile uses secrets, but any DHCP exchange with the host's MAC address ends "
			"its boot as a success");
}

/* ---- profiles that write a disk image */

static void check_user_data(
	const struct warning_check *check, const Pxe__Template *template, size_t index)
{
	static const char *const remedies[] = {
		[USER_DATA_NO_HEADER] = "its first line must be #cloud-config, or #! for a script",
		[USER_DATA_INDENTED_HEADER] = "remove the spaces and empty lines at its beginning",
		[USER_DATA_JINJA_NO_HEADER] =
			"its second line must be #cloud-config, or #! for a script",
		[USER_DATA_NOT_A_MAP] =
			"a #cloud-config must consist of lines such as \"key: value\"",
		[USER_DATA_NOT_A_LIST] = "a #cloud-config-archive must be a list"};
	unsigned line;
	enum user_data_verdict verdict = user_data_check(template->text, &line);

	if (verdict == USER_DATA_INVALID_YAML)
		warning_add(check, WARNING_CLOUD_INIT, "templates", index,
			CODE(cloud_init__yaml, line), "cloud-init will ignore this %s",
			template->name);
	else if (remedies[verdict] != NULL)
		warning_add(check, WARNING_CLOUD_INIT, "templates", index,
			CODE(cloud_init, remedies[verdict]), "cloud-init will ignore this %s",
			template->name);
}

static bool is_read_by_agent(const char *template)
{
	static const char *const names[] = {AGENT_JOB, AGENT_ONCE, AGENT_CLOUD_FILES};

	return ARRAY_HAS_TEXT(names, ARRAY_COUNT(names), template);
}

/* The operator's own user-data may provide another way to log in. */
static bool provides_login(const Pxe__Profile *profile)
{
	const char *key = msg_variable_value(profile->vars, profile->n_vars, "ssh_key");
	const Pxe__Template *data = initrd_template(profile, "user-data");

	return (key != NULL && key[0] != '\0') ||
	       (data != NULL && user_data_check(data->text, &(unsigned){0}) == USER_DATA_USABLE);
}

static void check_cloud_init(const struct warning_check *check, const Pxe__Profile *profile)
{
	const Pxe__Profile *before = (const void *)check->before;

	if ((before == NULL || before->disk_image[0] == '\0') && !provides_login(profile))
		warning_add(check, WARNING_SSH_KEY_MISSING, "vars", 0, CODE(ssh_key_unset),
			"the profile has no public key, and cloud images have no password");
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *template = profile->templates[i];

		if (!is_read_by_agent(template->name))
			warning_add(check, WARNING_CLOUD_INIT, "templates", i,
				CODE(template_unwritten),
				"template %s is not written to the disk: cloud-init gets only user-data, "
				"meta-data, vendor-data and network-config",
				template->name);
		else if (strcmp(template->name, AGENT_ONCE) != 0 && /* fetched from a node */
			 !rule_profile_seeds(profile, template->name))
			warning_add(check, WARNING_CLOUD_INIT, "templates", i,
				CODE(cloud_init__seed), "template %s is not written to the disk",
				template->name);
		if (strcmp(template->name, "user-data") == 0 ||
			strcmp(template->name, "vendor-data") == 0)
			check_user_data(check, template, i);
	}
}

void warning_check_profile(const struct warning_check *check, const Pxe__Profile *profile)
{
	warning_check_kernel(check, profile);
	warning_check_images(check, profile);
	warning_check_args(check, profile);
	check_iso(check, profile);
	check_grub_script(check, profile);
	check_script_shim(check, profile);
	if (check->is_set != NULL && warning_is_wanted(check, WARNING_VARIABLE_UNSET))
		warning_check_unset(check, profile);
	if (profile->disk_image[0] != '\0') {
		check_cloud_init(check, profile);
		return;
	}
	check_report(check, profile);
	check_seed(check, profile);
	check_secrets_end(check, profile);
}
