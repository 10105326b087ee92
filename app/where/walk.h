/* Walks valid JSON in one pass. Unlike a json_iter, it enters an array or object without first
 * finding its end, so the cost does not grow with the depth. Only this folder uses it. */
#ifndef WHERE_WALK_H
#define WHERE_WALK_H

#include "wire/json.h"

/* p is at a key, a value, a closing bracket or the end. */
struct walk {
    const char *p, *end;
};

static inline struct walk walk_of(struct slice value)
{
    return (struct walk){value.p, value.p + value.n};
}

/* Outside of strings, only white space is not above the space. */
static inline void walk_pass(struct walk *walk, size_t bytes)
{
    walk->p += bytes;
    while (walk->p < walk->end && (*walk->p <= ' ' || *walk->p == ',' || *walk->p == ':'))
        walk->p++;
}

/* Passes this bracket, if it comes next. */
static inline bool walk_take_bracket(struct walk *walk, char bracket)
{
    if (*walk->p != bracket)
        return false;
    walk_pass(walk, 1);
    return true;
}

/* Passes the next key, or the whole next value. */
static inline struct json_value walk_take(struct walk *walk)
{
    struct json_value value = {0};
    json_next(&(struct json_iter){.p = walk->p, .end = walk->end}, &value);
    walk_pass(walk, value.raw.n);
    return value;
}

#endif
