// A choice among the environments that can have instances.
import type { ReactElement, ReactNode } from 'react';
import { useEnvironmentList, useEnvironments } from '../api/queries';
import { Checkbox } from '../ui/controls';
import { Loaded } from '../ui/states';

interface Props {
  project: string;
  legend: string;
  /** The name of the boxes in their form. */
  name: string;
  /** These always get a box, so that saving the form drops none of them. */
  chosen?: string[];
  except?: string;
  hint: ReactNode;
}

export function EnvironmentBoxes({ project, legend, name, chosen = [], except, hint }: Props): ReactElement {
  const list = useEnvironmentList(project);
  const offered = useEnvironments(project).flatMap((one) => (one.abstract || one.name === except ? [] : [one.name]));
  return (
    <fieldset>
      <legend>{legend}</legend>
      <div className="row">
        {[...new Set([...offered, ...chosen])].map((one) => (
          <Checkbox key={one} label={one} name={name} value={one} defaultChecked={chosen.includes(one)} />
        ))}
      </div>
      <Loaded query={list}>{() => <small>{hint}</small>}</Loaded>
    </fieldset>
  );
}
