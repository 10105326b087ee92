/* What a request may see: one tenant, and optionally only what grants allow. ../access/README.md
 * explains stored names and what a route must do. Every function accepts NULL for a request without
 * a scope (tenancy off and no grants). */
#ifndef WORKER_SCOPE_H
#define WORKER_SCOPE_H

#include "auth/caller.h"
#include "base/uuid.h"
#include "fcgi/request.h"

struct scope;

extern const struct uuid scope_default_tenant;

/* The code of a 403 for what the grants do not allow. */
#define SCOPE_DENIED "scope_denied"

/* Gives the request a scope, which lives as long as the request, as the layers must. Unless the
 * route obeys grants, only those that manage a queue count. */
void scope_attach(struct request *r, const struct uuid *tenant, struct grant_layers layers,
                  bool obeys_grants);

/* Tells SQL's reports that the caller only consumes the scope's queue, as these groups. They are
 * from scope_allowed_values(). */
void scope_mark_consumer(struct scope *scope, struct slice groups);

struct scope *scope_of(const struct request *r);

/* The caller of an admitted request. It lives as long as the request. */
const struct caller *scope_caller(const struct request *r);

/* Who acts: the user that nginx has passed on, or else the token's subject. May be empty. */
struct slice scope_subject(const struct request *r);

const struct uuid *scope_tenant(const struct scope *scope);

/* Whether grants or a queues claim limit the request. */
bool scope_is_confined(const struct scope *scope);

struct grant_layers scope_layers(const struct scope *scope);

/* Whether SQL's list of queues says less than the grants, so that ids need access/id_guard.h. */
bool scope_judges_ids(const struct scope *scope);

/* Cuts a wait so that it does not outlast a client token. */
int64_t scope_limit_wait_ms(const struct request *r, int64_t wait_ms);

/* Returns 0, or 403 with err, which may be NULL. `field` is what the request calls need.name. */
[[nodiscard]] int scope_check(struct scope *scope, struct grant_need need, const char *field,
                              struct err *err);

/* Whether scope_check() would return 0. It leaves the request as it is. */
bool scope_allows(const struct scope *scope, struct grant_need need);

/* The values of one field for which the grants allow the need, as grant_covers_v1 reads them. Empty
 * if they allow all. Only for a route that obeys grants. */
struct slice scope_allowed_values(const struct scope *scope, struct grant_need need,
                                  enum grant_field field);

/* The value for pg_job.scope; empty without a scope. */
struct slice scope_text(const struct scope *scope);

/* Checks a queue name from a client and replaces it by its stored name. Returns what name_check()
 * does, or 403 with err unless the caller may manage the queue. */
[[nodiscard]] int scope_queue(struct scope *scope, const char *field, struct slice *name,
                              struct err *err);

/* The same for a route that obeys grants. The queue's name completes the need. */
[[nodiscard]] int scope_queue_for(struct scope *scope, struct grant_need need, struct slice *name,
                                  struct err *err);

/* scope_queue() for the routes that accept the queue whose name is empty. */
[[nodiscard]] int scope_queue_or_empty(struct scope *scope, struct slice *name, struct err *err);

/* scope_queue() for the field "queue", name_check() for any other. */
[[nodiscard]] int scope_field(struct scope *scope, const char *field, struct slice *name,
                              struct err *err);

/* The stored form of a checked name that is not a queue's, such as a trace name. */
struct slice scope_stored_name(struct scope *scope, struct slice name);

/* Stored names are made in this arena from now on. At first it is the request's. */
void scope_use_arena(struct scope *scope, struct arena *arena);

/* A stored name as its tenant knows it. */
struct slice scope_plain_name(struct slice stored);

/* A partition's key in the ack registry. It differs between scopes (text is from scope_text()), so
 * an ack finds only batches that were delivered within its own scope. */
struct uuid scope_registry_key(struct slice text, const struct uuid *partition_id);

#endif
