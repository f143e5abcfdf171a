/* store/model/update/check_secret.h: what the rest of the configuration requires of profiles that use
 * secrets [P9], and of HTTPS for machines. Pure. As in check.h, each function returns true, or false
 * with the reason in a->result. */
#ifndef STORE_MODEL_UPDATE_CHECK_SECRET_H
#define STORE_MODEL_UPDATE_CHECK_SECRET_H

#include "store/model/state/internal.h"

/* Does the profile use secrets? It may be NULL. */
bool check_secret_is_used(const Pxe__Profile *profile);
/* The profile may be booted other than once: it uses no secrets, or does not exist. */
bool check_secret_absent(struct apply *a, const char *profile);
/* The host can receive the profile's secrets: they are set, and an address can be tied to it. */
bool check_secret_boot(struct apply *a, const Pxe__Profile *profile, const Pxe__Host *host);
/* The profile agrees with the cluster's settings and with the open boots that use it. */
bool check_secret_profile(struct apply *a, const Pxe__Profile *profile);
/* The HTTPS port is free, and HTTPS stays on while a profile requires it. */
bool check_secret_settings(struct apply *a, const Pxe__Settings *settings);

#endif
