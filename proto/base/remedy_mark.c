#include "proto/base/remedy_mark.h"

#include "proto/base/mem.h"
#include "proto/base/remedy.h"

#include <string.h>

char *remedy_mark(const char *message, const char *remedy)
{
	const size_t bytes = strlen(message), remedy_bytes = remedy != NULL ? strlen(remedy) : 0;

	if (remedy_bytes == 0 || remedy_bytes >= bytes ||
		strcmp(message + bytes - remedy_bytes, remedy) != 0)
		return mem_strdup(message);
	return mem_printf("%.*s" REMEDY "%s", (int)(bytes - remedy_bytes), message, remedy);
}
