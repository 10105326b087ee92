/* Turns a value of the input of queenctl push into a push item. */
#ifndef CTL_REMOTE_PUSH_ITEM_H
#define CTL_REMOTE_PUSH_ITEM_H

#include "ctl/remote/push_batch.h"
#include "ctl/remote/push_shape.h"

/* Adds the value to the batch; a SHAPE_PLAIN is the payload. Warns about what a user would not
 * expect of the item, and stops the batch at one that cannot be pushed. */
[[nodiscard]] bool push_item_add(struct push_batch *batch, const struct options *options,
                                 const struct shape *shape, struct place place);

#endif
