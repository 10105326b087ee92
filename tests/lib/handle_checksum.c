/* Reads the bytes that a receipt handle's checksum covers, and writes that checksum. */
#include <stdio.h>
#include <xxhash.h>

enum { MAX_INPUT = 4096, CHECKSUM_SIZE = 8 };

int main(void)
{
    char input[MAX_INPUT];
    size_t size = fread(input, 1, sizeof input, stdin);
    XXH128_canonical_t hash;
    XXH128_canonicalFromHash(&hash, XXH3_128bits(input, size));
    return fwrite(hash.digest, CHECKSUM_SIZE, 1, stdout) == 1 ? 0 : 1;
}
