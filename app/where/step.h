/* Which steps of a path may stand without quotes. Such a step consists of letters and digits of any
 * script, and `_`. One of `-`, `:`, `$` and `@` may precede each of them, but `-` and `:` do not
 * begin a step.
 *
 * Stored conditions are compared as text, so a change of this rule needs a migration like
 * 1295_quoted_steps.sql. */
#ifndef WHERE_STEP_H
#define WHERE_STEP_H

#include "base/slice.h"

#include <stdint.h>

struct step_character {
    struct slice text;
    uint32_t code_point;
};

/* If the step needs quotes, *odd is the first character that causes this. The step is valid UTF-8.
 */
bool step_needs_quotes(struct slice step, struct step_character *odd);

#endif
