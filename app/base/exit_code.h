/* The exit codes of queenctl's local and remote commands. */
#ifndef BASE_EXIT_CODE_H
#define BASE_EXIT_CODE_H

enum ctl_exit {
    CTL_OK = 0,
    CTL_FAILED = 1,
    CTL_USAGE = 2,
    CTL_DEGRADED = 3, /* the broker, or for status the database, cannot be reached */
    CTL_DENIED = 4,
    CTL_NOT_FOUND = 5,
};

#endif
