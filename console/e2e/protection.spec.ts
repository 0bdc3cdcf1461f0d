// Protected environments with two users: proposals, approvals, schedules, emergencies and webhooks.
// Each test has its own project, so that the demo stays unprotected.
import type { Locator, Page } from '@playwright/test';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Cluster } from './kit/cluster';
import {
  button,
  confirm,
  expect,
  expectAccessible,
  expectAnnounced,
  field,
  link,
  openAs,
  test as base,
} from './kit/test';

interface Receiver {
  /** Makes it refuse every further message. */
  refuse: () => void;
  url: string;
  messages: { headers: IncomingHttpHeaders; body: string }[];
}

const test = base.extend<{ receiver: Receiver }>({
  receiver: async ({}, use) => {
    const messages: Receiver['messages'] = [];
    let status = 204;
    const server = createServer(async (request, response) => {
      messages.push({ headers: request.headers, body: await text(request) });
      response.writeHead(status).end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    await use({
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`,
      messages,
      refuse: () => (status = 422),
    });
    server.close().closeAllConnections();
  },
});

const DAY_MS = 86_400_000;
const local = (ms: number) => new Date(ms).toLocaleString('sv').replace(' ', 'T').slice(0, 16);
const region = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true });
const head = (page: Page): Locator => page.locator('main > .page-head');

/** A project in which `prod` inherits the config `limits` from `default`. Ana is an admin, and Ben has `role`. */
async function createProject(demo: Cluster, name: string, role = 'editor') {
  const root = `/projects/${name}`;
  const config = (environment: string) => `${root}/environments/${environment}/configs/limits`;
  await demo.api('POST', '/projects', { name });
  await demo.api('POST', `${root}/environments`, { name: 'prod', base: 'default', unprotected: true });
  await demo.api('PUT', `${config('default')}?overwrite=true`, { content: { items: 10, seconds: 5 } });
  const users: { id: string; email: string }[] = (await demo.api('GET', '/users?page_size=1000')).items;
  const id = (user: string) => users.find(({ email }) => email === `${user}@example.com`)?.id;
  await demo.api('PUT', `${root}/members/${id('ana')}`, { role: 'admin' });
  await demo.api('PUT', `${root}/members/${id('ben')}`, { role });
  return {
    root,
    config,
    editor: (environment: string) => `${root}/edit?env=${environment}&key=limits`,
    content: async () => (await demo.api('GET', config('prod'))).content,
    protect: (more = {}) => demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 1, ...more }),
  };
}

async function reviewItems(page: Page, items: number): Promise<void> {
  await field(page, 'items').fill(String(items));
  await button(page, 'Review and propose').click();
}

test('two users protect production, propose, approve and schedule, and a webhook hears of it', async ({
  page: ana,
  otherPage: ben,
  demo,
  receiver,
}) => {
  const { root, editor, content } = await createProject(demo, 'tickets');
  await openAs(ana, demo, 'ana', `${root}/policies`);
  await button(ana, 'Write a policy for prod').click();
  await ana.getByRole('checkbox', { name: 'ana@example.com' }).check();
  await button(ana, 'Review').click();
  await button(ana, 'Back').click();
  await expect(ana.getByRole('checkbox', { name: 'ana@example.com' })).toBeChecked();
  await button(ana, 'Review').click();
  await expect(ana.getByRole('dialog')).toContainText('Only 1 user may approve here');
  await confirm(ana, 'Save the policy');
  await expect(ana.getByRole('row').filter({ has: ana.getByRole('img', { name: 'protected' }) })).toHaveText(
    /^prod1Ana/,
  );

  await link(ana, 'Webhooks').click();
  await button(ana, 'New webhook').click();
  await field(ana, 'URL').fill(receiver.url);
  await field(ana, 'And these single events').fill('change.apply');
  await button(ana, 'Create webhook').click();
  const secret = await ana.getByRole('group', { name: 'Secret' }).innerText();
  await button(ana, 'Done').click();
  await button(ana, 'Close without copying').click();

  // A change in the base reaches production, so it is proposed too.
  await openAs(ben, demo, 'ben', editor('default'));
  await reviewItems(ben, 20);
  await expect(ben.getByRole('dialog')).toContainText('prod is protected: a change needs 1 approval.');
  await expect(ben.getByRole('radio')).toHaveCount(2);
  await confirm(ben, 'Propose', 'Larger groups');
  await expect(button(ben, 'Approve')).toHaveAccessibleDescription('Another user has to approve your request.');
  await expect(button(ben, 'Apply')).toBeDisabled();

  await link(ana, /^Inbox\s*1$/).click();
  await link(ana, 'Larger groups').click();
  await expect(region(ana, 'Differences').locator('summary .environment')).toHaveText(['default', 'prod']);
  await expect(region(ana, 'Differences').locator('.added')).toHaveText(/"items": 20/);
  await expect(region(ana, 'Approvals')).toContainText('0 of 1');
  await field(ana, 'Comment').fill('Checked with the box office');
  await button(ana, 'Add comment').click();
  await button(ana, 'Approve').click();
  await expect(link(ana, 'Inbox')).toBeVisible();

  await expect(region(ben, 'Discussion')).toContainText('Checked with the box office');
  await expect(region(ben, 'Approvals')).toContainText('1 of 1');
  await expect.poll(content).toEqual({ items: 10, seconds: 5 });
  await link(ben, /^Inbox\s*1$/).click();
  await link(region(ben, 'Ready for you to apply'), 'Larger groups').click();
  await button(ben, 'Apply').click();
  await button(ben.getByRole('dialog'), 'Apply').click();
  await expect(head(ana)).toContainText('Applied');
  await expect.poll(content).toEqual({ items: 20, seconds: 5 });

  await ben.goto(`${demo.url}/ui${editor('prod')}`);
  await reviewItems(ben, 30);
  await field(ben, 'Apply when approved').check();
  await confirm(ben, 'Propose', 'For the festival');
  await expect(ben.getByText('This request starts by itself once it is approved.')).toBeVisible();
  await link(ana, 'Change requests').click();
  await link(ana, 'For the festival').click();
  await button(ana, 'Approve').click();
  await expect(region(ana, 'Discussion')).toContainText('Guardian applied the request');
  await expect.poll(content).toEqual({ items: 30, seconds: 5 });
  await link(ana, 'Activity').click();
  await expect(ana.getByRole('listitem').filter({ hasText: 'For the festival' })).toContainText(
    /ben@example.com.*request #2 with 1 approval/,
  );

  const signed = () =>
    receiver.messages.filter(({ headers, body }) => {
      const mac = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'));
      const signature = mac.update(`${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`).digest('base64');
      return headers['webhook-signature'] === `v1,${signature}`;
    });
  await expect
    .poll(() => [...new Set(signed().map(({ body }) => JSON.parse(body).data.change_request))])
    .toEqual([1, 2]);
});

test('a webhook is tested, redelivers, and is changed, paused, rotated and deleted', async ({
  page,
  demo,
  receiver,
}) => {
  const { root, config } = await createProject(demo, 'hooks');
  const { id, secret } = await demo.api('POST', `${root}/webhooks`, { url: receiver.url, events: ['config.*'] });
  await demo.api('PUT', `${config('default')}?overwrite=true`, { content: {} });
  await openAs(page, demo, 'ana', `${root}/webhooks`);
  await link(page, receiver.url).click();
  await button(page, /^Redeliver /)
    .first()
    .click();
  await expect(page.getByText('config.put was delivered: status 204.')).toBeVisible();
  await button(page, 'Send a test').click();
  await expect(page.getByRole('row', { name: 'webhook.test' })).toContainText('delivered status 204');
  await expect
    .poll(() => receiver.messages.map(({ body }) => JSON.parse(body).type))
    .toEqual(expect.arrayContaining(['config.put', 'webhook.test']));
  await expectAccessible(page);

  receiver.refuse();
  await demo.api('PUT', `${config('default')}?overwrite=true`, { content: 1 });
  await button(page, /^Skip msg_/)
    .first()
    .click();
  await expectAnnounced(page, 'The event is skipped.', () => button(page, 'Skip the event').click());

  await button(page, 'Change').click();
  await field(page, 'alert.*').check();
  await button(page, 'Save the webhook').click();
  await button(page, 'Disable').click();
  await expect(head(page).locator('.badge')).toHaveText('disabled');
  await expect
    .poll(async () => (await demo.api('GET', `${root}/webhooks/${id}`)).events.sort())
    .toEqual(['alert.*', 'config.*']);
  await button(page, 'Enable').click();
  await expect(head(page).locator('.badge')).toHaveText('enabled');
  await button(page, 'Change').click();
  for (const family of ['alert.*', 'config.*']) await field(page, family).uncheck();
  await button(page, 'Save the webhook').click();
  await expect.poll(async () => (await demo.api('GET', `${root}/webhooks/${id}`)).events).toEqual([]);
  await button(page, 'Rotate secret').click();
  await button(page, 'Rotate').click();
  await expect(page.getByRole('group', { name: 'Secret' })).toHaveText(/^whsec_/);
  await expect(page.getByRole('group', { name: 'Secret' })).not.toHaveText(secret);
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();
  await button(page, 'Delete').click();
  await button(page.getByRole('dialog'), 'Delete').click();
  await expect(page.getByText('This project has no webhooks yet')).toBeVisible();
});

const markup = (name: string) => `<img id=x src=x onerror=alert(1)>${name}`;

test('an emergency change passes a freeze, and another user acknowledges its alert', async ({
  page: ana,
  otherPage: ben,
  demo,
}) => {
  const { root, editor, content, protect } = await createProject(demo, 'outage', 'admin');
  const [from, until] = [-DAY_MS, DAY_MS].map((ms) => new Date(Date.now() + ms).toISOString());
  await protect({ freezes: [{ from, until, reason: markup('sale') }] });
  await openAs(ben, demo, 'ben', editor('prod'));
  await reviewItems(ben, 1);
  await expect(ben.getByRole('dialog')).toContainText(markup('sale'));
  await field(ben, 'As an emergency change').check();
  await field(ben, 'Reason for the emergency').fill(markup('overload'));
  await expectAccessible(ben);
  await confirm(ben, 'Make emergency change', 'Shed load');
  await expect(ben.getByRole('row', { name: '/items' })).toContainText(`emergency ${markup('overload')}`);
  await expect.poll(content).toEqual({ items: 1, seconds: 5 });
  await link(ben, /^Alerts\s*1$/).click();
  await expect(button(ben, 'Acknowledge alert 1')).toHaveAccessibleDescription(/^Another user/);

  await openAs(ana, demo, 'ana', `${root}/alerts`);
  await button(ana, 'Acknowledge alert 1').click();
  await expect(ana.getByRole('row', { name: markup('overload') })).toContainText('by Ana');

  // A stricter policy is saved at once, even in its freeze. A looser one is proposed.
  await link(ana, 'Policies').click();
  await expect(ana.getByRole('row', { name: 'protected' })).toContainText(`in force ${markup('sale')}`);
  await button(ana, 'Change the policy of prod').click();
  await field(ana, 'Approvals').fill('2');
  await expectAccessible(ana);
  await button(ana, 'Review').click();
  await expect(ana.locator('.diff :is(.removed, .added)')).toHaveText(['- approvals: 1', '+ approvals: 2']);
  await confirm(ana, 'Save the policy', 'Two pairs of eyes');
  await expect(ana.getByRole('row', { name: 'protected' })).toHaveText(/^prod2/);
  await button(ana, 'Remove the policy of prod').click();
  await confirm(ana, 'Propose', 'The sale is over');
  await expect(region(ana, 'Checks')).toContainText('Frozen');
  await expect(region(ana, 'Differences').locator('.removed').filter({ hasText: '"approvals": 2' })).toBeVisible();
  await button(ana, 'Withdraw').click();
  await button(ana.getByRole('dialog'), 'Withdraw').click();
  await expect(head(ana)).toContainText('Withdrawn');
});

test('a user who may only propose replaces a stale request, which is rejected on a phone', async ({
  page: ana,
  otherPage: ben,
  demo,
}) => {
  const reading = ['config:document:read', 'config:schema:read', 'project:environment:read', 'project:project:read'];
  await demo.api('PUT', '/roles/proposer', { permissions: [...reading, 'change:request:propose'] });
  const { root, config, editor } = await createProject(demo, 'ideas', 'proposer');
  await openAs(ben, demo, 'ben', editor('prod'));
  await reviewItems(ben, 20);
  await expect(ben.getByRole('dialog')).toContainText('You may only propose this change.');
  await confirm(ben, 'Propose', 'First try');
  await field(ben, 'Comment').fill(markup('comment'));
  await button(ben, 'Add comment').click();
  await expect(field(ben, 'Comment')).toHaveValue('');

  await demo.api('PUT', `${config('default')}?overwrite=true`, { content: { items: 11, seconds: 9 } });
  await expect(ben.getByText('This request is stale, and can never be applied')).toBeVisible();
  await expect(button(ben, 'Apply')).toHaveAccessibleDescription('The request is stale.');
  await link(ben, 'Edit').click();
  await expect(ben.getByText('This edit replaces')).toBeVisible();
  await ben.reload();
  await expect(field(ben, 'seconds')).toHaveValue('9');
  await reviewItems(ben, 25);
  await field(ben, 'At a later time').check();
  await field(ben, 'Not before').fill(local(Date.now() + DAY_MS));
  await confirm(ben, 'Schedule', markup('title'));
  await expect(link(ben, '#1')).toBeVisible();

  await ana.emulateMedia({ colorScheme: 'dark' });
  await ana.setViewportSize({ width: 390, height: 844 });
  await openAs(ana, demo, 'ana', `${root}/changes`);
  await expect(ana.getByRole('list', { name: 'Change requests' }).getByRole('link')).toHaveText([markup('title')]);
  await link(ana, markup('title')).click();
  await button(ana, 'Approve').click();
  await expect(head(ana).locator('.badge')).toHaveText('Scheduled');
  await expect(button(ana, 'Apply')).toBeDisabled();
  await expectAccessible(ana);
  await expect.poll(() => ana.getByRole('main').evaluate((main) => main.scrollWidth - main.clientWidth)).toBe(0);
  await button(ana, 'Reject').click();
  await field(ana, 'Reason').fill(markup('reason'));
  await button(ana.getByRole('dialog'), 'Reject').click();
  await expect(region(ben, 'Discussion').locator('.said')).toHaveText([markup('comment'), markup('reason')]);
  await expect(ben.getByRole('heading', { level: 1 })).toHaveText(markup('title'));
  await expect(ben.locator('#x')).toHaveCount(0);
});
