/* Reads and writes grants as users write them, and as the header X-Queen-Scope has them. The
 * results are in the arena, and an error names the field and its rule. */
#ifndef AUTH_GRANT_JSON_H
#define AUTH_GRANT_JSON_H

#include "auth/grant.h"

#include <json-c/json_object.h>

enum { GRANT_MAX_PER_CLAIM = 64, GRANT_MAX_VALUE_BYTES = 256 };

/* Refuses a client's sub that would reach into another's prefix, as a:b does with "{sub}:*". */
[[nodiscard]] bool grant_check_sub(struct grant_layers layers, struct slice sub,
                                   struct arena *arena, struct err *err);

/* Before a token is signed: refuses a wildcard or a placeholder that would be taken literally. */
[[nodiscard]] bool grant_check_literal(struct slice text, bool takes_sub, const char *name,
                                       struct err *err);
[[nodiscard]] bool grant_check_literals(const struct grant_layer *layer, struct err *err);

/* A name, or with a final * a prefix. */
struct grant_pattern grant_pattern_of(struct slice text);

/* Whether it is an object with queue, kv or timers. */
bool grant_has_kind(json_object *object);

/* Adds {"queue":"tel","partition":"{sub}","ops":["produce"]} to the layer. */
[[nodiscard]] bool grant_read(json_object *object, struct grant_layer *layer, struct arena *arena,
                              struct err *err);

/* The same for an array of at most `max`, which errors call `name`. */
[[nodiscard]] bool grant_read_list(json_object *list, const char *name, size_t max,
                                   struct grant_layer *layer, struct arena *arena, struct err *err);

/* The layer as an array in the form of the claim, where GRANT_MANAGE is the op "manage". */
json_object *grant_new_list(const struct grant_layer *layer);

/* The marked form of a pattern is "*", "=NAME" or "^PREFIX". */
[[nodiscard]] bool grant_read_marked(json_object *value, struct arena *arena,
                                     struct grant_pattern *out);
json_object *grant_new_marked(struct grant_pattern pattern);

/* Appends the layers of a value of X-Queen-Scope. */
[[nodiscard]] bool grant_read_header(struct slice text, struct grant_layers *layers,
                                     struct arena *arena, struct err *err);

#endif
