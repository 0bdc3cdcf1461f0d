// The settings with which Alertmanager uses the API key of a monitor, as the command line prints them.

export function receiverText(server: string, project: string, environments: string[], secret: string): string {
  const receivers = environments.flatMap((environment) => [
    `  - name: guardian-${project}-${environment}`,
    '    webhook_configs:',
    `      - url: ${server}/api/v1/projects/${project}/environments/${environment}/alarms`,
    '        send_resolved: true',
    '        max_alerts: 50',
    '        http_config:',
    `          authorization: {credentials: ${secret}}`,
  ]);
  return ['receivers:', ...receivers].join('\n');
}
