settings:
  secrets.transit: {url: "https://vault.example.com:8200", token_file: /etc/guardian/vault/token}
extraVolumes: [{name: vault, secret: {secretName: guardian-vault}}]
extraVolumeMounts: [{name: vault, mountPath: /etc/guardian/vault, readOnly: true}]
