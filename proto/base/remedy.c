#include "proto/base/remedy.h"

#include <string.h>

size_t remedy_unmark(char *message)
{
	char *mark = strchr(message, REMEDY[0]);

	if (mark == NULL)
		return 0;
	memmove(mark, mark + 1, strlen(mark));
	return (size_t)(mark - message);
}

char *remedy_split(char *message)
{
	const size_t at = remedy_unmark(message);

	return message + (at > 0 ? at : strlen(message));
}

size_t remedy_fact_bytes(const char *message, size_t remedy_at)
{
	size_t bytes = strlen(message);

	if (remedy_at == 0 || remedy_at >= bytes)
		return bytes;
	for (bytes = remedy_at; bytes > 0 && strchr(" .,:;\n", message[bytes - 1]) != NULL;)
		bytes--;
	return bytes;
}

size_t remedy_bytes_before(const char *message, const char *remedy)
{
	const size_t bytes = strlen(message), remedy_bytes = strlen(remedy);

	return remedy_fact_bytes(message, remedy_bytes < bytes ? bytes - remedy_bytes : 0);
}
