#include "node/boot/boot_https.h"

#include "node/boot/boot_choice.h"
#include "node/boot/boot_service.h"
#include "node/boot/boot_tls.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"

#include <assert.h>
#include <stdio.h>

#define HTTPS_URL_PORT 443 /* that a URL implies */

static size_t ready_count(const struct boot_source *source)
{
	return source->tls != NULL && source->tls->port != 0 ? source->tls->ready_count : 0;
}

/* 0 if the member is gone or has no usable address of the family and interface of `like`. */
static ipaddr ready_ip(const struct boot_source *source, size_t index, ipaddr like)
{
	const Pxe__Member *member = source->member(source->ctx, source->tls->ready[index]);
	ipaddr ip = msg_member_ip_on(member, boot_interface_of(source, like), ip_is6(like));

	return ip_is6(ip) && ip_is_link_local(ip) ? 0 : ip;
}

bool boot_https_is_ready(const struct boot_source *source, ipaddr ip)
{
	if (ip == 0 || ready_count(source) == 0)
		return false;
	for (size_t i = 0; i < ready_count(source); i++)
		if (ready_ip(source, i, ip) == ip)
			return true;
	return boot_tls_is_ready(source->tls, boot_service_owner(source, ip));
}

ipaddr boot_https_server(const struct boot_source *source, ipaddr ip)
{
	ipaddr found = boot_https_is_ready(source, ip) ? ip : 0;

	for (size_t i = 0; found == 0 && i < ready_count(source); i++)
		found = ready_ip(source, i, ip);
	return found;
}

void boot_https_base(const struct boot_source *source, ipaddr ip, char ret_url[BOOT_URL_BASE_BYTES])
{
	struct strbuf url = strbuf_over(ret_url, BOOT_URL_BASE_BYTES);

	assert(ready_count(source) > 0);
	strbuf_printf(&url, "https://%s", TEXT_IP_HOST(ip));
	if (source->tls->port != HTTPS_URL_PORT)
		strbuf_printf(&url, ":%u", source->tls->port);
}

bool boot_https_is_enrolled(
	const struct boot_source *source, const struct boot_client *client, char ret_from[96])
{
	struct model_levels room;
	const struct model_levels *levels = boot_levels(source, client, &room);

	for (size_t i = levels->count; i > 0; i--) {
		const struct model_level *level = &levels->level[i - 1];
		if (level->https_boot == PXE__TOGGLE__TOGGLE_UNSET)
			continue;
		if (ret_from != NULL)
			snprintf(ret_from, 96, "%.16s %.63s", level->kind, level->name);
		return toggle_is_on(level->https_boot, DEFAULT_HTTPS_BOOT);
	}
	if (ret_from != NULL)
		ret_from[0] = '\0';
	return DEFAULT_HTTPS_BOOT;
}
