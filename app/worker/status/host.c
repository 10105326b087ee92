/* What this host's shared memory says: sums over all its processes, whichever worker answers. */
#include "worker/status/host.h"

#include "shm/maintenance.h"
#include "shm/shm_json.h"

uint64_t host_age_ms(struct shm *shm)
{
    struct slot_info slot;
    uint64_t oldest = 0;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++)
        if (slot.kind != SLOT_FREE && slot.age_ms > oldest)
            oldest = slot.age_ms;
    return oldest;
}

void metrics_handle_json(const struct route_call *route)
{
    struct slot_counters c;
    struct json_object *answer = json_tree_new();
    slot_counters_sum(route->w->shm, &c);
    json_tree_add_count(answer, "uptime", host_age_ms(route->w->shm) / 1000);
    struct json_object *requests = json_tree_add_object(answer, "requests");
    json_tree_add_count(requests, "total", c.push_requests + c.pop_requests + c.ack_requests);
    json_tree_add_count(requests, "rate", c.requests_per_second);
    struct json_object *messages = json_tree_add_object(answer, "messages");
    json_tree_add_count(messages, "total", c.push_messages + c.pop_messages + c.ack_items);
    json_tree_add_count(messages, "rate", c.messages_per_second);
    struct json_object *database = json_tree_add_object(answer, "database");
    json_tree_add_count(database, "poolSize", c.database_connections);
    json_tree_add_count(database, "idleConnections", c.database_idle);
    json_tree_add_count(database, "waitingRequests", c.database_waiting);
    /* The four heap figures are those of another runtime; clients read them, so they are there. */
    struct json_object *memory = json_tree_add_object(answer, "memory");
    json_tree_add_count(memory, "rss", c.rss_bytes);
    json_tree_add_count(memory, "heapTotal", 0);
    json_tree_add_count(memory, "heapUsed", 0);
    json_tree_add_count(memory, "external", 0);
    json_tree_add_count(memory, "arrayBuffers", 0);
    struct json_object *cpu = json_tree_add_object(answer, "cpu");
    json_tree_add_count(cpu, "user", c.cpu_user_us);
    json_tree_add_count(cpu, "system", c.cpu_system_us);
    request_answer_json(route->r, 200, answer);
}

void shared_state_handle(const struct route_call *c)
{
    struct worker *w = c->w;
    struct json_object *answer = json_tree_new();
    json_tree_add_bool(answer, "enabled", true);
    json_tree_add_text(answer, "runDirectory", w->settings.run_dir);
    if (!w->settings.spool)
        json_tree_add_bool(answer, "spoolEnabled", false);
    struct json_object *maintenance = json_tree_add_object(answer, "maintenance");
    json_tree_add_bool(maintenance, "push", maintenance_is_on(w->shm, MAINTENANCE_PUSH));
    json_tree_add_bool(maintenance, "pop", maintenance_is_on(w->shm, MAINTENANCE_POP));
    shm_json_add(w->shm, answer);
    request_answer_json(c->r, 200, answer);
}
