# Requests an address from the reserved pool in addresspools.yaml. The Local
# traffic policy preserves the client's source IP address.
apiVersion: v1
kind: Service
metadata:
  name: web-reserved
  annotations:
    metallb.io/address-pool: doc-example-reserved
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector:
    app: web
  ports:
  - name: http
    port: 80
    targetPort: 8080
