/* proto/wire/service/dns_label.h: names of machines and domains, as DNS can have them. Pure. */
#ifndef PROTO_WIRE_DNS_LABEL_H
#define PROTO_WIRE_DNS_LABEL_H

#include "proto/wire/dhcp/dhcp4_domain.h"

#define DNS_LABEL_MAX 63

/* One label of what a machine or a host is called: "Ann's PC" is "ann-s-pc", "n7.lab.example" in
 * the domain lab.example "n7". "": nothing is left, or it is a name by which other machines look for
 * services. */
void dns_label(
	const char *text, const char *domain, bool declared, char ret_label[DNS_LABEL_MAX + 1]);

/* A stored domain in lower case and without empty labels, which earlier releases accepted:
 * ".Lab.example." is "lab.example". false: the result is not a domain name. */
bool dns_label_domain(const char *stored, char ret_domain[DHCP4_DOMAIN_BYTES]);

#endif
