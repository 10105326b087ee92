/* For tests that kill the holder of a shared mutex. qemu-user lacks the kernel's list of robust
 * mutexes, so the next process would wait for ever. Include it after cmocka.h. */
#ifndef TESTS_ROBUST_LIST_H
#define TESTS_ROBUST_LIST_H

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline void skip_without_robust_list(void)
{
    void *head;
    size_t size;
    if (syscall(SYS_get_robust_list, 0, &head, &size) != 0 && errno == ENOSYS)
        skip();
}

#endif
