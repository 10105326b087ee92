// Which tenant the pages show, and the choice of another.
import { get } from '../core/api.js';
import { tenantName, UUID_PATTERN } from '../core/format.js';
import { chosenTenant } from '../core/session.js';
import { ask } from '../ui/dialog.js';
import { panel } from '../ui/panel.js';
import { facts, field, notice } from '../ui/parts.js';

/** The routes that list a tenant's data, by the member that has the list. */
const LISTS = { queues: 'resources/queues?limit=1', timers: 'resources/timers?limit=1', schedules: 'schedules?limit=1', namespaces: 'resources/kv/namespaces' };

async function hasData() {
    for (const [member, route] of Object.entries(LISTS)) {
        if ((await get(route))[member].length > 0) return true;
    }
    return false;
}

/** Tenants are not registered, so only its lack of data shows that an id is mistyped. */
function unknownTenantNotice() {
    let known = false;
    async function isUnknown() {
        try {
            known ||= await hasData();
            return !known;
        } catch {
            return false; // the page reports a broker that does not answer
        }
    }
    return panel(isUnknown, (unknown) => unknown && notice('warn', 'Unknown tenant: it has no queues, timers, schedules or keys. Check its id.'), { live: true });
}

/** @param {Api.Caller} caller */
export function tenantLabel({ tenant, confined, mayChooseTenant }) {
    if (tenant === null) return false;
    const name = tenantName(tenant);
    return [facts({ Tenant: name }, 'inline'), name === tenant && mayChooseTenant && !confined && unknownTenantNotice()];
}

/** @param {() => void} restart */
export function switchTenant(restart) {
    ask({
        title: 'Switch tenant',
        body: field('Tenant (empty for the default tenant)', 'tenant', { value: chosenTenant.get(), pattern: UUID_PATTERN, title: 'A UUID' }),
        confirm: 'Switch',
        spansTenants: true,
        async run({ tenant }) {
            chosenTenant.set(tenant);
            return restart;
        },
    });
}
