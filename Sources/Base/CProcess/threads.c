#define _GNU_SOURCE
#include <sched.h>

#ifdef __GLIBC__

// Dispatch, which runs Swift's tasks, starts up to one thread for each core that CPU_COUNT reports, and has no setting for that.
// hack/build links with --wrap=__sched_cpucount, which is the function behind that macro.
enum { MAXIMUM_CORES = 4 };

int __wrap___sched_cpucount(size_t size, const cpu_set_t *cores) {
  int count = 0;
  for (size_t core = 0; core < size * 8 && count < MAXIMUM_CORES; core++) count += CPU_ISSET_S(core, size, cores);
  return count;
}

#endif
