// How often pushes take the general path, which can search for duplicates.
import { BODY_BEGIN, patchFunction } from './patches.mjs';

/* Resolves to {count(), end()}. A connection's warm-up does not count. */
export async function watchPushSearches(instance) {
    await instance.psql('create sequence public.push_searches');
    const undo = await patchFunction(instance, 'log_push_multi_v1', BODY_BEGIN,
        (begin) => `${begin} perform nextval('public.push_searches') where current_query() !~ 'warm_session_v';`);
    return {
        count: async () => Number(await instance.psql('select last_value * is_called::int from public.push_searches')),
        async end() {
            await undo();
            await instance.psql('drop sequence public.push_searches');
        },
    };
}
