/* Finds the signs of an unattended installer in what a profile loads [P10].
 *
 * A false sign denies a locked machine its boot, while a missing one causes a warning. So the tables
 * have only what makes an installer run without questions, and nothing that diskless systems use too,
 * such as ds=nocloud or ignition.config.url. */
#include "proto/rule/profile/erases.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_variable.h"
#include "proto/rule/profile/initrd.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SPACES    " \t\r\n"
#define URL_ENDS  SPACES "\"'<>;,?#"
#define URLS_MAX  32 /* of one text that are looked up in images */
#define URL_BYTES 512

/* Templates can expand to a thousand times their size. Once the variables have added this much to a
 * profile's texts, only short values are filled in. */
#define EXPANSION_BYTES   (256u << 10)
#define SHORT_VALUE_BYTES 64

/* ---- texts */

/* Of preseed, kickstart, autoinstall, Proxmox, ESXi, AutoYaST and Windows Setup. These count anywhere
 * in a template. */
static const char *const first_signs[] = {"partman/confirm", "clearpart",
	"autoinstall:", "[disk-setup", "--overwritevmfs", "<partitioning", "<WillWipeDisk>"};

/* In any letter case. A sign that ends with a letter or a digit is a whole word; others are prefixes. */
static const char *const signs[] = {
	/* Anaconda and ESXi */
	"inst.ks", "ks=", "clearpart", "zerombr", "autopart", "--onpart", "--usepart", "--ondisk",
	"--overwritevmfs", "--firstdisk",
	/* Debian's installer and FAI */
	"auto=true", "auto-install/enable=true", "preseed/url", "preseed/include",
	"preseed/include_command", "partman/", "partman-auto/", "FAI_ACTION=install",
	/* Ubuntu */
	"autoinstall", "subiquity.autoinstallpath", "automatic-ubiquity",
	/* AutoYaST and Agama */
	"autoyast", "autoyast2", "<partitioning", "inst.auto", "agama.auto", "rd.kiwi.install.pxe",
	/* CoreOS, Flatcar and Ignition */
	"coreos.inst.", "coreos-installer", "flatcar-install", "\"wipeTable\": true",
	"\"wipeTable\":true", "wipe_table: true",
	/* Hypervisors and Talos */
	"proxmox-start-auto-installer", "[disk-setup",
	"answerfile=", "harvester.install.automatic=true",
	"talos.config=", "talos.experimental.wipe=",
	/* Windows Setup */
	"<WillWipeDisk>", "<DiskConfiguration",
	/* Clonezilla, nwipe and DBAN */
	"restoredisk", "restoreparts", "--autonuke"};

/* Installers read these from their initrd without any argument. */
static const char *const file_names[] = {"preseed.cfg", "autoinst.xml", "autounattend.xml"};

/* Not isalnum(): every node must get the same result in any locale. */
static bool is_alphanumeric(char c)
{
	return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

static bool is_of_word(char c)
{
	return is_alphanumeric(c) || c == '-' || c == '_' || c == '.' || c == '/';
}

static bool begins_with_sign(const char *at, const char *sign)
{
	const size_t bytes = strlen(sign);

	return strncasecmp(at, sign, bytes) == 0 &&
	       !(is_alphanumeric(sign[bytes - 1]) && is_of_word(at[bytes]));
}

/* Debian's installer takes url= for its answers, but Ubuntu takes it for an ISO. *searched is the end
 * of the last such argument. A further "url=" within it cannot have another result, and skipping it
 * keeps the search linear. */
static bool is_preseed_url(const char *at, const char **searched)
{
	if (at < *searched || strncmp(at, "url=", 4) != 0)
		return false;
	const size_t bytes = strcspn(at, SPACES);

	*searched = at + bytes;
	return memmem(at, bytes, "preseed", 7) != NULL || memcmp(at + bytes - 4, ".cfg", 4) == 0 ||
	       (bytes > 4 && memcmp(at + bytes - 5, ".seed", 5) == 0);
}

static const char *sign_at(const char *at, const char **searched)
{
	for (size_t i = 0; i < ARRAY_COUNT(signs); i++)
		if ((*at | 0x20) == (signs[i][0] | 0x20) && begins_with_sign(at, signs[i]))
			return signs[i];
	return is_preseed_url(at, searched) ? "url=" : NULL;
}

/* Returns the start of the next word, or NULL at the end. Comment lines have no words. */
static const char *next_word(const char *text, const char *word)
{
	for (const char *at = word == NULL ? text : word + 1; *at != '\0'; at++) {
		if (at == text || at[-1] == '\n') {
			at += strspn(at, " \t");
			at += *at == '#' ? strcspn(at, "\n") : 0;
		}
		if (*at == '\0')
			break;
		if (strchr(SPACES, *at) == NULL && (at == text || !is_of_word(at[-1])))
			return at;
	}
	return NULL;
}

const char *erases_sign_in(const char *text)
{
	const char *sign = NULL, *searched = text;

	for (const char *at = NULL; sign == NULL && (at = next_word(text, at)) != NULL;)
		sign = sign_at(at, &searched);
	return sign;
}

static const char *sign_of_name(const char *name)
{
	for (size_t i = 0; i < ARRAY_COUNT(file_names); i++)
		if (strcasecmp(name, file_names[i]) == 0)
			return file_names[i];
	return NULL;
}

bool erases_partitions_disk(const Pxe__Template *template)
{
	return text_contains_any(template->text, first_signs, ARRAY_COUNT(first_signs));
}

bool erases_is_answer_file(const Pxe__Profile *profile, const Pxe__Template *template)
{
	const size_t name_bytes = strlen(template->name);
	const char *searched = profile->args, *end = profile->args;

	for (const char *at = NULL; (at = next_word(profile->args, at)) != NULL;) {
		end = at < end ? end : at + strcspn(at, SPACES);
		const size_t bytes = (size_t)(end - at);

		if (bytes > name_bytes && at[bytes - name_bytes - 1] == '/' &&
			memcmp(at + bytes - name_bytes, template->name, name_bytes) == 0 &&
			sign_at(at, &searched) != NULL)
			return true;
	}
	return erases_partitions_disk(template) || erases_sign_in(template->text) != NULL;
}

/* ---- what a profile loads */

struct guess {
	const Pxe__Profile *profile;
	const struct erases_context *context;
	char image_url[URL_BYTES];
	size_t expanded_bytes;
};

static const char *limit_expansion(struct guess *guess, const char *value)
{
	if (guess->expanded_bytes >= EXPANSION_BYTES)
		return strnlen(value, SHORT_VALUE_BYTES + 1) <= SHORT_VALUE_BYTES ? value : "x";
	guess->expanded_bytes += strlen(value);
	return value;
}

/* An unset variable is empty. Other names get a stand-in, because their values have no signs. */
static const char *value_of(void *ctx, const char *name)
{
	struct guess *guess = ctx;
	const Pxe__Profile *profile = guess->profile;
	const char *variable = template_name_variable(name), *value = NULL;

	if (variable == NULL)
		return strcmp(name, "image_url") == 0  ? guess->image_url
		       : strcmp(name, "image") == 0    ? profile->image
		       : strcmp(name, "base_url") == 0 ? "http://node"
						       : "x";
	if (guess->context->machine.variable != NULL)
		value = guess->context->machine.variable(
			guess->context->machine.ctx, profile, variable);
	if (value == NULL)
		value = msg_variable_value(profile->vars, profile->n_vars, variable);
	return value != NULL ? limit_expansion(guess, value) : "";
}

static const char *sign_in_file(const struct guess *guess, const char *image, const char *path)
{
	const struct erases_context *context = guess->context;

	return context->files.sign_in != NULL
		       ? context->files.sign_in(context->files.ctx, image, path)
		       : NULL;
}

/* `url` is HOST/IMAGE/PATH, without its scheme. cloud-init appends "user-data" to a directory. */
static const char *sign_behind_url(const struct guess *guess, const char *url)
{
	const size_t bytes = strcspn(url, URL_ENDS);
	char copy[URL_BYTES + sizeof "user-data"], *rest = copy;

	if (bytes == 0 || bytes >= URL_BYTES)
		return NULL;
	snprintf(copy, sizeof copy, "%.*s%s", (int)bytes, url,
		url[bytes - 1] == '/' ? "user-data" : "");
	(void)strsep(&rest, "/");
	const char *image = strsep(&rest, "/");

	return rest != NULL ? sign_in_file(guess, image, rest) : NULL;
}

static const char *sign_behind_urls(const struct guess *guess, const char *text)
{
	const char *sign = NULL;

	for (size_t i = 0; sign == NULL && i < URLS_MAX && (text = strstr(text, "://")) != NULL;
		i++) {
		text += strlen("://");
		sign = sign_behind_url(guess, text);
	}
	return sign;
}

/* A text that cannot be rendered is searched as it is. */
static const char *sign_in_template(struct guess *guess, const char *text)
{
	struct template_place place;
	char *rendered = NULL, error[200];
	size_t bytes;

	if (text[0] == '\0')
		return NULL;
	if (strstr(text, "{{") != NULL &&
		template_render(text, &(struct template_values){guess, value_of}, &rendered, &bytes,
			&place, error, sizeof error) == 0)
		text = rendered;
	const char *sign = erases_sign_in(text);

	if (sign == NULL && guess->context->files.sign_in != NULL)
		sign = sign_behind_urls(guess, text);
	free(rendered);
	return sign;
}

static const char *sign_in_more_args(struct guess *guess)
{
	const struct erases_context *context = guess->context;
	const char *sign = NULL, *args;

	if (context->machine.more_args == NULL || guess->profile->kernel[0] == '\0' ||
		guess->profile->uki)
		return NULL;
	for (size_t i = 0; sign == NULL &&
			   (args = context->machine.more_args(context->machine.ctx, i)) != NULL;
		i++)
		sign = sign_in_template(guess, args);
	return sign;
}

static const char *sign_in_initrd(const struct guess *guess)
{
	const Pxe__Profile *profile = guess->profile;
	struct initrd_entry entry;
	const char *sign = NULL;

	for (size_t i = 0; sign == NULL && i < profile->n_seed; i++)
		sign = sign_of_name(profile->seed[i]);
	for (size_t i = 0; sign == NULL && i < profile->n_initrd; i++) {
		if (!initrd_split(profile->initrd[i], &entry))
			continue;
		sign = sign_of_name(entry.name);
		if (sign == NULL && initrd_template(profile, entry.path) == NULL)
			sign = sign_in_file(guess, profile->image, entry.path);
	}
	return sign;
}

const char *erases_guess(const Pxe__Profile *profile, const struct erases_context *context)
{
	const char *const texts[] = {
		profile->args, profile->script, profile->grub_script, profile->pxelinux_script};
	struct guess guess = {.profile = profile, .context = context};
	const char *sign = NULL;

	snprintf(guess.image_url, sizeof guess.image_url, "http://node/%s", profile->image);
	for (size_t i = 0; sign == NULL && i < ARRAY_COUNT(texts); i++)
		sign = sign_in_template(&guess, texts[i]);
	for (size_t i = 0; sign == NULL && i < profile->n_templates; i++)
		sign = sign_in_template(&guess, profile->templates[i]->text);
	if (sign == NULL)
		sign = sign_in_more_args(&guess);
	if (sign == NULL && context->files.sign_in_tree != NULL)
		sign = context->files.sign_in_tree(context->files.ctx, profile);
	return sign != NULL ? sign : sign_in_initrd(&guess);
}
