/* Decides when a request starts, before its body is read: at once, after a wait in the line of its
 * tenant and route, or never. README.md describes the design. */
#ifndef WORKER_ADMISSION_H
#define WORKER_ADMISSION_H

#include "fcgi/kept_memory.h"
#include "worker/admission/work.h"

/* After the lanes were made. dispatch() calls the handler of a request whose body has been read. */
void admission_start(struct worker *w, void (*dispatch)(struct request *r));

/* The requests that have started, except for pops and parked polls. A large body counts as
 * several (running.h). */
size_t admission_running(const struct worker *w);

/* A request leaves a line, in which it has waited since then. */
void admission_note_wait(struct worker *w, uint64_t since_ms);

/* Whether, since the last call, a request has found its line full, or has waited there for a
 * quarter of the longest wait. */
bool admission_take_strain(struct worker *w);

/* Ends, at once or later, in request_admit() or a 429. All calls below need a request that has
 * entered, unless they say otherwise. */
void admission_enter(struct worker *w, struct request *r, enum work work,
                     const struct uuid *tenant);
/* The body has been read. */
void admission_arrived(struct request *r);

/* The body shows that the request is another kind of work. Ends in start() or a 429. */
void admission_change(struct request *r, enum work work, void (*start)(struct request *r));

/* The body expands to `bytes`, and from now on counts as a body of that size. False: the handler
 * must return at once. The request was refused, or waits and is dispatched again in its turn. */
[[nodiscard]] bool admission_expand(struct request *r, uint64_t bytes);
/* The same without a wait, for a request that has had its turn among the large bodies. */
void admission_recount(struct request *r, uint64_t bytes);
/* Whether admission_expand() has ended an earlier call of the handler. */
bool admission_dispatched_before(const struct request *r);

/* Answers 429 to a request that has waited too long in a line outside admission, or that
 * admission_keep() has refused. */
void admission_refuse(struct request *r);

/* For an ack that also does other work: counts it against its tenant's rate limit, from which acks
 * are exempt. Returns NULL, or the text of that work's refusal. */
[[nodiscard]] const char *admission_charge(struct request *r);
/* Counts a 429 that only this other work got. */
void admission_part_refused(struct request *r, enum work part);

/* Until when the request may try, counted from its arrival. */
uint64_t admission_deadline_ms(const struct request *r);

/* Sets up the request's database call: lane, deadline and scope. If the client leaves, a call that
 * has not begun is dropped and one that only reads is cancelled; it then fails as in an outage.
 * The call must live as long as the request. */
void admission_call_init(struct request *r, struct pg_call *call);

/* For a handler that has a line of its own. Notices a departure only after its first call. */
bool admission_client_left(struct request *r);
/* The handler is about to answer 429 for this reason, or 503 because the client has left. */
void admission_set_reason(struct request *r, enum refusal_reason reason);

/* Counts a long poll against its tenant's limit until it ends. False: refused and answered. */
[[nodiscard]] bool admission_poll(struct request *r);

/* Before a request first parks: counts its arena and `bytes` more until it ends. Later calls count
 * nothing. False: its tenant has no room, and the caller answers 429. */
[[nodiscard]] bool admission_keep(struct request *r, size_t bytes);
/* The hash by which kept_memory.h knows the request's tenant. */
uint64_t admission_tenant(const struct request *r);

enum work admission_work(const struct request *r);
/* Whether it is in a line. */
bool admission_is_waiting(const struct request *r);

/* The request now waits for something other than the database, and leaves its room to others. */
void admission_rest(struct request *r);

/* A resting, parked request needs the database again. Ends in start(), unless its client leaves. */
void admission_resume(struct request *r, void (*start)(struct request *r));

/* For any request. Counts a refusal, and returns the status to record. */
int admission_answered(struct request *r, int status, struct slice body);
/* For any request, with or without an answer. The server calls this. */
void admission_ended(struct request *r, void *worker);

#endif
