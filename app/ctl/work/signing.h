/* Signs requests by the Standard Webhooks convention. */
#ifndef CTL_WORK_SIGNING_H
#define CTL_WORK_SIGNING_H

#include "ctl/remote/options.h"
#include "ctl/work/job.h"
#include "ctl/work/secrets.h"

#include <openssl/types.h>

/* Starts zeroed. */
struct signing {
    EVP_PKEY **keys;
    size_t count; /* 0 = requests are not signed */
};

/* Reads each --secret-file, or without one QUEENCTL_WORK_SECRET, and adds the texts to `secrets`.
 * Prints whether requests are signed, or the reason for a failure. */
[[nodiscard]] bool signing_load(struct signing *signing, const struct options *options,
                                struct secrets *secrets);

/* Appends a `char *` for each of the three headers. The strings are in the job's arena. */
[[nodiscard]] bool signing_list_headers(const struct signing *signing, struct job *job,
                                        struct buf *list);

void signing_free(struct signing *signing);

#endif
