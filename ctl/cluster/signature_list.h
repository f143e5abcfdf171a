/* ctl/cluster/signature_list.h: a certificate as UEFI variables hold it: an EFI_SIGNATURE_LIST
 * (UEFI 2.10 §32.4.1). */
#ifndef CTL_CLUSTER_SIGNATURE_LIST_H
#define CTL_CLUSTER_SIGNATURE_LIST_H

#include <stdbool.h>
#include <stdio.h>

/* False, and nothing is written, if `pem` is not a certificate. The caller checks the stream. */
bool signature_list_write(FILE *out, const char *pem);

#endif
