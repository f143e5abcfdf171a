/* store/compat/leader/duty_agree_level7.h: duty_agree() below feature level 8, where it keeps the state's
 * pair equal to the voters (store/compat/model/state/agreement_level7.h). Pure. */
#ifndef STORE_COMPAT_LEADER_DUTY_AGREE_LEVEL7_H
#define STORE_COMPAT_LEADER_DUTY_AGREE_LEVEL7_H

#include "store/leader/duty.h"

void duty_agree_level7(
	const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands);

#endif
