/* The parameters and bodies of pops. */
#include "ctl/work/search.h"

#include "ctl/work/identity.h"
#include "wire/json_write.h"

/* A list that waits this long is answered from what the host knows. One that does not wait costs
 * the database a search of each queue, which only the end of --until-empty needs. */
enum { GLANCE_MS = 1 };

static size_t entry_batch(const struct search *search, const struct entry *entry)
{
    return entry->batches ? search->slots : 1;
}

static void entry_write(const struct search *search, const struct entry *entry, struct buf *body)
{
    size_t batch = entry_batch(search, entry);
    BUF_PUT_LITERAL(body, "\"queue\":");
    json_write_string(body, slice_of(entry->source->name));
    if (batch > 1)
        BUF_PUT_LITERAL(body, ",\"batchRetries\":true");
    buf_printf(body, ",\"batch\":%zu,\"partitions\":%zu,\"leaseSeconds\":%lld", batch, batch,
               (long long)entry->lease_s);
}

static void search_write_list(const struct search *search, struct buf *body)
{
    BUF_PUT_LITERAL(body, "\"queues\":[");
    for (size_t i = 0; i < search->entry_count; i++) {
        BUF_PUT_LITERAL(body, "{\"consumerGroup\":");
        json_write_string(body, slice_of(search->entries[i].source->group));
        buf_putc(body, ',');
        entry_write(search, &search->entries[i], body);
        buf_printf(body, "}%c", i + 1 < search->entry_count ? ',' : ']');
    }
}

static void search_write_single(const struct search *search, struct client *client)
{
    const struct entry *entry = search->entries;
    const char *batch = answer_format(&client->arena, "%zu", entry_batch(search, entry));
    client_path(
        client,
        "pop/queue/:?subscriptionMode=all&consumerGroup=:&batch=:&partitions=:&leaseSeconds=:",
        entry->source->name, entry->source->group, batch, batch,
        answer_format(&client->arena, "%lld", (long long)entry->lease_s));
    if (entry_batch(search, entry) > 1)
        client_parameter(client, "batchRetries", "true");
}

void search_write_pop(const struct search *search, int wait_ms, struct client *client,
                      struct buf *body)
{
    if (search->lists) {
        client_path(client, "pop/queues?subscriptionMode=all");
        buf_putc(body, '{');
        search_write_list(search, body);
        buf_putc(body, '}');
    } else {
        search_write_single(search, client);
    }
    client_parameter(client, "consumer", identity_consumer());
    if (wait_ms == 0 && search->lists && !search->final)
        wait_ms = GLANCE_MS;
    if (wait_ms > 0) {
        client_parameter(client, "wait", "true");
        client_parameter(client, "timeout", answer_format(&client->arena, "%d", wait_ms));
    }
}

void search_write_next(const struct search *search, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"subscriptionMode\":\"all\",\"consumer\":");
    json_write_string(body, slice_of(identity_consumer()));
    buf_putc(body, ',');
    if (search->lists)
        search_write_list(search, body);
    else
        entry_write(search, search->entries, body);
    buf_putc(body, '}');
}

const struct entry *search_find_entry(const struct search *search, struct json_value answer)
{
    if (search->entry_count == 1)
        return search->entries;
    struct arena arena = {0};
    const char *queue = answer_text(&arena, answer, "queue");
    const struct entry *found = NULL;
    for (size_t i = 0; i < search->entry_count && found == NULL; i++)
        if (strcmp(search->entries[i].source->name, queue) == 0)
            found = &search->entries[i];
    arena_free(&arena);
    return found;
}
