/* Holding DHCP at the start, while `pxectl serve` checks the settings of an earlier run. */
#include "node/daemon/daemon_impl.h"

#include "node/log/log.h"

#include <signal.h>

static void on_release(uv_signal_t *signal, int number)
{
	struct daemon *daemon = signal->data;

	(void)number;
	if (daemon->dhcp != NULL)
		dhcp_service_set_held(dhcp_server_service(daemon->dhcp), false);
	log_info("DHCP is released");
}

void daemon_hold_dhcp(struct daemon *daemon)
{
	if (daemon->dhcp != NULL)
		dhcp_service_set_held(dhcp_server_service(daemon->dhcp), true);
	uv_signal_init(&daemon->loop, &daemon->release_dhcp);
	daemon->release_dhcp.data = daemon;
	uv_signal_start(&daemon->release_dhcp, on_release, SIGUSR1);
	uv_unref((uv_handle_t *)&daemon->release_dhcp);
	log_info("DHCP is held until SIGUSR1 arrives");
}
