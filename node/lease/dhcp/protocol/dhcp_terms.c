#include "node/lease/dhcp/protocol/dhcp_terms.h"

#define REPLY_DELAY_MAX_MS 10000 /* clients give up after little more */

void dhcp_terms_of(const struct model_levels *levels, struct dhcp_terms *ret_terms)
{
	struct dhcp_terms terms = {.overload = DEFAULT_OVERLOAD,
		.broadcast = DEFAULT_BROADCAST,
		.echo_client_id = DEFAULT_ECHO_CLIENT_ID,
		.rapid_commit = DEFAULT_RAPID_COMMIT,
		.tell_name = DEFAULT_TELL_NAME};
	for (size_t i = 0; i < levels->count; i++) {
		const Pxe__Quirks *quirks = levels->level[i].quirks;
		if (quirks == NULL)
			continue;
		terms.overload = toggle_is_on(quirks->overload, terms.overload);
		terms.broadcast = toggle_is_on(quirks->broadcast, terms.broadcast);
		terms.echo_client_id = toggle_is_on(quirks->echo_client_id, terms.echo_client_id);
		terms.rapid_commit = toggle_is_on(quirks->rapid_commit, terms.rapid_commit);
		terms.tell_name = toggle_is_on(quirks->tell_name, terms.tell_name);
		if (quirks->reply_delay_ms != 0)
			terms.reply_delay_ms = quirks->reply_delay_ms;
	}
	if (terms.reply_delay_ms > REPLY_DELAY_MAX_MS)
		terms.reply_delay_ms = REPLY_DELAY_MAX_MS;
	*ret_terms = terms;
}

void dhcp_terms_times(const Pxe__Subnet *subnet, uint32_t lease_s, uint32_t usual_rebind_s,
	uint32_t *ret_renew_s, uint32_t *ret_rebind_s)
{
	uint32_t renew_s = lease_s / 2, rebind_s = usual_rebind_s;
	if (lease_s < 3) {
		*ret_renew_s = *ret_rebind_s = 1;
		return;
	}
	if (subnet != NULL && subnet->renew_s != 0 && subnet->renew_s <= lease_s - 2)
		renew_s = subnet->renew_s;
	if (subnet != NULL && subnet->rebind_s != 0 && subnet->rebind_s < lease_s)
		rebind_s = subnet->rebind_s;
	if (rebind_s <= renew_s)
		rebind_s = renew_s + (lease_s - renew_s) / 2;
	*ret_renew_s = renew_s;
	*ret_rebind_s = rebind_s;
}
