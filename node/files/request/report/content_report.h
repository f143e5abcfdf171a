/* node/files/request/report/content_report.h: what machines send: results, requests for permits, and
 * inventories. Private to node/files/request. */
#ifndef NODE_FILES_REQUEST_REPORT_CONTENT_REPORT_H
#define NODE_FILES_REQUEST_REPORT_CONTENT_REPORT_H

#include "node/files/request/machine/content_boot.h"

/* ---- content_hardware.c, content_report.c. As request_route(). */
content_handler_fn content_open_hardware;
content_handler_fn content_open_phone_home;
content_handler_fn content_open_failed;

#endif
