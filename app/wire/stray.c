/* Gathers the names that a route reads and those that it does not, and compares them. */
#include "wire/stray.h"

#include "wire/json_field.h"
#include "wire/near_miss.h"
#include "wire/uri.h"

enum {
    KNOWN_MAX = 256,
    SETS_MAX = 32,
    VALUE_MAX_BYTES = 2048,
    COMPARED_MAX = 10000, /* bounds the work; further unread members count as foreign */
    UNREAD_MAX = 32,      /* further names are compared only with those of their own object */
};

#define APPEND_ADVICE "only an item of a push or transaction takes it"
#define PATH_ADVICE   "name it in the path, as in /api/v1/pop/queue/QUEUE/partition/PARTITION"

static const struct lack {
    enum stray_lack kind;
    int path_name; /* the index of the path's name that it may repeat, or -1 */
    const char *name, *advice;
} lacks[] = {
    {STRAY_APPEND, -1, "expectedOffset", APPEND_ADVICE},
    {STRAY_APPEND, -1, "expectedPartitionId", APPEND_ADVICE},
    {STRAY_APPEND, -1, "previousTs", APPEND_ADVICE},
    {STRAY_APPEND, -1, "flow", APPEND_ADVICE},
    {STRAY_APPEND, -1, "uniqueKey", APPEND_ADVICE},
    {STRAY_DELAY, -1, "delaySeconds", APPEND_ADVICE},
    {STRAY_DELAY, -1, "deliverAt", APPEND_ADVICE},
    {STRAY_WHERE, -1, "where",
     "use a reading queue, which you configure with the options from and where"},
    {STRAY_ADDRESS, 0, "queue", PATH_ADVICE},
    {STRAY_ADDRESS, 1, "partition", PATH_ADVICE},
};

struct unread {
    struct slice name, value; /* decoded */
    const char *at;           /* where the value is in the body; NULL for a parameter */
    bool may_repeat;          /* `value` is the only one under this name */
};

/* Identifies an array of fields, which each item of a list reports again. */
struct field_set {
    const char *first, *last;
    size_t count;
};

/* One handler runs at a time, so a request needs no memory of its own for this. */
static thread_local struct {
    struct input *input; /* NULL between searches */
    unsigned lacks;
    const struct slice *path;
    const char *last_object; /* of is_member_of_message() */
    bool last_is_message;
    size_t known_count, set_count, unread_count, compared;
    const char *known[KNOWN_MAX];
    struct field_set sets[SETS_MAX];
    struct unread unread[UNREAD_MAX];
} search;

void stray_begin(unsigned lacked, const struct slice *path)
{
    search.input = input_current();
    search.lacks = lacked;
    search.path = path;
    search.last_object = NULL;
    search.known_count = search.set_count = search.unread_count = search.compared = 0;
}

static bool is_searching(void)
{
    return search.input != NULL && search.input == input_current();
}

void stray_know_name(const char *name)
{
    if (is_searching() && search.known_count < KNOWN_MAX)
        search.known[search.known_count++] = name;
}

void stray_know_fields(const struct json_field *fields, size_t count)
{
    if (count == 0 || !is_searching() || search.set_count == SETS_MAX)
        return;
    const struct field_set set = {fields[0].name, fields[count - 1].name, count};
    for (const struct field_set *seen = search.sets; seen < search.sets + search.set_count; seen++)
        if (seen->first == set.first && seen->last == set.last && seen->count == count)
            return;
    search.sets[search.set_count++] = set;
    for (size_t i = 0; i < count; i++)
        stray_know_name(fields[i].name);
}

/* The known name that is nearest to a name so far. */
struct nearest {
    enum near_miss miss;
    const char *name;
};

static bool nearest_update(struct nearest *nearest, struct slice sent, const char *known)
{
    enum near_miss miss = near_miss_of(sent, known);
    if (miss <= nearest->miss)
        return false;
    *nearest = (struct nearest){miss, known};
    return true;
}

/* An empty condition is likely an unset variable, and a pop that ignored it would take everything.
 */
static bool text_may_be_empty(struct slice name)
{
    return (search.lacks & STRAY_WHERE) == 0 || near_miss_of(name, "where") != MISS_SAME_LETTERS;
}

static bool is_empty(struct slice name, struct json_value value)
{
    if (value.type == JSON_ARRAY || value.type == JSON_OBJECT)
        return slice_trim((struct slice){value.raw.p + 1, value.raw.n - 2}).n == 0;
    return !json_present(value) || (slice_is(value.raw, "\"\"") && text_may_be_empty(name));
}

/* Programs ack or forward a delivered message whole, so these members say nothing to the route. */
static bool is_member_of_message(struct json_value object, struct slice name)
{
    static const char *const members[] = {"id",      "queue",       "partition",     "offset",
                                          "leaseId", "traceId",     "consumerGroup", "headers",
                                          "data",    "partitionId", "position"};
    struct json_value id, partition_id;
    const struct json_field address[] = {{"transactionId", &id}, {"partitionId", &partition_id}};
    if (object.raw.p != search.last_object) { /* which keeps the cost linear */
        search.last_object = object.raw.p;
        search.last_is_message = json_pick(object, JSON_FIELDS(address), NULL) &&
                                 json_present(id) && json_present(partition_id);
    }
    for (size_t i = 0; search.last_is_message && i < sizeof members / sizeof *members; i++)
        if (slice_is(name, members[i]))
            return true;
    return false;
}

static void refuse_misspelled(struct slice name, const char *right)
{
    input_refuse_in(search.input, "\"%.*s\" is not read; send %s", INPUT_QUOTE(name), right);
}

/* Whether a member with this name is kept already, as for each item of a list. */
static bool unread_repeats(struct slice name, struct json_value value)
{
    for (struct unread *seen = search.unread; seen < search.unread + search.unread_count; seen++) {
        if (!slice_equal(seen->name, name))
            continue;
        seen->may_repeat =
            seen->may_repeat && slice_equal(seen->value, json_prose(value, search.input->arena));
        return true;
    }
    return false;
}

/* Keeps a member until all names are known. The body may be gone by then. */
static void unread_add(struct slice name, struct json_value value)
{
    struct arena *arena = search.input->arena;
    bool is_long = value.raw.n > VALUE_MAX_BYTES;
    if (search.unread_count == UNREAD_MAX)
        return;
    struct slice text = is_long ? SLICE_LITERAL("") : arena_copy(arena, json_prose(value, arena));
    search.unread[search.unread_count++] =
        (struct unread){arena_copy(arena, name), text, value.raw.p, !is_long};
}

void stray_consider(struct json_value object, const struct json_field *fields, size_t count,
                    struct slice name, struct json_value value)
{
    if (!is_searching() || search.input->refusal != NULL || search.compared == COMPARED_MAX ||
        is_empty(name, value) || is_member_of_message(object, name) || unread_repeats(name, value))
        return;
    search.compared++;
    struct nearest nearest = {0};
    const struct json_value *read = NULL;
    for (size_t i = 0; i < count; i++)
        if (nearest_update(&nearest, name, fields[i].name))
            read = fields[i].out;
    if (nearest.miss == MISS_FOREIGN)
        unread_add(name, value);
    else if (read == NULL || !slice_equal(read->raw, value.raw))
        refuse_misspelled(name, nearest.name);
}

/* Whether the query or the top of the body has the same value in a place that is read. */
static bool is_repeat(const struct unread *unread, const char *known, struct slice read_body)
{
    struct input *input = search.input;
    struct slice name, text;
    struct json_value body, member;
    const char *p = input->query.p, *end = p + input->query.n;
    for (size_t i = 0; uri_pair(&p, end, &name, &text); i++)
        if (input_has_read_parameter(input, i) && slice_is(name, known))
            return uri_decode(text, true, input->arena, &text) && slice_equal(text, unread->value);
    if (!json_field_document(read_body, &body, NULL) ||
        !json_pick(body, &(struct json_field){known, &member}, 1, NULL) || !json_present(member))
        return false;
    for (size_t i = 0; i < search.unread_count; i++)
        if (slice_is(search.unread[i].name, known) && search.unread[i].at == member.raw.p)
            return false;
    return slice_equal(json_prose(member, input->arena), unread->value);
}

static void unread_judge(const struct unread *unread, struct slice read_body)
{
    struct nearest nearest = {0};
    const struct lack *lack = NULL;
    for (size_t i = 0; i < sizeof lacks / sizeof *lacks; i++)
        if ((search.lacks & lacks[i].kind) != 0 &&
            nearest_update(&nearest, unread->name, lacks[i].name))
            lack = &lacks[i];
    for (size_t i = 0; i < search.known_count; i++)
        if (nearest_update(&nearest, unread->name, search.known[i]))
            lack = NULL;
    if (nearest.miss == MISS_FOREIGN || search.input->refusal != NULL)
        return;
    if (lack != NULL) {
        if (lack->path_name < 0 || !slice_equal(unread->value, search.path[lack->path_name]))
            input_refuse_in(search.input, "\"%.*s\" is not supported here; %s",
                            INPUT_QUOTE(unread->name), lack->advice);
    } else if (unread->may_repeat && is_repeat(unread, nearest.name, read_body)) {
        return;
    } else if (slice_is(unread->name, nearest.name)) {
        input_refuse_in(search.input,
                        "%s is not read here, in %s; move it to its place in the request",
                        nearest.name, unread->at == NULL ? "the query" : "this part of the body");
    } else {
        refuse_misspelled(unread->name, nearest.name);
    }
}

static void query_judge(struct slice read_body)
{
    struct input *input = search.input;
    struct unread unread = {.may_repeat = true};
    const char *p = input->query.p, *end = p + input->query.n;
    for (size_t i = 0; i < INPUT_MAX_PARAMETERS && uri_pair(&p, end, &unread.name, &unread.value);
         i++) {
        /* A name without '=' is a flag, and so not empty. */
        bool empty = unread.value.n == 0 && unread.value.p == unread.name.p + unread.name.n + 1;
        if ((empty && text_may_be_empty(unread.name)) || input_has_read_parameter(input, i))
            continue;
        /* Malformed text stays as it is. */
        (void)!uri_decode(unread.name, true, input->arena, &unread.name);
        (void)!uri_decode(unread.value, true, input->arena, &unread.value);
        unread_judge(&unread, read_body);
    }
}

static void unread_add_body(struct slice text)
{
    struct json_value body, key, value;
    if (!json_field_document(text, &body, NULL) || body.type != JSON_OBJECT)
        return;
    for (struct json_iter it = json_iterate(body);
         search.unread_count < UNREAD_MAX && json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, search.input->arena);
        if (!is_empty(name, value))
            unread_add(name, value);
    }
}

void stray_end(struct input *input, struct slice body)
{
    if (search.input != input)
        return;
    if (input->body_unread) {
        unread_add_body(body);
        body = (struct slice){"", 0};
    }
    if (input->query.n > 0)
        query_judge(body);
    for (size_t i = 0; i < search.unread_count; i++)
        unread_judge(&search.unread[i], body);
    search.input = NULL;
}
