/* Conditions on a message, combined by `and`, `or` and `not`. They are given as JSON or as text:
 *
 *   [{"field": "data.n", "op": ">=", "value": 5}, {"not": {"or": [["queue", "=", "a"], ...]}}]
 *   data.n >= 5 and not (queue = 'a' or ...)
 *
 * A condition on a missing field is false, so its negation is true. There is no third value.
 *
 * In the text form, a string stands in single or double quotes. A doubled quote is the quote, a
 * backslash makes the next character literal, and a line break stands for itself. A step of a path
 * can be quoted like a string in both forms, as in data.'unit price'.net. step.h says when it must.
 *
 * Parsing what where_write() wrote gives the same conditions, and writing those gives the same
 * text. The text is valid UTF-8 without NUL. */
#ifndef WHERE_WHERE_H
#define WHERE_WHERE_H

#include "base/buf.h"
#include "where/field.h"

enum {
    WHERE_MAX_CONDITIONS = 16,
    WHERE_MAX_VALUES = 64,        /* of one `in` */
    WHERE_MAX_FEED_VALUES = 256,  /* the same in a read of the feed */
    WHERE_MAX_TEXT_BYTES = 16384, /* of what where_write() writes */
    /* Levels of `not` and parentheses, of JSON's and, or and not, or of arrays in a value. With two
     * for each condition, either form can express all that the other can. */
    WHERE_MAX_DEPTH = 2 * WHERE_MAX_CONDITIONS,
};

struct clause;
struct condition;

/* When zeroed, it has no condition and always holds. */
struct where {
    const struct clause *root;
    struct condition *conditions; /* those of the tree, from left to right */
    size_t count;
    bool is_for_feed;
};

/* Reads a string in the text form, a list or an object. An absent value, null, an empty list and
 * blank text are no condition. The result lives in the arena, and does not point into the input. An
 * error begins with "at character N" (from 1) or "at index N" (from 0) if one place of a text or a
 * list is at fault, and never quotes a value of the input. */
[[nodiscard]] bool where_parse(struct json_value value, struct arena *arena, struct where *out,
                               struct err *err);
[[nodiscard]] bool where_parse_text(struct slice text, struct arena *arena, struct where *out,
                                    struct err *err);

/* where_parse_text() without the limit on the length, which the quotes of an upgrade may exceed. */
[[nodiscard]] bool where_parse_stored(struct slice text, struct arena *arena, struct where *out,
                                      struct err *err);

/* where_parse() that also knows the fields position and offset, and applies doubt_field(). */
[[nodiscard]] bool where_parse_for_feed(struct json_value value, struct arena *arena,
                                        struct where *out, struct err *err);

/* Appends the text form that answers show; nothing for no condition. */
void where_write(const struct where *where, struct buf *out);

/* Each condition costs a few passes over the message, whatever its path and operands. `scratch`
 * holds decoded keys and strings with escapes, and may be freed after each call. */
bool where_holds(const struct where *where, const struct where_message *message,
                 struct arena *scratch);

/* What is known of one message, with a bit for each condition. Zero-initialise to start. */
struct where_verdicts {
    unsigned known, held;
};

/* Each condition adds the size of the payload or the headers that it searches. */
struct where_cost {
    size_t bytes, limit;
};

enum where_result { WHERE_FAILS, WHERE_HOLDS, WHERE_UNDECIDED };

/* where_holds() in steps: it begins no condition once the cost has reached its limit. If the result
 * is undecided, a later call with the same verdicts goes on. */
enum where_result where_judge(const struct where *where, const struct where_message *message,
                              struct where_verdicts *verdicts, struct where_cost *cost,
                              struct arena *scratch);

#endif
