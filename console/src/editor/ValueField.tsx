// One value of a form: its name, its input or its own fields, and its buttons.
import type { Node } from 'jsonc-parser';
import { useId, type ReactElement } from 'react';
import { isSealed } from '../json/secret';
import { shapeAt, type Shape } from '../json/shape';
import { compact, jsonFields, nodeAt, pointerOf, textAt, textOf, type Path } from '../json/text';
import { SecretInput, secretEntry } from '../secrets/SecretInput';
import { Badge, Button } from '../ui/controls';
import { valueName } from '../ui/format';
import { Control, KindSelect } from './Control';
import { entryOf, kindOf, type Entry, type Kind } from './entry';
import { NO_NULL, enter, remove, reset } from './fields';
import { isInArray, type FieldProps } from './form';
import { NewField } from './NewField';

const KINDS: Kind[] = ['auto', 'string', 'number', 'boolean', 'null', 'object', 'array'];

export function Children({ form, path, shape, node }: FieldProps & { node: Node }): ReactElement {
  if (node.type === 'array') {
    const items = node.children ?? [];
    const item = shapeAt(shape, [0]);
    const last = items.at(-1)?.type;
    const kind = !last || last === 'null' || last === 'property' ? 'auto' : last;
    return (
      <>
        {items.map((child, at) => (
          <ValueField key={at} form={form} path={[...path, at]} shape={item} node={child} />
        ))}
        <div className="new-field">
          <Button
            icon="plus"
            aria-label={`Add an item to ${valueName(pointerOf(path))}`}
            onClick={() => form.create(form.fields, [...path, items.length], item, kind)}
          >
            Add an item
          </Button>
        </div>
      </>
    );
  }
  const present = new Map(jsonFields(form.text, node).map(({ name, value }) => [name, value]));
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
      {shape.others !== false && <NewField form={form} path={path} shape={shape} taken={names} />}
    </>
  );
}

/** A name gets quotes if a part of it would be invisible. */
function nameOf(path: Path): string {
  const last = path.at(-1) ?? 'Document';
  if (typeof last === 'number') return `Item ${last + 1}`;
  return /^\S+( \S+)*$/.test(last) ? last : JSON.stringify(last);
}

/** Pydantic gives each field a title that only repeats its name. */
function descriptionOf(path: Path, { description }: Shape): string | undefined {
  return description?.toLowerCase() === nameOf(path).replaceAll('_', ' ').toLowerCase() ? undefined : description;
}

function hintOf({ path, shape, node, isRequired }: FieldProps, isSecret: boolean): string {
  const { minimum, above, maximum, below } = shape;
  const range = Object.entries({ 'at least': minimum, 'more than': above, 'at most': maximum, 'less than': below })
    // Zod gives every integer the limits of JavaScript.
    .filter(([, limit]) => limit && Math.abs(Number(limit)) !== Number.MAX_SAFE_INTEGER)
    .map((words) => words.join(' '))
    .join(', ');
  const limits = range && `${range.charAt(0).toUpperCase()}${range.slice(1)}.`;
  return [!node && isRequired && 'Required.', isSecret && 'Secret.', descriptionOf(path, shape), limits]
    .filter(Boolean)
    .join(' ');
}

interface ActionProps extends FieldProps {
  node: Node;
  isContainer: boolean;
  isSecret: boolean;
}

function Actions({ form, path, shape, node, isRequired, isContainer, isSecret }: ActionProps): ReactElement {
  const { fields } = form;
  const pointer = pointerOf(path);
  const isLayered = form.layerTree && path.length > 0 && !isInArray(path);
  const isOwn = isLayered && nodeAt(form.layerTree, path) !== undefined;
  const isNull = node.type === 'null' && shape.isNullable;
  const isSealable = node.type !== 'object' && !isNull && !isSecret && !isInArray(path) && (isOwn || !isLayered);
  const hasFault = Object.entries(fields.entries).some(
    ([at, { fault }]) => fault && `${at}/`.startsWith(`${pointer}/`),
  );
  return (
    <>
      {isSealable && (
        <Button
          tone="quiet"
          aria-label={`Make secret: ${valueName(pointer)}`}
          refusal={hasFault && 'Correct the value first.'}
          onClick={() => form.seal(fields, path, textOf(form.text, node))}
        >
          Make secret
        </Button>
      )}
      {isLayered && !isContainer && <Badge tone={isOwn ? 'accent' : undefined}>{isOwn ? 'own' : 'inherited'}</Badge>}
      {isOwn && (!isContainer || node.type === 'array') && (
        <Button tone="quiet" aria-label={`Inherit ${pointer}`} onClick={() => form.change(reset(fields, path))}>
          Inherit
        </Button>
      )}
      {!isRequired && path.length > 0 && (
        <Button
          tone="quiet"
          icon="close"
          aria-label={`Remove ${pointer}`}
          onClick={() => form.change(remove(fields, path))}
        />
      )}
    </>
  );
}

/** A value that is missing or null, with the button that gives it its first value. */
function Unset({ form, path, shape, node }: FieldProps): ReactElement {
  return (
    <div className="row unset">
      <Button
        icon="plus"
        aria-label={`Set ${valueName(pointerOf(path))}`}
        onClick={() => form.create(form.fields, path, shape, 'auto')}
      >
        Set
      </Button>
      {node && <code className="muted">null</code>}
    </div>
  );
}

function NullButton({ form, path }: FieldProps): ReactElement {
  return (
    <Button
      tone="quiet"
      aria-label={`Set to null: ${valueName(pointerOf(path))}`}
      refusal={!form.allowsNull(path) && NO_NULL}
      onClick={() => form.clear(path)}
    >
      Set to null
    </Button>
  );
}

export function ValueField(props: FieldProps): ReactElement {
  const { form, path, shape, node } = props;
  const id = useId();
  const pointer = pointerOf(path);
  const name = nameOf(path);
  const text = node ? textOf(form.text, node) : '""';
  const isSecret = form.isSecret(path, shape);
  const typed = form.fields.entries[pointer];
  const isUnset = !node || (node.type === 'null' && shape.isNullable && !typed);
  const isContainer = node?.children !== undefined && !isSecret && !shape.isOpaque && !shape.choices && isOpen(typed);
  const entry = typed ?? (isSecret ? secretEntry(text, shape) : entryOf(text, shape));
  const errors = entry.fault ? [entry.fault] : form.errorsOf(props);
  const hint = hintOf(props, isSecret);
  const control = {
    id,
    name: valueName(pointer),
    entry,
    shape,
    'aria-invalid': errors.length > 0,
    'aria-describedby':
      [errors.length > 0 && `${id}-error`, hint && `${id}-hint`].filter(Boolean).join(' ') || undefined,
  };
  const onEntry = (next: Entry): void => form.change(enter(form.fields, path, next));
  // Another type would drop the content of a group or a list.
  const hasKinds = !kindOf(shape) && !(isContainer && node.children?.length);
  const isExposed =
    isSecret &&
    !isUnset &&
    !isSealed(text) &&
    text !== '""' &&
    compact(text) === compact(textAt(form.saved, path) ?? '');
  return (
    <div
      className="value-field"
      data-pointer={pointer}
      role={isContainer ? 'group' : undefined}
      aria-label={isContainer ? name : undefined}
    >
      <div className="line">
        <div>
          {!isUnset && !isContainer ? (
            <label htmlFor={id}>
              <code>{name}</code>
            </label>
          ) : (
            <code>{name}</code>
          )}
          {hint && <small id={`${id}-hint`}>{hint}</small>}
        </div>
        <div>
          {isUnset ? (
            <Unset {...props} />
          ) : (
            <div className="typed">
              {isSecret ? (
                <SecretInput
                  {...control}
                  placeholder={isSealed(text) ? 'Type to replace it' : undefined}
                  onEntry={(next) => form.enterSecret(path, next)}
                />
              ) : (
                <>
                  {!isContainer && <Control {...control} onEntry={onEntry} />}
                  {hasKinds && <KindSelect name={control.name} entry={entry} kinds={KINDS} onEntry={onEntry} />}
                </>
              )}
              {shape.isNullable && (isSecret || !hasKinds) && <NullButton {...props} />}
            </div>
          )}
          {errors.length > 0 && (
            <p id={`${id}-error`} className="refused">
              {errors.join(' ')}
            </p>
          )}
          {isExposed && (
            <small role="status">
              This value stays readable in History. Type a new one in its place, and revoke the old one.
            </small>
          )}
        </div>
        <div className="row">
          {node && <Actions {...props} node={node} isContainer={isContainer} isSecret={isSecret} />}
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

/** Whether an object or an array shows its fields, and not an input in which the user is typing another value. */
function isOpen(entry?: Entry): boolean {
  return !entry || entry.kind === 'object' || entry.kind === 'array';
}
