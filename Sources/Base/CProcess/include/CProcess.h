#pragma once

// Process-wide settings that Swift cannot express. They have an effect only on Linux with glibc.

/// Restricts name resolution to the sources that are built into glibc: files in /etc, and DNS. Call it before any lookup.
///
/// Otherwise, glibc loads the modules that the host's nsswitch.conf names. They bring the host's version of glibc into the
/// process, which crashes a static binary.
void process_use_builtin_name_services(void);

/// Gives large allocations their own mappings, which return to the kernel as soon as they are freed.
void process_map_large_allocations(void);

/// Returns the free pages of the heap to the kernel. It locks one arena at a time, and does no I/O.
void process_trim_heap(void);

/// Makes a fatal signal write one line to standard error and to the termination message. Call it once.
///
/// The line has `version`, the signal, the thread, the build ID and the addresses of the thread's stack frames, innermost first.
/// The addresses are those of the executable file, so a symbolizer needs no further information.
void process_report_crashes(const char *version);

/// Writes the container's termination message, which the kubelet copies into the Pod's status.
/// Does nothing outside a container, where the file does not exist. Safe in a signal handler.
void process_write_termination_message(const char *message);

/// Keeps the parts of a release binary in memory that the threads for BFD, gossip and layer 2 use, so that these threads do not
/// wait for the disk after the kernel has evicted the page cache. Needs no capability. Returns 0, or the error number of mlock(2).
int process_lock_time_critical_pages(void);
