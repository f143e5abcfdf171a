/* proto/rule/field/defaults.h: the values that apply to settings which are not set. Pure.
 *
 * The field table (field.c) shows these constants and the nodes use them, so the two cannot differ.
 * The model uses the times and percentages while it applies commands: changing one of them needs a
 * feature level. They have no suffix, because help texts quote them.
 */
#ifndef PROTO_RULE_DEFAULTS_H
#define PROTO_RULE_DEFAULTS_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define DEFAULT_LEASE_S                3600
#define DEFAULT_LEASE_MIN_S            60
#define DEFAULT_MCLT_S                 600
#define DEFAULT_OFFER_S                60
#define DEFAULT_DECLINE_S              3600 /* of a new cluster */
#define DEFAULT_TIME_LIMIT_H           2    /* for each try of a one-time boot */
#define DEFAULT_ARMING_LIMIT_S         86400
#define DEFAULT_RESERVE_PERCENT        50
#define DEFAULT_RESERVE_MEMBER_PERCENT 10 /* per node, with three or more voters */
#define DEFAULT_KNOWN_PERCENT          10
#define DEFAULT_UNKNOWN_PER_S          2500
#define DEFAULT_API_PORT               7443
#define DEFAULT_HTTPS_PORT             443

#define DEFAULT_PROBE               true
#define DEFAULT_SYSLOG              false
#define DEFAULT_NFS                 true
#define DEFAULT_BOOT_INTERFACE_ONLY false
#define DEFAULT_API                 false
#define DEFAULT_HTTPS               false
#define DEFAULT_HTTPS_BOOT          false
#define DEFAULT_RETAIN_LEASES       true
#define DEFAULT_SERVICE_MAC         false
#define DEFAULT_HTTP_TAKEOVER       true
#define DEFAULT_FIREWALL_CHECK      true

/* Quirks. */
#define DEFAULT_OVERLOAD       false
#define DEFAULT_BROADCAST      false
#define DEFAULT_ECHO_CLIENT_ID true
#define DEFAULT_RAPID_COMMIT   false
#define DEFAULT_TELL_NAME      true

static inline bool toggle_is_on(Pxe__Toggle toggle, bool by_default)
{
	return by_default ? toggle != PXE__TOGGLE__TOGGLE_NO : toggle == PXE__TOGGLE__TOGGLE_YES;
}

#endif
