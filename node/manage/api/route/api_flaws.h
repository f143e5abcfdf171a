/* node/manage/api/route/api_flaws.h: the list of invalid fields in a response with status 400. Pure. */
#ifndef NODE_MANAGE_API_API_FLAWS_H
#define NODE_MANAGE_API_API_FLAWS_H

#include <jansson.h>

#define API_FLAWS_MAX 100

/* Appends to the array `flaws`, unless it is full. */
void api_flaws_add(json_t *flaws, const char *field, size_t index, const char *text);

#endif
