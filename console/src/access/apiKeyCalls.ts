// The requests for the API keys of a project, or of the platform.
import { request, type ApiRequest, type Schemas } from '../api/request';

interface ApiKeyCalls {
  list: ApiRequest<Schemas['ApiKeyList']>;
  create: (body: Schemas['NewApiKey']) => ApiRequest<Schemas['CreatedApiKey']>;
  grant: (id: string, body: Schemas['ApiKeyGrant']) => ApiRequest;
  rotate: (id: string, query: { overlap_seconds: number }) => ApiRequest<Schemas['CreatedApiKey']>;
  /** Its response has a body only if something remains. */
  revoke: (id: string) => ApiRequest<Schemas['KeyLeftovers'] | undefined>;
}

export function apiKeyCalls(project?: string): ApiKeyCalls {
  if (project) {
    const one = '/projects/{project}/api-keys/{api_key}';
    return {
      list: request('get', '/projects/{project}/api-keys', { path: { project } }),
      create: (body) => request('post', '/projects/{project}/api-keys', { path: { project }, body }),
      grant: (api_key, body) => request('post', `${one}/permissions`, { path: { project, api_key }, body }),
      rotate: (api_key, query) => request('post', `${one}/rotate`, { path: { project, api_key }, query }),
      revoke: (api_key) => request('delete', one, { path: { project, api_key } }),
    };
  }
  return {
    list: request('get', '/api-keys'),
    create: ({ permissions = [], ...rest }) => request('post', '/api-keys', { body: { ...rest, permissions } }),
    grant: (platform_key, body) =>
      request('post', '/api-keys/{platform_key}/permissions', { path: { platform_key }, body }),
    rotate: (platform_key, query) =>
      request('post', '/api-keys/{platform_key}/rotate', { path: { platform_key }, query }),
    revoke: (platform_key) => request('delete', '/api-keys/{platform_key}', { path: { platform_key } }),
  };
}
