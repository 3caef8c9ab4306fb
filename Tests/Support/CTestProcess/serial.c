// Makes a plain `swift test` run one test at a time, as hack/test does.
//
// By default, Swift Testing starts all tests at once. Tests that wait for a socket then time out, because the simulations
// keep all threads busy for minutes. A package has no other way to change that default.

#include <stdlib.h>

__attribute__((constructor)) static void run_tests_serially(void) {
  setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", 0);
}
