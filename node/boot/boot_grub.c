/* GRUB's configuration. Files come by the protocol that GRUB came by, from the first node and from
 * the next one when a command fails, over and over for about a minute [P5]. Text of the
 * configuration stands in single quotes, in which GRUB changes nothing; a quote itself is written
 * '\''. Of a kernel's arguments each is one word of the command: GRUB puts double quotes around one
 * with blanks, as the kernel reads it, and a backslash before each quote and backslash in it
 * (grub-core/lib/cmdline.c), so these cannot be passed on. A machine that waits asks in a loop and
 * not by a configuration in a configuration: it may wait for days. GRUB 2.06 sends all of a TFTP
 * transfer to the hardware address that it found at its beginning, so it does not get on at the
 * next holder of a service address: after some 40 s it gives up, and the next node is asked. */
#include "node/boot/boot_config.h"
#include "proto/rule/args.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define GRUB_PROBLEM_S 5
#define GRUB_ROUNDS    11
#define GRUB_PAUSE_S   5

static const char *own_text(const Pxe__Profile *profile)
{
	return profile->grub_script;
}

/* In single quotes. */
static void put_quoted(FILE *out, const char *text, size_t bytes)
{
	fputc('\'', out);
	for (size_t i = 0; i < bytes; i++) {
		unsigned char c = (unsigned char)text[i];
		if (c == '\'')
			fputs("'\\''", out);
		else
			fputc(c < ' ' || c == 0x7f ? '?' : c, out);
	}
	fputc('\'', out);
}

static void put_say(FILE *out, const char *text)
{
	fputs("echo ", out);
	put_quoted(out, text, strlen(text));
	fputc('\n', out);
}

/* The disk, else the next boot device. A BIOS is not sure to go on after "exit", and Debian's GRUB
 * ignores the exit status, so that UEFI firmware may open its own menu. GRUB therefore starts the
 * disk's boot sector or UEFI boot loader itself. The default loader comes last, because shim's
 * fallback there rewrites the boot order. */
static void put_local(FILE *out)
{
	fputs("if [ \"$grub_platform\" = pc ]; then\n"
	      "  set root=hd0\n"
	      "  if chainloader +1; then\n"
	      "    boot\n"
	      "  fi\n"
	      "elif [ \"$grub_cpu\" = x86_64 ]; then\n"
	      "  for pxe_disk in (hd*)/EFI/*/shimx64.efi (hd*)/EFI/*/shim.efi "
	      "(hd*)/EFI/*/grubx64.efi (hd*)/EFI/BOOT/BOOTX64.EFI; do\n"
	      "    if [ -f \"$pxe_disk\" ]; then\n"
	      "      if chainloader \"$pxe_disk\"; then\n"
	      "        boot\n"
	      "      fi\n"
	      "    fi\n"
	      "  done\n"
	      "fi\n"
	      "exit 1\n",
		out);
}

static void put_problem(FILE *out, const char *text)
{
	char line[BOOT_CONFIG_ERROR_BYTES + 32];

	snprintf(line, sizeof line, "Network boot: %s", text);
	put_say(out, line);
	fprintf(out, "sleep %d\n", GRUB_PROBLEM_S);
	put_local(out);
}

/* "(tftp,10.0.0.1)" of "http://10.0.0.1:8080", or "(http,10.0.0.1,8080)". GRUB 2.06 knows port 80
 * alone, and takes what follows the address for a part of the name. */
static void put_device(FILE *out, const char *url, bool http)
{
	const char *host = strncmp(url, "http://", 7) == 0 ? url + 7 : url;
	size_t bytes = strcspn(host, ":/");
	const char *port = host[bytes] == ':' ? host + bytes + 1 : NULL;

	fprintf(out, "(%s,%.*s", http ? "http" : "tftp", (int)bytes, host);
	if (http && port != NULL && strcmp(port, "80") != 0)
		fprintf(out, ",%.*s", (int)strcspn(port, "/"), port);
	fputc(')', out);
}

static void put_nodes_by(const struct boot_script_work *work, bool http, FILE *out)
{
	for (size_t i = 0; i < work->base_url_count; i++) {
		fprintf(out, "  set node%zu=\"", i);
		put_device(out, work->base_urls[i], http);
		fputs("\"\n", out);
	}
}

static void put_nodes(const struct boot_script_work *work, FILE *out)
{
	fputs("if regexp '^http' \"$root\"; then\n", out);
	put_nodes_by(work, true, out);
	fputs("else\n", out);
	put_nodes_by(work, false, out);
	fputs("fi\n", out);
}

/* A path on the node that a variable names. The folder needs no quotes. */
static void put_path(FILE *out, const char *node, const char *folder, const char *path)
{
	fprintf(out, " \"$%s\"/%s/", node, folder);
	put_quoted(out, path, strlen(path));
}

/* The words of a kernel's arguments, by the kernel's rules: blanks in double quotes are of the word
 * (lib/cmdline.c: next_arg()). */
static void put_args(FILE *out, const char *args)
{
	bool in_word = false, in_quotes = false;

	for (const char *c = args; *c != '\0'; c++) {
		if (*c == '"')
			in_quotes = !in_quotes;
		if (*c == ' ' && !in_quotes) {
			fputs(in_word ? "'" : "", out);
			in_word = false;
			continue;
		}
		fputs(in_word ? "" : " '", out);
		in_word = true;
		if (*c != '"')
			fputc(*c, out);
	}
	fputs(in_word ? "'" : "", out);
}

/* The kernel from the first node that gives it, once: GRUB 2.06 for EFI loses the arguments of a
 * second one, whatever stands between them. */
static int put_linux(const struct boot_script_work *work, const struct boot_image *image, FILE *out,
	char *ret_error, size_t error_bytes)
{
	int err = 0;

	fputs("if [ \"$pxe_from\" = none ]; then\n", out);
	for (size_t i = 0; err == 0 && i < work->base_url_count; i++) {
		char *args = NULL, node[32];
		err = boot_config_args(work, i, &args, ret_error, error_bytes);
		if (err == 0 && !args_check(ARGS_GRUB, args, ret_error, error_bytes))
			err = -EINVAL;
		if (err == 0) {
			snprintf(node, sizeof node, "node%zu", i);
			fputs(i == 0 ? "  if linux" : "  elif linux", out);
			put_path(out, node, image->reference,
				boot_choice_kernel(&work->choice, work->client->arch));
			put_args(out, args);
			fprintf(out, "; then\n    set pxe_from=%zu\n", i);
		}
		free(args);
	}
	fputs("  fi\nfi\n", out);
	return err;
}

/* The initrds from the node that gave the kernel, from the next when that fails. */
static void put_initrds(const struct boot_script_work *work, const struct boot_initrds *initrds,
	size_t from, FILE *out)
{
	fprintf(out, "if [ \"$pxe_from\" = %zu ]; then\n  for node in", from);
	for (size_t i = 0; i < work->base_url_count; i++)
		fprintf(out, " \"$node%zu\"", (from + i) % work->base_url_count);
	fputs("; do\n    if initrd", out);
	for (size_t i = 0; i < initrds->count; i++) {
		const char *path = initrds->part[i].path;
		char folder[BOOT_REFERENCE_BYTES];

		snprintf(folder, sizeof folder, "%.*s", (int)strcspn(path, "/"), path);
		put_path(out, "node", folder, path + strlen(folder) + 1);
	}
	fputs("; then\n      boot\n    fi\n  done\nfi\n", out);
}

static void put_boot(FILE *out)
{
	fputs("if [ \"$pxe_from\" != none ]; then\n  boot\nfi\n", out);
}

static void put_rounds(const char *round, FILE *out)
{
	fputs("set pxe_from=none\nfor pxe_round in", out);
	for (unsigned i = 1; i <= GRUB_ROUNDS; i++)
		fprintf(out, " %u", i);
	fprintf(out,
		"; do\n"
		"%secho 'No node gives kernel and initrd. Trying again.'\n"
		"sleep %d\n"
		"done\n",
		round, GRUB_PAUSE_S);
}

/* One round over all nodes, as heap text. */
static int write_round(const struct boot_script_work *work, const struct boot_image *image,
	const struct boot_initrds *initrds, char **ret_text, char *ret_error, size_t error_bytes)
{
	bool has_initrd = initrds->count > 0;
	size_t size = 0;
	FILE *out = open_memstream(ret_text, &size);
	int err;

	if (out == NULL)
		abort();
	err = put_linux(work, image, out, ret_error, error_bytes);
	for (size_t i = 0; err == 0 && has_initrd && i < work->base_url_count; i++)
		put_initrds(work, initrds, i, out);
	if (!has_initrd)
		put_boot(out);
	if (fclose(out) != 0)
		abort();
	return err;
}

static void put_kernel(const struct boot_script_work *work, FILE *out)
{
	char error[BOOT_CONFIG_ERROR_BYTES] = "no node gave kernel and initrd", line[256];
	char *round = NULL;
	struct boot_image image;
	struct boot_initrds *initrds = boot_config_kernel(work, &image, error, sizeof error);

	if (initrds != NULL &&
		write_round(work, &image, initrds, &round, error, sizeof error) == 0) {
		snprintf(line, sizeof line, "Booting %s (%s)", work->choice.profile_name,
			image.reference);
		put_say(out, line);
		put_rounds(round, out);
	}
	free(round);
	free(initrds);
	put_problem(out, error);
}

static void put_own(const struct boot_script_work *work, FILE *out)
{
	char error[BOOT_CONFIG_ERROR_BYTES], *text;

	if (boot_vars_render(&work->vars, "grub_script", work->choice.profile->grub_script, &text,
		    NULL, error, sizeof error) != 0) {
		put_problem(out, error);
		return;
	}
	fputs(text, out);
	fputc('\n', out);
	free(text);
}

/* One that a menu may hold. */
static void put_startable(const struct boot_script_work *work, FILE *out)
{
	const Pxe__Profile *profile = work->choice.profile;

	if (work->choice.local)
		put_local(out);
	else if (profile->grub_script != NULL && profile->grub_script[0] != '\0')
		put_own(work, out);
	else
		put_kernel(work, out);
}

static void put_entry(const struct boot_script_work *item, const char *title, FILE *out)
{
	fputs("menuentry ", out);
	put_quoted(out, title, strlen(title));
	fputs(" {\n", out);
	put_startable(item, out);
	fputs("}\n", out);
}

static void put_profile(void *ctx, const struct boot_script_work *item)
{
	put_entry(item, item->choice.profile_name, ctx);
}

static void put_local_entry(FILE *out)
{
	fputs("menuentry 'The local disk' {\n", out);
	put_local(out);
	fputs("}\n", out);
}

static void put_all(const struct boot_script_work *work, FILE *out)
{
	fputs("set timeout=-1\nset default=0\n", out);
	put_local_entry(out);
	boot_config_each(work, own_text, put_profile, out);
}

static void put_items(const struct boot_script_work *work, FILE *out)
{
	const Pxe__PxeMenu *menu = work->choice.profile->menu;
	bool any = false;

	if (menu->timeout_s < UINT8_MAX) /* 255: wait for ever */
		fprintf(out, "set timeout=%u\n", menu->timeout_s);
	else
		fputs("set timeout=-1\n", out);
	fputs("set default=0\n", out);
	for (size_t i = 0; i < menu->n_items; i++) {
		struct boot_script_work *item =
			boot_config_item(work, menu->items[i]->profile, own_text);
		if (item != NULL) {
			put_entry(item, menu->items[i]->text, out);
			any = true;
		}
		free(item);
	}
	if (!any)
		put_local_entry(out);
}

/* Ask every node for this machine's configuration, from `folder`. What comes either boots, or has a
 * menu or words to show and ends the loop, or is of no use here. */
static void put_ask(const struct boot_script_work *work, const char *folder, FILE *out)
{
	char name[32];

	boot_config_mac_name(work, name);
	fputs("for node in", out);
	for (size_t i = 0; i < work->base_url_count; i++)
		fprintf(out, " \"$node%zu\"", i);
	fprintf(out,
		"; do\n"
		"  if source \"$node\"/%sgrub.cfg%s%s; then\n"
		"    break\n"
		"  fi\n"
		"done\n",
		folder, name[0] != '\0' ? "-" : "", name);
}

static void put_wait(const struct boot_script_work *work, FILE *out)
{
	char line[128];

	fputs("if [ \"$pxe_waits\" != yes ]; then\n"
	      "set pxe_waits=yes\n"
	      "while [ \"$pxe_waits\" = yes ]; do\n",
		out);
	put_say(out, "This machine waits for approval.");
	snprintf(line, sizeof line, "Declare it: pxectl host add NAME --mac %s --profile PROFILE",
		work->vars.mac[0] != '\0' ? work->vars.mac : "MAC");
	put_say(out, line);
	fprintf(out, "sleep %d\n", BOOT_CONFIG_WAIT_S);
	put_ask(work, "", out);
	fputs("done\nfi\n", out);
}

static void put_unclaimed(const struct boot_script_work *work, FILE *out)
{
	fputs("if [ \"$pxe_waits\" != claim ]; then\n"
	      "set pxe_waits=claim\n"
	      "for pxe_retry in",
		out);
	for (unsigned i = work->retry; i <= BOOT_CLAIM_RETRIES; i++)
		fprintf(out, " %u", i);
	fputs("; do\n", out);
	put_say(out,
		"The next boot of this machine is armed, but the cluster cannot say now that it is "
		"taken (no majority of the nodes). Trying again.");
	fprintf(out, "sleep %d\n", BOOT_CLAIM_PAUSE_S);
	put_ask(work, "boot/retry=\"$pxe_retry\"/", out);
	fputs("if [ \"$pxe_waits\" != claim ]; then\n"
	      "  break\n"
	      "fi\n"
	      "done\n"
	      "if [ \"$pxe_waits\" = claim ]; then\n",
		out);
	put_problem(out, "no node answers");
	fputs("fi\nfi\n", out);
}

static void put_body(struct boot_script_work *work, FILE *out)
{
	enum boot_config_kind kind = boot_config_kind_of(work, own_text);

	if (kind != BOOT_CONFIG_WAIT && kind != BOOT_CONFIG_UNCLAIMED)
		fputs("set pxe_waits=no\n", out);
	if (kind != BOOT_CONFIG_PROBLEM && kind != BOOT_CONFIG_LOCAL)
		put_nodes(work, out);
	switch (kind) {
	case BOOT_CONFIG_PROBLEM: put_problem(out, work->choice.problem); break;
	case BOOT_CONFIG_LOCAL:
		put_say(out, "Booting from the local disk");
		put_local(out);
		break;
	case BOOT_CONFIG_ITEMS: put_items(work, out); break;
	case BOOT_CONFIG_ALL: put_all(work, out); break;
	case BOOT_CONFIG_WAIT: put_wait(work, out); break;
	case BOOT_CONFIG_UNCLAIMED: put_unclaimed(work, out); break;
	case BOOT_CONFIG_OWN: put_own(work, out); break;
	case BOOT_CONFIG_KERNEL: put_kernel(work, out); break;
	}
}

char *boot_grub_config(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count, unsigned retry)
{
	struct boot_script_work *work = boot_config_new(source, client, base_urls, base_url_count);
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);

	if (out == NULL)
		abort();
	work->retry = retry;
	boot_config_head(work, out);
	put_body(work, out);
	if (fclose(out) != 0)
		abort();
	free(work);
	return text;
}
