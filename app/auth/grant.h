/* Grants, and the one check of them. README.md has the rules. */
#ifndef AUTH_GRANT_H
#define AUTH_GRANT_H

#include "base/arena.h"
#include "base/err.h"

/* Client tokens hold these numbers, so they never change. */
enum grant_op {
    GRANT_PRODUCE = 1,
    GRANT_CONSUME = 2,
    GRANT_KV_READ = 4,
    GRANT_KV_WRITE = 8,
    GRANT_TIMERS_READ = 16,
    GRANT_TIMERS_WRITE = 32,
    GRANT_MANAGE = 64, /* all else that concerns a queue; only the queues claim gives it */

    GRANTS_OF_KV = GRANT_KV_READ | GRANT_KV_WRITE,
    GRANTS_OF_QUEUES_CLAIM =
        GRANT_PRODUCE | GRANT_CONSUME | GRANT_TIMERS_READ | GRANT_TIMERS_WRITE | GRANT_MANAGE,
};

enum grant_match {
    MATCH_IRRELEVANT, /* only in a need: any pattern will do */
    MATCH_NAME,
    MATCH_PREFIX,
};

struct grant_pattern {
    enum grant_match match;
    struct slice text;
};

static inline struct grant_pattern grant_name(struct slice text)
{
    return (struct grant_pattern){MATCH_NAME, text};
}

static inline struct grant_pattern grant_prefix(struct slice text)
{
    return (struct grant_pattern){MATCH_PREFIX, text};
}

static inline struct grant_pattern grant_all(void)
{
    return grant_prefix(SLICE_LITERAL(""));
}

static inline bool grant_is_all(struct grant_pattern pattern)
{
    return pattern.match == MATCH_PREFIX && pattern.text.n == 0;
}

/* GRANT_NAME is a queue's plain name, or a namespace of keys. */
enum grant_field { GRANT_NAME, GRANT_PARTITION, GRANT_GROUP, GRANT_KEY, GRANT_FIELDS };

#define GRANT_SUB "{sub}"

struct grant {
    unsigned ops;     /* enum grant_op */
    bool is_template; /* a pattern has GRANT_SUB, so it allows nothing until a token is minted */
    struct grant_pattern patterns[GRANT_FIELDS];
};

/* What a request wants to do. A prefix asks for all names that begin with it. */
struct grant_need {
    enum grant_op op;
    struct grant_pattern name, partition, group, key;
};

enum grant_source {
    GRANTS_FROM_QUEUES, /* a queues claim alone */
    GRANTS_FROM_TOKEN,
    GRANTS_FROM_HEADER,
};

/* A layer allows what any of its grants allows. */
struct grant_layer {
    enum grant_source source;
    struct grant *grants;
    size_t count;
};

/* Every layer must allow a need. So without layers, all is allowed. */
struct grant_layers {
    struct grant_layer *list;
    size_t count;
};

/* Append an element, and return it. A layer stays in place only until the next one is added. */
struct grant_layer *grant_layers_add(struct grant_layers *layers, enum grant_source source,
                                     struct arena *arena);
struct grant *grant_add(struct grant_layer *layer, unsigned ops, struct arena *arena);

/* Appends deep copies, which have no room for grant_add(). If `sub` is not empty, it replaces
 * GRANT_SUB in templates. */
void grant_layers_append(struct grant_layers *to, struct grant_layers from, struct slice sub,
                         struct arena *arena);

/* The first layer that does not allow the need, or NULL. */
const struct grant_layer *grant_objector(struct grant_layers layers, const struct grant_need *need);

struct grant_patterns {
    struct grant_pattern *list;
    size_t count;
};

/* The values that one field of the need can have, so that every layer allows it. The list is in the
 * arena, and its texts are those of the layers. */
struct grant_patterns grant_allowed_values(struct grant_layers layers, struct grant_need need,
                                           enum grant_field field, struct arena *arena);

/* One layer that allows what all of them allow, without templates. It is cut after `max` grants, so
 * it serves to describe the layers, and never to check a request. */
struct grant_layer grant_layers_intersect(struct grant_layers layers, size_t max,
                                          struct arena *arena);

/* Whether every layer admits the routes that grants do not cover, for the queues that it manages.
 */
bool grant_layers_manage(struct grant_layers layers);

bool grant_layers_have_template(struct grant_layers layers);

/* Words a layer's objection. `field` is what the request calls the need's name. */
void grant_explain(const struct grant_layer *objector, const struct grant_need *need,
                   const char *field, struct err *err);

/* "the token's grants", and so on. */
const char *grant_source_name(enum grant_source source);

#endif
