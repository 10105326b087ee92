/* The part of queenctl that checks key material. */
#ifndef CTL_SECURITY_H
#define CTL_SECURITY_H

#include "base/settings.h"

/* Loads the configured keys as a worker does, and logs what is wrong or weak. Returns false if a
 * worker would not start. */
MUST_CHECK bool security_check(const struct settings *settings);

#endif
