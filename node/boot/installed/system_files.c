#include "node/boot/installed/system_files.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/url.h"
#include "proto/template/template_filter.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void system_files_add(struct system_files *files, enum system_use use, const char *path,
	unsigned mode, char *text)
{
	assert(path[0] == '/' && text != NULL);
	ARRAY_PUSH(files->items, files->count,
		(struct system_file){use, mode, mem_strdup(path), text});
}

void system_files_fini(struct system_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		free(files->items[i].path);
		free(files->items[i].text);
	}
	free(files->items);
	*files = (struct system_files){0};
}

char *system_files_show(const struct system_files *files, enum system_use use)
{
	struct strbuf out = {0};

	for (size_t i = 0; i < files->count; i++)
		if (files->items[i].use == use)
			strbuf_item(
				&out, "\n", "# %s\n%s", files->items[i].path, files->items[i].text);
	return strbuf_take(&out);
}

static void add_ignition_files(const struct system_files *files, struct strbuf *out)
{
	const char *separator = "";

	for (size_t i = 0; i < files->count; i++) {
		const struct system_file *file = &files->items[i];

		if (file->use == SYSTEM_UNIT || file->use == SYSTEM_NETPLAN ||
			file->use == SYSTEM_RESOLVER)
			continue;
		strbuf_printf(out,
			"%s{\"path\":\"%s\",\"mode\":%u,\"overwrite\":true,\"contents\":{\"source\":\"data:,",
			separator, file->path, file->mode);
		url_add_encoded(out, file->text, "");
		strbuf_add(out, "\"}}");
		separator = ",";
	}
}

static void add_ignition_units(const struct system_files *files, struct strbuf *out)
{
	template_filter_cb *add_json = template_filter_find("json", strlen("json"));
	const char *separator = "";

	for (size_t i = 0; i < files->count; i++) {
		const struct system_file *file = &files->items[i];

		if (file->use != SYSTEM_UNIT)
			continue;
		strbuf_printf(out, "%s{\"name\":\"%s\",\"enabled\":true,\"contents\":", separator,
			strrchr(file->path, '/') + 1);
		add_json(file->text, out);
		strbuf_add_char(out, '}');
		separator = ",";
	}
}

char *system_files_ignition(const struct system_files *files)
{
	struct strbuf out = {0};

	strbuf_add(&out, "{\"ignition\":{\"version\":\"3.3.0\"},\"storage\":{\"files\":[");
	add_ignition_files(files, &out);
	strbuf_add(&out, "]},\"systemd\":{\"units\":[");
	add_ignition_units(files, &out);
	strbuf_add(&out, "]}}");
	return strbuf_take(&out);
}
