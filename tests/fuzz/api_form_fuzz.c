/* Any JSON as the form of each kind of object: what is accepted can be written as a form again. */
#include "node/manage/api/route/api_form.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *form = json_loadb((const char *)data, size, 0, NULL);

	for (const struct kind *kind = NULL; form != NULL && (kind = kind_next(kind)) != NULL;) {
		if (kind->columns == NULL)
			continue;
		ProtobufCMessage *object = edit_new(kind->type);
		struct api_auto_ip auto_ip;
		json_t *flaws = api_form_read(form, object, &auto_ip);

		if (json_array_size(flaws) == 0)
			free(api_form_text(object));
		json_decref(flaws);
		protobuf_c_message_free_unpacked(object, NULL);
	}
	json_decref(form);
	return 0;
}
