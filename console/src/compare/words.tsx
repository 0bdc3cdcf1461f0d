// Flags and segments on the page Compare and in the conflicts of a promotion, as sentences.
import { useQuery } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { readLayer, useSource } from '../config/source';
import { statementsOf } from '../flags/statements';
import { compact, stepsOf, textAt } from '../json/text';
import { InWords } from '../review/InWords';
import { meaningOf } from '../review/meaning';
import { isBuiltIn, isFlag } from '../schemas/builtIn';
import { Diff, visible } from '../ui/Diff';

/** The pointers at which flags and segments differ. Only such configs are worth reading. */
const TELLING = /^\/(state|variants|defaultVariant|targeting|users|condition)(\/|$)/;
const TELLING_LINE = /^[-+] {2}"(variants|users|condition)":/m;

interface DifferenceProps extends Record<'project' | 'from' | 'to', string> {
  item: Schemas['ConfigDifference'];
}

/** The list has no documents. Until they are read, or if they cannot be, the differences are shown as JSON. */
export function Difference({ project, from, to, item: { key, patch, text } }: DifferenceProps): ReactElement {
  const placeIn = (environment: string): ConfigPlace => ({ project, environment, key });
  const meaning = useQuery({
    queryKey: [request('get', CONFIG, { path: placeIn(to) }).url, 'compared', from, text],
    queryFn: async () => {
      const [target, source] = await Promise.all([readLayer(placeIn(to)), readLayer(placeIn(from))]);
      return (isBuiltIn((source ?? target)?.meta.schema) && meaningOf(target?.text, source?.text)) || null;
    },
    enabled: patch.some(({ path }) => TELLING.test(path)) || TELLING_LINE.test(text),
  });
  return (
    <InWords meaning={meaning.data ?? undefined} labels={{ removed: to, added: from, changed: from }}>
      <Diff text={text} isSplit />
    </InWords>
  );
}

interface SideProps {
  place: ConfigPlace;
  pointer: string;
  /** The value as JSON. */
  children: ReactNode;
}

function SideInWords({ place, pointer, children }: SideProps): ReactNode {
  // A conflict leaves out a long value, which most rules are.
  const { effective } = useSource(place).data ?? {};
  if (!effective || !isBuiltIn(effective.meta.schema) || effective.meta.secrets?.length) return children;
  const [field] = stepsOf(pointer);
  const part = field ? `{"${field}":${textAt(effective.text, [field]) ?? 'null'}}` : effective.text;
  const statements = statementsOf(isFlag(effective.meta.schema) ? 'flag' : 'segment', compact(part));
  return (
    <>
      {statements.map(({ text }, at) => (
        <span key={at} className="sentence">
          {visible(text)}{' '}
        </span>
      ))}
      {statements.some(({ isHandWritten }) => isHandWritten) && children}
    </>
  );
}

/** What one environment has at the place of a conflict. */
export function ConflictSide(props: SideProps): ReactNode {
  return ['', '/targeting', '/condition'].includes(props.pointer) ? <SideInWords {...props} /> : props.children;
}
