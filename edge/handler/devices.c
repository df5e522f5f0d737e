/* Handlers for `devices` and `device.logout`. */
#include "edge/handler/devices.h"

#include <stdio.h>

#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/field_check.h"
#include "edge/upstream/upstream.h"
#include "mesh/msg/level.h"

static bool on_listed(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    (void)saved;
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    const Mesh__DeviceList *from = response->device_list;
    Client__DeviceList list = CLIENT__DEVICE_LIST__INIT;
    list.n_devices = from->n_devices;
    list.devices = mesh_arena_alloc(ctx->turn->arena, (from->n_devices + 1) * sizeof *list.devices);
    for (size_t i = 0; i < from->n_devices; i++) {
        Client__ListedDevice *to = list.devices[i] = mesh_arena_alloc(ctx->turn->arena, sizeof *to);
        client__listed_device__init(to);
        to->device = from->devices[i]->device;
        to->used_ms = from->devices[i]->used_ms;
        to->platform = (Client__PushPlatform)from->devices[i]->platform;
    }
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_DEVICES;
    event.devices = &list;
    edge_ctx_reply(ctx, &event);
    return true;
}

void edge_devices_list(const edge_ctx *ctx, const Client__Devices *request)
{
    (void)request;
    Mesh__DevicesRead read = MESH__DEVICES_READ__INIT;
    read.user = ctx->session->user;
    MESH_MSG(msg, DEVICES_READ, devices_read, &read);
    edge_request *r = edge_upstream(ctx, &msg, read.user, MESH__MSG__BODY_DEVICE_LIST);
    if (r != NULL) {
        r->on_response = on_listed;
    }
}

bool edge_devices_on_revoked(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    (void)saved;
    if (response->body_case == MESH__MSG__BODY_FAULT || response->done->has_login) {
        return false;
    }
    Client__Done done = CLIENT__DONE__INIT;
    done.never_came = response->done->never_came;
    done.token_unknown = true;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_DONE;
    event.done = &done;
    edge_ctx_reply(ctx, &event);
    return true;
}

/* Returns false after responding with an error. */
static bool accept_logout(const edge_ctx *ctx, const Client__DeviceLogout *request)
{
    if (!mesh_id_valid(request->device)) {
        edge_upstream_invalid(ctx, edge_field_check_id(ctx, "device", request->device));
        return false;
    }
    /* A store of the previous release would also tell the devices that share the token to erase their data. */
    if (!mesh_level_allows("devices", mesh_ring_level(ctx->core->ring))) {
        char error[200];
        (void)snprintf(error, sizeof error, MESH_LEVEL_ERROR, "device.logout");
        edge_ctx_error(ctx, FAULT_UNSUPPORTED, error);
        return false;
    }
    /* A token without an issue time is older than every revocation. If the application signs such tokens, the logout
     * would also revoke all future ones, so a thief could lock the user out permanently. */
    if (!ctx->session->by_key && ctx->session->issued_ms == 0) {
        edge_ctx_error(ctx, FAULT_DENIED, "token: needs an iat claim to log out a device");
        return false;
    }
    return true;
}

void edge_devices_log_out(const edge_ctx *ctx, const Client__DeviceLogout *request)
{
    if (!accept_logout(ctx, request)) {
        return;
    }
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = ctx->session->user;
    revoke.device = request->device;
    revoke.logout = true;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    edge_request *r = edge_upstream(ctx, &msg, revoke.user, MESH__MSG__BODY_DONE);
    if (r != NULL) {
        r->on_response = edge_devices_on_revoked;
    }
}
