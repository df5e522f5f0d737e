/* Runs a load test against a cluster: connects the clients, creates the chats, and then measures one or more rates.
 * Progress and errors go to standard error. Every function returns within a time that the plan bounds. */
#ifndef CMD_LOAD_RUN_H
#define CMD_LOAD_RUN_H

#include "command/load/driver.h"
#include "command/load/result.h"

typedef struct load_run load_run;

/* Takes ownership of the driver and borrows `prefix`. The driver's users must be named <prefix>0, <prefix>1 ... and
 * must not be connected yet. */
load_run *load_run_new(const load_plan *plan, driver **d_p, const char *prefix, bool quiet);
void load_run_destroy(load_run **run_p);
/* Connects all clients and creates the chats. Returns false after printing an error. */
bool load_run_prepare(load_run *run);
/* Keeps the clients connected until the Unix time start_ms. */
void load_run_wait(load_run *run, int64_t start_ms);
/* Sends `rate` messages per second for the plan's duration, then waits for the outstanding acks and deliveries. */
load_result *load_run_measure(load_run *run, double rate);

#endif
