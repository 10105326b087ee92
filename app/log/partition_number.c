#include "log/partition_number.h"

enum { VERSION_BYTE = 6, VARIANT_BYTE = 8, REPEATED_BYTES = 7, NUMBER_DIGITS = 19 };

static constexpr uint64_t NUMBER_MARK = UINT64_C(1) << 62;

/* The random bits of a byte. The others hold the version and the variant. */
static unsigned random_bits(size_t at)
{
    return at == VERSION_BYTE ? 4 : at == VARIANT_BYTE ? 2 : 8;
}

static uint64_t random_mask(size_t at)
{
    return (UINT64_C(1) << random_bits(at)) - 1;
}

static struct uuid id_of_number(uint64_t number)
{
    struct uuid id = {.bytes = {[VERSION_BYTE] = 0x40, [VARIANT_BYTE] = 0x80}};
    for (size_t at = VARIANT_BYTE + 1; at-- > 0; number >>= random_bits(at))
        id.bytes[at] |= (uint8_t)(number & random_mask(at));
    memcpy(id.bytes + VARIANT_BYTE + 1, id.bytes, REPEATED_BYTES);
    return id;
}

uint64_t partition_number_of(const struct uuid *id)
{
    uint64_t number = 0;
    for (size_t at = 0; at <= VARIANT_BYTE; at++)
        number = number << random_bits(at) | (id->bytes[at] & random_mask(at));
    struct uuid restored = id_of_number(number);
    return uuid_equal(id, &restored) ? NUMBER_MARK | number : 0;
}

bool partition_id_read(struct slice text, struct uuid *id)
{
    if (text.n != NUMBER_DIGITS)
        return uuid_read(text, id);
    uint64_t number = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            return false;
        number = number * 10 + (uint64_t)(text.p[i] - '0');
    }
    if (number / NUMBER_MARK != 1)
        return false;
    *id = id_of_number(number);
    return true;
}
