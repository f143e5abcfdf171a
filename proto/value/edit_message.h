/* proto/value/edit_message.h: the fields of an object as protobuf-c unpacks it, each heap memory of its own,
 * and texts that are read alike wherever they stand. Pure. */
#ifndef PROTO_VALUE_EDIT_MESSAGE_H
#define PROTO_VALUE_EDIT_MESSAGE_H

#include "proto/base/ip.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/records.pb-c.h"

void edit_set_ip(ProtobufCBinaryData *field, ipaddr ip);
void edit_clear_bytes(ProtobufCBinaryData **list, size_t *count);
void edit_append_bytes(ProtobufCBinaryData **list, size_t *count, const void *data, size_t bytes);
void edit_append_ip(ProtobufCBinaryData **list, size_t *count, ipaddr ip);
/* Adds a reserved address: the first goes to `ip`, further ones to `more_ip`. IPv4 addresses come
 * before IPv6 addresses, because scripts read `ip`. */
void edit_reserve_ip(Pxe__Host *host, ipaddr ip);
void edit_clear_texts(char ***list, size_t *count);
void edit_append_text(char ***list, size_t *count, const char *text, size_t bytes);
/* Room for one more pointer at the end of a list of messages. */
void edit_append_message(void *list, size_t *count, void *message);

/* Returns the subnet in "auto:SUBNET", "" for "auto", and NULL for any other text or for NULL. */
const char *edit_auto_subnet(const char *text);
/* "" or "none". */
bool edit_is_none(const char *text);
/* Take the next address of "10.20.0.2,10.20.0.3" or "none": 1; 0 at its end; -EINVAL: *text begins
 * with something else. */
int edit_next_ip(const char **text, ipaddr *ret_ip);
/* "52:54:00:aa:00:01" of 6, 8 or 16 bytes. */
int edit_mac(const char *text, uint8_t ret_mac[16], size_t *ret_bytes);
/* "FIRST-LAST", also with blanks around the '-', or one address. 0; -EINVAL: not of the form;
 * -EAFNOSUPPORT: one is IPv4 and the other IPv6; -ERANGE: the last is below the first. */
int edit_range(const char *text, ipaddr *ret_first, ipaddr *ret_last);

#endif
