/* The layout of a release binary. See "The layout of the binary" in docs/development/benchmarks.md.

   The speaker locks the ranges from `locked_*_start` to `locked_*_end` in memory (Sources/Base/CProcess/pages.c). They contain what
   the threads for BFD, gossip and layer 2 use, and must together fit in 8 MiB, which is the default RLIMIT_MEMLOCK. */
OVERWRITE_SECTIONS {
  .text : {
    /* These libraries have large sections, which would be locked as a whole. */
    *Foundation*.a:*(.text) *RegexParser.a:*(.text) *StringProcessing.a:*(.text)
    locked_code_start = .;
    *(.text.$s3BFD* .text.$s12BFDTransport* .text.$s10Membership* .text.$s19MembershipTransport*)
    *(.text.$s6Layer2* .text.$s15Layer2Transport*)
    /* A profile shows neither the functions without a symbol, nor the implementations for other processors. */
    *(.iplt .text..L*)
    *libc.a:mem*(.text .text.*) *libc.a:str*cmp*(.text .text.*) *libc.a:strlen*(.text .text.*)
    *libm*.a:s_ceil*(.text .text.*) *libm*.a:s_floor*(.text .text.*)
    *libcrypto.a:*-aesv8*(.text) *libcrypto.a:*-vpaes*(.text) *libcrypto.a:*gcm*(.text) *libcrypto.a:*ghash*(.text)
    /* The functions in function-order.gz come first, and `locked_code_end` is one of them. The rest are grouped by module and type.
       By default, a shared specialization would be in the first module that uses it, even if a process never runs that module. */
    *(SORT_BY_NAME(.text*))
  }

  /* All data is locked, except for the largest parts that those threads do not read. */
  .unlocked_rodata : {
    *(.rodata.*_swift_stdlib_names* .rodata.*_swift_stdlib_word*)
    */CNIOBoringSSL.build/*(.rodata .rodata._Z*) */CEmbeddedFiles.build/*(.rodata..*)
    *Foundation*.a:*(.rodata) *libm*.a:*(.rodata) *libcrypto.a:*curve*(.rodata)
    */Async*.build/*(.rodata) */NIOHTTP*.build/*(.rodata) */*Operator*.build/*(.rodata)
  }

  .data.rel.ro : {
    *Foundation*.a:*(.data.rel.ro*) */CNIOBoringSSL.build/*(.data.rel.ro*) *libcrypto.a:libcrypto-lib-*(.data.rel.ro*)
    */Async*.build/*(.data.rel.ro*) */NIOHTTP*.build/*(.data.rel.ro*) */*Operator*.build/*(.data.rel.ro*)
    locked_tables_start = .;
    *(.data.rel.ro*) *(.got)
    locked_tables_end = .;
  }
}

locked_data_start = ADDR(.data);
locked_data_end = ADDR(.got.plt) + SIZEOF(.got.plt);
locked_constants_start = ADDR(.rodata);
locked_constants_end = ADDR(.rodata) + SIZEOF(.rodata);
locked_type_names_start = ADDR(swift5_typeref);
locked_type_names_end = ADDR(swift5_typeref) + SIZEOF(swift5_typeref);
