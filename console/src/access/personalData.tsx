// The dialogs that export and erase what is stored about a user.
import { request, withQuery, type ApiRequest, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Checkbox } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { saveFile } from '../ui/download';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

export const PERSONAL_DATA = '/users/{user}/personal-data';

/** Saves one file with all pages of the audit. */
async function download(call: ApiRequest<Schemas['PersonalData']>): Promise<void> {
  const read = async (page_token: string): Promise<Schemas['PersonalData']> =>
    (await send(withQuery(call, { page_size: 1000, page_token }))).body;
  const { next_page_token, ...data } = await read('');
  let token = next_page_token;
  while (token) {
    const page = await read(token);
    data.audit.push(...page.audit);
    token = page.next_page_token;
  }
  saveFile(new Blob([JSON.stringify(data, null, 2)], { type: 'application/json' }), `user-${data.user.id}.json`);
}

export function askToExport({ email }: Schemas['User'], call: ApiRequest<Schemas['PersonalData']>): void {
  ask({
    title: `Export the data of ${email}`,
    submit: 'Export',
    done: 'The data is exported.',
    content: (
      <p>
        One JSON file has the account with its roles, sessions, API keys and audit records, but no credential. The audit
        records the export.
      </p>
    ),
    action: () => download(call),
  });
}

export function askToErase({ id, email }: Schemas['User']): void {
  ask({
    title: `Erase ${email}?`,
    submit: 'Erase',
    tone: 'danger',
    content: (
      <>
        <Notice tone="warn">This cannot be undone.</Notice>
        <p>
          The account is deactivated, and loses its name, its addresses and its roles. Its id stays in the history and
          the audit. Text that the user typed, earlier backups, and audit records from before format version 4 stay as
          they are.
        </p>
        <p>
          Offboard the user first. Erasing leaves their webhooks and the API keys that they rotated. Revoking their keys
          also cuts off the instances that their join tokens enrolled.
        </p>
        <Checkbox name="revoke" label="Also revoke the API keys that the user made" />
        <Checkbox required label="Erase this user for good" />
      </>
    ),
    action: async ({ text }) => {
      const query = { revoke_api_keys: text('revoke') !== '' };
      const keys = (await send(request('delete', PERSONAL_DATA, { path: { user: id }, query }))).body.api_keys;
      const valid = keys ? keys.active.length + keys.more : 0;
      tell(
        'The user is erased',
        <>
          <p>This revoked {counted(keys?.revoked ?? 0, 'API key')}.</p>
          {valid > 0 && <Notice tone="warn">Still valid: {counted(valid, 'API key')} that the user made.</Notice>}
        </>,
      );
    },
  });
}
