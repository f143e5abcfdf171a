#include "ctl/client/config.h"

#include "ctl/client/client.h"
#include "proto/base/array.h"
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

static int read_kind(struct ctl *ctl, Pxe__ObjectKind kind, Pxe__ObjectList *config)
{
	const bool told_stale = ctl->told_stale;
	const Pxe__ObjectList *list;

	ctl->told_stale = true; /* the caller reports a missing quorum in its own way */
	const int result = client_try_objects(ctl, kind, NULL, &list);

	ctl->told_stale = told_stale;
	if (result == CTL_OK)
		config_borrow(config, list, kind);
	return result == CTL_NOT_FOUND ? CTL_OK : client_report(ctl, result);
}

int config_read(struct ctl *ctl, Pxe__ObjectList *ret_config)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(POOL), KIND(GROUP), KIND(MEMBER), KIND(PROFILE)};
	int result = CTL_OK;

	pxe__object_list__init(ret_config);
	for (size_t i = 0; i < ARRAY_COUNT(kinds) && result == CTL_OK; i++)
		result = read_kind(ctl, kinds[i], ret_config);
	return result;
}
