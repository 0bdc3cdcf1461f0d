http:
  scheme: http
  trustedProxies: 1
gateway:
  enabled: true
  parentRefs: [{name: public, namespace: gateways}]
  hostnames: [guardian.example.com]
