/* The names of dry runs, conditions and selectors, and the errors for them. */
#include "worker/access/change_guard.h"

#include "wire/json_field.h"
#include "wire/uri.h"

#include <ctype.h>

/* The words of these lists are in lower case, without '_' and '-', and between spaces. */
static const char dry_runs[] = " dryrun validateonly ";
static const char flag_conditions[] = " ifempty ifunused ifnotexists ifabsent nx ";
static const char version_conditions[] = " ifmatch ifnonematch ifversion expectedversion ";
static const char *const selectors[] = {
    [TARGET_GROUPS] = " consumergroup consumergroups group groups leaseid ",
    [TARGET_PARTITIONS] = " partition partitions partitionname partitionid ",
    [TARGET_MESSAGES] = (" queue queues queuename tenant host transactionid transactionids offset"
                         " from to before after olderthan where filter until "),
    [TARGET_QUEUES] = " namespace task "};
/* These select among messages too, but 0 means no limit. */
static const char amounts[] = " limit max duration seconds ttl ttlseconds ";
static const char *const path_fields[ROUTE_MAX_NAMES] = {
    " consumergroup group ", " queue queuename ", " partition partitionname "};
static const char words_for_no[] = " false 0 no off ";

enum { WORD_SIZE = 24 };

struct guard {
    struct input_screen screen;
    struct change_rule rule;
    struct slice names[ROUTE_MAX_NAMES];
};

/* Spells the text as the lists do. Text that is too long for them becomes a word that none has. */
static void word_of(struct slice text, char word[WORD_SIZE])
{
    size_t n = 0;
    word[n++] = ' ';
    for (size_t i = 0; i < text.n && n < WORD_SIZE - 2; i++)
        if (text.p[i] != '_' && text.p[i] != '-')
            word[n++] = isalnum((unsigned char)text.p[i]) ? (char)tolower(text.p[i]) : '?';
    word[n++] = ' ';
    word[n] = '\0';
}

static bool says_no(struct slice value)
{
    char word[WORD_SIZE];
    word_of(value, word);
    return strstr(words_for_no, word) != NULL;
}

static bool selects_part(const struct guard *g, const char *word, struct slice value)
{
    if (g->rule.target == TARGET_NONE || value.n == 0 || slice_is(value, "[]") ||
        slice_is(value, "{}"))
        return false;
    for (size_t i = 0; i < ROUTE_MAX_NAMES; i++)
        if (slice_equal(value, g->names[i]) && strstr(path_fields[i], word) != NULL)
            return false;
    for (size_t target = TARGET_GROUPS; target <= g->rule.target; target++)
        if (strstr(selectors[target], word) != NULL)
            return true;
    return g->rule.target >= TARGET_MESSAGES && strstr(amounts, word) != NULL && !says_no(value);
}

static bool repeats_body(struct request *r, struct slice name, struct slice value)
{
    struct json_value body, field;
    const struct json_field fields[] = {{arena_cstr(request_arena(r), name), &field}};
    return json_field_document(request_body(r), &body, NULL) &&
           json_field_peek(body, JSON_FIELDS(fields), NULL) && json_present(field) &&
           slice_equal(json_prose(field, request_arena(r)), value);
}

static bool may_ignore(const struct input_screen *screen, struct slice name, struct slice value,
                       struct err *err)
{
    const struct guard *g = TABLE_OWNER(screen, struct guard, screen);
    char word[WORD_SIZE];
    word_of(name, word);
    if (strstr(dry_runs, word) != NULL && !says_no(value))
        return err_set(err, "%.*s is not supported here, so nothing was changed; %s",
                       INPUT_QUOTE(name),
                       g->rule.has_dry_run ? "for a dry run, send {\"dryRun\":true} as the body"
                                           : "this route has no dry run");
    if ((strstr(flag_conditions, word) != NULL && !says_no(value)) ||
        strstr(version_conditions, word) != NULL || selects_part(g, word, value))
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
    *g = (struct guard){.screen = {may_ignore}, .rule = rule};
    memcpy(g->names, c->names, sizeof g->names);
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
        input_warn("%s is not used here and was ignored", headers[i]);
    }
    return true;
}
