// A value that is read only at the start: its review, and the guard that waits for a restart.
import {
  ADMIN,
  choose,
  createProject,
  expectFitsDarkPhone,
  group,
  list,
  reviewItems,
  rollout,
  stages,
  test,
} from './kit/rollouts';
import { button, confirm, expect, expectAccessible, expectAnnounced, field, link, openAs } from './kit/test';

test('a change waits for a restart, is found everywhere, and is watched once a process starts', async ({
  page,
  demo,
  instances,
}) => {
  const { root, config, editor, items } = await createProject(demo, 'restarted');
  const dialog = page.getByRole('dialog');
  const heading = rollout(page).getByRole('heading', { level: 2 });
  const waiting = page.getByRole('region', { name: 'Waiting for a restart' }).getByRole('listitem');
  const report = (more: object = {}) => {
    for (const id of ['web-1', 'web-2']) instances.extras.set(id, { at_start: ['limits'], ...more });
  };
  const min_plan = { stages: [{ percent: 5, bake_seconds: 600 }, { bake_seconds: 600 }], guard_seconds: 300 };
  await demo.api('PUT', `${root}/environments/prod/policy`, { approvals: 0, automatic: true, min_plan });
  report();
  await instances.start(demo, root, 2);

  await openAs(page, demo, ADMIN, editor);
  await reviewItems(page, 20);
  await expect(dialog).toContainText('The instances read limits in prod only at their start.');
  await expect(dialog).toContainText('It skips the bakes, because only a restart tests the change.');
  await expect(dialog).not.toContainText('It should take');
  // A report of the new revision without this would say that the process has started with the change.
  report({ needs_restart: ['limits'] });
  await expectAnnounced(
    page,
    'The rollout of #1 has started. It skips the bakes, because only a restart tests the change.',
    () => confirm(page, 'Save to prod', 'Larger groups'),
  );

  await expect(heading).toHaveText('Applied, and waiting for a restart');
  await expect(stages(page)).toHaveText([/Passed.*no bake/, /Passed.*no bake/, /Guard Waits for a restart/]);
  await expect(group(page, 'web in prod')).toContainText('2 on the earlier config');
  const awaited = group(page, 'Awaited restarts');
  const { guard } = await demo.api('GET', `${root}/changes/1`);
  await expect(awaited.locator('time')).toHaveAttribute('datetime', guard.ends_at);
  await expectFitsDarkPhone(page);

  await link(awaited, 'web').click();
  await expect(waiting).toHaveText([/#1 Larger groups.*waits for web in prod until/]);
  await expect(page.getByRole('row', { name: /^web-1/ })).toContainText(
    'Needs a restart for limits, which tests request #1',
  );
  await expectFitsDarkPhone(page);

  await page.goto(`${demo.url}/ui/`);
  await button(page, 'Show the changes that wait for a restart').click();
  await expect(waiting.filter({ hasText: 'restarted' })).toHaveText([/#1 Larger groups/]);
  await expectAccessible(page);

  // The policy demands a stage that the plan of this request lacks.
  const plan = encodeURIComponent(JSON.stringify({ stages: [{ bake_seconds: 600 }], guard_seconds: 300 }));
  await demo.api('PUT', `${config}?overwrite=true&propose=true&plan=${plan}`, { content: { items: 30 } });
  await page.goto(`${demo.url}/ui${root}/changes/2`);
  await expect(stages(page).filter({ hasText: 'added by Guardian' })).toHaveText([/5%.*no bake/]);
  await demo.api('POST', `${root}/changes/2/withdraw`);

  await page.goto(`${demo.url}/ui${root}/changes`);
  await field(page, 'State').selectOption('Waiting for a restart');
  await expect(list(page, 'Change requests').getByRole('listitem')).toHaveText([
    /Applied, waits for a restart.*web in prod/,
  ]);
  await link(page, 'Larger groups').click();

  // An undo is the guard's own, which asks only for a reason.
  await button(page, 'Undo').click();
  await expect(dialog).toContainText('to the earlier documents at once');
  await button(dialog, 'Cancel').click();

  instances.extras.set('web-1', { at_start: ['limits'], boot_id: 'second' });
  await expect(heading).toHaveText('Applied, and under guard');
  await choose(page, 'Undo', 'Too large');
  await expect(heading).toHaveText('Undone after the last stage');
  expect(await items()).toBe(10);
});
