/* Checks collected ids, or writes them for SQL to check. */
#include "worker/access/change_ids.h"

#include "log/partition_number.h"
#include "log/txn_hash.h"
#include "wire/hex.h"
#include "wire/input.h"
#include "wire/json_write.h"

static void hash_write(struct buf *out, struct slice transaction_id)
{
    struct txn_hash hash = txn_hash_of(transaction_id);
    buf_putc(out, '"');
    hex_encode(hash.bytes, TXN_HASH_SIZE, out);
    buf_putc(out, '"');
}

struct slice change_ids_json(const struct change_id *ids, struct arena *arena)
{
    static const char *const kinds[ID_KINDS] = {[ID_PARTITION_NAME] = "partition",
                                                [ID_PARTITION] = "partitionId",
                                                [ID_LEASE] = "leaseId",
                                                [ID_TRANSACTION] = "hash",
                                                [ID_OFFSET] = "offset"};
    if (ids == NULL)
        return SLICE_LITERAL("");
    struct buf out = {0};
    for (const struct change_id *id = ids; id != NULL; id = id->next) {
        buf_printf(&out, "%c{\"kind\":\"%s\",\"field\":", id == ids ? '[' : ',', kinds[id->kind]);
        json_write_string(&out, id->field);
        BUF_PUT_LITERAL(&out, ",\"value\":");
        struct uuid partition_id;
        if (id->kind == ID_TRANSACTION)
            hash_write(&out, id->value);
        else if (id->kind == ID_PARTITION && partition_id_read(id->value, &partition_id))
            json_write_uuid(&out, &partition_id);
        else
            json_write_string(&out, id->value);
        buf_putc(&out, '}');
    }
    buf_putc(&out, ']');
    struct slice json = arena_copy(arena, buf_slice(&out));
    buf_free(&out);
    return json;
}

bool change_ids_admit_partition(const struct change_id *ids, struct slice partition,
                                struct request *r)
{
    for (const struct change_id *id = ids; id != NULL; id = id->next) {
        if (slice_equal(id->value, partition))
            continue;
        request_answer_error(r, 400,
                             "%.*s names another partition, so nothing was changed; leave it out "
                             "to act without it",
                             INPUT_QUOTE(id->field));
        return false;
    }
    return true;
}
