/* Kea's Dhcp4 and Dhcp6 sections and their global settings. Values that no reader used are reported at the end. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* As kea-dhcp4 2.2 answers: classes are weaker than subnets for options, but stronger for the
 * fields of the message and for lease times. */
static const struct old_rules rules = {
	.known = OLD_KNOWN_BY_SUBNET,
	.of_options = {0, 2, 3, 4, 1, 0, 5},
	.of_boot = {0, 1, 2, 3, 4, 0, 5},
	.leases_as_boot = true,
	.first_class_wins = true,
};

static void say_settings(struct kea *kea, struct yaml_node *map)
{
	const struct yaml_node *echo = import_json_take(map, "echo-client-id");
	const char *decline = import_json_text(map, "decline-probation-period");
	uint64_t seconds;

	if (echo != NULL && echo->text != NULL)
		old_say_number(kea->old, kea->old->global, import_json_at(echo), NULL,
			OLD_ECHO_CLIENT_ID, strcmp(echo->text, "true") == 0 ? 1 : 0);
	if (decline != NULL && text_u64_parse(decline, UINT32_MAX, &seconds) == 0)
		import_set_lease(kea->im, import_cluster(kea->im), "decline", seconds);
}

/* An interface may be written as "eth0/10.0.0.1". */
static void read_own_addresses(struct kea *kea, const struct yaml_node *map)
{
	const struct yaml_node *config = yaml_child(map, "interfaces-config");
	const struct yaml_node *list = config != NULL && config->kind == YAML_MAP
					       ? yaml_child(config, "interfaces")
					       : NULL;

	for (const struct yaml_node *at = list != NULL ? list->first : NULL; at != NULL;
		at = at->next)
		if (at->text != NULL && strchr(at->text, '/') != NULL)
			old_add_name(kea->old, &kea->old->own, strchr(at->text, '/') + 1);
}

static void read_lookup(struct kea *kea, struct yaml_node *map)
{
	kea->is_global_early = import_json_flag(map, "early-global-reservations-lookup", false);
	kea->identifiers = import_json_first(map, "host-reservation-identifiers");
	for (struct yaml_node *at = kea->identifiers; at != NULL; at = at->next) {
		at->mark = at->text != NULL;
		if (at != kea->identifiers && !kea->old->is_ip6 && at->text != NULL &&
			strcmp(at->text, "hw-address") == 0)
			old_look(kea->old, kea->old->global, import_json_at(at),
				"host-reservation-identifiers: the cluster looks up hosts by MAC "
				"address first. Check clients that match two reservations");
	}
}

/* A section of either family, whose reader is set up for the first one. */
static void read_section(struct kea *kea, struct old *old, struct yaml_node *map)
{
	if (kea->old == NULL) {
		*kea = (struct kea){.im = old->im, .old = old, .class_name = ""};
		if (!old->is_ip6)
			kea_standard_definitions(kea);
		old_say_number(old, old->global, (struct import_at){map->file, 0}, NULL, OLD_LEASE,
			KEA_LEASE_S);
	}
	kea->class_count = 0;
	kea->relays = NULL;
	kea_say(kea, map, old->global);
	if (!old->is_ip6) {
		say_settings(kea, map);
		read_own_addresses(kea, map);
	}
	read_lookup(kea, map);
	kea_hooks(kea, map);
	kea_classes(kea, map);
	kea_subnets(kea, map);
	kea_end_classes(kea);
	(void)import_json_take(map, "lease-database"); /* so that kea_report_rest() looks inside */
	(void)import_json_take(map, "dhcp-ddns");
	(void)import_json_take(map, "compatibility");
}

/* `readers`: for IPv4 and IPv6. */
static int read_text(struct old *old, struct kea readers[2], const char *path, const char *text)
{
	struct kea file = {.im = old->im, .old = old};
	struct yaml_node *root = import_is_of(old->im, path, text, "kea")
					 ? import_json_parse(old->im, path, text)
					 : NULL;

	if (root == NULL)
		return -EINVAL;
	root->mark = true;
	struct yaml_node *dhcp4 = import_json_take(root, "Dhcp4");
	struct yaml_node *dhcp6 = import_json_take(root, "Dhcp6");
	if ((dhcp4 == NULL && dhcp6 == NULL) || (dhcp4 != NULL && dhcp4->kind != YAML_MAP) ||
		(dhcp6 != NULL && dhcp6->kind != YAML_MAP)) {
		kea_left_out(&file, root, "the file has no \"Dhcp4\" or \"Dhcp6\" section");
		return -EINVAL;
	}
	if (dhcp4 != NULL)
		read_section(&readers[0], old, dhcp4);
	if (dhcp6 != NULL && dhcp6->first != NULL)
		read_section(&readers[1], old_ip6(old), dhcp6);
	if (!old_is_too_large(old))
		kea_report_rest(&file, root);
	return 0;
}

struct old *kea_read(
	struct import *im, const struct import_source *sources, size_t count, int *ret_error)
{
	struct old *old = old_new(im, "kea", &rules);
	struct kea readers[2] = {{.old = NULL}, {.old = NULL}};

	*ret_error = 0;
	for (size_t i = 0; i < count; i++) {
		const struct import_at nowhere = {NULL, 0};
		size_t bytes;
		const char *text = sources[i].text != NULL
					   ? sources[i].text
					   : import_open(im, sources[i].path, nowhere, &bytes);
		int error = text == NULL ? -ENOENT : read_text(old, readers, sources[i].path, text);

		*ret_error = error != 0 ? error : *ret_error;
	}
	free(readers[0].classes);
	free(readers[1].classes);
	return old;
}

int import_kea(struct import *im, const struct import_source *sources, size_t count)
{
	int error;
	const int result = old_site(kea_read(im, sources, count, &error));

	return error != 0 ? error : result;
}
