/* A list that SQL searches. The board keeps its last empty search, so that a pop of several queues
 * can pass it over. That is an entry among the gone ones, whose id is the list's key: `since` is
 * when the search was sent, `last` when its result expires, and `more` whether it lacked room. */
#include "shm/board_tables.h"

#include "base/clock.h"

static struct uuid search_id(const struct board_list *list)
{
    struct uuid id;
    uint64_t words[] = {list->key.group, list->key.queue ^ list->key.group};
    static_assert(sizeof words == sizeof id.bytes, "an id has two words");
    memcpy(id.bytes, words, sizeof words);
    return id;
}

void board_searched(struct shm *shm, struct board_key key, const struct board_search *search)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && !board_list_serves(list)) {
        struct uuid id = search_id(list);
        struct board_entry *e = board_entry_find(&v, list, &id);
        if (e == NULL)
            e = board_entry_new(&v, list, &id, ENTRY_GONE);
        if (e != NULL) {
            e->since = search->asked_us;
            e->last =
                search->next_ms < 0 ? INT64_MAX : (int64_t)clock_mono_us() + search->next_ms * 1000;
            e->more = search->blocked;
        }
    }
    board_leave(&v);
}

const struct board_entry *board_list_search(const struct board_visit *v,
                                            const struct board_list *list, uint64_t doubted,
                                            uint64_t now)
{
    struct uuid id = search_id(list);
    const struct board_entry *e = board_entry_find(v, list, &id);
    if (e == NULL || e->since <= doubted || (int64_t)now >= e->last)
        return NULL;
    if (e->more) /* no push makes room */
        return e->since > list->ended ? e : NULL;
    return e->since > list->doubted && list->queues[ENTRY_READY].length == 0 ? e : NULL;
}

void board_list_stir(struct board_list *list)
{
    list->doubted = list->ended = clock_mono_us();
}
