/* Reads the source of a link. */
#include "worker/items/item_params.h"

#include "log/partition_number.h"
#include "wire/json_field.h"
#include "worker/append/push_prepare.h"

static int link_parse_place(struct request *r, struct json_value id, struct json_value queue,
                            struct json_value partition, struct push_link *link, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct slice text;
    if (json_present(id)) {
        if (!json_field_string(id, "partitionId", arena, &text, err))
            return 400;
        if (!partition_id_read(text, &link->partition_id)) /* no partition has the nil id */
            link->partition_id = (struct uuid){{0}};
        return 0;
    }
    link->partition = SLICE_LITERAL("Default");
    if (!json_field_string(queue, "queue", arena, &link->queue, err) ||
        !json_field_string(partition, "partition", arena, &link->partition, err))
        return 400;
    struct grant_need need = {.op = GRANT_CONSUME, .partition = grant_name(link->partition)};
    int status = scope_queue_for(scope_of(r), need, &link->queue, err);
    return status != 0 ? status : name_check("partition", link->partition, err);
}

int push_link_parse(struct request *r, struct json_value source,
                    const struct uuid *default_partition, struct push_item *item, struct err *err)
{
    struct json_value id, queue, partition, offset, transaction_id;
    /* Every group sees a message at the same offset, so the group does not matter. */
    const struct json_field fields[] = {{"partitionId", &id},
                                        {"queue", &queue},
                                        {"partition", &partition},
                                        {"offset", &offset},
                                        {"transactionId", &transaction_id},
                                        {"consumerGroup", NULL}};
    struct push_link *link = item->link = arena_zarray(request_arena(r), 1, sizeof *link);
    link->item = item;
    if (!json_field_pick(source, JSON_FIELDS(fields), err) ||
        !json_field_range(offset, "offset", 0, INT64_MAX, &link->offset, err) ||
        !json_field_string(transaction_id, "transactionId", request_arena(r), &link->transaction_id,
                           err))
        return 400;
    bool placed = json_present(id) || json_present(queue);
    if (!json_present(offset) || (!placed && default_partition == NULL)) {
        (void)err_set(err, "%s is required",
                      json_present(offset) ? "partitionId or queue" : "offset");
        return 400;
    }
    if (link->transaction_id.n > TRANSACTION_ID_MAX_BYTES) {
        (void)err_set(err, "transactionId has %zu bytes, the limit is %d", link->transaction_id.n,
                      TRANSACTION_ID_MAX_BYTES);
        return 400;
    }
    if (placed)
        return link_parse_place(r, id, queue, partition, link, err);
    link->partition_id = *default_partition;
    return 0;
}
