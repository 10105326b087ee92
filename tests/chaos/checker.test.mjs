// The checks of the load themselves: a database that is made to lose, repeat or reorder must be noticed.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { Load } from './lib/load.mjs';
import { until } from '../lib/wait.mjs';

describe('the load notices', () => {
    let instance;
    before(async () => {
        instance = await startInstance({ workers: 1, defaultPause: true });
    });
    after(async () => {
        await instance?.stop();
    });

    /* hasStruck(load, pushes): whether the trigger has done harm; pushes counts those answered since it exists. */
    async function sabotaged(trigger, name, hasStruck, pattern) {
        const load = new Load(instance, { patienceMs: 4000 });
        load.start();
        await load.servesAgain(Date.now());
        await instance.psql(trigger);
        const earlier = load.counts.pushes;
        await until(() => hasStruck(load, load.counts.pushes - earlier), 'the sabotage');
        await instance.psql(`drop trigger sabotage on ${name}`);
        await assert.rejects(load.finish(), (error) => {
            assert.match(error.message, pattern);
            return true;
        });
    }

    it('an acknowledged message that comes back', () => sabotaged(
        `create function public.keep_cursor() returns trigger language plpgsql as $$ begin new.committed := old.committed; return new; end $$;
         create trigger sabotage before update of committed on queen.log_consumers for each row execute function public.keep_cursor()`,
        'queen.log_consumers', (load) => load.violations.length > 0, /delivered again; everything below/));

    it('a stored message that is gone', () => sabotaged(
        `create function public.lose() returns trigger language plpgsql as $$ begin return null; end $$;
         create trigger sabotage before insert on queen.log_segments for each row execute function public.lose()`,
        'queen.log_segments', (load, pushes) => pushes > 2 * load.producers, /delivered before|never delivered|order within a batch/));
});
