// The field for a name that is part of URLs. It explains a fault, suggests a name, and keeps its form from being sent.
import { useEffect, useRef, useState, type ReactElement, type ReactNode } from 'react';
import { Button, Field } from '../ui/controls';
import { nameFault, suggestedName } from './names';

interface Props {
  hint?: string;
  /** The name of something that exists, and cannot be renamed. */
  fixed?: string;
  /** What the form shows below the field for the name as it is typed. */
  children?: (name: string) => ReactNode;
}

export function NameField({ hint, fixed, children }: Props): ReactElement {
  const input = useRef<HTMLInputElement>(null);
  const [name, setName] = useState(fixed ?? '');
  const [wasRefused, setRefused] = useState(false);
  const fault = name && nameFault(name);
  const suggestion = suggestedName(name);
  useEffect(() => input.current?.setCustomValidity(fault ?? ''), [fault]);
  // While the user types, a last hyphen is no fault yet.
  const isShown = !!fault && (wasRefused || !!nameFault(`${name}a`));
  const accept = (): void => {
    // What was typed is a good display name, if the form has an empty one.
    const display = input.current?.form?.elements.namedItem('display');
    if (display instanceof HTMLInputElement) display.value ||= name.trim();
    setName(suggestion);
    input.current?.focus();
  };
  return (
    <div>
      <Field
        ref={input}
        label="Name"
        name="name"
        required
        readOnly={!!fixed}
        autoCapitalize="none"
        value={name}
        aria-invalid={isShown}
        hint={!fixed && `Lower-case letters, digits and hyphens. ${hint ?? 'It cannot be changed later.'}`}
        onChange={(event) => setName(event.target.value)}
        onInvalid={() => setRefused(true)}
      />
      {isShown && (
        <div className="row refused">
          <span role="alert">{fault}</span>
          {suggestion && (
            <Button onClick={accept}>
              <span className="clipped">Use {suggestion}</span>
            </Button>
          )}
        </div>
      )}
      {children?.(name)}
    </div>
  );
}
