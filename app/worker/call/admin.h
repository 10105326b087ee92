/* Calls that are one statement: parameters in, one rendered answer out. */
#ifndef WORKER_ADMIN_H
#define WORKER_ADMIN_H

#include "pg/result.h"
#include "worker/core/worker.h"

struct admin_call {
    struct pg_call pg;
    struct worker *w;
    struct request *r;
    /* The statement's parameters, as far as the call has them; live as long as the request. */
    struct slice text[7];
    int64_t number[4];
    /* Writes the answer's body for the result and returns the HTTP status, or goes on with
     * admin_call_next() and returns 0. */
    int (*render)(struct admin_call *call, const PGresult *result, struct buf *body);
    struct slice headers; /* of the answer, whole lines; render may set them; live as the request */
    /* Takes what render has written, for a caller with another protocol; NULL = it is sent. */
    void (*answer)(struct admin_call *call, int status, struct buf *body);
    /* Answers a failure in the route's own shape; NULL = the common one. */
    void (*fail)(struct admin_call *call, const struct pg_outcome *outcome);
    void *fail_state;    /* for fail() */
    bool midway;         /* an earlier step has made a part of the change */
    bool is_large;       /* see admin_call_page_waits() */
    bool with_counts;    /* see cursor_move.h */
    struct audit *audit; /* the call's record (audit.h), or NULL */
};

/* A call in the request's arena, with the lane of its route and its deadline. */
struct admin_call *admin_call_new(struct worker *w, struct request *r,
                                  const struct pg_statement *statement,
                                  void (*build)(struct pg_job *, struct pg_params *));

/* The same for a call that is embedded in a larger, zeroed object of the request's arena. */
void admin_call_init(struct admin_call *call, struct worker *w, struct request *r,
                     const struct pg_statement *statement,
                     void (*build)(struct pg_job *, struct pg_params *));

/* Runs it; the statement must be repeatable, since a broken connection makes it run again, or else
 * be marked `once`. A
 * refusal of class 22 (data exception) is the client's fault and becomes 400 with its text; other
 * failures are 500 and 503 with an {"error"} body. It begins with request_input_accept(), which may
 * end the request. */
void admin_call_start(struct admin_call *call);

/* Gives the result of a render() to answer(), or to the client. Empties the body. */
void admin_call_answer(struct admin_call *call, int status, struct buf *body);

/* The common answer to a failure, for a fail() that only has to clean up. */
void admin_call_fail(struct admin_call *call, const struct pg_outcome *outcome);

/* Its two answers with 503: nothing has happened, or the change may have applied. */
void admin_answer_away(struct request *r);
void admin_answer_unknown(struct request *r);

/* Answers {"error","code"}. The code is a literal without quotes. */
void admin_answer_coded(struct request *r, int status, const char *code, const char *text);

/* The code with which a refusal of this SQLSTATE is answered; NULL = none. */
const char *admin_refusal_code(const char *sqlstate);

/* From render(): another statement decides about the answer, with its own build and render; the
 * deadline stays. */
void admin_call_next(struct admin_call *call, const struct pg_statement *statement,
                     void (*build)(struct pg_job *, struct pg_params *),
                     int (*render)(struct admin_call *, const PGresult *, struct buf *));

/* From render(): runs the statement again, with a new deadline, for the next part of a change. */
void admin_call_step(struct admin_call *call);

/* Large pages of a listing wait in a line of their own, so that small ones pass them. The statement
 * withholds its payloads if they exceed admin_call_page_bytes(), and says so in a column. */
int64_t admin_call_page_bytes(const struct admin_call *call);

/* From render(), with that column. True: return 0, because the statement will run again. */
[[nodiscard]] bool admin_call_page_waits(struct admin_call *call, const PGresult *r, int column);

#endif
