/* store/leader/duty_tidy.h: what has run out is swept away, and an image that only dead nodes hold up
 * is published. If no running node has its current version, machines get its fallback. Pure. */
#ifndef STORE_DUTY_TIDY_H
#define STORE_DUTY_TIDY_H

#include "store/leader/duty.h"

void duty_tidy_sweep(const struct duty_view *view, struct duty_commands *commands);
void duty_tidy_publish(const struct duty_view *view, struct duty_commands *commands);

#endif
