clusterId: prod
settings:
  limits: {write_per_second: 1000}
  http: {cors_origins: ["https://console.example.com"]}
  egress: {allow: [10.96.0.0/12, "fd00::/8"]}
extraSettings: |
  [[identity.providers]]
  name = "corp"
  issuer = "https://login.example.com"
  client_id = "guardian"
  redirect_uri = "https://guardian.example.com/api/v1/auth/providers/corp/callback"
