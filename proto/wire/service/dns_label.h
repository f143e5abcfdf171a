/* proto/wire/service/dns_label.h: names of machines and domains, as DNS can have them. Pure. */
#ifndef PROTO_WIRE_DNS_LABEL_H
#define PROTO_WIRE_DNS_LABEL_H

#include "proto/wire/dhcp/dhcp4_domain.h"

#define DNS_LABEL_MAX 63

/* One label of what a machine or a host is called: "Ann's PC" is "ann-s-pc". "r2.n7" is "r2", or "r2-n7" if it
 * `joins` the labels. "": nothing is left, or it is a name by which other machines look for services. */
void dns_label(const char *text, bool joins, char ret_label[DNS_LABEL_MAX + 1]);

/* Does the name consist of one or more labels and the domain? Both are in lower case. */
bool dns_label_is_below(const char *name, const char *domain);

/* A stored domain in lower case and without empty labels, which earlier releases accepted:
 * ".Lab.example." is "lab.example". false: the result is not a domain name. */
bool dns_label_domain(const char *stored, char ret_domain[DHCP4_DOMAIN_BYTES]);

#endif
