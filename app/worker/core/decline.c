/* Decides whether to decline a balancer's request, and writes that answer. */
#include "worker/core/decline.h"

#include "base/logger.h"
#include "base/named_timer.h"
#include "base/run_file.h"

/* In an outage of all hosts, one of them spools the pushes. Its keeper gets this long to reconnect
 * and store them, before the other hosts take pushes that would overtake those. */
enum { SPOOL_HEAD_START_MS = 3000 };

#define NO_DATABASE "this host has lost its database"

bool decline_lacks_database(const struct worker *w)
{
    return pg_lane_in_outage(w->push_lane) || pg_lane_in_outage(w->pop_lane) ||
           pg_lane_in_outage(w->ack_lane) || pg_lanes_are_cut_off();
}

void decline_tend(struct worker *w)
{
    if (w->settings.spool && pg_lane_in_outage(w->push_lane) &&
        pg_lane_down_for(w->push_lane, w->settings.push_spool_after_ms))
        w->decline.until_ms = loop_now_ms(w->loop) + SLOT_HEARTBEAT_MS +
                              named_timer_ms("spool-head-start", SPOOL_HEAD_START_MS);
}

/* The balancer ranks the hosts that decline by these two headers. */
static void decline_mark(struct worker *w, struct request *r, bool lacks_database)
{
    WORKER_COUNT(w, requests_declined, 1);
    request_add_header(r, "Queen-Declined", slice_of("draining"));
    if (lacks_database)
        request_add_header(r, "Queen-Reason", slice_of("database"));
}

bool decline_is_check(const struct request *r)
{
    return slice_is(request_head(r)->method, "CHECK") &&
           slice_is(request_head(r)->target, "/status");
}

bool decline_screen(struct worker *w, struct request *r)
{
    if (decline_is_check(r)) {
        request_add_header(r, "Allow", slice_of("GET, HEAD"));
        request_refuse(r, 405, "Method Not Allowed");
        return true;
    }
    if (!request_head(r)->from_balancer)
        return false;
    struct err err;
    if (!w->decline.knows_balancer && !run_file_write(&w->settings, RUN_FILE_BALANCED, "", &err))
        logger_warn("worker", "%s", err.text);
    w->decline.knows_balancer = true;
    decline_tend(w);
    bool lacks_database = decline_lacks_database(w) || loop_now_ms(w->loop) < w->decline.until_ms;
    if (!lacks_database && !w->drain.is_on && !w->stopping)
        return false;
    decline_mark(w, r, lacks_database);
    request_refuse(r, STATUS_DECLINED, lacks_database ? NO_DATABASE : "this host is draining");
    return true;
}

bool decline_is_due(const struct worker *w, const struct request *r)
{
    /* A stopping worker may have freed its lanes. */
    return request_head(r)->from_balancer && !w->stopping &&
           (!pg_lane_connected(w->push_lane) || decline_lacks_database(w));
}

void decline_answer(struct worker *w, struct request *r)
{
    decline_mark(w, r, true);
    request_answer_error(r, STATUS_DECLINED, NO_DATABASE);
}

bool decline_is_exhausted(const struct request *r)
{
    return request_head(r)->is_last_resort;
}
