// Who uses the dashboard. The broker enforces access; the dashboard only hides what would be refused.

/** @type {{caller: Api.Caller | null}} */
export const session = { caller: null };

export const isAdmin = () => session.caller?.role === 'admin';
export const mayWrite = () => isAdmin() || session.caller?.role === 'read-write';

/** A value that lasts as long as the tab. Brokers under different prefixes keep theirs apart. @param {string} name */
function tabValue(name) {
    const key = `queen-${name} ${location.pathname}`;
    return {
        get: () => sessionStorage.getItem(key) ?? '',
        set: (/** @type {string} */ value) => sessionStorage.setItem(key, value),
    };
}

export const token = tabValue('token');
export const chosenTenant = tabValue('tenant');
