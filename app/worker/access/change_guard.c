/* The names of dry runs, conditions and selectors, and the errors for them. */
#include "worker/access/change_guard.h"

#include "wire/json_field.h"
#include "wire/uri.h"
#include "wire/word_list.h"
#include "worker/access/tenancy.h"

#include <ctype.h>

/* Lists for wire/word_list.h. */
static const char dry_runs[] = " dryrun validateonly ";
static const char absence_conditions[] = " ifnotexists ifabsent nx ";
static const char flag_conditions[] = " ifempty ifunused ";
static const char version_conditions[] = " ifmatch ifnonematch ifversion ";
static const char *const selectors[] = {
    [TARGET_GROUPS] = " consumergroup consumergroups group groups leaseid ",
    [TARGET_PARTITIONS] = " partition partitions partitionname partitionid ",
    [TARGET_MESSAGES] = (" queue queues queuename tenant host transactionid transactionids offset"
                         " from to before after where filter "),
    [TARGET_QUEUES] = " namespace task "};
/* These select among messages too, but 0, false and -1 mean no limit. */
static const char limits[] = " limit max duration seconds ttl ttlseconds olderthan until ";
#define GROUP_WORDS     " consumergroup consumergroups group groups "
#define QUEUE_WORDS     " queue queues queuename "
#define PARTITION_WORDS " partition partitions partitionname "
static const char *const path_fields[ROUTE_MAX_NAMES] = {GROUP_WORDS, QUEUE_WORDS, PARTITION_WORDS};
static const char *const id_words[ID_KINDS] = {[ID_PARTITION_NAME] = PARTITION_WORDS,
                                               [ID_PARTITION] = " partitionid ",
                                               [ID_LEASE] = " leaseid ",
                                               [ID_TRANSACTION] = " transactionid transactionids ",
                                               [ID_OFFSET] = " offset "};
static const struct {
    const char *name, *synonyms;
    const char *if_absent; /* the value that means the same as absence_conditions; may be NULL */
} body_fields[] = {
    [FIELD_NONE] = {NULL, "", NULL},
    [FIELD_GROUP] = {"consumerGroup", GROUP_WORDS, NULL},
    [FIELD_QUEUE] = {"queue", QUEUE_WORDS, NULL},
    [FIELD_TIMESTAMP] = {"timestamp", " from to after ", NULL},
    [FIELD_SUBSCRIPTION] = {"subscriptionTimestamp", " from to after ", NULL},
    [FIELD_EXPECT] = {"expect", " ifmatch ifversion expectedversion ", "0"},
    [FIELD_MODE] = {"mode", "", "create"},
};

enum { IDS_MAX = 20000 }; /* more than a lease has messages; further ones are refused */

struct guard {
    struct input_screen screen;
    struct change_rule rule;
    struct route_call call;
    bool peeked;                 /* the next two are read, which only a suspect member needs */
    struct slice given, dry_run; /* the body's rule.field and dryRun; empty if absent */
    const struct change_id *ids;
    size_t id_count;
};

/* The elements of a JSON array, or else the one value. */
struct values {
    struct slice single; /* p is NULL for an array, and once it was taken */
    struct json_iter elements;
    bool is_array;
};

static bool says_no(struct slice value)
{
    return word_is_listed(value, WORDS_FOR_NO);
}

static struct values values_of(struct slice text)
{
    struct json_value array;
    if (text.n > 0 && text.p[0] == '[' && json_field_document(text, &array, NULL))
        return (struct values){.elements = json_iterate(array), .is_array = true};
    return (struct values){.single = text};
}

static bool values_next(struct values *values, struct arena *arena, struct slice *value)
{
    struct json_value element;
    if (values->is_array && json_next(&values->elements, &element)) {
        *value = json_prose(element, arena);
        return true;
    }
    *value = values->single;
    values->single = (struct slice){0};
    return value->p != NULL;
}

/* Empty if the body lacks it. */
static struct slice body_value(struct request *r, const char *name)
{
    struct json_value body, field;
    const struct json_field fields[] = {{name, &field}};
    bool found = name != NULL && json_field_document(request_body(r), &body, NULL) &&
                 json_field_peek(body, JSON_FIELDS(fields), NULL) && json_present(field);
    return found ? json_prose(field, request_arena(r)) : (struct slice){0};
}

static void guard_peek(struct guard *g)
{
    if (g->peeked)
        return;
    g->peeked = true;
    g->given = body_value(g->call.r, body_fields[g->rule.field].name);
    g->dry_run = body_value(g->call.r, g->rule.has_dry_run ? "dryRun" : NULL);
}

static bool repeats_field(struct guard *g, const char *word, struct slice value)
{
    const char *if_absent = body_fields[g->rule.field].if_absent;
    guard_peek(g);
    if (strstr(dry_runs, word) != NULL)
        return slice_is(g->dry_run, "true");
    if (strstr(absence_conditions, word) != NULL)
        return if_absent != NULL && slice_is(g->given, if_absent);
    return strstr(body_fields[g->rule.field].synonyms, word) != NULL && g->given.n > 0 &&
           slice_equal(value, g->given);
}

static bool is_selector(const struct guard *g, const char *word)
{
    for (size_t target = TARGET_GROUPS; target <= g->rule.target; target++)
        if (strstr(selectors[target], word) != NULL)
            return true;
    return g->rule.target >= TARGET_MESSAGES && strstr(limits, word) != NULL;
}

static bool is_count(struct slice value)
{
    size_t digits = 0;
    while (digits < value.n && isdigit((unsigned char)value.p[digits]))
        digits++;
    return digits == value.n;
}

/* Whether one value of a selector covers all that the request changes anyway. */
static bool selects_all(struct guard *g, const char *word, struct slice value)
{
    struct uuid named, own = tenancy_tenant(&g->call);
    if (slice_is(value, "*") ||
        (strstr(limits, word) != NULL && (says_no(value) || slice_is(value, "-1"))))
        return true;
    if (strcmp(word, " tenant ") == 0)
        return !g->rule.spans_tenants && uuid_read(value, &named) && uuid_equal(&named, &own);
    for (size_t i = 0; i < ROUTE_MAX_NAMES; i++)
        if (g->call.names[i].n > 0 && slice_equal(value, g->call.names[i]) &&
            strstr(path_fields[i], word) != NULL)
            return true;
    return repeats_field(g, word, value);
}

/* Leaves the decision to the handler, if it checks this kind of id. */
static bool id_collect(struct guard *g, const char *word, struct slice name, struct slice value)
{
    struct arena *arena = request_arena(g->call.r);
    for (unsigned kind = 0; kind < ID_KINDS && g->id_count < IDS_MAX; kind++) {
        if ((g->rule.ids & 1u << kind) == 0 || strstr(id_words[kind], word) == NULL)
            continue;
        struct change_id *id = arena_alloc(arena, sizeof *id);
        name.n = name.n < WORD_SIZE ? name.n : WORD_SIZE;
        *id = (struct change_id){g->ids, (enum change_id_kind)kind, arena_copy(arena, name),
                                 arena_copy(arena, value)};
        g->ids = id;
        g->id_count++;
        return true;
    }
    return false;
}

static bool selects_part(struct guard *g, const char *word, struct slice name, struct slice text)
{
    if (!is_selector(g, word) || text.n == 0 || slice_is(text, "{}"))
        return false;
    /* In configure, this is how many partitions the queue should have. */
    if (g->rule.field == FIELD_MODE && strcmp(word, " partitions ") == 0 && is_count(text))
        return false;
    struct slice value;
    for (struct values all = values_of(text); values_next(&all, request_arena(g->call.r), &value);)
        if (!selects_all(g, word, value) && !id_collect(g, word, name, value))
            return true;
    return false;
}

static bool names_version(const char *word)
{
    static const char prefix[] = " expected";
    return strstr(version_conditions, word) != NULL || strncmp(word, prefix, strlen(prefix)) == 0;
}

static bool sets_condition(struct guard *g, const char *word, struct slice value)
{
    bool is_flag =
        strstr(flag_conditions, word) != NULL || strstr(absence_conditions, word) != NULL;
    bool is_set = is_flag ? !says_no(value) : names_version(word) && value.n > 0;
    return is_set && !repeats_field(g, word, value);
}

static bool repeats_body(struct request *r, struct slice name, struct slice value)
{
    struct slice given = body_value(r, arena_cstr(request_arena(r), name));
    return given.n > 0 && slice_equal(given, value);
}

static bool may_ignore(const struct input_screen *screen, struct slice name, struct slice value,
                       struct err *err)
{
    struct guard *g = TABLE_OWNER(screen, struct guard, screen);
    char word[WORD_SIZE];
    word_of(name, word);
    if (strstr(dry_runs, word) != NULL && !says_no(value) && !repeats_field(g, word, value))
        return err_set(err, "%.*s is not supported here, so nothing was changed; %s",
                       INPUT_QUOTE(name),
                       g->rule.has_dry_run ? "for a dry run, send {\"dryRun\":true} as the body"
                                           : "this route has no dry run");
    if (names_version(word) && sets_condition(g, word, value))
        return err_set(err,
                       "%.*s is not supported here, so nothing was changed; an item of a push or "
                       "transaction takes expectedOffset and previousTs, and a key takes expect",
                       INPUT_QUOTE(name));
    if (sets_condition(g, word, value) || selects_part(g, word, name, value))
        return err_set(err,
                       "%.*s would narrow the action, but is not supported here, so nothing was "
                       "changed; leave it out to act without it",
                       INPUT_QUOTE(name));
    return true;
}

/* Newer clients send `where` beside other selectors, and it is the one that they must hear of. */
static bool may_ignore_filter(const struct guard *g, struct request *r, struct err *err)
{
    struct json_value body, where;
    const struct json_field fields[] = {{"where", &where}};
    if (g->rule.field == FIELD_SUBSCRIPTION) /* that route reads it */
        return true;
    return !json_field_document(request_body(r), &body, NULL) ||
           !json_field_peek(body, JSON_FIELDS(fields), NULL) || where.type != JSON_STRING ||
           may_ignore(&g->screen, SLICE_LITERAL("where"), json_prose(where, request_arena(r)), err);
}

bool change_guard_admit(const struct route_call *c, struct change_rule rule)
{
    struct input *input = input_current();
    struct guard *g = arena_alloc(input->arena, sizeof *g);
    struct slice name, value;
    struct err err;
    *g = (struct guard){.screen = {may_ignore}, .rule = rule, .call = *c};
    input->screen = &g->screen;
    if (rule.target != TARGET_NONE && !may_ignore_filter(g, c->r, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return false;
    }
    for (const char *p = input->query.p;
         input->query.n > 0 && uri_pair(&p, input->query.p + input->query.n, &name, &value);) {
        struct slice decoded;
        if (rule.has_dry_run && slice_is(name, "dryRun"))
            continue;
        if (rule.target != TARGET_NONE && uri_decode(value, true, input->arena, &decoded))
            value = decoded;
        /* What repeats the body is obeyed or refused there. */
        if (!may_ignore(&g->screen, name, value, &err) &&
            !(rule.target != TARGET_NONE && repeats_body(c->r, name, value))) {
            request_answer_error(c->r, 400, "query parameter %s", err.text);
            return false;
        }
    }
    return true;
}

const struct change_id *change_guard_ids(void)
{
    return TABLE_OWNER(input_current()->screen, struct guard, screen)->ids;
}

bool change_guard_repeats(struct slice name, struct slice value, const char *field,
                          struct slice given, struct arena *arena)
{
    char word[WORD_SIZE], field_word[WORD_SIZE];
    word_of(name, word);
    word_of(slice_of(field), field_word);
    bool same = strcmp(word, field_word) == 0;
    for (size_t i = 0; i < ROUTE_MAX_NAMES; i++)
        same |= strstr(path_fields[i], word) != NULL && strstr(path_fields[i], field_word) != NULL;
    if (!same || slice_equal(value, given))
        return same;
    struct values all = values_of(value);
    struct slice element;
    return values_next(&all, arena, &element) && slice_equal(element, given) &&
           !values_next(&all, arena, &element);
}

bool change_guard_read_dry_run(struct json_value field, bool *dry_run, struct err *err)
{
    const struct input *input = input_current();
    struct slice value;
    bool found = false;
    if (!json_field_bool(field, "dryRun", dry_run, err))
        return false;
    /* A malformed query is an error only if it mentions a dry run. */
    if (input->query.n > 0 &&
        memmem(input->query.p, input->query.n, "dryRun", strlen("dryRun")) != NULL &&
        !uri_param(input->query, "dryRun", input->arena, &value, &found, err))
        return false;
    *dry_run |= found && !says_no(value);
    return true;
}

bool change_guard_admit_headers(struct request *r, enum change_conditions conditions)
{
    static const char *const headers[] = {"If-Match", "If-None-Match"};
    for (size_t i = 0; conditions != CONDITIONS_READ && i < sizeof headers / sizeof *headers; i++) {
        struct slice tags = request_header(r, headers[i]);
        if (tags.n == 0)
            continue;
        /* Nothing here has an entity tag, so a tag never matches, and "*" matches what exists. */
        bool any = slice_is(tags, "*");
        bool holds = i == 0 ? any && conditions != CONDITIONS_REFUSED_UPSERT : !any;
        if (conditions != CONDITIONS_IGNORED && !holds) {
            request_answer_error(r, 400,
                                 "%s is not supported here, so nothing was changed; keys and "
                                 "schedules obey it, and configure has \"mode\":\"create\"",
                                 headers[i]);
            return false;
        }
        input_ignore("%s is not used here and was ignored", headers[i]);
    }
    return true;
}
