/* Random walks have a quick form for make test, and a long one for make soak. */
#ifndef TESTS_SOAK_H
#define TESTS_SOAK_H

#include <stdlib.h>

/* All of these steps in make soak, else a fifth. */
static inline int sized(int steps)
{
    const char *soak = getenv("QUEEN_TEST_SOAK");
    return soak != NULL && *soak != '\0' ? steps : steps / 5;
}

#endif
