// A change alters only its own values, in its turn: approvals, schedules, the queue, conflicts and temporary changes.
import type { Page } from '@playwright/test';
import type { Cluster } from './kit/cluster';
import { ADMIN, choose, expectFitsDarkPhone } from './kit/rollouts';
import { accepted, button, confirm, expect, expectAnnounced, field, link, openAs, test } from './kit/test';

/** An automatic policy whose rollouts last until they are advanced, although nobody reads their keys. */
const MANUAL_STAGE = {
  approvals: 0,
  automatic: true,
  min_plan: { stages: [{ percent: 5, bake_seconds: 0, manual: true }], untested: 'allow' },
};

/** A project with the config `db` in `prod`. */
async function createProject(demo: Cluster, name: string, policy?: object) {
  const root = `/projects/${name}`;
  const config = `${root}/environments/prod/configs/db`;
  await demo.api('POST', '/projects', { name });
  await demo.api('POST', `${root}/environments`, { name: 'prod', unprotected: true });
  await demo.api('PUT', `${config}?overwrite=true`, { content: { timeout: 3000, pool: 10 } });
  if (policy) await demo.api('PUT', `${root}/environments/prod/policy`, policy);
  const open = (page: Page, path: string) => page.goto(`${demo.url}/ui${root}${path}`);
  const edit = async (page: Page, value: string, text: string) => {
    await open(page, '/edit?env=prod&key=db');
    await field(page, value).fill(text);
    await button(page, /^Review/).click();
    await accepted(page);
  };
  const addEditor = async (email: string) => {
    const { id } = await demo.api('POST', '/users', { email, name: 'Eve', password: demo.dev.admin.password });
    await demo.api('PUT', `${root}/members/${id}`, { role: 'editor' });
  };
  return { root, config, open, edit, addEditor, content: async () => (await demo.api('GET', config)).content };
}

test('approved edits of one config both stay, and the author learns of the others', async ({
  page,
  otherPage: admin,
  demo,
}) => {
  const { root, open, edit, addEditor, content } = await createProject(demo, 'approved', { approvals: 1 });
  await addEditor('eve@approved.example');
  await openAs(page, demo, 'eve@approved.example', root);
  await openAs(admin, demo, ADMIN, root);
  for (const [value, text] of [
    ['pool', '99'],
    ['timeout', '5000'],
    ['pool', '20'],
    ['timeout', '1'],
  ] as const) {
    await edit(page, value, text);
    await field(page, 'Apply when approved').check();
    await confirm(page, 'Propose', `Set ${value} to ${text}`);
    await expect(page.getByText('This request starts by itself once it is approved.')).toBeVisible();
  }
  await link(page, 'Edit').click();
  await field(page, 'timeout').fill('2');
  await button(page, /^Review/).click();
  await expect(field(page, 'Apply when approved')).toBeChecked();
  await confirm(page, 'Propose');

  // No request waits for an earlier one that lacks its approval.
  await open(admin, '/changes/2');
  await button(admin, 'Approve').click();
  await expect.poll(content).toEqual({ timeout: 5000, pool: 10 });
  await open(admin, '/changes/1');
  await choose(admin, 'Reject', 'Too many');
  await open(admin, '/changes/3');
  await button(admin, 'Approve').click();
  await expect.poll(content).toEqual({ timeout: 5000, pool: 20 });

  const overtaken = 'Change request 2 by Eve has changed /timeout of db in prod meanwhile.';
  await expect(page.getByRole('status').filter({ hasText: 'This request is stale' })).toContainText(overtaken);
  await expect(link(page, 'See what changed')).toHaveAttribute('href', /changes\/2$/);
  for (const path of ['/inbox', '/']) {
    await page.goto(`${demo.url}/ui${path}`);
    const stopped = page.getByRole('region', { name: 'Your stopped requests' }).getByRole('listitem');
    await expect(stopped).toHaveCount(2);
    await expect(stopped.filter({ hasText: 'Stale' })).toContainText(overtaken);
    await expect(stopped.filter({ hasText: 'Rejected' })).toContainText('Too many');
  }

  await open(admin, '/audit?action=config.*');
  await expect(admin.getByRole('row', { name: /request #3 with 1 approval/ })).toContainText('eve@approved.example');
});

test('scheduled edits keep each other’s values, and a past time is refused', async ({ page, demo }) => {
  const { root, config, edit } = await createProject(demo, 'scheduled');
  const day = (offset: number) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 16);
  await openAs(page, demo, ADMIN, root);
  for (const [value, text, offset] of [
    ['timeout', '5000', 2],
    ['pool', '20', 3],
  ] as const) {
    await edit(page, value, text);
    await field(page, 'At a later time').check();
    await field(page, 'Message').fill('Later');
    await field(page, 'Not before').fill(day(-1));
    await button(page, 'Schedule').click();
    await expect(field(page, 'Not before').and(page.locator(':invalid'))).toBeFocused();
    await field(page, 'Not before').fill(day(offset));
    await confirm(page, 'Schedule');
  }
  const { content } = await demo.api('GET', `${config}?scheduled_at=${day(5)}:00Z`);
  expect(content).toEqual({ timeout: 5000, pool: 20 });

  // The server gives a replacement the time of its request, so the review offers no other way.
  await link(page, 'Edit').click();
  await field(page, 'pool').fill('30');
  await button(page, /^Review/).click();
  await accepted(page);
  await expect(field(page, 'At a later time')).toBeChecked();
  await expect(field(page, 'As a change request')).toBeHidden();
});

test('a change waits in the queue behind a rollout, and keeps the values of both', async ({ page, demo }) => {
  const { root, open, edit, content } = await createProject(demo, 'queued', MANUAL_STAGE);
  const advance = async (id: number) => {
    await open(page, `/changes/${id}`);
    await expect(button(page, 'Advance')).toBeEnabled();
    await choose(page, 'Advance');
  };
  await openAs(page, demo, ADMIN, root);
  await edit(page, 'timeout', '5000');
  const writes: string[] = [];
  page.on('request', (one) => one.method() !== 'GET' && !one.url().includes('dry_run') && writes.push(one.method()));
  await confirm(page, 'Save to prod', 'Slow disks');
  expect(writes).toEqual(['PUT']);

  await edit(page, 'pool', '20');
  await expect(page.getByRole('dialog')).toContainText('It comes after #1 Slow disks');
  await expectAnnounced(page, '#2 is queued behind #1, and starts by itself.', () =>
    confirm(page, 'Save to prod', 'More'),
  );
  await expect(page.getByText('This request is queued behind request #1, and starts by itself')).toBeVisible();
  await advance(1);
  await advance(2);
  await expect.poll(content).toEqual({ timeout: 5000, pool: 20 });
});

test('an overtaken request of the queue becomes a draft with only its own values', async ({ page, demo }) => {
  const { root, config, edit } = await createProject(demo, 'overtaken', MANUAL_STAGE);
  await openAs(page, demo, ADMIN, root);
  for (const [value, text] of [
    ['timeout', '1'],
    ['pool', '30'],
  ] as const) {
    await edit(page, value, text);
    await confirm(page, 'Save to prod', 'Try');
  }
  await demo.api('PUT', `${config}?overwrite=true&emergency=Down`, { content: { timeout: 9000, pool: 10 } });
  await expect(page.getByRole('status').filter({ hasText: 'This request is stale' })).toContainText('in an emergency');
  await link(page, 'Edit').click();
  await button(page, 'Merge into my draft').click();
  await expect(field(page, 'pool')).toHaveValue('30');
  await expect(field(page, 'timeout')).toHaveValue('9000');
});

test('a temporary value is marked, and ends early or by itself', async ({ page, demo }) => {
  const { root, open, edit, content } = await createProject(demo, 'temporary');
  await openAs(page, demo, ADMIN, root);
  await edit(page, 'timeout', '9000');
  await field(page, 'Temporary').check();
  await expectFitsDarkPhone(page);
  await expectAnnounced(page, 'db is saved in prod. The change ends in 1h.', () =>
    confirm(page, 'Save to prod', 'Debug'),
  );
  await expect(page.getByRole('row', { name: /Temporary until/ })).toHaveText([/timeout/]);
  await edit(page, 'pool', '20');
  await confirm(page, 'Save to prod', 'More');

  await open(page, '');
  await link(page, /^db in prod: .*until/).click();
  await choose(page, 'End now');
  await expect(page.getByText('Temporary until')).toHaveCount(0);
  expect(await content()).toEqual({ timeout: 3000, pool: 20 });

  await edit(page, 'pool', '50');
  await field(page, 'Temporary').check();
  await field(page, 'Duration').fill('2s');
  await field(page, 'As a change request').check();
  await confirm(page, 'Propose', 'Peak');
  await expect(page.getByText('For 2s once it is applied')).toBeVisible();
  await choose(page, 'Apply');
  await expect(page.getByText('Applied', { exact: true })).toBeVisible();
  await expect.poll(content).toEqual({ timeout: 3000, pool: 20 });
});

test('a draft outlives the deletion of its config, with all values and the schema', async ({ page, demo }) => {
  const { root, config } = await createProject(demo, 'deleted');
  await demo.api('POST', `${root}/schemas`, { name: 'db', schema: { type: 'object' } });
  await demo.api('PUT', `${config}?overwrite=true`, { content: { timeout: 3000, pool: 10 }, schema: { name: 'db' } });
  await openAs(page, demo, ADMIN, `${root}/edit?env=prod&key=db`);
  await field(page, 'pool').fill('20');
  await expect(page.getByText('The server accepts this draft')).toBeVisible();
  const operations = [{ op: 'delete', environment: 'prod', key: 'db', expected_version: 2 }];
  await demo.api('POST', `${root}/transactions`, { operations, message: 'Unused' });
  const merge = page.getByRole('region', { name: 'Merge' });
  await expect(merge).toContainText('deleted this config while you were editing: Unused');
  await expect(merge).toContainText('Version 3 of db in prod');
  await button(merge, 'Keep my draft as a new config').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save to prod', 'Still needed');
  expect(await demo.api('GET', config)).toMatchObject({ content: { timeout: 3000, pool: 20 }, schema: { name: 'db' } });
});
