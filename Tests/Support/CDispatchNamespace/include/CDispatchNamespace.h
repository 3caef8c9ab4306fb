// This module has no API. Linking it into the test binary replaces pthread_create; see threads.c.
