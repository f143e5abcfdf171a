/* dhcpd serves one address family, chosen on its command line. Which one a file is for follows from
 * its statements. A file of hosts may be for both. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include <string.h>

/* With a blank around each. */
static const char statements4[] =
	" subnet range fixed-address filename next-server server-name uid max-lease-time"
	" min-lease-time abandon-lease-time always-broadcast echo-client-id use-host-decl-names"
	" ping-check ignore-client-uids vendor-option-space site-option-space ";
static const char statements6[] =
	" subnet6 pool6 range6 prefix6 fixed-address6 fixed-prefix6 preferred-lifetime ia-na ";

static bool is_among(const char *word, const char *list)
{
	char blanked[32];

	snprintf(blanked, sizeof blanked, " %.28s ", word);
	return strcasestr(list, blanked) != NULL;
}

unsigned dhcpd_family_of(const struct dhcpd *dd)
{
	const char *first = dhcpd_word(dd, 0);
	const char *option = dhcpd_word(dd, dhcpd_is(dd, 0, "host-identifier") ? 2 : 1);

	if (is_among(first, " option supersede host-identifier ") &&
		(strncasecmp(option, "dhcp6.", 6) == 0 || strncasecmp(option, "vsio.", 5) == 0))
		return DHCPD_IP6;
	return is_among(first, statements6)   ? DHCPD_IP6
	       : is_among(first, statements4) ? DHCPD_IP4
					      : 0;
}

bool dhcpd_skip_family(struct dhcpd *dd)
{
	if (dhcpd_family_of(dd) != (dd->old->is_ip6 ? DHCPD_IP4 : DHCPD_IP6))
		return false;
	if (dd->has_ip6 && dd->statement.end != '{')
		import_ignore(dd->im, DHCPD_OTHER_FAMILY);
	else
		dhcpd_left_out(dd,
			"%.80s: dhcpd did not use this in a file for IPv%d; import the file for IPv%d too",
			dhcpd_text(dd, 0), dd->old->is_ip6 ? 6 : 4, dd->old->is_ip6 ? 4 : 6);
	return true;
}

/* The families of the file's statements, includes too; *ret_subnets: of its subnets. */
static unsigned survey(
	const struct import *im, const struct import_source *source, unsigned *ret_subnets)
{
	struct import *scratch = import_new();
	struct dhcpd *dd = import_alloc(scratch, sizeof *dd);
	unsigned families = 0;

	dd->im = scratch;
	if (!import_has_files(im))
		import_no_files(scratch);
	*ret_subnets = 0;
	dhcpd_push(dd, source->path, source->text, (struct import_at){NULL, 0});
	while ((*ret_subnets & DHCPD_IP4) == 0 && dhcpd_next(dd)) {
		families |= dhcpd_family_of(dd);
		if (dhcpd_is(dd, 0, "subnet") || dhcpd_is(dd, 0, "subnet6"))
			*ret_subnets |= dhcpd_family_of(dd);
		else if (dhcpd_is(dd, 0, "include"))
			dhcpd_push(dd, dhcpd_word(dd, 1), NULL, dd->statement.at);
	}
	import_free(scratch);
	return families;
}

unsigned dhcpd_families(struct import *im, const struct import_source *sources, size_t count,
	unsigned *ret_families)
{
	unsigned all = 0;

	for (size_t i = 0; i < count; i++) {
		unsigned subnets = 0;

		ret_families[i] = sources[i].text != NULL ? survey(im, &sources[i], &subnets) : 0;
		if (subnets != 0)
			ret_families[i] = (subnets & DHCPD_IP4) != 0 ? DHCPD_IP4 : DHCPD_IP6;
		all |= ret_families[i];
	}
	all = all != 0 ? all : DHCPD_IP4;
	for (size_t i = 0; i < count; i++)
		if (sources[i].text != NULL && ret_families[i] == 0)
			ret_families[i] = all == DHCPD_IP6 ? DHCPD_IP6 : DHCPD_IP4;
	return all;
}
