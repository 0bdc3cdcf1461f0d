// The environments and keys that a role or a credential is limited to. Environments are chosen from those that exist.
import { useState, type ReactElement } from 'react';
import { useEnvironmentList, useEnvironments } from '../api/queries';
import { Checkbox, Field } from '../ui/controls';
import type { FormValues } from '../ui/dialogs';
import { listed } from '../ui/format';
import { Loaded } from '../ui/states';
import type { Limits } from './fields';
import './access.css';

interface Props {
  project: string;
  /** What the fields show until the user changes them. */
  limits?: Limits;
  /** Whether the scope is that of a program, which reads a base only if it is named. */
  isCredential?: boolean;
}

export function ScopeFields({ project, limits = {}, isCredential }: Props): ReactElement {
  const list = useEnvironmentList(project);
  const existing = useEnvironments(project);
  const [picked, setPicked] = useState<string[] | 'all'>();
  const chosen = picked ?? limits.environments ?? 'all';
  const named = chosen === 'all' ? [] : chosen;
  const known = existing.map(({ name }) => name);
  const bases = existing.filter((one) => one.abstract).map(({ name }) => name);
  return (
    <>
      <fieldset className="scope">
        <legend>Environments</legend>
        <div className="row">
          <Checkbox
            label="All environments"
            name="everywhere"
            checked={chosen === 'all'}
            onChange={(event) => setPicked(event.target.checked ? 'all' : [])}
          />
          {[...new Set([...known, ...(limits.environments ?? [])])].map((name) => (
            <Checkbox
              key={name}
              label={list.data && !known.includes(name) ? `${name} (does not exist)` : name}
              name="environments"
              value={name}
              checked={named.includes(name)}
              onChange={(event) =>
                setPicked(event.target.checked ? [...named, name] : named.filter((one) => one !== name))
              }
            />
          ))}
        </div>
        <Loaded query={list}>
          {() =>
            chosen === 'all' && (
              <small>
                That includes later ones.
                {isCredential &&
                  bases.length > 0 &&
                  ` To read ${bases.join(', ')} itself, a key that may not write schemas needs environments by name.`}
              </small>
            )
          }
        </Loaded>
      </fieldset>
      <Field
        label="Only keys with these prefixes"
        name="prefixes"
        defaultValue={limits.key_prefixes?.join(', ')}
        hint="The start of a config's key, such as checkout. Separated by commas. Empty for all."
      />
    </>
  );
}

export function scopeOf({ text, all }: FormValues): { environments?: string[]; key_prefixes?: string[] } {
  const environments = text('everywhere') ? undefined : all('environments');
  const key_prefixes = listed(text('prefixes'));
  if (environments?.length === 0) throw new Error('Choose at least one environment, or all of them.');
  const odd = key_prefixes?.find((prefix) => /[^\w.:@+~/-]/.test(prefix));
  if (odd) throw new Error(`No key starts with "${odd}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);
  return { environments, key_prefixes };
}
