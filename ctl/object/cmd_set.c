/* cluster set: the cluster's settings, one KEY=VALUE each; shows what was and what is. */
#include "ctl/object/cmd_set.h"

#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "ctl/object/service_note.h"
#include "ctl/object/show_field.h"
#include "ctl/object/subnet_reach.h"
#include "proto/msg/msg_copy.h"
#include "proto/value/value.h"

#include "ctl/object/change_review.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"
#include "proto/cred/node_conf.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"

#include <stdlib.h>
#include <string.h>

#define SET_TRIES    5
#define SET_KEYS_MAX 64

/* ---- words */

static int unknown_key(const struct ctl *ctl, const char *key)
{
	const char *names[SET_KEYS_MAX], *nearest;
	const struct field *field = NULL;
	char text[VALUE_TOLD_BYTES];
	struct strbuf all = strbuf_over(text, sizeof text);
	size_t count = 0;

	while ((field = field_next(OF(SETTINGS), field)) != NULL && count < SET_KEYS_MAX)
		if (field->option != NULL)
			names[count++] = field->option;
	nearest = suggest_nearest(key, names, count);
	if (nearest != NULL)
		return ctl_fail(ctl, CTL_USAGE, "there is no setting '%s'; did you mean '%s'?", key,
			nearest);
	for (size_t i = 0; i < count; i++)
		strbuf_item(&all, ", ", "%s", names[i]);
	return ctl_fail(ctl, CTL_USAGE, "there is no setting '%s'; there are: %s", key, text);
}

/* "mclt=5m" -> its field and its value; "option.mtu=9000" -> that, and "mtu=9000". */
static const struct field *split(const struct ctl *ctl, const char *word, const char **ret_value)
{
	size_t length = strcspn(word, ".=");
	const struct field *field;
	char key[32];

	if (strchr(word, '=') == NULL) {
		ctl_fail(ctl, CTL_USAGE, "'%s': write KEY=VALUE, such as mclt=10m", word);
		return NULL;
	}
	snprintf(key, sizeof key, "%.*s", (int)(length < 31 ? length : 31), word);
	field = field_by_option(OF(SETTINGS), key);
	if (field == NULL) {
		unknown_key(ctl, key);
		return NULL;
	}
	if (field_is_map(field) != (word[length] == '.')) {
		ctl_fail(ctl, CTL_USAGE, "'%s': write %s%s%s", word, field->option,
			field_is_map(field) ? "." : "=", field_syntax(field));
		return NULL;
	}
	*ret_value = word + length + 1;
	return field;
}

/* Does an earlier word set the same? */
static bool is_again(const char *const *words, size_t index)
{
	size_t length = strcspn(words[index], "=");

	for (size_t i = 0; i < index; i++)
		if (strcspn(words[i], "=") == length &&
			strncmp(words[i], words[index], length) == 0)
			return true;
	return false;
}

/* How it stands: of "option.mtu" that option. */
static const char *setting_text(struct yaml_tree *tree, const struct field *field,
	const Pxe__Settings *settings, const char *value)
{
	const char *name = yaml_tree_copy(tree, value, strcspn(value, "="));
	const char *text =
		show_field(tree, field, &settings->base, field_is_map(field) ? name : NULL);

	if (text[0] != '\0')
		return text;
	text = show_field_unset(tree, field);
	return text != NULL                  ? text
	       : field->type == FIELD_BOOL   ? "no"
	       : field->type == FIELD_RECORD ? "default"
					     : "none";
}

static int set_word(const struct ctl *ctl, struct yaml_tree *tree, const char *word,
	Pxe__Settings *settings, FILE *changes)
{
	const char *value, *before;
	const struct field *field = split(ctl, word, &value);

	if (field == NULL)
		return CTL_USAGE;
	before = setting_text(tree, field, settings, value);
	if (edit_values(ctl, &settings->base, field, word, &value, 1) != CTL_OK)
		return CTL_USAGE;
	if (changes != NULL)
		fprintf(changes, "%-10.*s %s -> %s\n", (int)strcspn(word, "="), word, before,
			setting_text(tree, field, settings, value));
	return CTL_OK;
}

int cmd_set_apply(const struct ctl *ctl, const char *const *words, size_t count,
	Pxe__Settings *settings, FILE *changes)
{
	struct yaml_tree *tree = yaml_tree_new();
	int result = CTL_OK;

	for (size_t i = 0; i < count && result == CTL_OK; i++) {
		result = is_again(words, i) ? ctl_fail(ctl, CTL_USAGE, "%.*s is given twice",
						      (int)strcspn(words[i], "="), words[i])
					    : set_word(ctl, tree, words[i], settings, changes);
	}
	yaml_tree_free(tree);
	return result;
}

/* ---- the cluster */

/* If this machine is a node, it probes each new service address on its interface. */
static void probe_services(
	struct ctl *ctl, const Pxe__Settings *before, const Pxe__Settings *settings)
{
	char error[NODE_CONF_ERROR_BYTES];
	const Pxe__ObjectList *subnets;
	const Pxe__Status *status;
	ipaddr on_boot[SERVICE_NOTE_MAX];
	struct node_conf conf;
	uint32_t probed = 0;
	size_t count = 0;

	for (size_t i = 0; i < settings->n_service_ip && i < SERVICE_NOTE_MAX; i++)
		if (!msg_is_service_ip(before, msg_ip_get(settings->service_ip[i])))
			probed |= 1u << i;
	if (probed == 0 || node_conf_load(ctl->directory, &conf, error, sizeof error) != 0)
		return;
	if (client_try_objects(ctl, KIND(SUBNET), "", &subnets) != CTL_OK)
		subnets = NULL;
	if (client_try_status(ctl, NULL, ctl->timeout_ms, &status) != CTL_OK)
		status = NULL;
	for (size_t i = 0; probed >> i != 0; i++) {
		const ipaddr ip = msg_ip_get(settings->service_ip[i]);
		const char *interface = msg_interface_of(subnets, ip);

		if ((probed >> i & 1u) == 0)
			continue;
		if (interface != NULL)
			service_note(ctl, &conf, status, interface, &ip, 1);
		else
			on_boot[count++] = ip;
	}
	service_note(ctl, &conf, status, conf.interface, on_boot, count);
}

/* Change what was read, tell what this machine sees of it, write. */
static int change_and_put(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list,
	FILE *changes, struct client_done *ret_done, char ret_text[OBJECTS_ERROR_BYTES])
{
	Pxe__Settings *settings = msg_copy(&list->settings->base);
	int result = cmd_set_apply(ctl, in->args, in->arg_count, settings, changes);

	if (result == CTL_OK)
		result = change_review_confirm_put(ctl, &settings->base, NULL, false);
	if (result == CTL_OK) {
		probe_services(ctl, list->settings, settings);
		result =
			objects_put(ctl, &settings->base, NULL, list->revision, ret_done, ret_text);
	}
	if (result == CTL_OK) {
		change_review_print(ctl);
		subnet_reach_note_change(ctl, &list->settings->base, &settings->base);
	}
	pxe__settings__free_unpacked(settings, NULL);
	return result;
}

/* Read, change, write on the condition that nobody wrote meanwhile. CTL_CONFLICT: begin anew, if
 * the revision is another one than it was. */
static int try_once(struct ctl *ctl, const struct invocation *in, FILE *changes, uint64_t *tried,
	struct client_done *ret_done, char ret_text[OBJECTS_ERROR_BYTES])
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, KIND(SETTINGS), "", &list);

	if (result == CTL_OK && list->revision == *tried)
		return CTL_CONFLICT; /* no other change came between: the values were refused */
	ret_text[0] = '\0';
	if (result != CTL_OK)
		return result;
	if (list->settings == NULL)
		return ctl_fail(ctl, CTL_REFUSED, "the node has not received the settings yet");
	*tried = list->revision;
	return change_and_put(ctl, in, list, changes, ret_done, ret_text);
}

/* Before anybody is asked: are the words right? */
static int check_words(const struct ctl *ctl, const struct invocation *in)
{
	Pxe__Settings *settings = edit_new(&pxe__settings__descriptor);
	int result = cmd_set_apply(ctl, in->args, in->arg_count, settings, NULL);

	pxe__settings__free_unpacked(settings, NULL);
	return result;
}

static int cmd_cluster_set(struct ctl *ctl, const struct invocation *in)
{
	struct client_done done;
	char text[OBJECTS_ERROR_BYTES] = "", *changes = NULL;
	uint64_t tried = 0; /* revision */
	size_t bytes = 0;
	int result = check_words(ctl, in);

	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = CTL_CONFLICT;
	for (unsigned i = 0; i < SET_TRIES && result == CTL_CONFLICT; i++) {
		FILE *out;
		free(changes);
		changes = NULL;
		out = mem_check(open_memstream(&changes, &bytes));
		result = try_once(ctl, in, out, &tried, &done, text);
		fclose(out);
	}
	if (result != CTL_OK && text[0] != '\0')
		ctl_fail_refusal(ctl, (enum ctl_exit)result, client_refusal(ctl), "%s", text);
	if (result == CTL_OK && ctl->format == CTL_TABLE)
		fputs(changes, ctl->out);
	free(changes);
	return result != CTL_OK ? result
				: objects_print_done(ctl, "settings", "of the cluster", "changed",
					  done.revision, done.detail);
}

const struct command cluster_set_commands[] = {
	{"cluster", "set", "KEY=VALUE ...", 1, COMMAND_ARGS_MAX, "change settings of the cluster",
		NULL,
		"  pxectl cluster set mclt=5m reserve=30%\n"
		"  pxectl cluster set dhcp=off\n"
		"  pxectl cluster set var-file.ssh_key=key.pub\n"
		"  pxectl cluster set service=10.20.0.5,2001:db8:20::5\n"
		"  pxectl cluster set option.ntp-servers=10.20.0.2 quirk.rapid-commit=yes",
		FIELDS(OF(SETTINGS)), cmd_cluster_set},
	{0},
};
