#include "proto/wire/service/dns_label.h"

#include "proto/base/array.h"

#include <ctype.h>
#include <string.h>

/* Who has one of these is trusted by other machines. */
static const char *const services[] = {"localhost", "wpad", "isatap"};

bool dns_label_is_below(const char *name, const char *domain)
{
	const size_t bytes = strlen(name), domain_bytes = strlen(domain);

	return bytes > domain_bytes + 1 && name[bytes - domain_bytes - 1] == '.' &&
	       strcmp(name + bytes - domain_bytes, domain) == 0;
}

void dns_label(const char *text, bool joins, char ret_label[DNS_LABEL_MAX + 1])
{
	size_t bytes = joins ? strlen(text) : strcspn(text, "."), used = 0;

	for (size_t i = 0; i < bytes && used < DNS_LABEL_MAX; i++) {
		unsigned char c = (unsigned char)text[i];
		if (isalnum(c) && c < 0x80)
			ret_label[used++] = (char)tolower(c);
		else if (used > 0 && (c == '-' || ret_label[used - 1] != '-'))
			ret_label[used++] = '-';
	}
	while (used > 0 && ret_label[used - 1] == '-')
		used--;
	ret_label[used] = '\0';
	for (size_t i = 0; i < ARRAY_COUNT(services); i++)
		if (strcmp(ret_label, services[i]) == 0)
			ret_label[0] = '\0';
}

bool dns_label_domain(const char *stored, char ret_domain[DHCP4_DOMAIN_BYTES])
{
	size_t used = 0;

	for (; *stored != '\0' && used + 1 < DHCP4_DOMAIN_BYTES; stored++)
		if (*stored != '.' || (used > 0 && ret_domain[used - 1] != '.'))
			ret_domain[used++] = (char)tolower((unsigned char)*stored);
	if (used > 0 && ret_domain[used - 1] == '.')
		used--;
	ret_domain[used] = '\0';
	return dhcp4_domain_is_valid(ret_domain);
}
