// What the console does by default: it protects production, and refuses a hazard until the user decides.
import { ADMIN, createProject, expectFitsDarkPhone } from './kit/rollouts';
import { accepted, button, confirm, expect, field, link, openAs, test } from './kit/test';

const REFUSED = 'The server refuses this change.';

test('a new production environment refuses a password, which is then sealed', async ({ page, demo }) => {
  const dialog = page.getByRole('dialog');
  const root = '/projects/passwords';
  const config = `${root}/environments/prod/configs/db`;
  await demo.api('POST', '/projects', { name: 'passwords' });
  await openAs(page, demo, ADMIN, `${root}/settings`);
  for (const [name, isProtected] of Object.entries({ prod: true, live: false })) {
    await button(page, 'New environment').click();
    await field(dialog, 'Name').fill(name);
    await expect(field(dialog, `Protect ${name}`)).toBeChecked();
    await field(dialog, `Protect ${name}`).setChecked(isProtected);
    await button(dialog, 'Review').click();
    await confirm(page, 'Create environment');
  }
  expect((await demo.api('GET', `${root}/policies`)).items).toMatchObject([{ environment: 'prod', by_name: true }]);

  await demo.api('PUT', `${config}?overwrite=true`, { content: { host: 'a', password: '' } });
  await page.goto(`${demo.url}/ui${root}/edit?env=prod&key=db`);
  await field(page, 'password').fill('hunter2-Xq7');
  await expect(page.getByRole('alert')).toContainText('Correct it, or decide in the review.');
  await button(page, 'Review').click();
  await expect(dialog.getByRole('alert')).toContainText(/prod is protected.*\/password/i);
  await expect(dialog).not.toContainText(/allow=|seal=/);
  await expect(button(dialog, 'Save to prod')).toHaveAccessibleDescription(REFUSED);
  await expectFitsDarkPhone(page);
  await dialog.getByRole('checkbox', { name: 'Store it as a secret' }).check();
  await accepted(page);
  await expect(dialog).not.toContainText('hunter2');
  await confirm(page, 'Save to prod', 'The first password');
  expect(await demo.api('GET', `${config}?reveal=true`)).toMatchObject({
    content: { host: 'a', password: 'hunter2-Xq7' },
    secrets: ['/password'],
  });

  await link(page, 'Policies').click();
  const row = page.getByRole('row', { name: /^prod/ });
  await expect(row).toContainText('by its name');
  await button(page, 'Protect prod').click();
  await confirm(page, 'Protect prod');
  await expect(row).not.toContainText('by its name');
});

test('a deletion that leaves only overrides is refused until it is allowed', async ({ page, demo }) => {
  const dialog = page.getByRole('dialog');
  const { root, config } = await createProject(demo, 'fragments');
  const heir = `${root}/environments/eu/configs/limits`;
  await demo.api('POST', `${root}/environments`, { name: 'eu', base: 'prod' });
  await demo.api('PUT', `${heir}?overwrite=true`, { mode: 'merge', content: { seconds: 5 } });
  await openAs(page, demo, ADMIN, `${root}/config?env=prod&key=limits`);
  await button(page, 'Delete').click();
  const box = field(dialog, 'Leave the overrides as they are');
  await box.check();
  await accepted(page);
  await box.uncheck();
  await expect(button(dialog, 'Delete')).toHaveAccessibleDescription(REFUSED);
  await box.check();
  await confirm(page, 'Delete', 'Only eu has limits');
  await expect(demo.api('GET', config)).rejects.toThrow('config_not_found');
  expect((await demo.api('GET', heir)).content).toEqual({ seconds: 5 });
});

test('a role keeps its limits, unless the form has shown them', async ({ page, demo }) => {
  const { root } = await createProject(demo, 'limited');
  const email = 'limited@example.com';
  const member = `${root}/members/${await demo.addUser(email)}`;
  const save = async () => {
    await button(page, 'Save the role').click();
    await expect(page.getByRole('dialog')).toBeHidden();
    return demo.api('GET', member);
  };
  await demo.api('PUT', member, { role: 'viewer', environments: ['default'] });
  await openAs(page, demo, ADMIN, `${root}/access`);
  await button(page, 'Give a role').click();
  await field(page, 'User or group').fill(email);
  await field(page, 'Role').selectOption('editor');
  expect(await save()).toMatchObject({ role: 'editor', environments: ['default'] });

  await button(page.getByRole('row').filter({ hasText: email }), /^Change/).click();
  await field(page, 'All environments').check();
  expect((await save()).environments).toBeFalsy();
});
