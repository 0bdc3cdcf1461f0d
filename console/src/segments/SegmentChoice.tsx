// The segment of a condition, chosen from those of the flag's environment, and who is in it.
import { useMemo, type ReactElement } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace } from '../api/request';
import { useBoundConfigs } from '../flags/listing';
import { segmentInWords } from '../flags/words';
import { SEGMENT_SCHEMA } from '../schemas/builtIn';
import { segmentHref } from '../shell/links';
import { Select } from '../ui/controls';

interface Props {
  flag: ConfigPlace;
  name: string;
  onChange: (name: string) => void;
}

export function SegmentChoice({ flag: { project, environment }, name, onChange }: Props): ReactElement {
  const list = useBoundConfigs(SEGMENT_SCHEMA, { project, names: [environment], prefix: '', count: Infinity });
  const { keys = [], columns: [column] = [] } = list.data ?? {};
  const error = list.error ?? column?.error;
  const text = column?.configs.get(name)?.text;
  const words = useMemo(() => text && segmentInWords(text), [text]);
  return (
    <>
      <div className="operand">
        <Select
          label="Segment"
          options={name ? [...new Set([...keys, name])] : [['', 'Choose…'], ...keys]}
          aria-busy={list.isPending}
          value={name}
          onChange={(event) => onChange(event.target.value)}
        />
      </div>
      {error && <p className="refused whole">The segments could not be read: {error.message}</p>}
      {words && (
        <p className="muted whole flag-words">
          {words} <Link href={segmentHref({ project, environment, key: name })}>Open the segment</Link>
        </p>
      )}
      {column && !error && !words && (name || keys.length === 0) && (
        <p className="muted whole flag-words">
          {environment} has no segment {name} that you may read.{' '}
          <Link href={`/projects/${project}/segments`}>Create one on the page Segments</Link>. Your draft is kept.
        </p>
      )}
    </>
  );
}
