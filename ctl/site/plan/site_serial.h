/* ctl/site/plan/site_serial.h: what the `once` serials of a site file do to the cluster [P10].
 *
 * It predicts the model's decision (store/model/lookup/lookup_serial.h). After a restore or a recovery, it also
 * vouches for the serials of a file that has been applied since. Different files can have the same
 * name, so a file counts as applied only if one of its hosts was applied under that name.
 */
#ifndef CTL_SITE_SITE_SERIAL_H
#define CTL_SITE_SITE_SERIAL_H

#include "ctl/site/plan/site_machine.h"
#include "ctl/site/plan/site_plan.h"

enum site_serial_effect {
	SITE_SERIAL_NOTHING, /* it has armed this host before, and that boot was not stopped */
	SITE_SERIAL_UNUSED,  /* it arms nothing for another reason */
	SITE_SERIAL_RECORDS,
	SITE_SERIAL_ARMS,
};

struct site_serials {
	const struct site *site;
	const struct site_have *have;
	const struct site_machines *machines;
	bool arms_all;   /* --arm-after-restore */
	bool is_applied; /* the file has been applied since the restore */
};

/* These two are pure. */
void site_serials_init(struct site_serials *serials, const struct site *site,
	const struct site_have *have, const struct site_machines *machines, bool arms_all);
/* For a host with `once`. Adds a line to `notes`, which may be NULL, if the serial is unused. */
enum site_serial_effect site_serials_judge(
	const struct site_serials *serials, const struct site_object *host, struct strbuf *notes);

/* After the file was applied in full: ends the doubt about its hosts, if there is any. `is_merged`:
 * its tables changed only their columns. A failure is printed as a warning, as the doubt then remains. */
void site_serials_confirm(
	struct ctl *ctl, const struct site *site, const struct site_have *have, bool is_merged);

#endif
