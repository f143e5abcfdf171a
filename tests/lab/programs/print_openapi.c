/* Prints the OpenAPI document, from which the types of the web page's scripts are generated. */
#include "node/manage/api/openapi/api_spec.h"

#include <stdio.h>
#include <stdlib.h>

int main(void)
{
	char *text = api_spec();
	const int status = text != NULL && puts(text) >= 0 ? EXIT_SUCCESS : EXIT_FAILURE;

	free(text);
	return status;
}
