/* A library for LD_PRELOAD that gives a running node a sick disk, network or CPU. tests/lib/sick.mjs builds it, and
 * controls it through the file that SICK_CONTROL names. */
#ifndef SICK_CONTROL_H
#define SICK_CONTROL_H

#include <dlfcn.h>
#include <stdatomic.h>
#include <stdint.h>

#define SICK_POLL_US 20000
#define SICK_REAL(name) ((__typeof__(name) *)sick_real(&real, #name)) /* needs a `static sick_symbol real` */

enum { SICK_SYNC = 1, SICK_WRITE = 2, SICK_READ = 4, SICK_LOOKUP = 8 };

typedef struct sick_control {
    atomic_int disk_ms;
    atomic_int disk_calls; /* a set of SICK_SYNC and so on */
    atomic_int network_ms;
    atomic_int cpu_nice; /* 0 for a healthy CPU */
    atomic_int hits;     /* disk calls that have been delayed */
    char paths[1024];    /* a pattern for fnmatch, with FNM_EXTMATCH */
} sick_control;

typedef void *_Atomic sick_symbol;

extern sick_control *sick;

void *sick_real(sick_symbol *cache, const char *name);
int64_t sick_now_us(void);
void sick_start_thread(void *(*run)(void *));

/* The library's thread calls this every SICK_POLL_US. */
void sick_cpu_poll(void);

#endif
