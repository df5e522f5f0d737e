/* Decodes each row as a store writes it, so that no test can store a row that parley could not read again. The program
 * aborts if a row fails. The Makefile links the store's unit tests and the simulator with --wrap for the codec's pack
 * functions, so the check also covers the messages that a row holds as bytes. */
#ifndef TESTS_SIMULATOR_ROW_CHECK_H
#define TESTS_SIMULATOR_ROW_CHECK_H

#include "store/apply/fsm.h"

/* Like store_fsm_apply, with these checks:
 *   - Everything that it packs can be decoded, and fits in a chunk of a snapshot.
 *   - No message needs a higher level than the shard has (mesh/msg/level.h). */
__typeof__(store_fsm_apply) row_check_apply;

#endif
