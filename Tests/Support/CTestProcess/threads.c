// Keeps Swift's thread pool in the network namespace of the test process.
//
// Dispatch starts a worker thread from whichever thread submits work, and a new thread inherits the network namespace of
// its creator. A NetworkThread that has entered a test's namespace and resumes a task could therefore start a worker in
// that namespace, and the worker would later open sockets for unrelated tests. This replacement for pthread_create moves
// Dispatch's threads back. Other threads, such as event loops, inherit the namespace as usual.
//
// Production code never enters a namespace, so only the tests need this.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct worker {
  void *(*body)(void *);
  void *argument;
};

static void *run_in_process_namespace(void *context) {
  struct worker worker = *(struct worker *)context;
  free(context);
  int namespace = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
  if (namespace >= 0) {
    // This call fails without privileges, in which case no thread has entered another namespace.
    (void)setns(namespace, CLONE_NEWNET);
    close(namespace);
  }
  return worker.body(worker.argument);
}

// Defined in builds with a sanitizer, which must see the start of every thread.
extern __typeof__(pthread_create) __interceptor_pthread_create __attribute__((weak));

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
  __typeof__(pthread_create) *create = __interceptor_pthread_create;
  if (!create) create = dlsym(RTLD_NEXT, "pthread_create");
  Dl_info library;
  if (!dladdr((void *)body, &library) || !strstr(library.dli_fname, "libdispatch.so")) {
    return create(thread, attributes, body, argument);
  }
  struct worker *worker = malloc(sizeof *worker);
  if (!worker) return EAGAIN;
  *worker = (struct worker){body, argument};
  int error = create(thread, attributes, run_in_process_namespace, worker);
  if (error) free(worker);
  return error;
}
