/* Finds out whether a write needs a known bad row, before the leader logs it. Such a write would halt every replica
 * that has the row (store/core/bad_rows.h). */
#ifndef STORE_DRY_RUN_H
#define STORE_DRY_RUN_H

#include "store/apply/model/fsm_state.h"
#include "store/integrity/findings.h"

/* Loads the chat or user of a write, and the target of a change, as applying it will. If one of their rows is bad, it
 * is thereby found in time, and fsm->error is set. */
void store_dry_run_preload(store_fsm *fsm, const Mesh__Msg *msg);
/* Returns true if msg, which `packed` encodes, concerns the chat or user of a known bad row. Only such a message is
 * worth a trial, which costs milliseconds. */
bool store_dry_run_is_suspect(store_fsm *fsm, const store_findings *findings, const Mesh__Msg *msg, mesh_slice packed);
/* Returns true if applying the frame's messages fails on a bad row. The trial changes neither fsm nor the rows. */
bool store_dry_run_fails(store_fsm *fsm, const store_findings *findings, mesh_slice frame, mesh_ms wall);

#endif
