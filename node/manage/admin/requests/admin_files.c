#include "node/manage/admin/requests/admin_files.h"

#include "node/boot/vars/boot_root.h"
#include "node/files/content/cache/content_kv.h"
#include "node/files/request/system/host_files.h"
#include "node/keys/vault/vault.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/filter/filter_key.h"
#include "proto/rule/profile/root_args.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/lookup/lookup_system.h"

#include <string.h>

static char *show_files(const struct host_files *files, const char *path, struct diag *ret_error)
{
	struct strbuf list = {0};

	for (size_t i = 0; i < files->count; i++) {
		const struct host_file *file = &files->items[i];

		if (path[1] == '\0' && !file->entry.is_directory)
			strbuf_printf(&list, "%04o %s /%s%s%s (%s)\n", file->entry.mode,
				file->entry.owner, file->entry.path,
				file->entry.target[0] != '\0' ? " -> " : "", file->entry.target,
				file->image[0] != '\0' ? file->image : "built in");
		if (strcmp(file->entry.path, path + 1) == 0 && !file->entry.is_directory)
			return strlen(file->data) == file->bytes &&
					       text_is_utf8(
						       file->data, &(unsigned){0}, &(unsigned){0})
				       ? mem_strdup(file->data)
				       : mem_printf("(%zu bytes that are not UTF-8 text)\n",
						 file->bytes);
	}
	if (list.text == NULL)
		diag_set(ret_error, CODE_ONLY(object_not_found),
			"the machine gets no file %.100s. To list its files, use --render /", path);
	return list.text;
}

char *admin_files_render(const struct admin *admin, const struct boot_source *source,
	const struct boot_client *client, const char *path, struct diag *ret_error)
{
	struct request_context *requests = admin->config.requests;
	struct boot_choice choice;
	struct content_kv state;
	char *text = NULL;

	if (requests == NULL ||
		content_source_read(request_context_content(requests), &state) != 0) {
		diag_set(ret_error, CODE_ONLY(busy), "this node serves no files: use another node");
		return NULL;
	}
	struct host_files *files = mem_alloc(sizeof *files);

	*files = (struct host_files){.context = requests, .state = &state, .hides_secrets = true};
	boot_choose(source, client, &choice);
	if (host_files_make(files, source, client, &choice) == 0)
		text = show_files(files, path, ret_error);
	else
		*ret_error = files->problem;
	host_files_fini(files);
	free(files);
	content_kv_fini(&state);
	return text;
}

static void explain_system(const struct model *model, const struct boot_client *client,
	Pxe__BootExplanation *explanation)
{
	const Pxe__Machine *machine = model_machine_seen(model, client->mac, client->mac_bytes);
	const Pxe__SystemState state = model_system_state(model, machine);
	const char *words[FILTER_WORDS_MAX];

	if (state == SYSTEM_STATE(NONE) || (size_t)state >= filter_key_words(FILTER_SYSTEM, words))
		return;
	boot_explain_line(explanation, "system", "the machine's last report", "%s: %s",
		words[state],
		state == SYSTEM_STATE(STARTING) ? "it has not reported since its network boot"
						: machine->system->text);
}

void admin_files_explain(const struct admin *admin, const struct boot_source *source,
	const struct boot_client *client, Pxe__BootExplanation *explanation)
{
	struct model_levels room;
	const struct model_levels *levels = boot_levels(source, client, &room);
	struct boot_choice choice;
	struct diag problem;
	char from[BOOT_VARS_FROM_BYTES];

	boot_choose(source, client, &choice);
	const bool is_root = choice.profile != NULL && root_args_are_used(choice.profile);

	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];

		snprintf(from, sizeof from, "%.16s%s%.63s", level->kind,
			level->name[0] != '\0' ? " " : "", level->name);
		for (size_t k = 0; k < level->file_count; k++)
			boot_explain_line(explanation, "files", from, "%s%s", level->files[k],
				is_root ? "" : ", unused: only a profile with --root gets files");
	}
	if (is_root && boot_root_has_files(levels) && admin->config.requests != NULL) {
		char *list = admin_files_render(admin, source, client, "/", &problem);

		if (list == NULL)
			boot_explain_problem(explanation, "files", DIAG_AS(&problem));
		free(list);
	}
	explain_system(admin_model(admin), client, explanation);
}

char *admin_files_host_key(
	const struct admin *admin, const char *host, char ret_text[HOST_KEY_PUBLIC_BYTES])
{
	const Pxe__Secret *secret = model_var_secret(admin_model(admin), HOST_KEY_SEED, host);
	struct vault *vault = admin->config.vault;
	uint8_t cluster_key[VAULT_SECRET_MAX], seed[VAULT_SECRET_MAX];
	size_t key_bytes = 0, seed_bytes = 0;
	struct host_key key;

	ret_text[0] = '\0';
	if (vault != NULL && vault_open(vault, BOOT_TICKET_SECRET, cluster_key, &key_bytes) == 0 &&
		(secret == NULL || vault_open(vault, secret->name, seed, &seed_bytes) == 0)) {
		host_key_derive(cluster_key, host, seed, seed_bytes, &key);
		host_key_public(&key, ret_text);
	}
	explicit_bzero(&key, sizeof key);
	explicit_bzero(cluster_key, key_bytes);
	explicit_bzero(seed, seed_bytes);
	return ret_text;
}
