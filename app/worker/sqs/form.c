/* A parameter's name is a path, such as MessageAttribute.1.Value.DataType. Each level takes the
 * first step off every path, sorts the parameters by it, and writes one value for each run. */
#include "worker/sqs/form.h"

#include "wire/json_write.h"
#include "wire/uri.h"
#include "wire/utf8.h"

#include <ctype.h>
#include <stdlib.h>

enum {
    MAX_NAME_BYTES = 256,
    MAX_INDEX_DIGITS = 9,
    MAX_DEPTH = 3, /* the request, an entry, an attribute's value */
};

/* The lists and maps of all requests. Clients use either name. */
static const struct collection {
    const char *element, *member;
    bool map;
} collections[] = {
    {"AWSAccountId", "AWSAccountIds", false},
    {"ActionName", "Actions", false},
    {"Attribute", "Attributes", true},
    {"AttributeName", "AttributeNames", false},
    {"BinaryListValue", "BinaryListValues", false},
    {"ChangeMessageVisibilityBatchRequestEntry", "Entries", false},
    {"DeleteMessageBatchRequestEntry", "Entries", false},
    {"MessageAttribute", "MessageAttributes", true},
    {"MessageAttributeName", "MessageAttributeNames", false},
    {"MessageSystemAttribute", "MessageSystemAttributes", true},
    {"MessageSystemAttributeName", "MessageSystemAttributeNames", false},
    {"SendMessageBatchRequestEntry", "Entries", false},
    {"StringListValue", "StringListValues", false},
    {"Tag", "Tags", true},
    {"TagKey", "TagKeys", false},
};

struct parameter {
    struct slice name, value;
    struct slice path; /* what no level has taken yet */
    /* The step of the current level. */
    struct slice member;
    const struct collection *collection; /* NULL for a scalar */
    int64_t index;                       /* -1 if it has none */
};

/* Parameters that belong to one value. */
struct run {
    struct parameter *first, *end;
};

struct form {
    struct slice action;
    struct buf json;
    struct err *err;
};

static bool form_fail(const struct form *form, struct slice name, const char *why)
{
    int shown = name.n < MAX_NAME_BYTES ? (int)name.n : MAX_NAME_BYTES;
    return err_set(form->err, "parameter %.*s %s", shown, name.p, why);
}

static struct slice path_head(struct slice path)
{
    const char *dot = memchr(path.p, '.', path.n);
    return (struct slice){path.p, dot != NULL ? (size_t)(dot - path.p) : path.n};
}

static void path_advance(struct slice *path)
{
    size_t n = path_head(*path).n;
    n += n < path->n;
    *path = (struct slice){path->p + n, path->n - n};
}

static const struct collection *collection_named(struct slice name)
{
    for (size_t i = 0; i < sizeof collections / sizeof *collections; i++)
        if (slice_is(name, collections[i].element) || slice_is(name, collections[i].member))
            return &collections[i];
    return NULL;
}

/* An index may follow "member" or "entry". Amazon's examples leave it out for a single element. */
static bool parameter_take_step(const struct form *form, struct parameter *p)
{
    p->collection = collection_named(path_head(p->path));
    p->member = p->collection != NULL ? slice_of(p->collection->member) : p->path;
    p->index = -1;
    if (p->collection == NULL)
        return true;
    path_advance(&p->path);
    if (slice_is(path_head(p->path), "member") || slice_is(path_head(p->path), "entry"))
        path_advance(&p->path);
    struct slice digits = path_head(p->path);
    if (digits.n == 0 || isalpha((unsigned char)*digits.p))
        return true;
    p->index = 0;
    for (size_t i = 0; i < digits.n; i++) {
        if (i == MAX_INDEX_DIGITS || !isdigit((unsigned char)digits.p[i]))
            return form_fail(form, p->name, "must have an index of at most 9 digits");
        p->index = p->index * 10 + (digits.p[i] - '0');
    }
    path_advance(&p->path);
    return true;
}

static int parameter_compare(const void *left, const void *right)
{
    const struct parameter *a = left, *b = right;
    if (a->member.n != b->member.n)
        return a->member.n < b->member.n ? -1 : 1;
    int order = memcmp(a->member.p, b->member.p, a->member.n);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

/* Takes the first member, or the first element of it, off sorted parameters. */
static struct run run_take(struct run *rest, bool element)
{
    struct run run = {rest->first, rest->first + 1};
    while (run.end < rest->end && slice_equal(run.end->member, run.first->member) &&
           (!element || run.end->index == run.first->index))
        run.end++;
    rest->first = run.end;
    return run;
}

static void form_separate(struct form *form)
{
    char last = form->json.p[form->json.n - 1];
    if (last != '{' && last != '[')
        buf_putc(&form->json, ',');
}

static bool form_write_scalar(struct form *form, struct run run)
{
    json_write_string(&form->json, run.first->value);
    return run.first + 1 == run.end || form_fail(form, run.first->name, "is given twice");
}

static bool form_write_object(struct form *form, struct run run, int depth);

/* A string if the path has ended, and otherwise an object. */
static bool form_write_value(struct form *form, struct run run, int depth)
{
    const struct parameter *ended = NULL, *longer = NULL;
    for (const struct parameter *p = run.first; p < run.end; p++)
        *(p->path.n == 0 ? &ended : &longer) = p;
    if (longer == NULL)
        return form_write_scalar(form, run);
    if (ended != NULL)
        return form_fail(form, ended->name, "has both a value and parts");
    if (depth == MAX_DEPTH)
        return form_fail(form, longer->name, "has too many parts");
    return form_write_object(form, run, depth + 1);
}

static bool form_write_pair(struct form *form, struct run run, int depth)
{
    struct parameter key = {0}, *values = run.first;
    for (struct parameter *p = run.first; p < run.end; p++) {
        if (slice_is_any_case(path_head(p->path), "Value")) {
            path_advance(&p->path);
            *values++ = *p;
        } else if (!slice_is_any_case(p->path, "Name") && !slice_is_any_case(p->path, "Key")) {
            return form_fail(form, p->name, "must end in Name, Key or Value");
        } else if (key.name.n > 0) {
            return form_fail(form, p->name, "is given twice");
        } else {
            key = *p;
        }
    }
    if (key.name.n == 0)
        return form_fail(form, run.first->name, "has no Name or Key beside it");
    if (values == run.first)
        return form_fail(form, key.name, "has no Value beside it");
    json_write_string(&form->json, key.value);
    buf_putc(&form->json, ':');
    return form_write_value(form, (struct run){run.first, values}, depth);
}

static bool form_write_collection(struct form *form, struct run run, int depth)
{
    bool map = run.first->collection->map;
    buf_putc(&form->json, map ? '{' : '[');
    while (run.first < run.end) {
        struct run element = run_take(&run, true);
        const struct parameter *p = element.first;
        if (p + 1 == element.end && p->index < 0 && p->path.n == 0 && p->value.n == 0)
            continue; /* the form of an empty collection */
        form_separate(form);
        if (!(map ? form_write_pair : form_write_value)(form, element, depth))
            return false;
    }
    buf_putc(&form->json, map ? '}' : ']');
    return true;
}

static bool form_write_object(struct form *form, struct run run, int depth)
{
    for (struct parameter *p = run.first; p < run.end; p++)
        if (!parameter_take_step(form, p))
            return false;
    qsort(run.first, (size_t)(run.end - run.first), sizeof *run.first, parameter_compare);
    buf_putc(&form->json, '{');
    while (run.first < run.end) {
        struct run member = run_take(&run, false);
        struct slice name = member.first->member;
        if (slice_is(name, "Tags") && slice_is(form->action, "CreateQueue"))
            name = SLICE_LITERAL("tags");
        form_separate(form);
        json_write_string(&form->json, name);
        buf_putc(&form->json, ':');
        if (member.first->collection != NULL ? !form_write_collection(form, member, depth)
                                             : !form_write_scalar(form, member))
            return false;
    }
    buf_putc(&form->json, '}');
    return true;
}

static bool parameter_decode(const struct form *form, struct arena *arena, struct slice name,
                             struct slice value, struct parameter *out)
{
    *out = (struct parameter){0};
    if (name.n > MAX_NAME_BYTES)
        return form_fail(form, name, "has a name of more than 256 bytes");
    if (!uri_decode(name, true, arena, &out->name) || !uri_decode(value, true, arena, &out->value))
        return form_fail(form, name, "has a malformed percent escape");
    out->path = out->name;
    return (utf8_valid(out->name) && utf8_valid(out->value)) ||
           form_fail(form, name, "is not valid UTF-8");
}

/* Decodes all parameters but Action and Version. */
static bool form_split(struct form *form, struct arena *arena, struct slice text, struct run *out)
{
    const char *at = text.p, *end = text.p + text.n;
    struct slice name, value;
    size_t count = 0;
    if (text.n > SQS_FORM_MAX_BYTES)
        return err_set(form->err, "the form has %zu bytes, the limit is %d", text.n,
                       SQS_FORM_MAX_BYTES);
    while (uri_pair(&at, end, &name, &value))
        if (++count > SQS_FORM_MAX_PARAMETERS)
            return err_set(form->err, "the form has more than %d parameters",
                           SQS_FORM_MAX_PARAMETERS);
    out->first = out->end = arena_zarray(arena, count, sizeof *out->first);
    for (at = text.p; uri_pair(&at, end, &name, &value);) {
        struct parameter *p = out->end;
        if (!parameter_decode(form, arena, name, value, p))
            return false;
        if (!slice_is(p->name, "Action"))
            out->end += name.n + value.n > 0 && !slice_is(p->name, "Version");
        else if (form->action.n == 0)
            form->action = p->value;
        else
            return form_fail(form, p->name, "is given twice");
    }
    return true;
}

bool sqs_form_read(struct arena *arena, struct slice text, struct slice *action,
                   struct json_value *input, struct sqs_fault *fault)
{
    struct form form = {.err = &fault->err};
    struct run all = {0};
    bool valid = text.n == 0 || form_split(&form, arena, text, &all);
    fault->error = SQS_INVALID_PARAMETER_VALUE;
    if (valid && form.action.n == 0) {
        fault->error = SQS_MISSING_PARAMETER;
        (void)err_set(form.err, "parameter Action is required");
        valid = false;
    }
    valid = valid && form_write_object(&form, all, 1);
    *action = form.action;
    if (valid)
        *input = (struct json_value){JSON_OBJECT, arena_copy(arena, buf_slice(&form.json))};
    buf_free(&form.json);
    return valid;
}
