/* node/boot/vars/boot_vars.h: what {{names}} mean for one machine: the values of template_names.h, and
 * "vars.NAME" by the levels of the configuration.
 *
 * Pure. Everything is borrowed from source, client, choice and base_urls, which must stay as they
 * are while the variables are used.
 */
#ifndef NODE_BOOT_BOOT_VARS_H
#define NODE_BOOT_BOOT_VARS_H

#include "node/boot/boot.h"
#include "node/boot/boot_choice.h"
#include "node/boot/boot_url.h"
#include "proto/base/text.h"
#include "proto/diag/diag.h"
#include "proto/rule/machine/hardware.h"
#include "proto/rule/profile/args.h"
#include "proto/template/template.h"
#include "store/model/state/levels.h"

#define BOOT_VARS_FROM_BYTES 96
#define BOOT_VARS_URL_MAX    160 /* of one node */

struct boot_vars {
	const struct boot_source *source;
	const struct boot_client *client;
	const struct boot_choice *choice;
	struct model_levels levels;
	/* Asked for the names that a text uses and that are not defined; may be NULL. */
	const struct template_values *fallback;
	char *missing; /* optional: receives the variable that a rendering lacks, without "vars." */
	bool lacks_ip4; /* it boots by IPv6 and has no IPv4 address: {{ip}} and its network are IPv6 */
	bool is_ip6_only; /* nothing suggests that the machine can get an IPv4 address */
	/* "" is not defined, unless it is said otherwise. */
	char mac[TEXT_HWADDR_BYTES], mac_dash[TEXT_HWADDR_BYTES];
	char ip[TEXT_IP_BYTES], ip4[TEXT_IP_BYTES], ip6[TEXT_IP_BYTES];
	char name[64];
	char hostname[64];
	char uuid[TEXT_UUID_BYTES];
	char arch[32];
	char base_url[BOOT_VARS_URL_MAX];
	char base_urls[1024];
	char node[64];
	char server[BOOT_VARS_URL_MAX];
	char gateway[TEXT_IP_BYTES]; /* may be "": it has none; also the next four */
	char netmask[TEXT_IP_BYTES];
	char dns[256];
	char domain[256];
	char subnet[64];
	uint32_t mtu; /* as DHCP sends it; 0: not set */
	char phone_home[BOOT_VARS_URL_MAX + 64 + BOOT_TICKET_BYTES];
	char permit_url[BOOT_VARS_URL_MAX + 192 + BOOT_TICKET_BYTES];
	char ticket[BOOT_TICKET_BYTES];
	char image[BOOT_REFERENCE_BYTES]; /* NAME@DIGITS */
	char disk_image[BOOT_REFERENCE_BYTES];
	char once[24];
	const char *planned_serial;
	bool permit_names_arming; /* also after the end of the boot, when `once` is empty */
	bool is_for_ipxe;         /* see boot_vars_for_ipxe() */
	struct boot_fact {
		const char *name;
		char value[HARDWARE_TEXT_BYTES];
	} facts[16]; /* the hw. values that are defined */
	size_t fact_count;
	char image_url[BOOT_VARS_URL_MAX + BOOT_REFERENCE_BYTES];
	char iso_url[BOOT_VARS_URL_MAX + BOOT_REFERENCE_BYTES + BOOT_URL_PATH_BYTES];
	char syslog[BOOT_VARS_URL_MAX];       /* "": the cluster takes no log lines */
	char root_server[TEXT_IP_HOST_BYTES]; /* "": there is no service address */
};

/* choice: of boot_choose(), after boot_choose_of_menu(). base_urls: this node's first; there may be
 * none. */
void boot_vars_init(struct boot_vars *vars, const struct boot_source *source,
	const struct boot_client *client, const struct boot_choice *choice,
	const char *const *base_urls, size_t base_url_count);

/* Makes the values name base_urls[index], because the nodes before it have failed. {{root_server}}
 * remains a service address, so that a mount can fail over. */
void boot_vars_fall_back(
	struct boot_vars *vars, const char *const *base_urls, size_t base_url_count, size_t index);

/* For an iPXE script: what is not known is what iPXE knows (${mac}, ${ip}, ${uuid}), and if
 * `rounds`, {{base_url}} is ${base}, the node that the script is trying. */
void boot_vars_for_ipxe(struct boot_vars *vars, bool rounds);

/* The value of a name, and where it comes from ("host n07", "cluster", "built in", ...; ret_from
 * may be NULL). NULL: not defined. A private key in ssh_key is hidden (private_key.h). The values of
 * boot_installed.h exist only in a rendering. */
const char *boot_vars_value(
	const struct boot_vars *vars, const char *name, char ret_from[BOOT_VARS_FROM_BYTES]);
/* Returns true if the host itself sets the variable. `name` has no "vars.". */
bool boot_vars_is_hosts(const struct boot_vars *vars, const char *name);

/* Fill in arguments or a loader's script; `what` names it in errors ("args"). 0 and heap text, or
 * an error of template_render() with all that an operator needs in ret_error: template, line and
 * variable. ret_bytes may be NULL. */
int boot_vars_render(const struct boot_vars *vars, const char *what, const char *text,
	char **ret_text, size_t *ret_bytes, struct diag *ret_error);

/* The same for a template of the profile. */
int boot_vars_render_template(const struct boot_vars *vars, const Pxe__Template *template,
	char **ret_text, struct diag *ret_error);

/* The same for a file of a diskless system. */
int boot_vars_render_file(const struct boot_vars *vars, const char *what, const char *text,
	char **ret_text, struct diag *ret_error);

/* Words an error that template_render() has returned for the template, as the functions above do. */
void boot_vars_explain_error(const struct boot_vars *vars, const Pxe__Template *template, int err,
	const struct template_place *place, const char *reason, struct diag *ret_error);

/* What a variable holds is text, and iPXE has no way to write "${": 0, or -EINVAL with a line if a
 * variable of the kernel's arguments has it. In the arguments themselves it is iPXE's. */
int boot_vars_check_args(const struct boot_vars *vars, struct diag *ret_error);
/* 0, or -EINVAL with a line if the arguments need IPv4 and the cluster knows of none. Another server
 * may still assign IPv4 addresses, so this is no reason to withhold a boot script. */
int boot_vars_check_ip4(const struct boot_vars *vars, struct diag *ret_error);
/* The first of these kernel arguments that requires IPv4, or NULL. */
const char *boot_ip4_argument(const char *args);
/* args_check() for rendered arguments, with its error as a diagnostic. */
bool boot_args_check(enum args_program program, const char *args, struct diag *ret_error);
/* The kernel's arguments, filled in: the profile's, then what subnet, groups and host add. One
 * line, control bytes as blanks, translated by args_copied.h. As boot_vars_render(). */
int boot_vars_render_args(const struct boot_vars *vars, char **ret_args, struct diag *ret_error);
/* What reads this template of the chosen profile. */
enum template_use boot_vars_use_of(const struct boot_vars *vars, const Pxe__Template *template);

/* The levels that may add kernel arguments. A unified kernel image takes none. */
static inline size_t boot_args_level_count(const struct boot_vars *vars)
{
	return vars->choice->profile->uki ? 0 : vars->levels.count;
}

#endif
