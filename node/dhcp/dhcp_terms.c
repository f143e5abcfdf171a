#include "node/dhcp/dhcp_terms.h"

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
