// Every page of the console, with the demo's data, and a text that it shows.
// The demo has no change request and no webhook, so protection.spec.ts checks their pages.
const SHOP = '/projects/shop';

export const PAGES: Record<string, [path: string, text: string]> = {
  projects: ['/', 'Web shop'],
  matrix: [SHOP, 'cart.service'],
  config: [`${SHOP}/config?env=prod&key=orders.database`, 'Production database'],
  document: [`${SHOP}/config?env=prod&key=orders.database&tab=document`, 'Own layer of prod'],
  history: [`${SHOP}/config?env=prod&key=checkout.service&tab=history`, 'Card checks time out'],
  editor: [`${SHOP}/edit?env=prod&key=gateway.service`, 'Number of instances.'],
  compare: [`${SHOP}/compare`, 'orders.staging.internal'],
  activity: [`${SHOP}/activity?prefix=payments.`, 'Never retry a charge'],
  changes: [`${SHOP}/changes`, 'No change request is open'],
  inbox: ['/inbox', 'wait for your approval'],
  policies: [`${SHOP}/policies`, 'No policy'],
  alerts: [`${SHOP}/alerts`, 'This project has no alerts'],
  webhooks: [`${SHOP}/webhooks`, 'This project has no webhooks yet'],
  schemas: [`${SHOP}/schemas`, 'database'],
  schema: [`${SHOP}/schemas?name=retry`, 'backoff_ms'],
  'schema-configs': [`${SHOP}/schemas?name=database&tab=bound-configs`, 'orders.database'],
  'schema-editor': [`${SHOP}/schemas/edit?name=retry`, 'backoff_ms'],
  members: [`${SHOP}/access`, 'dara@example.com'],
  invitations: [`${SHOP}/access?tab=invitations`, 'Open invitations'],
  'api-keys': [`${SHOP}/access?tab=api-keys`, 'deploy pipeline'],
  quotas: [`${SHOP}/access?tab=quotas`, 'Versions in the history'],
  audit: [`${SHOP}/audit?action=schema.*`, 'schema.register'],
  users: ['/access', 'chen@example.com'],
  groups: ['/access?tab=groups', 'New group'],
  organisations: ['/access?tab=organisations', 'New organisation'],
  roles: ['/access?tab=roles', 'platform-admin'],
  account: ['/account', 'this one'],
  cluster: ['/cluster', 'Free disk space'],
};
