// Swift's own backtracer needs a helper program of 10 MB, which would run within the memory limit of the crashed container.
// This handler allocates nothing and takes no lock that our threads hold, so it also works if the heap is corrupt.
#define _GNU_SOURCE
#include "CProcess.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

void process_write_termination_message(const char *message) {
  int descriptor = open("/dev/termination-log", O_WRONLY | O_TRUNC | O_CLOEXEC);
  if (descriptor < 0) return;
  (void)!write(descriptor, message, strlen(message));
  close(descriptor);
}

#ifndef __GLIBC__

void process_report_crashes(const char *version) {}

#else

#include <errno.h>
#include <link.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unwind.h>

enum { MAXIMUM_FRAMES = 64, SIGNAL_STACK_BYTES = 64 * 1024 };

static const char *const signal_names[NSIG] = {
    [SIGILL] = "SIGILL", [SIGTRAP] = "SIGTRAP", [SIGABRT] = "SIGABRT",
    [SIGBUS] = "SIGBUS", [SIGFPE] = "SIGFPE",   [SIGSEGV] = "SIGSEGV",
};
static struct sigaction previous_actions[NSIG];
static uintptr_t load_offset;

// MARK: The report

static char report[2048];
static size_t report_length;

static void append(const char *text) {
  while (*text && report_length < sizeof report - 1) report[report_length++] = *text++;
}

static void append_hexadecimal(uintptr_t value, int minimum_digits) {
  if (value > 15 || minimum_digits > 1) append_hexadecimal(value / 16, minimum_digits - 1);
  append((char[]){"0123456789abcdef"[value % 16], 0});
}

static size_t padded(size_t length) { return (length + 3) & ~(size_t)3; }

/// Appends the GNU build ID if it is among these notes (elf(5)).
static void append_build_id(const unsigned char *notes, const unsigned char *end) {
  while (notes < end) {
    const ElfW(Nhdr) *note = (const void *)notes;
    const unsigned char *name = notes + sizeof *note;
    const unsigned char *value = name + padded(note->n_namesz);
    if (note->n_type == NT_GNU_BUILD_ID && note->n_namesz == 4 && memcmp(name, "GNU", 4) == 0) {
      append(" (build ID ");
      for (size_t index = 0; index < note->n_descsz; index++) append_hexadecimal(value[index], 2);
      append(")");
    }
    notes = value + padded(note->n_descsz);
  }
}

/// Reads the first loaded object, which is the executable.
static int read_executable(struct dl_phdr_info *object, size_t size, void *context) {
  load_offset = object->dlpi_addr;
  for (int index = 0; index < object->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &object->dlpi_phdr[index];
    const unsigned char *start = (const void *)(load_offset + segment->p_vaddr);
    if (segment->p_type == PT_NOTE) append_build_id(start, start + segment->p_memsz);
  }
  return 1;
}

static _Unwind_Reason_Code append_frame(struct _Unwind_Context *frame, void *context) {
  int *count = context;
  int was_interrupted = 0;
  uintptr_t address = _Unwind_GetIPInfo(frame, &was_interrupted);
  int belongs_to_handler = *count == 0 && !was_interrupted;
  if (belongs_to_handler) return _URC_NO_REASON;
  if (address == 0) return _URC_END_OF_STACK;
  append(" 0x");
  // A return address follows its call, and can belong to the next line.
  append_hexadecimal(address - load_offset - (was_interrupted ? 0 : 1), 1);
  return ++*count < MAXIMUM_FRAMES ? _URC_NO_REASON : _URC_END_OF_STACK;
}

// MARK: The handler

static _Thread_local volatile sig_atomic_t is_unwinding;
static sigjmp_buf after_unwinding;

static void handle_crash(int number) {
  // The unwinder crashes on a corrupt stack. The frames up to that point are still useful.
  if (is_unwinding) siglongjmp(after_unwinding, 1);
  static atomic_flag has_crashed = ATOMIC_FLAG_INIT;
  if (atomic_flag_test_and_set(&has_crashed)) {
    // The first thread that crashed ends the process.
    for (;;) pause();
  }

  char thread[16] = "";
  prctl(PR_GET_NAME, thread);
  append(signal_names[number]);
  append(" in thread ");
  append(thread);
  append("; backtrace:");
  if (sigsetjmp(after_unwinding, 0) == 0) {
    is_unwinding = 1;
    _Unwind_Backtrace(append_frame, &(int){0});
  }
  is_unwinding = 0;
  append("\n");
  process_write_termination_message(report);
  // A full pipe must not keep a crashed speaker alive, whose other threads would still claim that it is healthy.
  struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
  if (poll(&output, 1, 1000) == 1) (void)!write(STDERR_FILENO, report, report_length);

  // In a debug build, the previous handler is Swift's backtracer.
  sigaction(number, &previous_actions[number], NULL);
  raise(number);
  // The first process of a container ignores signals that it sends to itself.
  _exit(128 + number);
}

void process_report_crashes(const char *version) {
  append("fatal: metallb ");
  append(version);
  dl_iterate_phdr(read_executable, NULL);
  append(" crashed with ");
  struct sigaction action = {.sa_handler = handle_crash, .sa_flags = SA_ONSTACK | SA_NODEFER};
  for (int number = 0; number < NSIG; number++) {
    if (signal_names[number]) sigaction(number, &action, &previous_actions[number]);
  }
}

// MARK: Stack overflows

// After a stack overflow, the handler can run only on a second stack, which each thread must register for itself.
// hack/build links with --wrap=pthread_create, so that this includes the threads of Dispatch and SwiftNIO.

struct thread_start {
  void *(*body)(void *);
  void *argument;
};

static void *run_with_signal_stack(void *context) {
  struct thread_start start = *(struct thread_start *)context;
  free(context);
  // These pages take no memory until a signal arrives.
  char memory[SIGNAL_STACK_BYTES];
  sigaltstack(&(stack_t){.ss_sp = memory, .ss_size = sizeof memory}, NULL);
  void *result = start.body(start.argument);
  sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
  return result;
}

__attribute__((weak)) int __real_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
  struct thread_start *start = malloc(sizeof *start);
  if (!start) return EAGAIN;
  start->body = body;
  start->argument = argument;
  int error = __real_pthread_create(thread, attributes, run_with_signal_stack, start);
  if (error) free(start);
  return error;
}

#endif
