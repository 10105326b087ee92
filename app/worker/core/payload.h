/* The way between a payload as clients know it and its stored bytes, which may be encrypted
 * (log/cipher.h) and may end in attributes (log/attributes.h). Every route that accepts or shows a
 * message goes through here. Everything in between copies the stored bytes unchanged. */
#ifndef WORKER_PAYLOAD_H
#define WORKER_PAYLOAD_H

#include "log/payload_parts.h"
#include "wire/json.h"
#include "worker/core/worker.h"

/* Reads a message's traceId and headers members, and takes the producer from the request's token.
 * An invalid header refuses the request. The attributes live as long as the request. */
struct attributes payload_read_attributes(struct request *r, struct json_value trace_id,
                                          struct json_value headers);

#define UNIQUE_KEY_HEADER "queen-unique-key"

/* The same for a caller that reads UNIQUE_KEY_HEADER itself, which is left out without a warning.
 */
struct attributes payload_read_push_attributes(struct request *r, struct json_value trace_id,
                                               struct json_value headers);

/* Moves the buffer's bytes into the arena. */
struct slice payload_keep(struct arena *arena, struct buf *bytes);

enum { HEADERS_MAX_COUNT = 64 };

/* The headers of one message that were accepted so far. */
struct header_list {
    struct slice names[HEADERS_MAX_COUNT];
    size_t count, bytes;
    struct buf json; /* an object without white space, not closed yet */
};

/* Adds a header unless it breaks a rule or a limit. The name is borrowed, and is not folded. */
[[nodiscard]] bool header_list_add(struct header_list *list, struct slice name, struct slice text,
                                   struct err *err);

/* Moves the object into the arena. Without headers, the text is empty. */
struct slice header_list_close(struct header_list *list, struct arena *arena);

/* Reads an optional id. Anything but a UUID counts as absent, with a warning. */
[[nodiscard]] bool payload_read_id(struct arena *arena, const char *field, struct json_value value,
                                   struct uuid *id);

/* The bytes to store in the queue (a stored name): `json` itself, or a copy in the request's arena.
 * The payload of an encrypted task is encrypted whatever has become of its queue. */
struct slice payload_seal(struct worker *w, struct request *r, struct slice queue,
                          struct slice json, const struct attributes *attributes);

/* The same if the queue is not known, so a host with a key always encrypts. */
struct slice payload_seal_any(struct worker *w, struct arena *arena, struct slice json);

/* payload_copy() for stored bytes that are replayed to a queue. `replay_of` is added to the
 * attributes, unless they already name an original. */
struct slice payload_reseal(struct worker *w, struct arena *arena, struct slice queue,
                            struct slice stored, struct slice replay_of);

/* The bytes to store for a copy in the queue. What is encrypted stays so and needs no key. If the
 * caller has replaced encrypted content, the new content is encrypted too where the host has a key.
 */
struct slice payload_copy(struct worker *w, struct arena *arena, struct slice queue,
                          const struct payload *payload);

/* Adds the members of `own` to *headers, replacing those of the same name. Both are valid
 * attributes. False with err if one of *headers was left out to keep the limits. */
[[nodiscard]] bool payload_override_headers(struct arena *arena, struct slice *headers,
                                            struct slice own, struct err *err);

/* Appends the client's JSON. If that cannot be decrypted, appends null and returns false. */
bool payload_write_json(struct worker *w, const struct payload *payload, struct buf *out,
                        struct err *err);

/* For listings: appends ,"data":... and, if that cannot be decrypted, ,"decryptionError":"...". */
void payload_write_data(struct worker *w, const struct payload *payload, struct buf *out);

enum { SHOW_TRACE = 1, SHOW_PRODUCER = 2, SHOW_HEADERS = 4, SHOW_REPLAY = 8, SHOW_ALL = 15 };

/* Appends ,"traceId":... and the other attributes in `shown`, in the order above. One that the
 * message lacks is left out, unless it is in `as_null`. */
void payload_write_attributes(const struct payload *payload, unsigned shown, unsigned as_null,
                              struct buf *out);

#endif
