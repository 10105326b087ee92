/* The budget of memory for request bodies, and the queue of requests that wait for it unread.
 * Engine thread only. Private to app/fcgi. */
#ifndef FCGI_BODY_MEMORY_H
#define FCGI_BODY_MEMORY_H

#include "fcgi/handover.h"

/* Tenants whose hashes collide share an account. */
enum { MEMORY_ACCOUNTS = 4096 };

struct memory_account {
    size_t used, kept;     /* its part of those of body_memory */
    uint64_t passed_round; /* in which one of its waiting bodies was last passed over */
};

struct body_memory {
    size_t max;  /* bytes */
    size_t used; /* bytes promised to requests; body_memory_fits() says when it exceeds max */
    size_t kept; /* bytes of kept_memory.h; at most half of max */
    struct memory_account accounts[MEMORY_ACCOUNTS];
    uint64_t round;               /* of admitting those who wait */
    uint64_t short_until_ms;      /* a shortage is reported until then */
    struct channel_queue waiting; /* first come, first served, within each tenant's share */
    struct loop *loop;
    uint64_t patience_ms;   /* how long one waits, at most */
    struct loop_task admit; /* lets waiting requests in at the end of the round */
    /* The memory for c's body is there. */
    void (*admitted)(struct channel *c);
    /* It did not come in time: c has left the queue. */
    void (*refused)(struct channel *c);
};

/* max, patience_ms, loop and the two functions are set. */
void body_memory_open(struct body_memory *m);
/* Refuses all who wait: their bodies are unread, so another process can take them. */
void body_memory_stop(struct body_memory *m);
void body_memory_close(struct body_memory *m);

/* Takes the memory for c's announced body. False: c waits in the queue; admitted() or refused()
 * follows, unless body_memory_leave() comes first. A small body passes the large ones that wait, as
 * long as it fits. */
[[nodiscard]] bool body_memory_take(struct body_memory *m, struct channel *c);
void body_memory_leave(struct body_memory *m, struct channel *c);

/* Adds n bytes to what c holds, without waiting. False if they do not fit beside other bodies. */
[[nodiscard]] bool body_memory_grow(struct body_memory *m, struct channel *c, size_t n);

/* Gives back what c holds, if anything. */
void body_memory_release(struct body_memory *m, struct channel *c);

#endif
