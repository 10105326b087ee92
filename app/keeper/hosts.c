/* Hosts: see hosts.h. A statement of its own carries what has gathered since the last one: NOTIFY
 * makes commits follow each other, so no other transaction may do it. */
#include "keeper/hosts.h"

#include "base/table.h"
#include "keeper/hint_list.h"
#include "keeper/readers.h"
#include "pg/pooler.h"
#include "pg/result.h"
#include "shm/board.h"
#include "wire/hex.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    LOOK_MS = 1000,     /* how often parked pops are looked for */
    ANNOUNCE_MS = 5000, /* between announcements of them */
    WAITING_MS = 30000, /* another host's announcement holds; polls come and go */
    STATEMENT_MS = 5000,
    PAUSE_MS = 10,             /* between hints */
    EVERYTHING_PAUSE_MS = 100, /* after one that makes every parked pop look */
};

struct hosts {
    struct keeper *keeper;
    hosts_heard *heard;
    void *owner;
    struct pg_lane *lane; /* one connection, which listens and sends */
    struct loop_io in;    /* from workers, while hosts_listening is set */
    struct loop_timer look_timer, send_timer;
    struct pg_job announce, send;
    struct pooler_probe probe;
    uint64_t waiting_until_ms;           /* polls wait on other hosts */
    uint64_t listening_until_ms;         /* other hosts want hints */
    uint64_t announce_at_ms, send_at_ms; /* not before */
    uint64_t hears_until_ms;             /* they know that this host wants hints */
    struct wake_record detailed;         /* its detail is the next in the FIFO */
    struct hint_list hints;              /* to be told */
    uint64_t sent[HINT_WORDS_MAX];       /* the words of the statement in flight */
    size_t sent_count;
    bool announces_polls; /* in the last announcement */
    bool has_others;      /* other hosts were running at the last announcement */
};

PG_STATEMENT(announce_statement, "host_waits", "select queen.host_waits_v1($1)", PG_BOOL);
PG_STATEMENT(send_statement, "host_hint", "select pg_notify('queen_hints', encode($1, 'hex'))",
             PG_BYTEA);

static void hosts_arm(struct hosts *h)
{
    if (h->hints.queue_count + h->hints.event_count > 0 && h->send.state == PG_JOB_IDLE &&
        !loop_timer_armed(&h->send_timer))
        loop_timer_set(h->keeper->loop, &h->send_timer, h->send_at_ms);
}

void hosts_tell(struct hosts *h, const struct wake_record *records, size_t count)
{
    if (!slot_hosts_listen(h->keeper->shm))
        return;
    for (size_t i = 0; i < count; i++)
        hint_list_add(&h->hints, &records[i]);
    hosts_arm(h);
}

void hosts_tell_push(struct hosts *h, const struct board_event *push)
{
    if (!slot_hosts_listen(h->keeper->shm))
        return;
    hint_list_add_event(&h->hints, push);
    hosts_arm(h);
}

static void hosts_add_detail(struct hosts *h, const struct wake_record *record)
{
    struct wake_detail detail;
    memcpy(&detail, record, sizeof detail);
    struct board_event event = {.key = {h->detailed.queue, h->detailed.group},
                                .partition = detail.partition,
                                .last = detail.last};
    /* Only a host that hears of the others' pushes knows that a lease has left nothing behind. */
    if (event.key.group == 0 || loop_now_ms(h->keeper->loop) < h->hears_until_ms)
        hint_list_add_event(&h->hints, &event);
    else
        hint_list_add(&h->hints, &h->detailed);
    h->detailed = (struct wake_record){0};
}

static void hosts_read(struct loop_io *io, uint32_t)
{
    struct hosts *h = TABLE_OWNER(io, struct hosts, in);
    struct wake_record records[HINT_WORDS_MAX];
    ssize_t n = read(io->fd, records, sizeof records);
    for (ssize_t i = 0; i < n / (ssize_t)sizeof *records; i++) {
        if (h->detailed.partition == WAKE_DETAIL_FOLLOWS)
            hosts_add_detail(h, &records[i]);
        else if (records[i].partition == WAKE_DETAIL_FOLLOWS)
            h->detailed = records[i];
        else if (records[i].group == WAKE_READERS)
            readers_wake(h->keeper->readers);
        else
            hint_list_add(&h->hints, &records[i]);
    }
    hosts_arm(h);
}

static void send_build(struct pg_job *job, struct pg_params *params)
{
    const struct hosts *h = TABLE_OWNER(job, struct hosts, send);
    pg_param_bytea(params, (struct slice){(const char *)h->sent, h->sent_count * sizeof *h->sent});
}

/* What was not sent is not sent again: the others look by themselves. */
static void send_done(struct pg_job *job, const struct pg_outcome *)
{
    hosts_arm(TABLE_OWNER(job, struct hosts, send));
}

static void send_tick(struct loop_timer *timer)
{
    struct hosts *h = TABLE_OWNER(timer, struct hosts, send_timer);
    uint64_t now = loop_now_ms(h->keeper->loop);
    h->sent_count = hint_list_take(&h->hints, h->keeper->shm, h->sent);
    h->send_at_ms = now + (h->sent[0] == 0 ? EVERYTHING_PAUSE_MS : PAUSE_MS);
    h->send.deadline_ms = now + STATEMENT_MS;
    pg_lane_submit(h->lane, &h->send);
}

/* Shows the workers what the other hosts have announced. */
static void hosts_publish(struct hosts *h)
{
    uint64_t now = loop_now_ms(h->keeper->loop);
    atomic_store(&h->keeper->slot.counters->hosts_listening, now < h->listening_until_ms);
    atomic_store(&h->keeper->slot.counters->hosts_waiting, now < h->waiting_until_ms);
}

static void hosts_notified(void *owner, const char *payload)
{
    struct hosts *h = owner;
    struct slice text = slice_of(payload);
    uint64_t queues[HINT_WORDS_MAX];
    struct wake_record records[HINT_WORDS_MAX] = {{0}};
    size_t count = text.n / (2 * sizeof *queues);
    bool polls_wait = strcmp(payload, "waiting") == 0;
    if (polls_wait || strcmp(payload, "listening") == 0) {
        h->listening_until_ms = loop_now_ms(h->keeper->loop) + WAITING_MS;
        if (polls_wait)
            h->waiting_until_ms = h->listening_until_ms;
        hosts_publish(h);
        return;
    }
    if (count == 0 || count > HINT_WORDS_MAX || text.n % (2 * sizeof *queues) != 0 ||
        !hex_decode(text, (uint8_t *)queues))
        return; /* not from a keeper */
    h->heard(h->owner, records,
             hint_words_enter(&h->hints, h->keeper->shm, queues, count, records));
    hosts_arm(h);
}

static void announce_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_bool(params, TABLE_OWNER(job, struct hosts, announce)->announces_polls);
}

static void announce_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct hosts *h = TABLE_OWNER(job, struct hosts, announce);
    if (outcome->status != PG_DONE)
        return;
    h->announce_at_ms = loop_now_ms(h->keeper->loop) + ANNOUNCE_MS;
    h->hears_until_ms = loop_now_ms(h->keeper->loop) + WAITING_MS;
    h->has_others = pg_get_bool(outcome->result, 0, 0);
}

static void look_tick(struct loop_timer *timer)
{
    struct hosts *h = TABLE_OWNER(timer, struct hosts, look_timer);
    struct shm *shm = h->keeper->shm;
    uint64_t now = loop_now_ms(h->keeper->loop), parked = 0;
    loop_timer_set(h->keeper->loop, timer, now + LOOK_MS);
    pooler_probe(&h->probe);
    hosts_publish(h);
    for (uint32_t slot = 0; slot < slot_keeper(shm); slot++)
        parked += slot_parked(shm, slot);
    /* In transaction mode, their announcements do not arrive. */
    if (parked > 0 && h->has_others && pg_lane_is_pooled(h->lane))
        board_want(shm, (struct board_key){0});
    bool wants_hints = parked > 0 || board_serves_lists(shm);
    bool is_due = now >= h->announce_at_ms || (parked > 0 && !h->announces_polls);
    if (!wants_hints || !is_due || h->announce.state != PG_JOB_IDLE)
        return;
    h->announces_polls = parked > 0;
    h->announce.deadline_ms = now + STATEMENT_MS;
    pg_lane_submit(h->lane, &h->announce);
}

struct hosts *hosts_new(struct keeper *keeper, hosts_heard *heard, void *owner, struct err *err)
{
    char path[PATH_MAX];
    fifo_path_wake(keeper->settings.run_dir, keeper->slot.index, path, sizeof path);
    int fd = fifo_open_reader(path, err);
    if (fd < 0)
        return NULL;
    struct hosts *h = mem_zalloc(sizeof *h);
    h->keeper = keeper;
    h->heard = heard;
    h->owner = owner;
    h->announce = (struct pg_job){
        .statement = &announce_statement, .build = announce_build, .done = announce_done};
    h->send = (struct pg_job){.statement = &send_statement, .build = send_build, .done = send_done};
    struct pg_lane_config lane = {.name = "hosts",
                                  .conninfo = keeper->settings.database_url,
                                  .connections = 1,
                                  .statement_timeout_ms = STATEMENT_MS,
                                  .channel = "queen_hints",
                                  .notified = hosts_notified,
                                  .owner = h};
    h->lane = pg_lane_new(keeper->loop, &lane);
    h->probe = (struct pooler_probe){.lanes = {h->lane, keeper->lane}};
    h->look_timer.fire = look_tick;
    h->send_timer.fire = send_tick;
    if (!loop_watch(keeper->loop, &h->in, fd, EPOLLIN, hosts_read, err))
        die("cannot watch the FIFO of wake-ups: %s", err->text);
    loop_timer_set(keeper->loop, &h->look_timer, loop_now_ms(keeper->loop));
    return h;
}

struct pg_lane *hosts_lane(const struct hosts *hosts)
{
    return hosts->lane;
}

void hosts_free(struct hosts *hosts)
{
    pg_lane_free(hosts->lane);
    loop_timer_cancel(hosts->keeper->loop, &hosts->look_timer);
    loop_timer_cancel(hosts->keeper->loop, &hosts->send_timer);
    loop_unwatch(hosts->keeper->loop, &hosts->in);
    (void)close(hosts->in.fd);
    free(hosts);
}
