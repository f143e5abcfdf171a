#include "ctl/lease/lease_import.h"

#include "ctl/import/common/import_option.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/rule/field/rule.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Bytes of an identifier that tells machines apart; of others the hardware address does. */
#define CLIENT_ID_LEAST 2
#define CLIENT_ID_MOST  31

#define DUID_BYTES_MAX  130
#define KEA_COLUMNS_MAX 32u

static struct lease_entry *add_entry(struct lease_list *list, struct import_at at)
{
	if (list->count == LEASE_IMPORT_MAX) {
		list->is_cut = true;
		return NULL;
	}
	ARRAY_PUSH(list->entry, list->count,
		(struct lease_entry){.hostname = "", .active = true, .at = at});
	return &list->entry[list->count - 1];
}

static bool set_mac(struct import *im, struct lease_entry *entry, const char *text)
{
	struct import_bytes store = {.size = 0}, *bytes = &store;
	const char *why;

	if (import_encode(im, IMPORT_HEX, &text, 1, bytes, &why) != 0 || bytes->size == 0 ||
		bytes->size > sizeof entry->mac)
		return false;
	memcpy(entry->mac, bytes->data, bytes->size);
	entry->mac_size = bytes->size;
	return true;
}

static void set_client_id(
	struct import *im, struct lease_entry *entry, enum import_type type, const char *text)
{
	struct import_bytes store = {.size = 0}, *bytes = &store;
	const char *why;

	if (import_encode(im, type, &text, 1, bytes, &why) == 0 && bytes->size > 0 &&
		bytes->size <= 255) {
		entry->client_id =
			(const uint8_t *)import_copy(im, (const char *)bytes->data, bytes->size);
		entry->client_id_size = bytes->size;
	}
}

/* The DUID shows the MAC address if the IAID is made of the same one, as dhclient and dhcpcd do. */
static bool set_duid(struct import *im, struct lease_entry *entry, uint32_t iaid,
	const uint8_t *duid, size_t size)
{
	if (size < 3 || size > DUID_BYTES_MAX)
		return false;
	uint8_t *id = import_alloc(im, 5 + size);
	const uint8_t *mac = import_duid_mac(duid, size);

	id[0] = 0xff;
	for (unsigned i = 0; i < 4; i++)
		id[1 + i] = (uint8_t)(iaid >> (24 - 8 * i));
	memcpy(id + 5, duid, size);
	entry->client_id = id;
	entry->client_id_size = 5 + size;
	if (entry->mac_size == 0 && mac != NULL && memcmp(mac + 2, id + 1, 4) == 0) {
		memcpy(entry->mac, mac, 6);
		entry->mac_size = 6;
	}
	return true;
}

static bool set_duid_text(
	struct import *im, struct lease_entry *entry, const char *iaid, const char *duid)
{
	struct lease_entry read = {.client_id_size = 0};
	uint64_t number;

	set_client_id(im, &read, IMPORT_HEX, duid);
	return text_u64_parse(iaid, UINT32_MAX, &number) == 0 &&
	       set_duid(im, entry, (uint32_t)number, read.client_id, read.client_id_size);
}

/* What the cluster does not take as a name is left out of the lease. */
static const char *usual_name(struct import *im, const char *name)
{
	return rule_is_name(name) ? import_copy(im, name, strlen(name)) : "";
}

static int by_ip(const void *a, const void *b)
{
	const struct lease_entry *const *one = a, *const *other = b;

	if ((*one)->ip != (*other)->ip)
		return (*one)->ip < (*other)->ip ? -1 : 1;
	return (*one > *other) - (*one < *other);
}

static void supersede(struct lease_list *list)
{
	struct lease_entry **order = mem_calloc(list->count + 1, sizeof(struct lease_entry *));

	for (size_t i = 0; i < list->count; i++)
		order[i] = &list->entry[i];
	qsort(order, list->count, sizeof(struct lease_entry *), by_ip);
	for (size_t i = 1; i < list->count; i++)
		order[i - 1]->superseded = order[i - 1]->ip == order[i]->ip;
	free(order);
}

void lease_import_append(struct lease_list *list, const struct lease_list *newer)
{
	size_t unsupported = list->unsupported + newer->unsupported;

	if (list->count == 0) {
		free(list->entry);
		*list = *newer;
		list->unsupported = unsupported;
		return;
	}
	list->unsupported = unsupported;
	list->is_cut |= newer->is_cut;
	for (size_t i = 0; i < newer->count; i++) {
		struct lease_entry *entry = add_entry(list, newer->entry[i].at);
		if (entry == NULL)
			break;
		*entry = newer->entry[i];
	}
	free(newer->entry);
	supersede(list);
}

/* A copy of the line or statement that is being read, in the place of the last one. */
static char *piece_set(struct strbuf *piece, const char *text, size_t length)
{
	piece->bytes = 0;
	strbuf_add_bytes(piece, text, length);
	return piece->text;
}

/* The next line without its end; NULL: no more. */
static char *next_line(struct strbuf *piece, const char **text)
{
	size_t length = strcspn(*text, "\n");

	if (**text == '\0')
		return NULL;
	char *line = piece_set(piece, *text, length);
	*text += length + ((*text)[length] == '\n' ? 1 : 0);
	while (length > 0 && isspace((unsigned char)line[length - 1]))
		line[--length] = '\0';
	return line;
}

/* --- dnsmasq --- */

static bool dnsmasq_line(struct import *im, char *line, struct lease_entry *entry)
{
	char *save = NULL, *words[5] = {NULL};
	size_t count = 0;

	for (char *word = strtok_r(line, " \t", &save); word != NULL && count < 5;
		word = strtok_r(NULL, " \t", &save))
		words[count++] = word;
	uint64_t expires_s;
	/* "06-aa:bb..": a hardware type other than Ethernet. */
	const char *mac = count > 1 ? strchr(words[1], '-') : NULL;
	mac = mac != NULL ? mac + 1 : count > 1 ? words[1] : "";
	if (count < 4 || text_u64_parse(words[0], UINT64_MAX / 1000 - 1, &expires_s) != 0 ||
		text_ip_parse(words[2], &entry->ip) != 0)
		return false;
	if (ip_is6(entry->ip) ? count < 5 || !set_duid_text(im, entry, words[1], words[4])
			      : !set_mac(im, entry, mac))
		return false;
	entry->expires_s = expires_s == 0 ? LEASE_IMPORT_ENDLESS : expires_s;
	entry->hostname = usual_name(im, words[3]);
	if (count == 5 && !ip_is6(entry->ip) && strcmp(words[4], "*") != 0)
		set_client_id(im, entry, IMPORT_HEX, words[4]);
	return true;
}

void lease_import_dnsmasq(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list)
{
	struct import_at at = {path, 0};
	struct strbuf piece = {0};
	char *line;

	memset(ret_list, 0, sizeof *ret_list);
	while ((line = next_line(&piece, &text)) != NULL) {
		at.line++;
		/* DHCPv6 leases follow the server's DUID; "T" marks the IAID of a temporary address. */
		bool is_temporary = strncmp(line + strspn(line, "0123456789"), " T", 2) == 0;
		ret_list->unsupported += is_temporary;
		if (line[0] == '\0' || is_temporary || strncmp(line, "duid ", 5) == 0)
			continue;
		struct lease_entry *entry = add_entry(ret_list, at);
		if (entry == NULL)
			break;
		if (!dnsmasq_line(im, line, entry)) {
			import_remark(im, IMPORT_LEFT_OUT, at, NULL, "not a dnsmasq lease");
			ret_list->count--;
		}
	}
	free(piece.text);
	supersede(ret_list);
}

/* --- Kea --- */

enum kea_column {
	KEA_ADDRESS,
	KEA_HWADDR,
	KEA_CLIENT_ID,
	KEA_LIFETIME,
	KEA_EXPIRE,
	KEA_HOSTNAME,
	KEA_STATE,
	KEA_DUID, /* this and the rest: only in IPv6, which has no client_id */
	KEA_IAID,
	KEA_TYPE,
	KEA_HWADDR_SOURCE, /* since Kea 2.2 */
	KEA_USED
};

#define KEA_NEEDED4 ((1u << KEA_DUID) - 1)
#define KEA_NEEDED6 (((1u << KEA_HWADDR_SOURCE) - 1) & ~(1u << KEA_CLIENT_ID))

/* Columns are found by the names in the first line; SIZE_MAX: it has none such. */
static bool kea_columns(char *line, size_t ret_column[KEA_USED])
{
	static const char *const names[KEA_USED] = {"address", "hwaddr", "client_id",
		"valid_lifetime", "expire", "hostname", "state", "duid", "iaid", "lease_type",
		"hwaddr_source"};
	size_t found = 0, index = 0;

	for (size_t i = 0; i < KEA_USED; i++)
		ret_column[i] = SIZE_MAX;
	for (char *at = line; at != NULL; index++) {
		char *name = strsep(&at, ",");

		for (size_t i = 0; i < KEA_USED; i++) {
			if (strcmp(name, names[i]) == 0) {
				ret_column[i] = index;
				found |= (size_t)1 << i;
			}
		}
	}
	return (found & KEA_NEEDED4) == KEA_NEEDED4 || (found & KEA_NEEDED6) == KEA_NEEDED6;
}

/* Kea guesses the MAC address of a DHCPv6 client in several ways. It is certain if it came from the
 * frame (1), the link-local address (4) or a relay's option 79 (8). */
static bool kea_client6(
	struct import *im, const char *const cell[KEA_USED], struct lease_entry *entry)
{
	if (import_is_among(im, cell[KEA_HWADDR_SOURCE], " 1 4 8 "))
		set_mac(im, entry, cell[KEA_HWADDR]);
	return set_duid_text(im, entry, cell[KEA_IAID], cell[KEA_DUID]);
}

static bool kea_line(struct import *im, char *line, const size_t column[KEA_USED],
	struct lease_entry *entry, bool *ret_is_unsupported)
{
	const char *words[KEA_COLUMNS_MAX] = {NULL}, *cell[KEA_USED];
	size_t count = 0;
	uint64_t state = 0, lifetime_s;

	for (char *at = line; at != NULL && count < KEA_COLUMNS_MAX;)
		words[count++] = strsep(&at, ",");
	for (size_t i = 0; i < KEA_USED; i++) {
		if (column[i] != SIZE_MAX && column[i] >= count)
			return false;
		cell[i] = column[i] != SIZE_MAX ? words[column[i]] : "";
	}
	*ret_is_unsupported = cell[KEA_TYPE][0] == '1' || cell[KEA_TYPE][0] == '2';
	if (text_ip_parse(cell[KEA_ADDRESS], &entry->ip) != 0 ||
		text_u64_parse(cell[KEA_EXPIRE], UINT64_MAX / 1000 - 1, &entry->expires_s) != 0 ||
		text_u64_parse(cell[KEA_STATE], 255, &state) != 0)
		return false;
	if (text_u64_parse(cell[KEA_LIFETIME], entry->expires_s, &lifetime_s) == 0)
		entry->granted_s = entry->expires_s - lifetime_s;
	/* A lease for ever is written as one of 2^32 - 1 s. */
	if (strcmp(cell[KEA_LIFETIME], "4294967295") == 0)
		entry->expires_s = LEASE_IMPORT_ENDLESS;
	/* 0: leased; 1: declined, 2: reclaimed. Their hardware address may be gone. A lifetime of 0
	 * deletes the lease. */
	entry->active = state == 0 && strcmp(cell[KEA_LIFETIME], "0") != 0;
	if (!(ip_is6(entry->ip) ? kea_client6(im, cell, entry)
				: set_mac(im, entry, cell[KEA_HWADDR])) &&
		entry->active)
		return false;
	size_t length = strlen(cell[KEA_HOSTNAME]);
	length -= length > 0 && cell[KEA_HOSTNAME][length - 1] == '.' ? 1 : 0;
	entry->hostname = usual_name(im, import_copy(im, cell[KEA_HOSTNAME], length));
	if (cell[KEA_CLIENT_ID][0] != '\0')
		set_client_id(im, entry, IMPORT_HEX, cell[KEA_CLIENT_ID]);
	return true;
}

void lease_import_kea(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list)
{
	struct import_at at = {path, 1};
	struct strbuf piece = {0};
	size_t column[KEA_USED] = {0};
	char *line = next_line(&piece, &text);

	memset(ret_list, 0, sizeof *ret_list);
	if (line == NULL || !kea_columns(line, column)) {
		import_remark(im, IMPORT_LEFT_OUT, at, NULL,
			"the first line does not name the columns of Kea's leases");
		free(piece.text);
		return;
	}
	while ((line = next_line(&piece, &text)) != NULL) {
		at.line++;
		/* A file of which several parts were put together has several first lines. */
		if (line[0] == '\0' || strncmp(line, "address,", 8) == 0)
			continue;
		struct lease_entry *entry = add_entry(ret_list, at);
		if (entry == NULL)
			break;
		bool is_unsupported = false;
		if (!kea_line(im, line, column, entry, &is_unsupported)) {
			import_remark(im, IMPORT_LEFT_OUT, at, NULL, "not a Kea lease");
			ret_list->count--;
		} else if (is_unsupported) {
			ret_list->unsupported++;
			ret_list->count--;
		}
	}
	free(piece.text);
	supersede(ret_list);
}

/* --- dhcpd --- */

/* "4 2026/11/22 14:03:22;", "epoch 1763820202;", "never;" behind `starts` and `ends`. */
static bool dhcpd_time(const char *text, uint64_t *ret_seconds)
{
	struct tm tm = {.tm_isdst = 0};
	unsigned long long epoch;
	int weekday;

	if (strncmp(text, "never", 5) == 0) {
		*ret_seconds = LEASE_IMPORT_ENDLESS;
		return true;
	}
	if (sscanf(text, "epoch %19llu", &epoch) == 1 && epoch < UINT64_MAX / 1000) {
		*ret_seconds = epoch;
		return true;
	}
	if (sscanf(text, "%1d %4d/%2d/%2d %2d:%2d:%2d", &weekday, &tm.tm_year, &tm.tm_mon,
		    &tm.tm_mday, &tm.tm_hour, &tm.tm_min, &tm.tm_sec) != 7 ||
		tm.tm_year < 1970)
		return false;
	tm.tm_year -= 1900;
	tm.tm_mon -= 1;
	time_t seconds = timegm(&tm);
	*ret_seconds = seconds < 0 ? 0 : (uint64_t)seconds;
	return true;
}

/* What stands in quotes; octal numbers escape bytes. NULL: no quotes. */
static uint8_t *dhcpd_quoted(struct import *im, const char *text, size_t *ret_size)
{
	const char *at = strchr(text, '"');
	size_t used = 0;

	if (at == NULL)
		return NULL;
	uint8_t *data = import_alloc(im, strlen(text) + 1);
	for (at++; *at != '\0' && *at != '"'; at++) {
		if (at[0] != '\\' || at[1] == '\0') {
			data[used++] = (uint8_t)*at;
			continue;
		}
		at++;
		if (*at < '0' || *at > '7') {
			data[used++] = (uint8_t)*at;
			continue;
		}
		unsigned value = 0;
		for (unsigned digits = 0; digits < 3 && *at >= '0' && *at <= '7'; digits++)
			value = value * 8 + (unsigned)(*at++ - '0');
		at--;
		data[used++] = (uint8_t)value;
	}
	*ret_size = used;
	return data;
}

/* One statement of a lease block. */
static void dhcpd_statement(struct import *im, const char *line, struct lease_entry *entry)
{
	char word[64];
	size_t size = 0;
	uint8_t *data;

	if (sscanf(line, "hardware %*63s %63[^;]", word) == 1) {
		set_mac(im, entry, word);
	} else if (strncmp(line, "starts ", 7) == 0) {
		if (!dhcpd_time(line + 7, &entry->granted_s))
			entry->granted_s = 0;
	} else if (strncmp(line, "ends ", 5) == 0) {
		if (!dhcpd_time(line + 5, &entry->expires_s))
			entry->active = false;
	} else if (strncmp(line, "binding state ", 14) == 0) {
		entry->active = strncmp(line + 14, "active", 6) == 0;
	} else if (strncmp(line, "abandoned", 9) == 0) {
		entry->active = false;
	} else if (strncmp(line, "client-hostname ", 16) == 0) {
		data = dhcpd_quoted(im, line, &size);
		if (data != NULL)
			entry->hostname = usual_name(im, import_copy(im, (char *)data, size));
	} else if (strncmp(line, "uid ", 4) == 0) {
		data = dhcpd_quoted(im, line, &size);
		if (data != NULL && size > 0 && size <= 255) {
			entry->client_id = data;
			entry->client_id_size = size;
		} else if (data == NULL) {
			set_client_id(im, entry, IMPORT_HEX,
				import_copy(im, line + 4, strcspn(line + 4, ";")));
		}
	}
}

/* The next statement: all up to `;`, `{` or `}`, with one blank for white space and without
 * remarks. NULL: no more. *line goes on to the statement's first line, *ret_end to its last. */
static char *dhcpd_next(struct strbuf *piece, const char **text, unsigned *line, unsigned *ret_end)
{
	const char *at = *text;
	size_t used = 0;
	bool quoted = false;

	*line = *ret_end;
	while (isspace((unsigned char)*at) || *at == '#') {
		at += *at == '#' ? strcspn(at, "\n") : 0;
		*line += *at == '\n' ? 1 : 0;
		at += *at != '\0' ? 1 : 0;
	}
	*ret_end = *line;
	if (*at == '\0')
		return NULL;
	const char *start = at;
	for (bool ends = false; *at != '\0' && !ends; at++) {
		ends = !quoted && strchr(";{}", *at) != NULL;
		quoted ^= *at == '"';
		at += quoted && at[0] == '\\' && at[1] != '\0' ? 1 : 0;
	}
	char *statement = piece_set(piece, start, (size_t)(at - start));
	for (size_t i = 0; statement[i] != '\0'; i++) {
		bool blank = isspace((unsigned char)statement[i]);

		*ret_end += statement[i] == '\n' ? 1 : 0;
		if (!blank || statement[used - 1] != ' ')
			statement[used++] = blank ? ' ' : statement[i];
	}
	statement[used] = '\0';
	*text = at;
	return statement;
}

/* Where the reader is in the file. A DHCPv6 lease is an iaaddr block within an ia-na block. */
struct dhcpd_reader {
	struct import *im;
	struct lease_list *list;
	struct import_at at;
	unsigned depth, entry_depth;
	struct lease_entry *entry; /* NULL: outside of a lease */
	struct lease_entry client; /* of the ia-na block; client_id NULL: outside of one */
	bool is_big_endian;
};

/* ia-na ID {, in quotes or hexadecimal: the IAID in the server's byte order, then the DUID. */
static bool dhcpd_client6(struct dhcpd_reader *reader, const char *statement)
{
	struct lease_entry read = {.client_id_size = 0};
	uint32_t iaid = 0;

	read.client_id = dhcpd_quoted(reader->im, statement, &read.client_id_size);
	if (read.client_id == NULL)
		set_client_id(reader->im, &read, IMPORT_HEX,
			import_copy(reader->im, statement + 6, strcspn(statement + 6, " {")));
	if (read.client_id_size < 4)
		return false;
	for (unsigned i = 0; i < 4; i++)
		iaid = iaid << 8 | read.client_id[reader->is_big_endian ? i : 3 - i];
	return set_duid(
		reader->im, &reader->client, iaid, read.client_id + 4, read.client_id_size - 4);
}

static void dhcpd_begin_lease(struct dhcpd_reader *reader, ipaddr ip)
{
	struct lease_entry *entry = reader->entry = add_entry(reader->list, reader->at);

	if (entry == NULL)
		return;
	*entry = reader->client;
	entry->ip = ip;
	entry->at = reader->at;
	reader->entry_depth = reader->depth;
}

static void dhcpd_open(struct dhcpd_reader *reader, const char *statement)
{
	static const char *const unsupported[] = {"ia-ta ", "ia-pd "};
	static const char *const of_omapi[] = {"host ", "group "};
	char text[TEXT_IP_BYTES];
	bool is_understood = true;
	ipaddr ip;

	if (++reader->depth == 1)
		reader->client = (struct lease_entry){.hostname = "", .active = true};
	if (reader->depth == 2 && reader->client.client_id != NULL &&
		strncmp(statement, "iaaddr ", 7) == 0) {
		is_understood = sscanf(statement, "iaaddr %39[0-9a-fA-F:] {", text) == 1 &&
				text_ip_parse(text, &ip) == 0;
		if (is_understood)
			dhcpd_begin_lease(reader, ip);
	} else if (reader->depth > 1) {
		return;
	} else if (sscanf(statement, "lease %15[0-9.] {", text) == 1 &&
		   text_ip_parse(text, &ip) == 0) {
		dhcpd_begin_lease(reader, ip);
	} else if (text_begins_with_any(statement, unsupported, ARRAY_COUNT(unsupported))) {
		reader->list->unsupported++;
	} else if (strncmp(statement, "ia-na ", 6) == 0) {
		is_understood = dhcpd_client6(reader, statement);
	} else if (text_begins_with_any(statement, of_omapi, ARRAY_COUNT(of_omapi))) {
		if (import_is_first(reader->im, (struct import_at){reader->at.file, 0}, "omapi"))
			import_remark(reader->im, IMPORT_LEFT_OUT, reader->at, NULL,
				"hosts and groups that were added by OMAPI are not leases. If the site file "
				"lacks them, run: pxectl import dhcpd dhcpd.conf %s",
				reader->at.file);
	} else {
		is_understood = strncmp(statement, "failover ", 9) == 0;
	}
	if (!is_understood)
		import_remark(reader->im, IMPORT_LEFT_OUT, reader->at, NULL, "not a dhcpd lease");
}

void lease_import_dhcpd(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list)
{
	static const char *const quiet[] = {"authoring-byte-order ", "server-duid "};
	struct dhcpd_reader reader = {.im = im, .list = ret_list, .at = {path, 0}};
	struct strbuf piece = {0};
	unsigned end = 1;
	char *statement;

	memset(ret_list, 0, sizeof *ret_list);
	while (!ret_list->is_cut &&
		(statement = dhcpd_next(&piece, &text, &reader.at.line, &end)) != NULL) {
		char last = statement[strlen(statement) - 1];

		if (last == '{')
			dhcpd_open(&reader, statement);
		else if (last == '}' && reader.depth > 0)
			reader.entry = reader.depth-- == reader.entry_depth ? NULL : reader.entry;
		else if (reader.entry != NULL && reader.depth == reader.entry_depth)
			dhcpd_statement(im, statement, reader.entry);
		else if (reader.depth == 1 && strncmp(statement, "cltt ", 5) == 0)
			dhcpd_time(statement + 5, &reader.client.granted_s);
		else if (reader.depth == 0 &&
			 !text_begins_with_any(statement, quiet, ARRAY_COUNT(quiet)))
			import_remark(im, IMPORT_LEFT_OUT, reader.at, NULL, "not a dhcpd lease");
		else if (reader.depth == 0)
			reader.is_big_endian |=
				strcmp(statement, "authoring-byte-order big-endian;") == 0;
	}
	free(piece.text);
	if (reader.entry !=
		NULL) { /* the server was stopped while it wrote: dhcpd, too, forgets it */
		import_remark(im, IMPORT_LEFT_OUT, reader.entry->at, NULL,
			"the file ends within this lease");
		ret_list->count--;
	}
	for (size_t i = 0; i < ret_list->count; i++)
		ret_list->entry[i].active &=
			ret_list->entry[i].mac_size > 0 || ip_is6(ret_list->entry[i].ip);
	supersede(ret_list);
}

/* --- of one machine --- */

bool lease_entry_runs(const struct lease_entry *entry, uint64_t now_s)
{
	return entry->active && !entry->superseded && entry->expires_s > now_s;
}

bool lease_entry_has_ended(const struct lease_entry *entry, uint64_t now_s)
{
	return !entry->superseded && !lease_entry_runs(entry, now_s) &&
	       entry->mac_size + entry->client_id_size > 0;
}

/* An entry and how its subnet knows its machine. */
struct owned {
	struct lease_entry *entry;
	size_t subnet, id_size;
	const uint8_t *id;
};

static int by_owner(const struct owned *one, const struct owned *other)
{
	if (one->subnet != other->subnet)
		return one->subnet < other->subnet ? -1 : 1;
	if (one->id_size != other->id_size)
		return one->id_size < other->id_size ? -1 : 1;
	return memcmp(one->id, other->id, one->id_size);
}

/* The one granted last comes last, or the one that runs longest, or stands last in the file. */
static int by_owner_and_time(const void *a, const void *b)
{
	const struct owned *one = a, *other = b;
	int order = by_owner(one, other);

	if (order != 0)
		return order;
	if (one->entry->granted_s != other->entry->granted_s)
		return one->entry->granted_s < other->entry->granted_s ? -1 : 1;
	if (one->entry->expires_s != other->entry->expires_s)
		return one->entry->expires_s < other->entry->expires_s ? -1 : 1;
	return (one->entry > other->entry) - (one->entry < other->entry);
}

static size_t subnet_index(const struct lease_subnet *subnets, size_t count, ipaddr ip)
{
	size_t at = 0;

	while (at < count && (ip < subnets[at].first || ip > subnets[at].last))
		at++;
	return at;
}

static bool find_owner(struct lease_entry *entry, const struct lease_subnet *subnets, size_t count,
	struct owned *ret_owned)
{
	size_t at = subnet_index(subnets, count, entry->ip);

	if (at == count)
		return false;
	bool by_id = ip_is6(entry->ip) ? subnets[at].by_client_id || entry->mac_size == 0
				       : subnets[at].by_client_id &&
						 entry->client_id_size >= CLIENT_ID_LEAST &&
						 entry->client_id_size <= CLIENT_ID_MOST;
	*ret_owned = (struct owned){.entry = entry,
		.subnet = at,
		.id = by_id ? entry->client_id : entry->mac,
		.id_size = by_id ? entry->client_id_size : entry->mac_size};
	return true;
}

size_t lease_import_choose(const struct lease_list *list, const struct lease_subnet *subnets,
	size_t subnet_count, uint64_t now_s)
{
	struct owned *owned = mem_calloc(list->count + 1, sizeof *owned);
	size_t count = 0, older = 0;

	for (size_t i = 0; i < list->count; i++)
		if (lease_entry_runs(&list->entry[i], now_s))
			count += find_owner(&list->entry[i], subnets, subnet_count, &owned[count]);
	qsort(owned, count, sizeof *owned, by_owner_and_time);
	for (size_t i = count; i-- > 1;) {
		if (by_owner(&owned[i - 1], &owned[i]) != 0)
			continue;
		const struct lease_entry *newer = owned[i].entry->newer;
		owned[i - 1].entry->newer = newer != NULL ? newer : owned[i].entry;
		older++;
	}
	free(owned);
	return older;
}
