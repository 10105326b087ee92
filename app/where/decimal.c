/* Compares and rewrites numbers digit by digit, without floating point. */
#include "where/decimal.h"

/* Far more than the digits of any text, so a difference of exponents beyond it decides alone. */
#define EXPONENT_SATURATED (INT64_MAX / 32)

/* p is at the 'e', or at the end. */
static struct exponent exponent_read(const char *p, const char *end)
{
    if (p == end)
        return (struct exponent){0};
    int sign = *++p == '-' ? -1 : 1;
    p += *p == '-' || *p == '+';
    while (p < end && *p == '0')
        p++;
    return (struct exponent){sign, {p, (size_t)(end - p)}};
}

/* The signed digit at a place, where 1 is the last. */
static int exponent_digit(struct exponent exponent, size_t place)
{
    struct slice digits = exponent.digits;
    return place > digits.n ? 0 : exponent.sign * (digits.p[digits.n - place] - '0');
}

/* a - b, exact up to EXPONENT_SATURATED, however large a and b are. Without leading zeros, it gets
 * there soon if one is much longer. */
static int64_t exponent_difference(struct exponent a, struct exponent b)
{
    int64_t difference = 0;
    for (size_t place = a.digits.n > b.digits.n ? a.digits.n : b.digits.n; place > 0; place--) {
        if (difference > EXPONENT_SATURATED || difference < -EXPONENT_SATURATED)
            break;
        difference = difference * 10 + exponent_digit(a, place) - exponent_digit(b, place);
    }
    return difference;
}

struct decimal decimal_read(struct slice text)
{
    const char *p = text.p, *end = text.p + text.n;
    const char *first = NULL, *last = NULL, *point = NULL;
    int sign = *p == '-' ? -1 : 1;
    for (p += *p == '-'; p < end && *p != 'e' && *p != 'E'; p++) {
        if (*p == '.') {
            point = p;
        } else if (*p != '0') {
            first = first == NULL ? p : first;
            last = p;
        }
    }
    if (first == NULL)
        return (struct decimal){0};
    point = point == NULL ? p : point;
    return (struct decimal){
        .sign = sign,
        .digits = {first, (size_t)(last + 1 - first)},
        .point = point - first + (first > point),
        .exponent = exponent_read(p, end),
    };
}

static int digits_compare(struct slice a, struct slice b)
{
    size_t i = 0, j = 0;
    for (; i < a.n && j < b.n; i++, j++) {
        i += a.p[i] == '.';
        j += b.p[j] == '.';
        if (a.p[i] != b.p[j])
            return a.p[i] - b.p[j];
    }
    return (i < a.n) - (j < b.n);
}

int decimal_compare(const struct decimal *a, const struct decimal *b)
{
    if (a->sign != b->sign)
        return a->sign - b->sign;
    int64_t scale = exponent_difference(a->exponent, b->exponent) + a->point - b->point;
    if (scale != 0)
        return scale > 0 ? a->sign : -a->sign;
    return a->sign * digits_compare(a->digits, b->digits);
}

static char *zeros_put(char *to, int64_t count)
{
    for (; count > 0; count--)
        *to++ = '0';
    return to;
}

struct slice decimal_plain(struct slice number, struct arena *arena)
{
    struct decimal decimal = decimal_read(number);
    struct slice digits = decimal.digits;
    if (decimal.sign == 0)
        return SLICE_LITERAL("0");
    int64_t count = (int64_t)digits.n - (memchr(digits.p, '.', digits.n) != NULL);
    int64_t point = decimal.point + exponent_difference(decimal.exponent, (struct exponent){0});
    if (-point > DECIMAL_MAX_PADDING || point - count > DECIMAL_MAX_PADDING)
        return number;

    char *start = arena_alloc(arena, sizeof "-0." + DECIMAL_MAX_PADDING + digits.n), *to = start;
    if (decimal.sign < 0)
        *to++ = '-';
    if (point <= 0) {
        *to++ = '0';
        *to++ = '.';
        to = zeros_put(to, -point);
    }
    int64_t written = 0;
    for (size_t i = 0; i < digits.n; i++) {
        if (digits.p[i] == '.')
            continue;
        *to++ = digits.p[i];
        if (++written == point && written < count)
            *to++ = '.';
    }
    to = zeros_put(to, point - count);
    return (struct slice){start, (size_t)(to - start)};
}
