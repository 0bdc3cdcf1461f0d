// A form for the effective document, from its schema and its values. Each field replaces its range of the text.
import { useEffect, useRef, useState, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { initial } from '../json/initial';
import { overlay } from '../json/merge';
import { isSealed } from '../json/secret';
import type { Shape } from '../json/shape';
import { nearest, nodeAt, parse, pointerOf, textAt, textOf } from '../json/text';
import { Button } from '../ui/controls';
import { kindOf } from './entry';
import { enter, put, reset, unfinished, type Fields } from './fields';
import { isInArray, type FormState } from './form';
import { isAboutAlternatives, likelyReason, reasonsOf } from './reasons';
import { Children, ValueField } from './ValueField';

interface Props {
  fields: Fields;
  /** The own layer before the edit. */
  origin: string;
  /** The pointers of secrets, besides those that the schema marks. */
  secrets: string[];
  /** The pointers of the new secrets in which nothing is typed. */
  untyped: string[];
  /** The effective document on the server. */
  saved?: string;
  shape: Shape;
  violations: Schemas['Violation'][];
  /** The pointer of the field that gets the focus. */
  focus: string;
  onChange: (fields: Fields) => void;
  /** Makes a value secret. */
  onSeal: (pointer: string, fields: Fields) => void;
  onSubmit: () => void;
  /** Shows the document as text, for a paste that replaces it. */
  onText: (view: 'JSON' | 'YAML' | 'Text') => void;
}

const WELCOME = (
  <div className="welcome">
    <h2>Add the first field</h2>
    <p className="muted">
      A field is a name with a value that your application reads, such as <code>port</code> with <code>8080</code>. Type
      its name, press Enter, and type its value. For a password, choose the type Secret text.
    </p>
  </div>
);

function PasteOffer({ fields, onText }: Pick<Props, 'fields' | 'onText'>): ReactElement {
  return (
    <div className="row new-field">
      <span className="muted">Do you have a file already?</span>
      <span className="row">
        {(['JSON', 'YAML', 'Text'] as const).map((view) => (
          <Button key={view} refusal={unfinished(fields.entries)} onClick={() => onText(view)}>
            Paste {view === 'Text' ? 'text' : view}
          </Button>
        ))}
      </span>
    </div>
  );
}

export function DocumentForm(props: Props): ReactElement {
  const { fields, origin, secrets, untyped, saved = '', shape, violations, focus, onChange, onSeal, onSubmit } = props;
  const element = useRef<HTMLFormElement>(null);
  const { text, merged } = fields;
  const shown = merged ? overlay(merged.base, text) : text;
  const { tree } = parse(shown);
  const baseTree = merged && parse(merged.base ?? '').tree;
  const [added, setAdded] = useState<{ pointer: string }>();
  useEffect(() => {
    const all = element.current?.querySelectorAll<HTMLElement>('[data-pointer]') ?? [];
    const field = [...all].find(({ dataset }) => dataset.pointer === (added?.pointer ?? focus));
    const control = field?.querySelector<HTMLElement>(
      'input, select:not(.kind), textarea, .new-field button, :scope > .line .unset button',
    );
    control?.focus();
    if (control instanceof HTMLInputElement || (control instanceof HTMLTextAreaElement && control.rows === 1))
      control.select();
  }, [element, focus, added]);
  const form: FormState = {
    fields,
    text: shown,
    saved,
    layerTree: merged && parse(text).tree,
    errorsOf: ({ path, node, shape: own, isRequired }) => {
      if (untyped.includes(pointerOf(path))) return ['Type the secret. An empty one can be saved as JSON or YAML.'];
      const here = violations.filter(({ pointer }) => tree && nearest(tree, pointer) === node);
      if (here.length > 0) return reasonsOf(here, own, node?.children !== undefined);
      const isInRefused = violations.some(
        (one) => isAboutAlternatives(one) && pointerOf(path).startsWith(`${one.pointer}/`),
      );
      const reason = isInRefused && likelyReason(node && textOf(shown, node), own, isRequired);
      return reason ? [reason] : [];
    },
    isSecret: (path, own) => own.isSecret ?? secrets.includes(pointerOf(path)),
    allowsNull: (path) => !merged || isInArray(path) || nodeAt(baseTree, path)?.type === 'null',
    change: onChange,
    create: (before, path, own, kind) => {
      const value = initial(kindOf(own) || kind === 'auto' ? own : { ...own, type: kind }, !merged || isInArray(path));
      const isOpen = kind === 'auto' && value === '""' && !kindOf(own) && !form.isSecret(path, own);
      onChange(isOpen ? enter(before, path, { kind, typed: '' }) : put(before, path, value));
      setAdded({ pointer: pointerOf(path) });
    },
    clear: (path) => {
      onChange(put(fields, path, 'null'));
      setAdded({ pointer: pointerOf(path) });
    },
    seal: (before, path, value) => {
      onSeal(pointerOf(path), put(before, path, value, true));
      setAdded({ pointer: pointerOf(path) });
    },
    enterSecret: (path, entry) => {
      const own = textAt(origin, path);
      const sealed = [own, textAt(saved, path)].find(isSealed);
      if (entry.typed || !sealed) return onChange(enter(fields, path, entry, true));
      const kept = merged && !own ? reset(fields, path) : put(fields, path, sealed, true);
      onChange({ ...kept, entries: { ...kept.entries, [pointerOf(path)]: entry } });
    },
  };
  const root = { form, path: [], shape };
  // A document that is being typed as one value stays one field, even if that value is an object.
  const isObject = tree?.type === 'object' && !form.isSecret([], shape) && !fields.entries[''];
  const isEmpty = isObject && tree.children?.length === 0 && shape.properties.size === 0;
  return (
    <form
      ref={element}
      className="panel document-form"
      aria-label="Values"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit();
      }}
    >
      {isEmpty && WELCOME}
      {isObject ? <Children {...root} node={tree} /> : <ValueField {...root} node={tree} />}
      {isEmpty && <PasteOffer {...props} />}
      {/* Lets Enter start the review. */}
      <button hidden />
    </form>
  );
}
