/* Reads the entries of a batch, and writes its answer. */
#include "worker/sqs/batch.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/sqs/actions.h"

#include <ctype.h>

enum { MAX_ID_BYTES = 80 };

static bool id_is_valid(struct slice id)
{
    for (size_t i = 0; i < id.n; i++)
        if (!isalnum((unsigned char)id.p[i]) && id.p[i] != '-' && id.p[i] != '_')
            return false;
    return id.n > 0 && id.n <= MAX_ID_BYTES;
}

/* Finds the next entry and its Id. One walk does both, unless the entry is unusual. */
static bool entry_find(struct json_iter *it, struct sqs_entry *entry, struct json_value *id,
                       struct err *err)
{
    const struct json_field field = {"Id", id};
    struct json_iter start = *it;
    if (!json_next_match(it, &field, 1, &entry->input, err))
        return false;
    if (json_present(*id) && json_present(entry->input))
        return true;
    return json_next(&start, &entry->input) && json_field_peek(entry->input, &field, 1, err);
}

static bool batch_add_entry(struct sqs_batch *batch, struct json_iter *it, struct sqs_fault *fault)
{
    size_t i = batch->count++;
    struct sqs_entry *entry = &batch->entries[i];
    struct json_value id;
    fault->error = SQS_INVALID_PARAMETER_VALUE;
    if (!entry_find(it, entry, &id, &fault->err))
        return err_prefix(&fault->err, "entry %zu", i + 1);
    if (!json_field_string(id, "Id", request_arena(batch->call->r), &entry->id, NULL) ||
        !id_is_valid(entry->id))
        return sqs_fail(fault, SQS_INVALID_BATCH_ENTRY_ID,
                        "the Id of entry %zu must be a string of 1 to %d letters, digits, hyphens "
                        "and underscores",
                        i + 1, MAX_ID_BYTES);
    for (size_t earlier = 0; earlier < i; earlier++)
        if (slice_equal(batch->entries[earlier].id, entry->id))
            return sqs_fail(fault, SQS_BATCH_ENTRY_IDS_NOT_DISTINCT, "two entries have the Id %.*s",
                            SLICE_ARGS(entry->id));
    return true;
}

static bool batch_read_entries(struct sqs_batch *batch, struct sqs_fault *fault)
{
    struct json_value entries;
    const struct json_field fields[] = {{"Entries", &entries}, {"QueueUrl", NULL}};
    fault->error = SQS_INVALID_PARAMETER_VALUE;
    if (!json_field_pick(batch->call->input, JSON_FIELDS(fields), &fault->err))
        return false;
    if (json_present(entries) && entries.type != JSON_ARRAY)
        return err_set(&fault->err, "Entries must be an array");
    batch->entries =
        arena_zarray(request_arena(batch->call->r), SQS_MAX_BATCH, sizeof *batch->entries);
    struct json_iter it = json_iterate(entries);
    bool valid = true;
    while (valid && json_more(&it) && batch->count < SQS_MAX_BATCH)
        valid = batch_add_entry(batch, &it, fault);
    if (batch->count == 0)
        return sqs_fail(fault, SQS_EMPTY_BATCH_REQUEST, "Entries must have at least one entry");
    if (json_more(&it) && !json_field_list(entries, "Entries", SQS_MAX_BATCH, &batch->count, NULL))
        return sqs_fail(fault, SQS_TOO_MANY_ENTRIES_IN_BATCH_REQUEST,
                        "Entries has %zu entries, the limit is %d", batch->count, SQS_MAX_BATCH);
    return valid;
}

bool sqs_batch_read(struct sqs_call *call, struct sqs_batch *batch)
{
    struct sqs_fault fault;
    *batch = (struct sqs_batch){.call = call, .single = !(call->action->flags & SQS_BATCH)};
    if (batch->single) {
        batch->count = 1;
        batch->entries = arena_zarray(request_arena(call->r), 1, sizeof *batch->entries);
        batch->entries[0].input = call->input;
    } else if (!batch_read_entries(batch, &fault)) {
        sqs_refuse(call, &fault);
        return false;
    }
    return true;
}

bool sqs_entry_pick(const struct sqs_batch *batch, struct sqs_entry *entry,
                    const struct json_field *fields, size_t count)
{
    struct json_field *all = arena_alloc(request_arena(batch->call->r), (count + 1) * sizeof *all);
    memcpy(all, fields, count * sizeof *all);
    all[count] = (struct json_field){batch->single ? "QueueUrl" : "Id", NULL};
    if (json_field_pick(entry->input, all, count + 1, &entry->fault.err))
        return true;
    entry->failed = true;
    entry->fault.error = SQS_INVALID_PARAMETER_VALUE;
    return false;
}

static void entry_write_failure(const struct sqs_batch *batch, size_t i, struct buf *out)
{
    const struct sqs_fault *fault = &batch->entries[i].fault;
    struct sqs_error_kind kind = sqs_error_kind(fault->error);
    buf_printf(out, "\"Code\":\"%s\",\"SenderFault\":", kind.code);
    json_write_bool(out, kind.status < 500);
    BUF_PUT_LITERAL(out, ",\"Message\":");
    json_write_string(out, slice_of(fault->err.text));
}

static void batch_write_list(const struct sqs_batch *batch, bool failed,
                             void (*write)(const struct sqs_batch *, size_t, struct buf *),
                             struct buf *out)
{
    size_t start = out->n;
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->entries[i].failed != failed)
            continue;
        if (out->n > start)
            buf_putc(out, ',');
        BUF_PUT_LITERAL(out, "{\"Id\":");
        json_write_string(out, batch->entries[i].id);
        if (write != NULL) {
            buf_putc(out, ',');
            write(batch, i, out);
        }
        buf_putc(out, '}');
    }
}

void sqs_batch_answer(struct sqs_batch *batch,
                      void (*write)(const struct sqs_batch *batch, size_t i, struct buf *out))
{
    struct buf out = {0};
    if (batch->single && batch->entries[0].failed) {
        sqs_refuse(batch->call, &batch->entries[0].fault);
        return;
    }
    if (!batch->single) {
        BUF_PUT_LITERAL(&out, "{\"Successful\":[");
        batch_write_list(batch, false, write, &out);
        BUF_PUT_LITERAL(&out, "],\"Failed\":[");
        batch_write_list(batch, true, entry_write_failure, &out);
        BUF_PUT_LITERAL(&out, "]}");
    } else if (write != NULL) {
        buf_putc(&out, '{');
        write(batch, 0, &out);
        buf_putc(&out, '}');
    }
    sqs_answer(batch->call, &out);
}
