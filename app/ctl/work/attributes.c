/* The names of a job's attributes, and the encoding of bytes that their carrier cannot hold. */
#include "ctl/work/attributes.h"

#include "ctl/remote/answer.h"

#include <ctype.h>

static const struct {
    const char *name, *member;
    bool shortened; /* its length has no limit that would fit a header */
} members[] = {
    {"Id", "id", false},
    {"Transaction-Id", "transactionId", false},
    {"Queue", "queue", false},
    {"Partition", "partition", false},
    {"Partition-Id", "partitionId", false},
    {"Offset", "offset", false},
    {"Lease-Id", "leaseId", false},
    {"Group", "consumerGroup", false},
    {"Attempt", "deliveryAttempt", false},
    {"Created-At", "createdAt", false},
    {"Trace-Id", "traceId", false},
    {"Producer", "producerSub", false},
    {"Replay-Of", "replayOf.transactionId", false},
    {"Last-Error", "lastError", true},
};

/* nginx drops a header with a dot or an underscore in its name, and a shell such a variable with a
 * dot or a hyphen. */
static void attribute_put_name(struct buf *out, enum attribute_form form, const char *name)
{
    bool header = form == ATTRIBUTE_HEADER;
    buf_put_slice(out, slice_of(header ? "Queen-Job-" : ATTRIBUTE_VARIABLE_PREFIX));
    for (const unsigned char *p = (const unsigned char *)name; *p != '\0'; p++) {
        if (isalnum(*p))
            buf_putc(out, (char)(header ? *p : toupper(*p)));
        else
            buf_putc(out, header ? '-' : '_');
    }
}

/* HTTP removes the spaces around a value. */
static bool attribute_needs_escape(enum attribute_form form, struct slice value, size_t at)
{
    unsigned char byte = (unsigned char)value.p[at];
    if (form == ATTRIBUTE_VARIABLE)
        return byte == '\0';
    return byte == ' ' ? at == 0 || at == value.n - 1 : byte < ' ' || byte > '~' || byte == '%';
}

static bool attribute_is_listed(const struct buf *list, struct slice name)
{
    char *const *lines = (char *const *)(const void *)list->p;
    for (size_t i = 0; i < list->n / sizeof *lines; i++)
        if (slice_equal((struct slice){lines[i], strcspn(lines[i], ":;=")}, name))
            return true;
    return false;
}

/* False if the name is taken. */
static bool attribute_add(struct job *job, enum attribute_form form, struct buf *list,
                          const char *name, struct slice value)
{
    struct buf line = {0};
    attribute_put_name(&line, form, name);
    bool added = !attribute_is_listed(list, buf_slice(&line));
    /* libcurl leaves out "Name:", and sends "Name;" as an empty header. */
    buf_put_slice(&line, slice_of(form == ATTRIBUTE_VARIABLE ? "=" : value.n > 0 ? ": " : ";"));
    for (size_t i = 0; i < value.n; i++) {
        if (attribute_needs_escape(form, value, i))
            buf_printf(&line, "%%%02X", (unsigned char)value.p[i]);
        else
            buf_putc(&line, value.p[i]);
    }
    char *kept = arena_cstr(&job->arena, buf_slice(&line));
    if (added)
        buf_put(list, &kept, sizeof kept);
    buf_free(&line);
    return added;
}

void attributes_list(struct job *job, enum attribute_form form, struct buf *list)
{
    struct arena *arena = &job->arena;
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        if (!answer_has(job->message, members[i].member))
            continue;
        struct slice text = json_prose(answer_get(job->message, members[i].member), arena);
        attribute_add(job, form, list, members[i].name,
                      members[i].shortened ? job_text_start(text) : text);
    }
    struct json_value headers = answer_get(job->message, "headers"), name, value;
    if (headers.type != JSON_OBJECT)
        return;
    bool distinct = true;
    for (struct json_iter it = json_iterate(headers); json_next_member(&it, &name, &value);)
        distinct &= attribute_add(job, form, list,
                                  answer_format(arena, "Header-%s", answer_text(arena, name, "")),
                                  json_prose(value, arena));
    /* Only then, because servers limit the size of a request's headers. */
    if (!distinct)
        attribute_add(job, form, list, "Headers", headers.raw);
}
