/* tests/lab/programs/lab_predict.c: lists the disks as the agent does for an inspection, and prints
 * a node's prediction for each rule.
 *
 *   lab_predict RULE...        one line for each: the verdict, the disk and the text, with tabs
 */
#include "node/agent/disks.h"
#include "proto/rule/machine/hardware.h"
#include "proto/value/edit_message.h"
#include "store/model/target/boot_disk_choice.h"

#include <stdio.h>

int main(int argc, char **argv)
{
	static const char *const verdicts[] = {[BOOT_DISK_NONE] = "none",
		[BOOT_DISK_UNKNOWN] = "unknown",
		[BOOT_DISK_CHOSEN] = "chosen",
		[BOOT_DISK_REFUSED] = "refused"};
	Pxe__Hardware *hardware = edit_new(&pxe__hardware__descriptor);
	struct boot_disk result;

	disks_list(&(struct job){0}, hardware);
	hardware_clean(hardware);
	for (int i = 1; i < argc; i++) {
		boot_disk_choose(BOOT_DISK_AGENT,
			&(struct boot_disk_machine){"n1", argv[i], hardware}, &result);
		printf("%s\t%s\t%s\n", verdicts[result.verdict],
			result.disk != NULL ? result.disk->name : "", result.note.text);
	}
	pxe__hardware__free_unpacked(hardware, NULL);
	return 0;
}
