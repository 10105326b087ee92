/* No table lists the keys, so their ids are read from the payloads, as rows of COPY text. In the
 * tables of every release, a column named blob holds a segment, and one named payload or progress
 * a payload. */
#include "ctl/stored_keys.h"

#include "ctl/ctl.h"
#include "log/cipher.h"
#include "log/segment.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NAMED_KEYS_MAX = 8, NO_COLUMN = -1 };

struct scan {
    struct cipher *cipher;
    struct segment_unpacker *unpacker;
    int blob_column, payload_column; /* in the rows that are being read */
    uint64_t missing[NAMED_KEYS_MAX];
    size_t missing_count;
};

/* Both ends of a partition, because a key that was rotated out has only the oldest messages. */
static const char sample_sql[] =
    "copy (select * from ("
    " select s.blob, null::bytea as payload"
    " from (select id from queen.queues order by encryption_enabled desc limit 200) q,"
    "  lateral (select id from queen.log_partitions where queue_id = q.id"
    "   and oldest_live_at is not null order by last_write_at desc limit 3) p,"
    "  lateral ((select blob from queen.log_segments where partition_id = p.id"
    "    order by base_offset limit 1)"
    "   union all (select blob from queen.log_segments where partition_id = p.id"
    "    order by base_offset desc limit 1)) s"
    " union all (select blob, null from queen.log_timers limit 200)"
    " union all (select blob, null from queen.log_jobs where copied_at is not null limit 200)"
    " union all (select null, progress from queen.log_jobs where leased_at is not null limit 200)"
    " union all (select null, payload from queen.job_attempts limit 200)"
    " union all (select null, payload from queen.log_dlq limit 200)"
    " union all (select null, payload from queen.schedules limit 200)"
    " union all (select null, payload from queen.ephemeral_messages limit 200)"
    ") sample where octet_length(coalesce(blob, payload)) < 1000000) to stdout";

static void scan_payload(struct scan *scan, struct slice payload)
{
    uint64_t id;
    if (scan->missing_count == NAMED_KEYS_MAX || !cipher_lacks_key(scan->cipher, payload, &id))
        return;
    for (size_t i = 0; i < scan->missing_count; i++)
        if (scan->missing[i] == id)
            return;
    scan->missing[scan->missing_count++] = id;
}

/* A damaged segment is passed over, because no key would open it. */
static void scan_segment(struct scan *scan, struct slice blob)
{
    struct segment_iter frames;
    struct frame frame;
    struct err ignored;
    if (segment_open(scan->unpacker, blob, &frames, &ignored))
        while (segment_next(&frames, &frame))
            scan_payload(scan, frame.payload);
}

/* COPY doubles the backslashes in the text of a bytea, and changes nothing else. */
static void scan_field(struct scan *scan, char *field, bool is_blob)
{
    char *to = field;
    for (const char *from = field; *from != '\0'; from++) {
        from += from[0] == '\\' && from[1] == '\\';
        *to++ = *from;
    }
    *to = '\0';
    size_t length;
    unsigned char *bytes = PQunescapeBytea((unsigned char *)field, &length);
    if (bytes == NULL)
        die("out of memory");
    (is_blob ? scan_segment : scan_payload)(scan, (struct slice){(char *)bytes, length});
    PQfreemem(bytes);
}

static void scan_row(struct scan *scan, char *row)
{
    for (int column = 0; row != NULL; column++) {
        char *field = strsep(&row, "\t\n");
        if (column == scan->blob_column || column == scan->payload_column)
            scan_field(scan, field, column == scan->blob_column);
    }
}

/* line: COPY queen.table (first, second) FROM stdin; */
static void scan_header(struct scan *scan, char *line)
{
    scan->blob_column = scan->payload_column = NO_COLUMN;
    if (strncmp(strsep(&line, "("), "COPY queen.", strlen("COPY queen.")) != 0)
        return;
    for (int column = 0; line != NULL; column++) {
        line += *line == ' ';
        const char *name = strsep(&line, ",)");
        if (strcmp(name, "blob") == 0)
            scan->blob_column = column;
        else if (strcmp(name, "payload") == 0 || strcmp(name, "progress") == 0)
            scan->payload_column = column;
    }
}

static bool scan_dump(struct scan *scan, FILE *dump, struct err *err)
{
    char *line = NULL;
    size_t size = 0;
    bool in_rows = false, has_segments = false;
    while (getline(&line, &size, dump) > 0) {
        if (strcmp(line, "\\.\n") == 0) {
            in_rows = false;
        } else if (in_rows) {
            scan_row(scan, line);
        } else if (strncmp(line, "COPY ", strlen("COPY ")) == 0) {
            scan_header(scan, line);
            in_rows = true;
            has_segments |= scan->blob_column != NO_COLUMN;
        }
    }
    free(line);
    return (feof(dump) && has_segments && !in_rows) ||
           err_set(err, "the input is not a whole dump of Queen with COPY statements, as "
                        "pg_restore --file=- prints it");
}

static bool scan_sample(struct scan *scan, PGconn *pg, struct err *err)
{
    PGresult *r = PQexec(pg, sample_sql);
    scan->blob_column = 0;
    scan->payload_column = 1;
    if (PQresultStatus(r) == PGRES_COPY_OUT) {
        for (char *row; PQgetCopyData(pg, &row, false) > 0; PQfreemem(row))
            scan_row(scan, row);
        PQclear(r);
        r = PQgetResult(pg);
    }
    bool done = PQresultStatus(r) == PGRES_COMMAND_OK;
    PQclear(r);
    return done || err_set(err, "cannot be checked: %s", PQerrorMessage(pg));
}

static bool scan_lacks_no_key(const struct scan *scan, struct err *err)
{
    if (scan->missing_count == 0)
        return true;
    struct buf ids = {0};
    for (size_t i = 0; i < scan->missing_count; i++)
        buf_printf(&ids, "%s%016" PRIx64, i > 0 ? " and " : "", scan->missing[i]);
    (void)err_set(err,
                  "messages are encrypted with key %.*s, which this host lacks, so it cannot "
                  "deliver them. Correct QUEEN_ENCRYPTION_KEY or QUEEN_ENCRYPTION_OLD_KEYS.",
                  (int)ids.n, ids.p);
    buf_free(&ids);
    return false;
}

/* Without pg, it reads stdin. */
static bool scan_run(const struct settings *settings, PGconn *pg, struct err *err)
{
    struct scan scan = {.cipher = cipher_new(settings, err)};
    if (scan.cipher == NULL)
        return false;
    scan.unpacker = segment_unpacker_new();
    bool done = pg != NULL ? scan_sample(&scan, pg, err) : scan_dump(&scan, stdin, err);
    segment_unpacker_free(scan.unpacker);
    cipher_free(scan.cipher);
    return done && scan_lacks_no_key(&scan, err);
}

int check_keys_command(const struct settings *settings, int argc, char **)
{
    struct err err;
    if (argc != 1)
        return CTL_USAGE;
    if (scan_run(settings, NULL, &err))
        return CTL_OK;
    (void)fprintf(stderr, "queenctl: %s\n", err.text);
    return CTL_FAILED;
}

void stored_keys_check(struct findings *f, PGconn *pg, const struct settings *settings)
{
    struct err err;
    f->check = "stored messages";
    if (scan_run(settings, pg, &err))
        finding(f, SEVERITY_OK, "a sample needs no key that this host lacks");
    else
        finding(f, SEVERITY_WARNING, "%s", err.text);
}
