#include "CProcess.h"

#include <stdlib.h>

#ifdef __GLIBC__

#include <malloc.h>

// This is the default value. Setting it stops glibc from raising it, and the threshold for trimming, to many megabytes.
void process_map_large_allocations(void) { mallopt(M_MMAP_THRESHOLD, 128 * 1024); }

void process_trim_heap(void) { malloc_trim(0); }

#else

void process_map_large_allocations(void) {}
void process_trim_heap(void) {}

#endif
