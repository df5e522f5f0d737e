/* Converts the list `changed` of `settings`, `audience`, `status` and `card.set`, with which a request sets only some
 * of its fields. Protobuf cannot tell an absent field from false, 0 or an empty string. */
#ifndef EDGE_CHANGED_FIELDS_H
#define EDGE_CHANGED_FIELDS_H

#include "edge/session/ctx.h"

/* Converts the n names of the request's list, in the turn's arena. Sets *changed_p to NULL, so that the request sets
 * all its fields, if the list is empty. Returns false after responding with an error. */
bool edge_changed_fields_read(const edge_ctx *ctx, const ProtobufCMessage *request, char *const *names, size_t n,
                              Mesh__ChangedFields **changed_p);

#endif
