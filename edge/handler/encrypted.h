/* The fields that chat and message requests have for end-to-end encryption. The store checks them against the chat
 * (store/apply/chat/settings/epoch.h).
 *
 * Each function copies the fields to `to` and returns true, or responds with an error and returns false. Call it after
 * filling in the rest of `to`. */
#ifndef EDGE_ENCRYPTED_H
#define EDGE_ENCRYPTED_H

#include "edge/session/ctx.h"

bool edge_encrypted_accept_create(const edge_ctx *ctx, const Client__ChatCreate *create, Mesh__ChatCreate *to);
bool edge_encrypted_accept_rules(const edge_ctx *ctx, const Client__ChatRules *rules, Mesh__Rules *to);
bool edge_encrypted_accept_send(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to);
bool edge_encrypted_accept_edit(const edge_ctx *ctx, const Client__MessageEdit *edit, Mesh__Change *to);
bool edge_encrypted_accept_report(const edge_ctx *ctx, const Client__Report *report, Mesh__Report *to);

#endif
