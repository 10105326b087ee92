/* One statement at a time stores all new names. Each name is in the table and in one list. */
#include "worker/pop/claim/pop_holders.h"

#include "pg/periodic.h"
#include "worker/pop/pop.h"

#include <stdlib.h>

enum {
    REMEMBER_MS = 300000, /* storing a name again keeps it among its tenant's newest */
    RETRY_MS = 1000,
    STORED_MAX = 20000, /* with more, all are forgotten early */
    UNSENT_MAX = 5000,  /* pops with further new names neither store them nor wait */
};

struct name {
    struct table_node node; /* its hash is the holder's key */
    SLIST_ENTRY(name) link;
    bool is_stored;
    struct holder holder;
    char text[];
};

struct name_list {
    SLIST_HEAD(, name) names;
    size_t count;
};

struct pop_holders {
    struct pg_periodic periodic;
    struct worker *w;
    void (*settled)(struct worker *w);
    struct table table;
    struct name_list unsent, sending, stored;
    bool failing; /* the last statement failed, so `sending` is sent again */
    /* When `stored` was last emptied, and pg_lane_lost() at that time. */
    uint64_t forgotten_ms, lost_connections;
};

PG_STATEMENT(add_statement, "lease_holders_add", "select queen.lease_holders_add_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY);

static void list_add(struct name_list *list, struct name *name)
{
    SLIST_INSERT_HEAD(&list->names, name, link);
    list->count++;
}

/* NULL if the list is empty. */
static struct name *list_take(struct name_list *list)
{
    struct name *name = SLIST_FIRST(&list->names);
    if (name != NULL) {
        SLIST_REMOVE_HEAD(&list->names, link);
        list->count--;
    }
    return name;
}

/* A lost connection may mean a crash or a failover, which can undo the latest commits. */
static void holders_forget_if_due(struct pop_holders *holders)
{
    uint64_t now_ms = loop_now_ms(holders->w->loop), lost = pg_lane_lost(holders->w->pop_lane);
    if (now_ms < holders->forgotten_ms + REMEMBER_MS && lost == holders->lost_connections &&
        holders->stored.count <= STORED_MAX)
        return;
    holders->forgotten_ms = now_ms;
    holders->lost_connections = lost;
    for (struct name *name; (name = list_take(&holders->stored)) != NULL;) {
        table_remove(&holders->table, &name->node);
        free(name);
    }
}

static void holders_add(struct pop_holders *holders, const struct holder *holder)
{
    struct name *name = mem_zalloc(sizeof *name + holder->name.n);
    name->holder = *holder;
    name->holder.name.p = memcpy(name->text, holder->name.p, holder->name.n);
    table_insert(&holders->table, &name->node, holder->key);
    list_add(&holders->unsent, name);
    if (!holders->failing)
        pg_periodic_wake(&holders->periodic, loop_now_ms(holders->w->loop));
}

bool pop_holders_admit(struct worker *w, const struct holder *holder)
{
    struct pop_holders *holders = w->pop->holders;
    if (holder->name.n == 0)
        return true;
    holders_forget_if_due(holders);
    struct table_node *node = table_find(&holders->table, holder->key, NULL);
    if (node != NULL && TABLE_OWNER(node, struct name, node)->is_stored)
        return true;
    if (node == NULL && holders->unsent.count == UNSENT_MAX)
        return true;
    if (node == NULL)
        holders_add(holders, holder);
    return holders->failing || pg_lane_in_outage(w->pop_lane);
}

static uint64_t holders_skip(struct pg_job *job)
{
    struct pop_holders *holders = TABLE_OWNER(job, struct pop_holders, periodic.job);
    if (holders->sending.count == 0) {
        holders->sending = holders->unsent;
        holders->unsent = (struct name_list){0};
    }
    return holders->sending.count == 0 ? REMEMBER_MS : 0;
}

static void holders_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_holders *holders = TABLE_OWNER(job, struct pop_holders, periodic.job);
    const struct name *first = SLIST_FIRST(&holders->sending.names);
    char tag[HOLDER_TAG_SIZE + 1];
    pg_array_begin(params, PG_UUID);
    for (const struct name *name = first; name != NULL; name = SLIST_NEXT(name, link))
        pg_array_uuid(params, &name->holder.tenant);
    pg_array_end(params);
    pg_array_begin(params, PG_TEXT);
    for (const struct name *name = first; name != NULL; name = SLIST_NEXT(name, link))
        pg_array_bytes(params, holder_tag(&name->holder, tag));
    pg_array_end(params);
    pg_array_begin(params, PG_TEXT);
    for (const struct name *name = first; name != NULL; name = SLIST_NEXT(name, link))
        pg_array_bytes(params, name->holder.name);
    pg_array_end(params);
}

/* Names that the server has refused are dropped, so that they cannot hold up later ones for ever.
 * Their next pop adds them again. */
static uint64_t holders_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_holders *holders = TABLE_OWNER(job, struct pop_holders, periodic.job);
    bool drops = holders->failing && outcome->status == PG_REFUSED;
    if (pg_lane_closing(holders->w->pop_lane))
        return RETRY_MS;
    holders->failing = outcome->status != PG_DONE;
    holders_forget_if_due(holders);
    for (struct name *name; !holders->failing && (name = list_take(&holders->sending)) != NULL;) {
        name->is_stored = true;
        list_add(&holders->stored, name);
    }
    for (struct name *name; drops && (name = list_take(&holders->sending)) != NULL;) {
        table_remove(&holders->table, &name->node);
        free(name);
    }
    holders->settled(holders->w);
    return holders->failing ? RETRY_MS : 0;
}

static const struct pg_step holders_step = {&add_statement, holders_build, holders_done,
                                            "the names of consumers were not recorded"};

void pop_holders_start(struct worker *w, void (*settled)(struct worker *w))
{
    struct pop_holders *holders = w->pop->holders = mem_zalloc(sizeof *holders);
    holders->w = w;
    holders->settled = settled;
    /* The commit need not wait for the disk: a lease that outlasts a crash was written after it. */
    holders->periodic = (struct pg_periodic){
        .first = &holders_step, .component = "pop", .skip = holders_skip, .job.relaxed = true};
    pg_periodic_start(&holders->periodic, w->loop, w->pop_lane);
}
