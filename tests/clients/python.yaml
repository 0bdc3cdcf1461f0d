# Settings of openapi-python-client. It treats NDJSON bodies as files, and the OpenAPI document as text.
project_name_override: guardian-client
package_name_override: guardian_client
content_type_overrides:
  application/x-ndjson: application/octet-stream
  application/yaml: text/plain
post_hooks: []
