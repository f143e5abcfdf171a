/* pxectl: the operator's tool. Everything is in the library, so that tests can call it. */
#include "ctl/cli/ctl.h"

#include <string.h>

int main(int argc, char **argv)
{
	static char version[] = "version";

	/* As every program has it; here it is a command. */
	if (argc == 2 && strcmp(argv[1], "--version") == 0)
		argv[1] = version;
	return ctl_main(argc, argv);
}
