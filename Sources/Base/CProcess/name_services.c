#include "CProcess.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <nss.h>
#endif

void process_use_builtin_name_services(void) {
#ifdef __GLIBC__
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("services", "files");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("group", "files");
#endif
}
