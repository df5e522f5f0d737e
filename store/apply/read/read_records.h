/* Reads the parts of a user's export that are neither messages nor items of the state feed. The column `export` of
 * store/kv/tables.h says which tables an export covers. No result contains a secret or another user's data. */
#ifndef STORE_READ_RECORDS_H
#define STORE_READ_RECORDS_H

#include "store/apply/model/fsm_state.h"

/* A page of a chat's records examines this many messages that have reactions. */
#define STORE_RECORDS_MESSAGES 500
/* It also examines at most this many reported messages, because the reasons for all could exceed a response's size. */
#define STORE_RECORDS_REPORTS 100

/* Sets *exists_p to whether one of the exported tables has a row of the user. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_read_records_exist(store_fsm *fsm, const store_user *user, bool *exists_p);
/* Reads the records on the user's shard. Errors: MESH_CORRUPT. */
mesh_err store_read_records_of_account(store_fsm *fsm, mesh_arena *arena, store_user *user,
                                       Mesh__AccountRecords **records_p);
/* Serves records_read. A chat that does not exist has no records. */
store_fsm_reader store_read_records_of_chat;

#endif
