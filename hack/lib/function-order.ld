/* Groups Swift functions by module and type, so that a process maps fewer pages of the binary. By default, a shared
   specialization is placed in the first module that uses it, even if the process never runs that module. */
OVERWRITE_SECTIONS {
  .text : { *(SORT_BY_NAME(.text.$s*)) *(.text .text.*) }
}
