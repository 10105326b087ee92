/* One HTTP request that came over FastCGI, from acceptance to answer. */
#ifndef FCGI_REQUEST_H
#define FCGI_REQUEST_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/loop.h"

struct json_object;
struct request;

/* What the application may read. Slices live until the request is answered. */
struct request_head {
    struct slice method;        /* "GET" */
    struct slice target;        /* as the client sent it: path and query, percent-encoded */
    struct slice authorization; /* header value or empty */
    struct slice task;          /* value of the header Queen-Task, or empty */
    struct slice prefer;        /* value of the header Prefer, or empty */
    struct slice tenant, scope; /* values of X-Queen-Tenant and X-Queen-Scope, or empty */
    struct slice id;            /* X-Request-Id: the caller's if it is usable, else generated */
    struct slice address;       /* of the client, as nginx reports it; may be empty */
    struct slice user, role;    /* QUEEN_USER and QUEEN_ROLE; p is NULL unless nginx passes them */
    long includes_version;      /* of nginx's include files; 0 if they send none */
    bool from_balancer;         /* its sender can try another host */
    bool is_last_resort;        /* its sender has tried the other hosts */
    uint64_t content_length;
    uint64_t received_us; /* clock_mono_us() when the head was read */
};

const struct request_head *request_head(const struct request *r);

/* The value of a request header, by its name in any letter case: "Content-Type". Empty if absent.
 * nginx passes only the headers that nginx/source/parts list. */
struct slice request_header(const struct request *r, const char *name);

/* Adds a header to the answer, whichever code gives it later. The name is a literal. The value is
 * copied, with every byte outside printable ASCII replaced by '?'. nginx accepts 16 KiB of headers
 * in all, so callers bound what they take from users. */
void request_add_header(struct request *r, const char *name, struct slice value);

/* How figures and logs describe a route's requests. */
struct request_labels {
    const char *masked_path; /* logged instead of a path that holds a secret; may be NULL */
    unsigned queue_part;     /* the variable part that a failure logs as its queue, from 1; or 0 */
    bool long_poll;          /* requests with wait=true are counted apart */
    bool waits;              /* this request is counted apart, whatever its query says */
    struct slice queue;      /* what a failure logs as the queue, if the handler knows it */
};

/* The route that took the request, for figures and logs. NULL until one is set. The labels live as
 * long as the request, and the texts are constants. */
struct request_route {
    const char *method, *path;
    const struct request_labels *labels;
};
void request_set_route(struct request *r, struct request_route route);
struct request_route request_route(const struct request *r);

/* The two outcomes of screening (fcgi/server.h). Admitting reads the body and calls the handler.
 * Refusing discards the body and answers {"error":text}; the text must outlive the request. */
void request_admit(struct request *r);
void request_refuse(struct request *r, int status, const char *text);
/* The same with {"error":text,"detail":detail}. */
void request_refuse_in_detail(struct request *r, int status, const char *text, const char *detail);
/* Refuses with 429, Retry-After and {"error":text,"code":code}; both are literals without quotes.
 * The body may have been read already. */
void request_refuse_for_now(struct request *r, const char *code, const char *text);

/* If the request ends in an error, its JSON gets this "code", whatever shape the route gives it.
 * The code is a literal without quotes. */
void request_set_code(struct request *r, const char *code);

/* What the application keeps about the request's admission; NULL at first. */
void request_set_ticket(struct request *r, void *ticket);
void *request_ticket(const struct request *r);

/* Who sent the request, as the application found while screening it; NULL at first. */
void request_set_identity(struct request *r, const void *identity);
const void *request_identity(const struct request *r);

/* The whole body, read before the application sees the request. request_park() frees it. */
struct slice request_body(const struct request *r);
/* Returns the text, or a copy in the arena if it is a part of the body. */
struct slice request_retain(struct request *r, struct slice text);

/* Counts bytes that the body has expanded to against the server's memory for bodies. False: there
 * is no room; answer with request_answer_overloaded(). */
[[nodiscard]] bool request_reserve(struct request *r, size_t bytes);
/* Bytes of the body and of all that was reserved. */
size_t request_reserved(const struct request *r);
/* Counts those bytes in a gauge until the request ends. Returns how many were not counted before.
 */
size_t request_charge(struct request *r, _Atomic uint64_t *gauge);

/* Memory that lives as long as the request. */
struct arena *request_arena(struct request *r);

/* The application's own state for this request; NULL at first. Owned by the application. */
void request_set_state(struct request *r, void *state);
void *request_state(const struct request *r);

/* What the request may see, as the application decided before its handler ran; NULL at first. */
void request_set_scope(struct request *r, void *scope);
void *request_scope(const struct request *r);

/* What the application will log about the request's changes; NULL at first. */
void request_set_audit(struct request *r, void *audit);
void *request_audit(const struct request *r);

/* Waits for something (a statement, a wake-up). While parked, a client that leaves is noticed:
 * gone() is called once, from the loop, and the request is freed when it returns; the application
 * drops its state and must not touch the request again. To be un-parked by request_answer().
 * Frees the body, so call request_retain() first for what is still needed. */
void request_park(struct request *r, void (*gone)(struct request *r));
/* The same for a short wait: the body stays, and still counts against the worker's memory. */
void request_park_with_body(struct request *r, void (*gone)(struct request *r));

/* After this a client that leaves is no longer reported (a claim is on its way: the outcome must
 * be awaited); the request stays open until it is answered. */
void request_unpark(struct request *r);

/* Says whether the request is a poll that waits for messages, which is not running. */
void request_set_waiting(struct request *r, bool waiting);
/* The time since it arrived, or since that wait ended; 0 during the wait. */
uint64_t request_running_ms(const struct request *r);
/* True the first time that it is called for a request. */
bool request_mark_slow(struct request *r);

/* left() is called from the loop if the client leaves while the request is not parked. The request
 * stays open until it is answered, or until left() calls request_drop(). */
void request_on_leave(struct request *r, void (*left)(struct request *r));
void request_drop(struct request *r);

/* Ends the request. status is the HTTP code; body is sent as application/json unless content_type
 * says otherwise; 204 sends none. headers: further complete header lines, each ended by CRLF, or
 * empty. Takes the bytes out of body (which is empty afterwards). The request must not be touched
 * again. Large bodies are written by an I/O thread. */
void request_answer(struct request *r, int status, const char *content_type, struct slice headers,
                    struct buf *body);

/* answered() is called with the answer, while the request can still be read. A second watch
 * replaces the first. */
struct request_watch {
    void (*answered)(struct request_watch *watch);
};
void request_watch_answer(struct request *r, struct request_watch *watch);

/* For a client that speaks another protocol. translate() gets the arguments of request_answer(),
 * after that answer has been counted and logged as it is. It ends in request_send(), and may park
 * the request first. `headers` is valid until it returns. */
struct request_translator {
    void (*translate)(struct request_translator *translator, int status, struct slice headers,
                      struct buf *body);
};
void request_set_translator(struct request *r, struct request_translator *translator);
struct request_translator *request_translator(const struct request *r);

/* For a translator: sends an answer and ends the request, without counting or logging it. */
void request_send(struct request *r, int status, const char *content_type, struct slice headers,
                  struct buf *body);

/* Answers with a json-c tree (wire/json_tree.h), and releases it. */
void request_answer_json(struct request *r, int status, struct json_object *tree);

/* 429 with Retry-After, once the body has been read. code and text are literals without quotes. */
void request_answer_later(struct request *r, const char *code, const char *text);
void request_answer_overloaded(struct request *r);
/* 503 with Retry-After, and an error that begins with the code. The code has no quotes. */
void request_answer_unavailable(struct request *r, const char *code, const char *text);

/* {"error":"<text>"} with the text escaped. */
void request_answer_error(struct request *r, int status, const char *fmt, ...) PRINTF_LIKE(3, 4);

#endif
