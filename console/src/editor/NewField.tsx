// The row that adds a field to an object. A name that is typed but not added keeps the draft from its review.
import { useId, useState, type ReactElement } from 'react';
import { shapeAt } from '../json/shape';
import { pointerOf } from '../json/text';
import { Button } from '../ui/controls';
import { valueName } from '../ui/format';
import { KIND_NAMES, type Kind } from './entry';
import { name as named, newNameKey } from './fields';
import { isInArray, type FieldProps } from './form';

const KINDS: Kind[] = ['auto', 'string', 'number', 'boolean', 'object', 'array'];

export function NewField({ form, path, shape, taken }: FieldProps & { taken: string[] }): ReactElement {
  const id = useId();
  const [kind, setKind] = useState<Kind | 'secret'>('auto');
  const name = form.fields.entries[newNameKey(path)]?.typed ?? '';
  const known = shapeAt(shape, [name]);
  const where = valueName(pointerOf(path));
  const isFirst = path.length === 0 && taken.length === 0;
  const refusal = !name ? 'Type a name first.' : taken.includes(name) && 'This field exists already.';
  const add = (): void => {
    if (refusal) return;
    const fields = named(form.fields, path, '');
    const at = [...path, name];
    const chosen = known.type ? 'auto' : kind;
    if (chosen === 'secret') form.seal(fields, at, '""');
    else form.create(fields, at, known, chosen);
    setKind('auto');
  };
  return (
    <div className="row new-field">
      <input
        aria-label={`Name of a new field of ${where}`}
        aria-describedby={name ? id : undefined}
        placeholder={isFirst ? 'Name, such as port' : 'New field'}
        autoComplete="off"
        autoCapitalize="off"
        autoFocus={isFirst}
        spellCheck={false}
        value={name}
        onChange={(event) => form.change(named(form.fields, path, event.target.value))}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.nativeEvent.isComposing) return;
          event.preventDefault();
          add();
        }}
      />
      {(name || isFirst) && !known.type && (
        <select
          aria-label={`Type of the new field of ${where}`}
          value={kind}
          onChange={(event) => setKind(event.target.value as Kind)}
        >
          {KINDS.map((one) => (
            <option key={one} value={one}>
              {KIND_NAMES[one]}
            </option>
          ))}
          {!isInArray(path) && <option value="secret">Secret text</option>}
        </select>
      )}
      {(name || isFirst) && (
        <Button icon="plus" refusal={refusal} onClick={add}>
          Add
        </Button>
      )}
      {name && <small id={id}>{refusal || 'Press Enter to add it.'}</small>}
    </div>
  );
}
