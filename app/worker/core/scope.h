/* What a request may see: one tenant, and optionally only some of its queues. ../access/README.md
 * explains stored names and what a route must do. Every function accepts NULL for a request without
 * a scope (tenancy off and no queues claim). */
#ifndef WORKER_SCOPE_H
#define WORKER_SCOPE_H

#include "auth/caller.h"
#include "base/uuid.h"
#include "fcgi/request.h"

struct scope;

extern const struct uuid scope_default_tenant;

/* Gives the request a scope, which lives as long as the request. */
void scope_attach(struct request *r, const struct uuid *tenant, const struct caller *caller);

struct scope *scope_of(const struct request *r);

/* The caller of an admitted request. It lives as long as the request. */
const struct caller *scope_caller(const struct request *r);

const struct uuid *scope_tenant(const struct scope *scope);

/* Whether a queues claim limits the request. */
bool scope_is_confined(const struct scope *scope);

/* The value for pg_job.scope; empty without a scope. */
struct slice scope_text(const struct scope *scope);

/* Checks a queue name from a client and replaces it by its stored name. Returns what name_check()
 * does, or 403 with err when the queues claim does not cover it. */
[[nodiscard]] int scope_queue(struct scope *scope, const char *field, struct slice *name,
                              struct err *err);

/* The same for the routes that accept the queue whose name is empty. */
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
