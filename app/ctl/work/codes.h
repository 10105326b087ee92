/* What --dead-on and --later-on make of an HTTP status or an exit code. */
#ifndef CTL_WORK_CODES_H
#define CTL_WORK_CODES_H

#include "ctl/remote/options.h"
#include "ctl/work/job.h"

enum codes_kind { CODES_STATUS, CODES_EXIT };
enum { CODES_MAX = 599 };

/* For each code, the width of the option's narrowest range that holds it; 0 = none. */
struct codes {
    uint16_t dead[CODES_MAX + 1], later[CODES_MAX + 1];
};

/* `codes` starts zeroed. Prints the reason on failure. */
[[nodiscard]] bool codes_read(struct codes *codes, enum codes_kind kind,
                              const struct options *options);

/* Changes the outcome of a job that ended with this code, if an option names the code. */
void codes_apply(const struct codes *codes, long code, struct job *job);

#endif
