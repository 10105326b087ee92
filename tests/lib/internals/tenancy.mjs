// The database's note that its broker has tenants.
import { until } from '../queen.mjs';

/**
 * A keeper writes the note just after its start.
 * @param {{psql(sql: string): Promise<string>}} instance
 */
export const tenancyNoted = (instance) =>
    until(async () => await instance.psql('select count(*) from queen.tenancy') === '1', 'the keeper notes that tenants are on');
