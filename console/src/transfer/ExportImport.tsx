// Imports an export of Guardian: its dry run first, then the import or its proposal. It cannot use the usual review: an
// import takes no idempotency key, is not atomic, and its dry run has no differences.
import { useQuery } from '@tanstack/react-query';
import { useId, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useAction } from '../api/action';
import { allowing, causeOf, hazardOf, type Hazard } from '../api/hazard';
import { reload, useWriteRefusal } from '../api/queries';
import { request, withQuery, type ApiRequest, type Schemas } from '../api/request';
import { open } from '../api/session';
import { ApiError, read } from '../api/transport';
import { progressOf } from '../changes/progress';
import { IN_TURN, forSeconds } from '../review/choice';
import { AtStart } from '../review/AtStart';
import { dryRun, mustPropose, startsByItself, writesOnlyConfigs } from '../review/dryRun';
import { DurationField, TemporaryBox } from '../review/Duration';
import { Hazards } from '../review/Hazards';
import { removalWarnings } from '../review/removal';
import { Staging } from '../review/Staging';
import { Warnings } from '../review/Warnings';
import { Demands } from '../review/ways';
import { OrderNotice } from '../rollout/OrderNotice';
import { changeHref } from '../shell/links';
import { Button, Checkbox, Field, Select } from '../ui/controls';
import { announce } from '../ui/dialogs';
import { counted, sentence } from '../ui/format';
import { Section } from '../ui/layout';
import { Failure, Failures, Loading, Notice, Violations } from '../ui/states';
import { Counts, ExportChanges } from './ExportChanges';
import type { ExportFile } from './files/read';

/** The server ends an import after nine minutes. */
const IMPORT_MS_MAX = 10 * 60_000;
const OVERTAKEN = new Error('The project has changed meanwhile, so nothing was imported. Check the changes again.');
const NEWLY_WARNED = new Error('The server has a new warning, so nothing was imported. Read it above the changes.');
const MODES: [string, string][] = [
  ['merge', 'Add and replace'],
  ['create', 'Only add: refuse what differs'],
  ['replace', 'Add, replace, and delete what the file lacks'],
];

interface Props {
  project: string;
  name: string;
  file: ExportFile;
  onClose: () => void;
}

/** Whether `Hazards` shows all of a refusal. It has the cause of only one line. */
const isOnlyHazard = (error: Error): boolean =>
  error instanceof ApiError && !!hazardOf(error) && (error.problem?.body.refused?.length ?? 0) <= 1;

function Refusal({ error, retry }: { error: Error; retry?: () => unknown }): ReactElement {
  const { refused = [], total = 0 } = (error instanceof ApiError && error.problem?.body) || {};
  if (refused.length === 0) return <Failure error={error} retry={retry} />;
  return (
    <>
      <Failure error={error} />
      <ul className="failures" aria-label="Refused lines">
        {refused.map(({ line, detail, errors, failures }, at) => (
          <li key={at}>
            <strong>{line > 0 ? `Line ${line}` : 'At the end'}:</strong>{' '}
            {sentence(causeOf(detail).replace('does not meet the precondition', 'exists in another version'))}
            {errors && <Violations errors={errors} />}
            {failures && <Failures failures={failures} />}
          </li>
        ))}
        {(total ?? 0) > refused.length && <li>And {counted((total ?? 0) - refused.length, 'more line')}.</li>}
      </ul>
    </>
  );
}

function Secrets({ project, file }: Pick<Props, 'project' | 'file'>): ReactElement | null {
  const secret = [...file.configs.values()].filter(({ secrets }) => secrets.length > 0);
  if (secret.length === 0) return null;
  const isEncrypted = secret.some(({ line }) => line.includes('"guardian:secret:v1:'));
  return (
    <Notice tone={isEncrypted && file.header.project === project ? undefined : 'warn'}>
      The file has secrets in {counted(secret.length, 'config')}.{' '}
      {isEncrypted
        ? `They replace the stored ones. They are encrypted, and valid only in the project where they were made: to move them, export them in plaintext.`
        : 'They are in plaintext. They replace the stored ones, and are secret again after the import.'}
    </Notice>
  );
}

export function ExportImport({ project, name, file, onClose }: Props): ReactElement {
  const [, navigate] = useLocation();
  const [mode, setMode] = useState('merge');
  const [changesBases, setChangesBases] = useState(false);
  const [message, setMessage] = useState(`Import ${name}`);
  const [typed, setTyped] = useState('');
  const { project: origin, environment, revision } = file.header;
  const id = useId();
  const [duration, setDuration] = useState<string>();
  const [allowed, setAllowed] = useState<Hazard[]>([]);
  const denial = useWriteRefusal(project, environment);
  const query = { mode, bases: changesBases ? 'change' : undefined, ...allowing(allowed) };
  const headers = { 'Content-Type': 'application/x-ndjson' };
  const call: ApiRequest = {
    ...request('post', '/projects/{project}/import', { path: { project }, query, headers }),
    body: file.text,
  };
  const dryRunQuery = useQuery({
    queryKey: ['dry run', id, query],
    queryFn: () => dryRun(call),
    enabled: !denial,
    staleTime: Infinity,
    gcTime: 0,
  });
  const verdict = dryRunQuery.error ? undefined : dryRunQuery.data;
  const report = verdict?.result as Schemas['ImportReport'] | undefined;
  const effects = verdict?.result.effects ?? [];
  const deletes = !!report && [report.environments, report.schemas, report.configs].some(({ deleted }) => deleted > 0);
  const isGated = !!verdict && mustPropose(verdict);
  const isAutomatic = !!verdict && startsByItself(verdict);
  const mayBeTemporary = writesOnlyConfigs({ effects });
  const for_seconds = mayBeTemporary ? forSeconds(duration) : undefined;
  const importing = useAction({
    mutationFn: async (propose: boolean) => {
      // An import has no precondition, and the page may have been open for long.
      const fresh = await dryRun(call);
      if (JSON.stringify(fresh.result.effects) !== JSON.stringify(effects)) throw OVERTAKEN;
      if (removalWarnings(fresh.result, removalWarnings(verdict?.result ?? {})).length > 0) throw NEWLY_WARNED;
      const exact = withQuery(call, { message: message.trim(), for_seconds, ...(propose ? { propose } : IN_TURN) });
      const { status, body } = await read<Schemas['ChangeRequest']>(
        await open(exact, AbortSignal.timeout(IMPORT_MS_MAX)),
      );
      if (status !== 202) return { text: `${name} is imported.` };
      return { proposed: body, text: progressOf(body, verdict?.result.impact) };
    },
    onSuccess: ({ proposed, text }) => {
      announce(text);
      onClose();
      if (proposed) navigate(changeHref(project, proposed.id));
    },
    // The dry run then shows what is left to do.
    onError: () => void dryRunQuery.refetch(),
    onSettled: () => void reload(),
    gcTime: 0,
  });
  const obstacle = dryRunQuery.error
    ? 'The server refuses this file.'
    : !verdict || dryRunQuery.isFetching
      ? 'The server is checking the file.'
      : effects.length === 0
        ? 'There is nothing to change.'
        : for_seconds === 0
          ? 'Give a duration such as 30m, 1h or 2d.'
          : deletes && typed.trim() !== project && `Type ${project} to confirm the deletions.`;
  return (
    <Section
      title={name}
      summary={`An export of ${environment ? `the environment ${environment} of ` : ''}the project ${origin}${revision ? ` at revision ${revision}` : ''}. It goes into ${environment ? `the environment ${environment}` : 'the environments with the same names'} in ${project}.`}
      actions={<Button onClick={onClose}>Remove the file</Button>}
    >
      <div className="filters">
        <Select label="What to do" value={mode} options={MODES} onChange={(event) => setMode(event.target.value)} />
        <Checkbox
          label="Give environments the bases that the file has"
          checked={changesBases}
          onChange={(event) => setChangesBases(event.target.checked)}
        />
      </div>
      <Secrets project={project} file={file} />
      <Hazards
        error={dryRunQuery.error}
        allowed={allowed}
        isLocked={importing.isPending}
        onChange={(next) => {
          importing.reset();
          setAllowed(next);
        }}
      />
      {denial ? (
        <Notice>{denial}</Notice>
      ) : dryRunQuery.error ? (
        !isOnlyHazard(dryRunQuery.error) && <Refusal error={dryRunQuery.error} retry={dryRunQuery.refetch} />
      ) : (
        !report && <Loading />
      )}
      {report && (
        <>
          <Warnings of={report.warning_details ? report : verdict?.result.impact} />
          <Notice>
            {effects.length === 0
              ? `Nothing would change: ${project} has all of this already.`
              : isGated
                ? 'This is what the import would do. It creates new environments and schemas at once, and the configs become a change request. It cannot change existing environments or schemas.'
                : 'This is what the import would do. It is made in steps: if one is refused, the earlier ones stay. Configs of environments with bases meet their schemas only then.'}
          </Notice>
          <Counts report={report} reached={verdict?.result.impact?.environments ?? []} />
          {effects.length > 0 && <ExportChanges project={project} effects={effects} file={file} />}
        </>
      )}
      {verdict && <Demands verdict={verdict} bypass={{ waive: [] }} />}
      {isAutomatic && <Staging impact={verdict.result.impact} />}
      <AtStart readers={verdict?.result.impact?.readers} />
      <OrderNotice impact={verdict?.result.impact} />
      {importing.error && !(hazardOf(importing.error) && hazardOf(dryRunQuery.error)) && (
        <>
          <Refusal error={importing.error} />
          {![OVERTAKEN, NEWLY_WARNED].includes(importing.error) && (
            <Notice tone="warn">
              {importing.variables && !(importing.error instanceof ApiError && importing.error.problem?.body.report)
                ? 'The proposal may have been made. Look at the change requests before you try again.'
                : 'A part of the file may have been imported. Importing it again changes only the rest.'}
            </Notice>
          )}
        </>
      )}
      {mayBeTemporary && <TemporaryBox value={duration} onChange={setDuration} />}
      {for_seconds !== undefined && <DurationField value={duration} onChange={setDuration} />}
      <footer className="row import-actions">
        {deletes && (
          <Field
            label={`Type ${project} to confirm the deletions`}
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
          />
        )}
        <Field label="Message" maxLength={1000} value={message} onChange={(event) => setMessage(event.target.value)} />
        <Button
          tone={deletes ? 'danger' : 'primary'}
          refusal={denial ?? obstacle}
          aria-busy={importing.isPending}
          onClick={() => importing.mutate(isGated && !isAutomatic)}
        >
          {isGated && !isAutomatic ? 'Propose' : 'Import'}
        </Button>
      </footer>
    </Section>
  );
}
