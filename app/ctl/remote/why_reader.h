/* The commands that queenctl why offers for a finding about a reading queue. */
#ifndef CTL_REMOTE_WHY_READER_H
#define CTL_REMOTE_WHY_READER_H

#include "ctl/remote/answer.h"
#include "ctl/remote/options.h"

/* The queue of `options` may be the finding's reader or its source. */
void why_reader_suggest(struct arena *arena, const struct options *options,
                        struct json_value finding);

#endif
