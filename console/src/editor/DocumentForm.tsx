// A form for the effective document, from its schema and its values. Each field replaces its range of the text.
import type { Node } from 'jsonc-parser';
import { useEffect, useId, useRef, useState, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { overlay } from '../json/merge';
import { isSealed } from '../json/secret';
import { initial, shapeAt, type Shape } from '../json/shape';
import { members, nearest, nodeAt, parse, pointerOf, setAt, textAt, textOf, type Path } from '../json/text';
import { SecretInput } from '../secrets/SecretInput';
import { Badge, Button } from '../ui/controls';
import { valueName } from '../ui/format';
import { Control } from './Control';
import { editMerged, inherit } from './layer';

interface Props {
  /** The own layer. */
  text: string;
  /** The own layer before the edit. */
  origin: string;
  /** The pointers of secrets, besides those that the schema marks. */
  secrets: string[];
  /** The effective document on the server, whose types the fields keep if the schema names none. */
  saved?: string;
  /** Set if the layer merges with a base. */
  merged?: { base?: string };
  shape: Shape;
  violations: Schemas['Violation'][];
  /** The pointer of the field that gets the focus. */
  focus: string;
  onChange: (text: string) => void;
  /** Makes a value secret. `text` is the own layer with it. */
  onSeal: (pointer: string, text: string) => void;
  onSubmit: () => void;
}

/** What all fields of one form share. */
interface FormState {
  text: string;
  savedTree?: Node;
  /** The tree of a merging layer. */
  layerTree?: Node;
  errorsOf: (node: Node) => string[];
  edit: (path: Path, value: string | undefined) => void;
  reset: (path: Path) => void;
  secrets: string[];
  /** Sets a value, and makes it secret. */
  seal: (path: Path, value: string) => void;
  /** Drops what was typed for a secret. */
  restore: (path: Path) => void;
  /** Gives the focus to a field, once it is there. */
  focus: (path: Path) => void;
}

interface FieldProps {
  form: FormState;
  path: Path;
  shape: Shape;
  node?: Node;
  isRequired?: boolean;
}

const isInArray = (path: Path): boolean => path.some((step) => typeof step === 'number');
const isSecretField = ({ form, path, shape }: FieldProps): boolean =>
  shape.isSecret || form.secrets.includes(pointerOf(path));

function NewMember({ form, path, shape, taken }: FieldProps & { taken: string[] }): ReactElement {
  const [name, setName] = useState('');
  const known = shapeAt(shape, [name]);
  const [type, setType] = useState('string');
  const add = (): void => {
    if (!name || taken.includes(name)) return;
    if (type === 'secret' && !known.type) form.seal([...path, name], '""');
    else form.edit([...path, name], initial(known.type ? known : { ...known, type }));
    form.focus([...path, name]);
    setName('');
  };
  const where = pointerOf(path) || 'the document';
  return (
    <div className="row new-member">
      <input
        aria-label={`Name of a new member of ${where}`}
        placeholder="New member"
        value={name}
        onChange={(event) => setName(event.target.value)}
        onKeyDown={(event) => {
          if (event.key === 'Enter') {
            event.preventDefault();
            add();
          }
        }}
      />
      {name && !known.type && (
        <select
          aria-label={`Type of the new member of ${where}`}
          value={type}
          onChange={(event) => setType(event.target.value)}
        >
          {['string', 'number', 'boolean', 'object', 'array', ...(isInArray(path) ? [] : ['secret'])].map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      )}
      {name && (
        <Button icon="plus" refusal={taken.includes(name) && 'This member exists already.'} onClick={add}>
          Add
        </Button>
      )}
    </div>
  );
}

function Children({ form, path, shape, node }: FieldProps & { node: Node }): ReactElement {
  if (node.type === 'array') {
    const items = node.children ?? [];
    const item = shapeAt(shape, [0]);
    const next = initial(item.type ? item : { ...item, type: items.at(-1)?.type });
    return (
      <>
        {items.map((child, at) => (
          <ValueField key={at} form={form} path={[...path, at]} shape={item} node={child} />
        ))}
        <div className="new-member">
          <Button
            icon="plus"
            aria-label={`Add an item to ${pointerOf(path) || 'the document'}`}
            onClick={() => form.edit([...path, items.length], next)}
          >
            Add an item
          </Button>
        </div>
      </>
    );
  }
  const present = new Map(members(form.text, node).map(({ name, value }) => [name, value]));
  const names = [...new Set([...shape.properties.keys(), ...present.keys()])];
  return (
    <>
      {names.map((name) => (
        <ValueField
          key={name}
          form={form}
          path={[...path, name]}
          shape={shapeAt(shape, [name])}
          node={present.get(name)}
          isRequired={shape.required.includes(name)}
        />
      ))}
      {shape.others !== false && <NewMember form={form} path={path} shape={shape} taken={names} />}
    </>
  );
}

function ValueField(props: FieldProps): ReactElement {
  const { form, path, shape, node, isRequired } = props;
  const id = useId();
  const [last, pointer] = [path.at(-1), pointerOf(path)];
  const name = last === undefined ? 'Document' : typeof last === 'number' ? `Item ${last + 1}` : last;
  const [text, isSecret] = [node ? textOf(form.text, node) : '', isSecretField(props)];
  const isContainer = node?.children !== undefined && !isSecret && !shape.isOpaque && !shape.choices;
  const errors = node ? form.errorsOf(node) : [];
  const isLayered = form.layerTree && path.length > 0 && !isInArray(path);
  const isOwn = isLayered && nodeAt(form.layerTree, path) !== undefined;
  const range = [shape.minimum && `at least ${shape.minimum}`, shape.maximum && `at most ${shape.maximum}`]
    .filter(Boolean)
    .join(', ');
  const kind = isSecret ? 'Secret.' : node && !isContainer && !shape.type && !shape.choices && `Type: ${node.type}.`;
  const hint = [kind, shape.description, range && `${range.charAt(0).toUpperCase()}${range.slice(1)}.`]
    .filter(Boolean)
    .join(' ');
  const control = {
    id,
    'aria-invalid': errors.length > 0,
    'aria-describedby':
      [errors.length > 0 && `${id}-error`, hint && `${id}-hint`].filter(Boolean).join(' ') || undefined,
  };
  const isSealable = node && node.type !== 'object' && !isSecret && !isInArray(path) && (isOwn || !isLayered);
  return (
    <div
      className="value-field"
      data-pointer={pointer}
      role={isContainer ? 'group' : undefined}
      aria-label={isContainer ? name : undefined}
    >
      <div className="line">
        <div>
          {node && !isContainer ? (
            <label htmlFor={id}>
              <code>{name}</code>
            </label>
          ) : (
            <code>{name}</code>
          )}
          {hint && <small id={`${id}-hint`}>{hint}</small>}
        </div>
        <div>
          {!node ? (
            <Button icon="plus" aria-label={`Set ${pointer}`} onClick={() => form.edit(path, initial(shape))}>
              {isRequired ? 'Set (required)' : 'Set'}
            </Button>
          ) : isSecret ? (
            <SecretInput
              {...control}
              name={valueName(pointer)}
              text={isSealed(text) ? undefined : text}
              type={shape.type}
              placeholder={isSealed(text) ? 'Sealed. Type to replace it' : undefined}
              onText={(value) => (value ? form.edit(path, value) : form.restore(path))}
            />
          ) : (
            !isContainer && (
              <Control
                {...control}
                text={text}
                shape={shape}
                type={shape.type ?? nodeAt(form.savedTree, path)?.type}
                onText={(value) => form.edit(path, value)}
              />
            )
          )}
          {errors.length > 0 && (
            <p id={`${id}-error`} className="refused">
              {errors.join(' ')}
            </p>
          )}
        </div>
        <div className="row">
          {isSealable && (
            <Button tone="quiet" aria-label={`Seal ${valueName(pointer)}`} onClick={() => form.seal(path, text)}>
              Seal
            </Button>
          )}
          {isLayered && node && !isContainer && (
            <Badge tone={isOwn ? 'accent' : undefined}>{isOwn ? 'own' : 'inherited'}</Badge>
          )}
          {isOwn && (!isContainer || node.type === 'array') && (
            <Button tone="quiet" aria-label={`Inherit ${pointer}`} onClick={() => form.reset(path)}>
              Inherit
            </Button>
          )}
          {node && !isRequired && path.length > 0 && (
            <Button
              tone="quiet"
              icon="close"
              aria-label={`Remove ${pointer}`}
              onClick={() => form.edit(path, undefined)}
            />
          )}
        </div>
      </div>
      {isContainer && (
        <div className="nested">
          <Children {...props} node={node} />
        </div>
      )}
    </div>
  );
}

export function DocumentForm({
  text,
  origin,
  secrets,
  saved,
  merged,
  shape,
  violations,
  focus,
  onChange,
  onSeal,
  onSubmit,
}: Props): ReactElement {
  const element = useRef<HTMLFormElement>(null);
  const shown = merged ? overlay(merged.base, text) : text;
  const { tree } = parse(shown);
  const [added, setAdded] = useState<{ pointer: string }>();
  useEffect(() => {
    const fields = element.current?.querySelectorAll<HTMLElement>('[data-pointer]') ?? [];
    const field = [...fields].find(({ dataset }) => dataset.pointer === (added?.pointer ?? focus));
    const control = field?.querySelector<HTMLElement>('input, select, textarea');
    control?.focus();
    if (control instanceof HTMLInputElement) control.select();
  }, [focus, added]);
  const form: FormState = {
    text: shown,
    savedTree: saved ? parse(saved).tree : undefined,
    layerTree: merged && parse(text).tree,
    errorsOf: (node) =>
      violations.filter(({ pointer }) => tree && nearest(tree, pointer) === node).map(({ message }) => message),
    edit: (path, value) => onChange(merged ? editMerged(merged.base, text, path, value) : setAt(text, path, value)),
    focus: (path) => setAdded({ pointer: pointerOf(path) }),
    reset: (path) => onChange(inherit(text, path)),
    secrets,
    seal: (path, value) => {
      onSeal(pointerOf(path), setAt(text, path, value));
      form.focus(path);
    },
    restore: (path) => {
      const [own, effective] = [textAt(origin, path), textAt(saved ?? '', path)];
      if (merged && !own && isSealed(effective)) form.reset(path);
      else form.edit(path, [own, effective].find(isSealed) ?? '""');
    },
  };
  const root = { form, path: [], shape };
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
      {tree?.type === 'object' && !isSecretField(root) ? (
        <Children {...root} node={tree} />
      ) : (
        <ValueField {...root} node={tree} />
      )}
      {/* Lets Enter start the review. */}
      <button hidden />
    </form>
  );
}
