// The API keys of monitors, which only send alarms: the dialog for a new one, and the one with its secret.
import type { Schemas } from '../api/request';
import { send } from '../api/session';
import { Field } from '../ui/controls';
import { IncompleteForm, ask } from '../ui/dialogs';
import { apiKeyCalls } from './apiKeyCalls';
import { EnvironmentBoxes } from './EnvironmentBoxes';
import { receiverText } from './receiver';
import { showOnce } from './ShownOnce';

export function showMonitorKey(project: string, { name, key, environments }: Schemas['CreatedApiKey']): void {
  showOnce({
    title: `The secret of ${name}`,
    label: 'Secret',
    text: key,
    kind: 'wide',
    settings: {
      label: 'Receiver for Alertmanager',
      text: receiverText(location.origin, project, environments ?? [], key),
    },
    below: (
      <p>
        Add this to the settings of Alertmanager, and route alerts to it. Give its route <code>continue: true</code>,{' '}
        <code>group_wait: 10s</code> and <code>group_interval: 30s</code>, so that Guardian soon learns when an alarm
        begins and ends.
      </p>
    ),
  });
}

export function connectMonitor(project: string): void {
  ask({
    title: 'Connect a monitor',
    submit: 'Create API key',
    content: (
      <>
        <p>
          A monitor gets an API key that only sends alarms. An alarm aborts the rollouts that reached its environment
          before it began, or else undoes the newest change under guard.
        </p>
        <Field
          label="Name"
          name="name"
          required
          maxLength={100}
          hint="The monitor that uses it, such as Alertmanager."
        />
        <EnvironmentBoxes
          project={project}
          legend="Environments"
          name="environments"
          hint="Guards in these environments then last at least 15 minutes."
        />
      </>
    ),
    action: async ({ text, all }) => {
      const environments = all('environments');
      if (environments.length === 0) throw new IncompleteForm('Choose at least one environment.');

      const { body } = await send(apiKeyCalls(project).create({ name: text('name'), monitor: true, environments }));
      showMonitorKey(project, body);
    },
  });
}
