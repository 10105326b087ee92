/* Fuzzes the spool reader. The input serves as a whole file, and as the body of a record with a
 * correct checksum followed by damage. */
#include "log/spool.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

static void file_read(struct slice content)
{
    char path[] = "/dev/shm/queen-fuzz-XXXXXX";
    int fd = mkstemp(path);
    ssize_t written = write(fd, content.p, content.n);
    assert(written == (ssize_t)content.n);

    struct spool_reader reader;
    struct spool_record record;
    struct buf copy = {0};
    struct err err;
    assert(spool_reader_open(&reader, path, &err));
    (void)unlink(path);
    for (int64_t at = SPOOL_HEADER; spool_reader_hop(&reader, written, &at);)
        assert(at <= written);
    while (spool_reader_next(&reader, &record, NULL, &err) == SPOOL_RECORD) {
        assert(reader.at <= written);
        spool_put(&copy, &record); /* reads every byte that the record points to */
    }
    buf_free(&copy);
    spool_reader_close(&reader);
    (void)close(fd);
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    file_read((struct slice){data, size});

    struct buf file = {0};
    uint32_t length = htole32((uint32_t)size);
    uint64_t sum = htole64(XXH3_64bits_withSeed(data, size, XXH3_64bits(&length, sizeof length)));
    BUF_PUT_LITERAL(&file, "QUEENSP1\0\0\0\0\0\0\0\0");
    spool_put(&file, &(struct spool_record){0});
    file.n = SPOOL_HEADER + sizeof(uint32_t); /* keeps only the record's mark */
    buf_put(&file, &length, sizeof length);
    buf_put(&file, &sum, sizeof sum);
    buf_put(&file, data, size);
    buf_put(&file, data, size);
    file_read(buf_slice(&file));
    buf_free(&file);
    return 0;
}
