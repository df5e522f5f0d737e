/* Defines the record of store/apply/in_progress.h. */
#include "store/apply/in_progress.h"

_Thread_local volatile store_in_progress store_in_progress_now;
