/* Reads the binary bodies of a push (QPB1) and a transaction (QTB1); docs/openapi.yaml has the
 * layout. It checks the structure only. Names, ids and payloads are returned as they were sent. */
#ifndef WIRE_BINARY_BODY_H
#define WIRE_BINARY_BODY_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/uuid.h"

enum binary_kind { BINARY_NONE, BINARY_PUSH, BINARY_TRANSACTION };

struct binary_message {
    struct slice queue, partition;
    struct slice transaction_id; /* empty = none */
    struct slice headers;        /* a JSON object, or empty */
    struct slice payload;
    bool has_id;
    struct uuid id;
};

/* The slices point into the body or the arena. The caller frees `messages`, also after an error. */
struct binary_body {
    bool counts_only;    /* the client wants counts instead of a result for each message */
    struct slice head;   /* of a transaction: its JSON without the pushes; may be empty */
    struct buf messages; /* struct binary_message */
    size_t count;
    size_t unpacked; /* bytes of the head and of what the arena holds */
    bool too_large;  /* the error is about a limit */
};

struct binary_limits {
    size_t unpacked, messages;
};

enum binary_kind binary_body_kind(struct slice body);

/* What the body says that it unpacks to, or its own size if that is more. Unpacks nothing. Its kind
 * must not be BINARY_NONE. */
size_t binary_body_stated_bytes(struct slice body);

/* The body's kind must not be BINARY_NONE. Nothing is unpacked beyond the limits. */
[[nodiscard]] bool binary_body_read(struct slice body, struct binary_limits limits,
                                    struct arena *arena, struct binary_body *out, struct err *err);

#endif
