// The suspension of a project: the notice above its pages, and the button that begins and ends it.
import type { ReactNode } from 'react';
import { POLL_MS, useProjects, useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Button, Field, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Notice } from '../ui/states';

const SUSPENSION = '/projects/{project}/suspension';

/** Reads only a project that the caller may read, because each refusal is a record in the audit. */
function useProject(project: string, pollMs?: number): Schemas['Project'] | undefined {
  const listed = useProjects().data?.find(({ name }) => name === project);
  return useRead(listed && request('get', '/projects/{project}', { path: { project } }), pollMs).data?.body ?? listed;
}

function suspend(project: string): void {
  ask({
    title: `Suspend ${project}?`,
    submit: 'Suspend',
    tone: 'danger',
    done: `${project} is suspended.`,
    content: (
      <>
        <p>
          It then takes no changes and no new credentials. Reads go on, and a rollout can still abort. Its admins can
          still revoke access, and disable or rotate webhooks. Administrators of the platform can also rotate API keys
          and make emergency changes.
        </p>
        <Field
          label="Reason"
          name="reason"
          required
          maxLength={1000}
          hint="Everyone who may read the project sees it."
        />
      </>
    ),
    action: ({ text }) => send(request('put', SUSPENSION, { path: { project }, body: { reason: text('reason') } })),
  });
}

function resume(project: string): void {
  ask({
    title: `Resume ${project}?`,
    submit: 'Resume',
    done: `${project} takes changes again.`,
    content: <p>Waiting rollouts go on, and scheduled changes that are due are applied at once.</p>,
    action: () => send(request('delete', SUSPENSION, { path: { project } })),
  });
}

export function SuspensionButton({ project }: { project: string }): ReactNode {
  const found = useProject(project);
  const refusal = useRefusals()('platform:quota:write');
  if (!found) return null;
  return (
    <Button refusal={refusal} onClick={() => (found.suspension ? resume : suspend)(project)}>
      {found.suspension ? 'Resume the project' : 'Suspend the project'}
    </Button>
  );
}

export function SuspensionNotice({ project }: { project: string }): ReactNode {
  const suspension = useProject(project, POLL_MS)?.suspension;
  if (!suspension) return null;
  return (
    <Notice tone="warn">
      <strong>
        This project was suspended <When at={suspension.created_at} />:
      </strong>{' '}
      {suspension.reason}
      <p>It takes no changes and no new credentials until an administrator of the platform resumes it.</p>
    </Notice>
  );
}
