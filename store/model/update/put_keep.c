#include "store/model/update/put_keep.h"

#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/rule_level.h"
#include "store/compat/model/update/put_level8.h"
#include "store/model/update/state_level_fields.h"

ProtobufCMessage *put_keep(const ProtobufCMessage *old, const Pxe__Put *put)
{
	if (old == NULL || (put->level >= rule_level_max() && !put->keep_protection))
		return NULL;
	ProtobufCMessage *whole = msg_copy(kind_put_object(put));
	protobuf_c_boolean *locked = field_at(whole, "locked", NULL);

	state_level_keep(&state_level_table, put->level, old, whole);
	put_level8_keep(put->level, old, whole);
	if (put->keep_protection && locked != NULL)
		*locked = *(const protobuf_c_boolean *)field_at(old, "locked", NULL);
	if (put->keep_protection && put->object_case == PXE__PUT__OBJECT_PROFILE) {
		Pxe__Profile *profile = (void *)whole;

		profile->erases = erases_carried_over((const void *)old, profile);
	}
	return whole;
}
