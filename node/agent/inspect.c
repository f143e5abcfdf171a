#include "node/agent/inspect.h"

#include "node/agent/disks.h"
#include "node/agent/network.h"
#include "node/agent/sysfs.h"
#include "node/agent/uefi.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"
#include "proto/host/process.h"
#include "proto/rule/machine/hardware.h"
#include "proto/value/edit_message.h"

#include <fcntl.h>
#include <glob.h>
#include <linux/ipmi.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define DMI           "/sys/class/dmi/id"
#define IPMI_CHANNELS 11
#define IPMI_WAIT_MS  6000 /* the driver gives up after 5 s */

static void read_processors(struct job *job, Pxe__Hardware *hardware)
{
	char *output = job_run(job, PROCESS_WORDS("lscpu"));

	for (char *rest = output, *value; (value = strsep(&rest, "\n")) != NULL;) {
		const char *key = strsep(&value, ":");

		if (value != NULL && strcmp(key, "Model name") == 0)
			edit_set_text(&hardware->cpu, value + strspn(value, " "));
		else if (value != NULL && strcmp(key, "Socket(s)") == 0)
			hardware->cpu_sockets = (uint32_t)strtoul(value, NULL, 10);
	}
	hardware->cpu_threads = (uint32_t)sysconf(_SC_NPROCESSORS_ONLN);
	free(output);
}

/* SMBIOS 3.6, section 7.18.5. Sizes in KiB are those of flash chips, and do not count. */
static uint64_t module_bytes(const char *path)
{
	char *entry;
	size_t bytes;
	uint32_t mib = 0;

	if (file_read(path, 4096, &entry, &bytes) != 0)
		return 0;
	if (bytes >= 0x0e && (entry[0x0d] & 0x80) == 0)
		memcpy(&mib, entry + 0x0c, 2);
	if (mib == 0x7fff && bytes >= 0x20)
		memcpy(&mib, entry + 0x1c, 4);
	free(entry);
	return (uint64_t)mib << 20;
}

/* The kernel's own figure lacks what it and the firmware have reserved. */
static uint64_t memory_bytes(void)
{
	uint64_t installed = 0,
		 usable = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
	glob_t modules;

	glob("/sys/firmware/dmi/entries/17-*/raw", 0, NULL, &modules);
	for (size_t i = 0; i < modules.gl_pathc; i++)
		installed += module_bytes(modules.gl_pathv[i]);
	globfree(&modules);
	return installed > usable ? installed : usable;
}

/* IPMI 2.0, section 23.2: Get LAN Configuration Parameters, parameter 3. */
static void read_bmc_channel(int fd, uint8_t channel, Pxe__Hardware *hardware)
{
	struct ipmi_system_interface_addr bmc = {
		IPMI_SYSTEM_INTERFACE_ADDR_TYPE, IPMI_BMC_CHANNEL, 0};
	struct ipmi_addr from;
	uint8_t query[] = {channel, 3, 0, 0}, data[32] = {0};
	struct ipmi_req request = {
		(uint8_t *)&bmc, sizeof bmc, channel, {0x0c, 0x02, sizeof query, query}};
	struct ipmi_recv reply = {.addr = (uint8_t *)&from,
		.addr_len = sizeof from,
		.msg = {.data = data, .data_len = sizeof data}};

	if (ioctl(fd, IPMICTL_SEND_COMMAND, &request) == 0 &&
		poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, IPMI_WAIT_MS) == 1 &&
		ioctl(fd, IPMICTL_RECEIVE_MSG_TRUNC, &reply) == 0 && reply.msg.data_len >= 6 &&
		data[0] == 0 && data[2] != 0)
		edit_set_bytes(&hardware->bmc_ip, data + 2, 4);
}

static void read_bmc(Pxe__Hardware *hardware)
{
	int fd = open("/dev/ipmi0", O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return;
	for (uint8_t channel = 1; channel <= IPMI_CHANNELS && hardware->bmc_ip.len == 0; channel++)
		read_bmc_channel(fd, channel, hardware);
	close(fd);
}

void inspect_machine(struct job *job)
{
	Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);

	edit_set_text(&hardware->vendor, SYSFS_TEXT(DMI, "sys_vendor"));
	edit_set_text(&hardware->model, SYSFS_TEXT(DMI, "product_name"));
	edit_set_text(&hardware->serial,
		serial_number_choose(SYSFS_TEXT(DMI, "product_serial"),
			SYSFS_TEXT(DMI, "board_serial"), SYSFS_TEXT(DMI, "chassis_serial")));
	edit_set_text(&hardware->firmware, uefi_mode());
	hardware->memory_bytes = memory_bytes();
	read_processors(job, hardware);
	disks_list(job, hardware);
	network_inspect(job, hardware);
	read_bmc(hardware);
	hardware_clean(hardware);
	job_log(job, "sending the inventory: %s %s, disks: %zu, network cards: %zu",
		hardware->vendor, hardware->model, hardware->n_disks, hardware->n_nics);
	char *path = mem_printf("@hardware/%s", job->mac),
	     *json = mem_check(msg_json(&hardware->base, false));
	free(job_request(job, path, json));
	free(json);
	free(path);
	pxe__hardware__free_unpacked(hardware, NULL);
}
