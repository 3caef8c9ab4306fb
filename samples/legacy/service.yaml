# Requests a pool from config-production.yaml with the deprecated annotation prefix.
# The current annotation is metallb.io/address-pool.
apiVersion: v1
kind: Service
metadata:
  name: nginx
  annotations:
    metallb.universe.tf/address-pool: sandbox
spec:
  ports:
  - port: 80
    targetPort: 80
  selector:
    app: nginx
  type: LoadBalancer
---
# Requests a specific address with the deprecated field spec.loadBalancerIP. The
# current equivalent is the annotation metallb.io/loadBalancerIPs.
apiVersion: v1
kind: Service
metadata:
  name: nginx-fixed
spec:
  ports:
  - port: 80
    targetPort: 80
  selector:
    app: nginx
  type: LoadBalancer
  loadBalancerIP: 42.176.25.64
