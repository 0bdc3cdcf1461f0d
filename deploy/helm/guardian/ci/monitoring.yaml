serviceMonitor:
  enabled: true
prometheusRule:
  enabled: true
  labels: {release: prometheus}
  runbookBaseUrl: https://docs.example.com/guardian
dashboard:
  enabled: true
