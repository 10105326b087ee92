/* Names of queues, partitions and groups (contract 1, section 1.5). */
#include "worker/core/worker.h"

#include "wire/utf8.h"

int name_check(const char *field, struct slice name, struct err *err)
{
    if (name.n == 0) {
        (void)err_set(err, "%s is empty; 1 to %d bytes are allowed", field, NAME_MAX_BYTES);
        return NAME_INVALID;
    }
    if (name.n > NAME_MAX_BYTES) {
        (void)err_set(err, "%s has %zu bytes, the limit is %d", field, name.n, NAME_MAX_BYTES);
        return NAME_TOO_LONG;
    }
    if (memchr(name.p, 0, name.n) != NULL) {
        (void)err_set(err, "%s holds a NUL character, which is not allowed", field);
        return NAME_INVALID;
    }
    if (!utf8_valid(name)) {
        (void)err_set(err, "%s is not valid UTF-8", field);
        return NAME_INVALID;
    }
    return 0;
}

static const char reader[] = "__QUEEN_READER__:";              /* as in reader_group_v1 */
static const char filter[] = "__QUEEN_READER__:5f1c9e07b3d2:"; /* filter_place_prefix_v1 */

bool name_is_reader_group(struct slice group)
{
    return group.n >= sizeof reader - 1 && memcmp(group.p, reader, sizeof reader - 1) == 0;
}

bool name_is_filter_place(struct slice group)
{
    return group.n >= sizeof filter - 1 && memcmp(group.p, filter, sizeof filter - 1) == 0;
}

int name_check_consumer(const char *field, struct slice group, struct err *err)
{
    if (!name_is_reader_group(group))
        return name_check(field, group, err);
    (void)err_set(err, "%s must not begin with %s, which is reserved for reading queues", field,
                  reader);
    return NAME_INVALID;
}

bool name_check_printable(const char *field, struct slice name, size_t max_bytes, struct err *err)
{
    if (name.n == 0 || name.n > max_bytes)
        return err_set(err, "%s must have 1 to %zu bytes, found %zu", field, max_bytes, name.n);
    for (size_t i = 0; i < name.n; i++)
        if ((unsigned char)name.p[i] < ' ')
            return err_set(err, "%s must not contain a control character", field);
    return name_check(field, name, err) == 0;
}
