/* ctl/image/download/fetch_proxy.h: keeps URLs that name a node away from the web proxy. */
#ifndef CTL_IMAGE_DOWNLOAD_FETCH_PROXY_H
#define CTL_IMAGE_DOWNLOAD_FETCH_PROXY_H

#include "ctl/cli/ctl.h"

#include <curl/curl.h>

/* If the environment names a proxy, adds the addresses of the nodes and the service addresses to its
 * no_proxy, which libcurl also applies after a redirect. It also adds each host name in `urls` that
 * resolves to such an address. Returns an exit code, and prints the error. */
int fetch_proxy_exempt_nodes(struct ctl *ctl, const char *const *urls, size_t url_count);
/* After that call, does the same for the host name of each redirect that `curl` follows. */
void fetch_proxy_watch_redirects(CURL *curl);

#endif
