/* The checksum by which the database records a file of sql/. */
#include "ctl/sql_files.h"

#include "wire/hex.h"

#include <stdio.h>
#include <string.h>
#include <xxhash.h>

void sql_file_checksum(const char *text, char out[SQL_CHECKSUM_SIZE])
{
    XXH128_canonical_t digest;
    XXH128_canonicalFromHash(&digest, XXH3_128bits(text, strlen(text)));
    struct buf hex = {};
    hex_encode(digest.digest, sizeof digest.digest, &hex);
    (void)snprintf(out, SQL_CHECKSUM_SIZE, "%.*s", (int)hex.n, hex.p);
    buf_free(&hex);
}
