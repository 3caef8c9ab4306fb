apiVersion: v2
name: metallb
type: application
description: A load balancer for bare-metal Kubernetes clusters.
version: 1.1.0
appVersion: 1.1.0
kubeVersion: '>=1.26.0-0'
home: https://example.org/metallb
keywords:
- metallb
- loadbalancer
- bgp
- arp
- bare-metal
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
