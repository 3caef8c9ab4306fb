// Makes a contended `Synchronization.Mutex` visible to ThreadSanitizer.
//
// The slow paths of a Mutex are in the Swift runtime, which is not instrumented. Without these replacements, ThreadSanitizer
// would report a data race whenever a thread has to wait for a lock.

#if __has_feature(thread_sanitizer)
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"
#define METHOD __attribute__((swiftcall))
#define SELF __attribute__((swift_context))

METHOD void lock_slow(unsigned thread, SELF void *mutex) __asm__(LOCK);
METHOD void unlock_slow(SELF void *mutex) __asm__(UNLOCK);

METHOD void lock_slow(unsigned thread, SELF void *mutex) {
  __typeof__(lock_slow) *original = dlsym(RTLD_NEXT, LOCK);
  original(thread, mutex);
  __tsan_acquire(mutex);
}

METHOD void unlock_slow(SELF void *mutex) {
  __typeof__(unlock_slow) *original = dlsym(RTLD_NEXT, UNLOCK);
  __tsan_release(mutex);
  original(mutex);
}
#endif
