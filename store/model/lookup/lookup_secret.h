/* store/model/lookup/lookup_secret.h: the secrets of templates, and who may receive them [P9]. Pure.
 *
 * {{secret.NAME}} is the vault's "var/NAME/HOST", else "var/NAME". It goes to one boot:
 *
 *   ARMED --BootClaim from the host's address--> CLAIMED --BootGive--> CLAIMED, Once.given_ms set
 *
 * - Once.secrets says whether these rules apply. While the boot is open it agrees with
 *   rule_profile_uses_secrets(), because a profile change that would break this is refused.
 * - Each claim is checked, also a repeated one. DENIED changes nothing.
 * - The first BootGive uses up the remaining tries. The same address may repeat it for
 *   MODEL_GIVE_AGAIN_MS, so that a download survives the loss of a node [P5].
 * - A BootEnd, unless SILENT, must carry Once.boot and Once.armed_ms. A success before the
 *   BootGive ends the boot as FAILED.
 * - A boot that has not received its secrets ONCE_GIVE_WITHIN_MS after it was armed or last
 *   claimed is overdue (once_is_overdue()).
 *
 * A node proposes the command and follows the verdict. It must not refuse by its own copy of the
 * state, which may lack the newest lease.
 */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_SECRET_H
#define STORE_MODEL_LOOKUP_LOOKUP_SECRET_H

#include "store/model/model.h"

#define MODEL_GIVE_AGAIN_MS 120000

#define MODEL_VAR_SECRET_PREFIX "var/"
#define MODEL_VAR_SECRET_BYTES  (MODEL_SECRET_NAME_MAX + 1)

/* The vault's name for a template's secret; host: "" for the value that all hosts share. */
void model_var_secret_name(
	const char *name, const char *host, char ret_name[MODEL_VAR_SECRET_BYTES]);
/* The HOST of "var/NAME/HOST"; "" for "var/NAME"; NULL: the name is of another kind. */
const char *model_var_secret_host(const char *vault_name);
/* The record that {{secret.NAME}} means for this host; NULL: it is not set. */
const Pxe__Secret *model_var_secret(const struct model *model, const char *name, const char *host);

/* Is the address tied to the host? It is if the host's machine has its lease. Unless another
 * machine has, it also is if the host reserves it, or if it is the SLAAC address (EUI-64) of one of
 * the host's MAC addresses in a subnet of the cluster. */
bool model_ip_is_of_host(
	const struct model *model, const Pxe__Host *host, ipaddr ip, uint64_t now_ms);
/* May the boot that has claimed `once` continue from this address? Boot loaders do not renew their
 * lease, so the address of the claim counts until another machine leases it. */
bool model_once_admits_ip(
	const struct model *model, const Pxe__Once *once, ipaddr ip, uint64_t now_ms);
/* Why no address can be tied to the host, in static text; NULL: one can. */
const char *model_host_why_no_ip(const struct model *model, const Pxe__Host *host);

#endif
