/* The handler that sends each job to a URL. */
#ifndef CTL_WORK_POST_H
#define CTL_WORK_POST_H

#include "ctl/remote/options.h"
#include "ctl/work/codes.h"
#include "ctl/work/handler.h"
#include "ctl/work/headers.h"
#include "ctl/work/signing.h"

struct post {
    struct handler handler;
    const char *url;
    const char *authorities; /* NULL = the system's */
    char *shown_url;         /* without a password or a query */
    struct headers headers;
    struct signing signing;
    struct secrets secrets;
    struct codes codes;
};

/* `post` starts zeroed. Prints the reason on failure. Call post_close() either way. */
[[nodiscard]] bool post_open(struct post *post, const struct options *options);
void post_close(struct post *post);

#endif
