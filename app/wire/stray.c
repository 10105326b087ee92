/* The table of conditions, and a stray's way from its finding to its verdict. */
#include "wire/stray.h"

#include "wire/json_write.h"
#include "wire/uri.h"
#include "wire/word_list.h"

#define JSON_TEXT(s) ((struct json_value){JSON_STRING, SLICE_LITERAL("\"" s "\"")})

/* Which values restrict something. A blank one never does. */
enum value_type {
    VALUE_ANY,
    VALUE_OFFSET, /* but for the words for any offset */
    VALUE_FILTER, /* but for the words for everything */
    VALUE_FLAG,   /* but for the words for no */
    VALUE_STATUS, /* but for the words for success */
    VALUE_CREATE, /* only "create" */
};

/* How a stray applies to several readers. */
enum reach {
    REACH_EACH,
    REACH_ONE,       /* its meaning is plain only with a single reader */
    REACH_PARTITION, /* the first gets it, if the others append to the same partition */
};

static const struct condition {
    enum stray_kind kind;
    enum value_type type;
    enum reach reach;
    bool needs_reader; /* the name is too common to be a condition of a call without one */
    const char *field, *words;
    const char *op;     /* only a key/value operation with this name reads it; may be NULL */
    const char *advice; /* for a route that reads it */
} conditions[] = {
    {STRAY_OFFSET, VALUE_OFFSET, REACH_PARTITION, false, "expectedOffset", " expectedoffset ", NULL,
     "in the first item of each partition that is pushed to"},
    {STRAY_OFFSET, VALUE_OFFSET, REACH_PARTITION, false, "expectedPartitionId",
     " expectedpartitionid ", NULL, "in the first item of each partition that is pushed to"},
    {STRAY_OFFSET, VALUE_ANY, REACH_PARTITION, false, "previousTs", " previousts ", NULL,
     "in the first item of each partition that is pushed to"},
    {STRAY_STATUS, VALUE_STATUS, REACH_EACH, true, "status", " status ", NULL, "in each ack"},
    {STRAY_WHERE, VALUE_FILTER, REACH_EACH, true, "where", " where filter filters ", NULL,
     "in a reading queue's options"},
    {STRAY_LEASES, VALUE_ANY, REACH_ONE, false, "requiredLeases", " requiredleases ", NULL,
     "beside operations"},
    {STRAY_KV, VALUE_ANY, REACH_ONE, true, "expect", " expect ", NULL, "in each operation"},
    {STRAY_KV, VALUE_FLAG, REACH_EACH, true, "required", " required ", NULL, "in each operation"},
    {STRAY_KV, VALUE_ANY, REACH_EACH, true, "min", " min ", "\"incr\"", "in each operation"},
    {STRAY_KV, VALUE_ANY, REACH_EACH, true, "max", " max ", "\"incr\"", "in each operation"},
    {STRAY_REPLAY, VALUE_FLAG, REACH_ONE, false, "onlyFailedGroup", " onlyfailedgroup ", NULL,
     "in the body"},
    {STRAY_MODE, VALUE_CREATE, REACH_ONE, false, "mode", " mode ", NULL, "beside queue"},
};

static const char words_for_success[] =
    " completed complete success succeeded successful acked ack acknowledged ok done finished"
    " processed handled consumed delivered true 200 ";

struct stray {
    struct stray *outer; /* the next open one, which covers at least as much */
    const struct condition *condition;
    struct slice object;           /* p is NULL for the query */
    size_t position;               /* in the query */
    struct slice name, text;       /* as they were sent */
    struct json_value value;       /* for readers; absent if its meaning is not plain */
    struct slice queue, partition; /* of the first reader */
    size_t readers;
    bool obeyed, repeated;
    bool no_items; /* it covers an empty list of items */
    bool unclear;  /* a reader may have been meant, and did not get it */
};

static bool value_restricts(enum value_type type, struct slice text)
{
    switch (type) {
    case VALUE_OFFSET:
        if (slice_is(text, "*") || slice_is(text, "-1") || word_is_listed(text, " any "))
            return false;
        break;
    case VALUE_FILTER:
        if (slice_is(text, "*") || word_is_listed(text, " all true" WORDS_FOR_NO))
            return false;
        break;
    case VALUE_FLAG:
        return !word_is_blank(text) && !word_is_listed(text, WORDS_FOR_NO);
    case VALUE_STATUS: /* false is not blank here: it reports a failure */
        return slice_is(text, "false") ||
               (!word_is_blank(text) && !word_is_listed(text, words_for_success));
    case VALUE_CREATE:
        return word_is_listed(text, " create ");
    case VALUE_ANY:
        break;
    }
    return !word_is_blank(text);
}

/* The value as its reader expects it. */
static struct json_value value_for_readers(enum value_type type, struct json_value sent,
                                           struct slice text)
{
    const struct json_value unclear = {0};
    if (type == VALUE_CREATE)
        return JSON_TEXT("create");
    if (type == VALUE_FLAG)
        return word_is_listed(text, " true 1 yes on ")
                   ? (struct json_value){JSON_TRUE, SLICE_LITERAL("true")}
                   : unclear;
    if (type != VALUE_STATUS)
        return sent;
    if (word_is_listed(text, " failed "))
        return JSON_TEXT("failed");
    if (word_is_listed(text, " retry "))
        return JSON_TEXT("retry");
    return word_is_listed(text, " dlq ") ? JSON_TEXT("dlq") : unclear;
}

static const struct condition *condition_named(unsigned kinds, struct slice name)
{
    char word[WORD_SIZE];
    word_of(name, word);
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++)
        if ((kinds & conditions[i].kind) != 0 && strstr(conditions[i].words, word) != NULL)
            return &conditions[i];
    return NULL;
}

bool stray_fits(unsigned kinds, struct slice name, struct slice text)
{
    const struct condition *condition = condition_named(kinds, name);
    return condition != NULL && value_restricts(condition->type, text);
}

/* Returns false. */
static bool refusal_write(const struct input *input, const struct condition *condition,
                          struct slice name, struct err *err)
{
    if (condition->kind == STRAY_WHERE)
        return err_set(err,
                       "%.*s is not supported here, so nothing was changed; use a reading queue, "
                       "which you configure with the options from and where",
                       INPUT_QUOTE(name));
    if ((input->conditions_read & condition->kind) == 0)
        return err_set(err,
                       "%.*s is not supported here, so nothing was changed; leave it out to act "
                       "without it",
                       INPUT_QUOTE(name));
    return err_set(err, "%.*s cannot be obeyed as it was sent, so nothing was changed; send %s %s",
                   INPUT_QUOTE(name), condition->field, condition->advice);
}

static void stray_refuse(struct input *input, const struct stray *stray)
{
    struct err err;
    if (input->refusal != NULL)
        return;
    (void)refusal_write(input, stray->condition, stray->name, &err);
    (void)err_prefix(&err, "%s", stray->object.p != NULL ? "bad body" : "bad query");
    input->refusal = arena_cstr(input->arena, slice_of(err.text));
}

/* For a stray that was not obeyed, and that no reader has missed. */
static bool stray_is_harmless(const struct input *input, const struct stray *stray)
{
    const struct condition *condition = stray->condition;
    if (stray->readers == 0)
        return (condition->needs_reader || stray->no_items) &&
               (input->conditions_read & condition->kind) != 0;
    /* A word such as "partial" only sums up the acks, which all have a status of their own. */
    return stray->repeated || (condition->type == VALUE_STATUS && !json_present(stray->value));
}

/* Gives the innermost stray its verdict. */
static void stray_close(struct input *input)
{
    const struct stray *stray = input->strays;
    bool in_query = stray->object.p == NULL;
    input->strays = stray->outer;
    if (in_query && input_has_read_parameter(input, stray->position))
        return;
    if (stray->unclear || !(stray->obeyed || stray_is_harmless(input, stray))) {
        stray_refuse(input, stray);
    } else if (stray->obeyed) {
        input_warn_in(input, "%.*s was obeyed, but should be sent as %s %s",
                      INPUT_QUOTE(stray->name), stray->condition->field, stray->condition->advice);
        if (in_query)
            input_set_parameter_read(input, stray->position);
    } else if (!in_query) { /* an unread parameter gets the usual warning */
        input_ignore_in(input, INPUT_UNUSED_FIELD, INPUT_QUOTE(stray->name));
    }
}

static void strays_close_outside(struct input *input, const char *object)
{
    while (input->strays != NULL && input->strays->object.p != NULL &&
           (uintptr_t)object - (uintptr_t)input->strays->object.p >= input->strays->object.n)
        stray_close(input);
}

/* An object keeps one stray of a condition, which bounds the work for each reader. */
static void stray_open(struct input *input, struct stray stray)
{
    for (const struct stray *open = input->strays; open != NULL; open = open->outer) {
        if (open->condition != stray.condition || open->object.p != stray.object.p)
            continue;
        if (!slice_equal(open->text, stray.text) &&
            (input->conditions_read & stray.condition->kind) != 0)
            stray_refuse(input, &stray);
        else if (stray.object.p != NULL)
            input_ignore_in(input, INPUT_UNUSED_FIELD, INPUT_QUOTE(stray.name));
        return;
    }
    stray.outer = input->strays;
    stray.name = arena_copy(input->arena, stray.name);
    stray.value = value_for_readers(stray.condition->type, stray.value, stray.text);
    input->strays = arena_alloc(input->arena, sizeof stray);
    *input->strays = stray;
}

/* Text that is not JSON counts as a string. */
static struct json_value value_of_parameter(struct slice text, struct arena *arena)
{
    struct json_value value;
    struct buf quoted = {0};
    if (json_validate(text, &value, NULL))
        return value;
    json_write_string(&quoted, text);
    value = (struct json_value){JSON_STRING, arena_copy(arena, buf_slice(&quoted))};
    buf_free(&quoted);
    return value;
}

void stray_begin(struct input *input, unsigned reads, unsigned lacks)
{
    const char *p = input->query.p, *end = p + input->query.n;
    struct slice name, text;
    input->conditions_read = reads;
    input->conditions_lacked = lacks;
    for (size_t i = 0; (reads | lacks) != 0 && uri_pair(&p, end, &name, &text); i++) {
        (void)!uri_decode(name, true, input->arena, &name); /* malformed text stays as it is */
        const struct condition *condition = condition_named(reads | lacks, name);
        if (condition == NULL)
            continue;
        (void)!uri_decode(text, true, input->arena, &text);
        if (condition->type == VALUE_FLAG && text.n == 0)
            text = SLICE_LITERAL("true");
        if (!value_restricts(condition->type, text))
            continue;
        stray_open(input, (struct stray){.condition = condition,
                                         .position = i,
                                         .name = name,
                                         .text = text,
                                         .value = value_of_parameter(text, input->arena)});
    }
}

enum stray_verdict stray_find(struct input *input, struct slice object, struct slice name,
                              struct json_value value, struct err *err)
{
    const struct condition *condition =
        condition_named(input->conditions_read | input->conditions_lacked, name);
    if (condition == NULL)
        return STRAY_NONE;
    struct slice text = json_prose(value, input->arena);
    if (!value_restricts(condition->type, text))
        return STRAY_NONE;
    if ((input->conditions_lacked & condition->kind) != 0) {
        (void)refusal_write(input, condition, name, err);
        return STRAY_REFUSED;
    }
    strays_close_outside(input, object.p);
    stray_open(
        input,
        (struct stray){
            .condition = condition, .object = object, .name = name, .text = text, .value = value});
    return STRAY_HELD;
}

/* NULL if the fields do not read this name. */
static struct json_value *field_value(const struct json_field *fields, size_t count,
                                      const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(fields[i].name, name) == 0)
            return fields[i].out;
    return NULL;
}

static struct slice field_raw(const struct json_field *fields, size_t count, const char *name)
{
    const struct json_value *value = field_value(fields, count, name);
    return value != NULL && json_present(*value) ? value->raw : (struct slice){0};
}

/* Counts a reader, and returns whether it could be meant. */
static bool stray_meet(struct stray *stray, const struct json_field *fields, size_t count)
{
    struct slice queue = field_raw(fields, count, "queue");
    struct slice partition = field_raw(fields, count, "partition");
    if (partition.n == 0)
        partition = SLICE_LITERAL("\"Default\"");
    if (stray->readers++ == 0) {
        stray->queue = queue;
        stray->partition = partition;
        return true;
    }
    if (stray->condition->reach == REACH_EACH)
        return true;
    bool follows = stray->condition->reach == REACH_PARTITION && slice_equal(queue, stray->queue) &&
                   slice_equal(partition, stray->partition);
    stray->unclear |= stray->obeyed && !follows;
    return false;
}

void stray_offer(struct input *input, const char *object, const struct json_field *fields,
                 size_t count)
{
    strays_close_outside(input, object);
    for (struct stray *stray = input->strays; stray != NULL; stray = stray->outer) {
        const struct condition *condition = stray->condition;
        struct json_value *own = field_value(fields, count, condition->field);
        const struct json_value *items = field_value(fields, count, "items");
        stray->no_items |= items != NULL && items->type == JSON_ARRAY && word_is_blank(items->raw);
        if (own == NULL || (input->conditions_read & condition->kind) == 0 ||
            (condition->op != NULL && !slice_is(field_raw(fields, count, "op"), condition->op)))
            continue;
        bool meant = stray_meet(stray, fields, count);
        if (json_present(*own)) {
            stray->repeated |= slice_equal(json_prose(*own, input->arena), stray->text) ||
                               slice_equal(own->raw, stray->value.raw);
        } else if (meant && json_present(stray->value)) {
            *own = stray->value;
            stray->obeyed = true;
        } else {
            stray->unclear |= meant;
        }
    }
}

void stray_end(struct input *input)
{
    while (input->strays != NULL)
        stray_close(input);
}
