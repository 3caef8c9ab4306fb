// This module has no API. Linking it into the test binary is enough; see serial.c and threads.c.
