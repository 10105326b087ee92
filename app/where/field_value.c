/* Finds the value of a field in a message. */
#include "where/decimal.h"
#include "where/field.h"
#include "where/walk.h"

#include <inttypes.h>
#include <stdio.h>

enum { INDEX_MAX_DIGITS = 9 }; /* no payload has more elements */

/* SIZE_MAX if the step is no index. */
static size_t index_read(struct slice step)
{
    size_t index = 0;
    if (step.n > INDEX_MAX_DIGITS || (step.n > 1 && step.p[0] == '0'))
        return SIZE_MAX;
    for (size_t i = 0; i < step.n; i++) {
        if (step.p[i] < '0' || step.p[i] > '9')
            return SIZE_MAX;
        index = index * 10 + (size_t)(step.p[i] - '0');
    }
    return index;
}

/* Passes the next value, and returns what the steps from `depth` on lead to within it. */
static struct json_value steps_follow(const struct field *field, size_t depth, struct walk *walk,
                                      struct arena *scratch)
{
    struct json_value found = {0};
    if (depth == field->step_count)
        return walk_take(walk);
    struct slice step = field->steps[depth];
    bool is_object = walk_take_bracket(walk, '{');
    if (!is_object && !walk_take_bracket(walk, '[')) {
        walk_take(walk);
        return found;
    }
    size_t wanted = is_object ? SIZE_MAX : index_read(step);
    for (size_t index = 0; !walk_take_bracket(walk, is_object ? '}' : ']'); index++) {
        if (is_object ? where_string_is(walk_take(walk), step, scratch) : index == wanted)
            found = steps_follow(field, depth + 1, walk, scratch);
        else
            walk_take(walk);
    }
    return found;
}

static struct where_value path_follow(const struct field *field, struct slice json,
                                      struct arena *scratch)
{
    struct json_value value = json_of_valid(json);
    if (value.type != JSON_ABSENT && field->step_count > 0) {
        struct walk walk = walk_of(value.raw);
        value = steps_follow(field, 0, &walk, scratch);
    }
    return where_value_decode(value, scratch);
}

static struct where_value number_value(int64_t number, struct arena *scratch)
{
    char digits[sizeof "-9223372036854775808"];
    (void)snprintf(digits, sizeof digits, "%" PRId64, number);
    return (struct where_value){JSON_NUMBER, arena_copy(scratch, slice_of(digits))};
}

struct where_value field_value(const struct field *field, const struct where_message *message,
                               struct arena *scratch)
{
    switch (field->root) {
    case FIELD_QUEUE:
        return (struct where_value){JSON_STRING, message->queue};
    case FIELD_PARTITION:
        return (struct where_value){JSON_STRING, message->partition};
    case FIELD_TRANSACTION_ID:
        return (struct where_value){JSON_STRING, message->transaction_id};
    case FIELD_HEADERS:
        return path_follow(field, message->headers, scratch);
    case FIELD_POSITION:
        return number_value(message->position, scratch);
    case FIELD_OFFSET:
        return number_value(message->offset, scratch);
    default:
        return path_follow(field, message->data, scratch);
    }
}

bool field_partition(const struct field *field, const struct where_message *message,
                     struct arena *scratch, struct slice *out)
{
    struct where_value value = field_value(field, message, scratch);
    if (value.type == JSON_NUMBER) {
        *out = decimal_plain(value.text, scratch);
        return true;
    }
    if (value.type != JSON_STRING || value.text.n == 0 || !where_check_storable(value.text, NULL))
        return false;
    *out = value.text;
    return true;
}
