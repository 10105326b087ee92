// Headless Chromium, and the steps that the dashboard's tests share.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import v8 from 'node:v8';
import { chromium } from 'playwright-core';

/* Fewer processes, and no optimizing compiler, which costs a short run more CPU time than it saves. */
const THRIFTY = ['--in-process-gpu', '--enable-features=NetworkServiceInProcess2', '--js-flags=--max-opt=1'];

export function launch(args = []) {
    v8.setFlagsFromString('--no-turbofan'); // the same for Playwright
    // The shell has the same engine without the browser around it, and takes half the CPU time.
    const executablePath = process.env.QUEEN_TEST_CHROMIUM || execSync('command -v chromium-headless-shell || command -v chromium', { encoding: 'utf8' }).trim();
    return chromium.launch({
        executablePath,
        args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync', ...THRIFTY, ...args],
    });
}

/* Runs in the page. A toast goes after some seconds, which a stalled test would miss. */
function recordToasts() {
    window.toasts = [];
    addEventListener('DOMContentLoaded', () => new window.MutationObserver((changes) => {
        for (const { addedNodes } of changes) window.toasts.push(...[...addedNodes].map((node) => node.textContent));
    }).observe(document.getElementById('toast'), { childList: true }));
}

/* One browser tab. It records script errors, CSP violations, API warnings and requests outside its URL. */
export class Dashboard {
    faults = [];

    static async open(browser, url) {
        const page = await browser.newPage({ timezoneId: 'Asia/Tokyo' });
        const dashboard = new Dashboard(page, url);
        page.setDefaultTimeout(60000);
        await page.addInitScript(recordToasts);
        await page.goto(url);
        await page.locator('h1').waitFor();
        return dashboard;
    }

    constructor(page, url) {
        this.page = page;
        this.dialog = page.getByRole('dialog');
        page.on('pageerror', (error) => this.faults.push(error.stack));
        page.on('console', (message) => /Content.Security.Policy|Trusted/.test(message.text()) && this.faults.push(message.text()));
        page.on('request', (request) => request.url().startsWith(url) || this.faults.push(request.url()));
        page.on('response', (response) => {
            const warning = response.headers()['queen-warning'];
            if (warning && !response.url().endsWith('configure?dryRun=true')) this.faults.push(warning); // the real call repeats it
        });
    }

    assertClean() {
        assert.deepEqual(this.faults.splice(0), []);
    }

    async visit(name, query = {}) {
        await this.page.evaluate((hash) => new Promise((resolve) => {
            history.replaceState(null, '', '#');
            addEventListener('hashchange', () => resolve(), { once: true });
            location.hash = hash;
        }), `#/${name}?${new URLSearchParams(query)}`);
        await this.loaded();
    }

    loaded() {
        return this.page.locator('.panel[aria-busy=true]').first().waitFor({ state: 'detached' });
    }

    /* Waits until the text is visible. */
    sees(text, within = this.page.locator('main')) {
        return within.getByText(text).first().waitFor();
    }

    press(name, within = this.page) {
        return within.getByRole('button', { name, exact: true }).click();
    }

    follow(name) {
        return this.page.getByRole('link', { name, exact: true }).click();
    }

    type(label, text) {
        return this.page.getByLabel(label, { exact: true }).and(this.page.locator('input, textarea')).fill(text);
    }

    row(text) {
        return this.page.locator('tbody tr', { hasText: text });
    }

    /* The value beside a label. */
    figure(label, within = this.page) {
        return within.locator(`dt:text-is("${label}") + dd`).first();
    }

    /* Waits for a toast with the text, and forgets all toasts so far. */
    async isTold(text) {
        await this.page.waitForFunction((wanted) => window.toasts.splice(0).some((toast) => toast.includes(wanted)), text);
    }

    /* Confirms the dialog that asks `question`, and waits for the report of the result. */
    async confirm(question, button, result) {
        await this.sees(question, this.dialog);
        await this.press(button, this.dialog);
        await this.dialog.waitFor({ state: 'detached' });
        await this.isTold(result);
        await this.loaded();
    }
}
