/* Decides whether a caller may choose for a whole group. */
#include "worker/access/group_guard.h"

#include "base/subscription.h"

static bool choice_is_default(const struct worker *w, struct group_choice choice)
{
    if (choice.has_more)
        return false;
    /* The default group starts at the first message, whatever its pops say. */
    return slice_is(choice.group, QUEUE_MODE_GROUP) ||
           choice.only_new ==
               subscription_is_new(slice_trim(slice_of(w->settings.default_subscription_mode)));
}

static bool caller_may_choose(const struct request *r, struct group_choice choice)
{
    struct grant_need need = {.op = GRANT_CONSUME,
                              .name = grant_name(scope_plain_name(choice.queue)),
                              .partition = grant_all(),
                              .group = grant_name(choice.group)};
    return scope_allows(scope_of(r), need);
}

struct slice group_guard_mode(const struct worker *w, const struct request *r,
                              struct group_choice choice)
{
    if (!caller_may_choose(r, choice) && !choice_is_default(w, choice))
        return SLICE_LITERAL("existing");
    return choice.only_new ? SLICE_LITERAL("new") : SLICE_LITERAL("all");
}
