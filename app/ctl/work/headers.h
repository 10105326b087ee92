/* The headers that every request has: those of --header, and the defaults. */
#ifndef CTL_WORK_HEADERS_H
#define CTL_WORK_HEADERS_H

#include "ctl/remote/options.h"
#include "ctl/work/secrets.h"

/* Starts zeroed. */
struct headers {
    struct arena arena;
    struct buf lines; /* a `char *` for each, as libcurl takes it */
};

/* Adds the given values to `secrets`. Prints the reason on failure, without any value. */
[[nodiscard]] bool headers_read(struct headers *headers, const struct options *options,
                                struct secrets *secrets);

/* Whether a line starts with this text, in any case. */
bool headers_have(const struct headers *headers, const char *start);

void headers_free(struct headers *headers);

#endif
