/* The words that clients use for where a new consumer group starts, in any letter case. */
#ifndef BASE_SUBSCRIPTION_H
#define BASE_SUBSCRIPTION_H

#include "base/buf.h"

static inline bool subscription_is_new(struct slice word)
{
    return slice_is_any_case(word, "new") || slice_is_any_case(word, "new-only") ||
           slice_is_any_case(word, "new_only") || slice_is_any_case(word, "newonly");
}

static inline bool subscription_is_all(struct slice word)
{
    return slice_is_any_case(word, "all") || slice_is_any_case(word, "beginning") ||
           slice_is_any_case(word, "from_beginning") || slice_is_any_case(word, "earliest");
}

#endif
