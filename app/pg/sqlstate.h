/* Queen's own SQLSTATEs that a program handles. sql/README.md says what each means. */
#ifndef PG_SQLSTATE_H
#define PG_SQLSTATE_H

/* Grants */
#define SQLSTATE_SCOPE_DENIED "QG001"

/* Pops */
#define SQLSTATE_AUTO_ACK_ENCRYPTED "QE001"
#define SQLSTATE_POP_QUEUE_MISSING  "QP001"
#define SQLSTATE_POP_GROUP_ADDED    "QP002"

/* Acks */
#define SQLSTATE_RESULT_NEEDS_KEY "QE002"

/* Key/value, timers and schedules */
#define SQLSTATE_KV_PRECONDITION   "QK003"
#define SQLSTATE_SWITCHED_OFF      "QS001"
#define SQLSTATE_FIRST_TICK_PASSED "QS003"
#define SQLSTATE_TIMER_NOT_OWN     "QS005"

/* Transactions. The table in worker/transaction/transaction.c says what each leads to. */
#define SQLSTATE_MISALIGNED             "QT000"
#define SQLSTATE_DUPLICATE              "QT001"
#define SQLSTATE_ACK_REFUSED            "QT002"
#define SQLSTATE_NEEDS_DEAD_LETTERS     "QT003"
#define SQLSTATE_POSITION_QUEUE_MISSING "QT004"
#define SQLSTATE_LEASE_LOST             "QT005"
#define SQLSTATE_NEEDS_HASHES           "QT006"
#define SQLSTATE_NEEDS_ROOM             "QT007"
#define SQLSTATE_KEYED_JOB_STARTED      "QT008"
#define SQLSTATE_CONFLICT               "QT009"

/* SQS */
#define SQLSTATE_SQS_ATTRIBUTE_NAME  "22Q01"
#define SQLSTATE_SQS_ATTRIBUTE_VALUE "22Q02"
#define SQLSTATE_SQS_PARAMETER_VALUE "22Q03"
#define SQLSTATE_SQS_ACCESS_DENIED   "22Q04"
#define SQLSTATE_SQS_QUEUE_MISSING   "22Q05"
#define SQLSTATE_SQS_QUEUE_EXISTS    "22Q06"
#define SQLSTATE_SQS_QUEUE_DELETED   "22Q07"

/* Reading queues, and a queue's options */
#define SQLSTATE_READER_CLAIM_STALE "QR001"
#define SQLSTATE_SOURCE_NOT_FOUND   "22R01"
#define SQLSTATE_BAD_SOURCE         "22R02"
#define SQLSTATE_ROUTE_LOOP         "22R03"
#define SQLSTATE_TOO_MANY_READERS   "22R04"
#define SQLSTATE_BAD_WHERE          "22R05"
#define SQLSTATE_SOURCE_FORBIDDEN   "22R06"
#define SQLSTATE_HAS_READERS        "22R07"
#define SQLSTATE_QUEUE_NOT_FOUND    "22R08"
#define SQLSTATE_WHERE_MISMATCH     "22R09"
#define SQLSTATE_IGNORED_INPUT      "22I01"
#define SQLSTATE_DELETES_UNREAD     "22L01"

#endif
