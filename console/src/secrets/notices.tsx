// What a review says about secrets: values that become secret, and secrets that do not get where one may expect them.
import { useMemo, type ReactElement, type ReactNode } from 'react';
import { useEnvironments } from '../api/queries';
import type { Schemas } from '../api/request';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import { newlySealed, sealedAfter } from './secrecy';

export function WithheldReason({ name, base }: Schemas['Environment']): ReactElement {
  return (
    <p>
      <strong>
        {name} does not get the secrets of {base}.
      </strong>{' '}
      Its base was set without the right to read secrets (<code>config:secret:read</code>), or with an older release.
      Its applications cannot read a config that inherits one, until a user with that permission sets the base again.
    </p>
  );
}

function NotInherited({ project, effects }: { project: string; effects: Schemas['Effect'][] }): ReactNode {
  const sealedIn = (environment?: string | null): string[] =>
    effects
      .filter(({ name }) => name.split('/')[1] === environment)
      .flatMap((effect) => [...sealedAfter(effect).values()]);
  const inherits = ({ name, base }: Schemas['Environment']): boolean => {
    const below = new Set(sealedIn(base));
    return sealedIn(name).some((ciphertext) => below.has(ciphertext));
  };
  return useEnvironments(project)
    .filter((environment) => environment.secrets_withheld && inherits(environment))
    .map((environment) => (
      <Notice key={environment.name} tone="warn">
        <WithheldReason {...environment} />
      </Notice>
    ));
}

export function SecretWarnings({ effects: all }: { effects: Schemas['Effect'][] }): ReactNode {
  const effects = useMemo(() => all.filter((effect) => sealedAfter(effect).size > 0), [all]);
  const project = effects[0]?.name.split('/')[0];
  if (!project) return null;
  const sealed = [
    ...new Set(
      effects.flatMap((effect) =>
        newlySealed(effect)
          .filter(({ old }) => old !== 'null')
          .map(({ pointer }) => pointer),
      ),
    ),
  ];
  return (
    <>
      {sealed.length > 0 && (
        <Notice tone="warn">
          <p>
            The old plaintext of <code>{sealed.map(valueName).join(', ')}</code> stays in backups, and in the history
            for those who may read secrets. <strong>Revoke the old value.</strong> Unless this change also replaces it,
            store a new one first. The differences hide both values, and look the same either way.
          </p>
          <p>
            To read this config, applications then need the right to read secrets (<code>config:secret:read</code>).
          </p>
        </Notice>
      )}
      <NotInherited project={project} effects={effects} />
    </>
  );
}

export function LeftOut({ secrets = [] }: { secrets?: Schemas['SecretPlace'][] }): ReactNode {
  if (secrets.length === 0) return null;
  return (
    <Notice tone="warn">
      A promotion leaves secrets out. Set them in the target, if it needs them:
      <ul className="violations" aria-label="Secrets left out">
        {secrets.map(({ key, pointer }) => (
          <li key={`${key} ${pointer}`}>
            <code>{key}</code> <code>{pointer}</code>
          </li>
        ))}
      </ul>
    </Notice>
  );
}
