#include "node/boot/boot_tree_guess.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/rule/profile/erases.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define BLANKS     " \t\r"
#define NAME_ENDS  BLANKS "=:;,./}$\"'"
#define HEX        "0123456789abcdef"
#define MAC_CHARS  17
#define UUID_CHARS 36
#define FILES_MAX  64 /* that are read for one guess */
#define WORD_BYTES 256

/* ---- names */

static bool begins_with_mac(const char *text)
{
	for (size_t i = 0; i < MAC_CHARS; i++)
		if (text[i] == '\0' || strchr(i % 3 == 2 ? ":-" : HEX, text[i]) == NULL)
			return false;
	return true;
}

/* The last match counts, because the hardware type may precede the address. Operators disable a
 * file by giving it another suffix. */
static bool find_mac(const char *name, char ret_key[BOOT_TREE_KEY_BYTES])
{
	const char *mac = NULL;

	for (; *name != '\0'; name++)
		mac = begins_with_mac(name) ? name : mac;
	if (mac == NULL || (mac[MAC_CHARS] != '\0' && strcmp(mac + MAC_CHARS, ".ipxe") != 0 &&
				   strcmp(mac + MAC_CHARS, ".cfg") != 0))
		return false;
	snprintf(ret_key, BOOT_TREE_KEY_BYTES, "%.*s", MAC_CHARS, mac);
	for (size_t i = 2; i < MAC_CHARS; i += 3)
		ret_key[i] = ':';
	return true;
}

bool boot_tree_guess_key(const char *path, char ret_key[BOOT_TREE_KEY_BYTES], uint32_t *ret_search)
{
	static const char *const defaults[] = {"grub.cfg", "extlinux.conf", "boot.ipxe",
		"autoexec.ipxe", "default.ipxe", "cmdline.txt"};
	const char *name = basename(path), *rest = NULL;
	const bool is_grub = strncmp(name, "grub.cfg", strlen("grub.cfg")) == 0;

	*ret_search = hash_fnv32(HASH_FNV32_START + is_grub, path, (size_t)(name - path));
	ret_key[0] = '\0';
	if (fnmatch("*pxelinux.cfg[!/]*/*", path, 0) == 0)
		return false; /* a copy of the directory */
	if (find_mac(name, ret_key)) {
		/* Only the site's own scripts request other names, so these may not replace the default. */
		*ret_search += fnmatch(is_grub ? "grub.cfg-01-*" : "01-*", name, 0) != 0;
		return true;
	}
	if (fnmatch("*pxelinux.cfg/default", path, 0) == 0 ||
		fnmatch("*pxelinux.cfg/default-arm*", path, 0) == 0 ||
		fnmatch("*pxelinux.cfg/default-riscv*", path, 0) == 0 ||
		ARRAY_HAS_TEXT(defaults, ARRAY_COUNT(defaults), name))
		return true;
	if (is_grub)
		rest = name[strlen("grub.cfg")] == '-' ? name + strlen("grub.cfg-") : NULL;
	else if (strstr(path, "pxelinux.cfg/") != NULL)
		rest = name;
	if (rest == NULL || rest[strspn(rest, HEX "-")] != '\0' || strlen(rest) > UUID_CHARS)
		return false;
	return snprintf(ret_key, BOOT_TREE_KEY_BYTES, "%s", rest) > 0;
}

size_t boot_tree_guess_keys(const struct boot_tree_machine *machine,
	char ret_keys[BOOT_TREE_KEYS_MAX][BOOT_TREE_KEY_BYTES])
{
	size_t count = 0;
	uint8_t swapped[16];

	if (machine->uuid.len == sizeof swapped) {
		text_uuid_swap(machine->uuid.data, swapped);
		text_uuid_format(machine->uuid.data, ret_keys[count++]);
		text_uuid_format(swapped, ret_keys[count++]);
	}
	if (machine->mac.len == 6)
		strcpy(ret_keys[count++], TEXT_MAC(machine->mac.data));
	for (size_t digits = 8; machine->ip != 0 && !ip_is6(machine->ip) && digits > 0; digits--) {
		for (size_t i = 0; i < digits; i++)
			ret_keys[count][i] = HEX[((uint32_t)machine->ip >> (28 - 4 * i)) & 15];
		ret_keys[count++][digits] = '\0';
	}
	ret_keys[count++][0] = '\0';
	return count;
}

/* ---- lines */

/* Returns the rest of the line if it begins with the keyword, or NULL. `line` may be NULL. */
static const char *after(const char *line, const char *keyword)
{
	const size_t bytes = strlen(keyword);

	if (line == NULL || strncasecmp(line, keyword, bytes) != 0 ||
		strchr(BLANKS "=", line[bytes]) == NULL)
		return NULL;
	return line + bytes + strspn(line + bytes, BLANKS "=");
}

/* Copies one word, which may be quoted, in lower case. Returns the start of the next one. */
static const char *read_word(const char *at, char ret_word[WORD_BYTES])
{
	const bool is_quoted = *at == '"' || *at == '\'';
	const size_t bytes = strcspn(at + is_quoted, is_quoted ? (char[]){*at, '\0'} : BLANKS ";");

	snprintf(ret_word, WORD_BYTES, "%.*s", (int)bytes, at + is_quoted);
	for (char *c = ret_word; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	at += is_quoted + bytes;
	at += *at != '\0';
	return at + strspn(at, BLANKS);
}

struct guess {
	struct boot_tree_reader reader;
	const char *path;             /* of the first file */
	const char *files[FILES_MAX]; /* the configurations that the loader goes through */
	size_t file_count, include_count;
};

/* The loader's working directory and variables are not known. So this drops servers and variables from
 * the name, and tries it in each directory above the first file. */
static const char *find_file(const struct guess *guess, const char *name)
{
	const char *text = NULL, *skip;
	char path[2 * WORD_BYTES];

	if ((skip = strstr(name, "://")) != NULL)
		name = skip + 3 + strcspn(skip + 3, "/");
	if ((skip = strrchr(name, '$')) != NULL || (skip = strrchr(name, ')')) != NULL)
		name = skip + strcspn(skip, "/}");
	name += strspn(name, "}:./");
	for (size_t i = strlen(guess->path); text == NULL && name[0] != '\0' && i-- > 0;) {
		if (i > 0 && guess->path[i - 1] != '/')
			continue;
		snprintf(path, sizeof path, "%.*s%s", (int)i, guess->path, name);
		text = guess->reader.text_of(guess->reader.ctx, path);
	}
	return text;
}

struct line {
	char *text;
	size_t entry; /* from 1; 0: the line is outside all entries */
	bool is_head; /* it names its entry */
	bool runs;    /* it is outside all entries, or in a default one */
	const char *sign;
};

struct config {
	struct line *lines;
	size_t count, entry_count;
	struct text_set defaults; /* the names and numbers of the default entries */
	long braces;
	bool has_choice;  /* iPXE shows a menu, so its further labels are entries */
	bool has_jump;    /* iPXE skips a part of the script, with the same effect */
	bool has_command; /* PXELINUX runs it instead of the highlighted entry */
	bool is_in_label, is_in_help;
	char highlighted[WORD_BYTES]; /* the entry that a menu starts on */
};

static void add_default(struct config *config, const char *at)
{
	char word[WORD_BYTES];

	if (at == NULL || *at == '\0')
		return;
	(void)read_word(at, word);
	word[strcspn(word, ">")] = '\0'; /* all entries of GRUB's submenu count */
	text_set_add(&config->defaults, word);
}

/* `at` has the arguments of iPXE's command "item". */
static void note_item(struct config *config, const char *at)
{
	bool is_highlighted = config->highlighted[0] == '\0';
	char word[WORD_BYTES];

	for (at = read_word(at, word); word[0] == '-'; at = read_word(at, word)) {
		const char option = word[strspn(word, "-")];

		if (option == 'g')
			return; /* --gap */
		if ((option == 'k' || option == 'm') && strchr(word, '=') == NULL)
			at = read_word(at, word); /* the value of --key or --menu */
		is_highlighted = is_highlighted || option == 'd';
	}
	if (is_highlighted)
		strcpy(config->highlighted, word);
}

static void note_ipxe_default(struct config *config, const char *text)
{
	const char *label = after(text, "goto");

	if (label != NULL && config->entry_count == 0 && strchr(label, '$') == NULL) {
		config->has_jump = true;
		add_default(config, label);
	}
	if (after(text, "item") != NULL)
		note_item(config, after(text, "item"));
	if (after(text, "choose") == NULL)
		return;
	config->has_choice = true;
	label = after(strstr(text, "--default"), "--default");
	label = label != NULL ? label : after(strstr(text, " -d"), " -d");
	if (label != NULL && *label != '$')
		(void)read_word(label, config->highlighted);
}

static void note_default(struct config *config, const char *text)
{
	const char *name = after(text, "default"), *of_grub = after(after(text, "set"), "default");
	char word[WORD_BYTES];

	add_default(config, name);
	add_default(config, of_grub);
	add_default(config, after(text, "ontimeout"));
	if (after(text, "ontimeout") != NULL ||
		(name != NULL && strchr(read_word(name, word), '=') != NULL))
		config->has_command = true;
	if (after(after(text, "menu"), "default") != NULL) {
		add_default(config, config->highlighted); /* each submenu may have one */
		snprintf(config->highlighted, WORD_BYTES, "#%zu", config->entry_count - 1);
	}
	if (!config->has_choice)
		note_ipxe_default(config, text);
}

/* Takes ownership of `text`. */
static void add_line(struct config *config, char *text)
{
	const bool is_label = after(text, "label") != NULL ||
			      ((config->has_choice || config->has_jump) && *text == ':');
	const bool is_block = config->braces <= 0 &&
			      (after(text, "menuentry") != NULL || after(text, "submenu") != NULL);

	config->entry_count += is_label || is_block;
	config->is_in_label = config->is_in_label || is_label;
	const bool is_inside = config->is_in_label || is_block || config->braces > 0;

	ARRAY_PUSH(config->lines, config->count,
		(struct line){.text = text,
			.entry = is_inside ? config->entry_count : 0,
			.is_head = is_label || is_block});
	for (const char *at = text; is_inside && *at != '\0'; at++)
		config->braces += (*at == '{') - (*at == '}');
	note_default(config, text);
}

static const char *included_by(struct guess *guess, const char *line)
{
	const char *name =
		after(after(line, "menu") != NULL ? after(line, "menu") : line, "include");
	char word[WORD_BYTES];

	name = name != NULL ? name : after(line, "source");
	if (name == NULL || ++guess->include_count >= FILES_MAX)
		return NULL;
	(void)read_word(name, word);
	return find_file(guess, word);
}

static void read_config(struct guess *guess, const char *text, struct config *config)
{
	const char *stack[FILES_MAX] = {text};

	for (size_t depth = 1; depth > 0;) {
		const char *at = stack[depth - 1] + strspn(stack[depth - 1], BLANKS "\n");
		const size_t bytes = strcspn(at, "\n");

		stack[depth - 1] = at + bytes;
		depth -= bytes == 0;
		config->is_in_help =
			config->is_in_help ? strncasecmp(at, "endtext", strlen("endtext")) != 0
					   : strncasecmp(at, "text help", strlen("text help")) == 0;
		if (bytes == 0 || *at == '#' || config->is_in_help)
			continue;
		char *line = mem_strndup(at, bytes);
		const char *included = included_by(guess, line);

		add_line(config, line);
		if (included != NULL)
			stack[depth++] = included;
	}
}

/* ---- the default entry */

/* A default is an entry's name or its position. PXELINUX's labels may be numbers too, so there a
 * position comes only from "menu default", and begins with a number sign. */
static bool is_default(const struct config *config, const struct line *head)
{
	const char *at = head->text + (head->text[0] == ':');
	char word[WORD_BYTES];

	snprintf(word, sizeof word, "%s%zu", config->is_in_label ? "#" : "", head->entry - 1);
	while (!text_set_has(&config->defaults, word)) {
		if (*at == '\0' || *at == '{')
			return false;
		at = read_word(after(at, "--id") != NULL ? after(at, "--id") : at, word);
	}
	return true;
}

static void follow_files(struct guess *guess, const char *at)
{
	char word[WORD_BYTES];

	while (at != NULL && *at != '\0' && guess->file_count < FILES_MAX) {
		at = read_word(at, word);
		const char *text = strchr(word, '=') == NULL ? find_file(guess, word) : NULL;

		for (size_t i = 0; i < guess->file_count; i++)
			text = text != guess->files[i] ? text : NULL;
		if (text != NULL)
			guess->files[guess->file_count++] = text;
	}
}

/* A title such as "autoinstall" is not a sign, so only lines that can hold arguments are searched. */
static const char *run_line(struct guess *guess, struct config *config, const struct line *line)
{
	static const char *const titles[] = {"menu", "item", "say", "echo", "choose"};
	const char *text = line->is_head ? strchrnul(line->text, '{') : line->text;

	for (size_t i = 0; i < ARRAY_COUNT(titles); i++)
		if (after(text, titles[i]) != NULL)
			return NULL;
	follow_files(guess, after(text, "config"));
	follow_files(guess, after(text, "append"));
	follow_files(guess, after(strstr(text, "configfile"), "configfile"));
	follow_files(guess, after(strstr(text, "chain"), "chain"));
	if (config->has_jump)
		for (const char *at = text; (at = strstr(at, "goto")) != NULL; at++)
			add_default(config, after(at, "goto"));
	else if (line->entry != 0)
		add_default(config, after(text, "goto"));
	const char *variable = after(text, "set");

	/* The name of a variable is not a sign either. */
	return erases_sign_in(variable != NULL ? variable + strcspn(variable, BLANKS "=") : text);
}

/* After any other command, iPXE continues into the next label. */
static bool leaves_label(const char *text)
{
	static const char *const commands[] = {"boot", "chain", "choose", "exit", "goto", "imgexec",
		"poweroff", "reboot", "sanboot", "shell"};

	for (size_t i = 0; i < ARRAY_COUNT(commands); i++)
		if (after(text, commands[i]) != NULL)
			return true;
	return false;
}

static void run_config(struct guess *guess, struct config *config, bool has_default)
{
	bool runs = false, continues = false;

	for (size_t i = 0; i < config->count; i++) {
		struct line *line = &config->lines[i];

		if (line->is_head) {
			runs = continues || is_default(config, line) ||
			       (!has_default && line->entry == 1);
			continues = runs && config->has_jump;
		}
		continues = continues && !leaves_label(line->text);
		line->runs = runs || line->entry == 0;
		if (line->runs)
			line->sign = run_line(guess, config, line);
	}
}

/* Adds the names of the variables that the line expands. */
static void add_variables(struct text_set *names, const char *at)
{
	char name[WORD_BYTES];

	while ((at = strchr(at, '$')) != NULL) {
		at += strspn(at, "${");
		snprintf(name, sizeof name, "%.*s", (int)strcspn(at, NAME_ENDS), at);
		text_set_add(names, name);
	}
}

/* Shared arguments count only if a default entry gets them. In PXELINUX, an entry's own "append" replaces
 * the global one. Any variable may be used by a file that the default entry leads to. */
static const char *find_used_sign(const struct config *config)
{
	struct text_set used = {0};
	size_t entries = 0, appends = 0;
	bool leads_on = false;
	const char *sign = NULL;
	char name[WORD_BYTES];

	for (size_t i = 0; i < config->count; i++) {
		const struct line *line = &config->lines[i];

		if (!line->runs)
			continue;
		add_variables(&used, line->text);
		entries += line->is_head;
		appends += line->entry != 0 && after(line->text, "append") != NULL;
		leads_on = leads_on || strstr(line->text, "configfile") != NULL ||
			   after(strstr(line->text, "chain"), "chain") != NULL;
	}
	for (size_t i = 0; sign == NULL && i < config->count; i++) {
		const struct line *line = &config->lines[i];
		const char *variable = after(line->text, "set");
		bool is_used = after(line->text, "append") == NULL || appends < entries;

		if (variable != NULL) {
			snprintf(name, sizeof name, "%.*s", (int)strcspn(variable, NAME_ENDS),
				variable);
			is_used = leads_on || text_set_has(&used, name);
		}
		if (is_used || line->entry != 0 || entries == 0)
			sign = line->sign;
	}
	text_set_fini(&used);
	return sign;
}

static const char *sign_in_config(struct guess *guess, const char *text)
{
	struct config config = {0};

	read_config(guess, text, &config);
	if (!config.has_command)
		add_default(&config, config.highlighted);
	/* Cobbler's main file includes that of the machine, which may name an entry of the main file. */
	bool has_default = config.has_command || (strstr(guess->path, "system/") != NULL &&
							 text_set_has(&config.defaults, "local"));

	for (size_t i = 0; i < config.count && !has_default; i++)
		has_default = config.lines[i].is_head && is_default(&config, &config.lines[i]);
	run_config(guess, &config, has_default);
	/* A jump may lead back to an earlier label. */
	if (config.has_jump)
		run_config(guess, &config, has_default);
	const char *sign = find_used_sign(&config);

	for (size_t i = 0; i < config.count; i++)
		free(config.lines[i].text);
	free(config.lines);
	text_set_fini(&config.defaults);
	return sign;
}

const char *boot_tree_guess(struct boot_tree_reader reader, const char *path)
{
	struct guess guess = {reader, path, {reader.text_of(reader.ctx, path)}, 1, 0};
	const char *sign = NULL;

	for (size_t i = 0; sign == NULL && i < guess.file_count && guess.files[i] != NULL; i++)
		sign = sign_in_config(&guess, guess.files[i]);
	return sign;
}
