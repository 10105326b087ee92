/* Signs requests by the Standard Webhooks convention. */
#ifndef CTL_WORK_SIGNING_H
#define CTL_WORK_SIGNING_H

#include "ctl/work/job.h"

#include <openssl/types.h>

/* Reads the secret from the file, or without one from QUEENCTL_WORK_SECRET. *key stays NULL if
 * there is neither; release it with EVP_PKEY_free(). Prints the reason on failure. */
MUST_CHECK bool signing_load(const char *file, EVP_PKEY **key);

/* Appends a `char *` for each of the three headers. The strings are in the job's arena. */
MUST_CHECK bool signing_list_headers(EVP_PKEY *key, struct job *job, struct buf *list);

#endif
