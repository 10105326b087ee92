/* A cursor is base64url of its numbers (big-endian), its two places and a checksum. A place is a
 * queue id and a partition name that ends in NUL. The place among the timers precedes the checksum
 * only while there is one, so a host that knows no such place can continue any search of the log.
 */
#include "worker/messages/search_cursor.h"

#include "log/txn_hash.h"
#include "wire/base64.h"
#include "worker/core/worker.h"

#include <endian.h>

/* Part of the checksum, so that a host refuses a layout that it does not know. */
#define CURSOR_LAYOUT "search 1"

enum { CHECKSUM_BYTES = 8 };

/* Far above any offset, count or time, and low enough that a step cannot overflow it. */
#define NUMBER_MAX (UINT64_C(1) << 60)

static const size_t number_fields[] = {
    offsetof(struct search_cursor, started_us), offsetof(struct search_cursor, round),
    offsetof(struct search_cursor, inside),     offsetof(struct search_cursor, below),
    offsetof(struct search_cursor, counted),    offsetof(struct search_cursor, total),
    offsetof(struct search_cursor, scanned),    offsetof(struct search_cursor, undecryptable),
    offsetof(struct search_cursor, damaged),
};
enum { NUMBERS = sizeof number_fields / sizeof *number_fields };

static struct txn_hash cursor_checksum(struct slice identity, struct slice content)
{
    struct buf all = {0};
    BUF_PUT_LITERAL(&all, CURSOR_LAYOUT);
    buf_put_slice(&all, identity);
    buf_put_slice(&all, content);
    struct txn_hash hash = txn_hash_of(buf_slice(&all));
    buf_free(&all);
    return hash;
}

static void place_write(const struct search_place *place, struct buf *out)
{
    buf_put(out, place->queue_id.bytes, sizeof place->queue_id.bytes);
    buf_put_slice(out, place->partition);
    buf_putc(out, '\0');
}

static void timer_place_write(const struct search_timer_place *place, struct buf *out)
{
    buf_put(out, &place->round, sizeof place->round);
    place_write(&(struct search_place){place->queue_id, place->queue}, out);
    buf_put_slice(out, place->key);
}

void search_cursor_write(const struct search_cursor *cursor, struct slice identity, struct buf *out)
{
    struct buf bytes = {0};
    for (size_t i = 0; i < NUMBERS; i++) {
        uint64_t number;
        memcpy(&number, (const char *)cursor + number_fields[i], sizeof number);
        number = htobe64(number);
        buf_put(&bytes, &number, sizeof number);
    }
    place_write(&cursor->place, &bytes);
    place_write(&cursor->count_place, &bytes);
    if (cursor->timers.round != SEARCH_TIMERS_NONE)
        timer_place_write(&cursor->timers, &bytes);
    struct txn_hash checksum = cursor_checksum(identity, buf_slice(&bytes));
    buf_put(&bytes, checksum.bytes, CHECKSUM_BYTES);
    base64url_encode(buf_slice(&bytes), out);
    buf_free(&bytes);
}

static bool bytes_take(struct slice *rest, void *out, size_t n)
{
    if (rest->n < n)
        return false;
    memcpy(out, rest->p, n);
    *rest = (struct slice){rest->p + n, rest->n - n};
    return true;
}

static bool place_read(struct slice *rest, struct search_place *out)
{
    struct err err;
    if (!bytes_take(rest, out->queue_id.bytes, sizeof out->queue_id.bytes))
        return false;
    size_t n = strnlen(rest->p, rest->n);
    if (n == rest->n)
        return false;
    out->partition = (struct slice){rest->p, n};
    *rest = (struct slice){rest->p + n + 1, rest->n - n - 1};
    return n == 0 || name_check("partition", out->partition, &err) == 0;
}

static bool timer_place_read(struct slice rest, struct search_timer_place *out)
{
    struct search_place queue;
    *out = (struct search_timer_place){0};
    if (!bytes_take(&rest, &out->round, sizeof out->round))
        return true;
    if (!place_read(&rest, &queue))
        return false;
    out->queue_id = queue.queue_id;
    out->queue = queue.partition;
    out->key = rest;
    return out->round == SEARCH_TIMERS_WAITING || out->round == SEARCH_TIMERS_CANCELLED;
}

static bool cursor_parse(struct slice bytes, struct slice identity, struct search_cursor *out)
{
    if (bytes.n < CHECKSUM_BYTES)
        return false;
    struct slice rest = {bytes.p, bytes.n - CHECKSUM_BYTES};
    struct txn_hash checksum = cursor_checksum(identity, rest);
    if (memcmp(checksum.bytes, rest.p + rest.n, CHECKSUM_BYTES) != 0)
        return false;
    for (size_t i = 0; i < NUMBERS; i++) {
        uint64_t number;
        if (!bytes_take(&rest, &number, sizeof number) || be64toh(number) > NUMBER_MAX)
            return false;
        number = be64toh(number);
        memcpy((char *)out + number_fields[i], &number, sizeof number);
    }
    return place_read(&rest, &out->place) && place_read(&rest, &out->count_place) &&
           timer_place_read(rest, &out->timers) && out->started_us > 0 &&
           out->round < SEARCH_ROUNDS;
}

bool search_cursor_read(struct slice text, struct slice identity, struct arena *arena,
                        struct search_cursor *out, struct err *err)
{
    struct buf bytes = {};
    bool valid = base64url_decode(text, &bytes) &&
                 cursor_parse(arena_copy(arena, buf_slice(&bytes)), identity, out);
    buf_free(&bytes);
    return valid || err_set(err, "cursor is damaged or belongs to another search: send the `next` "
                                 "of the last answer with the same parameters");
}
