/* Classifies characters by fixed ranges, because every host must agree, whatever its locale. */
#include "where/step.h"

/* Controls, spaces, invisible characters, and Unicode's blocks of punctuation and symbols. */
static const uint32_t non_letters[][2] = {
    {0x00, 0x2f},     {0x3a, 0x40},     {0x5b, 0x5e},       {0x60, 0x60},      {0x7b, 0xa9},
    {0xab, 0xb4},     {0xb6, 0xb9},     {0xbb, 0xbf},       {0xd7, 0xd7},      {0xf7, 0xf7},
    {0x34f, 0x34f},   {0x61c, 0x61c},   {0x115f, 0x1160},   {0x180e, 0x180e},  {0x2000, 0x20ff},
    {0x2190, 0x2bff}, {0x2e00, 0x2e7f}, {0x3000, 0x3004},   {0x3008, 0x3020},  {0x3164, 0x3164},
    {0xfe00, 0xfe6f}, {0xfeff, 0xff0f}, {0xff1a, 0xff20},   {0xff3b, 0xff40},  {0xff5b, 0xff65},
    {0xffa0, 0xffa0}, {0xffe0, 0xffff}, {0x1f000, 0x1faff}, {0xe0000, 0xe01ef}};

static bool character_is_letter(struct step_character character)
{
    for (size_t i = 0; i < sizeof non_letters / sizeof *non_letters; i++)
        if (character.code_point <= non_letters[i][1])
            return character.code_point < non_letters[i][0];
    return true;
}

static struct step_character character_at(struct slice step, size_t at)
{
    uint32_t first = (unsigned char)step.p[at];
    size_t bytes = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc0 ? 2 : 1;
    uint32_t code_point = bytes == 1 ? first : first & (0x7fU >> bytes);
    for (size_t i = 1; i < bytes; i++)
        code_point = code_point << 6 | ((unsigned char)step.p[at + i] & 0x3fU);
    return (struct step_character){{step.p + at, bytes}, code_point};
}

static bool sign_precedes_letter(struct slice step, size_t at)
{
    char sign = step.p[at];
    bool is_allowed = sign == '$' || sign == '@' || (at > 0 && (sign == '-' || sign == ':'));
    return is_allowed && at + 1 < step.n && character_is_letter(character_at(step, at + 1));
}

bool step_needs_quotes(struct slice step, struct step_character *odd)
{
    for (size_t at = 0; at < step.n; at += odd->text.n) {
        *odd = character_at(step, at);
        if (!character_is_letter(*odd) && !sign_precedes_letter(step, at))
            return true;
    }
    return false;
}
