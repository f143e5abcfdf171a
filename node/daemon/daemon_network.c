/* The boot interface: whether it is on the right segment, and whether boot content is confined to
 * it. */
#include "node/daemon/daemon_impl.h"
#include "store/model/record.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static void bar_addresses(struct daemon *daemon)
{
	if (daemon->addresses == NULL) /* the daemon is closing */
		return;
	address_set_barred(daemon->addresses, segment_watch_barred_slots(daemon->segment),
		segment_watch_is_off(daemon->segment));
}

static void on_segment(void *ctx)
{
	bar_addresses(ctx);
	daemon_tick_tell_now(ctx);
}

int daemon_network_open(struct daemon *daemon, char *ret_error, size_t error_bytes)
{
	const struct segment_watch_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.interface = daemon->conf.interface,
		.data_dir = daemon->conf.data_dir,
		.ctx = daemon,
		.on_change = on_segment};

	daemon->confine = confine_new(daemon->conf.interface);
	int rc = daemon->confine == NULL ? -ENOMEM : segment_watch_open(&config, &daemon->segment);

	if (rc < 0) {
		snprintf(ret_error, error_bytes, "cannot watch the interface %s: %s",
			daemon->conf.interface, strerror(-rc));
		return rc;
	}
	confine_follow(daemon->confine, replica_model(daemon->replica));
	bar_addresses(daemon);
	return 0;
}

void daemon_network_on_record(struct daemon *daemon, const uint8_t *key, size_t key_bytes)
{
	bool is_all = key_bytes == 0;

	if (daemon->segment == NULL)
		return;
	if (is_all || key[0] == RECORD_SETTINGS || key[0] == RECORD_MEMBER)
		confine_follow(daemon->confine, replica_model(daemon->replica));
	if (is_all || key[0] == RECORD_PLACE)
		segment_watch_refresh(daemon->segment);
}

void daemon_network_count(struct daemon *daemon, admin_count_cb *count, void *into)
{
	if (daemon->confine == NULL)
		return;
	count(into, "http_wrong_interface", confine_refused(daemon->confine, CONFINE_HTTP));
	count(into, "tftp_wrong_interface", confine_refused(daemon->confine, CONFINE_TFTP));
	count(into, "nfs_wrong_interface", confine_refused(daemon->confine, CONFINE_NFS));
}
