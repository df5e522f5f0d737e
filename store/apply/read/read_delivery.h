/* Reads what the rows say about the delivery of a message, for `parley message why` (DeliveryQuery in
 * proto/mesh.proto). A response contains no message content. For a missing or deleted chat, it is empty. */
#ifndef STORE_READ_DELIVERY_H
#define STORE_READ_DELIVERY_H

#include "store/apply/model/fsm_state.h"

/* Returns the request for the push results that DELIVERY_DEVICES includes. It borrows from `query`. */
Mesh__PushAsk store_read_delivery_push_ask(const Mesh__DeliveryQuery *query);
bool store_read_delivery_validate(const Mesh__Msg *msg);
store_fsm_reader store_read_delivery;

#endif
