/* Reads and writes the attribute of a retry. */
#include "log/retry.h"

#include "wire/json.h"

bool retry_read(struct slice attribute, struct retry *out)
{
    struct json_value origin, error, attempts, failures;
    const struct json_field fields[] = {
        {"origin", &origin}, {"error", &error}, {"attempts", &attempts}, {"failures", &failures}};
    struct retry retry;
    if (attribute.n == 0 || attribute.p[0] != '{' ||
        !json_pick((struct json_value){JSON_OBJECT, attribute}, fields,
                   sizeof fields / sizeof *fields, NULL) ||
        origin.type != JSON_STRING || !json_int64(attempts, &retry.attempts) ||
        !json_int64(failures, &retry.failures))
        return false;
    retry.origin = origin.raw;
    retry.error = error.type == JSON_STRING ? error.raw : (struct slice){0};
    *out = retry;
    return true;
}

void retry_write(const struct retry *retry, struct buf *out)
{
    buf_printf(out, "{\"attempts\":%lld,\"failures\":%lld", (long long)retry->attempts,
               (long long)retry->failures);
    if (retry->error.n > 0) {
        BUF_PUT_LITERAL(out, ",\"error\":");
        buf_put_slice(out, retry->error);
    }
    buf_printf(out, ",\"origin\":%.*s}", SLICE_ARGS(retry->origin));
}

struct slice retry_source(struct slice partition)
{
    static const char start[] = "__RETRY_";
    size_t at = sizeof start - 1;
    if (partition.n <= at || memcmp(partition.p, start, at) != 0)
        return partition;
    while (at < partition.n && partition.p[at] >= '0' && partition.p[at] <= '9')
        at++;
    if (at == sizeof start - 1 || partition.n < at + 2 || memcmp(partition.p + at, "__", 2) != 0)
        return partition;
    return (struct slice){partition.p + at + 2, partition.n - at - 2};
}

void retry_write_origin(const struct uuid *partition_id, int64_t offset, struct buf *out)
{
    char id[UUID_TEXT_SIZE];
    uuid_format(partition_id, id);
    buf_printf(out, "\"%.*s:%lld\"", UUID_TEXT_SIZE, id, (long long)offset);
}
