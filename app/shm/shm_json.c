/* The shared memory's figures as JSON. */
#include "shm/shm_json.h"

#include "shm/board.h"
#include "shm/dedup.h"
#include "shm/registry.h"

static void add_slots(struct shm *shm, struct json_object *array)
{
    static const char *const kinds[] = {"free", "worker", "flusher", "keeper"};
    struct slot_info slot;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++) {
        if (slot.kind == SLOT_FREE)
            continue;
        struct json_object *out = json_tree_append_object(array);
        json_tree_add_count(out, "slot", slot.index);
        json_tree_add_text(out, "kind", kinds[slot.kind]);
        json_tree_add_int(out, "pid", slot.pid);
        json_tree_add_count(out, "generation", slot.generation);
        json_tree_add_bool(out, "alive", slot.alive);
        json_tree_add_count(out, "heartbeatAgeMs", slot.heartbeat_age_ms);
        json_tree_add_count(out, "uptimeMs", slot.age_ms);
    }
}

static void add_counters(struct shm *shm, struct json_object *out)
{
    struct slot_counters c;
    slot_counters_sum(shm, &c);
#define COUNTER(field, prometheus, help) json_tree_add_count(out, #field, c.field);
#define GAUGE(field, prometheus, help)   COUNTER(field, prometheus, help)
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
}

static void add_registry(struct shm *shm, struct json_object *out)
{
    struct registry_stats s;
    registry_stats(shm, &s);
    json_tree_add_count(out, "entries", s.entries);
    json_tree_add_count(out, "capacity", s.capacity);
    json_tree_add_count(out, "inserts", s.inserts);
    json_tree_add_count(out, "hits", s.hits);
    json_tree_add_count(out, "misses", s.misses);
    json_tree_add_count(out, "evictions", s.evictions);
    json_tree_add_count(out, "expired", s.expired);
    json_tree_add_count(out, "shardsEmptied", s.shards_emptied);
}

static void add_dedup(struct shm *shm, struct json_object *out)
{
    struct dedup_stats s;
    dedup_stats(shm, &s);
    json_tree_add_count(out, "messages", s.messages);
    json_tree_add_count(out, "bytes", s.bytes);
    json_tree_add_count(out, "reachSeconds", s.reach_s);
    json_tree_add_count(out, "forgotten", s.forgotten);
    json_tree_add_count(out, "shardsEmptied", s.shards_emptied);
}

static void add_board(struct shm *shm, struct json_object *out)
{
    struct board_stats s;
    board_stats(shm, &s);
    json_tree_add_count(out, "lists", s.lists);
    json_tree_add_count(out, "entries", s.entries);
    json_tree_add_count(out, "capacity", s.capacity);
    json_tree_add_count(out, "taken", s.taken);
    json_tree_add_count(out, "missed", s.missed);
    json_tree_add_count(out, "asked", s.asked);
    json_tree_add_count(out, "overflows", s.overflows);
    json_tree_add_count(out, "shardsEmptied", s.shards_emptied);
}

void shm_json_add(struct shm *shm, struct json_object *object)
{
    add_slots(shm, json_tree_add_array(object, "slots"));
    add_counters(shm, json_tree_add_object(object, "counters"));
    add_registry(shm, json_tree_add_object(object, "registry"));
    add_dedup(shm, json_tree_add_object(object, "dedup"));
    add_board(shm, json_tree_add_object(object, "board"));
}
