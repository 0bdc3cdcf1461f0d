apiVersion: v2
name: guardian
description: A distributed configuration service. Three nodes replicate JSON documents that services read at run time.
type: application
version: 0.6.0
appVersion: 0.6.0
# Older versions are not tested.
kubeVersion: ">=1.30.0-0"
