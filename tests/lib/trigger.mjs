// A trigger that makes PostgreSQL fail or pause before it stores a row.

/* Resolves to the function that removes it. Each table gets a transaction of its own, because one over several could deadlock with the broker. */
export async function addTrigger(psql, tables, statement) {
    await psql(`create function queen.test_trigger() returns trigger language plpgsql as $$ begin ${statement}; return new; end $$`);
    for (const table of tables) await psql(`create trigger test_trigger before insert on queen.${table} for each row execute function queen.test_trigger()`);
    return async () => {
        for (const table of tables) await psql(`drop trigger test_trigger on queen.${table}`);
        await psql('drop function queen.test_trigger');
    };
}
