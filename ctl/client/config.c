#include "ctl/client/config.h"

#include "proto/msg/msg_field.h"
#include "proto/rule/kind.h"

#include <string.h>

void config_borrow(Pxe__ObjectList *config, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	const ProtobufCFieldDescriptor *field = kind_list_field(kind_of(kind));

	if (list == NULL)
		return;
	config->level = list->level;
	memcpy(msg_field_at(&config->base, field->offset), msg_field_at(&list->base, field->offset),
		sizeof(void *));
	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		(void)kind_objects(
			list, kind, msg_field_at(&config->base, field->quantifier_offset));
}
