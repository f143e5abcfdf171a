/* A suspended key stops the tools that use it, perhaps long after the restore that suspended it. */
#include "ctl/client/client.h"
#include "ctl/doctor/doctor.h"
#include "proto/diag/codes/security.h"
#include "store/migrate/old_key.h"

void doctor_keys(struct doctor *doctor)
{
	const Pxe__ObjectList *keys;
	size_t count = 0;

	if (client_try_objects(doctor->ctl, PXE__OBJECT_KIND__OBJECT_OPERATOR, "", &keys) != CTL_OK)
		return;
	for (size_t i = 0; i < keys->n_operators; i++)
		count += old_key_read(keys->operators[i]).suspended != 0;
	if (count > 0)
		finding_add(&doctor->list, FINDING_WARN, "keys", CODE_ONLY(keys_suspended),
			"%zu of %zu suspended since a restore or a recovery. Check pxectl key list, "
			"then run pxectl key confirm NAME or pxectl key revoke NAME",
			count, keys->n_operators);
}
