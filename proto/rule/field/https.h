/* proto/rule/field/https.h: what the settings say about HTTPS for machines. Pure. */
#ifndef PROTO_RULE_HTTPS_H
#define PROTO_RULE_HTTPS_H

#include "proto/rule/field/defaults.h"

/* 0: HTTPS is off. `settings` may be NULL. */
static inline uint16_t https_port_of(const Pxe__Settings *settings)
{
	if (settings == NULL || !toggle_is_on(settings->https, DEFAULT_HTTPS))
		return 0;
	return settings->https_port != 0 ? (uint16_t)settings->https_port : DEFAULT_HTTPS_PORT;
}

#endif
