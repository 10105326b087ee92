/* The messages that a transaction dead-letters. The worker reads them for SQL, which cannot open a
 * segment. */
#include "worker/transaction/transaction_attempt.h"

#include "pg/result.h"
#include "wire/hex.h"
#include "worker/ack/ack_offsets.h"

const struct pg_statement transaction_letters_statement = {
    .name = "transaction_dead_letters",
    .sql = "select ordinal, base_offset, blob from queen.job_segments_v1($1, $2, $3)",
    .param_count = 3,
    .types = {PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY}};
enum { READ_ORDINAL, READ_BASE, READ_BLOB };
enum { READ_MAX = 16 }; /* dead letters at a time: each may bring its own segment */

static void add_dead_letter(struct transaction *t, size_t cursor, int64_t offset,
                            const struct txn_hash *hash)
{
    struct txn_attempt *attempt = &t->attempt;
    const struct txn_cursor *c = t->request.cursors[cursor];
    for (size_t i = 0; i < c->count; i++) {
        struct txn_hash key = ack_item_key(c->acks[i]);
        c->acks[i]->dlq = txn_hash_compare(&key, hash) == 0;
    }
    attempt->dead_letters = arena_grow(request_arena(t->r), attempt->dead_letters,
                                       attempt->dead_count, sizeof *attempt->dead_letters);
    attempt->dead_letters[attempt->dead_count++] = (struct txn_dead_letter){
        cursor, ack_dead_letter_of(&c->partition_id, c->group, offset, c->acks, c->count)};
}

/* What was read before stays: the state may have changed so that another message is the poison, for
 * one cursor of several. */
void transaction_letters_add(struct transaction *t, struct slice detail)
{
    struct json_value list, element, ack, off, hex;
    const struct json_field fields[] = {{"ack", &ack}, {"off", &off}, {"hash", &hex}};
    struct txn_hash hash;
    struct slice text;
    struct err err;
    int64_t cursor, offset;
    t->attempt.dead_read = t->attempt.dead_count;
    if (!json_validate(detail, &list, &err))
        die("log_transaction_acks_v2 asks for dead letters with something else than JSON: %s",
            err.text);
    for (struct json_iter it = json_iterate(list); json_next(&it, &element);) {
        if (!json_pick(element, fields, 3, &err) || !json_int64(ack, &cursor) ||
            !json_int64(off, &offset) || cursor < 0 || (size_t)cursor >= t->request.cursor_count ||
            !json_string(hex, request_arena(t->r), &text, &err) || text.n != 2 * TXN_HASH_SIZE ||
            !hex_decode(text, hash.bytes))
            die("log_transaction_acks_v2 asks for a dead letter that cannot be read");
        add_dead_letter(t, (size_t)cursor, offset, &hash);
    }
}

static size_t read_count(const struct txn_attempt *attempt)
{
    size_t unread = attempt->dead_count - attempt->dead_read;
    return unread < READ_MAX ? unread : READ_MAX;
}

void transaction_letters_build(struct pg_job *job, struct pg_params *params)
{
    const struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    const struct txn_dead_letter *d = t->attempt.dead_letters + t->attempt.dead_read;
    size_t count = read_count(&t->attempt);
    PG_ARRAY(params, PG_UUID, count, &d[i].letter.partition_id);
    PG_ARRAY(params, PG_TEXT, count, d[i].letter.group);
    PG_ARRAY(params, PG_INT8, count, d[i].letter.offset);
}

bool transaction_letters_take(struct transaction *t, const PGresult *r)
{
    struct txn_attempt *attempt = &t->attempt;
    struct segment_iter segment = {0};
    for (int row = 0; row < PQntuples(r); row++) {
        size_t at = attempt->dead_read + (size_t)pg_get_int4(r, row, READ_ORDINAL) - 1;
        if (at < attempt->dead_count)
            dead_letter_read_next(&attempt->dead_letters[at].letter, t->w, request_arena(t->r),
                                  &segment, pg_get_bytes(r, row, READ_BLOB),
                                  pg_get_int8(r, row, READ_BASE));
    }
    attempt->dead_read += read_count(attempt);
    return attempt->dead_read == attempt->dead_count;
}
