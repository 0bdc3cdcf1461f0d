// Evaluates flags with the OFREP provider for browsers. It does not poll, so only a change event can show a change.
/* global fetch, location, URLSearchParams */
import { OFREPWebProvider } from '@openfeature/ofrep-web-provider';
import { OpenFeature, ProviderEvents } from '@openfeature/web-sdk';

let printed = Promise.resolve();
function print(...words) {
  printed = printed.then(() => fetch('/print', { method: 'POST', body: words.join(' ') }));
}

const options = new URLSearchParams(location.hash.slice(1));
const headers = [['Authorization', `Bearer ${options.get('key')}`]];
await OpenFeature.setContext({ targetingKey: 'user-1', plan: 'free' });
await OpenFeature.setProviderAndWait(
  new OFREPWebProvider({ baseUrl: options.get('url'), headers, cacheMode: 'network-first' }),
);
// The provider keeps its ETag when the targeting key stays the same.
await OpenFeature.setContext({ targetingKey: 'user-1', plan: 'pro' });
const flags = OpenFeature.getClient();

for (const found of [
  flags.getBooleanDetails('switch', false),
  flags.getNumberDetails('count', 0),
  flags.getNumberDetails('ratio', 0),
  flags.getObjectDetails('limits', {}),
  flags.getStringDetails('off', 'code'),
  flags.getStringDetails('absent', 'code'),
]) {
  print('result', found.flagKey, JSON.stringify(found.value), found.reason, found.errorCode ?? '');
}
const show = () => print('value', flags.getStringValue('checkout/banner', 'code'));
flags.addHandler(ProviderEvents.ConfigurationChanged, show);
show();
