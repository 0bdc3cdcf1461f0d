// The places that offer to schedule stale steps again: a button, and the end of a change that has stopped them.
import type { ReactElement, ReactNode } from 'react';
import { POLL_MS, pagesOf, useAll, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { openLazily } from '../attention/openLazily';
import { CHANGES, type ChangeRequest } from '../changes/change';
import { useSource } from '../config/source';
import type { DryRun } from '../review/dryRun';
import { stopsOf, warningsOf } from '../review/stops';
import { isFlag } from '../schemas/builtIn';
import { Button } from '../ui/controls';
import { showDialog } from '../ui/dialogs';
import { resumableKeys, stoppedSteps } from './stopped';

const openRequests = (project: string): ApiRequest<Schemas['ChangeRequestList']> =>
  request('get', CHANGES, { path: { project }, query: { state: 'open' } });

async function show(stopped: ChangeRequest[]): Promise<void> {
  const { RescheduleDialog } = await import('./RescheduleDialog');
  showDialog(<RescheduleDialog stopped={stopped} />);
}

/** Opens the dialog if a change that was just made has stopped steps of flags. It takes the preview of that change. */
export function offerStoppedSteps({ effects = [], impact }: Pick<DryRun, 'effects' | 'impact'>): void {
  const keys = stopsOf(warningsOf(impact)).total > 0 ? resumableKeys(effects) : [];
  const project = effects.find(({ kind }) => kind === 'config')?.name.split('/')[0];
  if (!project || keys.length === 0) return;
  void openLazily(async () => {
    const open: ChangeRequest[] = [];
    for await (const page of pagesOf(openRequests(project))) open.push(...page.body.items);
    const isReached = (step: ChangeRequest): boolean =>
      step.impact.environments.some((name) => impact?.environments.includes(name));
    const stopped = stoppedSteps(open.filter(isReached), keys);
    if (stopped.length > 0) await show(stopped);
  });
}

export function ScheduleAgain({ stopped }: { stopped: ChangeRequest[] }): ReactElement {
  const { project, targets: [target] = [] } = stopped[0] ?? {};
  const refusal = useRefusals({ project, environment: target?.environment, key: target?.name })(
    'change:request:propose',
  );
  return (
    <Button tone="primary" icon="clock" refusal={refusal} onClick={() => void openLazily(() => show(stopped))}>
      Schedule again
    </Button>
  );
}

interface Props {
  change: ChangeRequest;
}

function OfferForFlag({ change: { project, id, targets } }: Props): ReactNode {
  const { environment = '', name: key = '' } = targets[0] ?? {};
  const schema = useSource({ project, environment, key }).data?.effective?.meta.schema;
  const open = useAll(openRequests(project), POLL_MS).data ?? [];
  const stopped = stoppedSteps(open, [key]).filter((step) => step.targets[0]?.environment === environment);
  return isFlag(schema) && stopped.some((step) => step.id === id) ? <ScheduleAgain stopped={stopped} /> : null;
}

/** For a stale step of a flag: the button for it and the other stale steps of that flag. */
export default function StepOffer(props: Props): ReactNode {
  const { stale, not_before, targets, target_count } = props.change;
  const isStep = stale && not_before && target_count === 1 && targets[0]?.kind === 'config';
  return isStep ? <OfferForFlag {...props} /> : null;
}
