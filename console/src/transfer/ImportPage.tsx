// Files into a project, and a project into a file.
import { useMutation } from '@tanstack/react-query';
import { useEffect, useRef, useState, type ReactElement } from 'react';
import { useEnvironmentList, useEnvironments } from '../api/queries';
import { useQueryString } from '../shell/links';
import { Button, Select } from '../ui/controls';
import { PageHead, Tabs } from '../ui/layout';
import { Failure } from '../ui/states';
import { ConfigFiles } from './ConfigFiles';
import { Export } from './Export';
import { ExportImport } from './ExportImport';
import type { ChosenFile } from './FileCard';
import { EMPTY } from './files/fault';
import { readFile } from './files/read';
import { keyOf } from './keys';
import { inspect } from './suspects';
import './transfer.css';

let lastId = 0;

async function choose(file: File): Promise<ChosenFile> {
  const reading = await readFile(file);
  const key = keyOf(file.name);
  const sealed = inspect(key, reading.json ?? '').suspects;
  return { id: (lastId += 1), file, reading, key, merges: false, keepsSecrets: true, sealed };
}

/** Takes files that are dropped anywhere on the page: the browser would otherwise leave it, and show the file. */
function DropZone({ isBusy, onFiles }: { isBusy: boolean; onFiles: (files: File[]) => void }): ReactElement {
  const input = useRef<HTMLInputElement>(null);
  const [isOver, setOver] = useState(false);
  useEffect(() => {
    const listener = (event: DragEvent): void => {
      if (!event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      setOver(event.type === 'dragover');
      if (event.type === 'drop' && !document.querySelector('dialog')) onFiles([...event.dataTransfer.files]);
    };
    const names = ['dragover', 'dragleave', 'drop'] as const;
    for (const name of names) window.addEventListener(name, listener);
    return () => names.forEach((name) => window.removeEventListener(name, listener));
  }, [onFiles]);
  return (
    <div className={isOver ? 'empty drop-zone over' : 'empty drop-zone'}>
      <strong>Drop files here</strong>
      <div>
        Each JSON, YAML, .env or .properties file becomes one config. An export of Guardian brings all that it has.
      </div>
      <Button icon="upload" aria-busy={isBusy} onClick={() => input.current?.click()}>
        Choose files
      </Button>
      <input
        ref={input}
        type="file"
        multiple
        hidden
        onChange={({ target }) => {
          onFiles([...(target.files ?? [])]);
          // The same file can then be chosen again, after a correction.
          target.value = '';
        }}
      />
    </div>
  );
}

function Import({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const list = useEnvironmentList(project);
  const environments = useEnvironments(project);
  const [files, setFiles] = useState<ChosenFile[]>([]);
  const adding = useMutation({
    mutationFn: async (added: File[]) => {
      const chosen = await Promise.all(added.map(choose));
      // A placeholder among other files does not stop them.
      const skipped = chosen.filter(({ reading }) => chosen.length > 1 && reading.fault === EMPTY);
      setFiles((all) => [...all, ...chosen.filter((one) => !skipped.includes(one))]);
      return skipped.map(({ file }) => file.name).join(', ');
    },
  });
  const names = environments.map(({ name }) => name);
  const environment = names.find((name) => name === get('env') || (names.length === 1 && !get('env'))) ?? '';
  const [only] = files.length === 1 ? files : [];
  const exported = only?.reading.exported;
  if (only && exported)
    return <ExportImport project={project} name={only.file.name} file={exported} onClose={() => setFiles([])} />;
  return (
    <>
      {list.error && <Failure error={list.error} retry={list.refetch} />}
      <div className="filters">
        <Select
          label="Into the environment"
          value={environment}
          options={environment ? names : [['', 'Choose one'], ...names]}
          onChange={(event) => set({ env: event.target.value })}
        />
      </div>
      <DropZone isBusy={adding.isPending} onFiles={adding.mutate} />
      {adding.data && <p className="muted">Skipped, because they are empty or have only comments: {adding.data}</p>}
      {files.length > 0 && (
        <ConfigFiles project={project} environment={environment} files={files} setFiles={setFiles} />
      )}
    </>
  );
}

export default function ImportPage({ project }: { project: string }): ReactElement {
  return (
    <>
      <PageHead title="Import and export" summary="You see what an import would change before anything is saved." />
      <Tabs tabs={{ Import: <Import project={project} />, Export: <Export project={project} /> }} />
    </>
  );
}
