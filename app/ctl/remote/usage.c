/* Finds the command, action or option that a user probably meant. */
#include "ctl/remote/usage.h"

#include "base/spelling.h"
#include "ctl/remote/terminal.h"
#include "wire/typed.h"

enum { LISTED_MAX_BYTES = 200, SWAP_EDITS = 2, BYTES_PER_FURTHER_EDIT = 9 };

static struct slice without_dashes(struct slice word)
{
    while (word.n > 0 && *word.p == '-')
        word = (struct slice){word.p + 1, word.n - 1};
    return word;
}

/* Empty if no word is near. A word that only lacks its end counts as one edit away. */
static struct slice nearest_of(struct slice typed, const char *words)
{
    struct slice nearest = {0};
    typed = without_dashes(typed);
    size_t most = typed.n <= SWAP_EDITS ? 1 : SWAP_EDITS + typed.n / BYTES_PER_FURTHER_EDIT;
    for (words += strspn(words, " "); *words != '\0'; words += strspn(words, " ")) {
        struct slice word = {words, strcspn(words, " ")}, name = without_dashes(word);
        bool begins = typed.n > 0 && typed.n < name.n && memcmp(typed.p, name.p, typed.n) == 0;
        size_t edits = begins ? 1 : spelling_edits(typed, name);
        if (edits < most || (edits == most && nearest.n == 0)) {
            most = edits;
            nearest = word;
        }
        words += word.n;
    }
    return nearest;
}

bool usage_unknown(const char *owner, const char *kind, struct slice typed, const char *words)
{
    const char *value = memchr(typed.p, '=', typed.n); /* it could be a token */
    if (value != NULL && *typed.p == '-')
        typed.n = (size_t)(value - typed.p);
    if (typed_doubt(typed) != NULL)
        return terminal_error("%s has no %s \"%.*s\", which has %s", owner, kind, SLICE_ARGS(typed),
                              typed_doubt(typed));
    struct slice nearest = nearest_of(typed, words), all = slice_trim(slice_of(words));
    if (nearest.n > 0)
        return terminal_error("%s has no %s %.*s; did you mean %.*s?", owner, kind,
                              SLICE_ARGS(typed), SLICE_ARGS(nearest));
    bool listed = all.n > 0 && all.n <= LISTED_MAX_BYTES;
    return terminal_error("%s has no %s %.*s%s%.*s", owner, kind, SLICE_ARGS(typed),
                          listed ? "; it has " : "", listed ? (int)all.n : 0, all.p);
}

void usage_unknown_action(int argc, char **argv, const char *actions)
{
    if (argc > 1 && *argv[1] != '-')
        (void)usage_unknown(argv[0], "action", slice_of(argv[1]), actions);
    else
        (void)terminal_error("%s must be followed by one of these actions: %s", argv[0], actions);
}
