// The jobs that users come for. Each starts at the matrix, and states the clicks that it takes.
import {
  accepted,
  button,
  confirm,
  expect,
  expectAccessible,
  field,
  link,
  openAs,
  replaceText,
  test,
  type,
} from './kit/test';

test('find a key by a value in it', { tag: ['@main', '@firefox'] }, async ({ page, demo, clicks }) => {
  await openAs(page, demo, 'dara');
  await page.keyboard.press('Control+k');
  await expect(page.getByRole('combobox', { name: 'Search keys, values and pages' })).toBeFocused();
  await page.keyboard.type('orders-primary');
  await page.keyboard.press('Enter');

  await expect(page.getByRole('heading', { name: 'orders.database' })).toBeVisible();
  await expect(page).toHaveURL(/env=prod/);
  await expect(page.locator('tr.marked')).toContainText('orders-primary.prod.internal');
  expect(await clicks()).toBe(0);
});

test(
  'change one value from the matrix, with a review',
  { tag: ['@main', '@firefox'] },
  async ({ page, demo, clicks }) => {
    await openAs(page, demo, 'ben');
    await link(page, /^cart.service in prod: inherited/).click();
    await link(page, '500').click();
    await expect(field(page, 'timeout_ms')).toBeFocused();
    await page.keyboard.type('750');
    await button(page, 'Review').click();

    const dialog = page.getByRole('dialog');
    await expect(dialog.locator('.removed')).toHaveText(/"timeout_ms": 500/);
    await expect(dialog.locator('.added')).toHaveText(/"timeout_ms": 750/);
    await expect(dialog.getByRole('group', { name: 'Environments reached' })).toHaveText(/It reaches\s*prod$/);
    await expectAccessible(page);
    await confirm(page, 'Save to prod', 'Carts grow before the holidays');

    await expect(page.getByRole('row', { name: /timeout_ms/ })).toContainText('Carts grow before the holidays');
    expect((await demo.get('prod/cart.service', '?layer=own')).content).toEqual({ timeout_ms: 750 });
    expect(await clicks()).toBe(4);
  },
);

test('see a bad value refused at its field', { tag: '@main' }, async ({ page, demo, clicks }) => {
  await openAs(page, demo, 'ben');
  await link(page, /^catalog.service in prod/).click();
  await link(page, '6').click();
  await expect(field(page, 'replicas')).toBeFocused();
  await page.keyboard.type('600');

  await expect(field(page, 'replicas')).toHaveAttribute('aria-invalid', 'true');
  await expect(field(page, 'replicas')).toHaveAccessibleDescription(/maximum of 50/);
  await expect(field(page, 'timeout_ms')).toHaveAttribute('aria-invalid', 'false');
  expect(await clicks()).toBe(2);

  await expect(button(page, 'Review')).toHaveAccessibleDescription('Correct what the schema refuses first.');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('dialog')).toBeHidden();
  expect((await demo.get('prod/catalog.service')).content.replicas).toBe(6);
});

test('resolve a concurrent edit', { tag: '@firefox' }, async ({ page, otherPage, demo, clicks }) => {
  await openAs(page, demo, 'ben');
  await link(page, /^identity.service in base/).click();
  await link(page, '800').click();
  await type(field(page, 'timeout_ms'), '900');
  await button(page, 'Review').click();
  await accepted(page);

  await openAs(otherPage, demo, 'chen', '/projects/shop/edit?env=base&key=identity.service');
  await field(otherPage, 'timeout_ms').fill('1000');
  await field(otherPage, 'replicas').fill('3');
  await button(otherPage, 'Review').click();
  await confirm(otherPage, 'Save to base', 'Slow directory');

  // The server refuses the save with 412, and the draft stays.
  await confirm(page, 'Save to base', 'Slow sign-ins');
  const merge = page.getByRole('region', { name: 'Merge' });
  await expect(merge).toContainText('Chen changed this config while you were editing: Slow directory');
  await expect(field(page, 'timeout_ms')).toHaveValue('900');
  expect((await demo.get('base/identity.service')).content.timeout_ms).toBe(1000);
  await expectAccessible(page);

  await merge.getByLabel('Keep mine: 900').click();
  await button(merge, 'Merge into my draft').click();
  await button(page, 'Review').click();
  await confirm(page, 'Save to base', 'Slow sign-ins');
  expect((await demo.get('base/identity.service')).content).toMatchObject({ replicas: 3, timeout_ms: 900 });
  expect(await clicks()).toBe(8);
});

test('find who set a value, and why', async ({ page, demo, clicks }) => {
  await openAs(page, demo, 'dara');
  await link(page, /^checkout.service in prod/).click();

  const row = (name: string) => page.getByRole('row', { name });
  await expect(row('/timeout_ms')).toContainText(/3500.*prod.*Card checks time out at peak hours.*Ben/);
  await expect(row('/replicas')).toContainText('Scale for production traffic');
  await expect(row('/log_level')).toContainText(/base.*Move checkout out of its deployment files/);
  expect(await clicks()).toBe(1);
});

test('undo a change that was made in a base', { tag: ['@main', '@firefox'] }, async ({ page, demo, clicks }) => {
  await openAs(page, demo, 'ben');
  await link(page, 'Activity').click();
  await button(page.getByRole('listitem').filter({ hasText: 'Fail faster when a carrier is down' }), 'Undo').click();

  const reached = page.getByRole('group', { name: 'Environments reached' }).locator('.badge');
  await expect(reached).toHaveText(['base', 'dev', 'prod', 'staging']);
  await confirm(page, 'Undo the change');
  await expect(page.getByRole('list', { name: 'Changes' }).getByRole('listitem').first()).toContainText(
    'Undo revision',
  );
  expect((await demo.get('prod/shipping.service')).content.timeout_ms).toBe(2500);
  expect(await clicks()).toBe(3);
});

test('promote three keys', { tag: ['@main', '@firefox'] }, async ({ page, demo, clicks }) => {
  const keys = ['checkout.flags', 'checkout.limits', 'recommendations.model'];
  await openAs(page, demo, 'ben');
  await link(page, 'Compare').click();
  for (const key of keys) await page.getByRole('checkbox', { name: key }).click();
  await expectAccessible(page);
  await button(page, 'Promote 3 keys to prod').click();
  await confirm(page, 'Promote', 'A week in staging without an error');

  await expect(page.getByRole('checkbox', { name: 'checkout.flags' })).toBeHidden();
  for (const key of keys)
    expect((await demo.get(`prod/${key}`)).content).toEqual((await demo.get(`staging/${key}`)).content);
  expect((await demo.get('prod/orders.database')).content.host).toBe('orders-primary.prod.internal');
  expect(await clicks()).toBe(6);
});

test('tighten a schema, and see what breaks', { tag: '@firefox' }, async ({ page, demo, clicks }) => {
  const { schema } = await demo.api('GET', '/projects/shop/schemas/service');
  schema.properties.replicas.maximum = 7;
  await openAs(page, demo, 'ana');
  await link(page, 'Schemas').click();
  await link(page, 'service').click();
  await link(page, 'New version').click();
  await replaceText(field(page, 'Schema'), JSON.stringify(schema, null, 2));
  await button(page, 'Review').click();

  await expect(page.getByRole('list', { name: 'Documents that break' })).toHaveText(
    /^\s*prod gateway.service\s*\/replicas .*7\s*$/,
  );
  await expect(button(page, 'Save the schema')).toBeDisabled();
  expect(await clicks()).toBe(5);
});

test('invite a viewer, who cannot edit and is told why', async ({ page, otherPage, demo, clicks }) => {
  await openAs(page, demo, 'ana');
  await link(page, 'Access').click();
  await button(page, 'Invite').click();
  await type(field(page, 'E-mail address'), 'vic@example.com');
  await expect(field(page, 'Role')).toHaveValue('viewer');
  await button(page, 'Create invitation').click();
  const invitation = await page.getByRole('group', { name: 'Invitation link' }).innerText();
  expect(await clicks()).toBe(3);

  await otherPage.goto(invitation);
  await expect(field(otherPage, 'Your name')).toBeVisible();
  await otherPage.reload();
  await field(otherPage, 'Your name').fill('Vic');
  await field(otherPage, 'New password').fill('seven quiet otters by the river');
  await expectAccessible(otherPage);
  await button(otherPage, 'Create my account').click();
  await link(otherPage, /Web shop/).click();
  await link(otherPage, /^checkout.service in prod/).click();
  await button(otherPage, 'Edit').hover();
  await expect(button(otherPage, 'Edit')).toBeDisabled();
  await expect(otherPage.getByRole('tooltip')).toHaveText(/You need the role editor/);
  await expect(link(otherPage, 'Cluster')).toBeDisabled();
});

test('create and rotate an API key', { tag: ['@main', '@firefox'] }, async ({ page, demo, clicks }) => {
  const statusWith = async (key: string) => {
    const url = `${demo.url}/api/v1/projects/shop/environments/prod/configs/cart.service`;
    return (await fetch(url, { headers: { Authorization: `Bearer ${key}` } })).status;
  };
  const takeSecret = async () => {
    const secret = await page.getByRole('group', { name: 'Secret' }).innerText();
    await button(page, 'Done').click();
    await button(page, 'Close without copying').click();
    return secret;
  };
  await openAs(page, demo, 'ana');
  await link(page, 'Access').click();
  await link(page, 'API keys').click();
  await button(page, 'New API key').click();
  await type(field(page, 'Name'), 'cart');
  await expectAccessible(page);
  await button(page, 'Create API key').click();
  const first = await takeSecret();
  expect(await statusWith(first)).toBe(200);
  expect(await clicks()).toBe(6);

  await button(page, 'Rotate cart').click();
  await field(page, 'The present secret stops working').selectOption('0');
  await button(page, 'Rotate').click();
  const second = await takeSecret();
  expect([await statusWith(first), await statusWith(second)]).toEqual([401, 200]);
  expect(await page.content()).not.toContain(second);
  expect(await clicks()).toBe(10);

  await button(page, 'Grant to cart').click();
  await page.getByRole('checkbox', { name: 'config:secret:read' }).check();
  await button(page, 'Add permissions').click();
  await expect(page.getByRole('row').filter({ hasText: 'cart' })).toContainText('config:secret:read');
});

test('watch the leader die, and another take over', async ({ own, page, clicks }) => {
  await own.start();
  await openAs(page, own, 'admin@localhost', '/projects/demo');
  await link(page, 'Cluster').click();
  const leaders = page.getByRole('row').filter({ has: page.getByText('leader', { exact: true }) });
  // A busy machine can cause an election at any time, so both sides are read anew.
  let first = own.served;
  const showsLeader = async () => {
    const leader = await own.leader();
    const rows = await leaders.allInnerTexts();
    first = leader ?? first;
    return leader !== undefined && rows.length === 1 && rows.join().includes(leader.name);
  };
  await expect.poll(showsLeader).toBe(true);
  expect(await clicks()).toBe(1);
  // An election since the start may have made the console's own node the leader.
  if (first === own.served)
    await page.goto(
      `${own.dev.nodes.find((node) => node !== first)?.url.replace('127.0.0.1', 'localhost')}/ui/cluster`,
    );

  process.kill(first.pid, 'SIGKILL');
  await expect(leaders).toContainText(
    new RegExp(own.dev.nodes.flatMap((node) => (node === first ? [] : node.name)).join('|')),
  );
  await expect(page.getByRole('row', { name: first.name }).first()).toContainText('unreachable');
  await expect(page.getByText(`No jobs are known of ${first.name}`)).toBeVisible();
  // Until the new leader takes the job over, each member shows it in standby.
  await expect(page.getByRole('row', { name: 'prune-history' })).toHaveText([/ok/]);
});
