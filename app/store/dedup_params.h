/* The dedup index's values in PostgreSQL's binary formats. Private to store.c. */
#ifndef STORE_DEDUP_PARAMS_H
#define STORE_DEDUP_PARAMS_H

#include "store/store.h"

/* Appends five arrays with an element for each segment: partition id, from, upto, and the times
 * upto_us and unknown_us. */
void dedup_put_vouches(const struct store_segment *segments, size_t count,
                       struct pg_params *params);

/* Appends four arrays with an element for each suspect: segment, item, count and offset. */
void dedup_put_suspects(const struct dedup_suspects *suspects, struct pg_params *params);

/* Reads the columns partition_id, base_offset, created_at, accepted, told, unknown_at and behind,
 * from `column` on. False: there is nothing to note. news->told is valid as long as the result. */
enum { DEDUP_NEWS_COLUMNS = 7 };
[[nodiscard]] bool dedup_news_read(const PGresult *r, int row, int column, struct dedup_news *news);

/* Whether the same columns say that the partition's queue has no dedup window. */
bool dedup_news_is_bare(const PGresult *r, int row, int column);

#endif
