// Every way into the console, and out of it.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TOTP } from 'otpauth';
import { PROGRAM, ROOT } from './kit/cluster';
import {
  button,
  confirm,
  expect,
  expectAccessible,
  field,
  link,
  openAs,
  settled,
  signInWithPassword,
  test,
} from './kit/test';

test('the link of guardian dev signs in once, and is in no log', async ({ page, otherPage, own }) => {
  await own.start(['--nodes', '1']);
  expect(own.dev.console).toMatch(/^http:\/\/localhost:\d+\/ui\/#code=.{20}/);
  await expect.poll(() => own.output).toContain(own.dev.console);
  await page.goto(own.dev.console);
  await expect(link(page, 'Account of Administrator')).toBeVisible();
  expect(page.url()).not.toContain('#');
  // Safari refuses `Secure` cookies over plain HTTP, even on localhost.
  const kept = (await page.context().cookies()).filter(({ secure }) => !secure);
  expect(kept.map(({ httpOnly }) => httpOnly)).toEqual([true, true]);
  // An open console could send a request while the cookies are away.
  await page.goto('about:blank');
  await page.context().clearCookies();
  await page.context().addCookies(kept);
  await page.goto(`${own.url}/ui/`);
  await expect(link(page, 'Account of Administrator')).toBeVisible();

  await otherPage.goto(own.dev.console);
  await expect(otherPage.getByRole('alert')).toContainText('This link was used already');
  const log = () => readFileSync(join(own.folder, own.served.name, 'log.txt'), 'utf8');
  await expect.poll(log).toContain('/auth/codes/login');
  expect(log()).not.toContain(own.dev.console.split('#code=')[1]);
});

test('a password signs in all tabs, which share one refresh and one sign-out', async ({ page, context, demo }) => {
  const second = await context.newPage();
  await second.goto(`${demo.url}/ui/projects/shop/schemas`);
  await page.goto(`${demo.url}/`);
  await signInWithPassword(page, 'ben@example.com', 'not the password');
  await expect(page.getByRole('alert')).toContainText(/Request \S+/);
  await signInWithPassword(page, 'ben@example.com', demo.dev.admin.password);
  await expect(page.getByRole('heading', { name: 'Projects' })).toBeVisible();
  await expect(second.getByRole('heading', { name: 'Schemas' })).toBeVisible();

  // The access token expires. A second use of the refresh token would end the session.
  // The tabs are empty meanwhile, because a request of theirs would refresh the session too early.
  const tabs = [page, second].map((tab) => ({ tab, url: tab.url() }));
  await Promise.all(tabs.map(({ tab }) => tab.goto('about:blank')));
  await context.clearCookies({ name: /guardian_session/ });
  expect((await context.cookies()).filter(({ name }) => !name.includes('refresh'))).toEqual([]);
  await Promise.all(tabs.map(({ tab, url }) => tab.goto(url)));
  await expect(link(page, /Web shop/)).toBeVisible();
  await expect(link(second, 'database')).toBeVisible();

  await button(second, 'Sign out').click();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
});

test('an expired session keeps the draft', async ({ page, demo }) => {
  const id = await demo.addUser('expired@example.com');
  await openAs(page, demo, 'expired', '/projects/shop/edit?env=dev&key=orders.service');
  await field(page, 'replicas').fill('7');
  await expect(page.getByText('The server accepts this draft')).toBeVisible();
  await demo.api('DELETE', `/users/${id}/sessions`);
  await page.evaluate(() => window.dispatchEvent(new Event('visibilitychange')));

  await expect(page.getByText('Your session has ended')).toBeVisible();
  await signInWithPassword(page, 'expired@example.com', demo.dev.admin.password);
  await expect(field(page, 'replicas')).toHaveValue('7');
  await button(page, 'Review').click();
  await confirm(page, 'Save to dev', 'After a break');
});

test('an authenticator app and a recovery code are second factors', async ({ page, demo }) => {
  const { password } = demo.dev.admin;
  await demo.addUser('totp@example.com');
  await openAs(page, demo, 'totp', '/account');
  await button(page, 'Add an app').click();
  await field(page, 'Your password').fill(password);
  await button(page, 'Continue').click();
  const app = new TOTP({ secret: await page.getByRole('group', { name: 'Secret' }).innerText() });
  await expect(page.getByRole('img', { name: 'QR code with the secret' })).toBeVisible();
  await field(page, 'Code of the app').fill(app.generate());
  await button(page, 'Confirm').click();
  const [recovery = ''] = (await page.getByRole('group', { name: 'Recovery codes' }).innerText()).split('\n');
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();

  // Each code works once, so the app's next code is used.
  for (const code of [() => app.generate({ timestamp: Date.now() + 30_000 }), () => recovery]) {
    await button(page, 'Sign out').click();
    await signInWithPassword(page, 'totp@example.com', password);
    await field(page, 'Code of your app, or a recovery code').fill(code());
    await button(page, 'Confirm').click();
    await expect(page.getByRole('row', { name: /Authenticator app/ })).toBeVisible();
  }
});

test('a security key is a second factor, also for the command line', async ({ page, demo }) => {
  const { password } = demo.dev.admin;
  const browser = await page.context().newCDPSession(page);
  await browser.send('WebAuthn.enable');
  const { authenticatorId } = await browser.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'usb',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
  await demo.addUser('key@example.com');
  await openAs(page, demo, 'key', '/account');
  await button(page, 'Add a security key').click();
  await field(page, 'Name of the key').fill('<b>Blue</b> key');
  await field(page, 'Your password').fill(password);
  await button(page, 'Add the key').click();
  await expect(page.getByRole('group', { name: 'Recovery codes' })).toBeVisible();
  await button(page, 'Done').click();
  await button(page, 'Close without copying').click();
  await button(page, 'Sign out').click();

  await signInWithPassword(page, 'key@example.com', password);
  await browser.send('WebAuthn.setResponseOverrideBits', { authenticatorId, isBogusSignature: true });
  await button(page, 'Use a security key or passkey').click();
  await expect(page.getByRole('alert')).toContainText(/Request \S+/);
  await expectAccessible(page);
  await browser.send('WebAuthn.setResponseOverrideBits', { authenticatorId });
  await button(page, 'Use a security key or passkey').click();
  await expect(page.getByRole('row', { name: /<b>Blue<\/b> key/ })).toContainText('last used');

  await button(page, 'Sign in on the command line').click();
  const input = await page.getByRole('group', { name: 'Sign-in code' }).innerText();
  const [, ...words] = (await page.getByRole('group', { name: 'Command' }).innerText()).split(' ');
  execFileSync(PROGRAM, words, { env: demo.env, input });
  expect(execFileSync(PROGRAM, ['account', 'security-key', 'list'], { env: demo.env, encoding: 'utf8' })).toContain(
    'Blue',
  );
});

test('single sign-on returns to the page, below a path prefix', async ({ own, page }) => {
  const library = join(ROOT, 'target/oidc-provider');
  test.skip(!existsSync(library), 'scripts/setup --all installs the identity provider');
  const port = await own.port();
  const redirect = `http://localhost:${port}/guardian/api/v1/auth/providers/corp/callback`;
  const provider = spawn('node', [join(ROOT, 'tests/support/kit/src/provider.mjs'), library, redirect]);
  try {
    const issuer = String((await once(provider.stdout, 'data'))[0]).trim();
    await own.start(['--nodes', '1']);
    await own.api('POST', '/invitations', { email: 'ann@example.org', role: { role: 'viewer', project: 'demo' } });
    await own.stop();
    const folder = join(own.folder, own.served.name);
    writeFileSync(join(folder, 'corp.secret'), 'a client secret that is not short', { mode: 0o600 });
    const table = {
      name: 'corp',
      issuer,
      client_id: 'guardian',
      client_secret_file: 'corp.secret',
      redirect_uri: redirect,
    };
    const lines = Object.entries(table).map(([name, value]) => `${name} = "${value}"\n`);
    appendFileSync(join(folder, 'guardian.toml'), `\n[[identity.providers]]\n${lines.join('')}`);
    Object.assign(own.env, { GUARDIAN__HTTP__PUBLIC_URL: `http://localhost:${port}/guardian` });
    await own.start();

    const paths: string[] = [];
    page.on('request', (request) => request.url().includes(`:${port}/`) && paths.push(new URL(request.url()).pathname));
    await page.goto(`http://localhost:${port}/guardian/ui/projects/demo/activity?env=default`);
    await button(page, 'Continue with corp').click();
    await expect(link(page, 'Account of Ann Lee')).toBeVisible();
    await expect(page).toHaveURL(`http://localhost:${port}/guardian/ui/projects/demo/activity?env=default`);
    // An open console could send a request while the cookies change.
    const url = page.url();
    await page.goto('about:blank');
    await page.context().clearCookies({ name: /guardian_session/ });
    await page.goto(url);
    await expect(page.getByText('Nothing has changed here yet')).toBeVisible();
    expect(paths.filter((path) => !path.startsWith('/guardian/'))).toEqual([]);
  } finally {
    provider.kill();
  }
});

test('an API key works while the identity database is away', async ({ own, page }) => {
  await own.start(['--nodes', '1']);
  await own.stop();
  // This port of the cluster's own range is free, so every connection is refused.
  const port = Number(new URL(own.url).port) + 1;
  Object.assign(own.env, { GUARDIAN__IDENTITY__DATABASE: `postgres://guardian@127.0.0.1:${port}/guardian` });
  const node = spawn(
    PROGRAM,
    [
      'server',
      '--config',
      join(own.folder, own.served.name, 'guardian.toml'),
      '--die-with-parent',
      String(process.pid),
    ],
    { env: own.env, stdio: 'ignore' },
  );
  try {
    await expect.poll(() => own.text('GET', '/projects/demo').catch(String)).toContain('"name":"demo"');
    await page.goto(`${own.url}/ui/projects/demo/edit?env=default&key=switch`);
    await signInWithPassword(page, own.dev.admin.email, own.dev.admin.password);
    await expect(page.getByRole('alert')).toContainText(/identity database/i);
    await button(page, 'Use an API key instead').click();
    await field(page, 'API key').fill(own.dev.api_key);
    await button(page, 'Use the API key').click();
    await button(page, 'Review').click();
    await confirm(page, 'Save to default', 'During the outage');
    await expect(page.getByRole('table', { name: 'Values' })).toContainText('During the outage');
    expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie]))).not.toContain(
      own.dev.api_key,
    );
    // What is still loading now would never end.
    await settled(page);
    await page.route('**/api/**', () => undefined);
  } finally {
    node.kill('SIGKILL');
  }
});
