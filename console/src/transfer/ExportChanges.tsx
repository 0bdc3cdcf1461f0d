// What the import of an export would change. Its dry run has no differences, so the page compares the documents itself.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement, type ReactNode } from 'react';
import { difference } from '../activity/difference';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { hasCode } from '../api/transport';
import { readLayer } from '../config/source';
import { concealed, isSealed, sealedValues } from '../json/secret';
import { stepsOf, textAt } from '../json/text';
import { Badge, EnvironmentBadge, EnvironmentBadges } from '../ui/controls';
import { Diff } from '../ui/Diff';
import { Facts } from '../ui/layout';
import { Loaded, Notice } from '../ui/states';
import type { ExportFile } from './files/read';

/** The server lists no more effects than this. */
const EFFECTS_MAX = 1000;
const ACTIONS: Record<string, string> = { create: 'new', update: 'replaces', delete: 'deletes' };

const contentOf = (line: string): string => textAt(line, ['config', 'content']) ?? 'null';
const withinProject = ({ name }: Schemas['Effect']): string => name.slice(name.indexOf('/') + 1);

async function compare(place: ConfigPlace, file: ExportFile): Promise<string> {
  const stored = await readLayer(place, { layer: 'own' }).catch((error: unknown) =>
    hasCode(error, 'environment_not_found') ? undefined : Promise.reject(error),
  );
  const config = file.configs.get(`${place.environment}/${place.key}`);
  if (!config) return difference(stored?.text, undefined);
  const content = contentOf(config.line);
  const plain = [...config.secrets, ...sealedValues(stored?.text ?? '').keys()].filter((pointer) => {
    const value = textAt(content, stepsOf(pointer));
    return value !== undefined && !isSealed(value);
  });
  return difference(stored?.text, concealed(content, plain, '"(secret from the file)"'));
}

function Comparison({ place, file }: { place: ConfigPlace; file: ExportFile }): ReactElement {
  const queryKey = [request('get', CONFIG, { path: place }).url, 'import'];
  return (
    <Loaded query={useQuery({ queryKey, queryFn: () => compare(place, file), gcTime: 0 })}>
      {(text) =>
        text ? <Diff text={text} /> : <p className="muted">The values stay. Its schema or its inheritance changes.</p>
      }
    </Loaded>
  );
}

function Item({
  project,
  effect,
  file,
}: {
  project: string;
  effect: Schemas['Effect'];
  file: ExportFile;
}): ReactElement {
  const [isOpen, setOpen] = useState(false);
  const [environment = '', ...key] = withinProject(effect).split('/');
  const isConfig = effect.kind === 'config';
  const head = (
    <>
      {isConfig ? <EnvironmentBadge name={environment} /> : effect.kind}{' '}
      <code>{isConfig ? key.join('/') : withinProject(effect)}</code>{' '}
      <Badge tone={effect.action === 'create' ? 'good' : effect.action === 'delete' ? 'bad' : 'warn'}>
        {ACTIONS[effect.action] ?? effect.action}
      </Badge>
    </>
  );
  return (
    <li>
      {isConfig ? (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{head}</summary>
          {isOpen && <Comparison place={{ project, environment, key: key.join('/') }} file={file} />}
        </details>
      ) : (
        head
      )}
    </li>
  );
}

export function Counts({ report, reached }: { report: Schemas['ImportReport']; reached: string[] }): ReactNode {
  const words = ({ created, updated, deleted, unchanged }: Schemas['ImportCounts']): string =>
    Object.entries({ new: created, replaced: updated, deleted, unchanged })
      .flatMap(([word, count]) => (count > 0 ? `${count.toLocaleString('en')} ${word}` : []))
      .join(', ') || 'None';
  const protections = Object.entries({ Contracts: report.contracts, Policies: report.policies }).flatMap(
    ([kind, counts]) => (counts && counts.created + counts.unchanged > 0 ? [[kind, words(counts)] as const] : []),
  );
  return (
    <Facts
      facts={{
        Configs: words(report.configs),
        Environments: words(report.environments),
        'Schema versions': words(report.schemas),
        ...Object.fromEntries(protections),
        ...(reached.length > 0 && { 'It reaches': <EnvironmentBadges names={reached} /> }),
      }}
    />
  );
}

export function ExportChanges({
  project,
  effects,
  file,
}: {
  project: string;
  effects: Schemas['Effect'][];
  file: ExportFile;
}): ReactElement {
  return (
    <>
      <ul className="panel imported" aria-label="Changes">
        {effects.map((effect, at) => (
          <Item key={`${at} ${effect.name}`} project={project} effect={effect} file={file} />
        ))}
      </ul>
      {effects.length >= EFFECTS_MAX && (
        <Notice tone="warn">Only the first 1,000 changes are listed. The counts have all.</Notice>
      )}
    </>
  );
}
