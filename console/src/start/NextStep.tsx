// The card on a project's first page that names the next step. It asks for instances only until it has seen one.
import { useEffect, useState, type ReactNode } from 'react';
import { useEnvironmentList, useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { Button } from '../ui/controls';
import { STEPS, doneSteps, nextStep, useReporting } from './progress';
import './start.css';

function Card({ name: project, usage, mark }: Schemas['Project'] & { mark: string }): ReactNode {
  const [isOver, setOver] = useState(localStorage.getItem(mark) !== null);
  const environments = useEnvironmentList(project).data;
  const refusals = useRefusals({ project });
  const mayConnect = !refusals(STEPS.connect.needs);
  const hasConfig = !!usage?.documents;
  const reporting = useReporting(project, !isOver && hasConfig && mayConnect && environments ? 'once' : 'off').data;
  // A project with a running application is set up, so the card never asks for a rollout.
  const step = nextStep(doneSteps(environments ?? [], usage, reporting ?? [], true));
  useEffect(() => {
    if (isOver || !step) localStorage.setItem(mark, 'over');
  }, [isOver, step, mark]);
  if (isOver || !step || !environments || (hasConfig && !reporting) || refusals(STEPS[step].needs)) return null;
  const steps = Object.keys(STEPS);
  return (
    <section className="panel row next-step" aria-label="Next step">
      <span>
        <span className="muted">
          Step {steps.indexOf(step) + 1} of {steps.length}:
        </span>{' '}
        <strong>{STEPS[step].title}</strong>
      </span>
      <span className="row push">
        <Button to={`/projects/${project}/start`}>Continue the setup</Button>
        <Button tone="quiet" icon="close" aria-label="Hide the next step" onClick={() => setOver(true)} />
      </span>
    </section>
  );
}

export function NextStep({ project }: { project: string }): ReactNode {
  const body = useRead(request('get', '/projects/{project}', { path: { project } })).data?.body;
  if (!body) return null;
  // A later project with the same name starts again.
  const mark = `start ${project} ${body.created_at}`;
  return <Card key={mark} {...body} mark={mark} />;
}
