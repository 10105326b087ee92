/* Compares the letters of two names. */
#include "wire/near_miss.h"

#include <ctype.h>

enum {
    LETTERS_MAX = 48,
    TYPO_MIN_LETTERS = 5, /* shorter names are one letter from honest ones, as data is from date */
};

/* The first name of a row stands for the others. */
static const char *const synonyms[][4] = {
    {"consumergroup", "group", "groupid", "groupname"},
    {"queue", "queuename"},
    {"partition", "partitionname", "partitionkey"},
    {"transactionid", "txn"},
    {"deliverat", "runat"},
    {"batch", "batchsize"},
    {"where", "filter", "filters"},
    {"expect", "expected"},
    {"timeout", "waitms"},
    {"lease", "leasetime", "seconds"},
};

/* Empty if the name is longer than any of the API's. */
static struct slice letters_of(struct slice name, char letters[LETTERS_MAX])
{
    size_t n = 0;
    for (size_t i = 0; name.n <= LETTERS_MAX && i < name.n; i++)
        if (name.p[i] != '_' && name.p[i] != '-' && name.p[i] != ' ')
            letters[n++] = (char)tolower((unsigned char)name.p[i]);
    return (struct slice){letters, n};
}

static struct slice without_unit(struct slice name)
{
    static const char *const units[] = {"milliseconds", "millis", "ms",     "seconds",
                                        "secs",         "sec",    "minutes"};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        size_t n = strlen(units[i]);
        if (name.n > n && memcmp(name.p + name.n - n, units[i], n) == 0)
            return (struct slice){name.p, name.n - n};
    }
    return name;
}

static struct slice meaning_of(struct slice name)
{
    struct slice bare = without_unit(name);
    for (size_t row = 0; row < sizeof synonyms / sizeof *synonyms; row++)
        for (size_t i = 1; i < sizeof *synonyms / sizeof **synonyms && synonyms[row][i] != NULL;
             i++)
            if (slice_is(name, synonyms[row][i]) || slice_is(bare, synonyms[row][i]))
                return slice_of(synonyms[row][0]);
    return bare;
}

static bool is_typo(struct slice sent, struct slice known)
{
    if (known.n < TYPO_MIN_LETTERS || sent.p[0] != known.p[0])
        return false;
    /* What remains without the common beginning and end is the difference. */
    while (sent.n > 0 && known.n > 0 && sent.p[0] == known.p[0]) {
        sent = (struct slice){sent.p + 1, sent.n - 1};
        known = (struct slice){known.p + 1, known.n - 1};
    }
    while (sent.n > 0 && known.n > 0 && sent.p[sent.n - 1] == known.p[known.n - 1]) {
        sent.n--;
        known.n--;
    }
    if (sent.n <= 1 && known.n <= 1)
        return true;
    return sent.n == 2 && known.n == 2 && sent.p[0] == known.p[1] && sent.p[1] == known.p[0];
}

enum near_miss near_miss_of(struct slice sent, const char *known)
{
    char sent_letters[LETTERS_MAX], known_letters[LETTERS_MAX];
    struct slice a = letters_of(sent, sent_letters), b = letters_of(slice_of(known), known_letters);
    if (a.n == 0)
        return MISS_FOREIGN;
    if (slice_equal(a, b))
        return MISS_SAME_LETTERS;
    if (slice_equal(meaning_of(a), meaning_of(b)))
        return MISS_SYNONYM;
    return is_typo(a, b) ? MISS_TYPO : MISS_FOREIGN;
}
