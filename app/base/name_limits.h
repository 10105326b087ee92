/* The longest names and ids that a client may send. */
#ifndef BASE_NAME_LIMITS_H
#define BASE_NAME_LIMITS_H

enum { NAME_MAX_BYTES = 512, TRANSACTION_ID_MAX_BYTES = 1024 };

#endif
