// Buttons, fields and small labels.
import { createContext, use, useId, useState, type ComponentProps, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { absolute, isProduction, relative } from './format';
import { Icon, type IconName } from './Icon';

interface ButtonProps extends ComponentProps<'button'> {
  tone?: 'primary' | 'plain' | 'danger' | 'quiet';
  icon?: IconName;
  /** Why the action is not possible. The button stays focusable, and shows the reason. */
  refusal?: string | false;
  /** Makes the button a link. */
  to?: string;
}

export function Button({ tone, icon, refusal, to, children, onClick, ...rest }: ButtonProps): ReactElement {
  const id = useId();
  const className = `button ${tone ?? ''}`;
  const content = (
    <>
      {icon && <Icon name={icon} />}
      {children}
    </>
  );
  if (to && !refusal) {
    return (
      <Link className={className} href={to} aria-label={rest['aria-label']}>
        {content}
      </Link>
    );
  }
  // A fast action may end between the two clicks of a double click. The second would repeat it, or press the button
  // that has taken its place.
  const sends = rest.type === 'submit' || rest['aria-busy'] !== undefined;
  return (
    <span className="with-reason">
      <button
        type="button"
        className={className}
        aria-disabled={refusal ? true : undefined}
        aria-describedby={refusal ? id : undefined}
        onClick={(event) => (refusal || (sends && event.detail > 1) ? event.preventDefault() : onClick?.(event))}
        {...rest}
      >
        {content}
      </button>
      {refusal && (
        <span role="tooltip" id={id}>
          {refusal}
        </span>
      )}
    </span>
  );
}

interface FieldProps extends ComponentProps<'input'> {
  label: string;
  hint?: ReactNode;
}

export function Field({ label, hint, ...input }: FieldProps): ReactElement {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <input
        id={id}
        aria-describedby={hint ? `${id}-hint` : undefined}
        autoComplete="off"
        spellCheck={false}
        {...input}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/** A field for code of several lines. */
export function TextArea({
  label,
  hint,
  ...input
}: ComponentProps<'textarea'> & { label: string; hint?: string }): ReactElement {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <textarea id={id} className="code" aria-describedby={hint && `${id}-hint`} spellCheck={false} {...input} />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

interface SelectProps extends ComponentProps<'select'> {
  label: string;
  /** Values, or pairs of value and text. */
  options: (string | [string, string])[];
  hint?: ReactNode;
}

export function Select({ label, options, hint, ...select }: SelectProps): ReactElement {
  const id = useId();
  const pairs = options.map((option) => (typeof option === 'string' ? [option, option] : option));
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <select id={id} aria-describedby={hint ? `${id}-hint` : undefined} {...select}>
        {pairs.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export function Checkbox({ label, ...input }: ComponentProps<'input'> & { label: ReactNode }): ReactElement {
  return (
    <label className="choice">
      <input type="checkbox" {...input} />
      {label}
    </label>
  );
}

export function Badge({
  tone,
  children,
}: {
  tone?: 'good' | 'bad' | 'warn' | 'accent';
  children: ReactNode;
}): ReactElement {
  return <span className={`badge ${tone ?? ''}`}>{children}</span>;
}

/** The environments of the shown project that have a policy. */
export const ProtectedEnvironments = createContext<string[]>([]);

/** The name of an environment. Production is filled and has a globe, and a protected one has a shield. */
export function EnvironmentBadge({ name }: { name: string }): ReactElement {
  const isMarked = isProduction(name);
  return (
    <span className={`badge environment ${isMarked ? 'production' : ''}`} title={isMarked ? 'Production' : undefined}>
      {isMarked && <Icon name="globe" />}
      {name}
      {use(ProtectedEnvironments).includes(name) && (
        <span className="protected" role="img" aria-label="protected" title="Protected by a policy">
          <Icon name="shield" />
        </span>
      )}
    </span>
  );
}

export function EnvironmentBadges({ names }: { names: string[] }): ReactElement {
  return (
    <span className="row">
      {names.map((name) => (
        <EnvironmentBadge key={name} name={name} />
      ))}
    </span>
  );
}

/** A time that is planned, so that its distance from now says too little. */
export function At({ time }: { time: string }): ReactElement {
  return (
    <time dateTime={time} title={relative(Date.parse(time))}>
      {absolute(time)}
    </time>
  );
}

export function When({ at }: { at: string | number }): ReactElement {
  const time = new Date(at);
  return (
    <time dateTime={time.toISOString()} title={time.toLocaleString()}>
      {relative(time.getTime())}
    </time>
  );
}

interface CopyableProps {
  label: string;
  text: string;
  /** Whether the text was copied, with the button or in another way. */
  isCopied?: boolean;
  onCopied?: () => void;
  /** Is shown in place of `text`. */
  children?: ReactNode;
}

/** Text to take elsewhere, such as a secret that is shown once. */
export function Copyable({ label, text, isCopied, onCopied, children }: CopyableProps): ReactElement {
  const [result, setResult] = useState('');
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setResult('Copied');
      onCopied?.();
    } catch {
      setResult('Select the text to copy it');
    }
  };
  return (
    <div className="copyable">
      <div className="row">
        <strong>{label}</strong>
        <span className="muted push" role="status">
          {isCopied ? 'Copied' : result}
        </span>
        <Button icon="copy" aria-label={`Copy ${label}`} onClick={() => void copy()}>
          Copy
        </Button>
      </div>
      <pre role="group" aria-label={label} tabIndex={0}>
        {children ?? text}
      </pre>
    </div>
  );
}
