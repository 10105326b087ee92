/* The checksum by which the database records a file of sql/. */
#include "ctl/sql_files.h"

#include <stdio.h>
#include <string.h>
#include <xxhash.h>

void sql_file_checksum(const char *text, char out[SQL_CHECKSUM_SIZE])
{
    XXH128_canonical_t digest;
    XXH128_canonicalFromHash(&digest, XXH3_128bits(text, strlen(text)));
    for (size_t i = 0; i < sizeof digest.digest; i++)
        (void)snprintf(out + 2 * i, 3, "%02x", digest.digest[i]);
}
