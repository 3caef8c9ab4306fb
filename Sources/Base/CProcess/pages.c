#define _GNU_SOURCE
#include "CProcess.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#ifndef __GLIBC__

int process_lock_time_critical_pages(void) { return 0; }

#else

// hack/lib/layout.ld defines these symbols. They are null in other builds.
__attribute__((weak)) extern const char locked_code_start[];
__attribute__((weak)) extern const char locked_tables_start[], locked_tables_end[];
__attribute__((weak)) extern const char locked_data_start[], locked_data_end[];
__attribute__((weak)) extern const char locked_constants_start[], locked_constants_end[];
__attribute__((weak)) extern const char locked_type_names_start[], locked_type_names_end[];

/// In hack/lib/function-order.gz, this marker follows the functions of the time-critical threads.
void locked_code_end(void) {}

static bool lock(const char *start, const char *end) {
  start -= (uintptr_t)start % getpagesize();
  // Without this flag, the kernel would make private copies of writable pages.
  if (mlock2(start, end - start, MLOCK_ONFAULT) != 0) return false;
  // Read the pages now, because some of them are first needed in a failure.
  for (const volatile char *byte = start; byte < end; byte += getpagesize()) (void)*byte;
  return true;
}

int process_lock_time_critical_pages(void) {
  if (!locked_code_start) return 0;
  struct rlimit limit;
  if (getrlimit(RLIMIT_MEMLOCK, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_MEMLOCK, &limit);
  }
  bool is_locked = lock(locked_code_start, (const char *)locked_code_end);
  is_locked &= lock(locked_tables_start, locked_tables_end);
  is_locked &= lock(locked_data_start, locked_data_end);
  is_locked &= lock(locked_constants_start, locked_constants_end);
  is_locked &= lock(locked_type_names_start, locked_type_names_end);
  return is_locked ? 0 : errno;
}

#endif
