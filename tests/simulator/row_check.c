/* Wraps the functions that apply a log entry and pack its rows. */
#include "tests/simulator/row_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/msg/level.h"
#include "store/apply/model/fsm_state.h"
#include "store/replica/transfer.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker defines these names */
__typeof__(store_fsm_apply) __real_store_fsm_apply;
__typeof__(mesh_wire_pack) __real_mesh_wire_pack, __wrap_mesh_wire_pack;
__typeof__(mesh_wire_pack_to) __real_mesh_wire_pack_to, __wrap_mesh_wire_pack_to;

typedef struct applying {
    const store_fsm *fsm;
    store_fsm_on_response *answered;
    void *arg;
} applying;

static _Thread_local const store_fsm *writer; /* NULL unless this thread applies an entry */

static void require(bool holds, const ProtobufCMessage *row, size_t size, const char *problem)
{
    if (!holds) {
        fprintf(stderr, "row check: a %s of %zu bytes %s\n", row->descriptor->name, size, problem);
        abort();
    }
}

static void check_row(const ProtobufCMessage *row, mesh_slice packed)
{
    static mesh_arena *arena;
    if (arena == NULL) {
        arena = mesh_arena_new();
    }
    mesh_arena_reset(arena);
    require(store_row_unpack(packed, row->descriptor, arena) != NULL, row, packed.size, "cannot be decoded");
    require(packed.size + STORE_KEY_MAX < STORE_TRANSFER_ROWS_MAX, row, packed.size, "does not fit in a snapshot");
}

void __wrap_mesh_wire_pack(const void *message, mesh_buf *out)
{
    const size_t before = out->size;
    __real_mesh_wire_pack(message, out);
    if (writer != NULL && out->size > before) {
        check_row(message, (mesh_slice){ out->data + before, out->size - before });
    }
}

void __wrap_mesh_wire_pack_to(const void *message, uint8_t *to, size_t size)
{
    __real_mesh_wire_pack_to(message, to, size);
    if (writer != NULL) {
        check_row(message, (mesh_slice){ to, size });
    }
}

static void on_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    applying *a = arg;
    const mesh_level_rule *rule = mesh_level_unmet(msg, a->fsm->level);
    if (rule != NULL) {
        fprintf(stderr, "row check: an entry uses %s at level %u\n", rule->feature, a->fsm->level);
        abort();
    }
    writer = NULL; /* a response is no row */
    a->answered(a->arg, at, msg, answer);
    writer = a->fsm;
}

mesh_err row_check_apply(store_fsm *fsm, uint64_t index, uint64_t term, mesh_slice payload,
                         store_fsm_on_response *answered, void *arg)
{
    applying a = { fsm, answered, arg };
    writer = fsm;
    const mesh_err err = __real_store_fsm_apply(fsm, index, term, payload, on_response, &a);
    writer = NULL;
    return err;
}

/* The store's unit tests have their own wrapper, which calls row_check_apply (tests/fixtures/store/level.c). */
__attribute__((weak, alias("row_check_apply"))) __typeof__(store_fsm_apply) __wrap_store_fsm_apply;
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
