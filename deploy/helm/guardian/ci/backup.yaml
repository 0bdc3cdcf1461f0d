clusterId: prod-2
backup:
  volume:
    persistentVolumeClaim: {claimName: backups}
  schedule: "30 * * * *"
  keep: 48
  restoreFrom: prod-1042.backup
