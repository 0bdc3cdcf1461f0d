// Imports files into an environment, one config each, as one transaction.
import { useQueries } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useAction } from '../api/action';
import { useWriteRefusal } from '../api/queries';
import { CONFIG, request, type ApiRequest } from '../api/request';
import { ApiError, Reply, hasCode } from '../api/transport';
import { readSource } from '../config/source';
import { shapeQuery } from '../editor/useShape';
import { ANY } from '../json/shape';
import { dryRun } from '../review/dryRun';
import { review } from '../review/Review';
import { Button } from '../ui/controls';
import { counted } from '../ui/format';
import { useDebounced } from '../ui/useDebounced';
import { FileCard, type ChosenFile, type FileState } from './FileCard';
import { typed } from './files/open';
import { readFile } from './files/read';
import { keyFault } from './keys';
import { plan } from './plan';
import { followSuspects, inspect } from './suspects';

interface Props {
  project: string;
  environment: string;
  files: ChosenFile[];
  setFiles: (change: (files: ChosenFile[]) => ChosenFile[]) => void;
}

/** The part of a refusal that concerns one operation, if any does. */
function refusalOf(error: unknown, operation: number): ApiError | undefined {
  // The review has ways past these.
  if (hasCode(error, 'contract_violated', 'rollout_in_progress', 'unsafe_change')) return undefined;
  if (!(error instanceof ApiError && error.problem)) return undefined;
  const { body, headers, status } = error.problem;
  const errors = body.errors?.filter((one) => (one.operation ?? body.operation) === operation);
  if (!errors?.length) return body.operation === operation ? error : undefined;
  return new ApiError(
    status,
    'Remove this file, correct it, and choose it again.',
    new Reply(JSON.stringify({ ...body, errors }), headers, status),
  );
}

const suspectsOf = ({ key, reading }: ChosenFile): string[] => inspect(key, reading.json ?? '').suspects;

function changed(before: ChosenFile, next: Partial<ChosenFile>): ChosenFile {
  const after = { ...before, ...next };
  if (after.key === before.key && after.reading === before.reading) return after;
  return { ...after, sealed: followSuspects(after.sealed, suspectsOf(before), suspectsOf(after)) };
}

function useFileStates({ project, environment, files }: Props): FileState[] {
  const documents = files.filter(({ reading }) => reading.json !== undefined);
  const valid = [...new Set(documents.map(({ key }) => key))].filter((key) => !keyFault(key));
  const keys = useDebounced(valid.join(' '), 250)
    .split(' ')
    .filter((key) => key && environment);
  const sources = useQueries({
    queries: keys.map((key) => {
      const path = { project, environment, key };
      return { queryKey: [request('get', CONFIG, { path }).url, 'source'], queryFn: () => readSource(path) };
    }),
  });
  const shapes = useQueries({
    queries: keys.map((key, at) => {
      const isNeeded = documents.some((file) => file.key === key && file.reading.open?.length);
      return shapeQuery(project, (isNeeded && sources[at]?.data?.effective?.meta.schema) || undefined);
    }),
  });
  return files.map((chosen) => {
    const { key, reading } = chosen;
    if (reading.json === undefined) return { chosen };
    const twin = documents.find((other) => other !== chosen && other.key === key);
    const fault = keyFault(key) ?? (twin && `${twin.file.name} has this key too. Change one of them.`);
    if (fault) return { chosen, keyFault: fault };
    const { data: source, error } = sources[keys.indexOf(key)] ?? {};
    const shape = shapes[keys.indexOf(key)];
    if (!source || shape?.isPending) return { chosen, error };
    const json = typed(reading.json, reading.open ?? [], shape?.data ?? ANY);
    if (typeof json !== 'string') return { chosen, error: json, source };
    return { chosen, error, source, plan: plan(environment, json, chosen, source) };
  });
}

export function ConfigFiles(props: Props): ReactElement {
  const { project, environment, files, setFiles } = props;
  const [, navigate] = useLocation();
  const states = useFileStates(props);
  const denial = useWriteRefusal(project, environment);
  const operations = states.flatMap((state) => state.plan?.operation ?? []);
  const transaction = (): ApiRequest =>
    request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } });
  const open = (call: ApiRequest): void =>
    review({
      title: `Import ${counted(files.length, 'file')} into ${environment}`,
      submit: `Import into ${environment}`,
      done: `Imported ${counted(files.length, 'file')} into ${environment}.`,
      message: `Import ${files.length > 3 ? counted(files.length, 'file') : files.map(({ file }) => file.name).join(', ')}`,
      call: () => call,
      commands: () => (
        <p className="muted">
          The request is not shown, because files may have secrets. <code>guardian import --from dir</code> imports a
          folder.
        </p>
      ),
      onDone: () => navigate(`/projects/${project}`),
    });
  // A refusal names an operation by its number, so this page shows it at the file. The review shows any other.
  const dryRunMutation = useAction({
    mutationFn: async ({ call }: { call: ApiRequest; files: ChosenFile[]; environment: string }) => {
      await dryRun(call).catch((error: unknown) => {
        if (files.some((_, at) => refusalOf(error, at))) throw error;
      });
      open(call);
    },
    gcTime: 0,
  });
  const refused =
    dryRunMutation.variables?.files === files && dryRunMutation.variables.environment === environment
      ? dryRunMutation.error
      : null;
  const faulty = states.find(({ chosen, keyFault, error }) => chosen.reading.json === undefined || keyFault || error);
  const obstacle = faulty
    ? `Correct or remove ${faulty.chosen.file.name} first.`
    : !environment
      ? 'Choose an environment first.'
      : operations.length < files.length && 'Checking the keys…';
  const change = (id: number, next: Partial<ChosenFile>): void =>
    setFiles((all) => all.map((one) => (one.id === id ? changed(one, next) : one)));
  const replacing = states.filter(({ source }) => source?.effective).length;
  return (
    <>
      <ul className="stack" aria-label="Files">
        {states.map(({ chosen, error, ...state }, at) => (
          <FileCard
            key={chosen.id}
            {...state}
            chosen={chosen}
            error={error ?? refusalOf(refused, at)}
            project={project}
            environment={environment}
            onChange={(next) => change(chosen.id, next)}
            onKeep={(next) => {
              const keeps = { ...chosen.keeps, ...next };
              void readFile(chosen.file, keeps).then((reading) => change(chosen.id, { reading, keeps }));
            }}
            onRemove={() => setFiles((all) => all.filter(({ id }) => id !== chosen.id))}
          />
        ))}
      </ul>
      <footer className="row">
        <span className="muted" role="status">
          {refused
            ? `The server refuses ${files
                .filter((_, at) => refusalOf(refused, at))
                .map(({ file }) => file.name)
                .join(', ')}. Nothing is imported.`
            : obstacle || `${files.length - replacing} new, ${replacing} replaced. All are imported together, or none.`}
        </span>
        <Button
          tone="primary"
          refusal={denial ?? obstacle}
          aria-busy={dryRunMutation.isPending}
          onClick={() => dryRunMutation.mutate({ call: transaction(), files, environment })}
        >
          Review
        </Button>
      </footer>
    </>
  );
}
