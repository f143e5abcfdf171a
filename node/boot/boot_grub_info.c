#include "node/boot/boot_grub_info.h"

#include <string.h>

/* A decimal number of up to four digits at *at, which is moved past it. */
static unsigned read_number(const char **at, const char *end)
{
	unsigned number = 0;

	for (; *at < end && **at >= '0' && **at <= '9' && number < 1000; (*at)++)
		number = 10 * number + (unsigned)(**at - '0');
	return number;
}

struct boot_grub_info boot_grub_info_of(const void *program, size_t bytes)
{
	/* Every distribution keeps upstream's entry: "grub,5,Free Software Foundation,grub,2.12,". */
	static const char sbat_entry[] = ",Free Software Foundation,grub,";
	/* Only the TFTP module names this option. "tftp" itself also occurs in other modules. */
	static const char tftp_option[] = "blksize";
	const char *end = (const char *)program + bytes;
	const char *at = memmem(program, bytes, sbat_entry, strlen(sbat_entry));
	struct boot_grub_info info = {
		.has_tftp = memmem(program, bytes, tftp_option, strlen(tftp_option)) != NULL};

	if (at == NULL)
		return info;
	at += strlen(sbat_entry);
	info.major = read_number(&at, end);
	if (at < end && *at == '.') {
		at++;
		info.minor = read_number(&at, end);
	}
	return info;
}
