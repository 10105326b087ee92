/* A field of a message: queue, partition, transactionId, headers.NAME, data or data.PATH.
 *
 * The first word is read in any case. So is a header's name, which is all that follows the first
 * dot: headers.a.b is the header "a.b". The steps of a path are case-sensitive. In an array, a step
 * is an index from 0, without leading zeros. Of duplicate keys, the last one counts. */
#ifndef WHERE_FIELD_H
#define WHERE_FIELD_H

#include "where/value.h"

enum { FIELD_MAX_STEPS = 16 };

/* All members are borrowed. */
struct where_message {
    struct slice queue, partition, transaction_id; /* plain text, as clients know them */
    struct slice headers;                          /* a valid JSON object, or empty */
    struct slice data;                             /* valid JSON, or empty */
    int64_t position, offset;                      /* only in the feed */
};

enum field_root {
    FIELD_QUEUE,
    FIELD_PARTITION,
    FIELD_TRANSACTION_ID,
    FIELD_HEADERS,
    FIELD_DATA,
    FIELD_POSITION,
    FIELD_OFFSET
};

struct field {
    enum field_root root;
    size_t step_count;
    struct slice steps[FIELD_MAX_STEPS]; /* a header's name is one step */
    bool is_quoted[FIELD_MAX_STEPS];     /* so the step is meant literally */
};

/* Reads a field that stands alone. A step is a quoted string, or else all up to the next dot. The
 * steps are copied into the arena. */
[[nodiscard]] bool field_parse(struct slice text, struct arena *arena, struct field *out,
                               struct err *err);

/* For a parser that finds the steps itself: begin with the first word, add each step, and end. */
[[nodiscard]] bool field_begin(struct slice word, struct field *out, struct err *err);
[[nodiscard]] bool field_add_step(struct field *field, struct slice step, struct arena *arena,
                                  struct err *err);
[[nodiscard]] bool field_end(const struct field *field, struct err *err);

/* Reads position or offset, the numbers that only the feed has. False for any other word. */
[[nodiscard]] bool field_parse_number(struct slice word, struct field *out);

static inline bool field_is_number(const struct field *field)
{
    return field->root == FIELD_POSITION || field->root == FIELD_OFFSET;
}

const char *field_root_name(const struct field *field);

/* The field's value, which has the type JSON_ABSENT if the message lacks it. */
struct where_value field_value(const struct field *field, const struct where_message *message,
                               struct arena *scratch);

/* Whether it is data.PATH or headers.NAME, the forms that partitionBy allows. */
bool field_can_partition(const struct field *field);

/* The partition that the field names: a non-empty string, or a number as decimal_plain() writes it.
 * False for any other value, a missing field, and a string with NUL or a lone surrogate. The caller
 * checks the name's length. The result points into the message or the arena. */
[[nodiscard]] bool field_partition(const struct field *field, const struct where_message *message,
                                   struct arena *scratch, struct slice *out);

#endif
