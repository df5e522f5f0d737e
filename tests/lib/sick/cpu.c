/* Starves the main thread: it shares one core with a busy loop, and has the lower priority. */
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "control.h"

#define NICE_MAX 19 /* a higher value selects SCHED_IDLE */

void sick_cpu_poll(void)
{
    const int nice = sick->cpu_nice;
    const struct sched_param none = { 0 };
    cpu_set_t all, one;
    if (nice == 0) {
        return;
    }
    sched_getaffinity(0, sizeof all, &all);
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    sched_setaffinity(0, sizeof one, &one);
    sched_setaffinity(getpid(), sizeof one, &one);
    setpriority(PRIO_PROCESS, (id_t)getpid(), nice);
    sched_setscheduler(getpid(), nice > NICE_MAX ? SCHED_IDLE : SCHED_OTHER, &none);
    while (sick->cpu_nice == nice) {
    }
    sched_setaffinity(0, sizeof all, &all);
    sched_setaffinity(getpid(), sizeof all, &all);
    /* Only root may raise a priority. Without the busy loop, a low one does little harm. */
    sched_setscheduler(getpid(), SCHED_OTHER, &none);
    setpriority(PRIO_PROCESS, (id_t)getpid(), getpriority(PRIO_PROCESS, 0));
}
