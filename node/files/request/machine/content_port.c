/* A request for a template that comes from another port than the one that booted.
 *
 * Proxmox's installer configures all ports, and posts to a URL that cannot name the machine. The
 * body lists the machine's MAC addresses. The client writes that list, and some addresses are the same
 * in many machines, such as that of a BMC's USB adapter. The list therefore counts only if it has
 * the address of the sender, and that of a port which has just started the profile [P10].
 *
 * It is no proof of identity. A client that forges the list gets the answers of a machine that is being
 * installed, but no secret, because content_ticket_guard_template() checks the sender's own address [P9].
 */
#include "node/files/request/machine/content_boot.h"

#include "proto/base/clock.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/profile/initrd.h"
#include "store/model/lookup/lookup_once.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* From a boot script to the installer's request. The machine loads a whole ISO in between. */
#define PORT_RECENT_MS (60ull * 60 * 1000)

#define PORT_REPORT_EVERY_MS 1000

struct ports {
	struct port {
		uint8_t mac[16];
		size_t mac_bytes;
	} port[MODEL_OWN_MACS_MAX];
	size_t count;
};

static void read_ports(const char *body, struct ports *ports)
{
	json_t *root = json_loads(body, 0, NULL);
	const json_t *list = json_object_get(root, "network_interfaces");

	ports->count = 0;
	for (size_t i = 0; i < json_array_size(list) && ports->count < MODEL_OWN_MACS_MAX; i++) {
		const json_t *mac = json_object_get(json_array_get(list, i), "mac");
		struct port *port = &ports->port[ports->count];

		if (json_is_string(mac) &&
			text_hwaddr_parse(json_string_value(mac), port->mac, &port->mac_bytes) == 0)
			ports->count++;
	}
	json_decref(root);
}

static bool has_port(const struct ports *ports, const struct boot_client *client)
{
	for (size_t i = 0; i < ports->count; i++)
		if (ports->port[i].mac_bytes == client->mac_bytes &&
			memcmp(ports->port[i].mac, client->mac, client->mac_bytes) == 0)
			return true;
	return false;
}

/* The port's own address, for {{ip}} and the variables of its subnet; 0: it is not known. */
static ipaddr ip_of(const struct content_boot *sender, const struct port *port)
{
	const Pxe__Machine *machine = content_kv_machine(sender->state, port->mac, port->mac_bytes);
	const Pxe__Host *host = model_host_of_mac(sender->state->model, port->mac, port->mac_bytes);

	if (machine != NULL && machine->ip.len > 0)
		return msg_ip_get(machine->ip);
	return host != NULL ? msg_ip_get(host->ip) : 0;
}

static void choose_for_port(const struct content_boot *sender, const struct content_path *path,
	const struct port *port, struct content_boot *ret_boot)
{
	struct content_path named = *path;

	memcpy(named.mac, port->mac, port->mac_bytes);
	named.mac_bytes = (uint8_t)port->mac_bytes;
	named.ip = ip_of(sender, port);
	content_boot_init(ret_boot, sender->owner, sender->state, sender->request, &named);
	content_choose_for_template(ret_boot, &named);
}

/* Has this port started a profile with the template, whose installer may still ask for it? A claim
 * does not record the port, and the machine's record is committed a little later. */
static bool has_started(const struct content_boot *boot, const char *template)
{
	const struct boot_choice *choice = &boot->choice;
	const struct boot_client *client = &boot->client;

	if (choice->profile == NULL || choice->is_locked ||
		initrd_template(choice->profile, template) == NULL)
		return false;
	bool is_recorded = strcmp(client->last_profile, choice->profile_name) == 0 &&
			   client->now_ms < client->last_boot_ms + PORT_RECENT_MS;

	if (!choice->is_once)
		return is_recorded;
	if (once_is_under_way(choice->once))
		return is_recorded || choice->once->n_mac == 1;
	/* A boot that does not end with a report is done when the installer requests an address. */
	return is_recorded && once_phase(choice->once) == ONCE_PHASE(SUCCEEDED) &&
	       !once_is_installation(choice->once);
}

void content_port_follow(struct content_boot *boot, const struct content_path *path)
{
	const struct port *found = NULL;
	const Pxe__Host *host = NULL;
	struct content_boot other;
	struct ports ports;

	if (boot->request->body == NULL || path->mac_bytes > 0 || boot->choice.is_locked ||
		boot->choice.is_once || has_started(boot, path->file))
		return;
	read_ports(boot->request->body, &ports);
	if (!has_port(&ports, &boot->client))
		return;
	for (size_t i = 0; i < ports.count; i++) {
		choose_for_port(boot, path, &ports.port[i], &other);
		if (!has_started(&other, path->file))
			continue;
		if (found != NULL && (host == NULL || other.choice.host != host))
			return; /* the list names two machines */
		found = &ports.port[i];
		host = other.choice.host;
	}
	if (found == NULL || (boot->choice.host != NULL && boot->choice.host != host))
		return;
	other = *boot;
	choose_for_port(&other, path, found, boot);
	boot->is_other_port = true;
}

/* Proxmox configures the address of the port with its default route statically, and renews no lease.
 * That port normally also sends this request. */
void content_port_report(const struct content_boot *boot, const char *answers)
{
	struct request_context *context = boot->owner;
	const Pxe__Host *host = boot->choice.host;
	const ipaddr ip = boot->request->client_ip;

	if (boot->request->body == NULL || context->config.events == NULL ||
		strstr(answers, "\n[network]\nsource = \"from-dhcp\"") == NULL ||
		(host != NULL && msg_host_has_ip(host, ip)) ||
		content_kv_lease(boot->state, ip) == NULL)
		return;
	struct event event = {
		.kind = PXE__EVENT_KIND__EVENT_ALARM, .code = CODE_NAME(address_static)};
	const uint64_t now_ms = clock_now_ms();
	uint64_t due_ms = atomic_load(&context->port_report_due_ms);

	if (now_ms < due_ms || !atomic_compare_exchange_strong(&context->port_report_due_ms,
				       &due_ms, now_ms + PORT_REPORT_EVERY_MS))
		return;
	snprintf(event.text, sizeof event.text,
		"Proxmox on %.63s will keep the pool address %.45s as a static one. Reserve it for "
		"that port, or another machine may get it",
		host != NULL ? host->name : "an unknown machine", TEXT_IP(ip));
	events_post(context->config.events, &event);
}
