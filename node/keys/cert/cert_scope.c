#include "node/keys/cert/cert_scope.h"

#include "proto/base/text.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#define SUBTREE_DER_BYTES 4 /* two tags and two lengths */

/* Browsers reject all certificates of an authority that has one malformed constraint. */
static bool is_dns_name(const char *name)
{
	for (;;) {
		size_t bytes = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");
		if (bytes == 0 || name[0] == '-' || name[bytes - 1] == '-')
			return false;
		if (name[bytes] != '.')
			return name[bytes] == '\0' && strspn(name, "0123456789") < bytes;
		name += bytes + 1;
	}
}

static bool parse(const char *text, struct cert_subtree *ret_subtree)
{
	ipaddr ip = 0;
	bool is_ip = text_ip_parse(text, &ip) == 0;
	unsigned prefix = ip_bits(ip);

	*ret_subtree = (struct cert_subtree){.prefix = 0};
	if (is_ip || text_cidr_parse(text, &ip, &prefix) == 0) {
		ret_subtree->prefix = prefix;
		ret_subtree->network = ip_network(ip, prefix);
		text_cidr_format(ret_subtree->network, prefix, ret_subtree->text);
		return prefix > 0;
	}
	if (strlen(text) >= CERT_NAME_BYTES)
		return false;
	for (size_t i = 0; text[i] != '\0'; i++)
		ret_subtree->text[i] = (char)tolower((unsigned char)text[i]);
	return is_dns_name(ret_subtree->text);
}

static bool contains(const struct cert_subtree *outer, const struct cert_subtree *inner)
{
	size_t outer_bytes = strlen(outer->text), inner_bytes = strlen(inner->text);

	if (outer->prefix != 0 || inner->prefix != 0)
		return outer->prefix != 0 && inner->prefix >= outer->prefix &&
		       ip_in(inner->network, outer->network, outer->prefix);
	return inner_bytes >= outer_bytes &&
	       strcmp(inner->text + inner_bytes - outer_bytes, outer->text) == 0 &&
	       (inner_bytes == outer_bytes || inner->text[inner_bytes - outer_bytes - 1] == '.');
}

static bool has(const struct cert_scope *scope, const struct cert_subtree *subtree)
{
	for (size_t i = 0; i < scope->count; i++)
		if (contains(&scope->subtree[i], subtree))
			return true;
	return false;
}

int cert_scope_add(struct cert_scope *scope, const char *text)
{
	struct cert_subtree subtree;
	size_t bytes;

	if (!parse(text, &subtree))
		return -EINVAL;
	if (has(scope, &subtree))
		return 0;
	bytes = SUBTREE_DER_BYTES +
		(subtree.prefix != 0 ? 2 * ip_bits(subtree.network) / 8 : strlen(subtree.text));
	if (scope->count == CERT_SCOPE_MAX || scope->der_bytes + bytes > CERT_SCOPE_DER_BYTES)
		return -ENOSPC;
	scope->subtree[scope->count++] = subtree;
	scope->der_bytes += bytes;
	return 0;
}

bool cert_scope_permits(const struct cert_scope *scope, const char *name)
{
	struct cert_subtree subtree;

	return scope->count == 0 || (parse(name, &subtree) && has(scope, &subtree));
}
